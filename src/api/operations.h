/* operations.h - finished operations.
 *
 * Where Incus works in the background, it answers with an operation, and the client waits until
 * that has finished. lbstate does the work before it answers, so its operations are finished from
 * the start. An operation is kept as long as in Incus, but only the latest OPERATIONS_MAX are kept.
 * Tokens, which are running operations in Incus, are records (cluster_tokens.h, certificate_tokens.h).
 *
 * A zeroed struct operations is valid and empty. */
#ifndef LBSTATE_API_OPERATIONS_H
#define LBSTATE_API_OPERATIONS_H

#include "api/events.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json_writer.h"

#include <stddef.h>
#include <stdint.h>

#define OPERATIONS_MAX    64
#define OPERATION_KEPT_US (5 * UINT64_C(1000000))
#define OPERATION_ID_SIZE 37 /* A UUID and a NUL. */

struct api_call;

struct operation {
    char id[OPERATION_ID_SIZE]; /* "": this place is free. */
    const char *description;    /* A literal. */
    char done_at[CLOCK_TEXT_SIZE];
    uint64_t done_us; /* Monotonic. */
};

struct operations {
    struct operation ring[OPERATIONS_MAX];
    size_t next; /* Index of the oldest operation, which the next one replaces. */
};

/* Makes a random UUID. ERROR_INTERNAL: no random bytes. */
MUST_CHECK int operation_make_id(char out[OPERATION_ID_SIZE], struct error *error);

/* *RET_OPERATION is valid until OPERATIONS_MAX others were added. ERROR_INTERNAL: no random
 * bytes. */
MUST_CHECK int operations_add(struct operations *operations, const char *description,
                              uint64_t now_us, const struct operation **ret_operation,
                              struct error *error);

/* Returns NULL if there is no such operation, or it is no longer kept. */
const struct operation *operations_find(const struct operations *operations, const char *id,
                                        uint64_t now_us);

bool operation_is_retained(const struct operation *operation, uint64_t now_us);

/* Writes the operation as Incus writes a successful one. LOCATION: the member that ran it, or
 * "none". */
void operation_to_json(struct json_writer *w, const struct operation *operation,
                       const char *location);

/* Write the operation of a token, which runs since CREATED_AT (wall clock, seconds). The caller writes
 * the members "resources" and "metadata" between the two calls. */
void operation_begin_token(struct json_writer *w, const char *id, int64_t created_at);
void operation_end_token(struct json_writer *w, const char *location);

/* Writes the member KEY with a time of the wall clock. */
void operation_write_time(struct json_writer *w, const char *key, int64_t seconds);

/* Publishes an event about the operation, for subscribers of every project. */
void operation_publish(const struct operation *operation, const char *location,
                       struct events *events);

/* Answers CALL with 202 and OPERATION. */
void operation_respond(struct api_call *call, const struct operation *operation, int64_t revision);

#endif
