#include "traffic/probes/probe_state.h"

#include <stdlib.h>
#include <string.h>

#define UNRESPONSIVE_REASON "Timed out: it has stopped answering"

void probe_state_close(struct probe_state *state)
{
    free(state->reason);
    state->reason = NULL;
}

enum probe_timing_state probe_state_get_lateness(const struct probe_state *state,
                                                 const struct check_settings *settings)
{
    return state->count.status != CHECK_OFFLINE && probe_timing_is_slow(&state->timing, settings)
               ? (enum probe_timing_state)state->timing.state
               : PROBE_TIMING_PROMPT;
}

void probe_state_tell(const struct probe_state *state, const struct check_settings *settings,
                      struct probe_subscriber *subscriber)
{
    const struct probe_subscriber before = *subscriber;
    const enum probe_timing_state lateness = probe_state_get_lateness(state, settings);
    enum check_status status = state->count.status;
    struct probe_reason reason = {CAUSE_NONE, ""};

    subscriber->is_slow = lateness != PROBE_TIMING_PROMPT;
    subscriber->is_late = probe_timing_is_late(&state->timing, settings);
    subscriber->is_unresponsive = lateness == PROBE_TIMING_UNRESPONSIVE;
    subscriber->has_given_up &= subscriber->is_unresponsive;
    subscriber->outcome = subscriber->has_given_up ? PROBE_DOWN : state->outcome;
    if (subscriber->has_given_up) {
        status = CHECK_OFFLINE;
        reason = (struct probe_reason){CAUSE_TIMEOUT, UNRESPONSIVE_REASON};
    } else if (status == CHECK_OFFLINE) {
        reason = state->reason != NULL
                     ? (struct probe_reason){state->cause, state->reason}
                     : (struct probe_reason){CAUSE_OTHER, "Has not passed enough probes yet"};
    }
    subscriber->cause = reason.cause;
    subscriber->awaits_result &= state->is_awaited;
    subscriber->is_blocked = state->n_voids == PROBE_VOIDS_MAX;
    if (subscriber->known != status && subscriber->outcome != PROBE_UNKNOWN) {
        subscriber->known = status;
        subscriber->on_status(subscriber, status, reason.text);
    }
    if (subscriber->on_outcome != NULL &&
        (state->has_new_reason || (subscriber->is_unresponsive && !subscriber->has_given_up) ||
         subscriber->outcome != before.outcome || subscriber->is_slow != before.is_slow ||
         subscriber->is_blocked != before.is_blocked || subscriber->is_late != before.is_late ||
         subscriber->awaits_result != before.awaits_result)) {
        subscriber->on_outcome(subscriber, reason.text);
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

bool probe_state_keep_reason(struct probe_state *state, const struct check_settings *settings,
                             const struct probe_result *result)
{
    char reason[PROBE_REASON_SIZE];
    const struct probe_reason latest = {probe_result_cause(result), reason};
    bool is_offline = state->count.status == CHECK_OFFLINE;
    char *copy;

    probe_result_format(result, reason, sizeof reason);
    if (is_offline && state->reason != NULL &&
        !probe_reason_yields(&state->streak, (struct probe_reason){state->cause, state->reason},
                             latest, settings)) {
        return true;
    }
    copy = strdup(reason);
    if (copy != NULL) {
        free(state->reason);
        state->reason = copy;
        state->cause = latest.cause;
        state->has_new_reason = is_offline;
    }
    return copy != NULL;
}
