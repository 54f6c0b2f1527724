/* probe_state.h - what the probes of one target have found, and what a subscriber learns of it.
 * probe_scheduler.h decides when the probes run. SETTINGS are those of the probes. No I/O. */
#ifndef LBSTATE_TRAFFIC_PROBE_STATE_H
#define LBSTATE_TRAFFIC_PROBE_STATE_H

#include "base/queue.h"
#include "traffic/probes/probe_timing.h"

#define PROBE_VOIDS_MAX 3

struct probe;

/* Embedded in its owner. */
struct probe_subscriber {
    void *data;
    /* A listen address that this node answers for. NULL: probes have the node's own address. */
    const struct ip *source;
    /* Instead of a source: the listen address of direct return, which any node can probe. */
    const struct ip *destination;

    /* The status has changed. REASON is "" for CHECK_ONLINE, and is valid during the call. The
     * function must not add or remove a subscriber. */
    void (*on_status)(struct probe_subscriber *subscriber, enum check_status status,
                      const char *reason);
    /* OUTCOME or the reason has changed. It is called after ON_STATUS, in the same way, and may be NULL. */
    void (*on_outcome)(struct probe_subscriber *subscriber, const char *reason);

    bool rechecks_status; /* It is probed at once, and the first result decides. */
    bool was_quick;       /* The stored health says that the target answers in time. */
    bool expects_answer;  /* A UDP target fails unless it or its host answers. */

    enum probe_outcome outcome; /* Read-only: that of the last probe. */
    /* Read-only: the target misses the default timeout, but isn't offline (probe_timing.h). Its status may
     * still be unknown. ON_OUTCOME follows each change. */
    bool is_slow;
    bool is_unresponsive; /* The same for that state. ON_OUTCOME follows each failed side probe. */
    bool is_late;         /* Read-only: see probe_timing_is_late(). ON_OUTCOME follows a change. */
    bool has_given_up;    /* Read-only: see prober_give_up(). */
    bool awaits_result;   /* Read-only: OUTCOME is older than the last prober_renew(). */
    bool is_blocked;      /* Read-only: this node can't send probes. prober_renew() clears it. */
    enum probe_cause cause; /* Read-only: that of the callbacks' REASON. */

    /* Private. */
    enum check_status known;
    struct probe *probe;
    struct queue link;
};

/* What the probes of a target have found since this node began them. */
struct probe_history {
    uint64_t started_ms;    /* The loop's time for the last probe that has a result. 0: none has. */
    uint64_t passing_ms;    /* The same for the end of the first pass since the last failure. */
    uint32_t n_failures;    /* Another role is none. */
    enum probe_cause cause; /* Of the last probe. */
};

/* It begins zeroed, apart from the status in COUNT. */
struct probe_state {
    struct probe_count count;
    struct probe_timing timing;
    char *reason; /* Why it fails; see probe_reason_yields(). NULL: it never has. */
    struct probe_streak streak;
    struct probe_history history;

    /* A node may have 30,000 probes, so these share a word. While OUTCOME is unknown, the status is
     * what the first subscriber knew. */
    enum probe_outcome outcome : 8;
    enum probe_cause cause : 8; /* Of REASON. */
    bool has_new_reason : 1;    /* The subscribers don't know it yet. */
    bool is_awaited : 1;        /* See prober_renew(). */
    uint8_t n_voids;            /* Void results in a row, up to PROBE_VOIDS_MAX. */
};

void probe_state_close(struct probe_state *state);

/* Returns the state of the timing for the subscribers. That of an offline target doesn't concern them. */
enum probe_timing_state probe_state_get_lateness(const struct probe_state *state,
                                                 const struct check_settings *settings);

/* Brings SUBSCRIBER up to date, and calls its functions for what has changed. */
void probe_state_tell(const struct probe_state *state, const struct check_settings *settings,
                      struct probe_subscriber *subscriber);

/* RESULT has passed or failed. The times are those of the loop. */
void probe_state_add_to_history(struct probe_state *state, const struct check_settings *settings,
                                const struct probe_result *result, uint64_t started_ms,
                                uint64_t now_ms);

/* RESULT has failed. Its reason replaces the kept one, if that yields. False: out of memory. */
bool probe_state_keep_reason(struct probe_state *state, const struct check_settings *settings,
                             const struct probe_result *result);

#endif
