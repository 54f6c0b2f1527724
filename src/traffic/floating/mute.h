/* mute.h - rules that keep the kernel from claiming a floating address on the link once lbtrafficd is dead
 * or frozen. The address stays on the interface some seconds longer than that, because each renewal of its
 * lifetime disturbs the programs that follow addresses.
 *
 * The daemon *vouches* for each address twice a second. When that has expired, the rules drop the kernel's
 * ARP and neighbour discovery from the address. Requests count, too, because neighbours learn from them.
 *
 * To vouch is to send a packet over loopback, from which the rules renew the elements of two sets. A
 * transaction would wait for the loads of all programs, and would make each reader of the rules start
 * again. No function blocks. */
#ifndef LBSTATE_TRAFFIC_MUTE_H
#define LBSTATE_TRAFFIC_MUTE_H

#include "rules/ip.h"

/* The priority of a packet that vouches, plus the seconds. Only a process with capabilities can set it. */
#define MUTE_VOUCH_PRIORITY 0xfffa0000U

/* The times for which an address can be vouched for. */
#define MUTE_VOUCH_MIN_S 2
#define MUTE_VOUCH_MAX_S 12

/* The kernel is mute for so long afterwards. The address must be gone by then. */
#define MUTE_S 7

/* For one thread. Zeroed at first; all members are private. */
struct mute {
    bool is_open[2]; /* For IPv4 and IPv6. */
    int fds[2];
};

/* Lets the kernel claim ADDRESS for VOUCH_S from now. With 0, the rules forget ADDRESS. False: they
 * haven't got that. True doesn't prove that there are any. */
bool mute_vouch(struct mute *mute, const struct ip *address, unsigned vouch_s);

void mute_close(struct mute *mute);

#endif
