#include "traffic/dataplane/flows/flow_batch.h"

#include "traffic/dataplane/flows/flow_hints.h"
#include "traffic/dataplane/flows/flow_message.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdalign.h>
#include <sys/param.h>
#include <sys/socket.h>

/* The requests in one system call. Their answers must fit the socket's default receive buffer. */
#define BATCH_MAX 24

#define ANSWER_SIZE 1024

/* A packet may make the clashing flow again between its deletion and the insertion. */
#define INSERT_TRIES 4

struct flow flow_batch_get_reply(const struct flow *flow)
{
    return (struct flow){.protocol = flow->protocol,
                         .client = flow->target,
                         .client_port = flow->target_port,
                         .address = flow->source,
                         .port = flow->source_port};
}

static void put_untranslated_reply(struct nlmsghdr *message, const struct flow *flow)
{
    const struct flow reply = {.protocol = flow->protocol,
                               .client = flow->address,
                               .client_port = flow->port,
                               .address = flow->client,
                               .port = flow->client_port};

    flow_message_put_tuple(message, CTA_TUPLE_REPLY, &reply);
}

static void put_closed_flow(struct nlmsghdr *message, const struct flow *flow)
{
    put_untranslated_reply(message, flow);
    mnl_attr_put_u32(message, CTA_STATUS, htonl(IPS_CONFIRMED | IPS_SEEN_REPLY));
    flow_message_put_loose(message, TCP_CONNTRACK_CLOSE);
    flow_message_put_label(message, RESETS_PROVOKED_LABEL, true);
}

/* A TCP flow is inserted as established and answered, even if it is half-open: another node may see
 * the rest of the handshake, and the kernel would then find all later segments invalid. */
static void put_new_flow(struct nlmsghdr *message, const struct flow *flow)
{
    const bool is_tcp = flow->protocol == IPPROTO_TCP;
    const uint32_t status = IPS_CONFIRMED | (is_tcp || !flow->is_unanswered ? IPS_SEEN_REPLY : 0U) |
                            (flow->is_assured ? IPS_ASSURED : 0U);

    put_untranslated_reply(message, flow);
    flow_message_put_nat(message, CTA_NAT_DST, &flow->target, flow->target_port);
    flow_message_put_nat(message, CTA_NAT_SRC, &flow->source, flow->source_port);
    mnl_attr_put_u32(message, CTA_STATUS, htonl(status));
    mnl_attr_put_u32(message, CTA_MARK, htonl(flow->mark));
    if (is_tcp) {
        flow_message_put_loose(message, MAX(flow->tcp_state, TCP_CONNTRACK_ESTABLISHED));
    }
}

static struct nlmsghdr *write_request(void *out, const struct flow_operation *operation)
{
    const struct flow *flow = &operation->flow;
    const bool creates =
        flow_operation_inserts(operation) || operation->action == FLOW_INSERT_CLOSED;
    const unsigned type = operation->action == FLOW_LOOK_UP  ? IPCTNL_MSG_CT_GET
                          : operation->action == FLOW_DELETE ? IPCTNL_MSG_CT_DELETE
                                                             : IPCTNL_MSG_CT_NEW;
    struct nlmsghdr *message = nfnetlink_begin(out, NFNL_SUBSYS_CTNETLINK, type,
                                               flow->address.family == 4 ? AF_INET : AF_INET6,
                                               creates ? NLM_F_CREATE | NLM_F_EXCL : 0);

    flow_message_put_tuple(message, CTA_TUPLE_ORIG, flow);
    if (creates || operation->action == FLOW_SET_TIMEOUT) {
        mnl_attr_put_u32(message, CTA_TIMEOUT, htonl(flow->left_s));
    }
    if (flow_operation_inserts(operation)) {
        put_new_flow(message, flow);
    } else if (operation->action == FLOW_INSERT_CLOSED) {
        put_closed_flow(message, flow);
    } else if (operation->action == FLOW_LOOSEN) {
        flow_message_put_loose(message, 0);
    } else if (operation->action == FLOW_UNLABEL) {
        flow_message_put_label(message, FLOW_HINTS_YOUNG_LABEL, false);
    }
    return message;
}

static int take_answer(const struct nlmsghdr *message, struct flow_operation *operation,
                       struct error *error)
{
    const struct nlmsgerr *failure = mnl_nlmsg_get_payload(message);

    if (message->nlmsg_type != NLMSG_ERROR) {
        return flow_message_parse(message, &operation->flow, error);
    }
    if (failure->error == -EPERM) {
        return error_set(error, ERROR_FORBIDDEN, "netfilter: the process lacks CAP_NET_ADMIN");
    }
    operation->result = failure->error == -ENOENT   ? FLOW_MISSING
                        : failure->error == -EEXIST ? FLOW_CLASHES
                                                    : FLOW_REFUSED;
    return ERROR_NONE;
}

/* Sends at most BATCH_MAX requests. The kernel runs them during the call, and queues one answer for
 * each failure and for each flow that a lookup has found. */
