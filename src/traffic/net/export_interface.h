/* export_interface.h - the two bridges on which a routing daemon finds the addresses that this node
 * offers for BGP (doc/development/traffic-protocol.md).
 *
 * The bridges have no ports. Each address on them has a lifetime, and a metric that marks it as an
 * offer. The functions use rtnetlink, and block only for the kernel's lock. Those that return an
 * int and take no ERROR return 0 or an errno. */
#ifndef LBSTATE_TRAFFIC_EXPORT_INTERFACE_H
#define LBSTATE_TRAFFIC_EXPORT_INTERFACE_H

#include "base/buffer.h"
#include "base/error.h"
#include "rules/ip.h"
#include "rules/traffic/offer.h"

struct nlmsghdr;

struct exported_address {
    struct ip_subnet subnet; /* A listen address, with the prefix length of a host or its route. */
    enum offer_rank rank;
};

/* The two bridges, for preferred and for standby addresses. A zeroed struct knows neither. */
struct export_interface {
    /* Private. */
    struct mnl_socket *socket;
    /* The interface index for each rank. 0: no such bridge. */
    uint32_t indexes[OFFER_PREFERRED + 1];
};

/* Closes the socket. The bridges and their addresses stay. */
void export_interface_close(struct export_interface *exports);

/* Finds the bridges of an earlier run, and appends a struct exported_address to ALL for each of
 * their addresses. Changes nothing. */
MUST_CHECK int export_interface_adopt(struct export_interface *exports, struct buffer *all);

/* Makes each bridge that is missing, and replaces one that is down or has no carrier.
 * ERROR_CONFLICT: another kind of interface has the name. ERROR_IO: the kernel refuses. */
MUST_CHECK int export_interface_repair(struct export_interface *exports, struct error *error);

/* Removes the bridges, if they exist, with all their addresses. ERROR_IO: the kernel refuses. */
MUST_CHECK int export_interface_remove(struct export_interface *exports, struct error *error);

/* Adds the address SHOWN to its bridge, or renews it. SHOWN never has the rank OFFER_NONE. */
MUST_CHECK int export_interface_put(struct export_interface *exports,
                                    const struct exported_address *shown, unsigned lifetime_s);

/* Keeps the kernel from treating the added SHOWN as local; see export_routes_disown(). */
bool export_interface_disown(struct export_interface *exports,
                             const struct exported_address *shown);

/* Removes SHOWN from its bridge. If that fails, the address expires. */
void export_interface_take(struct export_interface *exports, const struct exported_address *shown);

/* True: MESSAGE describes an offered address. It may be any message of rtnetlink. */
bool export_interface_has(const struct nlmsghdr *message);

#endif
