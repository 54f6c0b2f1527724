/* server.h - data of the server, for the server and its connections. */
#ifndef LBSTATE_HTTP_SERVER_H
#define LBSTATE_HTTP_SERVER_H

#include "base/queue.h"
#include "http/http.h"
#include "http/socket.h"

/* The size of a read, and of the input that a connection keeps for later. */
#define HTTP_READ_SIZE (64 * 1024)

/* Used by capacity.c. */
struct http_capacity {
    unsigned n_clients; /* Connections of local clients, without the refused ones. */
    unsigned n_members; /* Connections of other members, without the refused ones. */
    unsigned n_refused; /* Connections that are being refused. */
    size_t memory;      /* Bytes of requests and answers. */
    bool full;          /* Connections ran out, which was logged. */
    unsigned full_at;   /* Number of connections at that time. */
    /* The number of connections at which descriptors ran out; 0: they didn't. */
    unsigned room;
    bool short_of_memory; /* Memory ran out, which was logged. */
};

struct http_server {
    struct http_server_options options; /* Its strings are NULL. */
    char *path;
    struct http_socket_file file;
    uv_pipe_t listener;
    uv_timer_t drain_timer;
    uv_pipe_t dropped;  /* A client without room, while it is closed. */
    bool dropping;      /* DROPPED is open. */
    bool client_waits;  /* Another client must be dropped next. */
    unsigned n_handles; /* Open handles: LISTENER, DRAIN_TIMER and DROPPED. */
    bool stopping;
    void (*stopped)(void *data);
    void *stopped_data;
    struct queue connections;   /* Idle ones are in the order in which they became idle. */
    struct queue channels;      /* Of channel.c. */
    struct queue shared_bodies; /* Of body.c; the newest is last. */
    struct http_capacity capacity;
    struct http_metrics metrics;
    char read_buffer[HTTP_READ_SIZE]; /* Each read is processed before the next one. */
};

/* Counts a response in the metrics, unless REQUEST is routine. */
void http_server_count_answer(struct http_server *server, struct http_request *request,
                              unsigned status);

/* Must be called after a connection or channel was freed. */
void http_server_connection_gone(struct http_server *server);

#endif
