/* affinity_rules.h - the set elements with which affinity.nft remembers a client's target, for
 * traffic.affinity_timeout. Pure functions.
 *
 * The rules themselves fill the *affinity table*. An entry maps a listen address, a client and a
 * group of ports to the id of a target (affinity_groups.h). A connection that gets no entry takes
 * the usual rules, where the hash of affinity.h decides. */
#ifndef LBSTATE_TRAFFIC_AFFINITY_RULES_H
#define LBSTATE_TRAFFIC_AFFINITY_RULES_H

#include "traffic/dataplane/netlink/element.h"
#include "traffic/model/plan/plan.h"

/* The affinity table, and the set of listen addresses that get no new entries; one per family. */
#define AFFINITY_TABLE_MAP "affinity_clients"
#define AFFINITY_FULL_SET  "affinity_full"

#define AFFINITY_TABLE_SIZE 131072

/* The least affinity timeout. With less, open connections' entries could expire between sweeps. */
#define AFFINITY_TIMEOUT_MIN_S 5U

/* A slot table for new clients has the number group << 24 | picker << 16 | the port's index. */
#define AFFINITY_PICKER_SHIFT 16

/* Appends the affinity elements of PLAN to OUT, unsorted. */
void affinity_rules_add_elements(const struct plan *plan, struct elements *out);

/* Returns the affinity timeout as the kernel applies it. 0: SERVICE has none. */
uint32_t affinity_rules_timeout_s(const struct service *service);

#endif
