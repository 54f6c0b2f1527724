/* routes.h - checks which routes (subnets of listen addresses) this node can serve. A route needs a
 * working interface, and with bgp-routes it must not cut the node off. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_ROUTES_H
#define LBSTATE_TRAFFIC_ROUTES_H

#include "base/json_writer.h"
#include "traffic/dataplane/direct/entrances.h"
#include "traffic/dataplane/host/bridges.h"
#include "traffic/link/link.h"
#include "traffic/model/catalog/catalog.h"
#include "traffic/net/protected_addresses.h"
#include "traffic/net/uplinks.h"

#define ROUTES_MAX 1024 /* The most working routes that a lease can list. */

/* A zeroed struct has no routes. */
struct routes {
    /* Set by the owner, before routes_check(). */
    struct uplinks *uplinks; /* Borrowed. NULL: no route is behind BGP. */
    bool needs_hellos;       /* Send hello frames to the other daemons on all BGP uplinks. */

    bool has_notify; /* Read-only. A route has traffic.announce=notify. */

    /* Private. */
    struct hash_table checked;
    size_t n_working;
};

void routes_close(struct routes *routes);

/* Checks the routes of CATALOG, and logs what has changed since the last check. True: the fault or
 * the interface of a route has changed. */
bool routes_check(struct routes *routes, const struct catalog *catalog, struct link *link,
                  const struct protected_addresses *protected_addresses);

/* Checks the interface of ROUTE, which isn't behind BGP. The errors are those of link_check_route(). */
MUST_CHECK int routes_check_link(struct link *link, const struct route *route, struct error *error);

/* Returns why ROUTE doesn't work; NULL if it does. */
const char *routes_fault(const struct routes *routes, const struct route *route);
/* True: ROUTE doesn't work because the node has no interface on the route's network. */
bool routes_lack_network(const struct routes *routes, const struct route *route);

/* For a checked BGP ROUTE, returns a copy whose parent is the chosen uplink; otherwise ROUTE. The
 * result is valid until the next check. Don't pass it to the other functions. */
const struct route *routes_resolve(const struct routes *routes, const struct route *route);

/* Calls VISIT for each route behind BGP, with the result of routes_fault() as FAULT. */
void routes_visit_bgp(const struct routes *routes,
                      void (*visit)(void *data, const struct route *route, const char *fault),
                      void *data);

/* If there are routes and none of them works, returns the fault of one. Otherwise returns NULL. */
const char *routes_failure(const struct routes *routes);

/* Adds the bridges of the routes to OUT. */
void routes_find_bridges(const struct routes *routes, const struct link *link, struct bridges *out);

/* Adds the interfaces of the routes to OUT. */
void routes_find_parents(const struct routes *routes, const struct link *link,
                         struct entrances *out);

/* Adds the interfaces on which clients may arrive to OUT. */
void routes_find_entrances(const struct routes *routes, const struct link *link,
                           struct entrances *out);

/* Writes the subnets of the working routes as a JSON array. */
void routes_write(const struct routes *routes, struct json_writer *w);

#endif
