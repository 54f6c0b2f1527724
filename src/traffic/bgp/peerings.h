/* peerings.h - the BGP sessions of this machine, as far as its TCP connections show them. */
#ifndef LBSTATE_TRAFFIC_PEERINGS_H
#define LBSTATE_TRAFFIC_PEERINGS_H

#include "base/error.h"
#include "rules/ip.h"

#define PEERINGS_MAX 64

struct peering {
    struct ip peer;
    uint32_t interface; /* To which the socket is bound, as with a link-local peer. 0: none. */
};

struct peerings {
    struct peering all[PEERINGS_MAX]; /* In no order. Further ones are left out. */
    size_t n;
    struct ip called[PEERINGS_MAX]; /* The peers to which a routing daemon is still connecting. */
    size_t n_called;
};

/* Lists the connections from or to the port of BGP on which both ends have opened a session. The kernel
 * also completes connections for a frozen daemon; those don't count. A socket that connects is a routing
 * daemon's if it has the traffic class CS6, as those of BIRD and FRR do. It walks the kernel's table of
 * connections, which may take milliseconds. False: the kernel doesn't tell. */
MUST_CHECK bool peerings_list(struct peerings *ret_peerings);

/* True: FRR's zebra listens at its usual socket. */
bool peerings_have_frr(void);

#endif
