/* expected_flows.h - keeps a standby behind BGP from resetting the connections of a source pool.
 *
 * The router sends the clients to a standby as soon as the holder is gone. The pool and its flows
 * follow only when the store names the next holder. Until then, the standby's rules drop the
 * segments without a flow (screen.nft), and the clients repeat them. */
#ifndef LBSTATE_TRAFFIC_EXPECTED_FLOWS_H
#define LBSTATE_TRAFFIC_EXPECTED_FLOWS_H

#include "traffic/control/copies/copies_private.h"

/* Tells the rules if flows of VIP, whose record has SERVICE, may come from a living holder. */
void expected_flows_follow(struct vip *vip, const struct service *service);

/* Does that for each VIP. Call it about every second. */
void expected_flows_renew(struct copies *copies);

/* Call it when the flows of VIP, whose record has SERVICE, are inserted. */
void expected_flows_end(struct vip *vip, const struct service *service);

#endif
