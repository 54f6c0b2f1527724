/* peers.h - requests to other members: an HTTP/1.1 client on the loop, over the tunnel's sockets.
 *
 * Connections are kept and reused, each by one request at a time, up to a limit per member; more
 * requests wait in order. If a request is canceled or times out, its connection is closed, so that
 * the other member notices. Requests with is_shared go through one channel instead (frames.h).
 *
 * The other member may have closed a kept connection in the meantime. A request that fails for this
 * reason, before a byte of its answer arrived, is sent again on a new connection, unless send_once
 * is set. */
#ifndef LBSTATE_HTTP_PEERS_H
#define LBSTATE_HTTP_PEERS_H

#include "base/arena.h"
#include "base/buffer.h"
#include "base/error.h"
#include "base/queue.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#define PEER_CONNECTIONS_MAX   64   /* To one member. */
#define PEER_WAITING_MAX       4096 /* Requests to one member that wait for a connection. */
#define PEER_IDLE_MS           60000
#define PEER_CHANNEL_RETRY_MS  10000
#define PEER_RESPONSE_SIZE_MAX (64 * 1024 * 1024)
#define PEER_READ_SIZE         (64 * 1024)

/* Responses of more bytes are received from a member only a few at a time, to bound their memory. */
#define PEER_RESPONSE_LARGE ((size_t)256 * 1024)
#define PEER_LARGE_MAX      4

struct peers;

struct peer_header {
    const char *name;
    const char *value;
};

struct peer_request {
    /* Set by the caller after peer_request_init(); borrowed until DONE. */
    void *data;
    uint64_t member_id;
    const char *method;
    const char *target; /* "/1.0/networks?project=p1"; sent unchanged. */
    /* Without Host, Content-Length and Connection, which are added. */
    const struct peer_header *headers;
    size_t n_headers;
    const char *body;
    size_t body_size;
    uint64_t deadline_us; /* Monotonic. */
    /* Set if the caller must know of each attempt that got no answer. */
    bool send_once;
    /* The request may share a channel with others, because its response is small. It is then sent
     * only once. Large requests, GET and HEAD still get a connection of their own, as do all
     * requests to a member that has refused a channel within PEER_CHANNEL_RETRY_MS. */
    bool is_shared;
    /* NULL, or the answer to this GET may have any size, but needs a Content-Length. Called after each
     * read that leaves the body incomplete, and must take the memory of PART, which only in the first
     * call may be empty. The status and the headers are then set, and RESPONSE_SIZE is that of the whole
     * body. Nothing is read, and no deadline applies, until peer_resume(). DONE gets the last part.
     * The request's connection doesn't count against PEER_CONNECTIONS_MAX, and isn't reused. */
    void (*on_part)(struct peer_request *request, struct buffer *part);
    void (*done)(struct peer_request *request);

    /* Read-only in DONE. ERROR_UNAVAILABLE: no connection could be made, or too many requests wait
     * for one; ERROR_IO: the connection broke; ERROR_PROTOCOL: the answer is malformed;
     * ERROR_TOO_LARGE; ERROR_INVALID: a header has a line break; ERROR_TIMEOUT; ERROR_CANCELED;
     * ERROR_NO_MEMORY. After an error the fields of the answer are undefined. */
    struct error error;
    /* The member may have received a part of the request, and may have carried it out. */
    bool sent;
    unsigned status;
    struct arena arena; /* The memory of the answer. The owner of the request closes it. */
    struct peer_header *response_headers;
    size_t n_response_headers;
    const char *response_body; /* A NUL follows. */
    size_t response_size;

    /* Private. */
    struct queue queue;                 /* Of waiting, shared or ended requests. */
    struct peer_connection *connection; /* The connection that sends the request. */
    struct peer_channel *channel;       /* Or the channel, with SLOT. */
    unsigned slot;
    bool ended; /* DONE will be called. */
    bool retried;
};

struct peers_options {
    uv_loop_t *loop;
    /* Returns a connected stream socket to member ID without blocking; usually tunnel_connect(). */
    int (*connect)(void *data, uint64_t member_id, int *ret_fd, struct error *error);
    void *data;
};

MUST_CHECK int peers_open(const struct peers_options *options, struct peers **ret_peers,
                          struct error *error);

/* Ends all requests with ERROR_CANCELED, also new ones. CLOSED is called on the loop when all
 * connections are closed; PEERS is freed then. */
void peers_close(struct peers *peers, void (*closed)(void *data), void *data);

void peer_request_init(struct peer_request *request);

/* Sends REQUEST. Never calls DONE before it returns. */
void peers_submit(struct peers *peers, struct peer_request *request);

/* Ends the request with ERROR_CANCELED, unless it has ended already. DONE is called soon, but not
 * before this function returns. Must not be called after DONE. */
void peer_cancel(struct peers *peers, struct peer_request *request);

/* Reads on after ON_PART, until the monotonic DEADLINE_US. Must not be called after DONE. */
void peer_resume(struct peers *peers, struct peer_request *request, uint64_t deadline_us);

/* Closes the member's idle connections, because the member was removed, or no longer leads. */
void peers_forget(struct peers *peers, uint64_t member_id);

/* Returns the first header of the answer with that name, in any case; NULL if there is none. */
const char *peer_header_get(const struct peer_request *request, const char *name);

#endif
