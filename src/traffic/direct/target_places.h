/* target_places.h - notes in a service where its targets are, as seen from this node. */
#ifndef LBSTATE_TRAFFIC_TARGET_PLACES_H
#define LBSTATE_TRAFFIC_TARGET_PLACES_H

#include "traffic/direct/entrances.h"
#include "traffic/health/target_routes.h"
#include "traffic/host/bridges.h"
#include "traffic/link/link.h"

/* Sets HAS_OWN_TARGET, IS_LOCAL and LENT_SOURCE. Under direct return also sets IS_OWN and INTERFACE of each target.
 * The interfaces' subnets are asked first, which is faster than the routes, unless ROUTES has
 * odd links. Sets *IS_STALE if SERVICE changes. True: target_places_find_bridges() would
 * now find a bridge that KNOWN lacks. */
bool target_places_note(struct service *service, struct link *link,
                        struct target_routes *target_routes, const struct service_routes *routes,
                        const struct bridges *known, bool *is_stale);

/* Adds the bridges on which this node is a target of direct return to both lists. The other nodes
 * send it clients and probes there. Behind BGP, the bridges to the other targets become crossings. */
void target_places_find_bridges(const struct service *service, const struct link *link,
                                struct entrances *entrances, struct bridges *bridges);

#endif
