/* vip_update.h - updates one listen address, in three phases. Runs on the loop.
 *
 * 1. The subjects follow the facts: who has the address, and how its targets are (vip_subjects.c).
 * 2. The plan is made from their state. That changes nothing (vip_plan.c).
 * 3. The kernel gets the plan, and the node attracts the clients or ends that (vip_apply.c). */
#ifndef LBSTATE_TRAFFIC_VIP_UPDATE_H
#define LBSTATE_TRAFFIC_VIP_UPDATE_H

#include "rules/traffic/refusal.h"
#include "traffic/control/vip/vips.h"

/* Finds or adds the VIP of ADDRESS, and marks it for an update. VIPS owns the result. */
struct vip *vip_touch(struct vips *vips, const struct ip *address);

/* Frees VIP, and leaves its rules in the kernel. */
void vip_remove(struct vip *vip);

/* Brings VIP up to date, and may mark it for another update. Frees VIP if it has no record. */
void vip_update(struct vip *vip);

/* -- The steps of vip_update(). Those of vip_facts.c change nothing. ---------- */

/* What one run of vip_update() knows about an address. */
struct vip_facts {
    const struct catalog_record *record; /* NULL: no served record has the address. */
    const struct route *route;
    bool is_assigned; /* The store names this node as the holder. */
    /* The address is behind BGP: every node balances it, and no node answers ARP or NDP for it. */
    bool is_bgp;
    enum stage stage;
    bool is_local;    /* Another program has the address on this node, and not only on loopback. */
    bool has_rules;   /* The kernel should have rules for the address. */
    bool is_floating; /* The address goes on an interface, and gets no balancing rules. */
    bool is_valid;    /* The record is usable: the address gets rules, or is floating. */
    bool has_interface;
    const char *refusal; /* Why this node can't serve the address, or NULL. */
    enum refusal_code refusal_code;

    /* The update of the subjects adds these. */
    bool is_mine; /* This node is the holder and hasn't yielded the address, or it stands in. */
    bool is_held; /* The kernel should translate the packets for the address. */
    bool is_probed;
    bool awaits_flows;           /* Direct return waits for other nodes' flows (flow_sync.h). */
    struct target_place *places; /* From target_places_find(). vip_update() frees them. */
    struct node_facts node;      /* Only what that function sets. */
};

/* The result borrows from the catalog and the routes, until one of them changes. */
struct vip_facts vip_facts_gather(const struct vip *vip);

/* True: the record of VIP is staged, and leaves the address to another program. Call it after the
 * update of the conflict check. */
static inline bool vip_facts_give_way(const struct vip *vip, const struct vip_facts *facts)
{
    return facts->stage == STAGE_TRUE ||
           (facts->stage == STAGE_YIELD && (facts->is_local || vip->conflict_check.has_conflict));
}

/* True: this node should probe the targets of VIP, which must have rules. While its interface is
 * down, failed probes would count against the targets. Without BGP, the probes start only once the
 * node answers for the address, unless it is staged. Call it once IS_HELD is set. */
bool vip_facts_need_probes(const struct vip *vip, const struct vip_facts *facts);

/* Returns a reason to refuse ADDRESS as a listen address if it belongs to this node, a member, the
 * gateway or a BGP neighbour. Otherwise returns NULL. */
const char *vip_facts_find_owner(const struct vips *vips, const struct ip *address,
                                 const struct catalog_record *record);

/* Completes FACTS. VIP's plan stays that of the last update. */
void vip_subjects_update(struct vip *vip, struct vip_facts *facts);

/* Ends what the subjects do for the balancing of VIP, and frees its health. */
void vip_subjects_end_balancing(struct vip *vip);

/* The caller owns the result. NULL: the address needs no rules. */
struct plan *vip_plan_make(const struct vip *vip, const struct vip_facts *facts);

/* Takes over the reference to PLAN, which may be NULL. */
void vip_apply(struct vip *vip, const struct vip_facts *facts, struct plan *plan);

#endif
