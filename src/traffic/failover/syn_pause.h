/* syn_pause.h - makes new TCP clients wait while this node hands its addresses over.
 *
 * A move resets the connections of NAT and of floating addresses, however short they are. So the rules drop
 * their SYNs just before, and log them for syn_relay.h.
 *
 * A packet over loopback begins the pause of an address, as in mute.h. The pause ends by itself, also if the
 * daemon dies. */
#ifndef LBSTATE_TRAFFIC_SYN_PAUSE_H
#define LBSTATE_TRAFFIC_SYN_PAUSE_H

#include "base/error.h"
#include "rules/ip.h"

#define SYN_PAUSE_MS    2000
#define SYN_PAUSE_GROUP 27748 /* For nflog.h. */

/* Drops the SYNs to ADDRESS for SYN_PAUSE_MS, if the rules are loaded. Doesn't block. ERROR_IO. */
MUST_CHECK int syn_pause_begin(const struct ip *address, struct error *error);

#endif
