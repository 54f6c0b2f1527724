/* tries.h - the connections of the self-test. It takes the place of selftest/tries.c, so the real self-test
 * decides what is tried, and what the results mean. No real client comes, so none excuses a failure. */
#ifndef LBSTATE_TEST_FAILOVER_TRIES_H
#define LBSTATE_TEST_FAILOVER_TRIES_H

#include <stdbool.h>

/* Set by faults: the switches drop what is sent to port 80 of each listen address. */
extern bool tries_are_filtered;

#endif
