#include "traffic/model/balance/share_schedule.h"

#include <sys/param.h>

#define READING_REST_FACTOR 19
#define LOAD_REST_FACTOR    30

/* The estimated CPU time, for each slot, to load new weights into the kernel. */
#define SLOT_COST_US 2

/* A burst of connections may start a reading up to this long before it is due. */
#define EARLY_MAX_MS 500

static uint64_t get_busy_ms(const struct share_schedule *schedule, uint64_t now_ms)
{
    return now_ms < schedule->idle_from_ms ? now_ms - schedule->busy_since_ms : 0;
}

static uint64_t get_rest_ms(const struct share_schedule *schedule, uint64_t now_ms)
{
    const bool must_pause = get_busy_ms(schedule, now_ms) >= SHARE_BUSY_MS;

    return MAX(schedule->load_rest_ms, must_pause ? SHARE_PAUSE_MS : SHARE_PERIOD_MS);
}

uint64_t share_schedule_note_reading(struct share_schedule *schedule, uint64_t cost_ms,
                                     uint64_t now_ms)
{
    schedule->next_reading_ms =
        MAX(schedule->next_reading_ms, now_ms) + READING_REST_FACTOR * cost_ms;
    return cost_ms + MAX(schedule->next_reading_ms - now_ms, get_rest_ms(schedule, now_ms));
}

uint64_t share_schedule_end_round(struct share_schedule *schedule, size_t n_slots, uint64_t now_ms)
{
    if (n_slots > 0) {
        if (now_ms >= schedule->idle_from_ms) {
            schedule->busy_since_ms = now_ms;
        }
        schedule->idle_from_ms = now_ms + SHARE_PAUSE_MS;
    }
    schedule->load_rest_ms = (uint64_t)n_slots * SLOT_COST_US * LOAD_REST_FACTOR / 1000;
    return get_rest_ms(schedule, now_ms);
}

/* A burst may cut short the pause that lets nft finish a listing. That ends once the weights have
 * kept changing for SHARE_BUSY_MS + SHARE_PAUSE_MS, so that the pause does come. */
bool share_schedule_allows_burst(const struct share_schedule *schedule, uint64_t now_ms)
{
    return schedule->load_rest_ms <= SHARE_PERIOD_MS &&
           get_busy_ms(schedule, now_ms) < SHARE_BUSY_MS + SHARE_PAUSE_MS &&
           schedule->next_reading_ms <= now_ms + EARLY_MAX_MS;
}
