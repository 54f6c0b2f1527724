/* capacity.h - decides when to warn that a resource is running out: the source ports for a target,
 * or the conntrack table (doc/reference/limits.md). Pure functions.
 *
 * The forecast uses the measured growth, so it needn't know how long a flow lasts. */
#ifndef LBSTATE_TRAFFIC_CAPACITY_H
#define LBSTATE_TRAFFIC_CAPACITY_H

#include <stdbool.h>
#include <stdint.h>

struct capacity_sample {
    uint64_t limit; /* 0: unlimited. */
    uint64_t n_used;
    uint64_t rate;   /* New connections a second. */
    uint64_t growth; /* The increase of N_USED in a second. */
};

/* The state of the warning for one resource. A zeroed struct doesn't warn. */
struct capacity {
    bool warns;
    /* The use and the rate that the warning's text shows. They are rounded, and updated only after
     * large changes, because each new text is logged and sent to the cluster. */
    uint64_t n_used;
    uint64_t rate;

    /* Private. */
    uint64_t near_ms; /* The time of the last sample that justified the warning. */
    uint64_t shown_ms;
};

void capacity_add_sample(struct capacity *capacity, const struct capacity_sample *sample,
                         uint64_t now_ms);

/* Returns how many long-lived flows are added each second, at RATE new connections a second. The
 * estimate assumes that N_NEW connections have raised the flows from N_BEFORE to N_AFTER. */
uint64_t capacity_estimate_growth(uint64_t n_before, uint64_t n_after, uint64_t n_new,
                                  uint64_t rate);

/* True: the source ports should be counted again, because the N_NEW connections since the last
 * count may have taken a quarter of the ports that were free. That count found N_USED of LIMIT. */
bool capacity_needs_count(uint64_t limit, uint64_t n_used, uint64_t n_new);

#endif
