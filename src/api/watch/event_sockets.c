#include "api/watch/event_sockets.h"

#include "api/watch/change_feed.h"
#include "base/log.h"
#include "http/websocket_handshake.h"
#include "rules/records/rights.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A client gets no further page of the log while more than this part of its queue is in use. */
#define QUEUE_PARTS 32

/* A close frame has room for 123 bytes of text. */
#define REASON_SIZE 124

struct event_socket {
    struct event_sockets *sockets;
    struct queue link;
    struct websocket *websocket;
    struct events_subscriber subscriber;
    bool has_all_projects;
    struct buffer endings; /* Otherwise: those of the events of its projects, each with a NUL. */
    bool has_only_records; /* The client isn't an administrator. */
    char fingerprint[HTTP_FINGERPRINT_SIZE]; /* "": it has no certificate. */

    struct change_feed *feed;
    struct change_follower follower;
    char history[STORE_HISTORY_SIZE];
    bool is_lost;   /* FEED has dropped FOLLOWER. */
    bool is_paused; /* FOLLOWER waits until the client has read its queue. */
};

void event_sockets_init(struct event_sockets *sockets, uv_loop_t *loop, struct events *hub,
                        const struct event_socket_limits *limits)
{
    *sockets = (struct event_sockets){.loop = loop, .hub = hub, .limits = *limits};
    queue_init(&sockets->sockets);
}

/* -- Sending --------------------------------------------------------------- */

/* Disconnects the client, which then reads the records again. */
static void close_as_incomplete(struct event_socket *socket, const char *reason)
{
    char text[REASON_SIZE];

    snprintf(text, sizeof text, "Events may be missing: %.100s", reason);
    websocket_close(socket->websocket, WEBSOCKET_INTERNAL, text);
}

static bool is_in_projects(const struct event_socket *socket, const char *text, size_t size)
{
    const struct buffer *endings = &socket->endings;

    for (size_t i = 0; i < endings->size;) {
        const size_t n = strlen(endings->data + i);

        if (size >= n && memcmp(text + size - n, endings->data + i, n) == 0) {
            return true;
        }
        i += n + 1;
    }
    return socket->has_all_projects;
}

/* The events of certificates, members and settings are in the default project, too. No user's text
 * can look like these, because JSON escapes its quotes. */
static bool is_about_record(const char *text, size_t size)
{
    static const char network[] = "{\"action\":\"network-";
    static const char project[] = "{\"action\":\"project-";

    return memmem(text, size, network, sizeof network - 1) != NULL ||
           memmem(text, size, project, sizeof project - 1) != NULL;
}

static void send_lifecycle(struct event_socket *socket, const char *text, size_t size)
{
    if ((socket->subscriber.types & EVENT_TYPE_BIT(EVENT_LIFECYCLE)) != 0 &&
        is_in_projects(socket, text, size) &&
        (!socket->has_only_records || is_about_record(text, size))) {
        websocket_send(socket->websocket, text, size);
    }
}

static void on_event(struct events_subscriber *subscriber, const char *text, size_t size)
{
    struct event_socket *socket = queue_object(subscriber, struct event_socket, subscriber);

    if (text == NULL) {
        close_as_incomplete(socket, "out of memory");
    } else {
        websocket_send(socket->websocket, text, size);
    }
}

static void on_page(struct change_follower *follower, const struct change_page *page,
                    uint64_t page_id)
{
    struct event_socket *socket = follower->data;

    (void)page_id;
    for (size_t i = 0; i < page->n_entries; i++) {
        const char *line = page->entries[i].events;
        size_t left =
            changes_are_reset(page->entries[i].changes) ? 0 : page->entries[i].events_size;
        const char *end;

        while (left > 0 && (end = memchr(line, '\n', left)) != NULL) {
            size_t size = (size_t)(end + 1 - line);

            send_lifecycle(socket, line, size);
            line += size;
            left -= size;
        }
    }
    if (websocket_unsent_size(socket->websocket) >
        socket->sockets->limits.queue_size / QUEUE_PARTS) {
        socket->is_paused = true;
        change_feed_pause(socket->feed, follower, true);
    }
}

static void on_drained(void *data)
{
    struct event_socket *socket = data;

    if (!socket->is_lost && socket->is_paused) {
        socket->is_paused = false;
        change_feed_pause(socket->feed, &socket->follower, false);
    }
}

static void on_lost(struct change_follower *follower, enum change_loss loss)
{
    struct event_socket *socket = follower->data;

    socket->is_lost = true;
    switch (loss) {
    case CHANGE_LOSS_PRUNED:
        websocket_close(socket->websocket, WEBSOCKET_POLICY, "Too slow: too many unread events");
        break;
    case CHANGE_LOSS_HISTORY:
        close_as_incomplete(socket, "the database has another history");
        break;
    case CHANGE_LOSS_CUT_OFF:
        close_as_incomplete(socket, "no member leads, or this one is cut off");
        break;
    }
}

/* -- Clients --------------------------------------------------------------- */

static void free_socket(struct event_socket *socket)
{
    buffer_close(&socket->endings);
    free(socket);
}

static void add_project(struct event_socket *socket, const char *project)
{
    event_write_ending(&socket->endings, project);
    buffer_append_char(&socket->endings, '\0');
}

