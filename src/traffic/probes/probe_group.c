#include "traffic/probes/probe_group.h"

#include <sys/param.h>

static uint32_t round_ms(const struct probe_group *probe_group, enum check_status status)
{
    return (uint32_t)MIN(probe_group->n_members[status], UINT32_MAX / PROBE_GROUP_GAP_MS) *
           PROBE_GROUP_GAP_MS;
}

uint32_t probe_group_interval_ms(const struct probe_group *probe_group,
                                 const struct probe_count *count, uint32_t interval_ms)
{
    return count->n_against > 0 ? interval_ms
                                : MAX(interval_ms, round_ms(probe_group, count->status));
}

enum probe_group_effect probe_group_count(struct probe_group *probe_group, enum check_status before,
                                          enum check_status after, bool has_passed,
                                          uint32_t interval_ms, uint64_t now_ms)
{
    bool is_large = round_ms(probe_group, before) > interval_ms;
    unsigned *n_against = &probe_group->n_against[before];

    *n_against =
        has_passed == (before == CHECK_ONLINE) ? 0 : MIN(*n_against + 1, PROBE_GROUP_QUORUM);
    probe_group->n_members[before]--;
    probe_group->n_members[after]++;
    if (before == after || before == CHECK_UNKNOWN || !is_large ||
        *n_against < PROBE_GROUP_QUORUM) {
        return PROBE_GROUP_NONE;
    }
    *n_against = 0;
    if (after == CHECK_OFFLINE) {
        return PROBE_GROUP_FAILS;
    }
    if (now_ms < probe_group->next_hurry_ms) {
        return PROBE_GROUP_NONE;
    }
    probe_group->next_hurry_ms = now_ms + interval_ms;
    return PROBE_GROUP_RECOVERS;
}
