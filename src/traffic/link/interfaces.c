#include "traffic/link/interfaces.h"

#include "traffic/bgp/showcase.h"
#include "traffic/kernel/addresses.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/if.h>
#include <linux/if_arp.h>
#include <linux/netconf.h>
#include <linux/rtnetlink.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MESSAGE_BUFFER_SIZE 32768 /* The most that the kernel puts into one part of a dump. */
#define NOTIFICATIONS_MAX   256   /* That are read at a time. */
#define CARRIER_FLAGS       (IFF_RUNNING | IFF_LOWER_UP)

struct interface_address {
    struct ip own;
    struct ip_subnet subnet; /* For a point-to-point address, that of the peer. */
    int interface;
    uint32_t scope;
};

/* The arrays are zeroed before they are filled, so that inventories can be compared as bytes. */
#define NO_IPV4_FORWARDING "does not forward IPv4: set net.ipv4.ip_forward=1"
#define NO_IPV6_FORWARDING "does not forward IPv6: set net.ipv6.conf.all.forwarding=1"

struct inventory {
    struct interface *interfaces; /* Ordered by index. */
    size_t n_interfaces;
    struct interface_address *addresses; /* Ordered by address. */
    size_t n_addresses;
    bool forwards_ipv6; /* One switch decides for all interfaces. */
};

struct interfaces {
    struct mnl_socket *notifications;
    struct inventory now;
    uint64_t last_epoch;
    bool has_news; /* In the notifications that are being read. */
};

union message_buffer {
    struct nlmsghdr header;
    char bytes[MESSAGE_BUFFER_SIZE];
};

static int compare_interfaces(const void *left, const void *right)
{
    const struct interface *a = left;
    const struct interface *b = right;

    return (a->index > b->index) - (a->index < b->index);
}

static int compare_addresses(const void *left, const void *right)
{
    const struct interface_address *a = left;
    const struct interface_address *b = right;

    return ip_compare(&a->own, &b->own);
}

static struct interface *find_index(const struct inventory *inventory, int index)
{
    const struct interface key = {.index = index};

    return inventory->n_interfaces == 0
               ? NULL
               : bsearch(&key, inventory->interfaces, inventory->n_interfaces, sizeof key,
                         compare_interfaces);
}

/* Returns ARRAY with a zeroed element after its N elements. NULL: out of memory. */
static void *extend(void *array, size_t n, size_t size)
{
    bool is_full = (n & (n - 1)) == 0; /* Its capacity is a power of two. */
    char *extended = is_full ? reallocarray(array, n == 0 ? 1 : 2 * n, size) : array;

    if (extended != NULL) {
        memset(extended + n * size, 0, size);
    }
    return extended;
}

/* NULL: the SIZE bytes at FIRST have no attribute of that type. */
static const struct nlattr *find_attribute(const char *first, size_t size, uint16_t type)
{
    for (const struct nlattr *at = (const void *)first;
         mnl_attr_ok(at, (int)(first + size - (const char *)at)); at = mnl_attr_next(at)) {
        if (mnl_attr_get_type(at) == type) {
            return at;
        }
    }
    return NULL;
}

static const struct nlattr *attribute_of(const struct nlmsghdr *message, size_t header_size,
                                         uint16_t type)
{
    const char *first = mnl_nlmsg_get_payload_offset(message, header_size);
    const char *end = mnl_nlmsg_get_payload_tail(message);

    return find_attribute(first, (size_t)(end - first), type);
}

/* False: ATTRIBUTE is NULL, or has another size. */
static bool get_value(const struct nlattr *attribute, void *out, size_t size)
{
    if (attribute == NULL || mnl_attr_get_payload_len(attribute) != size) {
        return false;
    }
    memcpy(out, mnl_attr_get_payload(attribute), size);
    return true;
}

static const char *get_text(const struct nlattr *attribute)
{
    return attribute == NULL || mnl_attr_validate(attribute, MNL_TYPE_NUL_STRING) != 0
               ? ""
               : mnl_attr_get_str(attribute);
}

