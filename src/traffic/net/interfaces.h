/* interfaces.h - the network interfaces of this machine and their addresses, from rtnetlink.
 * Floating and offered addresses aren't among them. */
#ifndef LBSTATE_TRAFFIC_INTERFACES_H
#define LBSTATE_TRAFFIC_INTERFACES_H

#include "base/error.h"
#include "rules/ip.h"
#include "traffic/net/mac.h"

#include <string.h>

#define INTERFACE_NAME_SIZE 16

/* lbtrafficd has switched the forwarding of an interface with this tag on. */
#define INTERFACE_OWN_TAG 27746 /* "lb" */

struct interface {
    int index;
    char name[INTERFACE_NAME_SIZE];
    struct mac mac;
    uint32_t mtu;
    int master;    /* The index of its bridge, bond or VRF. 0: it has none. */
    int vlan_base; /* For a VLAN, the index of the interface below it. 0: none in this namespace. */
    bool is_ethernet; /* It uses ARP and neighbour discovery. */
    bool is_bridge;
    bool is_bond;
    bool is_loopback;
    bool is_port; /* Of a bridge or bond, which takes its frames. */
    bool is_up;
    bool has_carrier;
    bool forwards_ipv4;
    bool forwards_ipv6;
    bool host_forwards_ipv4; /* net.ipv4.ip_forward. */
    uint32_t tag;            /* net.ipv4.conf.NAME.tag. */
    struct ip ipv4;          /* Its first address. The family 0: it has none. */
    bool has_ipv6;
    struct ip ipv6; /* If HAS_IPV6: one of its addresses, link-local if it has one. */

    /* No other interface has the same. It changes when frames may have been missed, or neighbours
     * have to learn anew: after a restart, a loss of the carrier, or a change of the MAC address.
     * It is never 0. */
    uint64_t epoch;

    /* Private. */
    uint32_t n_carrier_changes;
    bool was_down;
    bool has_spare;   /* It has no carrier, and another interface is in one of its subnets, too. */
    bool keeps_route; /* It still has the route of such a subnet. */
};

struct interfaces;

/* True: a rule of nftables can have its name in quotes. */
static inline bool interface_has_plain_name(const struct interface *interface)
{
    return strpbrk(interface->name, "\"\\*") == NULL;
}

/* Reads the interfaces. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int interfaces_open(struct interfaces **ret_interfaces, struct error *error);
void interfaces_close(struct interfaces *interfaces);

/* The descriptor is readable, or has an error, when there are notifications. Then call
 * interfaces_read_notifications(), and if that returns true, soon interfaces_reload(). */
int interfaces_fd(const struct interfaces *interfaces);
bool interfaces_read_notifications(struct interfaces *interfaces);

/* True: a change of the routes needs interfaces_reload(), too. It causes no notification. */
bool interfaces_depend_on_routes(const struct interfaces *interfaces);

/* Reads the interfaces again. Pointers to the former ones stay valid only if it fails, or if
 * nothing has changed. ERROR_UNAVAILABLE: they changed meanwhile. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int interfaces_reload(struct interfaces *interfaces, bool *ret_has_changed,
                                 struct error *error);

/* Returns the interface named PARENT, or for "" that with the narrowest subnet around SUBNET.
 * NULL: there is none, or it can't exchange frames of that family now. */
const struct interface *interfaces_find(const struct interfaces *interfaces,
                                        const struct ip_subnet *subnet, const char *parent);

/* Checks that interfaces_find() finds one, and with FORWARDS that it forwards the family.
 * ERROR_NOT_FOUND: the node has no such interface. ERROR_UNAVAILABLE says what else is wrong. */
MUST_CHECK int interfaces_check(const struct interfaces *interfaces, const struct ip_subnet *subnet,
                                const char *parent, bool forwards, struct error *error);

/* Returns the sentence that INTERFACE doesn't forward FAMILY. NULL: it does. */
const char *interfaces_find_forwarding_fault(const struct interface *interface, int family);

/* As interfaces_find(), whether the interface works or not. */
const struct interface *interfaces_locate(const struct interfaces *interfaces,
                                          const struct ip_subnet *subnet, const char *parent);

/* Returns the interface after PREVIOUS, or for NULL the first one. NULL: there is none. */
const struct interface *interfaces_next(const struct interfaces *interfaces,
                                        const struct interface *previous);

/* NULL: there is none. */
const struct interface *interfaces_get(const struct interfaces *interfaces, int index);

/* Returns the lowest address of the interface with INDEX, IPv4 first, with its prefix. NULL: it has none. */
const struct ip_subnet *interfaces_get_subnet(const struct interfaces *interfaces, int index);

/* Returns an address of INTERFACE, which may be NULL, with the family of NEAR: one in its subnet, or else
 * any that needs no scope, or else the loopback address. */
struct ip interfaces_find_own(const struct interfaces *interfaces,
                              const struct interface *interface, const struct ip *near);

/* Returns an address of FAMILY from which this machine can send to a router on the interface with INDEX:
 * a global one of that interface, or else of the loopback interface or a dummy one, or else of any. The
 * family 0: there is none. */
struct ip interfaces_find_source(const struct interfaces *interfaces, int index, int family);

/* Returns the name of the only Ethernet interface that has a global address of FAMILY, which is 4 or 6.
 * "": there is none, or there are several. */
const char *interfaces_name_only(const struct interfaces *interfaces, int family);

/* Returns an interface of which SUBNET contains an address, or the peer of one. A single address on the
 * loopback interface or a dummy one doesn't count: a backend of direct return has its listen address
 * there. NULL: there is none. */
const struct interface *interfaces_find_covered(const struct interfaces *interfaces,
                                                const struct ip_subnet *subnet);

/* True: ADDRESS is on the loopback interface, and on no other. */
bool interfaces_loop_back(const struct interfaces *interfaces, const struct ip *address);

/* True: ADDRESS is the first address of an interface's subnet, or the last one of IPv4. The kernel
 * delivers its packets to this machine or to the whole link, as broadcast or anycast. */
bool interfaces_is_broadcast(const struct interfaces *interfaces, const struct ip *address);

bool interfaces_have_address(const struct interfaces *interfaces, const struct ip *address);
bool interfaces_have_mac(const struct interfaces *interfaces, const struct mac *mac);

#endif
