#include "traffic/probes/probe_timing.h"

#include "traffic/probes/exchange.h"

#include <assert.h>
#include <sys/param.h>

#define LOAD_PER_S 1000
#define HTTPS_LOAD 5

/* How long a UDP probe waits for an ICMP error, with the defaults of a lan network. A probe passes
 * if this wait ends without an error, and three passes must bring a target back within 6 s. */
#define SHORT_SILENCE_MS 1250

#define SHOWN_MAX_MS (UINT64_C(1) << 53) /* JSON parsers keep numbers up to this exactly. */

static void count_miss(struct probe_timing *timing, const struct check_settings *settings)
{
    if (timing->state != PROBE_TIMING_PROMPT) {
        timing->n_against = 0;
    } else if (++timing->n_against >= settings->n_failures) {
        timing->state = timing->quickness != QUICK_NEVER && !probe_timing_was_late(timing, settings)
                            ? PROBE_TIMING_UNRESPONSIVE
                            : PROBE_TIMING_SLOW;
        timing->n_against = 0;
    }
}

static void count_in_time(struct probe_timing *timing, bool has_passed,
                          const struct check_settings *settings)
{
    if (has_passed) {
        timing->quickness = QUICK_HERE;
    }
    if (timing->state == PROBE_TIMING_PROMPT || !has_passed) {
        timing->n_against = 0;
    } else if (++timing->n_against >= settings->n_successes) {
        timing->state = PROBE_TIMING_PROMPT;
        timing->n_against = 0;
    }
}

bool probe_timing_has_sides(const struct probe_timing *timing,
                            const struct check_settings *settings)
{
    return settings->prompt_ms > 0 &&
           !(timing->state != PROBE_TIMING_PROMPT && probe_timing_was_late(timing, settings));
}

uint32_t probe_timing_alone_ms(const struct probe_timing *timing, uint32_t interval_ms)
{
    return MAX(interval_ms, timing->answer_ms + timing->answer_ms / 2U);
}

void probe_timing_count_side(struct probe_timing *timing, uint64_t waited_ms,
                             const struct check_settings *settings)
{
    assert(settings->prompt_ms > 0);
    if (!timing->has_missed && waited_ms >= settings->prompt_ms) {
        timing->has_missed = true;
        count_miss(timing, settings);
    }
    count_miss(timing, settings);
}

void probe_timing_begin(struct probe_timing *timing)
{
    timing->has_missed = false;
}

bool probe_timing_count(struct probe_timing *timing, const struct probe_result *result,
                        const struct check_settings *settings)
{
    bool is_answer = !result->is_timeout && result->errno_value == 0;
    bool has_hung = result->is_timeout && result->waited_ms >= settings->timeout_ms;
    bool is_spared = !probe_timing_has_sides(timing, settings);

    assert(result->decision == PROBE_PASSED || result->decision == PROBE_FAILED);
    if (settings->prompt_ms == 0) {
        return false;
    }
    if (result->waited_ms < settings->prompt_ms) {
        count_in_time(timing, result->decision == PROBE_PASSED, settings);
    } else if (!timing->has_missed) {
        count_miss(timing, settings);
    }
    if (has_hung && is_spared) {
        /* The probe has timed out, but the target is known to answer late, and may still be busy
         * with earlier side probes. So it doesn't go offline at once; one failure is counted. */
        return false;
    }
    timing->answer_ms = is_answer ? (uint16_t)MIN(result->waited_ms, UINT16_MAX) : 0;
    if (timing->state == PROBE_TIMING_UNRESPONSIVE && result->decision == PROBE_PASSED &&
        probe_timing_was_late(timing, settings)) {
        timing->state = PROBE_TIMING_SLOW;
    }
    return timing->state != PROBE_TIMING_PROMPT && has_hung;
}

bool probe_timing_was_late(const struct probe_timing *timing, const struct check_settings *settings)
{
    return settings->prompt_ms > 0 && timing->answer_ms >= settings->prompt_ms;
}

bool probe_timing_is_late(const struct probe_timing *timing, const struct check_settings *settings)
{
    return timing->state == PROBE_TIMING_SLOW ||
           (timing->quickness == QUICK_NEVER && probe_timing_was_late(timing, settings));
}

