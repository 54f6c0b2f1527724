/* reset_queue.h - the connections whose ends are still to be reset (resets.h). The queue paces the
 * resets, and repeats each one, because one lost packet would leave an end waiting. No I/O. */
#ifndef LBSTATE_TRAFFIC_RESET_QUEUE_H
#define LBSTATE_TRAFFIC_RESET_QUEUE_H

#include "traffic/flows/flow_table.h"
#include "traffic/flows/resets.h"

/* By then, the last announcement of a moved address has been sent. */
#define RESET_QUEUE_REPEAT_MS 3000

/* The most connections a second. The ends' answers must not flood the node. */
#define RESET_QUEUE_RATE 20000

/* A zeroed queue is empty. Times are on one monotonic clock. */
struct reset_queue {
    uint64_t held_until_ms; /* Set by the owner. No reset is due before this time. */

    /* Private. */
    struct reset_list {
        struct buffer items;
        size_t n_taken;
    } prompt, delayed;
    uint64_t taken_ms;
};

void reset_queue_close(struct reset_queue *queue);

/* Queues the ENDS of the TCP connection RECORD. Without memory the process ends (base/xalloc.h).
 * Beyond FLOW_TABLE_MAX waiting connections, it does nothing. */
void reset_queue_add(struct reset_queue *queue, const struct flow_record *record,
                     enum reset_ends ends);

/* The same, but the first reset is due only RESET_QUEUE_REPEAT_MS after NOW_MS. */
void reset_queue_add_delayed(struct reset_queue *queue, const struct flow_record *record,
                             enum reset_ends ends, uint64_t now_ms);

bool reset_queue_is_empty(const struct reset_queue *queue);

/* Appends a struct flow for each due connection to the buffer of its ends in OUT. */
void reset_queue_take(struct reset_queue *queue, uint64_t now_ms, struct buffer out[N_RESET_ENDS]);

#endif
