/* conn_sync.h - keeps the direct connections of all nodes in this node's kernel. It counts them,
 * ends those that must not go on, and finds the backends that are drained. Rounds run in libuv's
 * thread pool, one at a time, and only while there is a direct service. All functions and callbacks
 * run on the loop. */
#ifndef LBSTATE_TRAFFIC_CONN_SYNC_H
#define LBSTATE_TRAFFIC_CONN_SYNC_H

#include "traffic/core/vips.h"
#include "traffic/flows/counters.h"

#include <jansson.h>

struct conn_sync;

/* Another node's question for the changes after CURSOR. Embedded in its owner. */
struct conn_sync_question {
    int64_t cursor;
    struct json_writer *writer; /* Gets the members of the answer, maybe in another thread. */
    void *data;
    void (*done)(void *data);

    /* Private. */
    struct queue link;
    bool has_notes;
};

/* Comes before the first vips_settle(). VIPS is borrowed. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int conn_sync_open(uv_loop_t *loop, struct vips *vips, struct conn_sync **ret_conn_sync,
                              struct error *error);

/* Comes before vips_close(). CONN_SYNC may be NULL. Open questions are still done, while the loop
 * runs to its end. */
void conn_sync_close(struct conn_sync *conn_sync);

/* True: the kernel has a direct service. */
bool conn_sync_is_active(const struct conn_sync *conn_sync);

/* Calls DONE once, maybe before it returns. */
void conn_sync_ask(struct conn_sync *conn_sync, struct conn_sync_question *question);

/* Takes the connections in another node's ANSWER. ERROR_INVALID, ERROR_NO_MEMORY. */
MUST_CHECK int conn_sync_receive(struct conn_sync *conn_sync, const json_t *answer,
                                 struct error *error);

/* Returns how many of the received notes and targets aren't in the kernel yet. */
size_t conn_sync_count_waiting(const struct conn_sync *conn_sync);

/* The connection sync has received all connections that other nodes have made with older rules than
 * those of REVISION. No later change of a backend counts as drained. */
void conn_sync_set_horizon(struct conn_sync *conn_sync, int64_t revision);

/* No other node has told of later records than those of REVISION. Once this node has these, it drops the
 * connections of addresses that it doesn't know. */
void conn_sync_set_newest(struct conn_sync *conn_sync, int64_t revision);

/* Adds the open connections of all nodes to COUNTS, for the addresses of which this node is the holder. */
void conn_sync_add_open(const struct conn_sync *conn_sync, struct counts *counts);

#endif