/* TYPE asks for the kind of the interface, or for that of its master. */
static const char *get_kind(const struct nlattr *link_info, uint16_t type)
{
    return link_info == NULL ? ""
                             : get_text(find_attribute(mnl_attr_get_payload(link_info),
                                                       mnl_attr_get_payload_len(link_info), type));
}

static bool is_port(const struct nlattr *link_info)
{
    const char *kind = get_kind(link_info, IFLA_INFO_SLAVE_KIND);

    return strcmp(kind, "bridge") == 0 || strcmp(kind, "bond") == 0;
}

static int add_interface(const struct nlmsghdr *message, void *data)
{
    struct inventory *inventory = data;
    const struct ifinfomsg *header = mnl_nlmsg_get_payload(message);
    struct interface *interface =
        extend(inventory->interfaces, inventory->n_interfaces, sizeof *interface);

    if (interface == NULL) {
        return MNL_CB_ERROR;
    }
    inventory->interfaces = interface;
    interface += inventory->n_interfaces++;
    interface->index = header->ifi_index;
    snprintf(interface->name, sizeof interface->name, "%s",
             get_text(attribute_of(message, sizeof *header, IFLA_IFNAME)));
    interface->is_ethernet =
        header->ifi_type == ARPHRD_ETHER && (header->ifi_flags & IFF_NOARP) == 0 &&
        get_value(attribute_of(message, sizeof *header, IFLA_ADDRESS), &interface->mac, MAC_SIZE);
    interface->is_bridge =
        strcmp(get_kind(attribute_of(message, sizeof *header, IFLA_LINKINFO), IFLA_INFO_KIND),
               "bridge") == 0;
    interface->is_port = is_port(attribute_of(message, sizeof *header, IFLA_LINKINFO));
    interface->is_loopback = (header->ifi_flags & IFF_LOOPBACK) != 0;
    interface->is_up = (header->ifi_flags & IFF_UP) != 0;
    interface->has_carrier = (header->ifi_flags & CARRIER_FLAGS) == CARRIER_FLAGS;
    get_value(attribute_of(message, sizeof *header, IFLA_MTU), &interface->mtu,
              sizeof interface->mtu);
    get_value(attribute_of(message, sizeof *header, IFLA_CARRIER_CHANGES),
              &interface->n_carrier_changes, sizeof interface->n_carrier_changes);
    return MNL_CB_OK;
}

static int add_address(const struct nlmsghdr *message, void *data)
{
    struct inventory *inventory = data;
    const struct ifaddrmsg *header = mnl_nlmsg_get_payload(message);
    struct interface *interface = find_index(inventory, (int)header->ifa_index);
    struct ip ip = {.family = header->ifa_family == AF_INET ? 4 : 6};
    size_t size = ip.family == 4 ? 4 : 16;
    struct interface_address *address;

    if ((header->ifa_family != AF_INET && header->ifa_family != AF_INET6) || interface == NULL ||
        addresses_is_floating(message) || showcase_has(message) ||
        !get_value(attribute_of(message, sizeof *header, IFA_ADDRESS), ip.bytes, size)) {
        return MNL_CB_OK;
    }
    address = extend(inventory->addresses, inventory->n_addresses, sizeof *address);
    if (address == NULL) {
        return MNL_CB_ERROR;
    }
    inventory->addresses = address;
    address += inventory->n_addresses++;
    address->interface = interface->index;
    address->scope = header->ifa_scope;
    address->subnet = (struct ip_subnet){.address = ip, .prefix = header->ifa_prefixlen};
    address->own = ip;
    get_value(attribute_of(message, sizeof *header, IFA_LOCAL), address->own.bytes, size);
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

    get_value(attribute_of(message, sizeof *header, NETCONFA_IFINDEX), &index, sizeof index);
    get_value(attribute_of(message, sizeof *header, NETCONFA_FORWARDING), &forwards,
              sizeof forwards);
    interface = find_index(inventory, index);
    if (header->ncm_family == AF_INET && interface != NULL) {
        interface->forwards_ipv4 = forwards != 0;
    } else if (header->ncm_family == AF_INET6 && index == NETCONFA_IFINDEX_ALL) {
        inventory->forwards_ipv6 = forwards != 0;
    }
    return MNL_CB_OK;
}

