/* lasting_round.h - a *round* is one turn of lasting_flows.h in the worker thread. It carries out
 * the queued operations, sends the due resets, and looks up the flows that hints name. */
#ifndef LBSTATE_TRAFFIC_LASTING_ROUND_H
#define LBSTATE_TRAFFIC_LASTING_ROUND_H

#include "traffic/dataplane/flows/flow_batch.h"
#include "traffic/dataplane/flows/flow_hints.h"
#include "traffic/dataplane/flows/flow_reader.h"
#include "traffic/dataplane/flows/resets.h"

/* The worker thread owns the struct while REQUEST runs. */
struct lasting_round {
    struct flow_reader_request request;
    struct flow_hints *hints; /* The round owns it. */

    /* Set before each round. */
    uint64_t start_ms;
    size_t n_queued; /* How many items the round has taken from the owner's queue. */
    bool reads_hints;
    uint64_t flush; /* Not 0: the hints include the young flows, for the flush of that number. */
    struct buffer operations; /* Of struct flow_operation. The round appends its lookups. */
    struct buffer resets[N_RESET_ENDS]; /* Of struct flow. The round empties them. */

    bool has_all_hints; /* A result. */

    /* Private. */
    struct mnl_socket *socket; /* NULL: not open. */
};

/* A lack of memory shows in buffer_failed() of the operations. */
void lasting_round_add(struct lasting_round *round, struct flow flow, enum flow_action action);

/* Blocks. An insertion that would take the conntrack table's reserve gets FLOW_REFUSED. The errors
 * are those of flow_batch_run() and flow_hints_read(). */
MUST_CHECK int lasting_round_run(struct lasting_round *round, struct error *error);

void lasting_round_close(struct lasting_round *round);

#endif
