/* direct.h - the elements that a service with direct return needs in the table of netdev.nft.
 * Pure functions. The result depends only on the record and the health, so all nodes agree. Only the
 * interfaces are those of this node.
 *
 * A listen port maps to a slot table, and a hash of the flow picks one of its slots. The slots are those of
 * all targets, whatever their state is. A target that isn't usable leaves its slots empty, and a
 * spare table spreads their flows over the others. So it moves no flow but its own. */
#ifndef LBSTATE_TRAFFIC_DIRECT_H
#define LBSTATE_TRAFFIC_DIRECT_H

#include "traffic/plan/plan.h"
#include "traffic/kernel/element.h"

/* The flags of a held address. */
#define DIRECT_GUARDED    1U /* It has allowed subnets. */
#define DIRECT_HAS_OWN    2U /* It has a target on this node, */
#define DIRECT_HAS_PEERS  4U /* and other nodes balance it at the same time. */
#define DIRECT_OVER_LIMIT 8U /* Its new connections get no entry: the chains crowded_*. */

/* These bits are zero in the id of a target, and in no slot table. */
#define DIRECT_LEVEL_MASK 0xfU

/* Returns the number that stands for the target with ADDRESS in the maps of flows. It is never 0.
 * Addresses that differ only in their last three bytes have different ids. If two targets of a service
 * have the same, the lower address gets the flows of both. Nodes of different versions must agree. */
uint32_t direct_target_id(const struct ip *address);

/* Returns the four bytes that stand for ADDRESS in the key of a flow, to be copied as they are. */
uint32_t direct_key_address(const struct ip *address);

/* Appends the elements to OUT, unsorted. Check elements_failed(). */
void direct_add_elements(const struct plan *plan, bool is_held, struct elements *out);

/* The same for only those that depend on IS_HELD. */
void direct_add_hold_elements(const struct plan *plan, bool is_held, struct elements *out);

/* Returns the element that counts for direct return what COUNTER counts for translation. */
struct element direct_counter(const struct element *counter);

/* Appends to OUT what keeps the connections of removed targets. A service has lost the elements of
 * DELETED from the index FIRST on, and has those of STAYING. */
void direct_add_former(const struct elements *deleted, size_t first, const struct elements *staying,
                       struct elements *out);

#endif