static int exchange(struct mnl_socket *socket, struct flow_operation *operations,
                    size_t n_operations, struct error *error)
{
    alignas(struct nlmsghdr) char batch[BATCH_MAX * NFNETLINK_REQUEST_SIZE] = {0};
    alignas(struct nlmsghdr) char answers[BATCH_MAX][ANSWER_SIZE];
    struct iovec vectors[BATCH_MAX];
    struct mmsghdr headers[BATCH_MAX];
    size_t size = 0;
    int n_answers;

    for (size_t i = 0; i < n_operations; i++) {
        struct nlmsghdr *message = write_request(batch + size, &operations[i]);

        message->nlmsg_seq = (uint32_t)i;
        size += message->nlmsg_len;
        operations[i].result = FLOW_DONE;
        vectors[i] = (struct iovec){answers[i], ANSWER_SIZE};
        headers[i] = (struct mmsghdr){.msg_hdr = {.msg_iov = &vectors[i], .msg_iovlen = 1}};
    }
    if (mnl_socket_sendto(socket, batch, size) < 0) {
        return error_errno(error, ERROR_IO, errno, "netfilter");
    }
    n_answers =
        recvmmsg(mnl_socket_get_fd(socket), headers, (unsigned)n_operations, MSG_DONTWAIT, NULL);
    if (n_answers < 0 && errno != EAGAIN) {
        return error_errno(error, ERROR_IO, errno, "netfilter");
    }
    for (int i = 0; i < n_answers; i++) {
        const struct nlmsghdr *message = (const void *)answers[i];

        if (!mnl_nlmsg_ok(message, (int)headers[i].msg_len) || message->nlmsg_seq >= n_operations) {
            return error_set(error, ERROR_IO, "netfilter: an answer about a flow is malformed");
        }
        if (take_answer(message, &operations[message->nlmsg_seq], error) != ERROR_NONE) {
            return (int)error->code;
        }
    }
    return ERROR_NONE;
}

static bool is_same_flow(const struct flow *a, const struct flow *b)
{
    return a->is_translated && a->client_port == b->client_port && a->port == b->port &&
           a->target_port == b->target_port && a->source_port == b->source_port &&
           ip_compare(&a->client, &b->client) == 0 && ip_compare(&a->address, &b->address) == 0 &&
           ip_compare(&a->target, &b->target) == 0 && ip_compare(&a->source, &b->source) == 0;
}

/* Deals with the flows that have the tuples of OPERATION, and tries it again. If one of them stays,
 * sets *RET_IS_FINAL. */
static int resolve_clash(struct mnl_socket *socket, struct flow_operation *operation,
                         bool *ret_is_final, struct error *error)
{
    const bool replaces = operation->action == FLOW_REPLACE;
    struct flow_operation steps[3] = {{.flow = operation->flow},
                                      {.flow = flow_batch_get_reply(&operation->flow)}};
    int code = exchange(socket, steps, 2, error);

    for (size_t i = 0; i < 2 && code == ERROR_NONE; i++) {
        const struct flow *other = &steps[i].flow;
        const bool is_same = is_same_flow(other, &operation->flow);
        /* Another node has seen the rest of the handshake, so the kernel would find segments invalid. */
        const bool is_outdated = is_same && other->is_opening && !operation->flow.is_opening;

        if (steps[i].result == FLOW_DONE && is_same && other->is_open && !is_outdated) {
            *ret_is_final = true;
            operation->result = FLOW_DONE;
            steps[i].action = FLOW_LOOSEN;
            return other->protocol == IPPROTO_TCP ? exchange(socket, &steps[i], 1, error)
                                                  : ERROR_NONE;
        }
        if (steps[i].result == FLOW_DONE && !replaces && !is_outdated && other->is_translated &&
            (other->is_open || is_same)) {
            *ret_is_final = true;
            return ERROR_NONE;
        }
        steps[i].action = steps[i].result == FLOW_DONE ? FLOW_DELETE : FLOW_LOOK_UP;
    }
    steps[2] = *operation;
    code = code != ERROR_NONE ? code : exchange(socket, steps, 3, error);
    operation->result = steps[2].result;
    return code;
}

int flow_batch_run(struct mnl_socket *socket, struct flow_operation *operations,
                   size_t n_operations, struct error *error)
{
    int code = ERROR_NONE;

    for (size_t first = 0; first < n_operations && code == ERROR_NONE; first += BATCH_MAX) {
        const size_t end = MIN(first + BATCH_MAX, n_operations);

        code = exchange(socket, &operations[first], end - first, error);
        for (size_t i = first; i < end && code == ERROR_NONE; i++) {
            bool is_final = false;

            for (int n = 0;
                 n < INSERT_TRIES && code == ERROR_NONE && !is_final &&
                 flow_operation_inserts(&operations[i]) && operations[i].result == FLOW_CLASHES;
                 n++) {
                code = resolve_clash(socket, &operations[i], &is_final, error);
            }
        }
    }
    return code;
}
