#include "tunnel/internal.h"

#include "base/log.h"
#include "node/connect.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static void await_turn(struct link *link);
static void read_greeting(struct link *link);

int link_new(struct tunnel *tunnel, bool outgoing, struct link **ret_link, struct error *error)
{
    struct link *link;

    if (atomic_fetch_add(&tunnel->n_links, 1) >= tunnel->links_max) {
        atomic_fetch_sub(&tunnel->n_links, 1);
        return error_set(error, ERROR_UNAVAILABLE, "Too many connections %s: %u",
                         tunnel_is_for_clients(tunnel) ? "of clients" : "to members",
                         tunnel->links_max);
    }
    link = calloc(1, sizeof *link);
    if (link == NULL) {
        atomic_fetch_sub(&tunnel->n_links, 1);
        return error_no_memory(error);
    }
    link->tunnel = tunnel;
    link->outgoing = outgoing;
    link->plain_fd = -1;
    link->timeout_ms = tunnel->handshake_timeout_ms;
    queue_init(&link->queue);
    queue_init(&link->waiting);
    *ret_link = link;
    return ERROR_NONE;
}

void link_discard(struct link *link)
{
    if (link->plain_fd >= 0) {
        close(link->plain_fd);
    }
    certificate_free(link->certificate);
    atomic_fetch_sub(&link->tunnel->n_links, 1);
    free(link);
}

void link_start(struct link *link)
{
    struct tunnel *tunnel = link->tunnel;

    queue_push(&tunnel->links, &link->queue);
    uv_timer_init(&tunnel->loop, &link->deadline);
    link->deadline.data = link;
    if (!link->outgoing) {
        tunnel->n_handshakes++;
    }
}

void link_answer_release(struct link_answer *answer)
{
    bool was_last;

    pthread_mutex_lock(&answer->lock);
    was_last = --answer->n_owners == 0;
    pthread_mutex_unlock(&answer->lock);
    if (was_last) {
        pthread_cond_destroy(&answer->ready);
        pthread_mutex_destroy(&answer->lock);
        free(answer);
    }
}

/* Hands the result to the thread that waits in tunnel_connect_unknown(), if there is one. */
static void give_answer(struct link *link, enum error_code code, const char *text)
{
    struct link_answer *answer = link->answer;

    if (answer == NULL) {
        return;
    }
    link->answer = NULL;
    pthread_mutex_lock(&answer->lock);
    answer->is_ready = true;
    memcpy(answer->pin, link->peer.pin, PIN_SIZE);
    if (code != ERROR_NONE) {
        error_set(&answer->error, code, "%s", text);
    }
    pthread_cond_signal(&answer->ready);
    pthread_mutex_unlock(&answer->lock);
    link_answer_release(answer);
}

static void on_timer_closed(uv_handle_t *handle)
{
    struct link *link = handle->data;

    atomic_fetch_sub(&link->tunnel->n_links, 1);
    free(link);
}

void link_close(struct link *link)
{
    struct tunnel *tunnel = link->tunnel;

    if (link->state == LINK_CLOSED) {
        return;
    }
    if (link->state == LINK_OPEN) {
        if (!link->out.done) {
            /* Sends a close alert if that is possible without waiting. */
            (void)tls_close(link);
        }
    } else if (!link->outgoing) {
        tunnel->n_handshakes--;
    }
    if (link->remote != NULL) {
        remote_forget(link->remote, link);
    }
    queue_remove(&link->waiting);
    queue_remove(&link->queue);
    connect_abandon(link);
    watch_free(link->plain);
    if (link->plain_fd >= 0) {
        close(link->plain_fd);
    }
    certificate_free(link->certificate);
    give_answer(link, ERROR_UNAVAILABLE, "The tunnel was stopped");
    link->state = LINK_CLOSED;
    uv_close((uv_handle_t *)&link->deadline, on_timer_closed);
}

