/* direct.h - the set elements that a service with direct return needs in the table of netdev.nft.
 * Pure functions. All nodes derive the same elements from a record and its health; only the
 * interfaces differ.
 *
 * A listen port maps to a slot table, and a hash of the flow picks a slot. All targets get slots,
 * whatever their state is. The slots of an unusable target stay empty, and a spare slot table
 * spreads their flows over the other targets. So a failure moves only the failed target's flows. */
#ifndef LBSTATE_TRAFFIC_DIRECT_H
#define LBSTATE_TRAFFIC_DIRECT_H

#include "traffic/dataplane/netlink/element.h"
#include "traffic/model/plan/plan.h"

/* The flags of a held address, in its element of SET_DIRECT_HELD. */
#define DIRECT_GUARDED    1U /* traffic.allow restricts the clients. */
#define DIRECT_HAS_OWN    2U /* A target is this node. */
#define DIRECT_HAS_PEERS  4U /* With DIRECT_HAS_OWN: other nodes balance the address, too. */
#define DIRECT_OVER_LIMIT 8U /* The tenant is over its quota: new connections aren't tracked. */

/* The rules keep a lookup's result in the packet's `meta priority`: a target's id, or a slot
 * table's number. The low 4 bits tell which. They are 0 in an id. In a slot table's number they are
 * its *level*: 1 for a port's first slot table, and 2 for its spare one. */
#define DIRECT_LEVEL_MASK 0xfU

/* Returns the id, never 0, that stands for the target ADDRESS in the kernel's maps. Addresses that
 * differ only in their last three bytes never collide. If two targets of a service collide, the
 * lower address gets the flows of both. All releases must compute the same id. */
uint32_t direct_target_id(const struct ip *address);

/* Returns the 4 bytes of ADDRESS for a struct map_key, in memory order: IPv4 plain, IPv6 hashed. */
uint32_t direct_key_address(const struct ip *address);

/* Appends the elements of PLAN to OUT, unsorted. */
void direct_add_elements(const struct plan *plan, bool is_held, struct elements *out);

/* As direct_add_elements(), but only the elements that depend on IS_HELD. */
void direct_add_hold_elements(const struct plan *plan, bool is_held, struct elements *out);

/* Returns the counter element of direct return that corresponds to NAT's element COUNTER. */
struct element direct_counter(const struct element *counter);

/* Appends to OUT expiring copies of the elements of removed targets, so that their connections go
 * on. Those are the targets in DELETED (from the index FIRST on) that STAYING doesn't have. */
void direct_add_former(const struct elements *deleted, size_t first, const struct elements *staying,
                       struct elements *out);

#endif
