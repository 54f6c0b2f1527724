/* export_routes.h - keeps an offered address from being one of the node's own.
 *
 * The kernel makes each IPv6 address on a bridge local, and the address of a whole IPv4 route. It
 * would answer for these whenever the rules are gone, and would drop the direct answers that come from
 * them. So their routes leave the table `local`. The node's own clients get a route with another
 * source instead, so that their answers still reach them.
 *
 * INDEX is that of the bridge, and SOCKET is for rtnetlink_ask(). The functions block only for the
 * kernel's lock. */
#ifndef LBSTATE_TRAFFIC_EXPORT_ROUTES_H
#define LBSTATE_TRAFFIC_EXPORT_ROUTES_H

#include "rules/ip.h"

struct mnl_socket;

/* The near end of each single IPv4 offer, and the source of the node's own IPv4 clients. */
extern const struct ip export_routes_source;

/* Follows each addition and renewal of OFFERED on the bridge. False: the kernel had no local route for it.
 * For a new IPv6 address, it makes one a moment later. */
bool export_routes_disown(struct mnl_socket **socket, uint32_t index,
                          const struct ip_subnet *offered);

/* Deletes what export_routes_disown() has added for OFFERED. That also goes with the bridge. */
void export_routes_forget(struct mnl_socket **socket, uint32_t index,
                          const struct ip_subnet *offered);

#endif
