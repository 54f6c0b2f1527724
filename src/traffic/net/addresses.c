#include "traffic/net/addresses.h"

#include "base/xalloc.h"
#include "traffic/net/rtnetlink.h"

#include <errno.h>

/* The metric that marks a floating address: "lb" in ASCII. Without a route it has no effect. */
#define MARK 27746

static bool parse(const struct nlmsghdr *message, struct placed_address *ret_address)
{
    const struct ifaddrmsg *header = mnl_nlmsg_get_payload(message);
    uint32_t metric = 0;
    struct ip ip;

    if ((message->nlmsg_type != RTM_NEWADDR && message->nlmsg_type != RTM_DELADDR) ||
        (header->ifa_family != AF_INET && header->ifa_family != AF_INET6)) {
        return false;
    }
    ip = (struct ip){.family = header->ifa_family == AF_INET ? 4 : 6};
    rtnetlink_read(message, sizeof *header, IFA_ADDRESS, ip.bytes, ip_size(&ip));
    rtnetlink_read(message, sizeof *header, IFA_RT_PRIORITY, &metric, sizeof metric);
    *ret_address = (struct placed_address){ip, (int)header->ifa_index};
    return metric == MARK && header->ifa_prefixlen == 8 * ip_size(&ip) &&
           (header->ifa_flags & IFA_F_PERMANENT) == 0;
}

bool addresses_is_floating(const struct nlmsghdr *message)
{
    struct placed_address address;

    return parse(message, &address);
}

static int collect(const struct nlmsghdr *message, void *data)
{
    struct placed_address address;

    if (parse(message, &address)) {
        xbuffer_append(data, &address, sizeof address);
    }
    return MNL_CB_OK;
}

int addresses_list(struct buffer *all, struct error *error)
{
    union rtnetlink_buffer buffer;
    int errno_value = EINTR;

    for (unsigned n = 0; n < RTNETLINK_DUMP_ATTEMPTS && errno_value == EINTR; n++) {
        buffer_reset(all);
        rtnetlink_begin(&buffer, RTM_GETADDR, NLM_F_DUMP, sizeof(struct ifaddrmsg));
        errno_value = rtnetlink_ask(NULL, &buffer, collect, all);
    }
    if (errno_value != 0) {
        return error_errno(error, errno_value == EINTR ? ERROR_UNAVAILABLE : ERROR_IO, errno_value,
                           "Cannot list the floating addresses");
    }
    return ERROR_NONE;
}

static void begin_change(union rtnetlink_buffer *buffer, uint16_t type, uint16_t flags,
                         const struct placed_address *address)
{
    const struct ip *ip = &address->ip;
    struct ifaddrmsg *header = rtnetlink_begin(buffer, type, NLM_F_ACK | flags, sizeof *header);

    header->ifa_family = ip->family == 4 ? AF_INET : AF_INET6;
    header->ifa_prefixlen = (uint8_t)(8 * ip_size(ip));
    header->ifa_index = (uint32_t)address->interface;
    /* Without IFA_ADDRESS, a deletion could hit the same IPv4 address with another prefix. */
    mnl_attr_put(&buffer->header, IFA_LOCAL, ip_size(ip), ip->bytes);
    mnl_attr_put(&buffer->header, IFA_ADDRESS, ip_size(ip), ip->bytes);
}

static int put(const struct placed_address *address, uint16_t flags, unsigned lifetime_s)
{
    bool is_ipv4 = address->ip.family == 4;
    const struct ifa_cacheinfo times = {.ifa_prefered = is_ipv4 ? lifetime_s : 0,
                                        .ifa_valid = lifetime_s};
    union rtnetlink_buffer buffer;

    begin_change(&buffer, RTM_NEWADDR, NLM_F_CREATE | flags, address);
    mnl_attr_put(&buffer.header, IFA_CACHEINFO, sizeof times, &times);
    mnl_attr_put_u32(&buffer.header, IFA_FLAGS, IFA_F_NOPREFIXROUTE | (is_ipv4 ? 0 : IFA_F_NODAD));
    mnl_attr_put_u32(&buffer.header, IFA_RT_PRIORITY, MARK);
    return rtnetlink_ask(NULL, &buffer, NULL, NULL);
}

int addresses_add(const struct placed_address *address, unsigned lifetime_s, struct error *error)
{
    int errno_value = put(address, NLM_F_EXCL, lifetime_s);

    return errno_value == 0 ? ERROR_NONE
                            : error_errno(error, errno_value == EEXIST ? ERROR_CONFLICT : ERROR_IO,
                                          errno_value, "Cannot add it to the interface");
}

int addresses_renew(const struct placed_address *address, unsigned lifetime_s, struct error *error)
{
    int errno_value = put(address, NLM_F_REPLACE, lifetime_s);

    return errno_value == 0
               ? ERROR_NONE
               : error_errno(error, ERROR_IO, errno_value, "Cannot renew a floating address");
}

int addresses_remove(const struct placed_address *address, struct error *error)
{
    union rtnetlink_buffer buffer;
    int errno_value;

    begin_change(&buffer, RTM_DELADDR, 0, address);
    errno_value = rtnetlink_ask(NULL, &buffer, NULL, NULL);
    return errno_value == 0 || errno_value == EADDRNOTAVAIL
               ? ERROR_NONE
               : error_errno(error, ERROR_IO, errno_value, "Cannot remove a floating address");
}
