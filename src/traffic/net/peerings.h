/* peerings.h - the BGP sessions of this machine, as far as its TCP connections show them. */
#ifndef LBSTATE_TRAFFIC_PEERINGS_H
#define LBSTATE_TRAFFIC_PEERINGS_H

#include "base/error.h"
#include "rules/ip.h"

#define PEERINGS_MAX 64

struct peering {
    struct ip peer;
    uint32_t interface; /* The index of the interface to which the socket is bound, or 0. */
};

struct peerings {
    struct peering all[PEERINGS_MAX]; /* Unordered. Any further sessions are left out. */
    size_t n;
    struct ip called[PEERINGS_MAX]; /* The peers to which a routing daemon is still connecting. */
    size_t n_called;
};

/* Lists the BGP sessions: the TCP connections of port 179 on which both ends have sent enough bytes
 * to open one. Also lists the peers of connecting sockets with the traffic class CS6, which BIRD
 * and FRR set. This may take milliseconds. False: the kernel can't list its sockets. */
MUST_CHECK bool peerings_list(struct peerings *ret_peerings);

/* True: FRR's zebra listens at its usual socket. */
bool peerings_have_frr(void);

#endif
