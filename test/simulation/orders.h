/* orders.h - what a daemon asks of its Raft. To be called within a step of NODE. */
#ifndef LBSTATE_TEST_SIMULATION_ORDERS_H
#define LBSTATE_TEST_SIMULATION_ORDERS_H

#include "test/simulation/world.h"

/* The numbers of the wire protocol, and so of cluster/roles.h. */
enum role { ROLE_VOTER, ROLE_STANDBY, ROLE_SPARE, ROLE_NONE };

struct order {
    enum { ORDER_ADD, ORDER_ASSIGN, ORDER_REMOVE, ORDER_TRANSFER } kind;
    uint64_t id;
    enum role role; /* For ORDER_ASSIGN. */

    /* Is called once, unless NODE crashes; possibly before orders_submit() returns. */
    void (*done)(struct node *node, const struct order *order, bool succeeded);
};

/* True: NODE runs, and believes that it leads. May be called at any time. */
bool orders_can_submit(const struct node *node);

/* Returns the role of ID in the configuration of NODE. */
enum role orders_role_of(const struct node *node, uint64_t id);

/* Copies ORDER. */
void orders_submit(struct node *node, const struct order *order);

/* Submits a new command. */
void orders_write(struct node *node);

#endif
