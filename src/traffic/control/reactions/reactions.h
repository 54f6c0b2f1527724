/* reactions.h - acts when the real clients of a load balancer fail although its health checks pass
 * (doc/reference/real-clients.md). It diverts a backend that stands out. If all backends fail alike,
 * it has the leader move the address once. reaction_rules.h decides. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_REACTIONS_H
#define LBSTATE_TRAFFIC_REACTIONS_H

#include "traffic/control/vip/vips.h"

struct port_history;
struct verdict;

/* The caller frees the result with free(), after the last reactions_forget(). */
struct reactions *reactions_new(void);

/* Call it once a second with each VERDICT on the HISTORY of a listen PORT. May mark VIP.
 * Returns true if the verdict is the first to divert its backend. The next plan may still refuse. */
bool reactions_note_verdict(struct vip *vip, uint8_t protocol, uint16_t port,
                            const struct port_history *history, const struct verdict *verdict);

/* Handles a FRAME_MOVE_REPORT about VIP, unless it is from another cluster or an older record. */
void reactions_hear(struct vip *vip, const struct frame *frame);

/* Call it in each update of VIP, after its plan is made. RECORD may be NULL. May mark VIP. */
void reactions_follow(struct vip *vip, const struct catalog_record *record);

void reactions_forget(struct vip *vip);

/* Ends diversions, advances moves and sends their reports. Call it several times a second, while no
 * VIP is marked. May mark VIPs. */
void reactions_settle(struct vips *vips);

#endif
