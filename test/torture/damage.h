/* damage.h - the faults that damage one node's copy of the database, with their own checks. */
#ifndef LBSTATE_TEST_TORTURE_DAMAGE_H
#define LBSTATE_TEST_TORTURE_DAMAGE_H

#include "test/torture/fault_kinds.h"

/* Each returns once all nodes have passed verify and have started again: 0, or as nodes_kill(). */
int damage_memory(struct faults *faults, const struct fault *fault,
                  const struct fault_order *order);
int damage_flip(struct faults *faults, const struct fault *fault, const struct fault_order *order);
int damage_delete(struct faults *faults, const struct fault *fault,
                  const struct fault_order *order);

/* For the end of a run: all nodes have passed verify, and no client runs. Restarts them, and tells if
 * one doesn't return with the same records. */
void damage_restart_all(struct faults *faults);

/* Prints what has come of the damage. */
void damage_print(const struct faults *faults);

#endif
