/* whole_routes.h - keeps the members out of the routes of networks with traffic.announce=bgp-routes. Each
 * node attracts and drops all packets for such a route, so the members would lose each other. A member
 * with a host name is left to lbtrafficd (src/traffic/net/protected_addresses.h). */
#ifndef LBSTATE_RECORDS_WHOLE_ROUTES_H
#define LBSTATE_RECORDS_WHOLE_ROUTES_H

#include "entity/cluster_member.h"
#include "entity/network.h"
#include "store/store.h"

/* Checks the routes that the nodes would offer as a whole with NETWORK, but not with CURRENT, its stored
 * version or NULL. So a network that was stored without this check can still be edited. NETWORK may be
 * the uplink of such a network. ERROR_CONFLICT: a route contains a member. ERROR_INVALID: it is a default
 * route. */
MUST_CHECK int whole_routes_check_network(struct store_tx *tx, const struct network *current,
                                          const struct network *network, struct error *error);

/* Checks that no such route contains the address of MEMBER. ERROR_CONFLICT. */
MUST_CHECK int whole_routes_check_member(struct store_tx *tx, const struct cluster_member *member,
                                         struct error *error);

#endif
