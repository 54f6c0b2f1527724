/* event_sockets.h - the clients of /1.0/events: WebSockets that subscribe to the hub. Also connects
 * the hub to those of the other members. */
#ifndef LBSTATE_API_EVENT_SOCKETS_H
#define LBSTATE_API_EVENT_SOCKETS_H

#include "api/watch/event_feed.h"
#include "api/watch/event_follower.h"
#include "api/watch/events.h"
#include "http/http.h"
#include "http/websocket.h"

struct event_socket_limits {
    unsigned subscribers;      /* Maximum number of clients at the same time. */
    size_t queue_size;         /* Maximum bytes of events that wait for one client. */
    unsigned ping_interval_ms; /* As in Incus. */
    unsigned close_timeout_ms; /* Time that a client has to close its end. */
};

#define EVENT_SOCKET_LIMITS_DEFAULT                                                                \
    {                                                                                              \
        .subscribers = 128, .queue_size = 512 * 1024, .ping_interval_ms = 10 * 1000,               \
        .close_timeout_ms = 5 * 1000,                                                              \
    }

struct event_sockets {
    uv_loop_t *loop;
    struct events *hub;
    struct event_socket_limits limits;
    unsigned n_sockets;             /* Open now. */
    struct event_feed feed;         /* Events for other members. */
    struct event_follower follower; /* Events from other members. */
    struct queue sockets;           /* Private. */
    void (*stopped)(void *data);
    void *stopped_data;
};

/* LOOP and HUB are borrowed. */
void event_sockets_init(struct event_sockets *sockets, uv_loop_t *loop, struct events *hub,
                        const struct event_socket_limits *limits);

/* Waits until a client can be added: see event_follower_await(). API must have a cluster. */
void event_sockets_await(struct event_sockets *sockets, struct api *api,
                         struct event_follower_waiter *waiter);

/* Subscribes the client of REQUEST, which asked for a WebSocket, and answers and ends REQUEST.
 * PROJECT is NULL for all projects. On an error the caller must answer; ERROR_UNAVAILABLE: there
 * are too many clients. */
MUST_CHECK int event_sockets_add(struct event_sockets *sockets, struct http_request *request,
                                 unsigned types, const char *project, struct error *error);

/* Disconnects all clients with the reason that the server stops. No client may be added after that.
 * STOPPED is called on the loop when all are gone, or before the function returns if there are
 * none. */
void event_sockets_stop(struct event_sockets *sockets, void (*stopped)(void *data), void *data);

#endif
