/* vip_update.h - updates one listen address, in three phases. Runs on the loop.
 *
 * 1. The subjects follow the facts: who has the address, and how its targets are (vip_subjects.c).
 * 2. The plan is made from their state. That changes nothing (vip_plan.c).
 * 3. The kernel gets the plan, and the node attracts the clients or ends that (vip_apply.c). */
#ifndef LBSTATE_TRAFFIC_VIP_UPDATE_H
#define LBSTATE_TRAFFIC_VIP_UPDATE_H

#include "traffic/control/vip/vips.h"

/* Finds or adds the VIP of ADDRESS, and marks it for an update. VIPS owns the result. */
struct vip *vip_touch(struct vips *vips, const struct ip *address);

/* Frees VIP, and leaves its rules in the kernel. */
void vip_remove(struct vip *vip);

/* Brings VIP up to date, and may mark it for another update. Frees VIP if it has no record. */
void vip_update(struct vip *vip);

#endif
