/* load.h - what the core of the load generator and its protocols know of each other.
 *
 * A client has one connection and one request under way. The core (load.c) sends and
 * receives; a protocol writes requests into connection->out and reads answers from
 * connection->in. */
#ifndef LBSTATE_BENCH_LOAD_H
#define LBSTATE_BENCH_LOAD_H

#include "base/buffer.h"

#include <stdint.h>

enum operation {
    OPERATION_CREATE, /* Fails if there is a record with the same address. */
    OPERATION_UPDATE, /* Replaces a record that is there. */
    OPERATION_GET,    /* Shows every write that was acknowledged before. */
    OPERATION_GET_LOCAL,
    OPERATION_LIST, /* All records that are listed (record.h), whole. */
    OPERATION_MAX
};

struct request {
    enum operation operation;
    uint64_t number;  /* Of the record. */
    uint64_t version; /* Goes into the record, so that an update changes it. */
};

struct connection {
    struct buffer in; /* Received; the protocol consumes it. */
    struct buffer out;
    void *state; /* The protocol's own, state_size bytes, zeroed when the connection opens. */
};

enum answer {
    ANSWER_PARTIAL, /* The rest has yet to come. */
    ANSWER_GOOD,
    ANSWER_BAD, /* Refused, or not what was asked for. */
};

#define PROBLEM_SIZE 300

struct protocol {
    const char *name;
    size_t state_size;

    void (*ask)(struct connection *connection, const struct request *request);

    /* Takes the answer to REQUEST, if it is complete. PROBLEM says what is bad about it. */
    enum answer (*read)(struct connection *connection, const struct request *request,
                        char problem[PROBLEM_SIZE]);
};

extern const struct protocol protocol_lbstate;
extern const struct protocol protocol_etcd;

#endif
