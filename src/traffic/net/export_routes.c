/* The host routes that this file adds are in the table `local`, which routing daemons ignore. */
#include "traffic/net/export_routes.h"

#include "traffic/net/rtnetlink.h"

#include <errno.h>

/* The added routes' metric. A backend's local route overrides them; the offer's route doesn't. */
#define METRIC 27746

/* The lifetime of an added IPv6 route. It is longer than that of any offered address. */
#define LIFETIME_S 8

const struct ip export_routes_source = {4, {169, 254, 76, 1}};

struct request {
    struct mnl_socket **socket;
    uint32_t index;
    union rtnetlink_buffer buffer;
};

static void put_address(struct request *request, uint16_t type, const struct ip *ip)
{
    mnl_attr_put(&request->buffer.header, type, ip_size(ip), ip->bytes);
}

/* Begins a request to add or delete the route to TO in the table `local`. With NLM_F_APPEND, adding
 * a route that exists gives EEXIST, and causes no notification. */
static struct rtmsg *begin(struct request *request, uint16_t type, const struct ip_subnet *to)
{
    uint16_t flags = type == RTM_NEWROUTE ? NLM_F_CREATE | NLM_F_APPEND : 0;
    struct rtmsg *route = rtnetlink_begin(&request->buffer, type, NLM_F_ACK | flags, sizeof *route);
    const struct ip first = ip_subnet_first(to);

    route->rtm_family = first.family == 4 ? AF_INET : AF_INET6;
    route->rtm_dst_len = (uint8_t)to->prefix;
    route->rtm_table = RT_TABLE_LOCAL;
    route->rtm_protocol = RTPROT_STATIC;
    put_address(request, RTA_DST, &first);
    mnl_attr_put_u32(&request->buffer.header, RTA_OIF, request->index);
    return route;
}

/* Sends the request. True: it has succeeded, or the route existed already. */
static bool finish(struct request *request)
{
    int errno_value = rtnetlink_ask(request->socket, &request->buffer, NULL, NULL);

    return errno_value == 0 || errno_value == EEXIST;
}

static bool delete_kernel_route(struct request *request, struct ip address)
{
    const struct ip_subnet host = ip_host_subnet(&address);
    struct rtmsg *route = begin(request, RTM_DELROUTE, &host);

    route->rtm_protocol = RTPROT_KERNEL;
    route->rtm_scope = RT_SCOPE_NOWHERE;
    return finish(request);
}

/* Makes export_routes_source local, by a route that lasts while the bridge has an IPv4 address. As
 * a side effect, the kernel no longer drops a packet just because its source is on the bridge. */
static bool add_source(struct request *request)
{
    const struct ip_subnet host = {export_routes_source, 32};
    struct rtmsg *route = begin(request, RTM_NEWROUTE, &host);

    route->rtm_type = RTN_LOCAL;
    route->rtm_scope = RT_SCOPE_HOST;
    mnl_attr_put_u32(&request->buffer.header, RTA_PRIORITY, METRIC);
    return finish(request);
}

/* Adds the route to OFFERED that gives this node's own clients the source address SOURCE, or for
 * NULL deletes it. Without it, the kernel would choose the offered address as their source. For
 * IPv6 a host route suffices. It expires unless renewed.
 *
 * The IPv4 route covers all of OFFERED, and lasts until the bridge has no IPv4 address. In the
 * table `local` it would override narrower routes once any `ip rule` exists, so it is in `main`.
 * Routing daemons mistake it for the kernel's own route of OFFERED, and don't import it. */
static bool set_own_route(struct request *request, const struct ip_subnet *offered,
                          const struct ip *source)
{
    const struct ip_subnet host = {offered->address, 128};
    bool is_ipv4 = offered->address.family == 4;
    struct rtmsg *route =
        begin(request, source != NULL ? RTM_NEWROUTE : RTM_DELROUTE, is_ipv4 ? offered : &host);

    route->rtm_type = RTN_UNICAST;
    if (is_ipv4) {
        route->rtm_table = RT_TABLE_MAIN;
        route->rtm_protocol = RTPROT_KERNEL;
        route->rtm_scope = RT_SCOPE_LINK;
    }
    mnl_attr_put_u32(&request->buffer.header, RTA_PRIORITY, METRIC);
    if (source != NULL) {
        put_address(request, RTA_PREFSRC, source);
    }
    if (source != NULL && !is_ipv4) {
        mnl_attr_put_u32(&request->buffer.header, RTA_EXPIRES, LIFETIME_S);
    }
    return finish(request);
}

