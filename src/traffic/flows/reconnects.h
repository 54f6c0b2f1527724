/* reconnects.h - keeps a client that connects again from the same port away from an unusable target.
 *
 * The kernel passes such a SYN along the old flow, unless a FIN or the client's reset has ended that flow.
 * No rule can delete a flow. So the rules drop the SYN if the flow's target gets no new connections, and
 * note the flow. The daemon deletes it, and the client's repeated SYN chooses anew. */
#ifndef LBSTATE_TRAFFIC_RECONNECTS_H
#define LBSTATE_TRAFFIC_RECONNECTS_H

#include "traffic/plan/plan.h"
#include "traffic/kernel/element.h"

/* The rules note a flow for this time. It ends before the client repeats its SYN, so that the note can't
 * be taken for the new flow. */
#define RECONNECTS_NOTED_MS 600

/* The key is the source and the destination of the flow's replies, each with its port. */
#define RECONNECTS_SET "reconnects"

/* Appends the elements for the targets that get new TCP connections to OUT, unsorted. Check
 * elements_failed(). Pure. */
void reconnects_add_elements(const struct plan *plan, struct elements *out);

#endif
