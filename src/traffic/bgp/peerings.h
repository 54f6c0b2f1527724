/* peerings.h - whether a routing daemon of this machine can be announcing anything. */
#ifndef LBSTATE_TRAFFIC_PEERINGS_H
#define LBSTATE_TRAFFIC_PEERINGS_H

#include <stdbool.h>

/* True: no TCP connection of FAMILY, which is 4 or 6, is established from or to the port of BGP. False
 * also if the kernel doesn't tell. It walks the kernel's table of connections, which may take milliseconds. */
bool peerings_are_missing(int family);

/* True: FRR's zebra listens at its usual socket. */
bool peerings_have_frr(void);

#endif
