#include "traffic/dataplane/ruleset/foreign_changes.h"

/* are_frequent is set when other programs have changed the rules in LOSING_BEGINS of the last
 * LOSING_TICKS seconds, more than manual reloads cause. It is cleared at LOSING_ENDS or fewer. */
#define LOSING_TICKS  15
#define LOSING_BEGINS 6
#define LOSING_ENDS   2

void foreign_changes_tick(struct foreign_changes *changes)
{
    int n = __builtin_popcount(changes->ticks & ((1U << LOSING_TICKS) - 1));

    changes->are_frequent = changes->are_frequent ? n > LOSING_ENDS : n >= LOSING_BEGINS;
    changes->ticks <<= 1;
}

void foreign_changes_note_event(struct foreign_changes *changes)
{
    changes->ticks |= 1;
    changes->has_event = true;
}

void foreign_changes_note_rebuild(struct foreign_changes *changes)
{
    changes->had_event_at_start = changes->has_event;
    changes->has_event = false;
}

void foreign_changes_note_missing_table(struct foreign_changes *changes)
{
    changes->ticks |= !changes->had_event_at_start && !changes->has_event;
}
