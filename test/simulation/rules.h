/* rules.h - checks the safety rules (README.md). A violation goes to world_fail(). */
#ifndef LBSTATE_TEST_SIMULATION_RULES_H
#define LBSTATE_TEST_SIMULATION_RULES_H

#include "test/simulation/world.h"

void rules_reset(void);

/* To be called after each step of NODE. True: NODE has just become the leader, or has changed the
 * voters as the leader. */
bool rules_check(const struct node *node);

/* True: LEADER has committed a command that was submitted after the healing, and all its voters and
 * stand-bys have applied that command and have its configuration. */
bool rules_have_converged(const struct node *leader);

/* Returns a new command, which differs from all earlier ones. */
uint64_t rules_make_command(void);

#endif
