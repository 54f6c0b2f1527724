#include "traffic/net/inventory.h"

#include "base/xalloc.h"
#include "traffic/net/addresses.h"
#include "traffic/net/export_interface.h"
#include "traffic/net/route_lookup.h"
#include "traffic/net/rtnetlink.h"

#include <errno.h>
#include <linux/if.h>
#include <linux/if_arp.h>
#include <linux/ip.h>
#include <linux/netconf.h>
#include <stdio.h>
#include <string.h>

#define NOTIFICATIONS_MAX 256 /* The most that one call reads. */
#define CARRIER_FLAGS     (IFF_RUNNING | IFF_LOWER_UP)

/* Older headers lack the first number, and the kernel exports no name for the second. */
#define DEVCONF_INDEX_OF_FORCE_FORWARDING 59
#define INET6_FLAG_RA_RECEIVED            0x20

struct inventory_watch {
    struct mnl_socket *socket;

    /* Valid only during inventory_watch_read(). */
    struct inventory *inventory;
    bool has_news;
};

/* Returns ARRAY with a zeroed element after its N elements. */
static void *extend(void *array, size_t n, size_t size)
{
    bool is_full = (n & (n - 1)) == 0; /* The array's capacity is a power of two. */
    char *extended = is_full ? xalloc_check(reallocarray(array, n == 0 ? 1 : 2 * n, size)) : array;

    memset(extended + n * size, 0, size);
    return extended;
}

static const char *get_text(const struct nlattr *attribute)
{
    return attribute == NULL || mnl_attr_validate(attribute, MNL_TYPE_NUL_STRING) != 0
               ? ""
               : mnl_attr_get_str(attribute);
}

/* Returns net.ipv4.conf.NAME.tag from IFLA_INET_CONF, an array by IPV4_DEVCONF_* minus 1. */
static uint32_t get_tag(const struct nlattr *families)
{
    const struct nlattr *settings =
        rtnetlink_find_nested(rtnetlink_find_nested(families, AF_INET), IFLA_INET_CONF);
    uint32_t values[IPV4_DEVCONF_TAG] = {0};

    if (settings != NULL && mnl_attr_get_payload_len(settings) >= sizeof values) {
        memcpy(values, mnl_attr_get_payload(settings), sizeof values);
    }
    return values[IPV4_DEVCONF_TAG - 1];
}

static void read_ipv6(const struct nlattr *families, struct interface *interface)
{
    const struct nlattr *ipv6 = rtnetlink_find_nested(families, AF_INET6);
    const struct nlattr *settings = rtnetlink_find_nested(ipv6, IFLA_INET6_CONF);
    int32_t values[DEVCONF_INDEX_OF_FORCE_FORWARDING + 1] = {0};
    uint32_t flags = 0;

    if (settings != NULL && mnl_attr_get_payload_len(settings) >= sizeof values) {
        memcpy(values, mnl_attr_get_payload(settings), sizeof values);
    }
    rtnetlink_get(rtnetlink_find_nested(ipv6, IFLA_INET6_FLAGS), &flags, sizeof flags);
    interface->forces_ipv6 = values[DEVCONF_INDEX_OF_FORCE_FORWARDING] != 0;
    interface->forwards_ipv6 = interface->forces_ipv6;
    interface->has_heard_router = (flags & INET6_FLAG_RA_RECEIVED) != 0;
}

static int add_interface(const struct nlmsghdr *message, void *data)
{
    struct inventory *inventory = data;
    const struct ifinfomsg *header = mnl_nlmsg_get_payload(message);
    const struct nlattr *info = rtnetlink_find(message, sizeof *header, IFLA_LINKINFO);
    const struct nlattr *families = rtnetlink_find(message, sizeof *header, IFLA_AF_SPEC);
    const char *kind = get_text(rtnetlink_find_nested(info, IFLA_INFO_KIND));
    const char *master_kind = get_text(rtnetlink_find_nested(info, IFLA_INFO_SLAVE_KIND));
    struct interface *interface =
        extend(inventory->interfaces, inventory->n_interfaces, sizeof *interface);

    inventory->interfaces = interface;
    interface += inventory->n_interfaces++;
    interface->index = header->ifi_index;
    snprintf(interface->name, sizeof interface->name, "%s",
             get_text(rtnetlink_find(message, sizeof *header, IFLA_IFNAME)));
    interface->is_ethernet =
        header->ifi_type == ARPHRD_ETHER && (header->ifi_flags & IFF_NOARP) == 0 &&
        rtnetlink_read(message, sizeof *header, IFLA_ADDRESS, &interface->mac, MAC_SIZE);
    interface->is_bridge = strcmp(kind, "bridge") == 0;
    interface->is_bond = strcmp(kind, "bond") == 0;
    rtnetlink_read(message, sizeof *header, IFLA_MASTER, &interface->master,
                   sizeof interface->master);
    if (strcmp(kind, "vlan") == 0 &&
        rtnetlink_find(message, sizeof *header, IFLA_LINK_NETNSID) == NULL) {
        rtnetlink_read(message, sizeof *header, IFLA_LINK, &interface->vlan_base,
                       sizeof interface->vlan_base);
    }
    interface->is_port = strcmp(master_kind, "bridge") == 0 || strcmp(master_kind, "bond") == 0;
    interface->tag = get_tag(families);
    read_ipv6(families, interface);
    interface->is_loopback = (header->ifi_flags & IFF_LOOPBACK) != 0;
    interface->is_up = (header->ifi_flags & IFF_UP) != 0;
    interface->has_carrier = (header->ifi_flags & CARRIER_FLAGS) == CARRIER_FLAGS;
    rtnetlink_read(message, sizeof *header, IFLA_MTU, &interface->mtu, sizeof interface->mtu);
    rtnetlink_read(message, sizeof *header, IFLA_CARRIER_CHANGES, &interface->n_carrier_changes,
                   sizeof interface->n_carrier_changes);
    return MNL_CB_OK;
}

