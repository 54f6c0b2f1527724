/* vip_subnets.h - gives the node a route to the subnet of each VIP with traffic.prefix_length, while
 * it answers for that VIP. Runs on the loop.
 *
 * The VIPs of one subnet share a route. A subnet that lies within that of one of the node's own
 * addresses gets none. The route's source is the node's own address in the subnet, or else a VIP
 * that is on the interface. */
#ifndef LBSTATE_TRAFFIC_VIP_SUBNETS_H
#define LBSTATE_TRAFFIC_VIP_SUBNETS_H

#include "traffic/link/link.h"
#include "traffic/model/catalog/catalog.h"

struct vip_subnets;

/* Free the result after vip_subnets_part(), when no address needs a route. SUBNETS may be NULL. */
struct vip_subnets *vip_subnets_new(void);
void vip_subnets_free(struct vip_subnets *subnets);

/* Adopts the routes that an earlier run has left. LINK is borrowed. The errors are those of
 * subnet_routes_list(). */
MUST_CHECK int vip_subnets_adopt(struct vip_subnets *subnets, struct link *link,
                                 struct error *error);

/* Sets the route that ADDRESS needs: to its subnet of LENGTH bits, on the link of ROUTE. With 0 or
 * NULL it needs none, and owns no memory afterwards. IS_ON_INTERFACE: it can be the source. */
void vip_subnets_follow(struct vip_subnets *subnets, const struct ip *address, unsigned length,
                        const struct route *route, bool is_on_interface);

/* Adds, removes and renews routes. Call it after floats_settle(), once the records are loaded. */
void vip_subnets_settle(struct vip_subnets *subnets);

/* Call it when the daemon ends. The routes stay for a restart, unless the node IS_LEAVING. */
void vip_subnets_part(struct vip_subnets *subnets, bool is_leaving);

#endif
