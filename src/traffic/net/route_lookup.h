/* route_lookup.h - asks the kernel for routes, their interfaces' settings, and neighbour entries.
 * The kernel answers at once, so the functions may run on the loop. */
#ifndef LBSTATE_TRAFFIC_ROUTE_LOOKUP_H
#define LBSTATE_TRAFFIC_ROUTE_LOOKUP_H

#include "base/error.h"
#include "rules/ip.h"

#include <linux/if_ether.h>
#include <net/if.h>

struct hop_interface {
    uint32_t index; /* 0: the interface is unknown. */
    char name[IF_NAMESIZE];
};

enum hop_kind {
    HOP_UNKNOWN,
    HOP_NONE, /* There is no route. */
    HOP_LOCAL,
    HOP_INTERFACE,
};

struct hop {
    enum hop_kind kind;

    /* The rest is zero unless KIND is HOP_INTERFACE. The sysctls among it are those of IPv4. */
    struct hop_interface interface;
    bool has_carrier;
    bool is_broadcast; /* The destination is a broadcast address. */
    struct ip gateway; /* The next hop; IPv6 is possible for IPv4. The family is 0 for none. */
    struct ip source;  /* The source address for this host's own packets, or all zeros. */
    bool refuses_forwarding;
    bool host_forwards;     /* net.ipv4.ip_forward. */
    bool has_strict_filter; /* rp_filter is 1, or is 2 and LACKS_LOOSE_MODE is set. */
    bool lacks_loose_mode;  /* rp_filter=2 acts like 1, as the interface has no IPv4 address. */
};

enum {
    ROUTE_LOOKUP_CHANGED = 1,        /* An interface, a route or a setting has changed. */
    ROUTE_LOOKUP_CHANGED_IPV4 = 2,   /* The change concerns IPv4. */
    ROUTE_LOOKUP_CHANGED_POLICY = 4, /* An `ip rule`, or a setting such as rp_filter. */
};

struct route_lookup;

/* Subscribes to changes of routes. ERROR_IO: netlink fails. */
MUST_CHECK int route_lookup_open(struct route_lookup **ret_route_lookup, struct error *error);

/* Closes the sockets, and frees ROUTE_LOOKUP, which may be NULL. */
void route_lookup_close(struct route_lookup *route_lookup);

/* The descriptor is readable, or has an error, when route_lookup_refresh() has work. */
int route_lookup_get_fd(const struct route_lookup *route_lookup);

/* Returns the ROUTE_LOOKUP_CHANGED* bits since the last call, and forgets the cached sysctls. */
unsigned route_lookup_refresh(struct route_lookup *route_lookup);

/* Finds the route that this host's own packets take to ADDRESS. */
struct hop route_lookup_find(struct route_lookup *route_lookup, const struct ip *address);

/* Finds the route to the backend ADDRESS. If the host's own packets have no working route, finds
 * the one for forwarded clients of LISTEN that arrive on the interface FRONT (0: none). An `ip
 * rule` or a VRF may give those another route. */
struct hop route_lookup_find_forwarded(struct route_lookup *route_lookup, const struct ip *address,
                                       const struct ip *listen, uint32_t front);

/* Finds the default route of FAMILY, which is 4 or 6. Narrower routes, such as a blackhole for a
 * reserved range, neither hide it nor count as one. */
struct hop route_lookup_find_default(struct route_lookup *route_lookup, int family);

/* Finds the default route for this host's packets from SOURCE, which an `ip rule` may select. */
struct hop route_lookup_find_default_from(struct route_lookup *route_lookup,
                                          const struct ip *source);

/* Finds a default route through the interface INDEX, also one that isn't the best, or that only an
 * `ip rule` for SOURCE selects. SOURCE is an address of INDEX. HOP_NONE: none has a gateway. */
struct hop route_lookup_find_default_through(struct route_lookup *route_lookup, uint32_t index,
                                             const struct ip *source);

/* True: packets from SOURCE have a default route, possibly through an `ip rule` for that address,
 * its interface or a mark. With GUESSES_MARKS, each mark that an `ip rule` names is tried;
 * otherwise the packets have no mark. False also if the kernel doesn't answer. */
bool route_lookup_has_default_from(struct route_lookup *route_lookup, const struct ip *source,
                                   bool guesses_marks);

struct hop route_lookup_find_interface(struct route_lookup *route_lookup, const char *name);

/* Reads the MAC address of ADDRESS from the neighbour table of the interface INDEX. If the entry is
 * missing or stale, the kernel resolves it, as for a packet. False: the MAC isn't known now. */
bool route_lookup_find_neighbour(struct route_lookup *route_lookup, uint32_t index,
                                 const struct ip *address, uint8_t ret_mac[ETH_ALEN]);

/* Makes the kernel resolve ADDRESS again now, instead of trusting its entry for up to 45 s. Does
 * nothing for an address behind a router, or with a permanent entry. False: the kernel refuses. */
bool route_lookup_recheck_neighbour(struct route_lookup *route_lookup, const struct ip *address);

/* True: ADDRESS is on a link of this host, and hasn't answered the kernel's ARP or ND so far. */
bool route_lookup_lacks_neighbour(struct route_lookup *route_lookup, const struct ip *address);

/* As route_lookup_lacks_neighbour(), but also true while the kernel verifies an old entry. */
bool route_lookup_awaits_neighbour(struct route_lookup *route_lookup, const struct ip *address);

#endif
