/* port_ranges.h - the source ports that translated flows get, in nft's text. */
#ifndef LBSTATE_TRAFFIC_PORT_RANGES_H
#define LBSTATE_TRAFFIC_PORT_RANGES_H

/* Without a range, the kernel replaces a port below 512 only by another such port. */
#define TCP_PORTS " : 1024-65535"

/* Two processors may choose the same free port at once, and the kernel then drops one of the packets.
 * Only TCP repeats it. So new UDP flows take the halves of the range in turns. The modulus is odd, so
 * that a target that gets every other flow has both halves, too. */
#define UDP_LOWER_TURN  "meta l4proto udp numgen inc mod 4095 & 1 == 0"
#define UDP_LOWER_PORTS " : 1024-33279 fully-random"
#define UDP_UPPER_PORTS " : 33280-65535 fully-random"

#endif
