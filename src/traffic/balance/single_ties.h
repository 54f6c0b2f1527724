/* single_ties.h - which VIPs traffic.with ties together, for the groups of single ports
 * (single_group.h). Each update of such a VIP needs its partners, so they are kept until a tie changes.
 * Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_SINGLE_TIES_H
#define LBSTATE_TRAFFIC_SINGLE_TIES_H

#include "rules/keys/ties.h"

struct vip;
struct vips;

/* Brings TIES up to date with the records of the marked VIPs. Marks each VIP with single ports whose
 * group has changed. Call it before the marked VIPs are updated. */
void single_ties_update(struct ties *ties, struct vips *vips);

void single_ties_close(struct ties *ties);

/* Calls VISIT for each other VIP with single ports in the group of VIP. */
void single_ties_visit(const struct ties *ties, const struct vip *vip,
                       void (*visit)(void *data, struct vip *partner), void *data);

#endif
