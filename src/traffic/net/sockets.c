#include "traffic/net/sockets.h"

#include "traffic/net/rtnetlink.h"

#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/sock_diag.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define NETLINK_SOCKETS "/proc/self/net/netlink"

int sockets_find_server(uint8_t protocol, const struct probe_target *target, bool *ret_is_found,
                        struct error *error)
{
    union rtnetlink_buffer buffer;
    struct inet_diag_req_v2 *request =
        rtnetlink_begin(&buffer, SOCK_DIAG_BY_FAMILY, 0, sizeof *request);
    const struct nlmsghdr *message = &buffer.header;
    const struct nlmsgerr *failure = mnl_nlmsg_get_payload(message);
    int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    bool is_tcp = protocol == IPPROTO_TCP;
    int errno_value = 0;

    *request = (struct inet_diag_req_v2){
        .sdiag_family = target->address.family == 4 ? AF_INET : AF_INET6,
        .sdiag_protocol = protocol,
        .id.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE},
    };
    /* For UDP, sock_diag expects the local address in the destination fields. */
    memcpy(is_tcp ? request->id.idiag_src : request->id.idiag_dst, target->address.bytes,
           ip_size(&target->address));
    *(is_tcp ? &request->id.idiag_sport : &request->id.idiag_dport) = htons((uint16_t)target->port);
    if (fd < 0 || send(fd, message, message->nlmsg_len, 0) < 0 ||
        recv(fd, &buffer, sizeof buffer, MSG_DONTWAIT) < 0) {
        errno_value = errno;
    } else if (message->nlmsg_type == NLMSG_ERROR) {
        errno_value = -failure->error;
    }
    if (fd >= 0) {
        close(fd);
    }
    if (errno_value != 0 && errno_value != ENOENT) {
        return error_errno(error, ERROR_IO, errno_value, "Can't look for a socket");
    }
    *ret_is_found = errno_value == 0;
    return ERROR_NONE;
}

/* LINE is from NETLINK_SOCKETS. It begins with a socket's address, protocol, port and groups. */
static bool follows_flows(const char *line)
{
    char *rest;
    unsigned long protocol = strtoul(line + strcspn(line, " "), &rest, 10);

    (void)strtoul(rest, &rest, 10);
    return protocol == NETLINK_NETFILTER &&
           (strtoul(rest, NULL, 16) & 1U << (NFNLGRP_CONNTRACK_UPDATE - 1)) != 0;
}

int sockets_find_flow_follower(bool *ret_is_found, struct error *error)
{
    FILE *file = fopen(NETLINK_SOCKETS, "re");
    bool is_found = false;
    char line[256];

    if (file == NULL) {
        return error_errno(error, ERROR_IO, errno, "Can't read " NETLINK_SOCKETS);
    }
    while (!is_found && fgets(line, sizeof line, file) != NULL) {
        is_found = follows_flows(line);
    }
    fclose(file);
    *ret_is_found = is_found;
    return ERROR_NONE;
}
