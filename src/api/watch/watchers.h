/* watchers.h - the open streams of /2.0/watch (doc/reference/watch.md). All functions run on the
 * loop. */
#ifndef LBSTATE_API_WATCH_WATCHERS_H
#define LBSTATE_API_WATCH_WATCHERS_H

#include "api/api.h"
#include "records/record_scan.h"

#define WATCH_CONTENT_TYPE "application/x-ndjson"

struct moments;

#define WATCHERS_OF_TENANT_MAX 256 /* Of one restricted certificate. */

struct watch_limits {
    /* A quarter of them is reserved for clients of the first socket, and half for local clients. */
    unsigned watchers;
    size_t memory_size;   /* Bytes of unsent lines, above which watchers wait for room. */
    unsigned stall_ms;    /* Above MEMORY_SIZE, a watcher that reads nothing this long is closed. */
    unsigned idle_ms;     /* The same below it. */
    unsigned patience_ms; /* Streams end after this time without a confirmed leader. */
};

#define WATCH_LIMITS_DEFAULT                                                                       \
    {                                                                                              \
        .watchers = 4096, .memory_size = 64 * 1024 * 1024, .stall_ms = 2000, .idle_ms = 120000,    \
        .patience_ms = 5000,                                                                       \
    }

/* What a client asks for. The texts are borrowed for watchers_add() only. */
struct watch_query {
    struct record_filter filter;
    bool wants_all;  /* Begin with all records. */
    int64_t since;   /* Otherwise: the revision after which the stream begins. */
    int64_t current; /* The revision that the cluster has just confirmed. */
    bool is_local;   /* CURRENT is only that of this member's copy. The stream needs no leader. */
    const char *history;
};

/* Opens api->feed and api->watchers. ERROR_NO_MEMORY: watchers_close() is needed all the same. */
MUST_CHECK int watchers_open(struct api *api, const struct watch_limits *limits,
                             struct error *error);

/* Ends all streams, and then closes api->feed, which must have no other followers. Calls CLOSED on
 * the loop, maybe before it returns. */
void watchers_close(struct api *api, void (*closed)(void *data), void *data);

/* Starts a stream for the client of CALL, and ends CALL. After an error the caller must answer.
 * ERROR_UNAVAILABLE: there are too many watchers. Errors of http_take_socket(). */
MUST_CHECK int watchers_add(struct api_call *call, const struct watch_query *query,
                            struct error *error);

/* Returns the moments, for a request of another member. */
struct moments *watchers_use_moments(struct watchers *watchers);

struct watch_metrics {
    unsigned watchers;
    size_t memory;   /* Bytes of unsent lines. */
    uint64_t resets; /* Lines of that type. */
};

/* WATCHERS may be NULL. */
struct watch_metrics watchers_get_metrics(const struct watchers *watchers);

/* Returns the number of watchers of the certificate with FINGERPRINT. WATCHERS may be NULL. */
unsigned watchers_count(const struct watchers *watchers, const char *fingerprint);

#endif
