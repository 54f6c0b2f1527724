/* ties.h - finds the groups of addresses that the key traffic.with ties together. A stand-in needs
 * the groups only while a holder is silent, so they are found anew each time. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_TIES_H
#define LBSTATE_TRAFFIC_TIES_H

#include "traffic/control/failover/handover.h"

/* Facts about one address. For a group, each is true if it holds for any of the addresses. */
struct tie_facts {
    bool is_tied;    /* The record has traffic.with. */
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

/* All ties of the node. */
struct tie_groups {
    size_t n_tied; /* Read-only. The VIPs whose records have traffic.with. */

    /* Private. */
    const struct vips_options *options;
    struct queue all;
    size_t n_faulty; /* The VIPs with a fault of their own. */
    bool must_tell_faults;
};

/* The tie of one VIP. */
struct vip_tie {
    struct ip with; /* Read-only. The address in traffic.with. Its family is 0 if there is none. */

    /* Private. */
    bool is_faulty;
    const struct vip *vip;
    struct tie_groups *groups;
    struct queue link;
    struct tie_facts facts;
    struct vip_tie *parent;
    struct hash_entry by_with; /* Used only during ties_gather(). */
};

typedef struct tie_facts tie_describer(const struct vip *vip);

/* OPTIONS, GROUPS and VIP are borrowed. */
void tie_groups_init(struct tie_groups *groups, const struct vips_options *options);
void ties_add(struct vip_tie *tie, struct tie_groups *groups, const struct vip *vip);
void ties_remove(struct vip_tie *tie);

/* Ties the VIP to WITH, the address in its record's traffic.with, or unties it for NULL. */
void ties_set(struct vip_tie *tie, const struct ip *with);

/* Says whether the VIP itself has a fault. Call it in each update, after ties_set(). */
void ties_set_fault(struct vip_tie *tie, bool is_faulty);

/* Tells on_fault that the VIP has none. Call it when its record is gone, after its last update. */
void ties_clear_fault(const struct vip_tie *tie);

/* Calls on_fault for each VIP, if a fault of some group may have changed. */
void ties_tell_faults(struct tie_groups *groups);

/* Groups the VIPs by their ties, and merges for each group what DESCRIBE says of its VIPs. Does
 * nothing if no VIP is tied. */
void ties_gather(struct tie_groups *groups, tie_describer *describe);

/* Returns the facts of TIE's group. Valid after ties_gather(DESCRIBE), until a VIP changes. */
struct tie_facts ties_get(struct vip_tie *tie, tie_describer *describe);

#endif
