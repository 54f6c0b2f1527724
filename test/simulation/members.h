/* members.h - what happens above Raft: clients write, an administrator evacuates and removes members,
 * and each leader carries out what roles_choose() says. */
#ifndef LBSTATE_TEST_SIMULATION_MEMBERS_H
#define LBSTATE_TEST_SIMULATION_MEMBERS_H

#include "test/simulation/world.h"

/* Chooses the workload of a run, and starts the administrator. */
void members_reset(void);

/* To be called after NODE has started. */
void members_start(struct node *node);

/* To be called after each step of NODE. */
void members_watch(struct node *node);

/* True, once: the removal of NODE is committed, so its disk may be emptied. */
bool members_take_removed(const struct node *node);

#endif
