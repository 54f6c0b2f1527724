/* probe_scheduler.h - starts the regular probes of each target when they are due and their queue
 * has room, and counts their results. Only prober.c uses it. Everything runs on the loop. */
#ifndef LBSTATE_TRAFFIC_PROBE_SCHEDULER_H
#define LBSTATE_TRAFFIC_PROBE_SCHEDULER_H

#include "traffic/probes/alarms.h"
#include "traffic/probes/probe_attempt.h"
#include "traffic/probes/probe_group.h"
#include "traffic/probes/probe_state.h"

struct probe_scheduler {
    uv_loop_t *loop;
    struct probe_tools tools;

    /* Private. */
    struct hash_table probe_groups;
    uint32_t last_serial;
    struct queue news; /* Probes whose subscribers are still to be told the current results. */
    uv_timer_t timer;  /* Starts queued probes, and updates the subscribers of those in NEWS. */
    struct alarms alarms;
    uint64_t next_warning_ms;
    unsigned n_closing;
};

/* A probe's membership of its group (probe_group.h). */
struct probe_group_place {
    struct probe_group_members *members;
    struct queue link;
};

/* The regular probes of one target with one struct probe_key. */
struct probe {
    struct probe_subject subject; /* First, so that on_done() can cast its pointer. */
    struct hash_entry entry;      /* For the owner's table. */
    struct queue subscribers;     /* The owner adds and removes them. */
    struct probe_state state;

    /* Private. */
    struct probe_scheduler *scheduler;
    struct queue news_link; /* Linked while the subscribers await an update. */
    struct side_probe *side;

    /* The last probe is being repeated, because it failed but its control passed. */
    bool is_repeated;
    uint8_t queue; /* An enum queue_kind. */
    uint32_t serial;
    struct queue queue_link; /* Linked while the probe waits in QUEUE. */
    struct alarm alarm;      /* For the next probe, or for the running attempt's next step. */
    uint64_t started_ms;
    uint64_t next_hurry_ms; /* Until then probe_hurry() does nothing. */

    struct probe_group_place in_probe_group[]; /* One element with direct return, else none. */
};

/* SCHEDULER must be zeroed. */
void probe_scheduler_init(struct probe_scheduler *scheduler, uv_loop_t *loop);

/* All probes must have been freed. The loop frees SCHEDULER later, with free(). */
void probe_scheduler_close(struct probe_scheduler *scheduler);

/* Begins to probe a target whose status so far is STATUS, at once if that is CHECK_UNKNOWN. The
 * probe takes over the caller's reference to KEY's settings. */
struct probe *probe_new(struct probe_scheduler *scheduler, const struct probe_key *key,
                        enum check_status status);
void probe_free(struct probe *probe);

/* Probes an online target now instead of when it is due, at most once in its interval. */
void probe_hurry(struct probe *probe);

/* Starts an attempt now, in place of one that is under way. */
void probe_repeat(struct probe *probe);

/* Calls probe_state_tell() for each subscriber soon, but not before this returns. */
void probe_tell_soon(struct probe *probe);

#endif
