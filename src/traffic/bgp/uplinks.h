/* uplinks.h - what this node knows of its routers: the interfaces that lead to them, and whether a
 * routing daemon talks to one. It looks once a second. On the loop.
 *
 * A *router* is the next hop towards the peer of a BGP session. Those of a FAMILY, which is 4 or 6, have
 * a session over it, or one between link-local addresses, which carries both. Without such a session,
 * the routers of the other family count. The routers of the last sessions outlast them, because a router
 * keeps its routes through a graceful restart.
 *
 * A session may lead to a route reflector, from which no client comes. So a router counts only on the usual
 * interface, or if it is the peer itself. The usual interface is PARENT, that of a network, or for "" the
 * result of uplinks_guess_name(). Beside a PARENT, a peer also needs a sign that it is a router: it has a
 * link-local address, it is the default gateway, or PARENT has had a peer on its link, too. */
#ifndef LBSTATE_TRAFFIC_UPLINKS_H
#define LBSTATE_TRAFFIC_UPLINKS_H

#include "base/error.h"
#include "rules/traffic/offer.h"
#include "traffic/net/interfaces.h"

#include <uv.h>

#define UPLINK_ROUTERS_MAX 64

struct uplink_router {
    uint32_t interface; /* Its index. It is an Ethernet interface. */
    struct ip next_hop; /* It may have the other family, as with unnumbered BGP. */
    struct ip source;   /* This node's address towards it, of the family that was asked for. */
};

struct uplinks;

/* INTERFACES must outlive the uplinks. ON_CHANGED: the sessions or the routes have changed the result of
 * a function below. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int uplinks_open(uv_loop_t *loop, const struct interfaces *interfaces,
                            void (*on_changed)(void *data), void *data,
                            struct uplinks **ret_uplinks, struct error *error);

/* UPLINKS may be NULL. The loop must run afterwards. */
void uplinks_close(struct uplinks *uplinks);

/* Writes the routers of FAMILY whose interfaces have a carrier now, in a stable order, and returns their
 * number. Without any router, that is the gateway of the default route. There are none if the node
 * has no address of FAMILY. It makes no system call. */
size_t uplinks_get_routers(const struct uplinks *uplinks, int family, const char *parent,
                           struct uplink_router out[UPLINK_ROUTERS_MAX]);

/* Returns the interface of the router with the NUMBER, from 0, among those of FAMILY that have or had a
 * session. It may lack a carrier, and may come more than once. NULL: there are no more. The text is valid
 * until the loop goes on. */
const char *uplinks_get_name(const struct uplinks *uplinks, int family, const char *parent,
                             size_t number);

/* Returns the last interface that had the default route of FAMILY, or else the only one with an address
 * of it. "": there is none. The text is valid until the loop goes on. */
const char *uplinks_guess_name(const struct uplinks *uplinks, int family);

/* True: there has been no session for longer than a restart of the routing daemon takes, or since
 * uplinks_open(). False also if the kernel doesn't tell. */
bool uplinks_lack_peering(const struct uplinks *uplinks);

/* Returns an interface that has had a peer on its link, and with the same delay has no session any more,
 * while another such interface has one. NULL: there is none. The text is valid until uplinks_close(). */
const char *uplinks_find_lost(const struct uplinks *uplinks);

/* Tells whether a session carries FAMILY, with the same delay. One over the other family may do so, too.
 * The start and the end of SESSIONS_PROVEN cause no ON_CHANGED. */
enum offer_sessions uplinks_get_sessions(const struct uplinks *uplinks, int family);

/* True: only a delivery can show that a session carries FAMILY, and none has shown it for good. */
bool uplinks_await_delivery(const struct uplinks *uplinks, int family);

/* To be called when a router has just delivered a packet for a listen address of FAMILY. */
void uplinks_note_delivery(struct uplinks *uplinks, int family);

/* Returns a router or a peer whose address is in SUBNET, or NULL. A peer also counts for ten minutes after
 * its session, or after an attempt to connect to it. The result is valid until the loop goes on. */
const struct ip *uplinks_find_neighbour(const struct uplinks *uplinks,
                                        const struct ip_subnet *subnet);

/* True: the session is FRR's. */
bool uplinks_have_frr(const struct uplinks *uplinks);

#endif
