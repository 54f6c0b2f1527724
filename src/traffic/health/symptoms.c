#include "traffic/health/symptoms.h"

#include "traffic/health/diversion.h"

/* How much the symptom of a target matters. */
enum weight { WEIGHT_NONE, WEIGHT_SLOW, WEIGHT_DIVERTED, WEIGHT_DELAYING, WEIGHT_FAILING };

/* A target that is listed as offline has no weight. Unless the checks can be trusted, a target may
 * serve clients that fails its probes; the traces name one that doesn't. IS_SPARED: repeated SYNs
 * avoid the port's silent targets. */
static enum weight weigh_symptom(const struct service *service, const struct target *target,
                                 bool is_spared)
{
    enum target_symptom symptom = service_target_symptom(service, target);

    if (symptom == SYMPTOM_NONE || !service_target_is_usable(service, target) ||
        (target->is_diverted && service_check_of(service, target)->is_too_slow)) {
        return WEIGHT_NONE;
    }
    if (symptom == SYMPTOM_SLOW || target->is_diverted) {
        return symptom == SYMPTOM_SLOW ? WEIGHT_SLOW : WEIGHT_DIVERTED;
    }
    if (symptom == SYMPTOM_SILENT && is_spared) {
        return WEIGHT_DELAYING;
    }
    return service_trusts_checks(service) ? WEIGHT_FAILING : WEIGHT_NONE;
}

static enum finding_code choose_symptom_code(const struct service *service,
                                             const struct service_check *check)
{
    static const enum finding_code codes[] = {
        [SYMPTOM_SLOW] = CODE_BACKEND_SLOW,
        [SYMPTOM_SILENT] = CODE_BACKEND_SILENT,
        [SYMPTOM_REFUSING] = CODE_BACKEND_REFUSING,
    };

    if (!check->blames_listen) {
        return codes[check->symptom];
    }
    if (service->is_direct) {
        return CODE_DSR_BACKEND_FAILS_AT_LISTEN_ADDRESS;
    }
    return check->symptom == SYMPTOM_SILENT ? CODE_BACKEND_IGNORES_LISTEN_SOURCE
                                            : CODE_BACKEND_REFUSES_LISTEN_SOURCE;
}

/* True: PORT has several targets, and none of them passes its quick probes. */
static bool do_all_fail(const struct service *service, const struct service_port *port)
{
    for (size_t i = 0; i < port->n_targets; i++) {
        if (service_target_symptom(service, &port->targets[i]) < SYMPTOM_SILENT) {
            return false;
        }
    }
    return port->n_targets > 1;
}

static void blame_symptom(const struct service *service, const struct service_port *port,
                          const struct target *target, enum weight weight,
                          struct obstacle *obstacle)
{
    const struct service_check *check = service_check_of(service, target);
    const char *effect =
        target->is_diverted ? "gets no new clients"
        : target->is_chosen
            ? "keeps all clients until it is offline, because traffic.balance is single"
        : do_all_fail(service, port)
            ? "still gets clients, because all other backends of the port fail, too"
        : weight == WEIGHT_DELAYING
            ? "delays its clients by a second, because too few others are left"
            : "still gets clients, because too few others are left";

    finding_describe(
        choose_symptom_code(service, check),
        FIELDS(.backend = &target->address, .port_number = check->first, .effect = effect,
               .protocol = service->address.family == 4 ? "ARP" : "neighbour discovery"),
        &obstacle->finding);
    obstacle->is_firewall = false;
    obstacle->blames_listen = check->blames_listen;
    obstacle->finding.severity = weight == WEIGHT_FAILING ? FINDING_UNSERVED : FINDING_WARNING;
    obstacle->is_at_backends = true;
}

bool symptoms_name_worst(const struct service *service, struct obstacle *ret_obstacle)
{
    const struct service_port *worst_port = NULL;
    const struct target *worst = NULL;
    enum weight worst_weight = WEIGHT_NONE;

    for (size_t i = 0; i < service->n_ports && service->n_checks > 0; i++) {
        const struct service_port in_use = service_port_in_use(service, &service->ports[i]);
        bool is_spared = !service->is_direct && diversion_leaves_some(service, &in_use);

        for (size_t k = 0; k < in_use.n_targets; k++) {
            enum weight weight = weigh_symptom(service, &in_use.targets[k], is_spared);

            if (weight > worst_weight) {
                worst_port = &service->ports[i];
                worst = &in_use.targets[k];
                worst_weight = weight;
            }
        }
    }
    if (worst != NULL) {
        blame_symptom(service, worst_port, worst, worst_weight, ret_obstacle);
    }
    return worst != NULL;
}
