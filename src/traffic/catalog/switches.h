/* switches.h - keeps a new behaviour off until the key that switches it off can be stored.
 *
 * Before the schema of rules/keys/additions.h, the catalog reads each network and frontend as if it had
 * these keys with their values for "off". So the code of a behaviour only reads its key. */
#ifndef LBSTATE_TRAFFIC_SWITCHES_H
#define LBSTATE_TRAFFIC_SWITCHES_H

#include "lbstate/watch.h"

/* A copy of a change. It borrows all texts and lists from the original. */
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

/* Makes *RET_COPY a copy of CHANGE whose config has all switches off. A change of another kind, or
 * without a record, stays as it is. The copy must not move, and must be closed. */
void switches_turn_off(const struct lbstate_change *change, struct switched_change *ret_copy);

void switched_change_close(struct switched_change *copy);

#endif
