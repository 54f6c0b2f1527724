/* dsr_backends.h - takes a backend of direct return out for the faults that its probes can't find.
 *
 * - It answers for the listen address on the link, or asks from it. Only the node that runs ACD for
 *   the address learns of that (link/arp_backends.h).
 * - The rules have no interface for it, although a route may lead there. */
#ifndef LBSTATE_TRAFFIC_DSR_BACKENDS_H
#define LBSTATE_TRAFFIC_DSR_BACKENDS_H

#include "traffic/decisions/vips.h"

/* True: MAC is that of a backend of VIP, which has direct return. A backend whose MAC address the
 * kernel doesn't know is asked for it, so a later call may know more. VIP may be NULL. */
bool dsr_backends_have_mac(const struct vip *vip, const struct mac *mac);

/* Follows what the link says. Call it after VIP's conflict check, health and places of targets are
 * updated. */
void dsr_backends_update(struct vip *vip);

#endif
