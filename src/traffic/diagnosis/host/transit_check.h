/* transit_check.h - sets a finding when this node is the gateway of backends with direct return,
 * and drops their replies (transit.h). All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_TRANSIT_CHECK_H
#define LBSTATE_TRAFFIC_TRANSIT_CHECK_H

#include "traffic/control/vip/vips.h"

/* All members are private. */
struct transit_check {
    const struct vips *vips; /* NULL: the check is stopped. */
    uv_timer_t timer;
    struct mnl_socket *socket;
    struct buffer losses; /* Of struct dropped: the result of the last reading. */
    bool has_failed;
};

/* Reads the lost replies once a second while a record has direct return. VIPS is borrowed. */
void transit_check_start(struct transit_check *check, uv_loop_t *loop, const struct vips *vips);

/* CHECK may be zeroed, and must stay allocated until the loop has ended. */
void transit_check_stop(struct transit_check *check);

#endif
