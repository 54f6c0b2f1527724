/* target_places.h - finds each target's *place*: this node, or the link of an interface. */
#ifndef LBSTATE_TRAFFIC_TARGET_PLACES_H
#define LBSTATE_TRAFFIC_TARGET_PLACES_H

#include "traffic/control/health/target_routes.h"
#include "traffic/dataplane/direct/entrances.h"
#include "traffic/dataplane/host/bridges.h"
#include "traffic/link/link.h"
#include "traffic/model/plan/plan.h"

/* Sets HAS_OWN_TARGET and IS_LOCAL in NODE. With direct return, returns an array that says for each
 * target whether it is this node, and which interface leads to it; the caller frees it. With
 * traffic.other_ports=node, the array lacks the interfaces. Otherwise returns NULL. */
struct target_place *target_places_find(const struct service *service, struct link *link,
                                        struct target_routes *target_routes,
                                        const struct service_routes *routes,
                                        struct node_facts *node);

/* True: a target of PLAN is now on a bridge that KNOWN lacks, so the caller must repeat
 * target_places_find_bridges(). BEFORE is the previous plan, or NULL. */
bool target_places_have_new_bridge(const struct plan *before, const struct plan *plan,
                                   const struct link *link, const struct bridges *known);

/* Adds each bridge on which this node is a DSR target to ENTRANCES and BRIDGES, as other nodes send
 * packets there. Behind BGP, also adds the bridges to other targets to BRIDGES->crossings. */
void target_places_find_bridges(const struct plan *plan, const struct link *link,
                                struct entrances *entrances, struct bridges *bridges);

#endif
