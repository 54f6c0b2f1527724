/* interface.h - one network interface of this machine. Pure functions. */
#ifndef LBSTATE_TRAFFIC_INTERFACE_H
#define LBSTATE_TRAFFIC_INTERFACE_H

#include "rules/ip.h"
#include "traffic/net/mac.h"

#include <string.h>

#define INTERFACE_NAME_SIZE 16

#define INTERFACE_LOOPBACK_INDEX 1 /* In each network namespace. */

/* lbtrafficd sets net.ipv4.conf.NAME.tag to one of these when it enables an interface's forwarding.
 * The first is "lb" in ASCII. */
#define INTERFACE_TAG_IPV4 27746
#define INTERFACE_TAG_IPV6 27747
#define INTERFACE_TAG_BOTH 27748

struct interface {
    int index;
    char name[INTERFACE_NAME_SIZE];
    struct mac mac;
    uint32_t mtu;
    int master;    /* The index of its bridge, bond or VRF. 0: it has none. */
    int vlan_base; /* For a VLAN, the index of the interface below it. 0: none in this namespace. */
    bool is_ethernet; /* The interface uses ARP and neighbour discovery. */
    bool is_bridge;
    bool is_bond;
    bool is_loopback;
    bool is_port; /* The interface is a port of a bridge or bond, which takes its frames. */
    bool is_up;
    bool has_carrier;
    bool forwards_ipv4;
    bool forwards_ipv6;      /* By one of the two settings below. */
    bool forces_ipv6;        /* Its force_forwarding, which Linux has since 6.17. */
    bool host_forwards_ipv6; /* net.ipv6.conf.all.forwarding. */
    bool host_forwards_ipv4; /* net.ipv4.ip_forward. */
    bool has_heard_router;   /* The kernel has taken a router advertisement since it came up. */
    uint32_t tag;            /* net.ipv4.conf.NAME.tag. */
    struct ip ipv4;          /* The first IPv4 address. Its family is 0 if there is none. */
    bool has_ipv6;
    struct ip ipv6; /* If HAS_IPV6: one of its addresses, link-local if it has one. */

    /* A number that is unique among the interfaces, and never 0. It changes when frames may have
     * been missed, or neighbours have to learn anew: after the interface was down, has lost its
     * carrier, or has changed its MAC address. */
    uint64_t epoch;

    /* Private. */
    uint32_t n_carrier_changes;
    bool was_down;
    bool has_spare;   /* It has no carrier, and another interface is in one of its subnets. */
    bool keeps_route; /* It has no carrier, but the kernel prefers it for a shared subnet. */
};

/* True: lbtrafficd has enabled the forwarding of FAMILY on INTERFACE (own_forwarding.h). */
static inline bool interface_is_own(const struct interface *interface, int family)
{
    return interface->tag == INTERFACE_TAG_BOTH ||
           interface->tag == (family == 4 ? INTERFACE_TAG_IPV4 : INTERFACE_TAG_IPV6);
}

/* True: lbtrafficd may send frames on INTERFACE although no network names it as its parent. */
static inline bool interface_may_be_chosen(const struct interface *interface)
{
    return interface->is_ethernet && !mac_is_vrrp(&interface->mac);
}

/* True: the name of INTERFACE can be quoted in an nftables rule. */
static inline bool interface_has_plain_name(const struct interface *interface)
{
    return strpbrk(interface->name, "\"\\*") == NULL;
}

#endif
