/* syn_pause.h - makes new TCP clients wait while this node hands its addresses over.
 *
 * A connection that began now might reach no other node, and one to a floating address can't move.
 * So the rules drop new SYNs just before the move, and log them for syn_relay.h.
 *
 * The daemon starts the pause of an address by sending a packet to the rules over loopback. The
 * pause ends by itself, even if the daemon dies. */
#ifndef LBSTATE_TRAFFIC_SYN_PAUSE_H
#define LBSTATE_TRAFFIC_SYN_PAUSE_H

#include "traffic/net/socket_marks.h"

#define SYN_PAUSE_MS    2000
#define SYN_PAUSE_GROUP 27748 /* The NFLOG group of the dropped SYNs. */

/* Makes the rules, if loaded, drop the SYNs to ADDRESS for SYN_PAUSE_MS. Doesn't block. ERROR_IO:
 * the packet that tells the rules couldn't be sent. */
MUST_CHECK static inline int syn_pause_begin(const struct ip *address, struct error *error)
{
    return socket_marks_send(address, RULESET_PAUSE, error);
}

#endif
