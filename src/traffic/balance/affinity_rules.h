/* affinity_rules.h - the elements with which affinity.nft remembers a client's target, for
 * traffic.affinity_timeout. Pure functions.
 *
 * The packets fill the affinity table. An entry leads from a listen address, a client and a group of ports
 * to the id of a target (affinity_groups.h). A connection that gets no entry takes the usual rules, where
 * the hash of affinity.h decides. */
#ifndef LBSTATE_TRAFFIC_AFFINITY_RULES_H
#define LBSTATE_TRAFFIC_AFFINITY_RULES_H

#include "traffic/plan/plan.h"
#include "traffic/kernel/element.h"

/* Each family has both. The second has the listen addresses that get no new entries. */
#define AFFINITY_TABLE_MAP "affinity_clients"
#define AFFINITY_FULL_SET  "affinity_full"

#define AFFINITY_TABLE_SIZE 131072

/* The sweeps must renew the entries of open connections in time. */
#define AFFINITY_TIMEOUT_MIN_S 5U

/* In the number of a slot table for new clients, this byte is the picker. */
#define AFFINITY_PICKER_SHIFT 16

/* Appends the elements to OUT, unsorted. Check elements_failed(). */
void affinity_rules_add_elements(const struct plan *plan, struct elements *out);

/* Returns the timeout that is in effect. 0: SERVICE has none. */
uint32_t affinity_rules_timeout_s(const struct service *service);

#endif
