/* target_places.h - finds where the targets of a service are, as seen from this node. */
#ifndef LBSTATE_TRAFFIC_TARGET_PLACES_H
#define LBSTATE_TRAFFIC_TARGET_PLACES_H

#include "traffic/direct/entrances.h"
#include "traffic/health/target_routes.h"
#include "traffic/host/bridges.h"
#include "traffic/link/link.h"
#include "traffic/plan/plan.h"

/* Sets HAS_OWN_TARGET and IS_LOCAL in NODE. Under direct return it returns the place of each target, for
 * free(); else NULL. The interfaces' subnets are asked first, which is faster than the routes, unless
 * ROUTES has odd links. */
struct target_place *target_places_find(const struct service *service, struct link *link,
                                        struct target_routes *target_routes,
                                        const struct service_routes *routes,
                                        struct node_facts *node);

/* True: a target of PLAN has another place than in BEFORE, and target_places_find_bridges() would find
 * a bridge for it that KNOWN lacks. BEFORE may be NULL. */
bool target_places_have_new_bridge(const struct plan *before, const struct plan *plan,
                                   const struct link *link, const struct bridges *known);

/* Adds the bridges on which this node is a target of direct return to both lists. The other nodes
 * send it clients and probes there. Behind BGP, the bridges to the other targets become crossings. */
void target_places_find_bridges(const struct plan *plan, const struct link *link,
                                struct entrances *entrances, struct bridges *bridges);

#endif
