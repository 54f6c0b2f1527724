/* switches.h - keeps a new behaviour off during an upgrade, until the cluster can store the key
 * that turns the behaviour off. Such a key is a *switch*; rules/keys/additions.h lists them. Until
 * then, the catalog reads each network and frontend as if all switches were set to "off". So the
 * code of a behaviour only has to read its key. */
#ifndef LBSTATE_TRAFFIC_SWITCHES_H
#define LBSTATE_TRAFFIC_SWITCHES_H

#include "lbstate/watch.h"

/* A copy of a change, which borrows all texts and lists from the original. */
struct switched_change {
    struct lbstate_change change;

    /* Private. */
    union {
        struct lbstate_network network;
        struct lbstate_load_balancer load_balancer;
        struct lbstate_forward forward;
        struct lbstate_address address;
    } record;
    struct lbstate_pair *config;
};

/* Makes *RET_COPY a copy of CHANGE with all switches off. Only networks and frontends have
 * switches. The copy points into itself, so it must not move. The caller closes the copy. */
void switches_turn_off(const struct lbstate_change *change, struct switched_change *ret_copy);

void switched_change_close(struct switched_change *copy);

#endif
