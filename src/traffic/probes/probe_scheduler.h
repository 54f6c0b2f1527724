/* probe_scheduler.h - runs the regular probes of each target: their turns, their places in the queues, their
 * side probes, and the counting of their results. A part of prober.h, which has the subscribers. On the loop. */
#ifndef LBSTATE_TRAFFIC_PROBE_SCHEDULER_H
#define LBSTATE_TRAFFIC_PROBE_SCHEDULER_H

#include "traffic/probes/alarms.h"
#include "traffic/probes/probe_attempt.h"
#include "traffic/probes/probe_group_table.h"
#include "traffic/probes/probe_state.h"

/* Embedded in its owner. */
struct probe_scheduler {
    uv_loop_t *loop;
    struct probe_tools tools;

    /* Private. */
    struct hash_table probe_groups; /* For probe_group_table.h. */
    uint32_t last_serial;
    struct queue news; /* Probes with a result that a new subscriber lacks. */
    uv_timer_t timer;  /* For the queues and the news. */
    struct alarms alarms;
    uint64_t next_warning_ms;
    void (*closed)(struct probe_scheduler *scheduler);
    unsigned n_closing; /* Of its timers. */
};

/* The probes with one key. */
struct probe {
    struct probe_subject subject; /* First, for on_done(). */
    struct hash_entry entry;      /* For the owner, */
    struct queue subscribers;     /* who also adds and removes these. */
    struct probe_state state;

    /* Private. */
    struct probe_scheduler *scheduler;
    struct queue news_link;  /* In the scheduler's news. */
    struct side_probe *side; /* NULL: none runs. */

    bool is_repeated; /* Its last result blamed the source, and wasn't counted. */
    uint8_t queue;    /* An enum queue_kind. */
    uint32_t serial;
    struct queue queue_link; /* While it waits for its queue. */
    struct alarm alarm;      /* For its next turn, or for the next step of its attempt. */
    uint64_t started_ms;
    uint64_t next_hurry_ms; /* The earliest time. */

    struct probe_group_place in_probe_group[]; /* One with direct return, and else none. */
};

/* SCHEDULER is zeroed. Without memory the process ends, as in probe_new(). */
void probe_scheduler_init(struct probe_scheduler *scheduler, uv_loop_t *loop);

/* There must be no probe. CLOSED may free the memory. */
void probe_scheduler_close(struct probe_scheduler *scheduler,
                           void (*closed)(struct probe_scheduler *scheduler));

/* Takes over the settings of KEY. With CHECK_UNKNOWN the first turn comes at once. */
struct probe *probe_new(struct probe_scheduler *scheduler, const struct probe_key *key,
                        enum check_status status);
void probe_free(struct probe *probe);

/* Brings the next turn of an online target forward, at most once in its interval. */
void probe_hurry(struct probe *probe);

/* Starts an attempt now, in place of one that is under way. */
void probe_repeat(struct probe *probe);

/* Brings the subscribers up to date, but not before this returns. */
void probe_tell_soon(struct probe *probe);

#endif
