#include "traffic/bgp/peerings.h"

#include <libmnl/libmnl.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdalign.h>
#include <stdio.h>
#include <string.h>

#define BGP_PORT 179

/* True: the first answer to a dump is its end, without an error. */
static bool is_missing(uint8_t family, bool is_local_port)
{
    alignas(struct nlmsghdr) char buffer[4096];
    struct nlmsghdr *message = mnl_nlmsg_put_header(buffer);
    struct inet_diag_req_v2 *request = mnl_nlmsg_put_extra_header(message, sizeof *request);
    struct mnl_socket *socket = mnl_socket_open2(NETLINK_SOCK_DIAG, SOCK_CLOEXEC);
    bool is_empty;

    if (socket == NULL) {
        return false;
    }
    message->nlmsg_type = SOCK_DIAG_BY_FAMILY;
    message->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
    request->sdiag_family = family;
    request->sdiag_protocol = IPPROTO_TCP;
    request->idiag_states = 1U << TCP_ESTABLISHED;
    *(is_local_port ? &request->id.idiag_sport : &request->id.idiag_dport) = htons(BGP_PORT);
    is_empty = mnl_socket_sendto(socket, message, message->nlmsg_len) > 0 &&
               mnl_socket_recvfrom(socket, buffer, sizeof buffer) > 0 &&
               message->nlmsg_type == NLMSG_DONE &&
               *(const int *)mnl_nlmsg_get_payload(message) == 0;
    mnl_socket_close(socket);
    return is_empty;
}

bool peerings_are_missing(int family)
{
    uint8_t domain = family == 4 ? AF_INET : AF_INET6;

    return is_missing(domain, false) && is_missing(domain, true);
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
