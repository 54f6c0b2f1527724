/* resets.h - has both ends of a deleted TCP flow reset.
 *
 * A reset needs the connection's sequence number, which the kernel doesn't tell. So each end gets a
 * SYN-ACK that doesn't fit. It answers with an acknowledgement (RFC 5961), and the rules reset that,
 * as they do any segment without a flow. Connection tracking makes no flow for such a SYN-ACK. */
#ifndef LBSTATE_TRAFFIC_RESETS_H
#define LBSTATE_TRAFFIC_RESETS_H

#include "traffic/kernel/nat.h"

/* A flow that isn't deleted is only probed (drain_probes.h). An end that can't be reached is skipped: it
 * gets its reset when it sends. Of a flow that isn't translated, only the client is asked. It blocks.
 * ERROR_IO: there is no raw socket. */
MUST_CHECK int resets_provoke(const struct flow *flows, size_t n_flows, struct error *error);

#endif
