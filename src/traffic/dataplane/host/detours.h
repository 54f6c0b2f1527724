/* detours.h - asks the kernel whether this node has a NAT rule for a target's own address.
 *
 * Such a *detour* exists if a container runtime publishes the port, or if the target is a listen
 * address that the node holds. The kernel translates a flow only once, so that rule misses
 * lbstate's clients. Each function sends a test packet, which detours.nft drops. None blocks. */
#ifndef LBSTATE_TRAFFIC_DETOURS_H
#define LBSTATE_TRAFFIC_DETOURS_H

#include "traffic/dataplane/netlink/nfnetlink.h"
#include "traffic/net/probe_target.h"

/* Starts zeroed. */
struct detours {
    /* Private. */
    struct mnl_socket *socket;
    struct ip further[2]; /* For IPv4 and IPv6: the node's address that last showed a detour. */
};

void detours_close(struct detours *detours);

/* Tells whether TARGET has a detour; the answer is false while lbstate's rules are missing.
 * PROTOCOL is IPPROTO_TCP or IPPROTO_UDP. Returns errors of nfnetlink.h, except ERROR_NOT_FOUND. */
MUST_CHECK int detours_find(struct detours *detours, uint8_t protocol,
                            const struct probe_target *target, bool *ret_has_detour,
                            struct error *error);

/* As detours_find(), for TARGET's port at a few other addresses of this node, such as that of a
 * container bridge. A detour there shows that the port is published at all addresses. */
MUST_CHECK int detours_find_further(struct detours *detours, uint8_t protocol,
                                    const struct probe_target *target, bool *ret_has_detour,
                                    struct error *error);

/* Gives the flows from other nodes to TARGET, on this node, their own conntrack zone for a day, so
 * that conntrackd's copies of the holder's flows don't clash with them. IS_APART false ends that,
 * and is required if a NAT rule of this node matches TARGET. ERROR_IO: no socket. */
MUST_CHECK int detours_set_apart(uint8_t protocol, const struct probe_target *target, bool is_apart,
                                 struct error *error);

#endif