static int add_address(const struct nlmsghdr *message, void *data)
{
    struct inventory *inventory = data;
    const struct ifaddrmsg *header = mnl_nlmsg_get_payload(message);
    struct interface *interface = inventory_find(inventory, (int)header->ifa_index);
    struct ip ip = {.family = header->ifa_family == AF_INET ? 4 : 6};
    size_t size = ip_size(&ip);
    struct interface_address *address;

    if ((header->ifa_family != AF_INET && header->ifa_family != AF_INET6) || interface == NULL ||
        addresses_is_floating(message) || export_interface_has(message) ||
        !rtnetlink_read(message, sizeof *header, IFA_ADDRESS, ip.bytes, size)) {
        return MNL_CB_OK;
    }
    address = extend(inventory->addresses, inventory->n_addresses, sizeof *address);
    inventory->addresses = address;
    address += inventory->n_addresses++;
    address->interface = interface->index;
    address->scope = header->ifa_scope;
    address->is_secondary = (header->ifa_flags & IFA_F_SECONDARY) != 0;
    address->subnet = (struct ip_subnet){.address = ip, .prefix = header->ifa_prefixlen};
    address->own = ip;
    rtnetlink_read(message, sizeof *header, IFA_LOCAL, address->own.bytes, size);
    if (ip.family == 4 && interface->ipv4.family == 0) {
        interface->ipv4 = address->own;
    }
    if (ip.family == 6 && (!interface->has_ipv6 || header->ifa_scope == RT_SCOPE_LINK)) {
        interface->has_ipv6 = true;
        interface->ipv6 = address->own;
    }
    return MNL_CB_OK;
}

static int add_forwarding(const struct nlmsghdr *message, void *data)
{
    struct inventory *inventory = data;
    const struct netconfmsg *header = mnl_nlmsg_get_payload(message);
    struct interface *interface;
    int32_t forwards = 0;
    int32_t index = 0;

    rtnetlink_read(message, sizeof *header, NETCONFA_IFINDEX, &index, sizeof index);
    rtnetlink_read(message, sizeof *header, NETCONFA_FORWARDING, &forwards, sizeof forwards);
    interface = inventory_find(inventory, index);
    if (header->ncm_family == AF_INET && interface != NULL) {
        interface->forwards_ipv4 = forwards != 0;
    } else if (header->ncm_family == AF_INET && index == NETCONFA_IFINDEX_ALL) {
        for (size_t i = 0; i < inventory->n_interfaces; i++) {
            inventory->interfaces[i].host_forwards_ipv4 = forwards != 0;
        }
    } else if (header->ncm_family == AF_INET6 && index == NETCONFA_IFINDEX_ALL) {
        /* An interface's own setting `forwarding` doesn't decide whether it forwards IPv6. */
        for (size_t i = 0; i < inventory->n_interfaces; i++) {
            inventory->interfaces[i].host_forwards_ipv6 = forwards != 0;
            inventory->interfaces[i].forwards_ipv6 |= forwards != 0;
        }
    }
    return MNL_CB_OK;
}

static void sort(void *array, size_t n, size_t size, int (*compare)(const void *, const void *))
{
    if (n > 0) {
        qsort(array, n, size, compare);
    }
}

/* Requests a dump of TYPE in all families, and passes each entry to ADD. Returns 0 or an errno. */
static int dump(uint16_t type, size_t header_size, mnl_cb_t add, struct inventory *inventory)
{
    union rtnetlink_buffer buffer;

    rtnetlink_begin(&buffer, type, NLM_F_DUMP, header_size);
    if (type == RTM_GETLINK) {
        /* Without any filter, the kernel's buffer may be too small for a large interface. */
        mnl_attr_put_u32(&buffer.header, IFLA_EXT_MASK, RTEXT_FILTER_SKIP_STATS);
    }
    return rtnetlink_ask(NULL, &buffer, add, inventory);
}

static bool is_shared(const struct inventory *inventory, const struct interface_address *address)
{
    for (size_t i = 0; address->scope == RT_SCOPE_UNIVERSE && i < inventory->n_addresses; i++) {
        const struct interface_address *other = &inventory->addresses[i];

        if (other->interface != address->interface &&
            other->subnet.prefix == address->subnet.prefix &&
            ip_subnet_contains(&address->subnet, &other->subnet.address)) {
            return true;
        }
    }
    return false;
}

