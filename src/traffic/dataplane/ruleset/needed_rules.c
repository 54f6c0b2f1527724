#include "traffic/dataplane/ruleset/needed_rules.h"

#include "traffic/dataplane/direct/barriers.h"
#include "traffic/dataplane/nat/nat.h"
#include "traffic/model/catalog/service.h"
#include "traffic/model/plan/methods.h"

#include <netinet/in.h>

static bool set(bool *has_rules, bool is_needed)
{
    bool is_changed = is_needed != *has_rules;

    *has_rules = is_needed;
    return is_changed;
}

static bool add(bool *has_rules, bool is_needed)
{
    return set(has_rules, *has_rules || is_needed);
}

static bool has_second_try(const struct service *service)
{
    for (size_t i = 0; i < service->n_checks; i++) {
        if (service->checks[i].protocol == IPPROTO_TCP && service->checks[i].has_second_try) {
            return true;
        }
    }
    return false;
}

static bool add_for_nat(struct ruleset_extras *needed, const struct service *service)
{
    const enum service_source source = nat_get_source(service);
    bool is_new = add(&needed->has_client_source, source == SOURCE_CLIENT);

    is_new |= add(&needed->has_node_source, source == SOURCE_NODE);
    is_new |= add(&needed->has_source_pools, service->source_pool.n > 0);
    is_new |= add(service->keeps_ports ? &needed->has_kept_ports : &needed->has_port_reuse, true);
    is_new |= add(&needed->has_allow, service->allowed.n_subnets > 0);
    is_new |= add(&needed->has_other_ports, service->has_other_ports);
    is_new |= add(&needed->has_hashing, service->has_affinity);
    is_new |= add(&needed->has_affinity, service->affinity_timeout_s != 0);
    is_new |= add(&needed->has_second_try, has_second_try(service));
    is_new |= add(&needed->has_unchecked, !service_trusts_checks(service));
    return is_new;
}

static bool add_for_plan(struct ruleset_extras *needed, const struct plan *plan)
{
    const struct service *service = plan->service;
    bool is_new = add(service->address.family == 4 ? &needed->has_ipv4 : &needed->has_ipv6, true);

    is_new |= add(&needed->has_udp, nat_has_datagrams(service) || service->is_floating);
    is_new |= add(&needed->has_direct, service->is_direct);
    is_new |= add(&needed->has_own_targets, plan->node.has_own_target);
    is_new |= add(&needed->has_bgp, service->is_bgp);
    is_new |= add(&needed->has_barriers, barriers_are_needed(service, &plan->node));
    is_new |= add(&needed->has_connection_events, methods_need_readings(service));
    is_new |= add(&needed->has_unwatched, plan->is_unwatched);
    is_new |= !service->is_floating && add_for_nat(needed, service);
    return is_new;
}

/* STEP is 1, or SIZE_MAX to subtract one. Behind BGP, served clients show that an uplink works. */
static void count(struct needed_rules *needed, const struct plan *plan, size_t step)
{
    if (plan != NULL) {
        needed->n_plans += step;
        needed->n_floating += plan->service->is_floating ? step : 0;
        needed->n_watched += plan->is_unwatched ? 0 : step;
        needed->n_with_evidence +=
            !plan->is_unwatched || !plan->lacks_self_test || plan->service->is_bgp ? step : 0;
    }
}

/* As set(), but keeps the rules once NEEDED_RULES_REMOVALS_MAX is reached. */
static bool follow(struct needed_rules *needed, bool *has_rules, bool is_needed)
{
    if (needed->n_removals == NEEDED_RULES_REMOVALS_MAX) {
        return add(has_rules, is_needed);
    }
    needed->n_removals += *has_rules && !is_needed;
    return set(has_rules, is_needed);
}

bool needed_rules_replace(struct needed_rules *needed, const struct plan *before,
                          const struct plan *after)
{
    struct ruleset_extras *extras = &needed->extras;
    bool is_changed = after != NULL && add_for_plan(extras, after);

    count(needed, before, SIZE_MAX);
    count(needed, after, 1);
    is_changed |= follow(needed, &extras->has_floating, needed->n_floating > 0);
    /* Without any plan these rules stay, so that replacing the only record costs no rebuilds. */
    if (needed->n_plans > 0) {
        is_changed |= follow(needed, &extras->has_watch, needed->n_watched > 0);
        is_changed |= follow(needed, &extras->has_served, needed->n_with_evidence > 0);
    }
    return is_changed;
}
