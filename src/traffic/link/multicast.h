/* multicast.h - memberships in IPv6 multicast groups.
 *
 * For a membership the kernel opens the filter of the network card, and reports to switches that
 * snoop on MLD. A socket can have only a few hundred memberships, so they are spread over several
 * sockets. A zeroed struct multicast has no membership. */
#ifndef LBSTATE_TRAFFIC_MULTICAST_H
#define LBSTATE_TRAFFIC_MULTICAST_H

#include "base/error.h"
#include "base/hash_table.h"
#include "rules/ip.h"

struct membership;

struct multicast {
    struct hash_table memberships;
    struct multicast_socket *sockets;
};

/* Closes the sockets, which ends all remaining memberships. */
void multicast_close(struct multicast *multicast);

/* Joins GROUP on INTERFACE, an index. Callers that join the same group there share a membership,
 * and each must leave it. ERROR_IO: the kernel refuses. */
MUST_CHECK int multicast_join(struct multicast *multicast, int interface, const struct ip *group,
                              struct membership **ret_membership, struct error *error);

/* Releases MEMBERSHIP, which may be NULL. The last user's call leaves the group. */
void multicast_leave(struct multicast *multicast, struct membership *membership);

#endif
