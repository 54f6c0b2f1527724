/* entrances.h - the interfaces whose ingress the rules of direct return hook. Pure functions. */
#ifndef LBSTATE_TRAFFIC_ENTRANCES_H
#define LBSTATE_TRAFFIC_ENTRANCES_H

#include "traffic/net/interfaces.h"

#define ENTRANCES_MAX 256

/* A zeroed list is empty. The struct has no padding. */
struct entrances {
    struct entrance {
        int index;
        int is_bridge; /* A bool would need padding. */
        char name[INTERFACE_NAME_SIZE];
    } all[ENTRANCES_MAX]; /* Ordered by index. */
    size_t n;
};

/* Adds INTERFACE, unless it is NULL or listed, the list is full, or nft can't quote its name. */
void entrances_add(struct entrances *entrances, const struct interface *interface);

/* True: a router may send clients to INTERFACE, although no route names it. Bridges are excluded:
 * they are assumed to have guests, which the backends can't answer directly. */
bool entrances_may_be_uplink(const struct interface *interface);

#endif
