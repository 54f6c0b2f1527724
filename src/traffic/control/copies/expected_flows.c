#include "traffic/control/copies/expected_flows.h"

#include "base/clock.h"
#include "traffic/control/copies/patience.h"
#include "traffic/net/export_routes.h"

#define RENEWAL_US (COPIES_EXPECTED_MS * UINT64_C(1000) / 6)

static bool has_routed_pool(const struct service *service)
{
    return service->is_bgp && service->source_pool.n > 0;
}

/* The backends' segments may come before the flows, too. They go to the addresses of the pool. */
static void tell_rules(struct vip *vip, const struct service *service, uint32_t priority)
{
    patience_tell(vip->vips->copies, &vip->address, priority);
    for (size_t i = 0; i < service->source_pool.n; i++) {
        patience_tell(vip->vips->copies, &service->source_pool.addresses[i], priority);
    }
}

/* True: the router sends clients here although the holder lives. They may need resets. */
static bool has_clients(struct copies *copies, const struct vip *vip)
{
    const struct flow_group *group =
        flow_table_find_group(&lasting_flows_get_table(copies->lasting)->flows, &vip->address);

    if (group == NULL) {
        return false;
    }
    QUEUE_FOR_EACH(const struct flow_entry, entry, &group->flows, in_group) {
        const struct ip client = flow_from_key(&entry->record.key).client;

        if (!flow_key_is_affinity(&entry->record.key) &&
            ip_compare(&client, &export_routes_source) != 0 &&
            !link_is_own_address(copies->vips->link, &client)) {
            return true;
        }
    }
    return false;
}

void expected_flows_follow(struct vip *vip, const struct service *service)
{
    const struct vips *vips = vip->vips;
    const uint64_t now_us = clock_monotonic_us();
    struct vip_copies *own = vip->copies;

    if (!has_routed_pool(service) || !own->is_published || now_us < own->renewal_us ||
        own->source == NULL) {
        return;
    }
    /* A holder that the store has just named may not have been asked yet. */
    if ((own->renewal_us == 0 || own->source->answered_us + RENEWAL_US > now_us) &&
        (own->state != COPIES_STANDBY || !has_clients(vips->copies, vip))) {
        const bool are_loaded = node_rules_are_loaded(vips->rules);

        own->renewal_us = now_us + (are_loaded ? RENEWAL_US : 0);
        tell_rules(vip, service, RULESET_EXPECT);
    }
}

void expected_flows_renew(struct copies *copies)
{
    HASH_TABLE_FOR_EACH(struct vip, vip, &copies->vips->table, entry) {
        if (vip->copies->source != NULL) {
            expected_flows_follow(vip, vip->plan->service);
        }
    }
}

/* An earlier run of the daemon may have told the rules, too. */
void expected_flows_end(struct vip *vip, const struct service *service)
{
    if (has_routed_pool(service)) {
        vip->copies->renewal_us = 0;
        tell_rules(vip, service, RULESET_UNEXPECT);
    }
}
