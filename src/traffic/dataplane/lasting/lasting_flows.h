/* lasting_flows.h - follows the *lasting flows*: the open flows of this node's addresses that are
 * older than FLOW_HINTS_AGE_MS. Other nodes copy them (copies.h). If the kernel forgets an
 * open TCP connection, as at its idle timeout, this module resets both ends.
 *
 * Only a lookup in the kernel adds, changes or ends a flow here. A flow is looked up when a hint
 * names it (flow_hints.h), when it is due to expire, and when a dump disagrees with the table. A
 * dump runs only at a takeover, and if hints are missing.
 *
 * The module also inserts the flows that come from other nodes. All functions and callbacks run on
 * the loop. */
#ifndef LBSTATE_TRAFFIC_LASTING_FLOWS_H
#define LBSTATE_TRAFFIC_LASTING_FLOWS_H

#include "traffic/dataplane/flows/flow_reader.h"
#include "traffic/dataplane/lasting/carried_counts.h"
#include "traffic/dataplane/lasting/lasting_table.h"
#include "traffic/dataplane/lasting/reset_queue.h"

struct lasting_flows;

/* How the flows to one listen address are followed. */
struct following {
    const struct service *service; /* NULL: not at all. The flows in the table stay as they are. */
    bool is_published;
    bool is_held; /* If not, the kernel's flows are outdated, and an insertion replaces them. */
    /* The address is moving away. Half-open connections count, too. A flow that has vanished stays
     * in the table, because the next holder may still need it. */
    bool is_leaving;
};

struct lasting_flows_options {
    uv_loop_t *loop;
    struct flow_reader *reader;
    const struct timeouts *timeouts; /* Borrowed. */
    bool is_restart;                 /* An earlier run of the daemon has left its addresses. */
    void *data;
    struct following (*get_following)(void *data, const struct ip *address);
    /* False: FLOW must end. Asked just before and after its insertion, as the record may change. */
    bool (*admits)(void *data, const struct flow *flow);
};

/* OPTIONS is copied. The errors are those of random_bytes() and flow_hints_open(). */
MUST_CHECK int lasting_flows_open(const struct lasting_flows_options *options,
                                  struct lasting_flows **ret_flows, struct error *error);

/* Call it after the reader has closed, and the loop has ended. FLOWS may be NULL. */
void lasting_flows_free(struct lasting_flows *flows);

/* Call these when the node begins and ceases to follow an address. Beginning causes a dump. */
void lasting_flows_begin(struct lasting_flows *flows);
void lasting_flows_cease(struct lasting_flows *flows);

/* Call it in each turn of the loop, after its timers. It is cheap unless many flows are inserted. */
void lasting_flows_take_results(struct lasting_flows *flows);

const struct carried_counts *lasting_flows_get_counts(const struct lasting_flows *flows);
struct lasting_table *lasting_flows_get_table(struct lasting_flows *flows);

/* Queues a reset of the ENDS of RECORD, if it is a TCP connection in which an end may wait. It is for
 * an address that another node has, and that node gets the answers. */
void lasting_flows_reset(struct lasting_flows *flows, const struct flow_record *record,
                         enum reset_ends ends);

/* Sends no resets for DURATION_MS. Call it while the ends' answers would get no reset. */
void lasting_flows_hold_resets(struct lasting_flows *flows, uint64_t duration_ms);

/* Queues the insertion of RECORD, which another node has had. If that fails, each end of a TCP
 * connection that has no other flow is reset. */
void lasting_flows_insert(struct lasting_flows *flows, const struct flow_record *record);

/* Queues the deletion of RECORD from the kernel. The table isn't changed. */
void lasting_flows_delete(struct lasting_flows *flows, const struct flow_record *record);

/* Looks up the flows to ADDRESS again within some seconds. */
void lasting_flows_recheck(struct lasting_flows *flows, const struct ip *address);

/* Probes each TCP connection to ADDRESS that is silent. If one end has closed it, the other is reset,
 * and the flow ends. */
void lasting_flows_probe(struct lasting_flows *flows, const struct ip *address);

/* Takes the flows to ADDRESS out of the table. The kernel keeps them. */
void lasting_flows_forget(struct lasting_flows *flows, const struct ip *address);

/* The first returns how many operations were ever queued, and the second how many have ended. They
 * end in their order. */
uint64_t lasting_flows_count_queued(const struct lasting_flows *flows);
uint64_t lasting_flows_count_done(const struct lasting_flows *flows);

/* Begins a *flush*: reading the young flows into the table, too. Returns its number, from 1. */
uint64_t lasting_flows_flush(struct lasting_flows *flows);

/* True: the flush with NUMBER, or a later one, has ended. */
bool lasting_flows_have_flushed(const struct lasting_flows *flows, uint64_t number);

/* Returns for how long the table may have missed lasting flows. UINT64_MAX: since the start. */
uint64_t lasting_flows_get_lag_ms(const struct lasting_flows *flows);

#endif
