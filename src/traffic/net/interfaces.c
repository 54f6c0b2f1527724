#include "traffic/net/interfaces.h"

#include "base/xalloc.h"
#include "rules/traffic/refusal.h"
#include "traffic/net/inventory.h"

#include <linux/rtnetlink.h>
#include <stdlib.h>
#include <string.h>

#define NO_IPV4_FORWARDING "does not forward IPv4: start lbtrafficd with --forwarding=own"
#define NO_IPV6_FORWARDING                                                                         \
    "does not forward IPv6: add --forwarding=own-ipv6 to LBTRAFFICD_OPTIONS, and restart "         \
    "lbtrafficd. In a container, or to route for others, see \"Forward IPv6\" in "                 \
    "doc/how-to/firewalls.md"

struct interfaces {
    struct inventory_watch *watch;
    struct inventory now;
    uint64_t last_epoch;
};

static bool arrays_equal(const void *a, size_t n_a, const void *b, size_t n_b, size_t size)
{
    return n_a == n_b && (n_a == 0 || memcmp(a, b, n_a * size) == 0);
}

static bool inventories_equal(const struct inventory *a, const struct inventory *b)
{
    return arrays_equal(a->interfaces, a->n_interfaces, b->interfaces, b->n_interfaces,
                        sizeof *a->interfaces) &&
           arrays_equal(a->addresses, a->n_addresses, b->addresses, b->n_addresses,
                        sizeof *a->addresses);
}

int interfaces_reload(struct interfaces *interfaces, bool *ret_has_changed, struct error *error)
{
    struct inventory next = {0};
    int code = inventory_read(&next, error);

    if (code != ERROR_NONE) {
        inventory_close(&next);
        return code;
    }
    for (size_t i = 0; i < next.n_interfaces; i++) {
        struct interface *interface = &next.interfaces[i];
        const struct interface *former = inventory_find(&interfaces->now, interface->index);
        bool continues = former != NULL && !former->was_down &&
                         former->n_carrier_changes == interface->n_carrier_changes &&
                         mac_equal(&former->mac, &interface->mac);

        interface->epoch = continues ? former->epoch : ++interfaces->last_epoch;
    }
    *ret_has_changed = !inventories_equal(&interfaces->now, &next);
    if (*ret_has_changed) {
        inventory_close(&interfaces->now);
        interfaces->now = next;
    } else {
        inventory_close(&next);
    }
    return ERROR_NONE;
}

int interfaces_open(struct interfaces **ret_interfaces, struct error *error)
{
    struct interfaces *interfaces = xcalloc(1, sizeof *interfaces);
    bool has_changed;
    int code = inventory_watch_open(&interfaces->watch, error);

    code = code != ERROR_NONE ? code : interfaces_reload(interfaces, &has_changed, error);
    /* An interrupted dump is no failure: the change's notification will cause a reload. */
    if (code != ERROR_NONE && code != ERROR_UNAVAILABLE) {
        interfaces_close(interfaces);
        return code;
    }
    *ret_interfaces = interfaces;
    return ERROR_NONE;
}

void interfaces_close(struct interfaces *interfaces)
{
    if (interfaces == NULL) {
        return;
    }
    inventory_watch_close(interfaces->watch);
    inventory_close(&interfaces->now);
    free(interfaces);
}

int interfaces_fd(const struct interfaces *interfaces)
{
    return inventory_watch_fd(interfaces->watch);
}

bool interfaces_read_notifications(struct interfaces *interfaces)
{
    return inventory_watch_read(interfaces->watch, &interfaces->now);
}

bool interfaces_depend_on_routes(const struct interfaces *interfaces)
{
    for (size_t i = 0; i < interfaces->now.n_interfaces; i++) {
        if (interfaces->now.interfaces[i].has_spare) {
            return true;
        }
    }
    return false;
}

/* Returns why INTERFACE can't exchange frames, as the end of "The interface NAME ...", or NULL. */
static const char *fault_of(const struct interface *interface, int family)
{
    if (!interface->is_ethernet) {
        return "is not an Ethernet interface with ARP";
    }
    if (interface->is_port) {
        return "is a port of a bridge or bond: use that instead";
    }
    if (!interface->is_up) {
        return "is down";
    }
    if (!interface->has_carrier) {
        return "has no carrier";
    }
    return family == 6 && !interface->has_ipv6 ? "has no IPv6 address" : NULL;
}

static const struct interface *find_name(const struct inventory *inventory, const char *name)
{
    for (size_t i = 0; i < inventory->n_interfaces; i++) {
        if (strcmp(inventory->interfaces[i].name, name) == 0) {
            return &inventory->interfaces[i];
        }
    }
    return NULL;
}

/* Returns the Ethernet interface with the narrowest subnet around SUBNET. Among equals it prefers a
 * working one. But a dead one that the kernel still routes through wins, for IPv4 and IPv6: other
 * nodes ping just one address of this node, so all must fall silent to cause a failover. */