bool probe_timing_is_slow(const struct probe_timing *timing, const struct check_settings *settings)
{
    return timing->state != PROBE_TIMING_PROMPT &&
           (timing->quickness == QUICK_HERE || !probe_timing_was_late(timing, settings));
}

bool probe_timing_is_overdue(const struct probe_timing *timing, uint64_t waited_ms,
                             const struct check_settings *settings)
{
    return timing->state == PROBE_TIMING_UNRESPONSIVE ||
           (settings->prompt_ms > 0 &&
            waited_ms >= probe_timing_alone_ms(timing, settings->prompt_ms));
}

/* With a lan network's default times, a target that has begun to pass again is probed at half the
 * interval. With whole intervals, it could get no clients for up to 7 s after its recovery. */
uint32_t probe_timing_gap_ms(const struct probe_timing *timing, const struct probe_count *count,
                             uint32_t interval_ms, const struct check_settings *settings)
{
    bool is_recovering = (count->status == CHECK_OFFLINE && count->n_against > 0) ||
                         (timing->state != PROBE_TIMING_PROMPT && timing->n_against > 0);

    return is_recovering && probe_timing_has_short_defaults(settings) ? (interval_ms + 1) / 2
                                                                      : interval_ms;
}

/* True: the interval grows with the number of targets. A floating address keeps its interval, so
 * that the targets of other records can't delay its failover. */
static bool stretches(const struct check_settings *settings)
{
    return settings->has_default_interval && !settings->is_floating;
}

unsigned probe_timing_load(const struct check_settings *settings)
{
    if (!stretches(settings)) {
        return 0;
    }
    return settings->type == CHECK_HTTPS ? HTTPS_LOAD : 1;
}

/* The interval grows in whole seconds, so that the schedule of the probes seldom changes. */
uint32_t probe_timing_interval_ms(const struct check_settings *settings, size_t load)
{
    size_t stretched_ms = MIN(howmany(load, LOAD_PER_S), CHECK_OVN_INTERVAL_MS / 1000) * 1000;

    return stretches(settings) ? MAX(settings->interval_ms, (uint32_t)stretched_ms)
                               : settings->interval_ms;
}

bool probe_timing_has_short_defaults(const struct check_settings *settings)
{
    return settings->prompt_ms > 0 && settings->has_default_interval;
}

uint32_t probe_timing_silence_ms(const struct check_settings *settings)
{
    return MIN(probe_connect_ms(settings),
               probe_timing_has_short_defaults(settings) ? SHORT_SILENCE_MS : PROBE_SILENCE_MAX_MS);
}

/* Returns the time for N probes in a row to time out, if the first begins after INTERVAL_MS. */
static uint64_t series_ms(uint32_t n, uint64_t interval_ms, uint64_t timeout_ms)
{
    return MIN(interval_ms + (n - 1) * MAX(interval_ms, timeout_ms) + timeout_ms, SHOWN_MAX_MS);
}

struct probe_limits probe_timing_limits(const struct check_settings *settings, uint8_t protocol,
                                        uint32_t interval_ms)
{
    const bool needs_response = exchange_needs_response(settings);
    struct probe_limits limits = {.timeout_ms = probe_connect_ms(settings)};
    uint64_t missed_ms;

    if (protocol != IPPROTO_TCP && !needs_response) {
        return (struct probe_limits){.timeout_ms = probe_timing_silence_ms(settings)};
    }
    if (protocol == IPPROTO_TCP && needs_response) {
        limits.timeout_ms = settings->timeout_ms;
    }
    limits.offline_ms = series_ms(settings->n_failures, interval_ms, limits.timeout_ms);
    if (settings->prompt_ms == 0 || limits.timeout_ms <= settings->prompt_ms) {
        return limits;
    }
    /* The target is unresponsive once the regular probe and n_failures - 1 side probes are late. */
    missed_ms = series_ms(MAX(settings->n_failures, 2) - 1, interval_ms, settings->prompt_ms);
    limits.offline_ms =
        MIN(limits.offline_ms, interval_ms + roundup(missed_ms, (uint64_t)settings->timeout_ms));
    limits.give_up_ms = interval_ms + missed_ms < limits.offline_ms ? interval_ms + missed_ms : 0;
    return limits;
}
