/* keeper.h - keeps the direct connections of all nodes in this node's kernel. It counts them, ends those
 * that must not go on, and finds the backends that are drained. Rounds run in libuv's thread pool, one at
 * a time, and only while there is a direct service. All functions and callbacks run on the loop. */
#ifndef LBSTATE_TRAFFIC_KEEPER_H
#define LBSTATE_TRAFFIC_KEEPER_H

#include "traffic/decisions/vips.h"
#include "traffic/kernel/counters.h"

#include <jansson.h>

struct keeper;

/* Another node's question for the changes after CURSOR. Embedded in its owner. */
struct keeper_question {
    int64_t cursor;
    struct json_writer *writer; /* Gets the members of the answer, maybe in another thread. */
    void *data;
    void (*done)(void *data);

    /* Private. */
    struct queue link;
    bool has_notes;
};

/* Comes before the first vips_settle(). VIPS is borrowed. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int keeper_open(uv_loop_t *loop, struct vips *vips, struct keeper **ret_keeper,
                           struct error *error);

/* Comes before vips_close(). KEEPER may be NULL. Open questions are still done, while the loop runs
 * to its end. */
void keeper_close(struct keeper *keeper);

/* True: the kernel has a direct service. */
bool keeper_is_active(const struct keeper *keeper);

/* Calls DONE once, maybe before it returns. */
void keeper_ask(struct keeper *keeper, struct keeper_question *question);

/* Takes the connections in another node's ANSWER. ERROR_INVALID, ERROR_NO_MEMORY. */
MUST_CHECK int keeper_receive(struct keeper *keeper, const json_t *answer, struct error *error);

/* Returns how many of the received notes and targets aren't in the kernel yet. */
size_t keeper_count_waiting(const struct keeper *keeper);

/* The keeper has received all connections that other nodes have made with older rules than those of
 * REVISION. No later change of a backend counts as drained. */
void keeper_set_horizon(struct keeper *keeper, int64_t revision);

/* No other node has told of later records than those of REVISION. Once this node has these, it drops the
 * connections of addresses that it doesn't know. */
void keeper_set_newest(struct keeper *keeper, int64_t revision);

/* Adds the open connections of all nodes to COUNTS, for the addresses of which this node is the holder. */
void keeper_add_open(const struct keeper *keeper, struct counts *counts);

#endif