/* Dumps all families. False: errno says why not. */
static bool dump(struct mnl_socket *socket, uint16_t type, size_t header_size, mnl_cb_t add,
                 struct inventory *inventory)
{
    union message_buffer buffer;
    struct nlmsghdr *request = mnl_nlmsg_put_header(&buffer);
    int result = MNL_CB_OK;

    request->nlmsg_type = type;
    request->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
    mnl_nlmsg_put_extra_header(request, header_size);
    if (type == RTM_GETLINK) {
        /* With any mask the kernel also makes each part large enough for the largest interface. */
        mnl_attr_put_u32(request, IFLA_EXT_MASK, RTEXT_FILTER_SKIP_STATS);
    }
    if (mnl_socket_sendto(socket, request, request->nlmsg_len) < 0) {
        return false;
    }
    while (result == MNL_CB_OK) {
        ssize_t size = mnl_socket_recvfrom(socket, &buffer, sizeof buffer);

        result = size < 0 ? MNL_CB_ERROR : mnl_cb_run(&buffer, (size_t)size, 0, 0, add, inventory);
    }
    return result == MNL_CB_STOP;
}

static void sort(void *array, size_t n, size_t size, int (*compare)(const void *, const void *))
{
    if (n > 0) {
        qsort(array, n, size, compare);
    }
}

static void inventory_close(struct inventory *inventory)
{
    free(inventory->interfaces);
    free(inventory->addresses);
}

/* A new socket has no rest of an interrupted dump. Close INVENTORY after a failure, too. */
static int inventory_read(struct inventory *inventory, struct error *error)
{
    struct mnl_socket *socket = mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC);
    int code = ERROR_NONE;
    bool is_read = socket != NULL &&
                   dump(socket, RTM_GETLINK, sizeof(struct ifinfomsg), add_interface, inventory);

    if (is_read) {
        sort(inventory->interfaces, inventory->n_interfaces, sizeof *inventory->interfaces,
             compare_interfaces);
        is_read =
            dump(socket, RTM_GETADDR, sizeof(struct ifaddrmsg), add_address, inventory) &&
            dump(socket, RTM_GETNETCONF, sizeof(struct netconfmsg), add_forwarding, inventory);
    }
    if (is_read) {
        sort(inventory->addresses, inventory->n_addresses, sizeof *inventory->addresses,
             compare_addresses);
    } else {
        code = error_errno(error, errno == EINTR ? ERROR_UNAVAILABLE : ERROR_IO, errno,
                           "Cannot read the network interfaces");
    }
    if (socket != NULL) {
        mnl_socket_close(socket);
    }
    return code;
}

static bool arrays_equal(const void *a, size_t n_a, const void *b, size_t n_b, size_t size)
{
    return n_a == n_b && (n_a == 0 || memcmp(a, b, n_a * size) == 0);
}