void link_fail(struct link *link, enum error_code code, const char *format, ...)
{
    struct tunnel *tunnel = link->tunnel;
    char text[256];
    va_list args;

    if (link->n_tried > 0) {
        resolver_note_failed(tunnel->resolver, link->target, link->peer.address);
    }
    if (link->n_checks > 1 && link->connect_errno != ECONNREFUSED && code == ERROR_UNAVAILABLE) {
        /* A process that ends closes its sockets one by one. The listener may have been open. */
        link->n_checks--;
        queue_remove(&link->waiting);
        connect_restart(link);
        return;
    }
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (link->outgoing) {
        atomic_fetch_add_explicit(&tunnel->failures, 1, memory_order_relaxed);
        give_answer(link, code, text);
    } else {
        listener_note_refusal(tunnel, link->peer.address, text);
    }
    if (link->outgoing && link->remote != NULL) {
        remote_failed(link->remote, link, text, code == ERROR_FORBIDDEN);
    }
    link_close(link);
}

static bool has_event(const struct link *link, short event)
{
    struct pollfd poll_fd = {.fd = link->tcp->fd, .events = event};

    return poll(&poll_fd, 1, 0) == 1;
}

/* False: the timeout is for the whole handshake, as for clients and in tunnel_connect_unknown(). */
static bool progress_renews_deadline(const struct link *link)
{
    return link->outgoing ? link->member_id != 0 : !tunnel_is_for_clients(link->tunnel);
}

static void fail_silent(struct link *link)
{
    link_fail(link, ERROR_UNAVAILABLE, "%s%sreceived nothing for %u ms", link->target,
              link->outgoing ? ": " : "", link->timeout_ms);
}

/* If this process has stalled, the peer's answer may be waiting in the socket. */
static void look_once_more(struct link *link)
{
    link->is_overdue = true;
    if (link->state == LINK_GREETING) {
        read_greeting(link);
    } else if (link->state == LINK_HANDSHAKE) {
        await_turn(link);
    } else if (has_event(link, POLLOUT)) {
        link_set_deadline(link, link->timeout_ms); /* The loop calls connect_ready() next. */
    } else {
        fail_silent(link);
    }
}

static void on_deadline(uv_timer_t *timer)
{
    struct link *link = timer->data;

    if (link->state == LINK_OPEN || link->state == LINK_UNUSED) {
        link_close(link);
    } else if (link->state == LINK_RESOLVING) {
        link_fail(link, ERROR_UNAVAILABLE, "%s: the name wasn't resolved within %u ms",
                  link->target, link->timeout_ms);
    } else if (progress_renews_deadline(link)) {
        look_once_more(link);
    } else {
        fail_silent(link);
    }
}

void link_set_deadline(struct link *link, unsigned timeout_ms)
{
    /* The loop's clock shows when the current iteration began. If the iteration takes long, the
     * deadline would come too early. */
    uv_update_time(&link->tunnel->loop);
    uv_timer_start(&link->deadline, on_deadline, timeout_ms, 0);
    link->is_overdue = false;
}

static void fail_tls(struct link *link)
{
    char why[128];
    bool refused;

    /* Only an alert after the handshake is proven to come from the member. */
    if (link->state == LINK_GREETING && link->member_id != 0 && link->tunnel->on_revoked != NULL &&
        tls_was_revoked()) {
        link->tunnel->on_revoked(link->member_id, link->tunnel->data);
    }
    tls_failure(link, why, sizeof why, &refused);
    link->has_met_stranger = !link->peer_known && BIO_number_read(SSL_get_rbio(link->ssl)) > 0;
    link_fail(link, refused ? ERROR_FORBIDDEN : ERROR_UNAVAILABLE, "%s%s%s", link->target,
              link->outgoing ? ": " : "", why);
}

static void on_plain_ready(void *owner)
{
    struct link *link = owner;

    flow_resume(link, link->plain);
}

/* Always takes over PLAIN_FD. */
static bool watch_plain(struct link *link, int plain_fd)
{
    link->plain = watch_new(&link->tunnel->loop, plain_fd, on_plain_ready, link);
    if (link->plain == NULL) {
        close(plain_fd);
        link_fail(link, ERROR_NO_MEMORY, "Out of memory");
    }
    return link->plain != NULL;
}

