/* vip_update.h - derives what one listen address needs, and makes the changes that are missing.
 * Only vips.c and balance/share_watch.c call these functions, on the loop. */
#ifndef LBSTATE_TRAFFIC_VIP_UPDATE_H
#define LBSTATE_TRAFFIC_VIP_UPDATE_H

#include "traffic/core/vips.h"

/* Adds a VIP for ADDRESS, which VIPS must not have yet. VIPS owns the result. */
struct vip *vip_add(struct vips *vips, const struct ip *address);

/* Frees VIP, and leaves its rules in the kernel. */
void vip_remove(struct vip *vip);

/* Answers ARP or NDP for an address that the previous lbtrafficd held, until its record comes. */
void vip_resume(struct vip *vip);

/* Brings VIP up to date, and may mark it for another update. Frees VIP if it has no record. */
void vip_update(struct vip *vip);

/* Enters or leaves VIP_UNVERIFIED. Call it from the link's on_verification_changed(). */
void vip_follow_link(struct vip *vip, bool is_unverified);

/* Copies the REASON why the kernel refuses the rules of VIP. NULL: the kernel accepts them. */
void vip_set_kernel_refusal(struct vip *vip, const char *reason);

/* Gives the kernel the adapted weights at NOW_MS. VIP must have SHARES. False: none changed. */
bool vip_adapt_weights(struct vip *vip, uint64_t now_ms);

#endif