/* The result of a route lookup for a packet that the node itself sends. */
struct way {
    struct ip source; /* Its family is 0 if there is none. */
    bool is_local;
};

static int read_way(const struct nlmsghdr *message, void *data)
{
    const struct rtmsg *route = mnl_nlmsg_get_payload(message);
    struct way *way = data;

    way->is_local = route->rtm_type == RTN_LOCAL;
    if (rtnetlink_read(message, sizeof *route, RTA_PREFSRC, way->source.bytes, 16)) {
        way->source.family = 6;
    }
    return MNL_CB_OK;
}

static struct way find_way(struct request *request, const struct ip *to)
{
    struct rtmsg *route = rtnetlink_begin(&request->buffer, RTM_GETROUTE, NLM_F_ACK, sizeof *route);
    struct way way = {0};

    route->rtm_family = AF_INET6;
    route->rtm_dst_len = 128;
    put_address(request, RTA_DST, to);
    (void)rtnetlink_ask(request->socket, &request->buffer, read_way, &way);
    return way;
}

/* Returns the source address that the kernel chooses for the IPv6 default route. Without a default
 * route it chooses none, so this adds a dummy route into RFC 6666's discard prefix, and returns the
 * source for that. The dummy route is deleted with the bridge. */
static struct ip choose_source(struct request *request)
{
    static const struct ip far = {6, {0x20, 0}};
    static const struct ip_subnet discard = {{6, {0x01, 0}}, 128};
    struct ip source = find_way(request, &far).source;

    if (source.family == 0) {
        begin(request, RTM_NEWROUTE, &discard)->rtm_type = RTN_UNICAST;
        source = finish(request) ? find_way(request, &discard.address).source : source;
    }
    return source;
}

/* Replaces the kernel's local route for OFFERED by an ordinary one. True: there was a local route.
 * Adding doesn't update an existing route, so one with an outdated source is deleted first, unless
 * the address is still local because a backend of direct return on this node has it. */
static bool disown_ipv6(struct request *request, const struct ip_subnet *offered)
{
    const struct ip wanted = choose_source(request);
    struct way found;
    bool was_local;

    if (wanted.family == 0 || !set_own_route(request, offered, &wanted)) {
        return false;
    }
    was_local = delete_kernel_route(request, offered->address);
    found = find_way(request, &offered->address);
    if (!found.is_local && ip_compare(&found.source, &wanted) != 0) {
        (void)set_own_route(request, offered, NULL);
        (void)set_own_route(request, offered, &wanted);
    }
    return was_local;
}

static bool is_peer(const struct ip_subnet *offered)
{
    return offered->address.family == 4 && offered->prefix == 32;
}

bool export_routes_disown(struct mnl_socket **socket, uint32_t index,
                          const struct ip_subnet *offered)
{
    struct request request;
    bool was_local;

    if (is_peer(offered)) {
        return false;
    }
    request.socket = socket;
    request.index = index;
    if (offered->address.family == 6) {
        was_local = disown_ipv6(&request, offered);
    } else {
        was_local = add_source(&request) &&
                    set_own_route(&request, offered, &export_routes_source) &&
                    delete_kernel_route(&request, offered->address);
    }
    /* The kernel also adds anycast and broadcast routes for a subnet's first and last address. */
    if (offered->prefix < 8 * ip_size(&offered->address)) {
        (void)delete_kernel_route(&request, ip_subnet_first(offered));
        (void)delete_kernel_route(&request, ip_subnet_last(offered));
    }
    return was_local;
}

void export_routes_forget(struct mnl_socket **socket, uint32_t index,
                          const struct ip_subnet *offered)
{
    struct request request;

    request.socket = socket;
    request.index = index;
    if (!is_peer(offered)) {
        (void)set_own_route(&request, offered, NULL);
    }
}
