/* event_sockets.h - the clients of /1.0/events. Each WebSocket follows the change log for lifecycle
 * events, and subscribes to the hub for the others. */
#ifndef LBSTATE_API_EVENT_SOCKETS_H
#define LBSTATE_API_EVENT_SOCKETS_H

#include "api/events.h"
#include "http/http.h"
#include "http/websocket.h"
#include "store/store.h"

struct change_feed;
struct rights;

#define EVENT_SOCKETS_OF_TENANT_MAX 16 /* Of one restricted certificate. */

struct event_socket_limits {
    unsigned subscribers; /* Clients at the same time. Half are reserved for local ones. */
    /* Maximum bytes of events that wait for one client. It must hold those of a transaction. */
    size_t queue_size;
    unsigned ping_interval_ms; /* As in Incus. */
    unsigned close_timeout_ms; /* Time that a client has to close its end. */
    unsigned patience_ms;      /* Without a leader; more than the slowest election. */
};

#define EVENT_SOCKET_LIMITS_DEFAULT                                                                \
    {                                                                                              \
        .subscribers = 128, .queue_size = 2 * 1024 * 1024, .ping_interval_ms = 10 * 1000,          \
        .close_timeout_ms = 5 * 1000, .patience_ms = 10 * 1000,                                    \
    }

struct event_sockets {
    uv_loop_t *loop;
    struct events *hub;
    struct event_socket_limits limits;
    unsigned n_sockets;   /* Open now. */
    struct queue sockets; /* Private. */
    void (*stopped)(void *data);
    void *stopped_data;
};

/* What a client wants, and where its lifecycle events begin. */
struct event_subscription {
    unsigned types;              /* A set of EVENT_TYPE_BIT(). */
    const char *project;         /* NULL: all projects. */
    const struct rights *rights; /* Of a client of HTTPS; else NULL. */
    int64_t revision;            /* One that the cluster has just confirmed. */
    char history[STORE_HISTORY_SIZE];
};

/* LOOP and HUB are borrowed. */
void event_sockets_init(struct event_sockets *sockets, uv_loop_t *loop, struct events *hub,
                        const struct event_socket_limits *limits);

/* Subscribes the client of REQUEST, which asked for a WebSocket, and answers and ends REQUEST. FEED
 * is borrowed until the client is gone. On an error the caller must answer; ERROR_UNAVAILABLE: there
 * are too many clients. */
MUST_CHECK int event_sockets_add(struct event_sockets *sockets, struct change_feed *feed,
                                 struct http_request *request,
                                 const struct event_subscription *subscription,
                                 struct error *error);

/* Disconnects all clients with the reason that the server stops. No client may be added after that.
 * STOPPED is called on the loop when all are gone, maybe before the function returns. */
void event_sockets_stop(struct event_sockets *sockets, void (*stopped)(void *data), void *data);

/* Returns the number of WebSockets of the certificate with FINGERPRINT. */
unsigned event_sockets_count(const struct event_sockets *sockets, const char *fingerprint);

#endif
