/* backends.h - the servers behind the addresses. It takes the place of checks/probe_{attempt,tools}.c, so the
 * real prober decides when they are probed, and what the results mean. */
#ifndef LBSTATE_TEST_FAILOVER_BACKENDS_H
#define LBSTATE_TEST_FAILOVER_BACKENDS_H

#include "test/simulation/failover/world.h"

#define N_BACKENDS 2 /* Each serves one port of each load balancer on its link. */

/* Set by faults. */
struct backends {
    bool is_down[N_BACKENDS];
    bool refuses_single;                /* The first backend, at SINGLE_PORT. */
    bool is_filtered[NODES_MAX];        /* That node reaches no backend. */
    bool has_failed_service[NODES_MAX]; /* Behind that node's floating addresses. */
};
extern struct backends backends;

/* True: NODE reaches the machine with the backends of ADDRESS. */
bool backends_are_reached(const struct node *node, const struct address *address);

#endif
