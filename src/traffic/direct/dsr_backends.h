/* dsr_backends.h - takes a backend of direct server return (DSR) out of service for two faults that
 * health probes can't find. Runs on the loop.
 *
 * - The backend uses the listen address in ARP or neighbour discovery. Only the node that runs
 *   conflict detection for the address sees that (link/arp_backends.h).
 * - No interface of this node is on the backend's link, although a route may lead there. */
#ifndef LBSTATE_TRAFFIC_DSR_BACKENDS_H
#define LBSTATE_TRAFFIC_DSR_BACKENDS_H

#include "traffic/core/vips.h"

/* True: VIP has direct return, and MAC belongs to one of its backends. VIP may be NULL. The kernel
 * starts resolving unknown MAC addresses of backends, so a later call may know more. */
bool dsr_backends_have_mac(const struct vip *vip, const struct mac *mac);

/* Takes VIP's targets out of service that answer ARP for VIP or are on no link of this node, and
 * puts the others back. Call it after updating the conflict check and the health of VIP. PLACES is
 * from target_places_find(). */
void dsr_backends_update(struct vip *vip, const struct target_place *places);

#endif
