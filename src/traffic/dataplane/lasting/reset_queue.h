/* reset_queue.h - the connections whose ends are still to be reset (resets.h). The queue paces the
 * resets and repeats them, because a lost packet or a missing answer leaves an end waiting. No I/O. */
#ifndef LBSTATE_TRAFFIC_RESET_QUEUE_H
#define LBSTATE_TRAFFIC_RESET_QUEUE_H

#include "traffic/dataplane/flows/flow_table.h"
#include "traffic/dataplane/flows/resets.h"

/* By then, the last announcement of a moved address has been sent. */
#define RESET_QUEUE_REPEAT_MS 3000

/* The most connections a second. The ends' answers must not flood the node. */
#define RESET_QUEUE_RATE 20000

/* The most repetitions a second for one host. Before 6.0, Linux sends 500 to 1,500 challenge ACKs a
 * second. The first try ignores that, so that other hosts are reset at once. */
#define RESET_QUEUE_HOST_RATE 400

/* How often RESET_SILENT_TARGET comes for a connection. */
#define RESET_QUEUE_TARGET_TRIES 3

/* A repetition that would wait longer is left out. The flow of an unanswered SYN lasts so long. */
#define RESET_QUEUE_WAIT_MAX_MS 120000

#define RESET_QUEUE_SLOT_MS 100
#define RESET_QUEUE_N_HOSTS 1024

struct reset_list {
    struct buffer items;
    size_t n_taken;
};

/* A zeroed queue is empty. Times are on one monotonic clock. */
struct reset_queue {
    uint64_t held_until_ms; /* Set by the owner. No reset is due before this time. */
    bool has_backlog;       /* Read-only. The last reset_queue_take() has left some first tries. */

    /* Private. */
    struct reset_list prompt;
    struct reset_list slots[RESET_QUEUE_WAIT_MAX_MS / RESET_QUEUE_SLOT_MS]; /* A ring, by time. */
    size_t n_paced;                        /* The items in SLOTS. */
    uint64_t first_slot;                   /* The earlier slots have been emptied. */
    uint64_t free_us[RESET_QUEUE_N_HOSTS]; /* By a hash: when a host may get its next repetition. */
    uint64_t taken_ms;
};

void reset_queue_close(struct reset_queue *queue);

/* Queues the ENDS of the TCP connection RECORD, except RESET_SILENT_TARGET. HEARS_TARGET: the
 * target's answer comes to this node. Beyond
 * FLOW_TABLE_MAX waiting resets, it does nothing. So do the next two. */
void reset_queue_add(struct reset_queue *queue, const struct flow_record *record,
                     enum reset_ends ends, bool hears_target);

/* Queues RESET_CLIENT, of which even the first try is due only RESET_QUEUE_REPEAT_MS after NOW_MS. */
void reset_queue_add_delayed(struct reset_queue *queue, const struct flow_record *record,
                             uint64_t now_ms);

/* Queues the repetitions of a RESET_BOTH that the caller has sent at NOW_MS, and whose answers come
 * to this node. */
void reset_queue_add_sent(struct reset_queue *queue, const struct flow_record *record,
                          uint64_t now_ms);

bool reset_queue_is_empty(const struct reset_queue *queue);

/* Appends a struct flow for each due connection to the buffer of its ends in OUT. */
void reset_queue_take(struct reset_queue *queue, uint64_t now_ms, struct buffer out[N_RESET_ENDS]);

#endif
