/* probe_group.h - the probes of direct return that differ only in their listen address.
 *
 * Each address needs its own probes, so a backend of 10,000 load balancers would get 10,000 in each
 * interval. A large probe group is probed less often instead. Its probes together then show in the usual time
 * that the backend as a whole has failed or is back. Pure functions. */
#ifndef LBSTATE_TRAFFIC_PROBE_GROUP_H
#define LBSTATE_TRAFFIC_PROBE_GROUP_H

#include "traffic/probes/probe_rules.h"

#define PROBE_GROUP_GAP_MS 10 /* Between two probes of members with the same status, on average. */
#define PROBE_GROUP_QUORUM 32 /* Results in a row that speak for all members. */

/* A zeroed one is empty. */
struct probe_group {
    size_t n_members[CHECK_OFFLINE + 1]; /* By their status. The owner counts them. */

    /* Private. */
    unsigned n_against[CHECK_OFFLINE + 1]; /* Results in a row that contradict such a status. */
    uint64_t next_hurry_ms;
};

enum probe_group_effect {
    PROBE_GROUP_NONE,
    PROBE_GROUP_FAILS,    /* All members that are online go offline, too, */
    PROBE_GROUP_RECOVERS, /* or all that are offline may be back. Each is probed within an interval. */
};

/* Returns the interval for a member with COUNT. One whose status is in doubt keeps INTERVAL_MS. */
uint32_t probe_group_interval_ms(const struct probe_group *probe_group,
                                 const struct probe_count *count, uint32_t interval_ms);

/* Counts the result of a member whose status was BEFORE, and is AFTER. N_MEMBERS follows that. */
enum probe_group_effect probe_group_count(struct probe_group *probe_group, enum check_status before,
                                          enum check_status after, bool has_passed,
                                          uint32_t interval_ms, uint64_t now_ms);

#endif
