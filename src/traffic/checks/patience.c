#include "traffic/checks/patience.h"

#include <assert.h>
#include <sys/param.h>

#define LOAD_PER_S 1000
#define HTTPS_LOAD 5

static void count_miss(struct patience *patience, const struct check_settings *settings)
{
    if (patience->state == PATIENCE_SLOW) {
        patience->n_against = 0;
    } else if (++patience->n_against >= settings->n_failures) {
        patience->state = PATIENCE_SLOW;
        patience->n_against = 0;
    }
}

static void count_in_time(struct patience *patience, bool has_passed,
                          const struct check_settings *settings)
{
    if (patience->state == PATIENCE_PROMPT || !has_passed) {
        patience->n_against = 0;
    } else if (++patience->n_against >= settings->n_successes) {
        patience->state = PATIENCE_PROMPT;
        patience->n_against = 0;
    }
}

/* Side probes would pile up at a slow server that takes one request at a time. */
bool patience_has_sides(const struct patience *patience, const struct check_settings *settings)
{
    return settings->prompt_ms > 0 &&
           !(patience->state == PATIENCE_SLOW && patience_was_late(patience, settings));
}

uint32_t patience_alone_ms(const struct patience *patience, uint32_t interval_ms)
{
    return MAX(interval_ms, patience->answer_ms + patience->answer_ms / 2U);
}

void patience_count_side(struct patience *patience, uint64_t waited_ms,
                         const struct check_settings *settings)
{
    assert(settings->prompt_ms > 0);
    if (!patience->has_missed && waited_ms >= settings->prompt_ms) {
        patience->has_missed = true;
        count_miss(patience, settings);
    }
    count_miss(patience, settings);
}

void patience_begin(struct patience *patience)
{
    patience->has_missed = false;
}

bool patience_count(struct patience *patience, const struct probe_result *result,
                    const struct check_settings *settings)
{
    bool is_answer = !result->is_timeout && result->errno_value == 0;
    bool has_hung = result->is_timeout && result->waited_ms >= settings->timeout_ms;
    bool is_spared = !patience_has_sides(patience, settings);

    assert(result->decision == PROBE_PASSED || result->decision == PROBE_FAILED);
    if (settings->prompt_ms == 0) {
        return false;
    }
    if (result->waited_ms < settings->prompt_ms) {
        count_in_time(patience, result->decision == PROBE_PASSED, settings);
    } else if (!patience->has_missed) {
        count_miss(patience, settings);
    }
    if (has_hung && is_spared) {
        return false; /* It may still be working off the side probes that found it slow. */
    }
    patience->answer_ms = is_answer ? (uint16_t)MIN(result->waited_ms, UINT16_MAX) : 0;
    return patience->state == PATIENCE_SLOW && has_hung;
}

bool patience_was_late(const struct patience *patience, const struct check_settings *settings)
{
    return settings->prompt_ms > 0 && patience->answer_ms >= settings->prompt_ms;
}

/* A target may return just after a side probe has begun. Whole intervals after that one would keep its
 * clients away for 7 s. */
uint32_t patience_gap_ms(const struct patience *patience, const struct probe_count *count,
                         uint32_t interval_ms, const struct check_settings *settings)
{
    bool is_recovering = (count->status == CHECK_OFFLINE && count->n_against > 0) ||
                         (patience->state == PATIENCE_SLOW && patience->n_against > 0);

    return is_recovering && settings->prompt_ms > 0 && settings->has_default_interval
               ? (interval_ms + 1) / 2
               : interval_ms;
}

static bool stretches(const struct check_settings *settings)
{
    return settings->has_default_interval && !settings->is_steady;
}

unsigned patience_load(const struct check_settings *settings)
{
    if (!stretches(settings)) {
        return 0;
    }
    return settings->type == CHECK_HTTPS ? HTTPS_LOAD : 1;
}

/* In whole seconds, so that the turns of the probes seldom change. */
uint32_t patience_interval_ms(const struct check_settings *settings, size_t load)
{
    size_t stretched_ms = MIN(howmany(load, LOAD_PER_S), CHECK_OVN_INTERVAL_MS / 1000) * 1000;

    return stretches(settings) ? MAX(settings->interval_ms, (uint32_t)stretched_ms)
                               : settings->interval_ms;
}
