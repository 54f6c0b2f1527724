/* source_slots.h - the elements with which sources.nft spreads new connections over the addresses of a source
 * pool. Pure functions.
 *
 * A service has SOURCE_SLOTS slots, which its usual source and the pool's addresses take in turn. A
 * connection draws one. With affinity its client's address chooses it, because an FTP server expects the
 * data connection from the address of the control connection. The slots of an address that isn't in use
 * have the usual source, so the other clients keep theirs.
 *
 * Such a service is in SET_NODE_SOURCE, and its rules follow the test of that set. So the services with
 * the sources listen and client never reach them. */
#ifndef LBSTATE_TRAFFIC_SOURCE_SLOTS_H
#define LBSTATE_TRAFFIC_SOURCE_SLOTS_H

#include "traffic/kernel/element.h"
#include "traffic/plan/plan.h"

#define SOURCE_SLOTS 240 /* Most numbers of sources divide it. */

/* Appends the elements of the service's pool, if it has one, to OUT. */
void source_slots_add_elements(const struct plan *plan, struct elements *out);

/* True: flows may have a source of the pool of BEFORE that AFTER no longer has here, or no longer uses. */
bool source_slots_lose_address(const struct plan *before, const struct plan *after);

#endif
