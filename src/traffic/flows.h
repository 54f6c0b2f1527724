/* flows.h - the kernel's connection tracking. The functions block, and have the errors of
 * nfnetlink.h. */
#ifndef LBSTATE_TRAFFIC_FLOWS_H
#define LBSTATE_TRAFFIC_FLOWS_H

#include "traffic/plan.h"

/* Calls KEEPS for each flow of the network namespace, and deletes the flow if it returns false. */
MUST_CHECK int flows_filter(bool (*keeps)(void *data, const struct flow *flow), void *data,
                            struct error *error);

/* Checks that the kernel answers requests about flows. */
MUST_CHECK int flows_check(struct error *error);

#endif
