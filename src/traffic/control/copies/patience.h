/* patience.h - tells the rules to drop packets whose flows may still come from another node,
 * instead of refusing or routing them (screen.nft). The ends repeat those packets. */
#ifndef LBSTATE_TRAFFIC_PATIENCE_H
#define LBSTATE_TRAFFIC_PATIENCE_H

#include "traffic/control/copies/copies_private.h"
#include "traffic/net/socket_marks.h"

/* Sends the rules PRIORITY for ADDRESS, as socket_marks_send() does. Logs a failure. */
void patience_tell(struct copies *copies, const struct ip *address, uint32_t priority);

/* Both last for COPIES_PATIENCE_MS, and are cheap if called again soon. The first is for packets to
 * this node's addresses. The second is for TCP to other machines, which passes a backends' gateway. */
void patience_renew(struct copies *copies, uint64_t now_us);
void patience_renew_for_gateway(struct copies *copies, uint64_t now_us);

#endif
