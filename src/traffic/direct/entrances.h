/* entrances.h - the interfaces on which packets for direct return are taken. Pure functions. */
#ifndef LBSTATE_TRAFFIC_ENTRANCES_H
#define LBSTATE_TRAFFIC_ENTRANCES_H

#include "traffic/net/interfaces.h"

#define ENTRANCES_MAX 256

/* A zeroed list is empty. It has no padding. */
struct entrances {
    struct entrance {
        int index;
        int is_bridge; /* A bool would need padding. */
        char name[INTERFACE_NAME_SIZE];
    } all[ENTRANCES_MAX]; /* Ordered by index. */
    size_t n;
};

/* Adds INTERFACE if the list has room, and nft can quote its name. It may be NULL. */
void entrances_add(struct entrances *entrances, const struct interface *interface);

/* True: a router may send clients to INTERFACE, although no route names it. A bridge is taken to have
 * guests, whose addresses the backends can't answer. */
bool entrances_may_be_uplink(const struct interface *interface);

#endif
