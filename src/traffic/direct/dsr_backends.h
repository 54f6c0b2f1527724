/* dsr_backends.h - takes a backend of direct server return (DSR) out for the faults that its probes
 * can't find.
 *
 * - The backend answers for the listen address on the link, or asks from that address. Only the
 *   node that runs conflict detection for the address learns of this (link/arp_backends.h).
 * - The rules have no interface for the backend, although a route may lead there. */
#ifndef LBSTATE_TRAFFIC_DSR_BACKENDS_H
#define LBSTATE_TRAFFIC_DSR_BACKENDS_H

#include "traffic/core/vips.h"

/* True: MAC belongs to a backend of VIP, and VIP has direct return. The kernel asks for a backend's
 * MAC address that it doesn't know, so a later call may know more. VIP may be NULL. */
bool dsr_backends_have_mac(const struct vip *vip, const struct mac *mac);

/* Follows what the link says. To be called after the conflict check and the health of VIP are updated.
 * PLACES is the result of target_places_find(). */
void dsr_backends_update(struct vip *vip, const struct target_place *places);

#endif
