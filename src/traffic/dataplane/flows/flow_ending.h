/* flow_ending.h - the flows of an address that a daemon which is exiting deletes, once another node
 * has the address. */
#ifndef LBSTATE_TRAFFIC_FLOW_ENDING_H
#define LBSTATE_TRAFFIC_FLOW_ENDING_H

#include "traffic/dataplane/flows/resets.h"

/* A zeroed struct is empty. The members are private. */
struct flow_ending {
    struct buffer deletions;            /* Of struct flow_operation. */
    struct buffer resets[N_RESET_ENDS]; /* Of struct flow. */
};

void flow_ending_delete(struct flow_ending *ending, const struct flow *flow);

/* Resets the ENDS of FLOW after the deletions, if it is a TCP connection. */
void flow_ending_reset(struct flow_ending *ending, const struct flow *flow, enum reset_ends ends);

/* Deletes and resets the flows. Blocks for about 5 s for each million flows, and logs a failure. */
void flow_ending_run(struct flow_ending *ending);

void flow_ending_close(struct flow_ending *ending);

#endif
