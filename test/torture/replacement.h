/* replacement.h - replaces a member while another node fails. */
#ifndef LBSTATE_TEST_TORTURE_REPLACEMENT_H
#define LBSTATE_TEST_TORTURE_REPLACEMENT_H

#include "test/torture/faults.h"

/* Removes node K and lets an empty one join. At a random moment of that, node VICTIM gets FAULT of
 * contrib/kill for some seconds. If that makes the replacement fail, it is repeated afterwards.
 * Returns as nodes_kill(). */
int replacement_run(struct faults *faults, unsigned k, const char *fault, unsigned victim);

#endif
