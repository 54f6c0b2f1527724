#include "traffic/probes/quick_probe.h"

#include <assert.h>
#include <sys/param.h>

#define WAIT_MS        50
#define DIRECT_WAIT_MS 300
#define WAIT_MAX_MS    1000

/* A quick probe waits TIMEOUT_FACTOR times the target's usual time to connect, and at least
 * TIMEOUT_MS. So a distant target isn't taken for silent. */
#define TIMEOUT_MS     200
#define TIMEOUT_FACTOR 4

/* The timeout if the target's usual time to connect is unknown, or earlier quick probes have shown
 * a failure. It ends before the kernel repeats the probe's SYN, after a second. */
#define LONG_TIMEOUT_MS 900

/* The timeout in QUICK_PROBE_SILENT, unless time must remain for a control probe. It lasts beyond
 * the probe's second SYN at 1 s, but ends before a waiting client repeats its own SYN at 3 s. */
#define LAST_TIMEOUT_MS 1400

/* A handshake this long has probably lost a SYN. It is ignored unless the last one was as long. */
#define REPEATED_MS  1000
#define USUAL_MAX_MS 5000

/* So many pauses after a verdict are short, so that a target soon gets clients after a restart. */
#define SHORT_RESTS   4
#define DOUBLINGS_MAX 22 /* The pause then is 24 days, and still fits its type. */

void connect_time_add(struct connect_time *time, uint64_t sample_ms)
{
    if (sample_ms < REPEATED_MS || time->was_repeated || time->usual_ms == 0) {
        time->usual_ms = (uint16_t)MIN(MAX(sample_ms, 1), USUAL_MAX_MS);
    }
    time->was_repeated = sample_ms >= REPEATED_MS;
}

bool quick_probe_is_needed(uint32_t waited_ms, uint32_t usual_ms, bool is_direct)
{
    return waited_ms >= MIN(MAX(is_direct ? DIRECT_WAIT_MS : WAIT_MS, 2 * usual_ms), WAIT_MAX_MS);
}

uint32_t quick_probe_timeout_ms(enum quick_probe_state state, uint32_t usual_ms, bool has_control)
{
    bool is_long = usual_ms == 0 || quick_probe_condition(state) != CONDITION_UNKNOWN;

    if (state == QUICK_PROBE_SILENT && !has_control) {
        return MAX(LAST_TIMEOUT_MS, TIMEOUT_FACTOR * usual_ms);
    }
    return MAX(is_long ? LONG_TIMEOUT_MS : TIMEOUT_MS, TIMEOUT_FACTOR * usual_ms);
}

uint32_t quick_probe_rest_ms(unsigned n_failures, uint32_t interval_ms)
{
    const unsigned n_doublings = n_failures < SHORT_RESTS ? 0 : n_failures - SHORT_RESTS + 1;

    return QUICK_PROBE_REST_MS * MIN(UINT32_C(1) << MIN(n_doublings, DOUBLINGS_MAX),
                                     MAX(interval_ms / QUICK_PROBE_REST_MS, 1));
}

/* QUICK_PROBE_REFUSING stays after a timeout, because the error may only have been left out: Linux
 * limits the rate of its ICMP errors, and reports a failure of ARP only every three seconds. */
enum quick_probe_state quick_probe_next_state(enum quick_probe_state state,
                                              enum probe_outcome outcome, enum probe_cause cause)
{
    assert(state != QUICK_PROBE_CLEARED);
    if (outcome == PROBE_ANSWERED) {
        return QUICK_PROBE_CLEARED;
    }
    if (outcome == PROBE_UNKNOWN ||
        (probe_cause_has_advice(cause) && quick_probe_condition(state) != CONDITION_UNKNOWN)) {
        return quick_probe_condition(state) == CONDITION_UNKNOWN ? QUICK_PROBE_CLEARED : state;
    }
    if (cause != CAUSE_TIMEOUT || state == QUICK_PROBE_REFUSING) {
        return QUICK_PROBE_REFUSING;
    }
    if (condition_is_silent(quick_probe_condition(state))) {
        return QUICK_PROBE_STILL_SILENT;
    }
    return state == QUICK_PROBE_ASKED ? QUICK_PROBE_ASKED_AGAIN : QUICK_PROBE_SILENT;
}

enum quick_probe_state quick_probe_next_source_state(enum quick_probe_state state,
                                                     enum probe_outcome outcome)
{
    switch (state) {
    case QUICK_PROBE_ASKED:
        return outcome == PROBE_DOWN ? QUICK_PROBE_COMPARING : QUICK_PROBE_CLEARED;
    case QUICK_PROBE_COMPARING:
        return outcome == PROBE_ANSWERED ? QUICK_PROBE_ASKED_AGAIN : QUICK_PROBE_CLEARED;
    case QUICK_PROBE_ASKED_AGAIN:
        return outcome == PROBE_DOWN ? QUICK_PROBE_REFUSING : QUICK_PROBE_CLEARED;
    default:
        assert(state == QUICK_PROBE_REFUSING);
        return outcome == PROBE_ANSWERED ? QUICK_PROBE_CLEARED : state;
    }
}

enum target_condition quick_probe_condition(enum quick_probe_state state)
{
    return state == QUICK_PROBE_SILENT         ? CONDITION_SILENT
           : state == QUICK_PROBE_STILL_SILENT ? CONDITION_STILL_SILENT
           : state == QUICK_PROBE_REFUSING     ? CONDITION_REFUSING
                                               : CONDITION_UNKNOWN;
}
