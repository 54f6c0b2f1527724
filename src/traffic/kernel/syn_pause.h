/* syn_pause.h - makes new TCP clients wait while this node hands its addresses over.
 *
 * A move resets the connections of NAT and of floating addresses, however short they are. So the rules drop
 * their SYNs just before. Each client repeats its SYN after a second, and reaches the next holder.
 *
 * A packet over loopback begins the pause, as in mute.h. The pause ends by itself, also if the daemon dies. */
#ifndef LBSTATE_TRAFFIC_SYN_PAUSE_H
#define LBSTATE_TRAFFIC_SYN_PAUSE_H

#include "base/buffer.h"
#include "base/error.h"

/* Appends to the body of the table inet. It must precede the other rules of own_packet.
 * The first packet of a flow jumps to the chain `pause` while the set `paused` has its protocol. */
void syn_pause_write_rules(struct buffer *text);

/* Drops SYNs for two seconds, if the rules are loaded. Doesn't block. ERROR_IO. */
MUST_CHECK int syn_pause_begin(struct error *error);

#endif
