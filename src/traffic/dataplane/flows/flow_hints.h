/* flow_hints.h - names the flows that are worth a lookup, at a cost that doesn't depend on the size
 * of the conntrack table. The rules of flow_hints.nft list them. The functions block, and may run
 * in any thread, one at a time.
 *
 * A *hint* names a translated TCP or UDP flow of a held address, except the self-test's:
 *
 *   - when the flow is FLOW_HINTS_AGE_MS old, unless both ends have sent a FIN, or one a reset;
 *   - again when it is closed or FLOW_HINTS_KEPT_MS old, whichever comes first;
 *   - at each FIN and reset, and at the end of a late handshake, once the flow lacks
 *     FLOW_HINTS_YOUNG_LABEL. Whoever finds an open flow with that label must remove it. Flows that
 *     were inserted, or are older than the rules, never had it;
 *   - with the reuse of ports, at each segment after both FINs, except a young flow's plain ACK;
 *   - when a UDP flow becomes assured.
 *
 * A hint may be repeated, and its flow may be gone. A connection that closes before its first hint
 * gets none. So whoever finds a flow in another way must look it up again FLOW_HINTS_AGE_MS later.
 * An inserted flow also gets a hint at its first packet, unless it has the label of open
 * connections (tables.nft).
 *
 * Beyond FLOW_HINTS_UDP_RATE or FLOW_HINTS_DNS_RATE, a UDP flow gets a hint only if it goes on sending. */
#ifndef LBSTATE_TRAFFIC_FLOW_HINTS_H
#define LBSTATE_TRAFFIC_FLOW_HINTS_H

#include "base/buffer.h"
#include "base/error.h"

#define FLOW_HINTS_AGE_MS   500
#define FLOW_HINTS_KEPT_MS  1500  /* The timeout of an element in the rules' sets. */
#define FLOW_HINTS_SET_SIZE 65536 /* The most elements in each set. A family has two sets. */
#define FLOW_HINTS_UDP_RATE 1000  /* New UDP flows a second, for each family. */
#define FLOW_HINTS_DNS_RATE 50    /* Those of them to port 53. */

/* The conntrack label of a TCP flow whose changes the rules don't list yet. */
#define FLOW_HINTS_YOUNG_LABEL 120

/* A call gives up reading a large set after this much processor time. */
#define FLOW_HINTS_CPU_MAX_US 250000

struct flow_hints;

/* ERROR_IO: no netlink socket can be opened. */
MUST_CHECK int flow_hints_open(struct flow_hints **ret_hints, struct error *error);

/* HINTS may be NULL. */
void flow_hints_close(struct flow_hints *hints);

/* Appends a struct flow to KEYS for each hint since the last call; only protocol, client,
 * client_port, address and port are set. Call it every 100 to 200 ms. With INCLUDES_YOUNG it also
 * names all younger flows that aren't closed; these get further hints like the older ones.
 *
 * *RET_IS_COMPLETE is false if hints may be missing: at the first call, after a failed call or a
 * pause of a second, if a set was full or too large to read, and if the rules are missing or were
 * loaded anew. With INCLUDES_YOUNG it is also false if any of that, or too many UDP flows, came
 * within the last FLOW_HINTS_KEPT_MS. The errors are those of nfnetlink.h, except
 * ERROR_NOT_FOUND. */
MUST_CHECK int flow_hints_read(struct flow_hints *hints, bool includes_young, struct buffer *keys,
                               bool *ret_is_complete, struct error *error);

#endif
