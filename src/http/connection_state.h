/* connection_state.h - the inside of a connection, shared by reading (connection.c) and answering
 * (answer.c). Used by the loop's thread only. */
#ifndef LBSTATE_HTTP_CONNECTION_STATE_H
#define LBSTATE_HTTP_CONNECTION_STATE_H

#include "http/hangup.h"
#include "http/parse.h"
#include "http/server.h"

enum phase {
    PHASE_READING,   /* Reads a request, or waits for one. INPUT is empty. */
    PHASE_WORKING,   /* The handler has the request. */
    PHASE_ANSWERING, /* The answer is being written. */
    PHASE_LINGERING, /* Our side is shut down; further input is discarded. */
    PHASE_CLOSED     /* The pipe is closed; only callbacks are outstanding. */
};

struct http_connection {
    struct queue link;
    struct http_server *server;
    bool counted; /* Counts against the limits. */
    bool refused; /* There was no room: the client gets a 503. */
    enum phase phase;
    bool working;       /* The handler has the request: in PHASE_WORKING or _CLOSED. */
    bool begun;         /* The first byte of a request has arrived. */
    bool keep_alive;    /* Read another request after this answer. */
    bool old;           /* HTTP/1.0: the answer must say that the connection is kept. */
    bool discarding;    /* Further input can't be parsed, and is discarded. */
    bool reading;       /* Reading is started. */
    bool read_end;      /* The client sends no more. */
    unsigned n_handles; /* Open handles: PIPE, TIMER and HANGUP. */
    uv_pipe_t pipe;
    uv_timer_t timer;
    struct http_hangup hangup; /* Watched while the handler works. */
    uv_write_t write;
    uv_write_t write_continue;
    uv_shutdown_t shutdown;
    struct http_parser parser;
    struct http_request request;
    struct buffer input; /* Bytes that were read before their turn, at most HTTP_READ_SIZE. */
    size_t input_used;   /* Bytes of INPUT that were parsed. */
    struct buffer answer_head;
    struct buffer answer_body;            /* See body.h. Empty if there is a SHARED_BODY. */
    struct http_shared_body *shared_body; /* May be NULL. */
    struct http_source *source;           /* Of the rest of the answer; NULL: there is no rest. */
    size_t unsent;    /* Bytes of the answer that were left when the timer ran last. */
    size_t discarded; /* Number of discarded bytes. */
    /* For capacity.c. */
    /* Monotonic time when the connection began to wait for its client, or when the client last
     * read. */
    uint64_t still_since_us;
    size_t last_unsent; /* Bytes of the answer that were left at that time. */
    size_t memory;      /* Bytes that count against the limit, without SHARED_BODY. */
    bool input_waits;   /* The socket has unread bytes. */

    unsigned char certificate[]; /* Of request.peer. */
};

static inline const struct http_limits *
http_connection_limits(const struct http_connection *connection)
{
    return &connection->server->options.limits;
}

static inline size_t http_connection_input_size(const struct http_connection *connection)
{
    return connection->input.size - connection->input_used;
}

/* Closes the connection at once. It is freed when libuv has closed all its handles. May be called
 * again. */
void http_connection_close(struct http_connection *connection);

/* Ends the request. Must be called when the handler has answered it or has given it up. */
void http_connection_request_done(struct http_connection *connection);

/* Starts the timer. The phase determines what happens after TIMEOUT_MS. */
void http_connection_start_timer(struct http_connection *connection, unsigned timeout_ms);

/* Closes the connection if reading can't start. */
void http_connection_start_reading(struct http_connection *connection);

/* Reads the next request, first from INPUT. */
void http_connection_read_request(struct http_connection *connection);

/* Tells the source of the answer, if there is one, that it is no longer needed. */
void http_answer_end_source(struct http_connection *connection);

/* Sends an error that no handler made, then closes the connection. MESSAGE is copied. */
void http_answer_fail(struct http_connection *connection, unsigned status, const char *message);

/* Sends an error without waiting for the client: bytes that can't be sent at once are lost. */
void http_answer_and_close(struct http_connection *connection, unsigned status,
                           const char *message);

#endif
