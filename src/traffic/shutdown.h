/* shutdown.h - lets short connections finish before this node gives its addresses up. On the loop. */
#ifndef LBSTATE_TRAFFIC_SHUTDOWN_H
#define LBSTATE_TRAFFIC_SHUTDOWN_H

#include "traffic/session.h"

/* Zeroed at first. It must live until the loop has ended. */
struct shutdown {
    /* Private. */
    bool has_begun;
    uv_timer_t timer;
    uint64_t drained_us;
};

/* Makes new clients wait, and calls session_leave() now or in a moment. To be called at most once. */
void shutdown_begin(struct shutdown *shutdown, uv_loop_t *loop, struct session *session,
                    const struct vips *vips);

/* To be called after the session has stopped, and before the floating addresses are removed. Blocks for the
 * rest of the connections' time. */
void shutdown_finish(struct shutdown *shutdown);

#endif
