/* ties.h - keeps the groups of addresses that the key traffic.with ties together, and merges the
 * facts of each group. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_TIES_H
#define LBSTATE_TRAFFIC_TIES_H

#include "rules/keys/ties.h"
#include "traffic/control/failover/handover.h"

/* Facts about one address. For a group, each is true if it holds for any of the addresses. */
struct tie_facts {
    bool is_tied;    /* The address is in a group. ties_gather() sets this. */
    bool is_refused; /* This node can't serve the address. */
    bool is_unfit;   /* This node is unfit for the address, for a reason other than its gateway. */
    bool lacks_gateway; /* This node is unfit for the address, because of its gateway. */
    bool is_taken;      /* This node stands in for the address, because its holder is silent. */
    /* This node stands in for the address and its link works, so it may take the tied ones, too. */
    bool pulls;
    /* The same, but this node knows nobody else on that link. The holder's link or its own may be dead. */
    bool pulls_in_doubt;
    bool is_faulty; /* As for on_fault in struct vips_options. */
    /* Another stand-in keeps the address, or its holder is falling silent. So the address wouldn't
     * follow if the rest of its group were handed over to this node. */
    bool would_stay;
    /* What a received hand-over request asks for. NEED_NONE: none, or the checks fail here too. */
    enum handover_need offer;
    bool fails;          /* This node has the address, and its clients fail. */
    bool loses_clients;  /* This node has the address, but is unfit because of its gateway. */
    bool is_apart;       /* Another stand-in has the address, and answers. */
    bool is_with_holder; /* The holder has the address, and answers. */
    bool must_stay;      /* Failing clients are no reason to move the address (reactions.h). */
    bool has_preference; /* The record has traffic.prefer. */
    bool has_lower;      /* Another stand-in with a lower member id has the address, and answers. */
    bool awaits_move;    /* This node has yielded the address, and expects the leader to move it. */
};

/* All ties of the node. A zeroed struct has none. */
struct vip_ties {
    struct ties groups; /* Read-only. It also has the named addresses that have no VIP. */

    /* Private. */
    struct tie_facts *facts; /* Of each group, at the index of its first address. */
    size_t n_faulty;         /* The VIPs with a fault of their own. */
    bool must_tell_faults;
};

typedef struct tie_facts tie_describer(const struct vip *vip);

void ties_close(struct vip_ties *ties);

/* Call it after a change of the catalog, before the marked VIPs are updated. Marks each VIP with
 * single ports whose group has changed. */
void ties_follow_records(struct vips *vips);

/* Says whether VIP itself has a fault. Call it in each update. */
void ties_set_fault(const struct vip *vip, bool is_faulty);

/* Calls on_fault for VIP. Call it with false when its record is gone, after its last update. */
void ties_tell_fault(const struct vip *vip, bool is_faulty);

/* Calls on_fault for each VIP, if a fault of some group may have changed. */
void ties_tell_faults(const struct vips *vips);

/* Merges for each group what DESCRIBE says of its VIPs. */
void ties_gather(const struct vips *vips, tie_describer *describe);

/* Returns the facts of VIP's group, as of ties_gather(DESCRIBE), or those of VIP if it has none. */
struct tie_facts ties_get(const struct vip *vip, tie_describer *describe);

#endif
