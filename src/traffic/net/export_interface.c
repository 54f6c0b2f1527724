#include "traffic/net/export_interface.h"

#include "traffic/net/export_routes.h"
#include "traffic/net/rtnetlink.h"

#include <errno.h>
#include <linux/if.h>
#include <linux/if_ether.h>
#include <string.h>

#define MARK 27747 /* The metric that marks an address as offered for BGP. Floating ones: 27746. */

static const char *const names[] = {[OFFER_STANDBY] = "lbstate1", [OFFER_PREFERRED] = "lbstate0"};

struct bridge {
    uint32_t index;
    bool is_bridge;
    bool works;
    uint8_t mac[ETH_ALEN];
};

void export_interface_close(struct export_interface *exports)
{
    rtnetlink_close(exports->socket);
    exports->socket = NULL;
}

/* -- Bridges --------------------------------------------------------------- */

static struct ifinfomsg *begin_link(union rtnetlink_buffer *buffer, uint16_t type, uint16_t flags,
                                    enum offer_rank rank)
{
    struct ifinfomsg *header = rtnetlink_begin(buffer, type, NLM_F_ACK | flags, sizeof *header);

    mnl_attr_put_strz(&buffer->header, IFLA_IFNAME, names[rank]);
    return header;
}

static int read_bridge(const struct nlmsghdr *message, void *data)
{
    const struct ifinfomsg *header = mnl_nlmsg_get_payload(message);
    const struct nlattr *info = rtnetlink_find(message, sizeof *header, IFLA_LINKINFO);
    struct bridge *bridge = data;
    char kind[sizeof "bridge"];

    bridge->index = (uint32_t)header->ifi_index;
    bridge->is_bridge =
        rtnetlink_read(message, sizeof *header, IFLA_ADDRESS, bridge->mac, ETH_ALEN) &&
        rtnetlink_get(rtnetlink_find_nested(info, IFLA_INFO_KIND), kind, sizeof kind) &&
        memcmp(kind, "bridge", sizeof kind) == 0;
    bridge->works = (header->ifi_flags & IFF_LOWER_UP) != 0;
    return MNL_CB_OK;
}

/* Reads the bridge of RANK. Its index stays 0 if there is no such interface. */
static int get_bridge(struct export_interface *exports, enum offer_rank rank,
                      struct bridge *ret_bridge)
{
    union rtnetlink_buffer buffer;
    int errno_value;

    *ret_bridge = (struct bridge){0};
    begin_link(&buffer, RTM_GETLINK, 0, rank);
    errno_value = rtnetlink_ask(&exports->socket, &buffer, read_bridge, ret_bridge);
    return errno_value == ENODEV ? 0 : errno_value;
}

static int delete_bridge(struct export_interface *exports, enum offer_rank rank)
{
    union rtnetlink_buffer buffer;

    exports->indexes[rank] = 0;
    begin_link(&buffer, RTM_DELLINK, 0, rank);
    return rtnetlink_ask(&exports->socket, &buffer, NULL, NULL);
}

/* Creates the bridge of RANK, and pins its MAC address. Otherwise udev would replace that, a bridge
 * without ports would then lose its carrier for good, and FRR would ignore it. */
static int make_bridge(struct export_interface *exports, enum offer_rank rank,
                       struct bridge *ret_bridge)
{
    union rtnetlink_buffer buffer;
    struct ifinfomsg *header = begin_link(&buffer, RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, rank);
    struct nlattr *info = mnl_attr_nest_start(&buffer.header, IFLA_LINKINFO);
    int errno_value;

    header->ifi_flags = header->ifi_change = IFF_UP | IFF_NOARP;
    mnl_attr_put_strz(&buffer.header, IFLA_INFO_KIND, "bridge");
    mnl_attr_nest_end(&buffer.header, info);
    errno_value = rtnetlink_ask(&exports->socket, &buffer, NULL, NULL);
    errno_value = errno_value != 0 ? errno_value : get_bridge(exports, rank, ret_bridge);
    if (errno_value != 0) {
        return errno_value;
    }
    begin_link(&buffer, RTM_SETLINK, 0, rank);
    mnl_attr_put(&buffer.header, IFLA_ADDRESS, ETH_ALEN, ret_bridge->mac);
    return rtnetlink_ask(&exports->socket, &buffer, NULL, NULL);
}

int export_interface_repair(struct export_interface *exports, struct error *error)
{
    for (enum offer_rank rank = OFFER_STANDBY; rank <= OFFER_PREFERRED; rank++) {
        struct bridge bridge;
        int errno_value = get_bridge(exports, rank, &bridge);

        if (bridge.index != 0 && !bridge.is_bridge) {
            exports->indexes[rank] = 0;
            return error_set(error, ERROR_CONFLICT, "The interface %s is no bridge", names[rank]);
        }
        if (errno_value == 0 && bridge.index != 0 && !bridge.works) {
            errno_value = delete_bridge(exports, rank);
        }
        if (errno_value == 0 && !bridge.works) {
            errno_value = make_bridge(exports, rank, &bridge);
        }
        if (errno_value != 0) {
            return error_errno(error, ERROR_IO, errno_value, "Can't make the bridge %s",
                               names[rank]);
        }
        exports->indexes[rank] = bridge.index;
    }
    return ERROR_NONE;
}

