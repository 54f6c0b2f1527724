/* conn_sync.h - the *connection sync*: keeps the DSR connections of all nodes in this node's
 * kernel, so that they survive a failover. It also counts them, ends those that must end, and finds
 * the drained backends. Rounds (round.h) run one at a time in libuv's thread pool, and only while a
 * service has direct return. All functions and callbacks run on the loop. */
#ifndef LBSTATE_TRAFFIC_CONN_SYNC_H
#define LBSTATE_TRAFFIC_CONN_SYNC_H

#include "traffic/control/vip/vips.h"
#include "traffic/dataplane/flows/counters.h"
#include "traffic/dataplane/sync/removed_targets.h"

#include <jansson.h>

struct conn_sync;

/* Another node's request for the changes after CURSOR. The caller keeps it valid until DONE. */
struct conn_sync_question {
    int64_t cursor;
    struct json_writer *writer; /* Gets the answer's JSON members, maybe in another thread. */
    void *data;
    void (*done)(void *data);

    /* Private. */
    struct queue link;
    bool has_notes;
};

/* A request to see the sync table. The caller keeps it valid until DONE. */
struct conn_sync_visitor {
    void *data;
    void (*visit)(void *data, const struct sync_table_entry *entry); /* In another thread. */
    void (*done)(void *data, const struct removed_targets *removed_targets);

    struct queue link; /* Private. */
};

/* Call it before the first controller_settle(). Borrows VIPS. Errors: as round_init(). */
MUST_CHECK int conn_sync_open(uv_loop_t *loop, struct vips *vips, struct conn_sync **ret_conn_sync,
                              struct error *error);

/* Call it before controller_close(). CONN_SYNC may be NULL. Each pending conn_sync_ask() still calls its
 * DONE before the loop ends. */
void conn_sync_close(struct conn_sync *conn_sync);

/* True: a service with direct return is loaded in the kernel. */
bool conn_sync_is_active(const struct conn_sync *conn_sync);

/* Writes the answer to QUESTION, and calls its DONE once, maybe before returning. */
void conn_sync_ask(struct conn_sync *conn_sync, struct conn_sync_question *question);

/* Shows VISITOR each entry after the next reading of the maps, so visitors start no round. DONE is
 * called once, after this function has returned, and also if the sync has ended before. The sync
 * must be active. */
void conn_sync_visit(struct conn_sync *conn_sync, struct conn_sync_visitor *visitor);

/* Queues the connections in another node's ANSWER. ERROR_INVALID: malformed. ERROR_NO_MEMORY. */
MUST_CHECK int conn_sync_receive(struct conn_sync *conn_sync, const json_t *answer,
                                 struct error *error);

/* Returns how many received notes and removed targets aren't in the kernel yet. */
size_t conn_sync_count_waiting(const struct conn_sync *conn_sync);

/* Call it when this node has all connections that other nodes made before the catalog's REVISION. A
 * drain that began after REVISION can't finish yet, as its backend may have unknown connections. */
void conn_sync_set_horizon(struct conn_sync *conn_sync, int64_t revision);

/* Sets the highest catalog REVISION of any other node. Once this node's catalog has reached
 * REVISION, it lacks no record, so it drops the connections of addresses that have no record. */
void conn_sync_set_newest(struct conn_sync *conn_sync, int64_t revision);

/* Adds the open connections of all nodes to COUNTS, for the addresses that this node holds. */
void conn_sync_add_open(const struct conn_sync *conn_sync, struct counts *counts);

#endif
