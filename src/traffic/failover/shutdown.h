/* shutdown.h - lets short connections finish before the node's addresses move. On the loop. */
#ifndef LBSTATE_TRAFFIC_SHUTDOWN_H
#define LBSTATE_TRAFFIC_SHUTDOWN_H

#include "traffic/failover/syn_relay.h"
#include "traffic/session/session.h"

enum shutdown_drain { DRAIN_NONE, DRAIN_BEFORE_LEAVING, DRAIN_WHILE_SILENT };

/* The wait for open connections (the drain). Zeroed at first; must outlive the loop. */
struct shutdown {
    /* Private. */
    enum shutdown_drain drain;
    uv_timer_t timer; /* Ends the drain. Initialized only with DRAIN_BEFORE_LEAVING. */
    struct paused_address *addresses;
    size_t n_addresses;
    struct syn_relay *relay; /* NULL: no relay of SYNs was started. */
};

/* Lets open connections finish, and calls session_leave() now or after that. Call it only once. */
void shutdown_begin(struct shutdown *shutdown, uv_loop_t *loop, struct session *session,
                    const struct vips *vips);

/* Ends the drain. Without a leader the whole drain happens in this call, which then blocks. Call it
 * after the session has stopped, and before the floating addresses are removed. */
void shutdown_finish_drain(struct shutdown *shutdown);

/* Blocks until the next holders have got the kept SYNs or the pause has ended; frees the state. */
void shutdown_close(struct shutdown *shutdown);

#endif
