/* target_routes.h - what the kernel's routes say about the way to the targets of services. The
 * module follows the changes of routes and interfaces by itself. It looks up a few targets at a
 * time, so that nothing waits for the lookups. All functions and callbacks run on the loop. */
#ifndef LBSTATE_TRAFFIC_TARGET_ROUTES_H
#define LBSTATE_TRAFFIC_TARGET_ROUTES_H

#include "base/queue.h"
#include "traffic/catalog/catalog.h"

#include <uv.h>

enum way {
    WAY_USUAL,      /* Through the interface of the listen address, to this node, or unknown. */
    WAY_OTHER_LINK, /* Through another interface. */
    WAY_BROADCAST,
    WAY_ROUTED, /* Only with direct return: through a gateway, or in no subnet of the node. */
    WAY_NO_ROUTE,
    WAY_NO_CARRIER,
    WAY_CUT_OFF, /* Through another interface, whose link is dead. Only without health checks. */
};

struct link;
struct mac;
struct prober;
struct target_routes;

/* Embedded in its owner, who zeroes it. */
struct service_routes {
    void *data;
    /* The ways have changed. Must call no function of this header. */
    void (*on_changed)(void *data);

    /* Read-only. NULL: all are WAY_USUAL. Otherwise an enum way for each target, port by port, and
     * then one for the default target. */
    uint8_t *ways;
    char parent[ROUTE_PARENT_SIZE]; /* Read-only. */

    /* Read-only. 0: with direct return, each target on a link is in a subnet of that link's
     * interface. Otherwise a hash of the other targets' interfaces, which only
     * target_routes_find_link() tells. */
    uint64_t odd_links;

    /* Read-only. For IPv6 with the source node: the source of this node's own packets to a target behind
     * an interface without a global address. Masquerading ignores the source that a route names, and
     * would take that of any interface. The family 0: there is no such target. */
    struct ip lent_source;

    /* Private. */
    const struct service *service;
    struct queue link;
};

/* LINK and PROBER are borrowed. The link is told which machines should answer on it. The prober is
 * told when a rule or a setting has changed. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int target_routes_open(uv_loop_t *loop, struct link *link, struct prober *prober,
                                  struct target_routes **ret_target_routes, struct error *error);

/* All services must have been removed. The loop frees the memory. TARGET_ROUTES may be NULL. */
void target_routes_close(struct target_routes *target_routes);

/* Follows the routes of SERVICE, which is borrowed, instead of those of an earlier service. PARENT
 * is that of the service's route. If a way was unusual, the ways are those of SERVICE when this
 * returns. Otherwise they follow soon. The lent source is known at once, because a connection that
 * begins with another source never gets an answer. */
void target_routes_set(struct target_routes *target_routes, struct service_routes *service_routes,
                       const struct service *service, const char *parent);

/* Tells the link that the default gateway of FAMILY should answer, if the gateway is behind the
 * interface with INDEX. target_routes_set() does so by itself. */
void target_routes_expect_gateway(struct target_routes *target_routes, int family, uint32_t index);

/* The link's interfaces or their faults have changed. */
void target_routes_repeat(struct target_routes *target_routes);

/* Returns the index of the interface through which TARGET is reached without a gateway; 0: none. */
uint32_t target_routes_find_link(struct target_routes *target_routes, const struct ip *target);

/* True: the route to an active target leaves through an interface on which nobody answers; see
 * segments_is_isolated(). False if SERVICE_ROUTES isn't set. */
bool target_routes_cross_dead_link(struct target_routes *target_routes,
                                   const struct service_routes *service_routes);

/* True: TARGET is on a link of this node, and has one of the N MACS. The kernel asks for a MAC
 * address that it doesn't know. */
bool target_routes_has_mac(struct target_routes *target_routes, const struct ip *target,
                           const struct mac *macs, size_t n);

/* Does nothing unless SERVICE_ROUTES was set. */
void target_routes_remove(struct service_routes *service_routes);

#endif
