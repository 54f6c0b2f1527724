#include "tunnel/internal.h"

#include "base/log.h"
#include "tunnel/address.h"
#include "tunnel/listen.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Connections accepted before the links have their turn. */
#define ACCEPTS_AT_ONCE 16

/* How long a look-up may take before a remembered address is listened on. */
#define LOOK_UP_PATIENCE_MS 1000

void listener_note_refusal(struct tunnel *tunnel, const char *address, const char *reason)
{
    /* Anybody can reach the port for clients, and must not fill the log. */
    const enum log_level level =
        tunnel_is_for_clients(tunnel) && tunnel->has_refused ? LOG_LEVEL_DEBUG : LOG_LEVEL_INFO;

    tunnel->has_refused = true;
    atomic_fetch_add_explicit(&tunnel->refused, 1, memory_order_relaxed);
    log_event(level, "tunnel", "Refused a connection", LOG_TEXT("address", address),
              LOG_TEXT("reason", reason));
}

static void refuse(struct tunnel *tunnel, int fd, const char *address, const char *reason)
{
    listener_note_refusal(tunnel, address, reason);
    close(fd);
}

static void accept_link(struct tunnel *tunnel, int fd, const char *address)
{
    struct link *link;
    struct error error;

    if (tunnel_is_for_clients(tunnel)) {
        if (tunnel->n_handshakes >= TUNNEL_CLIENT_HANDSHAKES_MAX) {
            clients_drop_handshake(tunnel);
        }
    } else if (tunnel->n_handshakes >= TUNNEL_HANDSHAKES_MAX) {
        refuse(tunnel, fd, address, "Too many unfinished handshakes");
        return;
    }
    if (link_new(tunnel, false, &link, &error) != ERROR_NONE) {
        refuse(tunnel, fd, address, error.message);
        return;
    }
    link_start(link);
    memcpy(link->peer.address, address, strlen(address) + 1);
    if (!connect_set_options(tunnel, fd)) {
        close(fd);
        link_fail(link, ERROR_IO, "Failed setting up its socket: %m");
        return;
    }
    link->tcp = watch_new(&tunnel->loop, fd, link_ready, link);
    if (link->tcp == NULL) {
        close(fd);
        link_fail(link, ERROR_NO_MEMORY, "Out of memory");
        return;
    }
    link_set_deadline(link, link->timeout_ms);
    link_handshake(link);
}

static bool concerns_connection(int reason)
{
    return reason == ECONNABORTED || reason == EINTR || reason == EPROTO || reason == EPERM;
}

static void accept_up_to(struct tunnel *tunnel, unsigned n)
{
    struct sockaddr_storage peer;
    char address[MEMBER_ADDRESS_MAX + 1];

    for (unsigned i = 0; i < n; i++) {
        socklen_t size = sizeof peer;
        int fd = accept4(tunnel->listener->fd, (struct sockaddr *)&peer, &size,
                         SOCK_CLOEXEC | SOCK_NONBLOCK);

        if (fd >= 0) {
            address_format((const struct sockaddr *)&peer, size, address, sizeof address);
            accept_link(tunnel, fd, address);
        } else if (errno == EAGAIN) {
            return;
        } else if (errno == EINVAL) {
            watch_set(tunnel->listener, 0); /* tunnel_unlisten() has shut the socket down. */
            return;
        } else if (!concerns_connection(errno)) {
            /* accept4() would fail again until memory or a descriptor is freed. listener_tick()
             * tries again. */
            log_event(LOG_LEVEL_ERROR, "tunnel", "Failed accepting a connection",
                      LOG_TEXT("reason", strerror(errno)));
            watch_set(tunnel->listener, 0);
            return;
        }
    }
}

static void accept_some(void *owner)
{
    struct tunnel *tunnel = owner;

    /* Begun handshakes come first. The kernel keeps the other connections meanwhile, so that they
     * don't count against TUNNEL_HANDSHAKES_MAX. */
    if (queue_empty(&tunnel->handshake_steps)) {
        accept_up_to(tunnel, ACCEPTS_AT_ONCE);
    }
}

