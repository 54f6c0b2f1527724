/* routed_subnet.h - finds the subnets that networks route on an uplink without translation.
 *
 * The table has an index of the subnets' texts. A subnet that contains an address is one of at most
 * 129 texts, so no function reads all subnets of the uplink. Results are in the arena of TX. */
#ifndef LBSTATE_RECORDS_ROUTED_SUBNET_H
#define LBSTATE_RECORDS_ROUTED_SUBNET_H

#include "entity/network_external_subnet.h"
#include "rules/ip.h"
#include "store/store.h"

/* In all functions, ret_found->subnet is NULL if there is no such subnet. */

/* Finds SUBNET itself, which has no host bits. */
MUST_CHECK int routed_subnet_get(struct store_tx *tx, int64_t uplink_id,
                                 const struct ip_subnet *subnet,
                                 struct network_external_subnet *ret_found, struct error *error);

/* Finds a subnet that overlaps with SUBNET, and doesn't belong to the network EXCEPT_ID (0: none). */
MUST_CHECK int routed_subnet_find(struct store_tx *tx, int64_t uplink_id,
                                  const struct ip_subnet *subnet, int64_t except_id,
                                  struct network_external_subnet *ret_found, struct error *error);

#endif
