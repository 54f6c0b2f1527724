/* export_routes.h - keeps the kernel from treating an address that is offered for BGP as local.
 *
 * The kernel makes an IPv6 address on a bridge local, and also the address of a whole IPv4 route.
 * It would answer for these whenever the rules are gone, and would drop direct answers that come
 * from them. So their routes are deleted from the table `local`. Clients on the node itself get a
 * route with another source address, so that answers still reach them.
 *
 * INDEX is the bridge's interface index, and SOCKET is for rtnetlink_ask(). The functions block
 * only for the kernel's lock. */
#ifndef LBSTATE_TRAFFIC_EXPORT_ROUTES_H
#define LBSTATE_TRAFFIC_EXPORT_ROUTES_H

#include "rules/ip.h"

struct mnl_socket;

/* The link-local source address of this node's own connections to an offered IPv4 address. */
extern const struct ip export_routes_source;

/* Replaces the local route for OFFERED by a route for clients on this node. Call it whenever
 * OFFERED is added or renewed. False: there was no local route; IPv6 adds that a moment later. */
bool export_routes_disown(struct mnl_socket **socket, uint32_t index,
                          const struct ip_subnet *offered);

/* Deletes the route that export_routes_disown() has added. Deleting the bridge does that, too. */
void export_routes_forget(struct mnl_socket **socket, uint32_t index,
                          const struct ip_subnet *offered);

#endif
