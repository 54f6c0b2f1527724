#include "traffic/kernel/syn_pause.h"

#include "traffic/net/socket_marks.h"

#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#define DISCARD_PORT 9

/* Connections with direct return survive a move. */
static const char rules[] =
    "set paused { type inet_proto; flags dynamic, timeout; timeout 2s; size 8; }\n"

    "chain own_packet {\n"
    "    meta priority fffc:4 update @paused { meta l4proto }\n"
    "}\n"

    "chain pause {\n"
    "    ip daddr @held_ip ip daddr != @passed_ip drop\n"
    "    ip6 daddr @held_ip6 ip6 daddr != @passed_ip6 drop\n"
    "    ip daddr @floating_hosts_ip drop\n"
    "    ip6 daddr @floating_hosts_ip6 drop\n"
    "}\n";

void syn_pause_write_rules(struct buffer *text)
{
    buffer_append_string(text, rules);
}

int syn_pause_begin(struct error *error)
{
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = htons(DISCARD_PORT),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const uint32_t priority = RULESET_PAUSE;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    int rv = ERROR_NONE;

    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_PRIORITY, &priority, sizeof priority) != 0 ||
        (connect(fd, (const struct sockaddr *)&to, sizeof to) != 0 && errno != EINPROGRESS)) {
        rv = error_errno(error, ERROR_IO, errno, "Failed sending a packet to the rules");
    }
    if (fd >= 0) {
        close(fd);
    }
    return rv;
}