int export_interface_remove(struct export_interface *exports, struct error *error)
{
    for (enum offer_rank rank = OFFER_STANDBY; rank <= OFFER_PREFERRED; rank++) {
        struct bridge bridge;
        int errno_value = get_bridge(exports, rank, &bridge);

        if (bridge.is_bridge) {
            errno_value = delete_bridge(exports, rank);
        }
        if (errno_value != 0) {
            return error_errno(error, ERROR_IO, errno_value, "Can't remove the bridge %s",
                               names[rank]);
        }
    }
    return ERROR_NONE;
}

/* -- Addresses ------------------------------------------------------------- */

bool export_interface_has(const struct nlmsghdr *message)
{
    uint32_t metric;

    return (message->nlmsg_type == RTM_NEWADDR || message->nlmsg_type == RTM_DELADDR) &&
           rtnetlink_read(message, sizeof(struct ifaddrmsg), IFA_RT_PRIORITY, &metric,
                          sizeof metric) &&
           metric == MARK;
}

struct listing {
    const struct export_interface *exports;
    struct buffer *all;
};

static int collect(const struct nlmsghdr *message, void *data)
{
    const struct listing *listing = data;
    const struct ifaddrmsg *header = mnl_nlmsg_get_payload(message);
    struct exported_address shown = {
        .subnet = {{.family = header->ifa_family == AF_INET ? 4 : 6}, header->ifa_prefixlen}};
    struct ip *address = &shown.subnet.address;

    for (enum offer_rank rank = OFFER_STANDBY; rank <= OFFER_PREFERRED; rank++) {
        if (header->ifa_index == listing->exports->indexes[rank] && export_interface_has(message) &&
            rtnetlink_read(message, sizeof *header, IFA_ADDRESS, address->bytes,
                           ip_size(address))) {
            shown.rank = rank;
            buffer_append(listing->all, &shown, sizeof shown);
        }
    }
    return MNL_CB_OK;
}

int export_interface_adopt(struct export_interface *exports, struct buffer *all)
{
    struct listing listing = {exports, all};
    union rtnetlink_buffer buffer;
    int errno_value = 0;

    for (enum offer_rank rank = OFFER_STANDBY; rank <= OFFER_PREFERRED; rank++) {
        struct bridge bridge;

        errno_value = get_bridge(exports, rank, &bridge);
        if (!bridge.is_bridge) {
            return errno_value;
        }
        exports->indexes[rank] = bridge.index;
    }
    for (unsigned n = 0; n == 0 || (n < RTNETLINK_DUMP_ATTEMPTS && errno_value == EINTR); n++) {
        rtnetlink_begin(&buffer, RTM_GETADDR, NLM_F_DUMP, sizeof(struct ifaddrmsg));
        errno_value = rtnetlink_ask(&exports->socket, &buffer, collect, &listing);
    }
    return errno_value;
}

/* Begins the request that adds or deletes SHOWN. A single IPv4 address is added as the peer of a
 * point-to-point address, so the kernel doesn't treat it as local. Other offers can't be peers: FRR
 * never withdraws an IPv6 peer, and BIRD reads a whole route from the local end (IFA_LOCAL). */
static void begin_change(const struct export_interface *exports, union rtnetlink_buffer *buffer,
                         uint16_t type, const struct exported_address *shown)
{
    const struct ip *address = &shown->subnet.address;
    uint16_t flags = type == RTM_NEWADDR ? NLM_F_CREATE | NLM_F_REPLACE : 0;
    struct ifaddrmsg *header = rtnetlink_begin(buffer, type, NLM_F_ACK | flags, sizeof *header);
    bool is_ipv4 = address->family == 4;

    header->ifa_family = is_ipv4 ? AF_INET : AF_INET6;
    header->ifa_prefixlen = (uint8_t)shown->subnet.prefix;
    header->ifa_scope = is_ipv4 ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE;
    header->ifa_index = exports->indexes[shown->rank];
    mnl_attr_put(&buffer->header, IFA_LOCAL, ip_size(address),
                 is_ipv4 && shown->subnet.prefix == 32 ? export_routes_source.bytes
                                                       : address->bytes);
    mnl_attr_put(&buffer->header, IFA_ADDRESS, ip_size(address), address->bytes);
}

/* An IPv6 address is deprecated, so that it isn't chosen as a source. */
int export_interface_put(struct export_interface *exports, const struct exported_address *shown,
                         unsigned lifetime_s)
{
    bool is_ipv4 = shown->subnet.address.family == 4;
    const struct ifa_cacheinfo times = {.ifa_prefered = is_ipv4 ? lifetime_s : 0,
                                        .ifa_valid = lifetime_s};
    union rtnetlink_buffer buffer;

    begin_change(exports, &buffer, RTM_NEWADDR, shown);
    mnl_attr_put(&buffer.header, IFA_CACHEINFO, sizeof times, &times);
    mnl_attr_put_u32(&buffer.header, IFA_FLAGS, is_ipv4 ? 0 : IFA_F_NODAD);
    mnl_attr_put_u32(&buffer.header, IFA_RT_PRIORITY, MARK);
    return rtnetlink_ask(&exports->socket, &buffer, NULL, NULL);
}

bool export_interface_disown(struct export_interface *exports, const struct exported_address *shown)
{
    return export_routes_disown(&exports->socket, exports->indexes[shown->rank], &shown->subnet);
}

void export_interface_take(struct export_interface *exports, const struct exported_address *shown)
{
    union rtnetlink_buffer buffer;

    begin_change(exports, &buffer, RTM_DELADDR, shown);
    (void)rtnetlink_ask(&exports->socket, &buffer, NULL, NULL);
    export_routes_forget(&exports->socket, exports->indexes[shown->rank], &shown->subnet);
}
