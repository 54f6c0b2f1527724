/* vip_update.h - derives what one listen address needs, and changes the difference. Only vips.c
 * calls it, on the loop. */
#ifndef LBSTATE_TRAFFIC_VIP_UPDATE_H
#define LBSTATE_TRAFFIC_VIP_UPDATE_H

#include "traffic/core/vips.h"

/* VIPS must lack ADDRESS, and owns the result. */
struct vip *vip_add(struct vips *vips, const struct ip *address);

/* Frees VIP, and leaves its rules in the kernel. */
void vip_remove(struct vip *vip);

/* Answers for an address that an earlier run held, before its record is known. */
void vip_resume(struct vip *vip);

/* Removes VIP if it has no record. May mark it again. */
void vip_update(struct vip *vip);

/* For on_verification_changed() of the link. */
void vip_follow_link(struct vip *vip, bool is_unverified);

/* REASON is copied. NULL: the kernel has taken the rules. */
void vip_set_kernel_refusal(struct vip *vip, const char *reason);

/* VIP has SHARES. Takes their weights at NOW_MS to the kernel. False: the weights haven't changed. */
bool vip_adapt_weights(struct vip *vip, uint64_t now_ms);

#endif
