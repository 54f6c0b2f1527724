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

/* Lists the TCP connections of BGP's port on which both ends have opened a session, unlike those
 * that the kernel has accepted for a frozen daemon. A connecting socket counts as a routing
 * daemon's if it has the traffic class CS6, as with BIRD and FRR. This walks the kernel's table of
 * connections, which may take milliseconds. False: the kernel doesn't tell. */
MUST_CHECK bool peerings_list(struct peerings *ret_peerings);

/* True: FRR's zebra listens at its usual socket. */
bool peerings_have_frr(void);

#endif
