/* filter_check.h - reports that rp_filter drops some clients, because the route back to them takes
 * another interface. Other clients are served, so no check of a port notices. On the loop. */
#ifndef LBSTATE_TRAFFIC_FILTER_CHECK_H
#define LBSTATE_TRAFFIC_FILTER_CHECK_H

#include "traffic/control/vip/vips.h"

/* All members are private. */
struct filter_check {
    struct mnl_socket *socket;
    bool has_failed;
    int64_t n_dropped; /* The kernel's rp_filter drop counter at the last reading, or -1. */
    uint64_t confirmed_until_us;
    uint64_t real_until_us; /* Until then, dropped sources count as real clients, not as forged. */
    uint64_t quiet_us;      /* When a reading last suggested no drops; SETTLING_US starts then. */
};

void filter_check_init(struct filter_check *check);

/* Checks for clients that arrive on another interface than their route back, but only while this
 * node answers for some VIP, or a network has BGP. Call it once a second. */
void filter_check_run(struct filter_check *check, const struct vips *vips);

/* CHECK may be zeroed. */
void filter_check_close(struct filter_check *check);

#endif
