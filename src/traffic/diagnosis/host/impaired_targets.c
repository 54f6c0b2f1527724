#include "traffic/diagnosis/host/impaired_targets.h"

#include "traffic/model/plan/diversion.h"

/* How much a target's condition affects clients, from least to most. */
enum impact { IMPACT_NONE, IMPACT_SLOW, IMPACT_DIVERTED, IMPACT_DELAYING, IMPACT_FAILING };

/* Returns how much TARGET harms clients. IMPACT_NONE: it needs no finding, as it passes its probes, is shown as
 * offline, or may fail only its probes (service_trusts_checks()). IS_SPARED: a client's repeated
 * SYN avoids the targets that don't answer, so they only delay the client. */
static enum impact get_impact(const struct plan *plan, const bool *is_too_slow,
                              const struct target *target, bool is_spared)
{
    const enum target_condition condition = plan_condition(plan, target);
    const bool is_diverted = plan_is_diverted(plan, target);

    /* No finding for a slow target without new clients: users see it as offline, now or soon. */
    if (condition < CONDITION_SLOW || condition == CONDITION_FAILS_CLIENTS ||
        !target_is_usable(plan->conditions, target) ||
        (is_diverted && (condition == CONDITION_SLOW || is_too_slow[target->check]))) {
        return IMPACT_NONE;
    }
    if (condition == CONDITION_SLOW || is_diverted) {
        return condition == CONDITION_SLOW ? IMPACT_SLOW : IMPACT_DIVERTED;
    }
    if (condition_is_silent(condition) && is_spared) {
        return IMPACT_DELAYING;
    }
    return service_trusts_checks(plan->service) ? IMPACT_FAILING : IMPACT_NONE;
}

static const enum finding_code codes[] = {
    [CONDITION_SLOW] = CODE_BACKEND_SLOW,
    [CONDITION_SILENT] = CODE_BACKEND_SILENT,
    [CONDITION_STILL_SILENT] = CODE_BACKEND_SILENT,
    [CONDITION_IGNORES_LISTEN] = CODE_BACKEND_IGNORES_LISTEN_SOURCE,
    [CONDITION_REFUSING] = CODE_BACKEND_REFUSING,
    [CONDITION_REFUSES_LISTEN] = CODE_BACKEND_REFUSES_LISTEN_SOURCE,
};

/* True: PORT has several targets, and none of them passes its quick probes. */
static bool do_all_fail(const struct plan *plan, const struct service_port *port)
{
    for (size_t i = 0; i < port->n_targets; i++) {
        const enum target_condition condition = plan_condition(plan, &port->targets[i]);

        if (condition_accepts(condition) || condition_has_failed(condition)) {
            return false;
        }
    }
    return port->n_targets > 1;
}

static void blame(const struct plan *plan, const struct service_port *port,
                  const struct target *target, enum impact impact, struct obstacle *obstacle)
{
    const struct service_check *check = service_check_of(plan->service, target);
    const enum target_condition condition = plan_condition(plan, target);
    const bool blames_listen =
        condition == CONDITION_IGNORES_LISTEN || condition == CONDITION_REFUSES_LISTEN;
    const char *effect =
        plan_is_diverted(plan, target) ? "gets no new clients"
        : plan_choice(plan, port)->target == target
            ? "keeps all clients until it is offline, because traffic.balance is single"
        : do_all_fail(plan, port)
            ? "still gets clients, because all other backends of the port fail, too"
        : impact == IMPACT_DELAYING
            ? "delays its clients by a second, because too few others are left"
            : "still gets clients, because too few others are left";

    finding_describe(
        blames_listen && plan->service->is_direct ? CODE_DSR_BACKEND_FAILS_AT_LISTEN_ADDRESS
                                                  : codes[condition],
        FIELDS(.backend = &target->address, .port_number = check->first, .effect = effect,
               .protocol = plan->service->address.family == 4 ? "ARP" : "neighbour discovery"),
        &obstacle->finding);
    obstacle->is_firewall = false;
    obstacle->blames_listen = blames_listen;
    obstacle->finding.severity = impact == IMPACT_FAILING ? FINDING_UNSERVED : FINDING_WARNING;
    obstacle->is_at_backends = true;
}

bool impaired_targets_name_worst(const struct plan *plan, const bool *is_too_slow,
                                 struct obstacle *ret_obstacle)
{
    const struct service *service = plan->service;
    const struct service_port *worst_port = NULL;
    const struct target *worst = NULL;
    enum impact worst_impact = IMPACT_NONE;

    for (size_t i = 0; i < service->n_ports && service->n_checks > 0; i++) {
        const struct service_port in_use = plan_port_in_use(plan, &service->ports[i]);
        bool is_spared = !service->is_direct && diversion_leaves_some(plan, &in_use);

        for (size_t k = 0; k < in_use.n_targets; k++) {
            enum impact impact = get_impact(plan, is_too_slow, &in_use.targets[k], is_spared);

            if (impact > worst_impact) {
                worst_port = &service->ports[i];
                worst = &in_use.targets[k];
                worst_impact = impact;
            }
        }
    }
    if (worst != NULL) {
        blame(plan, worst_port, worst, worst_impact, ret_obstacle);
    }
    return worst != NULL;
}