static void choose_events(struct event_socket *socket,
                          const struct event_subscription *subscription)
{
    const struct rights *rights = subscription->rights;

    if (!rights_are_all(rights)) {
        socket->has_only_records = true;
        socket->subscriber.types &= EVENT_TYPE_BIT(EVENT_LIFECYCLE);
    }
    if (subscription->project != NULL) {
        if (rights_have_project(rights, subscription->project)) {
            add_project(socket, subscription->project);
        }
    } else if (rights_are_restricted(rights)) {
        for (size_t i = 0; i < rights->n_projects; i++) {
            add_project(socket, rights->projects[i]);
        }
    } else {
        socket->has_all_projects = true;
    }
}

static void on_closed(void *data)
{
    struct event_socket *socket = data;
    struct event_sockets *sockets = socket->sockets;

    if (!socket->is_lost) {
        change_feed_remove(socket->feed, &socket->follower);
    }
    events_remove(&socket->subscriber);
    queue_remove(&socket->link);
    free_socket(socket);
    sockets->n_sockets--;
    if (sockets->n_sockets == 0 && sockets->stopped != NULL) {
        sockets->stopped(sockets->stopped_data);
    }
}

static struct event_socket *new_socket(struct event_sockets *sockets, struct change_feed *feed,
                                       const struct event_subscription *subscription)
{
    struct event_socket *socket = calloc(1, sizeof *socket);

    if (socket == NULL) {
        return NULL;
    }
    socket->sockets = sockets;
    socket->feed = feed;
    socket->subscriber =
        (struct events_subscriber){.types = subscription->types, .deliver = on_event};
    socket->follower = (struct change_follower){.data = socket,
                                                .revision = subscription->revision,
                                                .patience_ms = sockets->limits.patience_ms,
                                                .take = on_page,
                                                .lost = on_lost};
    memcpy(socket->history, subscription->history, sizeof socket->history);
    choose_events(socket, subscription);
    if (buffer_failed(&socket->endings)) {
        free_socket(socket);
        return NULL;
    }
    return socket;
}

static void subscribe(struct event_socket *socket)
{
    struct event_sockets *sockets = socket->sockets;

    queue_push(&sockets->sockets, &socket->link);
    sockets->n_sockets++;
    events_add(sockets->hub, &socket->subscriber);
    change_feed_add(socket->feed, &socket->follower, socket->follower.revision, socket->history);
}

unsigned event_sockets_count(const struct event_sockets *sockets, const char *fingerprint)
{
    unsigned n = 0;

    for (struct queue *link = sockets->sockets.next; link != &sockets->sockets; link = link->next) {
        n += strcmp(queue_object(link, struct event_socket, link)->fingerprint, fingerprint) == 0;
    }
    return n;
}

int event_sockets_add(struct event_sockets *sockets, struct change_feed *feed,
                      struct http_request *request, const struct event_subscription *subscription,
                      struct error *error)
{
    struct websocket_options options = {
        .loop = sockets->loop,
        .queue_size = sockets->limits.queue_size,
        .ping_interval_ms = sockets->limits.ping_interval_ms,
        .close_timeout_ms = sockets->limits.close_timeout_ms,
        .drained = on_drained,
        .closed = on_closed,
    };
    char accept[WEBSOCKET_ACCEPT_SIZE];
    struct event_socket *socket;
    struct buffer input = {0};
    struct error open_error;
    int fd;
    int rv;

    if (sockets->n_sockets >=
        sockets->limits.subscribers / (request->peer.kind == HTTP_PEER_REMOTE ? 2 : 1)) {
        return error_set(error, ERROR_UNAVAILABLE, "Too many event listeners");
    }
    if (rights_are_restricted(subscription->rights) &&
        event_sockets_count(sockets, request->peer.fingerprint) >= EVENT_SOCKETS_OF_TENANT_MAX) {
        return error_set(error, ERROR_UNAVAILABLE,
                         "This certificate has its limit of %d event listeners",
                         EVENT_SOCKETS_OF_TENANT_MAX);
    }
    if (!websocket_accept(http_header_get(request, "Sec-WebSocket-Key"), accept)) {
        return error_set(error, ERROR_INTERNAL, "libcrypto can't compute a SHA-1");
    }
    socket = new_socket(sockets, feed, subscription);
    if (socket == NULL) {
        return error_no_memory(error);
    }
    memcpy(socket->fingerprint, request->peer.fingerprint, sizeof socket->fingerprint);
    rv = http_take_socket(request, &fd, &input, error);
    if (rv != ERROR_NONE) {
        free_socket(socket);
        return rv;
    }
    options.data = socket;
    if (websocket_open(&options, fd, accept, &input, &socket->websocket, &open_error) ==
        ERROR_NONE) {
        subscribe(socket);
    } else {
        /* The client sees the end of its connection. */
        log_event(LOG_LEVEL_WARNING, "api", "Failed opening a WebSocket",
                  LOG_TEXT("error", open_error.message));
        free_socket(socket);
    }
    buffer_close(&input);
    return ERROR_NONE;
}

void event_sockets_stop(struct event_sockets *sockets, void (*stopped)(void *data), void *data)
{
    sockets->stopped = stopped;
    sockets->stopped_data = data;
    if (sockets->n_sockets == 0) {
        stopped(data);
        return;
    }
    for (struct queue *link = sockets->sockets.next; link != &sockets->sockets; link = link->next) {
        websocket_close(queue_object(link, struct event_socket, link)->websocket,
                        WEBSOCKET_GOING_AWAY, "lbstate is shutting down");
    }
}
