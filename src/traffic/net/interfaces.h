/* interfaces.h - the network interfaces of this machine and their addresses, from rtnetlink.
 * Floating and offered addresses aren't among them. */
#ifndef LBSTATE_TRAFFIC_INTERFACES_H
#define LBSTATE_TRAFFIC_INTERFACES_H

#include "base/error.h"
#include "traffic/net/interface.h"

struct interfaces;

/* Reads the interfaces. The errors are those of inventory_watch_open() and inventory_read(). */
MUST_CHECK int interfaces_open(struct interfaces **ret_interfaces, struct error *error);
void interfaces_close(struct interfaces *interfaces);

/* The descriptor becomes readable, or has an error, when an interface may have changed. Then call
 * interfaces_read_notifications(), and if that returns true, soon interfaces_reload(). */
int interfaces_fd(const struct interfaces *interfaces);
bool interfaces_read_notifications(struct interfaces *interfaces);

/* True: reload after each change of routes. It can change which interface a subnet uses. */
bool interfaces_depend_on_routes(const struct interfaces *interfaces);

/* Reads the interfaces again. Earlier pointers stay valid only if this fails, or nothing has
 * changed. The errors are those of inventory_read(). */
MUST_CHECK int interfaces_reload(struct interfaces *interfaces, bool *ret_has_changed,
                                 struct error *error);

/* Returns the interface named PARENT, or for "" the one with the narrowest subnet around SUBNET.
 * NULL: there is none, or it can't exchange frames of SUBNET's family now. */
const struct interface *interfaces_find(const struct interfaces *interfaces,
                                        const struct ip_subnet *subnet, const char *parent);

/* Checks that interfaces_find() succeeds, and with FORWARDS that the interface forwards the family.
 * ERROR_NOT_FOUND: the node has no such interface. ERROR_UNAVAILABLE: the interface has a fault. */
MUST_CHECK int interfaces_check(const struct interfaces *interfaces, const struct ip_subnet *subnet,
                                const char *parent, bool forwards, struct error *error);

/* Returns a message if INTERFACE doesn't forward FAMILY, and otherwise NULL. */
const char *interfaces_find_forwarding_fault(const struct interface *interface, int family);

/* As interfaces_find(), whether the interface works or not. */
const struct interface *interfaces_locate(const struct interfaces *interfaces,
                                          const struct ip_subnet *subnet, const char *parent);

/* Returns the interface after PREVIOUS, or for NULL the first one. NULL: there is none. */
const struct interface *interfaces_next(const struct interfaces *interfaces,
                                        const struct interface *previous);

const struct interface *interfaces_get(const struct interfaces *interfaces, int index);

/* Returns the lowest address of the interface INDEX, IPv4 first, with its prefix; or NULL. */
const struct ip_subnet *interfaces_get_subnet(const struct interfaces *interfaces, int index);

/* Returns an address of INTERFACE in NEAR's family: one in NEAR's subnet if possible, the primary
 * first, never link-local. Without any, or for a NULL INTERFACE, returns the loopback address. */
struct ip interfaces_find_own(const struct interfaces *interfaces,
                              const struct interface *interface, const struct ip *near);

/* Returns an address of this machine that lies in SUBNET. Its family is 0 if there is none. One on
 * loopback doesn't count: a backend of direct return has its listen address there. */
struct ip interfaces_find_within(const struct interfaces *interfaces,
                                 const struct ip_subnet *subnet);

/* Returns a global address of FAMILY from which this machine can send to a router on the interface
 * with INDEX. It prefers that interface's own, then one of a loopback or dummy interface, then any.
 * The result's family is 0 if there is none. */
struct ip interfaces_find_source(const struct interfaces *interfaces, int index, int family);

/* Returns the name of the only Ethernet interface with a global address of FAMILY, which is 4 or 6.
 * "": there is none, or there are several. */
const char *interfaces_name_only(const struct interfaces *interfaces, int family);

/* Returns an interface whose address, or point-to-point peer, lies in SUBNET; or NULL. A host
 * address on a loopback or dummy interface doesn't count: a backend of direct return has its listen
 * address there. */
const struct interface *interfaces_find_covered(const struct interfaces *interfaces,
                                                const struct ip_subnet *subnet);

/* True: ADDRESS is on the loopback interface, and on no other. */
bool interfaces_loop_back(const struct interfaces *interfaces, const struct ip *address);

/* True: ADDRESS is the first address of an interface's subnet, or the last one of IPv4. The kernel
 * delivers its packets to this machine or to the whole link, as broadcast or anycast. */
bool interfaces_is_broadcast(const struct interfaces *interfaces, const struct ip *address);

bool interfaces_have_address(const struct interfaces *interfaces, const struct ip *address);

/* True: an interface that lbtrafficd may choose has another primary address, whose subnet contains
 * ADDRESS. So this machine stays in that subnet without ADDRESS. */
bool interfaces_have_other_around(const struct interfaces *interfaces, const struct ip *address);

/* A virtual router's MAC address doesn't count: its master may be another machine. */
bool interfaces_have_mac(const struct interfaces *interfaces, const struct mac *mac);

#endif
