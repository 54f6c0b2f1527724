/* vip_phases.h - the phases of vip_update.h. Only vip_update() calls them. */
#ifndef LBSTATE_TRAFFIC_VIP_PHASES_H
#define LBSTATE_TRAFFIC_VIP_PHASES_H

#include "traffic/control/update/vip_facts.h"

/* Completes FACTS. VIP's plan stays that of the last update. */
void vip_subjects_update(struct vip *vip, struct vip_facts *facts);

/* Ends what the subjects do for the balancing of VIP, and frees its health. */
void vip_subjects_end_balancing(struct vip *vip);

/* The caller owns the result. NULL: the address needs no rules. */
struct plan *vip_plan_make(const struct vip *vip, const struct vip_facts *facts);

/* Takes over the reference to PLAN, which may be NULL. */
void vip_apply(struct vip *vip, const struct vip_facts *facts, struct plan *plan);

#endif
