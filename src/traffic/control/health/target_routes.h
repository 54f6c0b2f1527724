/* target_routes.h - what the kernel's routing table says about the way to each target of a service.
 * The module follows changes of routes and interfaces by itself. It looks up a few targets at a
 * time, so that the loop isn't held up. All functions and callbacks run on the loop. */
#ifndef LBSTATE_TRAFFIC_TARGET_ROUTES_H
#define LBSTATE_TRAFFIC_TARGET_ROUTES_H

#include "base/queue.h"
#include "traffic/model/catalog/catalog.h"

#include <uv.h>

enum way {
    WAY_USUAL,      /* Through the listen address' interface, or to this node, or unknown. */
    WAY_OTHER_LINK, /* Through another interface than that of the listen address. */
    WAY_BROADCAST,
    WAY_ROUTED, /* Direct return only: the target is behind a router, or in no local subnet. */
    WAY_NO_ROUTE,
    WAY_NO_CARRIER,
    WAY_CUT_OFF, /* Through another interface, whose link is dead. Only for unchecked targets. */
};

struct link;
struct mac;
struct prober;
struct target_routes;

/* The ways to the targets of one service. Embedded in its owner, who zeroes it. */
struct service_routes {
    void *data;
    /* Called when the results below change. The callback must call no function of this header. */
    void (*on_changed)(void *data);

    /* Read-only. An enum way for each target, port by port, and then one for the default target.
     * NULL: all ways are WAY_USUAL. */
    uint8_t *ways;
    char parent[ROUTE_PARENT_SIZE]; /* Read-only. The interface of the listen address. */

    /* Read-only; for direct return. A hash, to notice changes, of the targets that the kernel
     * reaches directly on an interface whose subnets don't contain them. 0: there are none, so each
     * target's interface can be found by its subnet. */
    uint64_t odd_links;

    /* Read-only; for IPv6 with SOURCE_NODE. The source address for a target behind an interface
     * without a global address, taken from the route. The rules must set this source themselves, as
     * masquerading would take any interface's address. Family 0: there is no such target. */
    struct ip lent_source;

    /* Private. */
    const struct service *service;
    struct queue link;
};

/* Borrows LINK and PROBER. It tells LINK the targets' next hops, and has PROBER probe at once after
 * a change of a routing rule or setting. ERROR_IO: a netlink socket fails. ERROR_NO_MEMORY. */
MUST_CHECK int target_routes_open(uv_loop_t *loop, struct link *link, struct prober *prober,
                                  struct target_routes **ret_target_routes, struct error *error);

/* Frees TARGET_ROUTES, which may be NULL, through the loop. All services must have been removed. */
void target_routes_close(struct target_routes *target_routes);

/* Keeps SERVICE_ROUTES up to date with the routes to the targets of SERVICE, which is borrowed.
 * PARENT is the interface of the listen address. The call sets LENT_SOURCE at once, as clients need
 * it. It also sets WAYS at once if that wasn't NULL; otherwise a timer does so soon. */
void target_routes_set(struct target_routes *target_routes, struct service_routes *service_routes,
                       const struct service *service, const char *parent);

/* Has link/ also ask FAMILY's default gateway when it tests whether the link of the interface INDEX
 * works. Does nothing if the gateway is elsewhere. target_routes_set() includes this. */
void target_routes_expect_gateway(struct target_routes *target_routes, int family, uint32_t index);

/* Schedules a new lookup of all routes. Call it after a change of an interface or its link. */
void target_routes_repeat(struct target_routes *target_routes);

/* Returns the index of the interface on which TARGET is reached without a router, or 0. */
uint32_t target_routes_find_link(struct target_routes *target_routes, const struct ip *target);

/* True: the route to an active target leaves through an interface on which no neighbour answers
 * (segments_is_isolated()). False before target_routes_set(). */
bool target_routes_cross_dead_link(struct target_routes *target_routes,
                                   const struct service_routes *service_routes);

/* True: TARGET is on a link of this node, and has one of the N MACS. If the kernel doesn't know the
 * target's MAC address, it begins to ask for it. */
bool target_routes_has_mac(struct target_routes *target_routes, const struct ip *target,
                           const struct mac *macs, size_t n);

/* Stops following the service's routes. Does nothing before target_routes_set(). */
void target_routes_remove(struct service_routes *service_routes);

#endif