/* Returns an address in SUBNET that is probably not this machine's: its top host bit is flipped. */
static struct ip pick_neighbour(const struct ip_subnet *subnet)
{
    struct ip neighbour = subnet->address;

    if (subnet->prefix < (neighbour.family == 4 ? 32 : 128)) {
        neighbour.bytes[subnet->prefix / 8] ^= (uint8_t)(0x80 >> subnet->prefix % 8);
    }
    return neighbour;
}

/* Sets HAS_SPARE and KEEPS_ROUTE for each interface without a carrier that shares a subnet. The
 * kernel keeps routing through such an interface, unless ignore_routes_with_linkdown is set. */
static int find_kept_routes(struct inventory *inventory, struct error *error)
{
    struct route_lookup *routes = NULL;

    for (size_t i = 0; i < inventory->n_addresses; i++) {
        const struct interface_address *address = &inventory->addresses[i];
        struct interface *interface = inventory_find(inventory, address->interface);
        const struct ip neighbour = pick_neighbour(&address->subnet);

        if (interface->has_carrier || !is_shared(inventory, address)) {
            continue;
        }
        if (routes == NULL && route_lookup_open(&routes, error) != ERROR_NONE) {
            return (int)error->code;
        }
        interface->has_spare = true;
        interface->keeps_route |=
            route_lookup_find(routes, &neighbour).interface.index == (uint32_t)interface->index;
    }
    route_lookup_close(routes);
    return ERROR_NONE;
}

int inventory_read(struct inventory *inventory, struct error *error)
{
    int errno_value = dump(RTM_GETLINK, sizeof(struct ifinfomsg), add_interface, inventory);

    if (errno_value == 0) {
        sort(inventory->interfaces, inventory->n_interfaces, sizeof *inventory->interfaces,
             inventory_compare_interfaces);
        errno_value = dump(RTM_GETADDR, sizeof(struct ifaddrmsg), add_address, inventory);
    }
    if (errno_value == 0) {
        sort(inventory->addresses, inventory->n_addresses, sizeof *inventory->addresses,
             inventory_compare_addresses);
        errno_value = dump(RTM_GETNETCONF, sizeof(struct netconfmsg), add_forwarding, inventory);
    }
    return errno_value == 0
               ? find_kept_routes(inventory, error)
               : error_errno(error, errno_value == EINTR ? ERROR_UNAVAILABLE : ERROR_IO,
                             errno_value, "Cannot read the network interfaces");
}

int inventory_watch_open(struct inventory_watch **ret_watch, struct error *error)
{
    static const int groups[] = {RTNLGRP_LINK, RTNLGRP_IPV4_IFADDR, RTNLGRP_IPV6_IFADDR,
                                 RTNLGRP_IPV4_NETCONF, RTNLGRP_IPV6_NETCONF};
    struct mnl_socket *socket = rtnetlink_open(groups, sizeof groups / sizeof *groups);

    if (socket == NULL) {
        return error_errno(error, ERROR_IO, errno, "Cannot follow the network interfaces");
    }
    *ret_watch = xcalloc(1, sizeof **ret_watch);
    (*ret_watch)->socket = socket;
    return ERROR_NONE;
}

void inventory_watch_close(struct inventory_watch *watch)
{
    if (watch != NULL) {
        mnl_socket_close(watch->socket);
    }
    free(watch);
}

int inventory_watch_fd(const struct inventory_watch *watch)
{
    return mnl_socket_get_fd(watch->socket);
}

/* Handles a notification. Sets WAS_DOWN for an interface that went down, as it may be up again by
 * the next dump. Ignores floating and offered addresses, whose renewals cause notifications. */
static int note_change(const struct nlmsghdr *message, void *data)
{
    struct inventory_watch *watch = data;
    const struct ifinfomsg *header = mnl_nlmsg_get_payload(message);

    watch->has_news |= !addresses_is_floating(message) && !export_interface_has(message);
    if (message->nlmsg_type == RTM_NEWLINK && (header->ifi_flags & IFF_UP) == 0) {
        struct interface *interface = inventory_find(watch->inventory, header->ifi_index);

        if (interface != NULL) {
            interface->was_down = true;
        }
    }
    return MNL_CB_OK;
}

bool inventory_watch_read(struct inventory_watch *watch, struct inventory *inventory)
{
    union rtnetlink_buffer buffer;

    watch->inventory = inventory;
    watch->has_news = false;
    for (unsigned n = 0; n < NOTIFICATIONS_MAX; n++) {
        ssize_t size = mnl_socket_recvfrom(watch->socket, &buffer, sizeof buffer);

        if (size < 0 && errno == EAGAIN) {
            break;
        }
        if (size < 0 ||
            mnl_cb_run(&buffer, (size_t)size, 0, 0, note_change, watch) == MNL_CB_ERROR) {
            /* Notifications were lost, so any interface may have been down. */
            watch->has_news = true;
            for (size_t i = 0; i < inventory->n_interfaces; i++) {
                inventory->interfaces[i].was_down = true;
            }
        }
    }
    return watch->has_news;
}
