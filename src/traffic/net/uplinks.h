/* uplinks.h - this node's routers, the interfaces that lead to them, and whether a routing daemon
 * has a BGP session. The module checks once a second. All functions run on the loop.
 *
 * A *router* is the next hop towards a BGP peer, and stays one after the session has ended. The
 * routers of a FAMILY, 4 or 6, are those with a session over that family or over link-local
 * addresses. If there are none, the other family's routers are used.
 *
 * A peer may be a route reflector, from which no client comes. So a router is ignored unless it is
 * the peer itself, or is on the network's PARENT (for "": the interface of uplinks_guess_name()).
 * If a PARENT has never had a peer on its link, a peer on another interface must also have a
 * link-local address or be the default gateway. */
#ifndef LBSTATE_TRAFFIC_UPLINKS_H
#define LBSTATE_TRAFFIC_UPLINKS_H

#include "base/error.h"
#include "rules/traffic/offer.h"
#include "traffic/net/interfaces.h"

#include <uv.h>

#define UPLINK_ROUTERS_MAX 64

struct uplink_router {
    uint32_t interface; /* The index of an Ethernet interface. */
    struct ip next_hop; /* It may have the other family, as with unnumbered BGP. */
    struct ip source;   /* This node's address towards the router, in the requested family. */
};

struct uplinks;

/* INTERFACES must outlive the uplinks. ON_CHANGED is called when sessions or routes have changed
 * the result of a function below. The errors are those of route_lookup_open(). */
MUST_CHECK int uplinks_open(uv_loop_t *loop, const struct interfaces *interfaces,
                            void (*on_changed)(void *data), void *data,
                            struct uplinks **ret_uplinks, struct error *error);

/* Frees UPLINKS, which may be NULL. The loop must run afterwards. */
void uplinks_close(struct uplinks *uplinks);

/* Writes the routers of FAMILY whose interfaces have a carrier, in a stable order, and returns
 * their number. If no router is known, the default gateway counts as one. There are none if the
 * node has no address of FAMILY. Makes no system call. */
size_t uplinks_get_routers(const struct uplinks *uplinks, int family, const char *parent,
                           struct uplink_router out[UPLINK_ROUTERS_MAX]);

/* Returns the interface name of router NUMBER, from 0, among the routers of FAMILY that have or had
 * a session. The interface may lack a carrier, and may recur. NULL: there are no more. The text is
 * valid until the loop goes on. */
const char *uplinks_get_name(const struct uplinks *uplinks, int family, const char *parent,
                             size_t number);

/* Returns the name of the last interface that had FAMILY's default route, or else of the only one
 * with an address of FAMILY, or "". The text is valid until the loop goes on. */
const char *uplinks_guess_name(const struct uplinks *uplinks, int family);

/* True: there has been no session for longer than a restart of the routing daemon takes, or since
 * uplinks_open(). False also if the kernel doesn't tell. */
bool uplinks_lack_peering(const struct uplinks *uplinks);

/* Returns an interface whose directly connected BGP peers have had no session for longer than a
 * restart takes, while another interface has one; or NULL. Valid until uplinks_close(). */
const char *uplinks_find_lost(const struct uplinks *uplinks);

/* Returns whether FAMILY has its own BGP session, has lost it for longer than a restart takes, or
 * may use the other family's. ON_CHANGED isn't called for a change to or from SESSIONS_PROVEN. */
enum offer_sessions uplinks_get_sessions(const struct uplinks *uplinks, int family);

/* True: the caller should watch for a router's packets to a listen address of FAMILY. Only the
 * other family has a BGP session, and such a packet would show that it carries FAMILY, too. */
bool uplinks_await_delivery(const struct uplinks *uplinks, int family);

/* Call it when a router has just delivered a packet for a listen address of FAMILY. */
void uplinks_note_delivery(struct uplinks *uplinks, int family);

/* Returns a router or a peer whose address is in SUBNET, or NULL. A peer also counts for ten
 * minutes after its session or an attempt to connect. Valid until the loop goes on. */
const struct ip *uplinks_find_neighbour(const struct uplinks *uplinks,
                                        const struct ip_subnet *subnet);

/* False: the kernel has never listed the BGP sessions, as one without tcp_diag. */
bool uplinks_know_sessions(const struct uplinks *uplinks);

/* True: the node has a BGP session, and its routing daemon is FRR. */
bool uplinks_have_frr(const struct uplinks *uplinks);

#endif