static const struct interface *find_subnet(const struct inventory *inventory,
                                           const struct ip_subnet *subnet)
{
    const struct interface *best = NULL;
    unsigned best_rank = 0;

    for (size_t i = 0; i < inventory->n_addresses; i++) {
        const struct interface_address *address = &inventory->addresses[i];
        const struct interface *interface;
        unsigned rank;

        if (!ip_subnet_contains_subnet(&address->subnet, subnet)) {
            continue;
        }
        interface = inventory_find(inventory, address->interface);
        rank = fault_of(interface, subnet->address.family) != NULL ? 1 : 2;
        rank = 3 * address->subnet.prefix + (interface->keeps_route ? 3 : rank);
        if (interface_may_be_chosen(interface) && rank > best_rank) {
            best = interface;
            best_rank = rank;
        }
    }
    return best;
}

static const struct interface *choose(const struct inventory *inventory,
                                      const struct ip_subnet *subnet, const char *parent)
{
    return parent[0] == '\0' ? find_subnet(inventory, subnet) : find_name(inventory, parent);
}

const struct interface *interfaces_find(const struct interfaces *interfaces,
                                        const struct ip_subnet *subnet, const char *parent)
{
    const struct interface *interface = choose(&interfaces->now, subnet, parent);

    return interface == NULL || fault_of(interface, subnet->address.family) != NULL ? NULL
                                                                                    : interface;
}

const char *interfaces_find_forwarding_fault(const struct interface *interface, int family)
{
    if (family == 4) {
        return interface->forwards_ipv4 ? NULL : "Its interface " NO_IPV4_FORWARDING;
    }
    return interface->forwards_ipv6 ? NULL : "Its interface " NO_IPV6_FORWARDING;
}

int interfaces_check(const struct interfaces *interfaces, const struct ip_subnet *subnet,
                     const char *parent, bool forwards, struct error *error)
{
    const struct interface *interface = choose(&interfaces->now, subnet, parent);
    int family = subnet->address.family;
    const char *fault;

    if (strlen(parent) >= INTERFACE_NAME_SIZE) {
        return error_set(error, ERROR_UNAVAILABLE,
                         "No interface can have as long a name as %s: set the uplink's parent to "
                         "the VLAN's own interface, and unset its vlan",
                         parent);
    }
    if (interface == NULL && parent[0] != '\0') {
        return error_set(error, ERROR_NOT_FOUND, REFUSAL_NO_PARENT "%s", parent);
    }
    if (interface == NULL) {
        return error_set(error, ERROR_NOT_FOUND,
                         REFUSAL_NO_SUBNET "%s: add an address, or set the network's parent",
                         IP_SUBNET_TEXT(subnet));
    }
    fault = fault_of(interface, family);
    if (fault == NULL && forwards && interfaces_find_forwarding_fault(interface, family) != NULL) {
        fault = family == 4 ? NO_IPV4_FORWARDING : NO_IPV6_FORWARDING;
    }
    if (fault != NULL) {
        return error_set(error, ERROR_UNAVAILABLE, "The interface %s %s", interface->name, fault);
    }
    return ERROR_NONE;
}

const struct interface *interfaces_locate(const struct interfaces *interfaces,
                                          const struct ip_subnet *subnet, const char *parent)
{
    const struct interface *interface = choose(&interfaces->now, subnet, parent);

    return interface != NULL && interface->is_ethernet ? interface : NULL;
}

const struct interface *interfaces_next(const struct interfaces *interfaces,
                                        const struct interface *previous)
{
    size_t i = previous == NULL ? 0 : (size_t)(previous - interfaces->now.interfaces) + 1;

    return i < interfaces->now.n_interfaces ? &interfaces->now.interfaces[i] : NULL;
}

const struct interface *interfaces_get(const struct interfaces *interfaces, int index)
{
    return inventory_find(&interfaces->now, index);
}

const struct ip_subnet *interfaces_get_subnet(const struct interfaces *interfaces, int index)
{
    for (size_t i = 0; i < interfaces->now.n_addresses; i++) {
        if (interfaces->now.addresses[i].interface == index) {
            return &interfaces->now.addresses[i].subnet;
        }
    }
    return NULL;
}

struct ip interfaces_find_own(const struct interfaces *interfaces,
                              const struct interface *interface, const struct ip *near)
{
    struct ip best =
        near->family == 4 ? (struct ip){4, {127, 0, 0, 1}} : (struct ip){6, {[15] = 1}};
    int best_rank = -1;

    for (size_t i = 0; interface != NULL && i < interfaces->now.n_addresses; i++) {
        const struct interface_address *address = &interfaces->now.addresses[i];
        int rank = 2 * ip_subnet_contains(&address->subnet, near) +
                   (ip_compare(&address->own, &interface->ipv4) == 0);

        if (address->interface == interface->index && address->own.family == near->family &&
            !ip_is_link_local6(&address->own) && rank > best_rank) {
            best = address->own;
            best_rank = rank;
        }
    }
    return best;
}

