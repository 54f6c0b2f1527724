#include "traffic/kernel/needed_rules.h"

#include "traffic/balance/methods.h"
#include "traffic/catalog/service.h"
#include "traffic/direct/barriers.h"

static bool add(bool *has_rules, bool is_needed)
{
    bool is_new = is_needed && !*has_rules;

    *has_rules |= is_needed;
    return is_new;
}

bool needed_rules_add(struct ruleset_extras *needed, const struct plan *plan)
{
    const struct service *service = plan->service;
    bool is_new = add(&needed->has_own_targets, plan->node.has_own_target);

    is_new |= add(&needed->has_bgp, service->is_bgp);
    is_new |= add(&needed->has_barriers, barriers_are_needed(service, &plan->node));
    is_new |= add(&needed->has_source_pools, service->source_pool.n > 0);
    is_new |= add(&needed->has_affinity, service->affinity_timeout_s != 0);
    is_new |= add(&needed->has_connection_events, methods_need_readings(service));
    return is_new;
}
