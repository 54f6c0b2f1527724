/* crowd_table.h - finds the crowd (crowd.h) of each probe of direct return. No I/O. */
#ifndef LBSTATE_TRAFFIC_CROWD_TABLE_H
#define LBSTATE_TRAFFIC_CROWD_TABLE_H

#include "traffic/checks/crowd.h"
#include "traffic/checks/probe_attempt.h"

struct crowd_members {
    struct crowd crowd;
    struct queue probes; /* Read-only: the LINK of each place. */

    /* Private. */
    struct hash_entry entry;
    struct probe_key key; /* That of its probes, without their listen address. */
};

/* Embedded in a probe. Read-only. */
struct crowd_place {
    struct crowd_members *members;
    struct queue link;
};

/* Adds the probe with KEY and STATUS to its crowd in TABLE. The settings of KEY are borrowed. Without memory
 * the process ends (base/xalloc.h). */
void crowd_table_join(struct hash_table *table, struct crowd_place *place, struct probe_key key,
                      enum check_status status);

/* STATUS is the probe's present one. The last probe frees its crowd. */
void crowd_table_leave(struct hash_table *table, struct crowd_place *place,
                       enum check_status status);

#endif
