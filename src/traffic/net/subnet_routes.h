/* subnet_routes.h - the routes to the subnets of the VIPs that this node has (traffic.prefix_length).
 *
 * They are in the table `main`, with a metric that marks them as lbstate's. It is so high that any
 * other route to the same subnet wins. The functions use rtnetlink, and block only for the kernel's
 * lock. */
#ifndef LBSTATE_TRAFFIC_SUBNET_ROUTES_H
#define LBSTATE_TRAFFIC_SUBNET_ROUTES_H

#include "base/buffer.h"
#include "base/error.h"
#include "rules/ip.h"

struct subnet_route {
    struct ip_subnet subnet; /* With its first address. */
    int interface;           /* The index of the interface. */
    struct ip source;        /* Of the node's own connections. Family 0: the kernel chooses it. */
};

/* Replaces the content of ALL by a struct subnet_route for each such route. ERROR_UNAVAILABLE:
 * changes kept interrupting the dump. ERROR_IO, ERROR_NO_MEMORY: it failed. */
MUST_CHECK int subnet_routes_list(struct buffer *all, struct error *error);

/* Adds ROUTE, or renews it: an IPv6 route expires after 7 s. With REPLACES, it takes the place of
 * lbstate's route to that subnet. ERROR_IO: the kernel refuses, as for a source that the node lacks. */
MUST_CHECK int subnet_routes_put(const struct subnet_route *route, bool replaces,
                                 struct error *error);

/* Removes lbstate's route to SUBNET, if there is one. ERROR_IO: the kernel refuses. */
MUST_CHECK int subnet_routes_remove(const struct ip_subnet *subnet, struct error *error);

#endif