static bool inventories_equal(const struct inventory *a, const struct inventory *b)
{
    return a->forwards_ipv6 == b->forwards_ipv6 &&
           arrays_equal(a->interfaces, a->n_interfaces, b->interfaces, b->n_interfaces,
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
        const struct interface *former = find_index(&interfaces->now, interface->index);
        bool continues = former != NULL && !former->was_down &&
                         former->n_carrier_changes == interface->n_carrier_changes &&
                         memcmp(&former->mac, &interface->mac, MAC_SIZE) == 0;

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

static bool subscribe(struct mnl_socket *socket)
{
    int groups[] = {RTNLGRP_LINK, RTNLGRP_IPV4_IFADDR, RTNLGRP_IPV6_IFADDR, RTNLGRP_IPV4_NETCONF,
                    RTNLGRP_IPV6_NETCONF};
    bool is_done = mnl_socket_bind(socket, 0, MNL_SOCKET_AUTOPID) == 0;

    for (size_t i = 0; is_done && i < sizeof groups / sizeof *groups; i++) {
        is_done = mnl_socket_setsockopt(socket, NETLINK_ADD_MEMBERSHIP, &groups[i],
                                        sizeof groups[i]) == 0;
    }
    return is_done;
}

int interfaces_open(struct interfaces **ret_interfaces, struct error *error)
{
    struct interfaces *interfaces = calloc(1, sizeof *interfaces);
    bool has_changed;
    int code;

    if (interfaces == NULL) {
        return error_no_memory(error);
    }
    interfaces->notifications = mnl_socket_open2(NETLINK_ROUTE, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (interfaces->notifications == NULL || !subscribe(interfaces->notifications)) {
        code = error_errno(error, ERROR_IO, errno, "Cannot follow the network interfaces");
    } else {
        code = interfaces_reload(interfaces, &has_changed, error);
    }
    /* The change that has interrupted the dump has left a notification. */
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
    if (interfaces->notifications != NULL) {
        mnl_socket_close(interfaces->notifications);
    }
    inventory_close(&interfaces->now);
    free(interfaces);
}

int interfaces_fd(const struct interfaces *interfaces)
{
    return mnl_socket_get_fd(interfaces->notifications);
}

/* An interface may be up again before the next dump. Each renewal of an address is notified. */
static int note_change(const struct nlmsghdr *message, void *data)
{
    struct interfaces *interfaces = data;
    const struct ifinfomsg *header = mnl_nlmsg_get_payload(message);

    interfaces->has_news |= !addresses_is_floating(message) && !showcase_has(message);
    if (message->nlmsg_type == RTM_NEWLINK && (header->ifi_flags & IFF_UP) == 0) {
        struct interface *interface = find_index(&interfaces->now, header->ifi_index);

        if (interface != NULL) {
            interface->was_down = true;
        }
    }
    return MNL_CB_OK;
}

bool interfaces_read_notifications(struct interfaces *interfaces)
{
    struct inventory *now = &interfaces->now;
    union message_buffer buffer;

    interfaces->has_news = false;
    for (unsigned n = 0; n < NOTIFICATIONS_MAX; n++) {
        ssize_t size = mnl_socket_recvfrom(interfaces->notifications, &buffer, sizeof buffer);

        if (size < 0 && errno == EAGAIN) {
            break;
        }
        if (size < 0 ||
            mnl_cb_run(&buffer, (size_t)size, 0, 0, note_change, interfaces) == MNL_CB_ERROR) {
            /* Notifications are lost. */
            interfaces->has_news = true;
            for (size_t i = 0; i < now->n_interfaces; i++) {
                now->interfaces[i].was_down = true;
            }
        }
    }
    return interfaces->has_news;
}

/* Returns the end of a sentence about the interface. NULL: it can exchange frames. */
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

/* Of equally narrow subnets, one on a working interface wins. */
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
        interface = find_index(inventory, address->interface);
        rank = 2 * address->subnet.prefix + (fault_of(interface, subnet->address.family) ? 1 : 2);
        if (interface->is_ethernet && rank > best_rank) {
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

const char *interfaces_find_forwarding_fault(const struct interfaces *interfaces,
                                             const struct interface *interface, int family)
{
    if (family == 4) {
        return interface->forwards_ipv4 ? NULL : "Its interface " NO_IPV4_FORWARDING;
    }
    return interfaces->now.forwards_ipv6 ? NULL : "Its interface " NO_IPV6_FORWARDING;
}

int interfaces_check(const struct interfaces *interfaces, const struct ip_subnet *subnet,
                     const char *parent, bool forwards, struct error *error)
{
    const struct interface *interface = choose(&interfaces->now, subnet, parent);
    int family = subnet->address.family;
    char text[IP_TEXT_SIZE];
    const char *fault;

    if (strlen(parent) >= INTERFACE_NAME_SIZE) {
        return error_set(error, ERROR_UNAVAILABLE,
                         "No interface can have as long a name as %s: set the uplink's parent to "
                         "the VLAN's own interface, and unset its vlan",
                         parent);
    }
    if (interface == NULL && parent[0] != '\0') {
        return error_set(error, ERROR_UNAVAILABLE, "There is no interface %s", parent);
    }
    if (interface == NULL) {
        ip_subnet_format(subnet, text);
        return error_set(error, ERROR_UNAVAILABLE,
                         "No Ethernet interface is in a subnet that contains %s: add an address, "
                         "or set the network's parent",
                         text);
    }
    fault = fault_of(interface, family);
    if (fault == NULL && forwards &&
        interfaces_find_forwarding_fault(interfaces, interface, family) != NULL) {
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
    return find_index(&interfaces->now, index);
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

/* Of several IPv4 addresses, the first one is the machine's usual one. */
struct ip interfaces_find_own(const struct interfaces *interfaces,
                              const struct interface *interface, const struct ip *near)
{
    static const struct ip_subnet link_local = {{6, {0xfe, 0x80}}, 10};
    struct ip best =
        near->family == 4 ? (struct ip){4, {127, 0, 0, 1}} : (struct ip){6, {[15] = 1}};
    int best_rank = -1;

    for (size_t i = 0; interface != NULL && i < interfaces->now.n_addresses; i++) {
        const struct interface_address *address = &interfaces->now.addresses[i];
        int rank = 2 * ip_subnet_contains(&address->subnet, near) +
                   (ip_compare(&address->own, &interface->ipv4) == 0);

        if (address->interface == interface->index && address->own.family == near->family &&
            !ip_subnet_contains(&link_local, &address->own) && rank > best_rank) {
            best = address->own;
            best_rank = rank;
        }
    }
    return best;
}

const char *interfaces_name_only(const struct interfaces *interfaces, int family)
{
    const struct interface *only = NULL;

    for (size_t i = 0; i < interfaces->now.n_addresses; i++) {
        const struct interface_address *address = &interfaces->now.addresses[i];
        const struct interface *interface = find_index(&interfaces->now, address->interface);

        if (address->own.family == family && address->scope == RT_SCOPE_UNIVERSE &&
            interface->is_ethernet) {
            if (only != NULL && only != interface) {
                return "";
            }
            only = interface;
        }
    }
    return only == NULL ? "" : only->name;
}

static const struct interface_address *find_address(const struct inventory *inventory,
                                                    const struct ip *address)
{
    const struct interface_address key = {.own = *address};

    return inventory->n_addresses == 0 ? NULL
                                       : bsearch(&key, inventory->addresses, inventory->n_addresses,
                                                 sizeof key, compare_addresses);
}

/* Equal addresses are side by side, and the loopback interface has an address only once. */
bool interfaces_loop_back(const struct interfaces *interfaces, const struct ip *address)
{
    const struct inventory *now = &interfaces->now;
    const struct interface_address *found = find_address(now, address);

    return found != NULL && find_index(now, found->interface)->is_loopback &&
           (found == now->addresses || compare_addresses(found - 1, found) != 0) &&
           (found + 1 == now->addresses + now->n_addresses ||
            compare_addresses(found + 1, found) != 0);
}

bool interfaces_have_address(const struct interfaces *interfaces, const struct ip *address)
{
    return find_address(&interfaces->now, address) != NULL;
}

bool interfaces_have_mac(const struct interfaces *interfaces, const struct mac *mac)
{
    for (size_t i = 0; i < interfaces->now.n_interfaces; i++) {
        if (memcmp(&interfaces->now.interfaces[i].mac, mac, MAC_SIZE) == 0) {
            return true;
        }
    }
    return false;
}
