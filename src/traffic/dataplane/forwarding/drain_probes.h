/* drain_probes.h - probes the connections of a draining backend, to end those that one side has
 * lost, and to find clients that have vanished. Pure functions.
 *
 * The probes of resets.h go to the client. Each packet restarts the flow's timeout, so if the flow's
 * expiry stays the same, the client is silent. Its NAT may have kept back its reset, so the backend
 * then gets one probe, too. A silent client's flow stays: a firewall that checks sequence numbers
 * drops probes. */
#ifndef LBSTATE_TRAFFIC_DRAIN_PROBES_H
#define LBSTATE_TRAFFIC_DRAIN_PROBES_H

#include "traffic/dataplane/flows/resets.h"

#define DRAIN_PROBES_PERIOD_S 20

/* A client has vanished after this many unanswered probes in a row. */
#define DRAIN_PROBES_UNANSWERED 12

/* The probed connections of one listen address. A zeroed struct is empty. */
struct drain_probes {
    struct buffer known; /* The connections that the last complete sweep saw, sorted. */
    struct buffer seen;  /* The connections that the running sweep has seen so far. */
};

void drain_probes_close(struct drain_probes *probes);

/* Tracks the probes of FLOW, which a sweep read at NOW_MS. If one is due, appends a struct flow for
 * resets_provoke() to the buffer of its kind in OUT. True: the client has vanished. SERVICE may be NULL. */
bool drain_probes_visit(struct drain_probes *probes, const struct service *service,
                        const struct flow *flow, uint64_t now_ms, uint32_t period_s,
                        struct buffer out[N_RESET_ENDS]);

/* Ends a sweep. If it IS_COMPLETE, the connections that it didn't visit are forgotten. The results
 * of an incomplete sweep, or of one that ran out of memory, are discarded. */
void drain_probes_finish(struct drain_probes *probes, bool is_complete);

#endif
