/* source_slots.h - the set elements with which sources.nft spreads new connections over the
 * addresses of a source pool. Pure functions.
 *
 * A service has SOURCE_SLOTS slots, dealt in turn to the pool's addresses and the usual source
 * (traffic.source). A connection takes a random slot. With affinity the client's address picks the
 * slot, because an FTP server expects data and control connections from one address. The slots of
 * an unused address fall back to the usual source, so the other clients keep their source.
 *
 * A service that uses its pool is in SET_NODE_SOURCE. The rules for pools come after the test of
 * that set, so other services with the source `listen` or `client` never reach those rules. */
#ifndef LBSTATE_TRAFFIC_SOURCE_SLOTS_H
#define LBSTATE_TRAFFIC_SOURCE_SLOTS_H

#include "traffic/dataplane/netlink/element.h"
#include "traffic/model/plan/plan.h"

#define SOURCE_SLOTS 240 /* Divisible by most of the possible numbers of sources. */

/* Appends the elements for the source pool of PLAN, if there is a pool, to OUT. */
void source_slots_add_elements(const struct plan *plan, struct elements *out);

/* True: from BEFORE to AFTER, this node stops using some pool address for SNAT. */
bool source_slots_lose_address(const struct plan *before, const struct plan *after);

#endif
