#include "traffic/probes/probe_state.h"

#include "base/xalloc.h"

#include <stdlib.h>

#define UNRESPONSIVE_REASON "Timed out: it has stopped answering"

void probe_state_close(struct probe_state *state)
{
    free(state->reason);
    state->reason = NULL;
}

enum probe_responsiveness probe_state_get_responsiveness(const struct probe_state *state,
                                                         const struct check_settings *settings)
{
    if (state->count.status != CHECK_OFFLINE && probe_timing_is_slow(&state->timing, settings)) {
        return state->timing.state == PROBE_TIMING_SLOW ? PROBE_SLOW : PROBE_UNRESPONSIVE;
    }
    return probe_timing_is_late(&state->timing, settings) ? PROBE_LATE : PROBE_PROMPT;
}

void probe_state_introduce(const struct probe_state *state, const struct check_settings *settings,
                           struct probe_subscriber *subscriber, enum check_status known)
{
    /* An edit of a record replaces its subscribers. If the old subscriber had taken an unresponsive
     * target offline with prober_give_up(), the new one keeps the target offline. */
    const bool is_given_up = known == CHECK_OFFLINE &&
                             probe_state_get_responsiveness(state, settings) == PROBE_UNRESPONSIVE;

    subscriber->status = known;
    subscriber->outcome = PROBE_UNKNOWN;
    subscriber->responsiveness = is_given_up ? PROBE_GIVEN_UP : PROBE_PROMPT;
    if (subscriber->freshness != PROBE_BLOCKED) {
        subscriber->freshness = state->is_awaited ? PROBE_AWAITED : PROBE_CURRENT;
    }
}

void probe_state_tell(const struct probe_state *state, const struct check_settings *settings,
                      struct probe_subscriber *subscriber)
{
    const struct probe_subscriber before = *subscriber;
    const enum probe_responsiveness found = probe_state_get_responsiveness(state, settings);
    const bool is_given_up = found == PROBE_UNRESPONSIVE && before.responsiveness == PROBE_GIVEN_UP;
    struct probe_reason reason = {CAUSE_NONE, ""};

    if (is_given_up) {
        reason = (struct probe_reason){CAUSE_TIMEOUT, UNRESPONSIVE_REASON};
    } else if (state->count.status == CHECK_OFFLINE) {
        reason = state->reason != NULL
                     ? (struct probe_reason){state->cause, state->reason}
                     : (struct probe_reason){CAUSE_OTHER, "Has not passed enough probes yet"};
    }
    subscriber->cause = reason.cause;
    subscriber->responsiveness = is_given_up ? PROBE_GIVEN_UP : found;
    subscriber->outcome = is_given_up ? PROBE_DOWN : state->outcome;
    if (subscriber->outcome != PROBE_UNKNOWN) {
        subscriber->status = is_given_up ? CHECK_OFFLINE : state->count.status;
    }
    if (state->n_voids == PROBE_VOIDS_MAX) {
        subscriber->freshness = PROBE_BLOCKED;
    } else if (!state->is_awaited) {
        subscriber->freshness = PROBE_CURRENT;
    }
    if (state->has_new_reason || subscriber->responsiveness == PROBE_UNRESPONSIVE ||
        subscriber->status != before.status || subscriber->outcome != before.outcome ||
        subscriber->responsiveness != before.responsiveness ||
        subscriber->freshness != before.freshness) {
        subscriber->on_change(subscriber, reason.text);
    }
}

void probe_state_add_to_history(struct probe_state *state, const struct check_settings *settings,
                                const struct probe_result *result, uint64_t started_ms,
                                uint64_t now_ms)
{
    struct probe_history *history = &state->history;

    if (result->decision == PROBE_PASSED &&
        (history->started_ms == 0 || history->cause != CAUSE_NONE)) {
        history->passing_ms = now_ms;
    }
    history->started_ms = started_ms;
    history->cause = probe_result_cause(result);
    history->n_failures +=
        result->decision == PROBE_FAILED && !probe_cause_is_role(history->cause, settings);
}

void probe_state_keep_reason(struct probe_state *state, const struct check_settings *settings,
                             const struct probe_result *result)
{
    char reason[PROBE_REASON_SIZE];
    const struct probe_reason latest = {probe_result_cause(result), reason};
    bool is_offline = state->count.status == CHECK_OFFLINE;

    probe_result_format(result, reason, sizeof reason);
    if (is_offline && state->reason != NULL &&
        !probe_reason_yields(&state->streak, (struct probe_reason){state->cause, state->reason},
                             latest, settings)) {
        return;
    }
    xtext_set(&state->reason, reason);
    state->cause = latest.cause;
    state->has_new_reason = is_offline;
}