bool listener_set(struct tunnel *tunnel, int fd)
{
    struct watch *listener = NULL;

    if (fd >= 0) {
        listener = watch_new(&tunnel->loop, fd, accept_some, tunnel);
        if (listener == NULL) {
            return false;
        }
    }
    if (tunnel->listener != NULL) {
        /* Accepts the connections that the kernel has queued. One that arrives between this and
         * the close is reset, and its client tries again. */
        accept_up_to(tunnel, LISTEN_BACKLOG + 1);
    }
    watch_free(tunnel->listener);
    tunnel->listener = listener;
    listener_tick(tunnel);
    return true;
}

void listener_tick(struct tunnel *tunnel)
{
    tunnel->has_refused = false;
    if (tunnel->listener != NULL) {
        watch_set(tunnel->listener, UV_READABLE);
    }
}

static int old_fd_of(const struct tunnel *tunnel, enum listener_use use)
{
    return use == LISTENER_OF_MEMBER ? tunnel->listen_fd : -1;
}

/* Orders the addresses of RESOLUTION for listening. The name server's come before the remembered
 * one. For a member, loopback addresses come last, because no other machine reaches them. */
static void order_for_listening(const struct resolution *resolution, enum listener_use use,
                                struct address_list *ret_list)
{
    struct address_list all = resolution->answer;

    for (size_t i = 0; i < resolution->addresses.n_items; i++) {
        address_list_add(&all, resolution->addresses.items[i]);
    }
    ret_list->n_items = 0;
    for (size_t i = 0; i < all.n_items; i++) {
        if (use != LISTENER_OF_OTHER && !address_is_loopback(all.items[i])) {
            address_list_add(ret_list, all.items[i]);
        }
    }
    for (size_t i = 0; i < all.n_items; i++) {
        address_list_add(ret_list, all.items[i]);
    }
}

/* Listens on the first address of NAME that this machine has. */
static int open_resolved(struct tunnel *tunnel, const char *name, enum listener_use use,
                         const struct resolution *resolution, int *ret_fd,
                         char ret_address[MEMBER_ADDRESS_MAX + 1], struct error *error)
{
    struct address_list list;
    int rv = ERROR_INVALID;

    order_for_listening(resolution, use, &list);
    if (list.n_items == 0) {
        return resolution_explain(resolution, name, ERROR_INVALID, error);
    }
    for (size_t i = 0; i < list.n_items && rv != ERROR_CONFLICT; i++) {
        rv = listen_open(list.items[i], old_fd_of(tunnel, use), ret_fd, ret_address, error);
        if (rv == ERROR_NONE) {
            resolver_note_worked(tunnel->resolver, name, list.items[i]);
            return ERROR_NONE;
        }
    }
    return error_prefix(error, "%s: ", name);
}

int listener_open(struct tunnel *tunnel, const char *address, enum listener_use use, int *ret_fd,
                  char ret_address[MEMBER_ADDRESS_MAX + 1], struct error *error)
{
    struct resolution resolution;
    uint64_t look_up;
    int rv;

    if (!address_has_name(address)) {
        return listen_open(address, old_fd_of(tunnel, use), ret_fd, ret_address, error);
    }
    rv = resolver_ask(tunnel->resolver, address, &look_up, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    resolver_get(tunnel->resolver, address, look_up, LOOK_UP_PATIENCE_MS, &resolution);
    rv = open_resolved(tunnel, address, use, &resolution, ret_fd, ret_address, error);
    if (rv == ERROR_INVALID && !resolution.has_ended) {
        resolver_get(tunnel->resolver, address, look_up, TUNNEL_LOOK_UP_MS - LOOK_UP_PATIENCE_MS,
                     &resolution);
        rv = open_resolved(tunnel, address, use, &resolution, ret_fd, ret_address, error);
    }
    return rv;
}

int tunnel_try_listen(struct tunnel *tunnel, const char *address,
                      char ret_address[MEMBER_ADDRESS_MAX + 1], struct error *error)
{
    int fd = -1;
    int rv = listener_open(tunnel, address, LISTENER_ON_TRIAL, &fd, ret_address, error);

    if (rv == ERROR_NONE) {
        close(fd);
    }
    return rv;
}
