/* foreign_changes.h - counts the seconds in which other programs have changed lbstate's rules, and
 * decides whether this node keeps losing its rules. No I/O. */
#ifndef LBSTATE_TRAFFIC_FOREIGN_CHANGES_H
#define LBSTATE_TRAFFIC_FOREIGN_CHANGES_H

#include <stdbool.h>
#include <stdint.h>

/* A zeroed struct has seen no change. */
struct foreign_changes {
    bool are_frequent; /* Read-only: the node keeps losing its rules. */

    /* Private. */
    uint32_t ticks;          /* A bit for each second with a change; bit 0 is the current one. */
    bool has_event;          /* nftables has reported a change since the last rebuild began. */
    bool had_event_at_start; /* HAS_EVENT was set when the last rebuild began. */
};

/* Updates ARE_FREQUENT, and begins the next second. Call it once a second. */
void foreign_changes_tick(struct foreign_changes *changes);

/* Counts a change that an event of nftables has reported. */
void foreign_changes_note_event(struct foreign_changes *changes);

void foreign_changes_note_rebuild(struct foreign_changes *changes);

/* Call it when a rebuild finds the table deleted. That counts as a change by another program,
 * unless an nftables event has reported it already. */
void foreign_changes_note_missing_table(struct foreign_changes *changes);

#endif
