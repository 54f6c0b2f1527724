/* filter_check.h - the finding of a node whose rp_filter drops some clients, because its route to them
 * takes another interface. Other clients are served, so no port seems to lose its clients.
 * All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_FILTER_CHECK_H
#define LBSTATE_TRAFFIC_FILTER_CHECK_H

#include "traffic/core/vips.h"

/* Private. */
struct filter_check {
    const struct vips *vips; /* NULL: it doesn't run. */
    uv_timer_t timer;
    struct mnl_socket *socket;
    bool has_failed;
    int64_t n_dropped; /* By the filter, at the last reading. -1: it wasn't read. */
    uint64_t confirmed_until_us;
    uint64_t real_until_us; /* The dropped sources count as real clients. */
    uint64_t quiet_us;      /* Of the last reading without any. */
};

/* Reads the kernel's notes once a second while the node gets clients, or a network has BGP.
 * VIPS is borrowed. */
void filter_check_start(struct filter_check *check, uv_loop_t *loop, const struct vips *vips);

/* CHECK may be zeroed. It must live until the loop has ended. */
void filter_check_stop(struct filter_check *check);

#endif
