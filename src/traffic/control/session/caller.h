/* caller.h - sends one kind of request to lbstated, one at a time, without blocking the loop. It
 * logs when requests begin to fail, and when they succeed again. */
#ifndef LBSTATE_TRAFFIC_CALLER_H
#define LBSTATE_TRAFFIC_CALLER_H

#include "base/buffer.h"
#include "http/peers.h"

#include <jansson.h>

struct caller_options {
    uv_loop_t *loop;
    const char *socket; /* Borrowed, as are METHOD and PATH. */
    const char *method;
    const char *path;
    /* The time limit that each request gives lbstated. Without a response, the request fails after
     * twice that time. */
    unsigned timeout_ms;
    uint64_t quiet_until_us; /* No failure is logged before this time (monotonic). */
    void *data;
    /* Called when a request ends. METADATA is the response's, borrowed; NULL after a failure. */
    void (*done)(void *data, const json_t *metadata);
};

struct caller {
    struct buffer body; /* The next request's body. Write it only while IS_BUSY is false. */

    /* Read-only. */
    bool is_busy;
    uint64_t sent_us; /* When the last request was sent, on the monotonic clock. */
    unsigned status;  /* The HTTP status of its response; 0: there was none. */

    /* Private. */
    struct caller_options options;
    struct peers *peers;
    struct peer_request request;
    struct peer_header headers[2];
    char timeout[16];
    uint64_t failing_since_us; /* 0: the last request has succeeded. */
    bool has_logged;
    bool is_slow; /* Requests get a longer time limit, until one takes under half the usual. */
};

/* OPTIONS is copied. ERROR_IO: libuv can't make a handle. ERROR_NO_MEMORY. */
MUST_CHECK int caller_open(struct caller *caller, const struct caller_options *options,
                           struct error *error);

/* CALLER may be zeroed. DONE isn't called any more. CALLER must live until the loop has ended. */
void caller_close(struct caller *caller);

/* Sends a request with BODY, which is emptied afterwards. */
void caller_send(struct caller *caller);

#endif
