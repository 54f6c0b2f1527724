/* http.h - an HTTP/1.1 server on the loop, for a Unix socket and for connections that are handed
 * over.
 *
 * Strict, so that no other server reads a request differently (RFC 9112: one framing, one Host, no
 * bare LF, no folding, no NUL), and bounded everywhere. A connection has one request in progress;
 * pipelined requests wait. If a client goes away, the server tells the handler, which cancels its
 * work. A member can turn its connection into a channel, which carries many requests at a time
 * (frames.h).
 *
 * All functions are called on the loop's thread. The process must ignore SIGPIPE. */
#ifndef LBSTATE_HTTP_HTTP_H
#define LBSTATE_HTTP_HTTP_H

#include "base/arena.h"
#include "base/buffer.h"
#include "base/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <uv.h>

struct http_server;

/* A request that exceeds a limit gets the status below, and its connection is closed. The same
 * happens after 400 (malformed), 417 (an expectation other than 100-continue) and 505 (a version
 * other than 1.0 and 1.1). For limits that all clients share see capacity.h. */
struct http_limits {
    size_t target_size;            /* Bytes of the request target; else 414. */
    size_t header_size;            /* Bytes of all header fields; else 431. */
    size_t header_count;           /* Else 431. */
    size_t body_size;              /* Bytes of a body; else 413. */
    size_t message_size;           /* Raw bytes of a message with its chunk extensions; else 413. */
    unsigned connections;          /* Of local clients, and the same number of members; else 503. */
    unsigned reserved_descriptors; /* Left to the rest of the process; else 503. */
    size_t memory_size;            /* Bytes of requests and answers of all clients; else 503. */
    unsigned header_timeout_ms;    /* From the first byte to the end of the header; else 408. */
    unsigned body_timeout_ms;      /* For the body; else 408. */
    unsigned idle_timeout_ms; /* Between requests, and while the client doesn't read an answer. */
    /* A client that neither sends nor reads for this time may be closed to make room for others. */
    unsigned stall_ms;
    /* One path whose bodies may have LARGE_BODY_SIZE bytes; may be NULL. */
    const char *large_body_path;
    size_t large_body_size;
};

#define HTTP_LIMITS_DEFAULT                                                                        \
    {                                                                                              \
        .target_size = 16 * 1024, .header_size = 64 * 1024, .header_count = 100,                   \
        .body_size = 1024 * 1024, .message_size = 2 * 1024 * 1024, .connections = 1024,            \
        .reserved_descriptors = 64, .memory_size = 128 * 1024 * 1024,                              \
        .header_timeout_ms = 10 * 1000, .body_timeout_ms = 30 * 1000,                              \
        .idle_timeout_ms = 120 * 1000, .stall_ms = 2 * 1000,                                       \
    }

struct http_header {
    const char *name; /* As it was sent. */
    const char *value;
};

#define HTTP_MEMBER_NAME_MAX  63
#define HTTP_FINGERPRINT_SIZE 65 /* Lower-case hexadecimal digits of a SHA-256, and a NUL. */

enum http_peer_kind {
    HTTP_PEER_LOCAL,  /* On a Unix socket. The kernel identifies it. */
    HTTP_PEER_MEMBER, /* On the cluster endpoint, with the key of a member. */
    HTTP_PEER_TOKEN,  /* On the cluster endpoint, with the key of a join token. */
    HTTP_PEER_REMOTE, /* On the port for HTTPS, with any certificate or none. */
};

/* The client. */
struct http_peer {
    enum http_peer_kind kind;
    pid_t pid; /* Local clients only, as are UID and GID. */
    uid_t uid;
    gid_t gid;
    uint64_t member_id;                  /* Members only. */
    char name[HTTP_MEMBER_NAME_MAX + 1]; /* Members and tokens. */
    unsigned char pin[32];               /* Members and tokens: the pin of the key. */
    /* Where the client connects from. Members and tokens: "ip:port". Remote clients: the IP. */
    char address[64];
    /* Remote clients only: the first certificate that the client has shown, as DER, and the SHA-256
     * of it. The client has proven that it has the key; dates and issuer aren't checked. NULL and
     * "" without a certificate. A request's CERTIFICATE lives as long as the request. */
    const unsigned char *certificate;
    size_t certificate_size;
    char fingerprint[HTTP_FINGERPRINT_SIZE];
};

