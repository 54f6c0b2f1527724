/* dsr_backends.h - takes a backend of direct server return (DSR) out of service for two faults that
 * health probes can't find. Runs on the loop.
 *
 * - The backend uses the listen address in ARP or neighbour discovery. Only the node that runs
 *   conflict detection for the address sees that (link/arp_backends.h).
 * - No interface of this node is on the backend's link, although a route may lead there. */
#ifndef LBSTATE_TRAFFIC_DSR_BACKENDS_H
#define LBSTATE_TRAFFIC_DSR_BACKENDS_H

#include "traffic/control/health/health.h"
#include "traffic/control/health/target_routes.h"
#include "traffic/link/link.h"

/* True: SERVICE has direct return, and MAC belongs to one of its backends. The kernel starts
 * resolving unknown MAC addresses of backends, so a later call may know more. */
bool dsr_backends_have_mac(const struct service *service, struct target_routes *routes,
                           const struct mac *mac);

/* Takes the targets of HEALTH out of service that are on no link of this node, or answer ARP for its
 * address, and puts the others back. PLACES is from target_places_find(). HAS_ACD: LINK knows who
 * answers. Returns a backend that does, or an address of family 0. */
struct ip dsr_backends_update(struct health *health, const struct target_place *places,
                              bool has_acd, struct link *link, struct target_routes *routes);

#endif