static void open_link(struct link *link)
{
    struct tunnel *tunnel = link->tunnel;

    uv_timer_stop(&link->deadline);
    atomic_fetch_add_explicit(link->outgoing ? &tunnel->connects : &tunnel->accepted, 1,
                              memory_order_relaxed);
    if (!link->outgoing) {
        tunnel->n_handshakes--;
    }
    link->state = LINK_OPEN;
    uv_update_time(&tunnel->loop);
    link->opened_ms = uv_now(&tunnel->loop);
    if (link->remote != NULL) {
        remote_opened(link->remote, link);
    }
    give_answer(link, ERROR_NONE, NULL);
    flow_pump(link);
}

void link_open_outgoing(struct link *link)
{
    int plain_fd = link->plain_fd;

    link->plain_fd = -1;
    if (watch_plain(link, plain_fd)) {
        open_link(link);
    }
}

/* Ends the handshake of an outgoing link after the other side has accepted our key. */
static void finish_outgoing(struct link *link)
{
    if (link->member_id != 0) {
        resolver_note_worked(link->tunnel->resolver, link->target, link->peer.address);
    }
    if (link->n_checks > 0) {
        (void)tls_close(link); /* The member only sees another kind of end if this fails. */
        if (link->remote->failing) {
            remote_reached(link->remote);
        }
        link_close(link);
    } else if (reuse_is_possible(link)) {
        link->state = LINK_UNUSED;
        link_set_deadline(link, TUNNEL_UNUSED_MS);
        watch_set(link->tcp, UV_READABLE);
        remote_reached(link->remote);
    } else {
        link_open_outgoing(link);
    }
}

static bool accept_raft(struct link *link)
{
    int fd;
    int reason = connect_to_node(NULL, link->tunnel->engine_address, &fd);

    if (reason != 0) {
        link_fail(link, ERROR_UNAVAILABLE, "The engine takes no connection: %s", strerror(reason));
        return false;
    }
    return watch_plain(link, fd);
}

static bool accept_http(struct link *link)
{
    struct tunnel *tunnel = link->tunnel;
    int fds[2];

    if (tunnel->on_accept == NULL) {
        link_fail(link, ERROR_UNAVAILABLE, "This node doesn't accept requests yet");
        return false;
    }
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, fds) != 0) {
        link_fail(link, ERROR_IO, "No socket: %m");
        return false;
    }
    if (!watch_plain(link, fds[0])) {
        close(fds[1]);
        return false;
    }
    tunnel->on_accept(fds[1], &link->peer, tunnel->data);
    return true;
}

/* Opens an incoming link after this side has accepted the peer's key. */
static void open_accepted(struct link *link)
{
    if (link->peer.member_id != 0) {
        /* NULL if the member was just removed. The link is then closed by the next link_check(). */
        link->remote = remote_find(link->tunnel, link->peer.member_id);
    }
    if (link->remote != NULL) {
        resolver_note_source(link->tunnel->resolver, link->remote->addresses[0],
                             link->peer.address);
    }
    if (link->protocol == TUNNEL_RAFT ? accept_raft(link) : accept_http(link)) {
        link->out.data[0] = TUNNEL_GREETING;
        link->out.end = 1;
        open_link(link);
    }
}

static void open_for_client(struct link *link)
{
    unsigned char *der;
    bool is_accepted;

    if (!clients_identify(link, &der)) {
        link_fail(link, ERROR_NO_MEMORY, "Out of memory");
        return;
    }
    is_accepted = accept_http(link);
    link->peer.certificate = NULL;
    OPENSSL_free(der);
    if (is_accepted) {
        open_link(link);
    }
}

static void await_peer(struct link *link, int events)
{
    const OSSL_HANDSHAKE_STATE tls_state = SSL_get_state(link->ssl);

    if (tls_state != link->tls_state && progress_renews_deadline(link)) {
        link_set_deadline(link, link->timeout_ms);
    }
    link->tls_state = tls_state;
    if (link->is_overdue) {
        fail_silent(link);
    } else {
        watch_set(link->tcp, events);
    }
}

/* True: link_ready() continues later, or the link has failed. False: RESULT is TLS_DONE. */
static bool wait_for_tls(struct link *link, enum tls_result result)
{
    switch (result) {
    case TLS_WANT_READ:
        await_peer(link, UV_READABLE);
        return true;
    case TLS_WANT_WRITE:
        await_peer(link, UV_WRITABLE);
        return true;
    case TLS_DONE:
        return false;
    default:
        fail_tls(link);
        return true;
    }
}