/* A request in progress. Lives until it is answered, even if its client is gone. All its memory is
 * in its arena. */
struct http_request {
    void *data; /* For the handler. */
    struct arena arena;
    struct http_peer peer;
    const char *method;     /* As sent, known or not; but "GET" for HEAD. */
    bool is_head;           /* A HEAD request: the answer is sent without its body. */
    const char *target;     /* "/1.0/networks?recursion=1"; without the "http://HOST" of a proxy. */
    const char *path;       /* The part before '?', not decoded. */
    const char *query;      /* The part after '?', or "". */
    const char *parameters; /* QUERY, decoded: names and values in turn, each with its NUL. */
    size_t n_parameters;
    const struct http_header *headers;
    size_t n_headers;
    const char *body; /* Never NULL; a NUL follows. */
    size_t body_size;
    uint64_t received_us; /* Monotonic; when the request was complete. */
    /* Set by the handler to learn that the client closed the connection. Called at most once,
     * before the request is answered, which is still necessary. A client that only shut down its
     * sending side still waits. */
    void (*on_gone)(struct http_request *request);
    /* Set by the handler for a request that a program sends all the time. The metrics leave it out. */
    bool is_routine;

    /* Private. One of them is NULL. */
    struct http_connection *connection;
    struct http_channel *channel;
};

typedef void (*http_handler)(struct http_request *request, void *data);

/* Returns the first header with that name, in any case; NULL if there is none. For If-Match and
 * If-None-Match the values of all lines are joined. */
const char *http_header_get(const struct http_request *request, const char *name);

/* Sets the request's PARAMETERS from its QUERY. A parameter that can't be decoded is left out.
 * Returns false if there is no memory. */
bool http_query_decode(struct http_request *request);

/* Returns the value of the first query parameter NAME, percent-decoded ('+' is a blank), in the
 * request's arena; NULL if there is none. */
const char *http_query_get(const struct http_request *request, const char *name);

/* Percent-decodes SIZE bytes to OUT, which has room for SIZE + 1. Returns false for a bad escape or
 * an encoded NUL. */
bool http_percent_decode(const char *text, size_t size, bool plus_is_blank, char *out);

/* Answers the request and frees it. May be called in the handler, or later. Date, Content-Length
 * and Connection are added after HEADERS, which may be NULL if N_HEADERS is 0. Headers and body are
 * copied, and may lie in the request's arena. A HEAD request gets no body; BODY may be NULL then. A
 * 200 for a GET becomes 304 or 412 if If-None-Match or If-Match excludes its ETag. A header with a
 * line break makes the answer a 500. Without memory the answer is a 503, or a 500 if the request
 * may have changed something. */
void http_respond(struct http_request *request, unsigned status, const struct http_header *headers,
                  size_t n_headers, const char *body, size_t body_size);
/* As http_respond(), but takes the memory of BODY, which is empty afterwards. */
void http_respond_take(struct http_request *request, unsigned status,
                       const struct http_header *headers, size_t n_headers, struct buffer *body);

/* The source of a body that is sent in parts, so that only one part is in memory at a time. */
struct http_source {
    /* Set by the owner. */
    void *data;
    size_t size;   /* Bytes that remain to be sent; the server counts it down. */
    size_t memory; /* Bytes that the owner holds for the body; they count against the limit. */
    /* The client has room for more. The owner calls http_source_send() or http_source_fail(), at
     * once or later. */
    void (*on_ready)(struct http_source *source);
    /* Called once, at any time: the server has all parts, or needs no more. The owner may free
     * SOURCE, and must not pass it to the server again. */
    void (*on_end)(struct http_source *source);

    struct http_connection *connection; /* Private. */
};

/* As http_respond() for a GET, but the body comes from SOURCE. Its on_end() may be called before
 * this function returns. */
void http_respond_from(struct http_request *request, unsigned status,
                       const struct http_header *headers, size_t n_headers,
                       struct http_source *source);

