/* resets.h - resets the client and the backend of a deleted TCP flow.
 *
 * A reset needs a sequence number, which conntrack doesn't reveal. So each end gets a stray segment,
 * and answers with a challenge ACK (RFC 5961). Stateful firewalls and NATs pass the segment that an
 * end has got in its handshake: a SYN-ACK to the client, and a SYN to the backend. The backend gets a
 * SYN-ACK, too, in case the SYN can't leave this node.
 *
 * Each end has a short-lived flow with RESETS_PROVOKED_LABEL: the SYN makes the backend's, and the
 * client's is inserted. So this node's firewall lets the segments out. The rules answer whatever comes
 * back on such a flow with a reset, even if the address is deleted. Another holder does the same for
 * any segment without a flow.
 *
 * The backend's firewall or NAT may answer a SYN-ACK with a reset, which would close a flow. So the
 * backend gets none while some node may have the flow (doc/development/copies.md). */
#ifndef LBSTATE_TRAFFIC_RESETS_H
#define LBSTATE_TRAFFIC_RESETS_H

#include "base/buffer.h"
#include "traffic/dataplane/nat/nat.h"

/* What a stray SYN-ACK acknowledges, and so the number of a reset that answers it. Conntrack would
 * take 0 for the answer to a SYN of an inserted flow. A stray SYN has the number 0. */
#define RESETS_ACKNOWLEDGED 2

enum reset_ends {
    /* A *probe* ends no connection that both ends have. If some node has the flow, it carries the
     * answer to the other end, which resets a connection that it has lost. */
    RESET_PROBE,
    /* Probes the backend of a client that hasn't answered: this node's flow carries a SYN to it. */
    RESET_PROBE_TARGET,

    /* No node has the flow any more. */
    RESET_CLIENT,
    RESET_BOTH,

    /* A backend that has closed the connection would take a SYN for a new client. So these two
     * repeat RESET_BOTH. */
    RESET_SILENT_TARGET, /* Sends the SYN again if its flow has had no answer. */
    RESET_TARGET_WITHOUT_SYN,
    N_RESET_ENDS
};

/* Provokes the ENDS of each of FLOWS; a target only if the flow is_translated. Skips an unreachable
 * side. Blocks. ERROR_IO: a raw socket can't be opened. Except for probes, there are also the
 * errors of flow_batch_run(). */
MUST_CHECK int resets_provoke(const struct flow *flows, size_t n_flows, enum reset_ends ends,
                              struct error *error);

/* Calls resets_provoke() for the struct flow in FLOWS, and empties FLOWS. A failure is logged, and
 * not returned for a retry, because nobody would find the deleted flows again. */
void resets_flush(struct buffer *flows, enum reset_ends ends);

#endif
