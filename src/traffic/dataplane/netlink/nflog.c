#include "traffic/dataplane/netlink/nflog.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_log.h>
#include <stdalign.h>

#define HEADERS_SIZE 120 /* The IP and TCP headers, with their options. */

/* The kernel collects packets for one message, for at most 50 ms. */
#define DELAY_CS     5
#define MESSAGE_SIZE 16384
#define MESSAGES_MAX 64 /* The most messages that one nflog_receive() reads. */
#define SOCKET_SIZE  (1 << 20)

int nflog_listen(uint16_t group, struct mnl_socket **ret_socket, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
    struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_ULOG, NFULNL_MSG_CONFIG, AF_UNSPEC, NLM_F_ACK);
    const struct nfulnl_msg_config_cmd command = {NFULNL_CFG_CMD_BIND};
    const struct nfulnl_msg_config_mode mode = {.copy_range = htonl(HEADERS_SIZE),
                                                .copy_mode = NFULNL_COPY_PACKET};
    const int size = SOCKET_SIZE;
    struct mnl_socket *socket;
    int rv = nfnetlink_open(&socket, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    /* Errors are ignored: a smaller buffer only loses packets sooner, and the loss is reported. */
    if (setsockopt(mnl_socket_get_fd(socket), SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof size) !=
        0) {
        (void)setsockopt(mnl_socket_get_fd(socket), SOL_SOCKET, SO_RCVBUF, &size, sizeof size);
    }
    ((struct nfgenmsg *)mnl_nlmsg_get_payload(request))->res_id = htons(group);
    mnl_attr_put(request, NFULA_CFG_CMD, sizeof command, &command);
    mnl_attr_put(request, NFULA_CFG_MODE, sizeof mode, &mode);
    mnl_attr_put_u32(request, NFULA_CFG_TIMEOUT, htonl(DELAY_CS));
    rv = nfnetlink_request(socket, request, NULL, NULL, error);
    if (rv != ERROR_NONE) {
        nfnetlink_close(socket);
        return rv;
    }
    *ret_socket = socket;
    return ERROR_NONE;
}

bool nflog_receive(struct mnl_socket *listener,
                   void (*visit)(void *data, const struct nlmsghdr *message), void *data)
{
    alignas(struct nlmsghdr) char buffer[MESSAGE_SIZE];

    for (unsigned i = 0; i < MESSAGES_MAX; i++) {
        int size = (int)recv(mnl_socket_get_fd(listener), buffer, sizeof buffer, MSG_DONTWAIT);

        if (size < 0) {
            return errno == EAGAIN || errno == EINTR;
        }
        for (const struct nlmsghdr *message = (const void *)buffer; mnl_nlmsg_ok(message, size);
             message = mnl_nlmsg_next(message, &size)) {
            if (message->nlmsg_type == (NFNL_SUBSYS_ULOG << 8 | NFULNL_MSG_PACKET)) {
                visit(data, message);
            }
        }
    }
    return true;
}
