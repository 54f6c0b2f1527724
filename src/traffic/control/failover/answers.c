/* Has the link answer ARP or NDP for the addresses that this node should have, and keeps their states
 * in line with that. A part of vip_failover.h. */
#include "traffic/control/failover/vip_failover.h"

#include "traffic/control/sources/source_pools.h"

#include <string.h>

static void enter_answering(struct vip *vip, bool is_unverified)
{
    if (is_unverified) {
        vip_enter(vip, VIP_UNVERIFIED, (struct vip_cause){.reason = "Another node may have it"});
    } else if (vip->is_assigned) {
        vip_enter(vip, VIP_HOLDER, (struct vip_cause){.reason = "The store names this node"});
    } else {
        vip_enter(vip, VIP_STAND_IN, (struct vip_cause){.reason = "No other node has it"});
    }
}

static void answer(struct vip *vip, const struct route *route)
{
    struct vips *vips = vip->vips;
    struct claim_terms terms = {.is_stand_in = !vip->is_assigned,
                                .is_announced = !vips->catalog.is_loaded,
                                .is_urgent = vip->failover->is_urgent,
                                .is_pulled = vip->failover->is_pulled};

    if (vip->failover->is_handed_over) {
        terms.predecessor = vip->failover->handover.requester;
    }
    link_hold(vips->link, &vip->address, route->parent, terms);
    enter_answering(vip, link_is_unverified(vips->link, &vip->address));
}

void answers_update(struct vip *vip, const struct route *route, bool is_ready)
{
    const char *fault = vip->refusal != NULL ? vip->refusal : vip->vips->rules->failure;

    if (vip->refusal != NULL || fault[0] != '\0') {
        vip_enter(vip, VIP_FAULT, (struct vip_cause){.reason = fault});
        return;
    }
    if (vip->stage != STAGE_NONE && vip->is_assigned && !vip_may_be_used(vip)) {
        vip_enter(vip, VIP_STAGED, (struct vip_cause){.reason = "It is left to another program"});
        return;
    }
    if (vip->state < VIP_PROBING || !is_ready) {
        vip_enter(vip, VIP_PROBING, (struct vip_cause){.reason = "This node can serve it"});
    }
    if (is_ready) {
        answer(vip, route);
    }
}

void answers_resume(struct vip *vip)
{
    struct route route = {0};

    memcpy(route.parent, vip->failover->parent, sizeof route.parent);
    vip_enter(vip, VIP_PROBING, (struct vip_cause){.reason = "An earlier run has held it"});
    conflict_check_update(&vip->conflict_check, vip->vips->link, &vip->address, &route,
                          vip->findings);
    answer(vip, &route);
    source_pools_resume(vip, &route);
}

void answers_follow_link(struct vip *vip, bool is_unverified)
{
    if (vip_is_answered(vip)) {
        if (is_unverified && vip->state >= VIP_HOLDER) {
            vip->vips->failovers->n_doubts++;
        }
        enter_answering(vip, is_unverified);
    }
}
