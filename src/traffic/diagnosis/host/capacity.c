#include "traffic/diagnosis/host/capacity.h"

#include <sys/param.h>

/* Warn early: the kernel tries only a few hundred ports, so clients fail before all are taken. */
#define WARNING_PERCENT 80
#define LASTING_PERCENT 70 /* An existing warning stays while the use is at least this high. */

/* From this use on, also warn if the resource would run out within FORECAST_S. At a lower use,
 * short bursts would cause warnings. */
#define FORECAST_PERCENT 25
#define FORECAST_S       30

#define CALM_MS 30000 /* How long a warning stays after its cause has ended. */

#define TEXT_PAUSE_MS 10000

static bool is_near(const struct capacity_sample *sample, unsigned percent)
{
    return sample->limit > 0 && (sample->n_used * 100 >= sample->limit * percent ||
                                 (sample->n_used * 100 >= sample->limit * FORECAST_PERCENT &&
                                  sample->n_used + sample->growth * FORECAST_S >= sample->limit));
}

/* Rounds N down to two significant digits. */
static uint64_t round_down(uint64_t n)
{
    uint64_t unit = 1;

    while (n / unit >= 100) {
        unit *= 10;
    }
    return n / unit * unit;
}

/* True: A and B differ by over a quarter, plus a margin for the noise in small rates. */
static bool differs(uint64_t a, uint64_t b)
{
    return MAX(a, b) > MIN(a, b) + MIN(a, b) / 4 + 20;
}

void capacity_add_sample(struct capacity *capacity, const struct capacity_sample *sample,
                         uint64_t now_ms)
{
    if (!is_near(sample, capacity->warns ? LASTING_PERCENT : WARNING_PERCENT)) {
        capacity->warns = capacity->warns && now_ms - capacity->near_ms < CALM_MS;
        return;
    }
    if (!capacity->warns ||
        (now_ms - capacity->shown_ms >= TEXT_PAUSE_MS &&
         (differs(capacity->n_used, sample->n_used) || differs(capacity->rate, sample->rate)))) {
        capacity->n_used = round_down(sample->n_used);
        capacity->rate = round_down(sample->rate);
        capacity->shown_ms = now_ms;
    }
    capacity->warns = true;
    capacity->near_ms = now_ms;
}

uint64_t capacity_estimate_growth(uint64_t n_before, uint64_t n_after, uint64_t n_new,
                                  uint64_t rate)
{
    return n_after <= n_before || n_new == 0 ? 0 : rate * MIN(n_after - n_before, n_new) / n_new;
}

bool capacity_needs_count(uint64_t limit, uint64_t n_used, uint64_t n_new)
{
    return n_new > 0 && n_used + 4 * n_new >= limit;
}
