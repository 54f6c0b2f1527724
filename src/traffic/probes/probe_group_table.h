/* probe_group_table.h - finds the probe group (probe_group.h) of each probe of direct return. No I/O. */
#ifndef LBSTATE_TRAFFIC_PROBE_GROUP_TABLE_H
#define LBSTATE_TRAFFIC_PROBE_GROUP_TABLE_H

#include "traffic/probes/probe_group.h"
#include "traffic/probes/probe_attempt.h"

struct probe_group_members {
    struct probe_group probe_group;
    struct queue probes; /* Read-only. The members, by the LINK of their probe_group_place. */

    /* Private. */
    struct hash_entry entry;
    struct probe_key key; /* The members' key, without their listen address. */
};

/* A probe's membership of its group. Embedded in the probe, and read-only. */
struct probe_group_place {
    struct probe_group_members *members;
    struct queue link;
};

/* Adds the probe with KEY and STATUS to its probe group in TABLE. The settings of KEY are borrowed. Without memory
 * the process ends (base/xalloc.h). */
void probe_group_table_join(struct hash_table *table, struct probe_group_place *place,
                            struct probe_key key, enum check_status status);

/* Removes a probe, whose present status is STATUS. The last probe frees its group. */
void probe_group_table_leave(struct hash_table *table, struct probe_group_place *place,
                             enum check_status status);

#endif
