#include "traffic/control/update/vip_update.h"

#include "base/xalloc.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/copies/copies.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/control/floating/floats.h"
#include "traffic/control/floating/vip_subnets.h"
#include "traffic/control/reactions/reactions.h"
#include "traffic/control/sources/source_pools.h"
#include "traffic/control/vip/report_lists.h"
#include "traffic/control/vip/vip_rules.h"

#include <stdlib.h>

static struct vip *add(struct vips *vips, const struct ip *address)
{
    struct vip *vip = xcalloc(1, sizeof *vip);

    vip->vips = vips;
    vip->address = *address;
    vip->findings = findings_add(vips->findings, address);
    vip->notes = xcalloc(1, sizeof *vip->notes);
    vip->reach.service_routes.data = vip;
    vip->reach.service_routes.on_changed = vips_on_changed;
    queue_init(&vip->in_marked);
    vip->report = report_entry_new(vip);
    vip_rules_add(vip);
    vip_failover_add(vip);
    copies_add(vip);
    hash_table_add(&vips->table, &vip->entry, &vip->address, sizeof *address);
    return vip;
}

struct vip *vip_touch(struct vips *vips, const struct ip *address)
{
    struct vip *vip = vips_find(vips, address);

    if (vip == NULL) {
        source_pools_give_up(vips, address);
        vip = add(vips, address);
    }
    vips_mark(vip);
    return vip;
}

static void tell_host(const struct vip *vip, const char *parent)
{
    const struct host_view *host = &vip->vips->host;

    if (host->on_updated != NULL) {
        host->on_updated(host->data, vip, parent);
    }
}

void vip_remove(struct vip *vip)
{
    tell_host(vip, NULL);
    reactions_forget(vip);
    reach_stop(&vip->reach);
    vip_subjects_end_balancing(vip);
    floats_forget(vip);
    vip_subnets_follow(vip->vips->subnets, &vip->address, 0, NULL, false);
    source_pools_remove(vip);
    advertisement_remove(vip);
    findings_free(vip->findings);
    copies_remove(vip);
    vip_failover_remove(vip);
    vip_rules_remove(vip);
    report_entry_free(vip->report);
    queue_remove(&vip->in_marked); /* The calls above may have marked VIP again. */
    hash_table_remove(&vip->vips->table, &vip->entry);
    free(vip->refusal);
    free(vip->notes->router_test);
    free(vip->notes);
    free(vip);
}

/* True: the third phase has changed the state or the offer of VIP, and so what an earlier phase has
 * derived from them. */
static bool is_outdated(const struct vip *vip, const struct vip_facts *facts)
{
    if (vip_stands_in(vip) && vip_facts_give_way(vip, facts)) {
        return true;
    }
    return vip->health != NULL && vip->plan != NULL &&
           (facts->is_probed != vip_facts_need_probes(vip, facts) ||
            vip->health->is_staged != vip_is_held_back(vip) ||
            (vip->is_held &&
             vip->plan->node.closes_missed != advertisement_closes_missed(vip, facts->record)));
}

void vip_update(struct vip *vip)
{
    struct vip_facts facts = vip_facts_gather(vip);

    vip_subjects_update(vip, &facts);
    vip_apply(vip, &facts, vip_plan_make(vip, &facts));
    free(facts.places);

    tell_host(vip, vip->plan != NULL && facts.has_interface ? facts.route->parent : NULL);
    if (facts.record == NULL) {
        source_pools_give_up(vip->vips, &vip->address);
        ties_tell_fault(vip, false);
        vip_remove(vip);
    } else if (is_outdated(vip, &facts)) {
        vips_mark(vip);
    }
}
