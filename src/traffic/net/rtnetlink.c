#include "traffic/net/rtnetlink.h"

#include <errno.h>
#include <string.h>

void *rtnetlink_begin(union rtnetlink_buffer *buffer, uint16_t type, uint16_t flags,
                      size_t header_size)
{
    struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);

    request->nlmsg_type = type;
    request->nlmsg_flags = NLM_F_REQUEST | flags;
    return mnl_nlmsg_put_extra_header(request, header_size);
}

int rtnetlink_ask(struct mnl_socket **socket, union rtnetlink_buffer *buffer, mnl_cb_t take,
                  void *data)
{
    struct mnl_socket *used =
        socket != NULL && *socket != NULL ? *socket : mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC);
    int result = used == NULL || mnl_socket_sendto(used, buffer, buffer->header.nlmsg_len) < 0
                     ? MNL_CB_ERROR
                     : MNL_CB_OK;
    bool is_refused = false;
    int errno_value;

    while (result == MNL_CB_OK) {
        ssize_t size = mnl_socket_recvfrom(used, buffer, sizeof *buffer);

        result = size < 0 ? MNL_CB_ERROR : mnl_cb_run(buffer, (size_t)size, 0, 0, take, data);
        is_refused = size > 0 && buffer->header.nlmsg_type == NLMSG_ERROR;
    }
    errno_value = result == MNL_CB_STOP ? 0 : errno;
    if (used != NULL && (socket == NULL || (errno_value != 0 && !is_refused))) {
        mnl_socket_close(used);
        used = NULL;
    }
    if (socket != NULL) {
        *socket = used;
    }
    return errno_value;
}

static bool set_option(struct mnl_socket *socket, int option, int value)
{
    return mnl_socket_setsockopt(socket, option, &value, sizeof value) == 0;
}

int rtnetlink_ask_filtered(union rtnetlink_buffer *buffer, mnl_cb_t take, void *data)
{
    struct mnl_socket *socket = mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC);
    const int errno_value = socket != NULL && set_option(socket, NETLINK_GET_STRICT_CHK, 1)
                                ? rtnetlink_ask(&socket, buffer, take, data)
                                : errno;

    rtnetlink_close(socket);
    return errno_value;
}

struct mnl_socket *rtnetlink_open(const int *groups, size_t n_groups)
{
    struct mnl_socket *socket = mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC | SOCK_NONBLOCK);
    bool is_open = socket != NULL && mnl_socket_bind(socket, 0, MNL_SOCKET_AUTOPID) == 0;

    for (size_t i = 0; is_open && i < n_groups; i++) {
        is_open = set_option(socket, NETLINK_ADD_MEMBERSHIP, groups[i]);
    }
    if (!is_open) {
        rtnetlink_close(socket);
        return NULL;
    }
    return socket;
}

void rtnetlink_close(struct mnl_socket *socket)
{
    if (socket != NULL) {
        mnl_socket_close(socket);
    }
}

static const struct nlattr *find_between(const void *first, const char *end, uint16_t type)
{
    for (const struct nlattr *at = first; mnl_attr_ok(at, (int)(end - (const char *)at));
         at = mnl_attr_next(at)) {
        if (mnl_attr_get_type(at) == type) {
            return at;
        }
    }
    return NULL;
}

const struct nlattr *rtnetlink_find(const struct nlmsghdr *message, size_t header_size,
                                    uint16_t type)
{
    return find_between(mnl_nlmsg_get_payload_offset(message, header_size),
                        mnl_nlmsg_get_payload_tail(message), type);
}

const struct nlattr *rtnetlink_find_nested(const struct nlattr *nest, uint16_t type)
{
    return nest == NULL ? NULL
                        : find_between(mnl_attr_get_payload(nest),
                                       (const char *)nest + mnl_attr_get_len(nest), type);
}

bool rtnetlink_get(const struct nlattr *attribute, void *out, size_t size)
{
    if (attribute == NULL || mnl_attr_get_payload_len(attribute) != size) {
        return false;
    }
    memcpy(out, mnl_attr_get_payload(attribute), size);
    return true;
}

bool rtnetlink_read(const struct nlmsghdr *message, size_t header_size, uint16_t type, void *out,
                    size_t size)
{
    return rtnetlink_get(rtnetlink_find(message, header_size, type), out, size);
}
