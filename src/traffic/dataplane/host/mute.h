/* mute.h - keeps the kernel from claiming a floating address once lbtrafficd is dead or frozen. The
 * address itself expires some seconds later, because frequent renewals of a shorter lifetime would
 * disturb the programs that watch addresses.
 *
 * The daemon *vouches* for each address twice a second. When that has expired, the rules drop the
 * kernel's ARP and ND from the address. That includes requests, since neighbours learn from them.
 *
 * To vouch is to send a packet over loopback, from which the rules renew the elements of two sets.
 * An nftables transaction would wait for the loads of all programs, and would make each reader of
 * the rules start again. No function blocks. */
#ifndef LBSTATE_TRAFFIC_MUTE_H
#define LBSTATE_TRAFFIC_MUTE_H

#include "rules/ip.h"

/* The SO_PRIORITY of a vouching packet is this plus the seconds for which the daemon vouches. Only
 * a privileged process can set such a priority. */
#define MUTE_VOUCH_PRIORITY 0xfffa0000U

/* The range of the argument VOUCH_S of mute_vouch(), in seconds. */
#define MUTE_VOUCH_MIN_S 2
#define MUTE_VOUCH_MAX_S 12

/* For so many seconds after vouching ends, the rules drop ARP and ND from the address. */
#define MUTE_S 7

/* The sockets for vouching. For one thread, and zeroed at first. All members are private. */
struct mute {
    bool is_open[2]; /* For IPv4 and IPv6. */
    int fds[2];
};

/* Lets the kernel answer ARP and ND for ADDRESS for VOUCH_S seconds. With 0, the rules forget it.
 * False: the packet didn't reach the rules. True doesn't prove that the rules are loaded. */
bool mute_vouch(struct mute *mute, const struct ip *address, unsigned vouch_s);

void mute_close(struct mute *mute);

#endif
