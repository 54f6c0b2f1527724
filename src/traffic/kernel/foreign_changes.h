/* foreign_changes.h - counts the seconds in which other programs have changed lbstate's rules, and decides
 * whether this node keeps losing them. It does no I/O. */
#ifndef LBSTATE_TRAFFIC_FOREIGN_CHANGES_H
#define LBSTATE_TRAFFIC_FOREIGN_CHANGES_H

#include <stdbool.h>
#include <stdint.h>

/* A zeroed one has seen no change. */
struct foreign_changes {
    bool are_frequent; /* Read-only: the node keeps losing its rules. */

    /* Private. */
    uint32_t ticks;          /* A bit for each tick with a change. The lowest is the present one. */
    bool has_event;          /* Since the last rebuild began. */
    bool had_event_at_start; /* Of that rebuild. */
};

/* To be called once a second. */
void foreign_changes_tick(struct foreign_changes *changes);

/* Counts a change that an event of nftables has reported. */
void foreign_changes_note_event(struct foreign_changes *changes);

/* To be called when a rebuild of the rules begins. */
void foreign_changes_note_rebuild(struct foreign_changes *changes);

/* That rebuild has found the table deleted. This counts unless an event has reported a change. */
void foreign_changes_note_missing_table(struct foreign_changes *changes);

#endif
