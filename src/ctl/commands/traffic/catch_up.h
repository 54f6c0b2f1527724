/* catch_up.h - waits until the nodes have copied each other's open connections
 * (doc/reference/connections.md). Such a wait never fails a command. */
#ifndef LBSTATE_CTL_CATCH_UP_H
#define LBSTATE_CTL_CATCH_UP_H

#include "ctl/ctl.h"
#include "entity/traffic_status.h"

/* The longest wait before an evacuation or another move. */
#define CATCH_UP_MOVE_MS 30000

/* One wait. Set the public members, and leave the others zero. */
struct catch_up {
    const struct ctl *ctl;
    /* Only this member's connections count, on the nodes that could take them. NULL: all do. */
    const char *holder;
    const char *taker;    /* Only this member needs the connections. NULL: all do. */
    uint64_t deadline_us; /* Monotonic. */

    /* Private. */
    uint64_t notice_us;
};

/* True: by STATUS, a running node lacks connections of another one, and there is time left. Says on
 * standard error what a longer wait is for, and warns when the time is up. */
bool catch_up_must_wait(struct catch_up *wait, const struct traffic_status *status);

/* Waits for the nodes that could take the addresses of the member HOLDER, or only for TAKER unless that
 * is NULL. A shorter --timeout replaces CATCH_UP_MOVE_MS. A status that can't be read ends the wait. */
void catch_up_before_move(const struct ctl *ctl, const char *holder, const char *taker);

#endif
