/* transit_check.h - the findings of a node that is the gateway of backends with direct return, and loses
 * their answers (direct/transit.h). All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_TRANSIT_CHECK_H
#define LBSTATE_TRAFFIC_TRANSIT_CHECK_H

#include "traffic/core/vips.h"

/* Private. */
struct transit_check {
    const struct vips *vips; /* NULL: it doesn't run. */
    uv_timer_t timer;
    struct mnl_socket *socket;
    struct buffer losses; /* Of the last reading. */
    bool has_failed;
};

/* Reads the kernel's notes once a second while there is a direct record. VIPS is borrowed. */
void transit_check_start(struct transit_check *check, uv_loop_t *loop, const struct vips *vips);

/* CHECK may be zeroed. It must live until the loop has ended. */
void transit_check_stop(struct transit_check *check);

#endif
