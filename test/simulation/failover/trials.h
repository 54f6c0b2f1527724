/* trials.h - the connections of the self-test. It takes the place of diagnosis/selftest/trials.c, so the real self-test
 * decides what is tried, and what the results mean. No real client comes, so none excuses a failure. */
#ifndef LBSTATE_TEST_FAILOVER_TRIALS_H
#define LBSTATE_TEST_FAILOVER_TRIALS_H

#include <stdbool.h>

/* Set by faults: the switches drop what is sent to port 80 of each listen address. */
extern bool trials_are_filtered;

#endif