/* Sends the next part, of 1 to source->size bytes. Takes the memory of PART, which is empty
 * afterwards. May call on_end(). */
void http_source_send(struct http_source *source, struct buffer *part);

/* Closes the connection and calls on_end(). The client gets fewer bytes than Content-Length
 * says. */
void http_source_fail(struct http_source *source);

/* Takes the connection's socket from the server, for another protocol. The request ends as if it
 * was answered with 101, but the caller must write that answer. The caller owns the non-blocking
 * socket RET_FD, and RET_INPUT, the bytes that the client sent after its request. The server no
 * longer counts or stops the client. After an error the request must still be answered.
 * ERROR_CANCELED: the client is gone. ERROR_UNAVAILABLE: too few descriptors would be left.
 * ERROR_INVALID: the request came through a channel. ERROR_IO. */
MUST_CHECK int http_take_socket(struct http_request *request, int *ret_fd, struct buffer *ret_input,
                                struct error *error);

/* "Not Found" for 404. */
const char *http_status_text(unsigned status);

struct http_server_options {
    uv_loop_t *loop;
    const char *path;  /* Of the socket, which gets mode 0660. */
    const char *group; /* Of the socket; may be NULL. */
    struct http_limits limits;
    http_handler handler;
    /* Writes the body of an answer without a handler (bad request, limit) to BODY, and returns its
     * content type, a literal. PATH is "" until the request's head was read. May be NULL. */
    const char *(*error_body)(const char *path, unsigned status, const char *message,
                              struct buffer *body);
    void *data;
};

/* Starts to listen. OPTIONS and its strings are borrowed for this call only. Replaces the socket of
 * a dead process. ERROR_CONFLICT: another process listens on the socket. ERROR_INVALID: the file
 * isn't a socket, the path is too long, or the group is unknown. After an error the loop may have
 * to run once more to free all memory. */
MUST_CHECK int http_server_start(const struct http_server_options *options,
                                 struct http_server **ret_server, struct error *error);

/* Serves clients of the listening stream socket FD, which the server owns, also after an error.
 * Ignores path and group. ERROR_IO, ERROR_NO_MEMORY; then the loop may have to run once more,
 * too. */
MUST_CHECK int http_server_listen(const struct http_server_options *options, int fd,
                                  struct http_server **ret_server, struct error *error);

/* Makes a server that has only the clients of http_server_adopt(). Ignores path and group.
 * ERROR_NO_MEMORY. */
MUST_CHECK int http_server_open(const struct http_server_options *options,
                                struct http_server **ret_server, struct error *error);

/* Serves the connected stream socket FD for PEER, whom the caller has authenticated. The server
 * owns FD, also after an error. PEER and its certificate are copied. The connection counts against
 * the limits; while the server stops, it is closed. ERROR_NO_MEMORY, ERROR_IO. */
MUST_CHECK int http_server_adopt(struct http_server *server, int fd, const struct http_peer *peer,
                                 struct error *error);

struct http_usage {
    unsigned connections;
    unsigned requests; /* That the handler has. */
};

/* Returns what the clients with FINGERPRINT have; NULL: all clients. Looks at each connection. */
struct http_usage http_server_usage(const struct http_server *server, const char *fingerprint);

/* Accepts no more connections or requests, and closes idle connections. Requests in progress may be
 * answered for DRAIN_MS; then their connections are closed and on_gone() is called. Removes the
 * socket's file unless another process replaced it. STOPPED is called from the loop, after this
 * function has returned, when all requests are answered and all connections closed. SERVER is freed
 * before that call. */
void http_server_stop(struct http_server *server, unsigned drain_ms, void (*stopped)(void *data),
                      void *data);

struct http_metrics {
    uint64_t connections;  /* Number of open connections. */
    uint64_t memory;       /* Bytes of the current requests and answers. */
    uint64_t gave_way;     /* Connections that were closed to make room. */
    uint64_t refused;      /* Clients that were refused, because there was no room. */
    uint64_t requests;     /* Answered by the handler or the server. */
    uint64_t responses[6]; /* By the first digit of the status. */
};
void http_server_metrics(const struct http_server *server, struct http_metrics *ret_metrics);

#endif
