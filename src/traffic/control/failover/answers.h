/* answers.h - has the link answer ARP or NDP for the addresses that this node should have, and keeps
 * their states in line with that. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_ANSWERS_H
#define LBSTATE_TRAFFIC_ANSWERS_H

#include "traffic/control/vip/vips.h"

/* Chooses the state of a VIP that this node should have: fault, staged, probing, or an answering
 * state. IS_READY: the node could serve its clients now, on the link of ROUTE. */
void answers_update(struct vip *vip, const struct route *route, bool is_ready);

/* Answers for an address that the previous lbtrafficd held, until its record comes. */
void answers_resume(struct vip *vip);

/* Enters or leaves VIP_UNVERIFIED. Call it from the link's on_verification_changed(). */
void answers_follow_link(struct vip *vip, bool is_unverified);

#endif
