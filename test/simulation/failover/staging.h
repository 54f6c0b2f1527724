/* staging.h - another program, such as keepalived, that shares all addresses with lbstate; the orders
 * that pass them back and forth; and what must hold for staged records. It acts only with --staging. */
#ifndef LBSTATE_TEST_FAILOVER_STAGING_H
#define LBSTATE_TEST_FAILOVER_STAGING_H

#include "rules/keys/staged.h"
#include "test/simulation/failover/world.h"

/* The program has the addresses, and new records are staged. Call it after the nodes have booted. */
void staging_reset(void);

/* The program ends. */
void staging_close(void);

/* Returns the stage of all records. */
enum stage staging_get_stage(void);

/* Returns the machine on which the program has the addresses, or NULL. It may be one after the last
 * node, which has only a name and ports. */
const struct node *staging_get_owner(void);

/* True: lbstate needn't serve the addresses. */
bool staging_holds_back(void);

/* Changes the stage, or starts, stops or moves the program. */
void staging_give_order(void);

/* Lets the program fail over, and repeat its announcements. Call it often. */
void staging_tick(void);

/* A part of rules_check(). */
bool staging_check(void);

/* Fails the run if the leader's status doesn't say in time who has each staged address. True: it says
 * so, or a fault excuses it. */
bool staging_check_status(void);

#endif
