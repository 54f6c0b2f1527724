#include "traffic/dataplane/netlink/nfnetlink.h"

#include <arpa/inet.h>
#include <errno.h>
#include <limits.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdalign.h>
#include <string.h>

/* The most that the kernel puts into one datagram of a dump. */
#define RECEIVE_SIZE 32768

/* The dump of a set that keeps growing may never end. The kernel sends a message of less than
 * SHORT_SIZE bytes only when it reaches the set's current end. So the reader stops after SHORT_MAX
 * such messages, which is enough for the complete dump of a set that doesn't change. */
#define SHORT_SIZE 2048
#define SHORT_MAX  2

/* A batch of this size fits the default send buffer of a socket. */
#define SMALL_BATCH_SIZE 65536

static int set_error(int errno_value, struct error *error)
{
    switch (errno_value) {
    case EPERM:
        return error_set(error, ERROR_FORBIDDEN, "netfilter: the process lacks CAP_NET_ADMIN");
    case ENOENT:
        return error_errno(error, ERROR_NOT_FOUND, errno_value, "netfilter");
    case EEXIST:
    case EBUSY:
        return error_errno(error, ERROR_CONFLICT, errno_value, "netfilter");
    case ENFILE:
        return error_set(error, ERROR_IO, "netfilter: a set is full");
    default:
        return error_errno(error, ERROR_IO, errno_value, "netfilter");
    }
}

int nfnetlink_open(struct mnl_socket **ret_socket, struct error *error)
{
    struct mnl_socket *socket = mnl_socket_open2(NETLINK_NETFILTER, SOCK_CLOEXEC);
    int on = 1;

    /* With NETLINK_CAP_ACK an error doesn't repeat its request, and so fits the buffer. */
    if (socket == NULL || mnl_socket_bind(socket, 0, MNL_SOCKET_AUTOPID) != 0 ||
        mnl_socket_setsockopt(socket, NETLINK_CAP_ACK, &on, sizeof(on)) != 0) {
        int code = error_errno(error, ERROR_IO, errno, "Can't open a netlink socket to netfilter");

        nfnetlink_close(socket);
        return code;
    }
    *ret_socket = socket;
    return ERROR_NONE;
}

void nfnetlink_close(struct mnl_socket *socket)
{
    if (socket != NULL) {
        mnl_socket_close(socket);
    }
}

struct nlmsghdr *nfnetlink_begin(void *out, unsigned subsystem, unsigned type, uint8_t family,
                                 uint16_t flags)
{
    struct nlmsghdr *message = mnl_nlmsg_put_header(out);
    struct nfgenmsg *header = mnl_nlmsg_put_extra_header(message, sizeof(*header));

    message->nlmsg_type = (uint16_t)(subsystem << 8 | type);
    message->nlmsg_flags = NLM_F_REQUEST | flags;
    header->nfgen_family = family;
    header->version = NFNETLINK_V0;
    return message;
}

static int get_result(const struct nlmsghdr *message)
{
    int result = 0;

    if (mnl_nlmsg_get_payload_len(message) >= sizeof(result)) {
        memcpy(&result, mnl_nlmsg_get_payload(message), sizeof(result));
    }
    return -result;
}

struct response {
    void (*on_message)(void *data, const struct nlmsghdr *message);
    void *data;
    const bool *is_enough;          /* NULL: the response is read to its end. */
    const atomic_bool *is_canceled; /* May be NULL. */
    bool has_ended;
};

/* Sends REQUEST and reads the response. It doesn't use mnl_cb_run(), which abandons a dump whenever
 * any nftables table changes. */
static int exchange(struct mnl_socket *socket, const struct nlmsghdr *request,
                    struct response *response, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[RECEIVE_SIZE];
    unsigned n_short = 0;

    if (mnl_socket_sendto(socket, request, request->nlmsg_len) < 0) {
        return set_error(errno, error);
    }
    while (response->is_enough == NULL || (!*response->is_enough && n_short < SHORT_MAX)) {
        int size = (int)mnl_socket_recvfrom(socket, buffer, sizeof(buffer));

        if (size < 0 && errno != EINTR) {
            return set_error(errno, error);
        }
        if (response->is_canceled != NULL && atomic_load(response->is_canceled)) {
            return error_set(error, ERROR_CANCELED, "netfilter: the request was canceled");
        }
        for (const struct nlmsghdr *message = (const void *)buffer; mnl_nlmsg_ok(message, size);
             message = mnl_nlmsg_next(message, &size)) {
            if (message->nlmsg_type == NLMSG_ERROR || message->nlmsg_type == NLMSG_DONE) {
                response->has_ended = true;
                return get_result(message) == 0 ? ERROR_NONE
                                                : set_error(get_result(message), error);
            }
            n_short += message->nlmsg_len < SHORT_SIZE;
            if (response->on_message != NULL) {
                response->on_message(response->data, message);
            }
        }
    }
    return ERROR_NONE;
}

int nfnetlink_request(struct mnl_socket *socket, const struct nlmsghdr *request,
                      void (*on_message)(void *data, const struct nlmsghdr *message), void *data,
                      struct error *error)
{
    return nfnetlink_request_until(socket, request, on_message, data, NULL, error);
}

int nfnetlink_request_until(struct mnl_socket *socket, const struct nlmsghdr *request,
                            void (*on_message)(void *data, const struct nlmsghdr *message),
                            void *data, const atomic_bool *is_canceled, struct error *error)
{
    struct response response = {.on_message = on_message, .data = data, .is_canceled = is_canceled};

    return exchange(socket, request, &response, error);
}

