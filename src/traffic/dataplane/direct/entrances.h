/* entrances.h - the interfaces whose ingress the rules of direct return hook. Pure functions. */
#ifndef LBSTATE_TRAFFIC_ENTRANCES_H
#define LBSTATE_TRAFFIC_ENTRANCES_H

#include "traffic/net/interfaces.h"

#define ENTRANCES_MAX 256

/* A zeroed list is empty. Lists are compared with memcmp(), so the struct has no padding. */
struct entrances {
    struct entrance {
        int index;
        int is_bridge; /* Not a bool, which would add padding to the struct. */
        char name[INTERFACE_NAME_SIZE];
    } all[ENTRANCES_MAX]; /* Ordered by index. */
    size_t n;
};

/* Adds INTERFACE, unless it is NULL or listed, the list is full, or nft can't quote its name. */
void entrances_add(struct entrances *entrances, const struct interface *interface);

/* True: a router may send clients to INTERFACE, even if no route names it. False for a bridge,
 * whose clients are assumed to be local containers or VMs, which backends can't answer directly. */
bool entrances_may_be_uplink(const struct interface *interface);

#endif