static void read_greeting(struct link *link)
{
    char greeting;
    size_t size;

    if (wait_for_tls(link, tls_read(link, &greeting, 1, &size))) {
        return;
    }
    if (greeting != TUNNEL_GREETING) {
        link_fail(link, ERROR_UNAVAILABLE, "%s: the server there isn't a member's", link->target);
        return;
    }
    finish_outgoing(link);
}

static void continue_handshake(struct link *link)
{
    /* After a stall the kernel has many connections whose peers have given up. Answering them would
     * delay the others until those give up, too. */
    if (!link->outgoing && link->tls_state == TLS_ST_BEFORE && has_event(link, POLLRDHUP)) {
        link_fail(link, ERROR_UNAVAILABLE, "the connection ended");
        return;
    }
    if (wait_for_tls(link, tls_handshake(link))) {
        return;
    }
    if (tunnel_is_for_clients(link->tunnel)) {
        open_for_client(link);
    } else if (!link->outgoing) {
        open_accepted(link);
    } else {
        link->state = LINK_GREETING;
        read_greeting(link);
    }
}

static void on_turn(uv_idle_t *idle)
{
    struct tunnel *tunnel = idle->data;
    struct queue *entry = queue_pop(&tunnel->handshake_steps);

    if (entry == NULL) {
        uv_idle_stop(idle);
    } else {
        continue_handshake(queue_object(entry, struct link, waiting));
    }
}

/* A step of a handshake computes for about a millisecond. After an election many waiting requests
 * may open a link to the new leader. If Raft's messages waited for all these steps, the leader would
 * hear no majority and step down. So the loop takes one step in each iteration. */
static void await_turn(struct link *link)
{
    struct tunnel *tunnel = link->tunnel;

    watch_set(link->tcp, 0);
    if (queue_empty(&link->waiting)) {
        queue_push(&tunnel->handshake_steps, &link->waiting);
    }
    uv_idle_start(&tunnel->turn, on_turn);
}

void link_handshake(struct link *link)
{
    link->state = LINK_HANDSHAKE;
    link->tls_state = TLS_ST_BEFORE;
    if (!tls_start(link, link->tcp->fd)) {
        link_fail(link, ERROR_NO_MEMORY, "Out of memory");
        return;
    }
    await_turn(link);
}

void link_ready(void *owner)
{
    struct link *link = owner;

    switch (link->state) {
    case LINK_CONNECTING:
        connect_ready(link);
        break;
    case LINK_HANDSHAKE:
        await_turn(link);
        break;
    case LINK_GREETING:
        read_greeting(link);
        break;
    case LINK_UNUSED:
        link_close(link); /* A server sends nothing unasked, so this is its end. */
        break;
    default:
        flow_resume(link, link->tcp);
    }
}

void link_for_each(struct tunnel *tunnel, void (*each)(struct link *link, const void *arg),
                   const void *arg)
{
    struct queue todo;
    struct queue *entry;

    queue_init(&todo);
    queue_move(&todo, &tunnel->links);
    while ((entry = queue_pop(&todo)) != NULL) {
        queue_push(&tunnel->links, entry);
        each(queue_object(entry, struct link, queue), arg);
    }
}

void link_check(struct link *link, const struct directory *directory)
{
    const struct directory_member *member;
    const struct directory_token *token;
    uint64_t id;
    bool allowed = true;

    if (link->peer_known) {
        allowed = directory_by_pin(directory, link->peer.pin, &member, &token);
        id = allowed && member != NULL ? member->id : 0;
        allowed = allowed && id == link->peer.member_id;
    } else if (link->member_id != 0) {
        allowed = directory_by_id(directory, link->member_id) != NULL;
    }
    if (!allowed) {
        log_event(LOG_LEVEL_INFO, "tunnel", "Closed a connection whose key is no longer known",
                  LOG_TEXT("name", link->peer.name), LOG_TEXT("address", link->peer.address));
        link_close(link);
    }
}
