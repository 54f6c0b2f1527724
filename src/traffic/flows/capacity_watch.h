/* capacity_watch.h - warns before the source ports for a target or the table of flows run out.
 * flows/capacity.h decides.
 *
 * A node with few flows only reads their number. Any other reads the counters of the targets every two
 * seconds. It *counts* the ports, which is a reading of all flows, only when a target has got enough new
 * connections to matter, or to see whether a warning can end.
 *
 * All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_CAPACITY_WATCH_H
#define LBSTATE_TRAFFIC_CAPACITY_WATCH_H

#include "traffic/core/vips.h"
#include "traffic/flows/capacity.h"
#include "traffic/flows/counters.h"

/* Private. Times are of the monotonic clock. */
struct capacity_watch {
    const struct vips *vips; /* NULL: it doesn't run. */
    uv_timer_t timer;

    struct counters totals;
    struct counters_request totals_request;
    bool reads_totals;
    uint64_t sampled_ms; /* Of the last totals. */
    uint64_t next_sample_ms;

    struct counters *counters;
    struct counters_request count_request;
    bool is_counting;
    uint64_t counted_ms; /* 0: the ports haven't been counted since the node had few flows. */
    uint64_t next_count_ms;

    struct hash_table targets;
    struct hash_table ports;
    uint64_t rate; /* Of all targets. */
    bool has_rate; /* Two readings have given it, or a reading has failed. */
    long table_size;
    struct capacity table;
    struct buffer warned; /* Of struct ip: the listen addresses that have a finding. */
};

/* VIPS and COUNTERS are borrowed. */
void capacity_watch_start(struct capacity_watch *watch, uv_loop_t *loop, const struct vips *vips,
                          struct counters *counters);

/* WATCH may be zeroed. The loop must run between these two. */
void capacity_watch_stop(struct capacity_watch *watch);
void capacity_watch_free(struct capacity_watch *watch);

#endif
