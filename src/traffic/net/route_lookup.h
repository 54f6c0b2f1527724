/* route_lookup.h - through which interface this host reaches an address, and that interface's
 * settings. The kernel answers at once, so the functions may run on the loop. */
#ifndef LBSTATE_TRAFFIC_ROUTE_LOOKUP_H
#define LBSTATE_TRAFFIC_ROUTE_LOOKUP_H

#include "base/error.h"
#include "rules/ip.h"

#include <linux/if_ether.h>
#include <net/if.h>

struct hop_interface {
    uint32_t index; /* 0: unknown. */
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

    /* For HOP_INTERFACE; else zero. The settings are those of IPv4. */
    struct hop_interface interface;
    bool has_carrier;
    bool is_broadcast; /* Of the address. */
    struct ip
        gateway; /* Towards the address; for IPv4 it may be IPv6. The family 0: it needs none. */
    struct ip source; /* Of this host's own packets. The family 0: it has none. */
    bool refuses_forwarding;
    bool host_forwards;     /* net.ipv4.ip_forward. */
    bool has_strict_filter; /* rp_filter is 1, or has that effect. */
    bool lacks_loose_mode;  /* rp_filter is on. Without an IPv4 address, Linux takes 2 for 1. */
};

/* Bits. */
enum {
    ROUTE_LOOKUP_CHANGED = 1,        /* An interface, a route or a setting has changed, */
    ROUTE_LOOKUP_CHANGED_IPV4 = 2,   /* and it concerns IPv4, */
    ROUTE_LOOKUP_CHANGED_POLICY = 4, /* or it is a rule, or a setting such as rp_filter. */
};

struct route_lookup;

/* ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int route_lookup_open(struct route_lookup **ret_route_lookup, struct error *error);

/* ROUTE_LOOKUP may be NULL. */
void route_lookup_close(struct route_lookup *route_lookup);

/* The descriptor is readable, or has an error, when route_lookup_refresh() has work. */
int route_lookup_get_fd(const struct route_lookup *route_lookup);

/* Returns what has changed since the last call. The results below may be as old as that call. */
unsigned route_lookup_refresh(struct route_lookup *route_lookup);

/* Finds the route of this host's own packets. */
struct hop route_lookup_find(struct route_lookup *route_lookup, const struct ip *address);

/* The same. If that doesn't work, it finds the route of packets that arrive for LISTEN on the
 * interface with the index FRONT, which a rule or a VRF may choose. FRONT may be 0. */
struct hop route_lookup_find_forwarded(struct route_lookup *route_lookup, const struct ip *address,
                                       const struct ip *listen, uint32_t front);

/* Finds the default route of FAMILY, which is 4 or 6. */
struct hop route_lookup_find_default(struct route_lookup *route_lookup, int family);

/* The same for packets from SOURCE, an address of this host, by which a rule may choose. */
struct hop route_lookup_find_default_from(struct route_lookup *route_lookup,
                                          const struct ip *source);

/* Finds a default route through the interface with INDEX, which a higher metric may hide, or a rule may
 * choose by SOURCE, an address of that interface. HOP_NONE: there is none with a gateway. */
struct hop route_lookup_find_default_through(struct route_lookup *route_lookup, uint32_t index,
                                             const struct ip *source);

/* True: the packets of SOURCE have a default route, which a rule may choose by that address, by the
 * interface that leads to it, or by a mark. With GUESSES_MARKS, any mark that a rule names is taken to
 * be theirs; otherwise they have none. False also if the kernel doesn't answer. */
bool route_lookup_has_default_from(struct route_lookup *route_lookup, const struct ip *source,
                                   bool guesses_marks);

struct hop route_lookup_find_interface(struct route_lookup *route_lookup, const char *name);

/* Reads the MAC address of a machine on the interface with INDEX. The kernel then asks for it on the
 * link if it is in doubt, as it does for a packet. False: it isn't known now. */
bool route_lookup_find_neighbour(struct route_lookup *route_lookup, uint32_t index,
                                 const struct ip *address, uint8_t ret_mac[ETH_ALEN]);

/* Has the kernel ask for ADDRESS on the link now, instead of trusting its last answer for up to 45 s.
 * It does nothing for an address behind a router, or with a permanent entry. False: the kernel
 * refuses. */
bool route_lookup_recheck_neighbour(struct route_lookup *route_lookup, const struct ip *address);

/* True: ADDRESS is on a link of this host, and the kernel has asked for it without an answer so far. */
bool route_lookup_lacks_neighbour(struct route_lookup *route_lookup, const struct ip *address);

/* The same, or the kernel still uses an old answer while it asks again. */
bool route_lookup_awaits_neighbour(struct route_lookup *route_lookup, const struct ip *address);

#endif
