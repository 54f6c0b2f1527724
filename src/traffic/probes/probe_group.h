/* probe_group.h - the probes of direct return that differ only in their listen address.
 *
 * Each address needs its own probes, so a backend of 10,000 load balancers would get 10,000 in each
 * interval. So each member of a large group is probed less often. Together, the members' probes still
 * show in the usual time that the whole backend has failed or recovered. Pure functions. */
#ifndef LBSTATE_TRAFFIC_PROBE_GROUP_H
#define LBSTATE_TRAFFIC_PROBE_GROUP_H

#include "traffic/probes/probe_rules.h"

/* Each member of a large group adds this time to the interval of the members with its status. */
#define PROBE_GROUP_GAP_MS 10
/* If this many probes in a row of a large group's online members fail, all members go offline. If
 * this many in a row of its offline members pass, all offline members are probed soon. */
#define PROBE_GROUP_QUORUM 32

/* A zeroed group is empty. */
struct probe_group {
    size_t n_members[CHECK_OFFLINE + 1]; /* By their status. The owner counts them. */

    /* Private. */
    unsigned n_against[CHECK_OFFLINE + 1]; /* Results in a row that contradict each status. */
    uint64_t next_hurry_ms;
};

enum probe_group_effect {
    PROBE_GROUP_NONE,
    PROBE_GROUP_FAILS,    /* All members that are online go offline, too. */
    PROBE_GROUP_RECOVERS, /* The offline members are probed within one interval. */
};

/* Returns a member's interval: INTERVAL_MS, stretched in a large group unless the member's last
 * results (COUNT) contradict its status. */
uint32_t probe_group_interval_ms(const struct probe_group *probe_group,
                                 const struct probe_count *count, uint32_t interval_ms);

/* Counts a member's result, which took its status from BEFORE to AFTER. Updates N_MEMBERS. */
enum probe_group_effect probe_group_count(struct probe_group *probe_group, enum check_status before,
                                          enum check_status after, bool has_passed,
                                          uint32_t interval_ms, uint64_t now_ms);

#endif
