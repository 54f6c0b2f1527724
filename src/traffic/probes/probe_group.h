/* probe_group.h - the probes of direct return that differ only in their listen address.
 *
 * Each address needs its own probes, so a backend of 10,000 load balancers would get 10,000 in each
 * interval. So each member of a large group is probed less often. Together, the members' probes still
 * show in the usual time that the whole backend has failed or recovered. Pure functions. */
#ifndef LBSTATE_TRAFFIC_PROBE_GROUP_H
#define LBSTATE_TRAFFIC_PROBE_GROUP_H

#include "traffic/model/catalog/probe_rules.h"

/* A group's N online probes each have an interval of at least N times this; likewise if offline. */
#define PROBE_GROUP_GAP_MS 10
/* In a group with stretched intervals, this many failures in a row among the online probes take all
 * of them offline. This many passes in a row among the offline probes make all of them run soon. */
#define PROBE_GROUP_QUORUM 32

/* A zeroed group is empty. */
struct probe_group {
    size_t n_members[CHECK_OFFLINE + 1]; /* The number of the group's probes with each status. */

    /* Private. */
    unsigned n_against[CHECK_OFFLINE + 1]; /* Online probes: failures in a row. Offline: passes. */
    uint64_t next_hurry_ms;
};

enum probe_group_effect {
    PROBE_GROUP_NONE,
    PROBE_GROUP_FAILS,    /* All online probes of the group go offline, too. */
    PROBE_GROUP_RECOVERS, /* The group's offline probes all run within one interval. */
};

/* Returns the interval of one of the group's probes: INTERVAL_MS, or more in a large group. A probe
 * whose COUNT is counting towards a change of status keeps INTERVAL_MS. */
uint32_t probe_group_interval_ms(const struct probe_group *probe_group,
                                 const struct probe_count *count, uint32_t interval_ms);

/* Counts a result that took one probe's status from BEFORE to AFTER, and updates N_MEMBERS. Returns
 * what follows for the group's other probes. */
enum probe_group_effect probe_group_count(struct probe_group *probe_group, enum check_status before,
                                          enum check_status after, bool has_passed,
                                          uint32_t interval_ms, uint64_t now_ms);

#endif
