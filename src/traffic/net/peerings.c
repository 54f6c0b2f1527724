#include "traffic/net/peerings.h"

#include "traffic/net/rtnetlink.h"

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define BGP_PORT 179
#define DSCP_CS6 48

/* The bytes that open a session in each direction: the shortest OPEN and a KEEPALIVE (RFC 4271). */
#define GREETING_SIZE (29 + 19)

/* TCP states. <netinet/tcp.h> has them, but isn't used: its struct tcp_info lacks byte counters. */
#define STATE_ESTABLISHED 1
#define STATE_SYN_SENT    2

/* Copies up to SIZE bytes of the attribute with TYPE, if MESSAGE has one. */
static void read_attribute(const struct nlmsghdr *message, uint16_t type, void *out, size_t size)
{
    RTNETLINK_FOR_EACH_ATTRIBUTE(at, message, sizeof(struct inet_diag_msg)) {
        if (mnl_attr_get_type(at) == type) {
            memcpy(out, mnl_attr_get_payload(at), MIN(size, mnl_attr_get_payload_len(at)));
        }
    }
}

static bool is_network_control(const struct nlmsghdr *message, int family)
{
    uint8_t class = 0;

    read_attribute(message, family == 4 ? INET_DIAG_TOS : INET_DIAG_TCLASS, &class, sizeof class);
    return class >> 2 == DSCP_CS6;
}

static bool has_greeted(const struct nlmsghdr *message)
{
    struct tcp_info info = {0};

    read_attribute(message, INET_DIAG_INFO, &info, sizeof info);
    return info.tcpi_bytes_acked >= GREETING_SIZE && info.tcpi_bytes_received >= GREETING_SIZE;
}

static void add(struct peerings *peerings, const struct nlmsghdr *message)
{
    static const uint8_t mapped[12] = {[10] = 0xff, 0xff};
    const struct inet_diag_msg *socket = mnl_nlmsg_get_payload(message);
    struct peering peering = {.peer.family = 4, .interface = socket->id.idiag_if};

    if (socket->idiag_family == AF_INET) {
        memcpy(peering.peer.bytes, socket->id.idiag_dst, 4);
    } else if (memcmp(socket->id.idiag_dst, mapped, sizeof mapped) == 0) {
        memcpy(peering.peer.bytes, &socket->id.idiag_dst[3], 4);
    } else {
        peering.peer.family = 6;
        memcpy(peering.peer.bytes, socket->id.idiag_dst, 16);
    }
    if (peerings->n < PEERINGS_MAX && has_greeted(message)) {
        peerings->all[peerings->n++] = peering;
    }
    if (peerings->n_called < PEERINGS_MAX && socket->idiag_state == STATE_SYN_SENT &&
        is_network_control(message, peering.peer.family)) {
        peerings->called[peerings->n_called++] = peering.peer;
    }
}

/* Adds FAMILY's TCP sockets with port 179 at the local or remote end to PEERINGS. False: an error,
 * such as a kernel without tcp_diag, which mnl_cb_run() would ignore. */
static bool dump(struct mnl_socket *socket, uint8_t family, bool is_local_port,
                 struct peerings *peerings)
{
    union rtnetlink_buffer buffer;
    struct inet_diag_req_v2 *request =
        rtnetlink_begin(&buffer, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, sizeof *request);
    int size;

    request->sdiag_family = family;
    request->sdiag_protocol = IPPROTO_TCP;
    request->idiag_ext =
        1U << (INET_DIAG_INFO - 1) | 1U << (INET_DIAG_TOS - 1) | 1U << (INET_DIAG_TCLASS - 1);
    request->idiag_states = 1U << STATE_ESTABLISHED | (is_local_port ? 0 : 1U << STATE_SYN_SENT);
    *(is_local_port ? &request->id.idiag_sport : &request->id.idiag_dport) = htons(BGP_PORT);
    if (mnl_socket_sendto(socket, &buffer, buffer.header.nlmsg_len) < 0) {
        return false;
    }
    while ((size = (int)mnl_socket_recvfrom(socket, &buffer, sizeof buffer)) > 0) {
        for (const struct nlmsghdr *message = &buffer.header; mnl_nlmsg_ok(message, size);
             message = mnl_nlmsg_next(message, &size)) {
            if (message->nlmsg_type != SOCK_DIAG_BY_FAMILY) {
                return message->nlmsg_type == NLMSG_DONE &&
                       *(const int *)mnl_nlmsg_get_payload(message) == 0;
            }
            add(peerings, message);
        }
    }
    return false;
}

bool peerings_list(struct peerings *ret_peerings)
{
    struct mnl_socket *socket = mnl_socket_open2(NETLINK_SOCK_DIAG, SOCK_CLOEXEC);
    bool is_known = socket != NULL;

    ret_peerings->n = 0;
    ret_peerings->n_called = 0;
    for (unsigned i = 0; is_known && i < 4; i++) {
        is_known = dump(socket, i < 2 ? AF_INET : AF_INET6, i % 2 == 1, ret_peerings);
    }
    rtnetlink_close(socket);
    return is_known;
}

bool peerings_have_frr(void)
{
    FILE *file = fopen("/proc/self/net/unix", "re");
    bool is_found = false;
    char line[256];

    if (file == NULL) {
        return false;
    }
    while (!is_found && fgets(line, sizeof line, file) != NULL) {
        is_found = strstr(line, "/zserv.api\n") != NULL;
    }
    fclose(file);
    return is_found;
}
