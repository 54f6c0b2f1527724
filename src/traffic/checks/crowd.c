#include "traffic/checks/crowd.h"

#include <sys/param.h>

static uint32_t round_ms(const struct crowd *crowd, enum check_status status)
{
    return (uint32_t)MIN(crowd->n_members[status], UINT32_MAX / CROWD_GAP_MS) * CROWD_GAP_MS;
}

uint32_t crowd_interval_ms(const struct crowd *crowd, const struct probe_count *count,
                           uint32_t interval_ms)
{
    return count->n_against > 0 ? interval_ms : MAX(interval_ms, round_ms(crowd, count->status));
}

enum crowd_effect crowd_count(struct crowd *crowd, enum check_status before,
                              enum check_status after, bool has_passed, uint32_t interval_ms,
                              uint64_t now_ms)
{
    bool is_large = round_ms(crowd, before) > interval_ms;
    unsigned *n_against = &crowd->n_against[before];

    *n_against = has_passed == (before == CHECK_ONLINE) ? 0 : MIN(*n_against + 1, CROWD_QUORUM);
    crowd->n_members[before]--;
    crowd->n_members[after]++;
    if (before == after || before == CHECK_UNKNOWN || !is_large || *n_against < CROWD_QUORUM) {
        return CROWD_NONE;
    }
    *n_against = 0;
    if (after == CHECK_OFFLINE) {
        return CROWD_FAILS;
    }
    if (now_ms < crowd->next_hurry_ms) {
        return CROWD_NONE;
    }
    crowd->next_hurry_ms = now_ms + interval_ms;
    return CROWD_RECOVERS;
}
