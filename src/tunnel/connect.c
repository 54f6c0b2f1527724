#include "tunnel/internal.h"

#include "base/clock.h"
#include "base/log.h"
#include "tunnel/round_trip.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* The kernel ends a link when TCP_USER_TIMEOUT has passed since the last received packet, whatever
 * the number of unanswered keep-alive probes. The first probe is sent early, so that an idle link,
 * such as that of a long query, survives the loss of two probes. */
#define KEEPALIVE_IDLE_S     2
#define KEEPALIVE_INTERVAL_S 1
#define CLIENT_KEEPALIVE_S   30 /* Both times, for clients. */

/* Bytes that wait in the socket of a client. Else clients that read nothing could use up the memory
 * that the kernel has for all TCP sockets, also for those of Raft. */
#define CLIENT_UNSENT_MAX (64 * 1024)

/* How long a link waits for a look-up if the name has remembered addresses. It counts from the
 * start of the look-up, so the links don't wait for a silent name server one after the other. */
#define LOOK_UP_PATIENCE_US 50000

/* After so many repetitions, the kernel pauses for more than a second: for 2 s after a SYN's, and for at
 * least 1.6 s after those of data. */
#define SYN_REPEATS_MAX  1
#define DATA_REPEATS_MAX 3

static bool set_option(int fd, int level, int option, int value)
{
    return setsockopt(fd, level, option, &value, sizeof value) == 0;
}

bool connect_set_options(const struct tunnel *tunnel, int fd)
{
    const bool is_client = tunnel_is_for_clients(tunnel);

    return set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1) &&
           (!is_client || set_option(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, CLIENT_UNSENT_MAX)) &&
           set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1) &&
           set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE,
                      is_client ? CLIENT_KEEPALIVE_S : KEEPALIVE_IDLE_S) &&
           set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL,
                      is_client ? CLIENT_KEEPALIVE_S : KEEPALIVE_INTERVAL_S) &&
           set_option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT,
                      is_client ? TUNNEL_CLIENT_USER_TIMEOUT_MS : TUNNEL_USER_TIMEOUT_MS);
}

/* Returns a socket that is connecting to NUMERIC, or -1 with errno set. */
static int open_socket(const struct tunnel *tunnel, const char *numeric)
{
    struct sockaddr_storage address;
    socklen_t size;
    int reason;
    int fd;

    if (!address_parse(numeric, &address, &size)) {
        errno = EADDRNOTAVAIL; /* The interface of a remembered link-local address is gone. */
        return -1;
    }
    fd = socket(address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return -1;
    }
    if (!connect_set_options(tunnel, fd) ||
        (connect(fd, (const struct sockaddr *)&address, size) != 0 && errno != EINPROGRESS)) {
        reason = errno;
        close(fd);
        errno = reason;
        return -1;
    }
    return fd;
}

/* Tries the remaining addresses until a connection begins. REASON is the errno of the last
 * failure. */
static void try_next(struct link *link, int reason)
{
    while (link->n_tried < link->addresses.n_items) {
        const char *numeric = link->addresses.items[link->n_tried];
        int fd;

        if (link->n_tried++ > 0) {
            resolver_note_failed(link->tunnel->resolver, link->target, link->peer.address);
        }
        snprintf(link->peer.address, sizeof link->peer.address, "%s", numeric);
        fd = open_socket(link->tunnel, numeric);
        if (fd < 0) {
            reason = errno;
            continue;
        }
        link->tcp = watch_new(&link->tunnel->loop, fd, link_ready, link);
        if (link->tcp == NULL) {
            close(fd);
            reason = ENOMEM;
            break;
        }
        link->state = LINK_CONNECTING;
        watch_set(link->tcp, UV_WRITABLE);
        return;
    }
    link->connect_errno = reason;
    link_fail(link, ERROR_UNAVAILABLE, "%s: %s", link->target, strerror(reason));
}

void connect_ready(struct link *link)
{
    int reason = 0;
    socklen_t size = sizeof reason;

    if (getsockopt(link->tcp->fd, SOL_SOCKET, SO_ERROR, &reason, &size) != 0) {
        reason = errno;
    }
    if (reason == 0) {
        link_handshake(link);
        return;
    }
    watch_free(link->tcp);
    link->tcp = NULL;
    try_next(link, reason);
}

/* The link keeps its deadline. After a failure it keeps its socket, too. */
static void renew_socket(struct link *link)
{
    int fd = open_socket(link->tunnel, link->peer.address);
    struct watch *tcp = fd < 0 ? NULL : watch_new(&link->tunnel->loop, fd, link_ready, link);

    if (tcp != NULL) {
        watch_free(link->tcp);
        link->tcp = tcp;
        watch_set(tcp, UV_WRITABLE);
    } else if (fd >= 0) {
        close(fd);
    }
}

void connect_tick(struct link *link)
{
    if (link->state == LINK_CONNECTING &&
        round_trip_count_repeats(link->tcp->fd) >= SYN_REPEATS_MAX) {
        renew_socket(link);
    } else if (link->state == LINK_OPEN && link->protocol == TUNNEL_RAFT &&
               round_trip_count_repeats(link->tcp->fd) >= DATA_REPEATS_MAX) {
        log_event(LOG_LEVEL_INFO, "tunnel", "Closed a connection that gets no acknowledgements",
                  LOG_TEXT("name", link->peer.name));
        link_close(link);
    }
}

static void connect_to_addresses(struct link *link)
{
    link_set_deadline(link, link->timeout_ms);
    try_next(link, EADDRNOTAVAIL);
}

static void on_patience_ended(uv_timer_t *timer)
{
    connect_continue(timer->data);
}

void connect_continue(struct link *link)
{
    struct resolution resolution;
    int wait_ms;

    resolver_get(link->tunnel->resolver, link->target, link->look_up, 0, &resolution);
    if (resolution.addresses.n_items == 0) {
        if (resolution.has_ended) {
            link_fail(link, ERROR_UNAVAILABLE, "%s: %s", link->target, resolution.failure);
        }
        return;
    }
    wait_ms = clock_poll_timeout_ms(resolution.started_us + LOOK_UP_PATIENCE_US);
    if (!resolution.has_ended && wait_ms > 0) {
        uv_timer_start(&link->deadline, on_patience_ended, (uint64_t)wait_ms, 0);
        return;
    }
    link->addresses = resolution.addresses;
    connect_to_addresses(link);
}

void connect_begin(struct link *link)
{
    char host[ADDRESS_HOST_SIZE];
    char port[ADDRESS_PORT_SIZE];
    struct error error;

    link->state = LINK_RESOLVING;
    link->connect_errno = 0;
    link->has_met_stranger = false;
    link->addresses.n_items = 0;
    link->n_tried = 0;
    if (!address_split(link->target, host, port)) {
        link_fail(link, ERROR_INVALID, "%s: not host:port", link->target);
    } else if (!address_has_name(link->target)) {
        address_list_add(&link->addresses, link->target);
        connect_to_addresses(link);
    } else if (resolver_ask(link->tunnel->resolver, link->target, &link->look_up, &error) !=
               ERROR_NONE) {
        link_fail(link, ERROR_UNAVAILABLE, "%s: %s", link->target, error.message);
    } else {
        link_set_deadline(link, link->timeout_ms);
        connect_continue(link);
    }
}

void connect_abandon(struct link *link)
{
    SSL_free(link->ssl);
    link->ssl = NULL;
    watch_free(link->tcp);
    link->tcp = NULL;
    link->peer_known = false;
    link->refusal = NULL;
}

void connect_restart(struct link *link)
{
    connect_abandon(link);
    connect_begin(link);
}
