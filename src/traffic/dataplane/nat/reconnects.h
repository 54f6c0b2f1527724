/* reconnects.h - keeps a client that reconnects from the same port away from an unusable target.
 *
 * Conntrack sends such a SYN along the old flow, unless a FIN or the client's reset has ended that
 * flow. No rule can delete a flow. So if the flow's target gets no new connections, the rules drop
 * the SYN and add the flow to a set. The daemon deletes the flow, and the next SYN is balanced. */
#ifndef LBSTATE_TRAFFIC_RECONNECTS_H
#define LBSTATE_TRAFFIC_RECONNECTS_H

#include "traffic/dataplane/netlink/element.h"
#include "traffic/model/plan/plan.h"

/* How long a flow stays in RECONNECTS_SET. The element expires before the client repeats its SYN,
 * so that the daemon doesn't delete the new flow, too. */
#define RECONNECTS_NOTED_MS 600

/* The nftables set of the flows to delete. The key is the flow's reply tuple. */
#define RECONNECTS_SET "reconnects"

/* Appends to OUT, unsorted, the set elements of the targets that get new TCP connections. Pure. */
void reconnects_add_elements(const struct plan *plan, struct elements *out);

#endif