int nfnetlink_dump_set(struct mnl_socket **socket, const struct nlmsghdr *request,
                       void (*on_message)(void *data, const struct nlmsghdr *message), void *data,
                       const bool *is_enough, struct error *error)
{
    struct response response = {.on_message = on_message, .data = data, .is_enough = is_enough};
    int rv = exchange(*socket, request, &response, error);

    if (rv != ERROR_NONE || response.has_ended) {
        return rv;
    }
    /* Closing the socket is the only way to cancel a dump. */
    nfnetlink_close(*socket);
    *socket = NULL;
    return nfnetlink_open(socket, error);
}

/* Enlarges the send buffer for a batch of SIZE bytes. A user namespace allows only SO_SNDBUF. */
static int make_room(int fd, size_t size)
{
    int room = size > INT_MAX / 2 ? INT_MAX / 2 : (int)size;

    if (size <= SMALL_BATCH_SIZE ||
        setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &room, sizeof(room)) == 0) {
        return 0;
    }
    return setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &room, sizeof(room));
}

/* The message that begins or ends a batch. */
struct mark {
    struct nlmsghdr header;
    struct nfgenmsg payload;
};

static struct mark make_mark(uint16_t type)
{
    return (struct mark){
        {.nlmsg_len = sizeof(struct mark), .nlmsg_type = type, .nlmsg_flags = NLM_F_REQUEST},
        {.version = NFNETLINK_V0, .res_id = htons(NFNL_SUBSYS_NFTABLES)}};
}

int nfnetlink_send_batch(struct mnl_socket *socket, void *batch, size_t size, struct error *error)
{
    struct mark begin = make_mark(NFNL_MSG_BATCH_BEGIN);
    struct mark end = make_mark(NFNL_MSG_BATCH_END);
    struct iovec parts[] = {{&begin, sizeof begin}, {batch, size}, {&end, sizeof end}};
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
    int fd = mnl_socket_get_fd(socket);
    int first = 0;

    if (make_room(fd, sizeof begin + size + sizeof end) != 0 ||
        sendmsg(fd, &(struct msghdr){.msg_iov = parts, .msg_iovlen = 3}, 0) < 0) {
        return set_error(errno, error);
    }
    /* The kernel has run the batch during the send, and has queued a message for each error. If
     * there were too many errors, ENOBUFS comes before those messages. */
    for (;;) {
        if (recv(fd, buffer, sizeof(buffer), MSG_DONTWAIT) >= 0) {
            first = first != 0 ? first : get_result((const void *)buffer);
        } else if (errno == EAGAIN) {
            return first == 0 ? ERROR_NONE : set_error(first, error);
        } else if (errno != ENOBUFS) {
            return set_error(errno, error);
        }
    }
}

static void read_generation(void *data, const struct nlmsghdr *message)
{
    const struct nlattr *id = nfnetlink_find(message, NFTA_GEN_ID);

    if (id != NULL) {
        *(uint32_t *)data = ntohl(mnl_attr_get_u32(id));
    }
}

int nfnetlink_get_generation(struct mnl_socket *socket, uint32_t *ret_generation,
                             struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
    const struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, NFT_MSG_GETGEN, AF_UNSPEC, NLM_F_ACK);

    return nfnetlink_request(socket, request, read_generation, ret_generation, error);
}

uint8_t nfnetlink_get_family(const struct nlmsghdr *message)
{
    const struct nfgenmsg *header = mnl_nlmsg_get_payload(message);

    return header->nfgen_family;
}

static const struct nlattr *before(const struct nlattr *attribute, const char *end)
{
    return mnl_attr_ok(attribute, (int)(end - (const char *)attribute)) ? attribute : NULL;
}

const struct nlattr *nfnetlink_find(const struct nlmsghdr *message, uint16_t type)
{
    const char *end = mnl_nlmsg_get_payload_tail(message);
    const struct nlattr *attribute =
        before(mnl_nlmsg_get_payload_offset(message, sizeof(struct nfgenmsg)), end);

    while (attribute != NULL && mnl_attr_get_type(attribute) != type) {
        attribute = before(mnl_attr_next(attribute), end);
    }
    return attribute;
}

const struct nlattr *nfnetlink_next(const struct nlattr *nest, const struct nlattr *previous)
{
    if (nest == NULL) {
        return NULL;
    }
    return before(previous == NULL ? mnl_attr_get_payload(nest) : mnl_attr_next(previous),
                  (const char *)nest + mnl_attr_get_len(nest));
}

const struct nlattr *nfnetlink_find_nested(const struct nlattr *nest, uint16_t type)
{
    const struct nlattr *attribute = nfnetlink_next(nest, NULL);

    while (attribute != NULL && mnl_attr_get_type(attribute) != type) {
        attribute = nfnetlink_next(nest, attribute);
    }
    return attribute;
}

bool nfnetlink_is_u32(const struct nlattr *attribute, uint32_t number)
{
    return attribute != NULL && mnl_attr_get_payload_len(attribute) == sizeof(number) &&
           ntohl(mnl_attr_get_u32(attribute)) == number;
}

bool nfnetlink_is_text(const struct nlattr *attribute, const char *text)
{
    size_t size = strlen(text) + 1;

    return attribute != NULL && mnl_attr_get_payload_len(attribute) >= size &&
           memcmp(mnl_attr_get_payload(attribute), text, size) == 0;
}
