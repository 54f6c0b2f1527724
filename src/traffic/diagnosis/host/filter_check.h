/* filter_check.h - reports that rp_filter drops some clients, because the route back to them takes
 * another interface. Other clients are served, so no check of a port notices. On the loop. */
#ifndef LBSTATE_TRAFFIC_FILTER_CHECK_H
#define LBSTATE_TRAFFIC_FILTER_CHECK_H

#include "traffic/control/vip/vips.h"

/* All members are private. */
struct filter_check {
    const struct vips *vips; /* NULL unless started. */
    uv_timer_t timer;
    struct mnl_socket *socket;
    bool has_failed;
    int64_t n_dropped; /* The kernel's rp_filter drop counter at the last reading, or -1. */
    uint64_t confirmed_until_us;
    uint64_t real_until_us; /* Until then, dropped sources count as real clients, not as forged. */
    uint64_t quiet_us;      /* When a reading last suggested no drops; SETTLING_US starts then. */
};

/* Checks once a second for clients that arrive on another interface than their route back, but only
 * while this node answers for some VIP, or a network has BGP. VIPS is borrowed. */
void filter_check_start(struct filter_check *check, uv_loop_t *loop, const struct vips *vips);

/* CHECK may be zeroed, and must live until the loop has ended. */
void filter_check_stop(struct filter_check *check);

#endif
