/* routes.h - for which routes of the served networks this node has a working interface, and which
 * ones it must not offer as a whole. */
#ifndef LBSTATE_TRAFFIC_ROUTES_H
#define LBSTATE_TRAFFIC_ROUTES_H

#include "base/json_writer.h"
#include "traffic/bgp/uplinks.h"
#include "traffic/catalog/catalog.h"
#include "traffic/direct/entrances.h"
#include "traffic/host/bridges.h"
#include "traffic/link/link.h"
#include "traffic/net/protected_addresses.h"

#define ROUTES_MAX 1024 /* Working routes; a lease can't have more. */

/* A zeroed struct has no routes. */
struct routes {
    bool needs_hellos;   /* On the uplinks of all routes with BGP, from the next check on. */
    bool hellos_changed; /* Set with each change of NEEDS_HELLOS. A check clears it. */

    /* Private. */
    struct hash_table checked;
    size_t n_working;
};

void routes_close(struct routes *routes);

/* Checks the routes of CATALOG, and logs what differs from the last time. True: a route has another
 * fault or interface than before. UPLINKS may be NULL if no route has BGP. */
bool routes_check(struct routes *routes, const struct catalog *catalog, struct link *link,
                  const struct uplinks *uplinks,
                  const struct protected_addresses *protected_addresses);

/* Returns why ROUTE doesn't work; NULL if it does. */
const char *routes_fault(const struct routes *routes, const struct route *route);
/* True: that fault is that the node has no interface on the network of ROUTE. */
bool routes_lack_network(const struct routes *routes, const struct route *route);

/* Returns ROUTE with the parent that was chosen for it, if it has BGP and was checked. The result is
 * valid until the next check, and is no argument for the other functions. */
const struct route *routes_resolve(const struct routes *routes, const struct route *route);

/* Calls VISIT for each route with BGP. FAULT is that of routes_fault(). */
void routes_visit_bgp(const struct routes *routes,
                      void (*visit)(void *data, const struct route *route, const char *fault),
                      void *data);

/* Returns the fault of a route if no route works. Otherwise, and without routes, returns NULL. */
const char *routes_failure(const struct routes *routes);

/* Adds the bridges of the routes to OUT. UPLINKS is that of the last check, here and below. */
void routes_find_bridges(const struct routes *routes, const struct link *link,
                         const struct uplinks *uplinks, struct bridges *out);

/* Adds the interfaces of the routes to OUT. */
void routes_find_parents(const struct routes *routes, const struct link *link,
                         const struct uplinks *uplinks, struct entrances *out);

/* Adds the interfaces on which clients may arrive to OUT. */
void routes_find_entrances(const struct routes *routes, const struct link *link,
                           const struct uplinks *uplinks, struct entrances *out);

/* Writes the working routes as an array. */
void routes_write(const struct routes *routes, struct json_writer *w);

#endif
