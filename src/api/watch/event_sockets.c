#include "api/watch/event_sockets.h"

#include "base/log.h"
#include "http/websocket_handshake.h"

#include <stdlib.h>
#include <string.h>

struct event_socket {
    struct events_subscriber subscriber;
    struct event_sockets *sockets;
    struct websocket *websocket;
    struct queue link;
    char project[]; /* "": all projects. */
};

void event_sockets_init(struct event_sockets *sockets, uv_loop_t *loop, struct events *hub,
                        const struct event_socket_limits *limits)
{
    *sockets = (struct event_sockets){.loop = loop, .hub = hub, .limits = *limits};
    queue_init(&sockets->sockets);
    event_feed_init(&sockets->feed, loop, hub);
}

static void close_all(struct event_sockets *sockets, enum websocket_code code, const char *reason)
{
    for (struct queue *link = sockets->sockets.next; link != &sockets->sockets; link = link->next) {
        websocket_close(queue_object(link, struct event_socket, link)->websocket, code, reason);
    }
}

static void on_missed(void *data, const char *reason)
{
    close_all(data, WEBSOCKET_INTERNAL, reason);
}

void event_sockets_await(struct event_sockets *sockets, struct api *api,
                         struct event_follower_waiter *waiter)
{
    const struct event_follower_options options = {.api = api,
                                                   .n_subscribers = &sockets->n_sockets,
                                                   .patience_ms = EVENT_FOLLOWER_PATIENCE_MS,
                                                   .missed = on_missed,
                                                   .data = sockets};

    if (!sockets->follower.open) {
        event_follower_open(&sockets->follower, &options);
    }
    event_follower_await(&sockets->follower, waiter);
}

/* Sends an event to the client. If an event is lost, disconnects the client, which then reads the
 * records again. */
static void on_event(struct events_subscriber *subscriber, const struct event *event,
                     const char *text, size_t size)
{
    struct event_socket *socket =
        (struct event_socket *)(void *)((char *)subscriber -
                                        offsetof(struct event_socket, subscriber));

    (void)event;
    if (text == NULL) {
        websocket_close(socket->websocket, WEBSOCKET_INTERNAL, "Lost an event");
    } else {
        websocket_send(socket->websocket, text, size);
    }
}

static void on_follower_closed(void *data)
{
    struct event_sockets *sockets = data;

    sockets->stopped(sockets->stopped_data);
}

static void on_feed_closed(void *data)
{
    struct event_sockets *sockets = data;

    event_follower_close(&sockets->follower, on_follower_closed, sockets);
}

static void on_closed(void *data)
{
    struct event_socket *socket = data;
    struct event_sockets *sockets = socket->sockets;

    events_remove(&socket->subscriber);
    queue_remove(&socket->link);
    free(socket);
    sockets->n_sockets--;
    if (sockets->n_sockets == 0 && sockets->stopped != NULL) {
        event_feed_close(&sockets->feed, on_feed_closed, sockets);
    }
}

static struct event_socket *new_socket(struct event_sockets *sockets, unsigned types,
                                       const char *project)
{
    size_t size = project == NULL ? 1 : strlen(project) + 1;
    struct event_socket *socket = calloc(1, sizeof *socket + size);

    if (socket != NULL) {
        socket->sockets = sockets;
        memcpy(socket->project, project == NULL ? "" : project, size);
        socket->subscriber.types = types;
        socket->subscriber.project = project == NULL ? NULL : socket->project;
        socket->subscriber.deliver = on_event;
    }
    return socket;
}

int event_sockets_add(struct event_sockets *sockets, struct http_request *request, unsigned types,
                      const char *project, struct error *error)
{
    struct websocket_options options = {
        .loop = sockets->loop,
        .queue_size = sockets->limits.queue_size,
        .ping_interval_ms = sockets->limits.ping_interval_ms,
        .close_timeout_ms = sockets->limits.close_timeout_ms,
        .closed = on_closed,
    };
    char accept[WEBSOCKET_ACCEPT_SIZE];
    struct event_socket *socket;
    struct buffer input = {0};
    struct error open_error;
    int fd;
    int rv;

    if (sockets->n_sockets >= sockets->limits.subscribers) {
        return error_set(error, ERROR_UNAVAILABLE, "Too many event listeners");
    }
    if (!websocket_accept(http_header_get(request, "Sec-WebSocket-Key"), accept)) {
        return error_set(error, ERROR_INTERNAL, "libcrypto can't compute a SHA-1");
    }
    socket = new_socket(sockets, types, project);
    if (socket == NULL) {
        return error_no_memory(error);
    }
    rv = http_take_socket(request, &fd, &input, error);
    if (rv != ERROR_NONE) {
        free(socket);
        return rv;
    }
    options.data = socket;
    if (websocket_open(&options, fd, accept, &input, &socket->websocket, &open_error) ==
        ERROR_NONE) {
        queue_push(&sockets->sockets, &socket->link);
        events_add(sockets->hub, &socket->subscriber);
        sockets->n_sockets++;
    } else {
        /* The client sees the end of its connection. */
        log_event(LOG_LEVEL_WARNING, "api", "Failed opening a WebSocket",
                  LOG_TEXT("error", open_error.message));
        free(socket);
    }
    buffer_close(&input);
    return ERROR_NONE;
}

void event_sockets_stop(struct event_sockets *sockets, void (*stopped)(void *data), void *data)
{
    sockets->stopped = stopped;
    sockets->stopped_data = data;
    if (sockets->n_sockets == 0) {
        event_feed_close(&sockets->feed, on_feed_closed, sockets);
    } else {
        close_all(sockets, WEBSOCKET_GOING_AWAY, "lbstate is shutting down");
    }
}
