/* hops.h - through which interface this host reaches an address, and that interface's settings.
 * The kernel answers at once, so the functions may run on the loop. */
#ifndef LBSTATE_TRAFFIC_HOPS_H
#define LBSTATE_TRAFFIC_HOPS_H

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

    /* For HOP_INTERFACE; else zero. The two settings are those of IPv4. */
    struct hop_interface interface;
    bool has_carrier;
    bool is_broadcast; /* Of the address. */
    struct ip gateway; /* Towards the address. The family 0: it needs none. */
    struct ip source;  /* Of this host's own packets. The family 0: it has none. */
    bool refuses_forwarding;
    bool has_strict_filter; /* rp_filter=1 */
};

/* Bits. */
enum {
    HOPS_CHANGED = 1,        /* An interface, a route or a setting has changed, */
    HOPS_CHANGED_IPV4 = 2,   /* and it concerns IPv4, */
    HOPS_CHANGED_POLICY = 4, /* or it is a rule, or a setting such as rp_filter. */
};

struct hops;

/* ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int hops_open(struct hops **ret_hops, struct error *error);

/* HOPS may be NULL. */
void hops_close(struct hops *hops);

/* The descriptor is readable, or has an error, when hops_refresh() has work. */
int hops_get_fd(const struct hops *hops);

/* Returns what has changed since the last call. The results below may be as old as that call. */
unsigned hops_refresh(struct hops *hops);

/* Finds the route of this host's own packets. */
struct hop hops_find(struct hops *hops, const struct ip *address);

/* The same. If that doesn't work, it finds the route of packets that arrive for LISTEN on the
 * interface with the index FRONT, which a rule or a VRF may choose. FRONT may be 0. */
struct hop hops_find_forwarded(struct hops *hops, const struct ip *address, const struct ip *listen,
                               uint32_t front);

/* Finds the default route of FAMILY, which is 4 or 6. */
struct hop hops_find_default(struct hops *hops, int family);

struct hop hops_find_interface(struct hops *hops, const char *name);

/* Reads the MAC address of a machine on the interface with INDEX. The kernel then asks for it on the
 * link if it is in doubt, as it does for a packet. False: it isn't known now. */
bool hops_find_neighbour(struct hops *hops, uint32_t index, const struct ip *address,
                         uint8_t ret_mac[ETH_ALEN]);

/* Has the kernel ask for ADDRESS on the link now, instead of trusting its last answer for up to 45 s.
 * It does nothing for an address behind a router, or with a permanent entry. False: the kernel
 * refuses. */
bool hops_doubt_neighbour(struct hops *hops, const struct ip *address);

#endif
