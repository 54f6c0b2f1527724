#include "traffic/probes/probe_hosts.h"

#include "base/free_on_close.h"
#include "base/hash_table.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/net/checksum.h"
#include "traffic/net/icmp_echo.h"
#include "traffic/net/route_lookup.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#define READS_MAX 4096 /* Replies that are read in one callback. */

struct echo_socket {
    uv_poll_t poll;
    int fd;
    struct probe_hosts *hosts;
};

struct probe_hosts {
    uv_loop_t *loop;
    struct hash_table table;
    struct echo_socket *sockets[2];    /* For IPv4 and IPv6; NULL until it is needed. */
    struct route_lookup *route_lookup; /* NULL until it is needed. */
};

struct probe_host {
    struct hash_entry entry;
    struct ip address;
    struct probe_hosts *hosts;
    size_t n_users;

    enum { HOST_UNKNOWN, HOST_SHOULD_REPLY, HOST_IGNORES_PINGS } habit;
    bool owes_reply;
    bool was_rechecked;
    uint32_t tcp_port; /* The last TCP port that has answered. 0: none has. */
    uint64_t pinged_ms;
    uint64_t heard_ms;
};

static struct probe_host *find(const struct probe_hosts *hosts, const struct ip *address)
{
    return hash_table_object(hash_table_find(&hosts->table, address, sizeof *address),
                             struct probe_host, entry);
}

/* Notes the senders of ICMP echo replies as alive, also if another program has sent the request. */
static void read_replies(struct echo_socket *socket)
{
    for (unsigned n = 0; n < READS_MAX; n++) {
        union socket_address address = {.v6 = {0}};
        socklen_t size = sizeof address;
        struct probe_target sender;
        struct probe_host *host;
        char byte;

        if (recvfrom(socket->fd, &byte, 1, 0, &address.any, &size) < 0) {
            return;
        }
        sender = probe_target_from_socket(&address);
        host = find(socket->hosts, &sender.address);
        if (host != NULL) {
            host->habit = HOST_SHOULD_REPLY;
            host->owes_reply = false;
            host->heard_ms = uv_now(socket->hosts->loop);
        }
    }
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    (void)events;
    if (status < 0) {
        uv_poll_start(poll, UV_READABLE, on_readable); /* libuv stops polling after an error. */
    }
    read_replies(poll->data);
}

static int open_socket(struct probe_hosts *hosts, bool is_ipv6)
{
    struct echo_socket *opened = xmalloc(sizeof *opened);
    int fd = socket(is_ipv6 ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC,
                    is_ipv6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP);
    int errno_value;

    errno_value = fd >= 0 && icmp_echo_filter(fd, is_ipv6) && probe_socket_enlarge(fd)
                      ? -uv_poll_init(hosts->loop, &opened->poll, fd)
                      : errno;
    if (errno_value != 0) {
        if (fd >= 0) {
            close(fd);
        }
        free(opened);
        return errno_value;
    }
    opened->fd = fd;
    opened->hosts = hosts;
    opened->poll.data = opened;
    uv_poll_start(&opened->poll, UV_READABLE, on_readable);
    hosts->sockets[is_ipv6] = opened;
    return 0;
}

/* Makes the kernel resolve HOST's MAC address anew. A host that has never answered a ping may just
 * ignore pings, but every live host answers ARP or neighbour discovery on its link. */
static void recheck(struct probe_host *host)
{
    struct probe_hosts *hosts = host->hosts;
    struct error error;

    host->was_rechecked = true;
    if ((hosts->route_lookup == NULL &&
         route_lookup_open(&hosts->route_lookup, &error) != ERROR_NONE) ||
        !route_lookup_recheck_neighbour(hosts->route_lookup, &host->address)) {
        log_event(LOG_LEVEL_DEBUG, "prober", "Can't probe a neighbour; its entry will expire");
    }
}

