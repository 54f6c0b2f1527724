/* probe_state.h - what the probes of one target have found, and what a subscriber learns of it.
 * probe_scheduler.h decides when the probes run. SETTINGS are those of the probes. No I/O. */
#ifndef LBSTATE_TRAFFIC_PROBE_STATE_H
#define LBSTATE_TRAFFIC_PROBE_STATE_H

#include "base/queue.h"
#include "traffic/probes/probe_timing.h"

#define PROBE_VOIDS_MAX 3

struct probe;

/* Whether a target answers within the default timeout. probe_timing.h has the transitions. The
 * functions below rely on the order of the values. */
enum probe_responsiveness {
    PROBE_PROMPT,
    PROBE_LATE,         /* The target answers late, but is offline or was never seen faster. */
    PROBE_SLOW,         /* The target isn't offline, but now exceeds the default timeout. */
    PROBE_UNRESPONSIVE, /* The target used to answer in time, and has stopped answering. */
    PROBE_GIVEN_UP,     /* Unresponsive, and offline for one subscriber; see prober_give_up(). */
};

/* Whether a subscriber's outcome is up to date. */
enum probe_freshness {
    PROBE_CURRENT,
    PROBE_AWAITED, /* The result of the probe that prober_renew() asked for is still to come. */
    PROBE_BLOCKED, /* The last probes were void. prober_renew() resets this to PROBE_AWAITED. */
};

/* One user of a target's probes. Its owner zeroes it, and sets the members above "Read-only". */
struct probe_subscriber {
    /* Called when a read-only member or the reason has changed, or a side probe of an unresponsive
     * target has failed. REASON says why the target is offline, is "" otherwise, and is valid
     * during the call. The function must not add or remove a subscriber. */
    void (*on_change)(struct probe_subscriber *subscriber, const char *reason);
    void *data;

    /* The probes' source: a listen address that this node answers for. NULL: its own address. */
    const struct ip *source;
    /* Direct return: the listen address to which the probes go. SOURCE is then NULL. */
    const struct ip *destination;
    bool rechecks_status; /* True: probe at once, and let that one result set the status. */
    bool was_quick;       /* An earlier holder has found that the target answers in time. */
    bool expects_answer;  /* A UDP target fails unless it or its host answers. */

    /* Read-only: what the probes have found, as far as this subscriber has been told. */
    enum check_status status;   /* Before the first result: the status passed to prober_add(). */
    enum probe_cause cause;     /* Why the target is offline, or CAUSE_NONE. */
    enum probe_outcome outcome; /* Of the last probe. */
    enum probe_responsiveness responsiveness;
    enum probe_freshness freshness;

    /* Private. */
    struct probe *probe;
    struct queue link;
};

/* The results of a target's probes since this node began them. The times are by the loop's clock. */
struct probe_history {
    uint64_t started_ms;    /* When the last probe with a result began. 0: none has one. */
    uint64_t passing_ms;    /* When the first pass since the last failure ended. */
    uint32_t n_failures;    /* Failed probes, except those for which probe_cause_is_role() holds. */
    enum probe_cause cause; /* Why the last probe failed. CAUSE_NONE: it passed. */
};

/* What the probes of one target have found. It begins zeroed, apart from the status in COUNT. */
struct probe_state {
    struct probe_count count;
    struct probe_timing timing;
    char *reason; /* The text of the failure to report. NULL: no probe has failed. */
    struct probe_streak streak;
    struct probe_history history;

    /* Bit fields save memory, as a node may probe 30,000 targets. */
    enum probe_outcome outcome : 8;
    enum probe_cause cause : 8; /* The code of the failure that REASON describes. */
    bool has_new_reason : 1;    /* The subscribers haven't been told REASON yet. */
    bool is_awaited : 1;        /* prober_renew() was called, and its probe has no result yet. */
    uint8_t n_voids;            /* Probes in a row that this node failed to make; capped. */
};

void probe_state_close(struct probe_state *state);

static inline bool probe_is_slow(enum probe_responsiveness responsiveness)
{
    return responsiveness >= PROBE_SLOW;
}

static inline bool probe_is_unresponsive(enum probe_responsiveness responsiveness)
{
    return responsiveness >= PROBE_UNRESPONSIVE;
}

/* True: the health report to lbstated says that the target answers after the default timeout. */
static inline bool probe_is_late(enum probe_responsiveness responsiveness)
{
    return responsiveness == PROBE_LATE || responsiveness == PROBE_SLOW;
}

/* Never returns PROBE_GIVEN_UP: that value belongs to one subscriber, not to the shared STATE. */
enum probe_responsiveness probe_state_get_responsiveness(const struct probe_state *state,
                                                         const struct check_settings *settings);

/* Sets SUBSCRIBER's status to KNOWN and its outcome to PROBE_UNKNOWN. ON_CHANGE isn't called. */
void probe_state_introduce(const struct probe_state *state, const struct check_settings *settings,
                           struct probe_subscriber *subscriber, enum check_status known);

/* Copies the results in STATE to SUBSCRIBER, and calls its ON_CHANGE if anything has changed. */
void probe_state_tell(const struct probe_state *state, const struct check_settings *settings,
                      struct probe_subscriber *subscriber);

/* Records RESULT, which must be a pass or a failure. The times are by the loop's clock. */
void probe_state_add_to_history(struct probe_state *state, const struct check_settings *settings,
                                const struct probe_result *result, uint64_t started_ms,
                                uint64_t now_ms);

/* Stores the failure RESULT as the reason to report. An offline target keeps its old reason until
 * probe_reason_yields() is true. */
void probe_state_keep_reason(struct probe_state *state, const struct check_settings *settings,
                             const struct probe_result *result);

#endif
