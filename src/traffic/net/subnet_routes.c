#include "traffic/net/subnet_routes.h"

#include "base/xalloc.h"
#include "traffic/net/rtnetlink.h"

#include <errno.h>

#define METRIC     4000027746U /* 27746 is "lb" in ASCII. */
#define LIFETIME_S 7

static int collect(const struct nlmsghdr *message, void *data)
{
    const struct rtmsg *header = mnl_nlmsg_get_payload(message);
    const int family = header->rtm_family == AF_INET ? 4 : 6;
    struct subnet_route route = {.subnet = {{.family = family}, header->rtm_dst_len}};
    const size_t ip_bytes = ip_size(&route.subnet.address);
    uint32_t metric = 0;

    if ((header->rtm_family != AF_INET && header->rtm_family != AF_INET6) ||
        header->rtm_table != RT_TABLE_MAIN || header->rtm_protocol != RTPROT_KERNEL) {
        return MNL_CB_OK;
    }
    rtnetlink_read(message, sizeof *header, RTA_DST, route.subnet.address.bytes, ip_bytes);
    rtnetlink_read(message, sizeof *header, RTA_OIF, &route.interface, sizeof route.interface);
    rtnetlink_read(message, sizeof *header, RTA_PRIORITY, &metric, sizeof metric);
    if (rtnetlink_read(message, sizeof *header, RTA_PREFSRC, route.source.bytes, ip_bytes)) {
        route.source.family = family;
    }
    if (metric == METRIC) {
        xbuffer_append(data, &route, sizeof route);
    }
    return MNL_CB_OK;
}

/* Appends the routes of FAMILY to ALL. Returns 0 or an errno. A router may have a million routes,
 * so the kernel is asked to send only those with the right protocol. */
static int dump(uint8_t family, struct buffer *all)
{
    union rtnetlink_buffer buffer;
    struct rtmsg *header = rtnetlink_begin(&buffer, RTM_GETROUTE, NLM_F_DUMP, sizeof *header);

    header->rtm_family = family;
    header->rtm_protocol = RTPROT_KERNEL;
    return rtnetlink_ask_filtered(&buffer, collect, all);
}

int subnet_routes_list(struct buffer *all, struct error *error)
{
    int errno_value = EINTR;

    for (unsigned n = 0; n < RTNETLINK_DUMP_ATTEMPTS && errno_value == EINTR; n++) {
        buffer_reset(all);
        errno_value = dump(AF_INET, all);
        errno_value = errno_value != 0 ? errno_value : dump(AF_INET6, all);
    }
    if (errno_value != 0) {
        return error_errno(error, errno_value == EINTR ? ERROR_UNAVAILABLE : ERROR_IO, errno_value,
                           "Cannot list the routes");
    }
    return ERROR_NONE;
}

/* The protocol is that of the route for an address with a prefix. So routing daemons and
 * systemd-networkd treat both alike. */
static void begin_change(union rtnetlink_buffer *buffer, uint16_t type, uint16_t flags,
                         const struct ip_subnet *subnet)
{
    struct rtmsg *header = rtnetlink_begin(buffer, type, NLM_F_ACK | flags, sizeof *header);

    header->rtm_family = subnet->address.family == 4 ? AF_INET : AF_INET6;
    header->rtm_dst_len = (uint8_t)subnet->prefix;
    header->rtm_table = RT_TABLE_MAIN;
    header->rtm_protocol = RTPROT_KERNEL;
    header->rtm_scope = RT_SCOPE_LINK;
    header->rtm_type = RTN_UNICAST;
    mnl_attr_put(&buffer->header, RTA_DST, ip_size(&subnet->address), subnet->address.bytes);
    mnl_attr_put_u32(&buffer->header, RTA_PRIORITY, METRIC);
}

/* With NLM_F_APPEND, a route that exists gives EEXIST and is renewed, without a notification. */
int subnet_routes_put(const struct subnet_route *route, bool replaces, struct error *error)
{
    union rtnetlink_buffer buffer;
    int errno_value;

    begin_change(&buffer, RTM_NEWROUTE, NLM_F_CREATE | (replaces ? NLM_F_REPLACE : NLM_F_APPEND),
                 &route->subnet);
    mnl_attr_put_u32(&buffer.header, RTA_OIF, (uint32_t)route->interface);
    if (route->source.family != 0) {
        mnl_attr_put(&buffer.header, RTA_PREFSRC, ip_size(&route->source), route->source.bytes);
    }
    if (route->subnet.address.family == 6) {
        mnl_attr_put_u32(&buffer.header, RTA_EXPIRES, LIFETIME_S);
    }
    errno_value = rtnetlink_ask(NULL, &buffer, NULL, NULL);
    return errno_value == 0 || errno_value == EEXIST
               ? ERROR_NONE
               : error_errno(error, ERROR_IO, errno_value, "Cannot add the route to %s",
                             IP_SUBNET_TEXT(&route->subnet));
}

int subnet_routes_remove(const struct ip_subnet *subnet, struct error *error)
{
    union rtnetlink_buffer buffer;
    int errno_value;

    begin_change(&buffer, RTM_DELROUTE, 0, subnet);
    errno_value = rtnetlink_ask(NULL, &buffer, NULL, NULL);
    return errno_value == 0 || errno_value == ESRCH
               ? ERROR_NONE
               : error_errno(error, ERROR_IO, errno_value, "Cannot remove the route to %s",
                             IP_SUBNET_TEXT(subnet));
}