int probe_host_ping(struct probe_host *host, uint64_t since_ms)
{
    struct probe_hosts *hosts = host->hosts;
    const struct probe_target target = {.address = host->address};
    const union socket_address address = probe_target_to_socket(&target);
    bool is_ipv6 = host->address.family == 6;
    uint8_t request[8] = {is_ipv6 ? ICMP6_ECHO_REQUEST : ICMP_ECHO, [4] = 'l', 'b'};
    int errno_value;

    if (host->pinged_ms > since_ms) {
        return 0;
    }
    errno_value = hosts->sockets[is_ipv6] == NULL ? open_socket(hosts, is_ipv6) : 0;
    if (errno_value != 0) {
        return errno_value;
    }
    /* For ICMPv6 the kernel replaces this checksum by its own. */
    checksum_put(checksum_add(0, request, sizeof request), request + 2);
    if (sendto(hosts->sockets[is_ipv6]->fd, request, sizeof request, 0, &address.any,
               sizeof address) < 0) {
        return errno;
    }
    host->pinged_ms = uv_now(hosts->loop);
    host->owes_reply = true;
    if (host->habit == HOST_UNKNOWN && !host->was_rechecked) {
        recheck(host);
    }
    return 0;
}

bool probe_host_is_dead(struct probe_host *host, uint64_t since_ms, bool is_expected)
{
    struct echo_socket *socket = host->hosts->sockets[host->address.family == 6];
    struct route_lookup *routes = host->hosts->route_lookup;

    if (socket != NULL) {
        read_replies(socket);
    }
    if (host->habit == HOST_UNKNOWN && routes != NULL) {
        route_lookup_refresh(routes);
        if (route_lookup_awaits_neighbour(routes, &host->address)) {
            return true;
        }
    }
    return host->heard_ms <= since_ms && host->habit != HOST_IGNORES_PINGS &&
           (is_expected || host->habit == HOST_SHOULD_REPLY);
}

void probe_hosts_note_tcp(struct probe_hosts *hosts, const struct probe_target *target,
                          bool has_answered)
{
    struct probe_host *host = find(hosts, &target->address);

    if (host == NULL) {
        return;
    }
    if (!has_answered) {
        /* The host may be dead, so from now on a missing echo reply marks it as dead. The exception
         * is a host that last answered at another port: a firewall may just hide this port. */
        if (host->tcp_port == 0 || host->tcp_port == target->port) {
            host->habit = HOST_SHOULD_REPLY;
        }
        return;
    }
    host->tcp_port = target->port;
    host->heard_ms = uv_now(hosts->loop);
    if (host->owes_reply) {
        host->habit = HOST_IGNORES_PINGS;
    }
}

struct probe_host *probe_hosts_take(struct probe_hosts *hosts, const struct ip *address)
{
    struct probe_host *host = find(hosts, address);

    if (host == NULL) {
        host = xcalloc(1, sizeof *host);
        host->address = *address;
        host->hosts = hosts;
        hash_table_add(&hosts->table, &host->entry, &host->address, sizeof *address);
    }
    host->n_users++;
    return host;
}

void probe_host_release(struct probe_host *host)
{
    if (--host->n_users == 0) {
        hash_table_remove(&host->hosts->table, &host->entry);
        free(host);
    }
}

struct probe_hosts *probe_hosts_new(uv_loop_t *loop)
{
    struct probe_hosts *hosts = xcalloc(1, sizeof *hosts);

    hosts->loop = loop;
    return hosts;
}

void probe_hosts_free(struct probe_hosts *hosts)
{
    assert(hosts->table.n_entries == 0);
    for (size_t i = 0; i < 2; i++) {
        if (hosts->sockets[i] != NULL) {
            uv_close((uv_handle_t *)&hosts->sockets[i]->poll, free_on_close);
            close(hosts->sockets[i]->fd);
        }
    }
    route_lookup_close(hosts->route_lookup);
    hash_table_close(&hosts->table);
    free(hosts);
}
