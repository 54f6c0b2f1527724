/* ties.h - the groups of addresses that the key traffic.with connects. A stand-in needs the groups
 * only while a holder is silent, so they are found anew each time. A part of vips.h. */
#ifndef LBSTATE_TRAFFIC_TIES_H
#define LBSTATE_TRAFFIC_TIES_H

#include "base/hash_table.h"
#include "rules/ip.h"
#include "traffic/failover/handover.h"

struct vip;
struct vips;

/* What holds for some address of a group. */
struct tie_facts {
    bool is_tied;       /* Its record has the key. */
    bool is_refused;    /* This node can't serve the address. */
    bool is_unfit;      /* For another reason than the next. */
    bool lacks_gateway; /* See gateway_reach_is_worse(). */
    bool is_taken;      /* This node stands in for the address, because its holder is silent. */
    bool pulls;         /* IS_TAKEN, and the node is sure that its own link isn't the dead one. */
    /* Another machine has the address, or is about to. The address would stay there if the rest of
     * its group were handed over to this node. */
    bool would_stay;
    enum handover_need offer; /* Of a request that has just come, if the checks pass here. */
    bool fails;               /* This node has the address, and its clients fail. */
    bool loses_clients;       /* This node has the address, and LACKS_GATEWAY. */
    bool is_apart;            /* Another stand-in has the address, and answers. */
    bool is_with_holder;      /* The holder has the address, and answers. */
    bool has_lower; /* IS_APART, and that stand-in has a lower member's id than this node. */
};

/* Embedded in struct vip, and zeroed at first. All members are private. */
struct vip_tie {
    struct ip with; /* The family 0: none. */
    struct tie_facts facts;
    struct vip_tie *parent;
    struct hash_entry by_with; /* Only during ties_gather(). */
};

/* WITH is the address that the record of VIP names, or NULL. */
void ties_set(struct vip *vip, const struct ip *with);

/* Finds the groups, and sums up what DESCRIBE says of their VIPs. The time grows with the number of
 * all VIPs. */
void ties_gather(struct vips *vips, struct tie_facts (*describe)(const struct vip *vip));

/* Valid after ties_gather(), until a VIP changes. */
struct tie_facts ties_get(struct vip *vip);

#endif