struct ip interfaces_find_source(const struct interfaces *interfaces, int index, int family)
{
    struct ip best = {0};
    int best_rank = 0;

    for (size_t i = 0; i < interfaces->now.n_addresses; i++) {
        const struct interface_address *address = &interfaces->now.addresses[i];
        const struct interface *interface = inventory_find(&interfaces->now, address->interface);
        int rank = interface->index == index ? 3 : interface->is_ethernet ? 1 : 2;

        if (address->own.family == family && address->scope == RT_SCOPE_UNIVERSE &&
            rank > best_rank) {
            best = address->own;
            best_rank = rank;
        }
    }
    return best;
}

struct ip interfaces_find_within(const struct interfaces *interfaces,
                                 const struct ip_subnet *subnet)
{
    const struct inventory *inventory = &interfaces->now;

    for (size_t i = 0; i < inventory->n_addresses; i++) {
        const struct interface_address *address = &inventory->addresses[i];

        if (ip_subnet_contains(subnet, &address->own) &&
            !inventory_find(inventory, address->interface)->is_loopback) {
            return address->own;
        }
    }
    return (struct ip){0};
}

const char *interfaces_name_only(const struct interfaces *interfaces, int family)
{
    const struct interface *only = NULL;

    for (size_t i = 0; i < interfaces->now.n_addresses; i++) {
        const struct interface_address *address = &interfaces->now.addresses[i];
        const struct interface *interface = inventory_find(&interfaces->now, address->interface);

        if (address->own.family == family && address->scope == RT_SCOPE_UNIVERSE &&
            interface_may_be_chosen(interface)) {
            if (only != NULL && only != interface) {
                return "";
            }
            only = interface;
        }
    }
    return only == NULL ? "" : only->name;
}

const struct interface *interfaces_find_covered(const struct interfaces *interfaces,
                                                const struct ip_subnet *subnet)
{
    for (size_t i = 0; i < interfaces->now.n_addresses; i++) {
        const struct interface_address *address = &interfaces->now.addresses[i];
        const struct interface *interface = inventory_find(&interfaces->now, address->interface);
        bool is_single = address->subnet.prefix == (address->own.family == 4 ? 32 : 128) &&
                         ip_compare(&address->own, &address->subnet.address) == 0;

        if ((interface->is_ethernet || !is_single) &&
            (ip_subnet_contains(subnet, &address->own) ||
             ip_subnet_contains(subnet, &address->subnet.address))) {
            return interface;
        }
    }
    return NULL;
}

static const struct interface_address *find_address(const struct inventory *inventory,
                                                    const struct ip *address)
{
    const struct interface_address key = {.own = *address};

    return inventory->n_addresses == 0 ? NULL
                                       : bsearch(&key, inventory->addresses, inventory->n_addresses,
                                                 sizeof key, inventory_compare_addresses);
}

/* The addresses are sorted, so a copy on another interface would be next to the one found. */
bool interfaces_loop_back(const struct interfaces *interfaces, const struct ip *address)
{
    const struct inventory *now = &interfaces->now;
    const struct interface_address *found = find_address(now, address);

    return found != NULL && inventory_find(now, found->interface)->is_loopback &&
           (found == now->addresses || inventory_compare_addresses(found - 1, found) != 0) &&
           (found + 1 == now->addresses + now->n_addresses ||
            inventory_compare_addresses(found + 1, found) != 0);
}

bool interfaces_is_broadcast(const struct interfaces *interfaces, const struct ip *address)
{
    for (size_t i = 0; i < interfaces->now.n_addresses; i++) {
        const struct ip_subnet *subnet = &interfaces->now.addresses[i].subnet;

        if (ip_subnet_contains(subnet, address) && !ip_subnet_has_host(subnet, address)) {
            return true;
        }
    }
    return false;
}

bool interfaces_have_address(const struct interfaces *interfaces, const struct ip *address)
{
    return find_address(&interfaces->now, address) != NULL;
}

bool interfaces_have_other_around(const struct interfaces *interfaces, const struct ip *address)
{
    for (size_t i = 0; i < interfaces->now.n_addresses; i++) {
        const struct interface_address *other = &interfaces->now.addresses[i];

        if (!other->is_secondary && ip_compare(&other->own, address) != 0 &&
            ip_subnet_contains(&other->subnet, address) &&
            interface_may_be_chosen(inventory_find(&interfaces->now, other->interface))) {
            return true;
        }
    }
    return false;
}

bool interfaces_have_mac(const struct interfaces *interfaces, const struct mac *mac)
{
    for (size_t i = 0; !mac_is_vrrp(mac) && i < interfaces->now.n_interfaces; i++) {
        if (mac_equal(&interfaces->now.interfaces[i].mac, mac)) {
            return true;
        }
    }
    return false;
}
