/* capacity_watch.h - warns before the source ports for a target run out, or the conntrack table
 * fills up. This module measures, and capacity.h decides. Runs on the loop.
 *
 * A node with few flows only reads their number. A busier node *samples* the targets' connection
 * counters every two seconds. A *count* of the source ports dumps all flows. So a count runs only
 * when a target has got many new connections, or to see whether a warning can end. */
#ifndef LBSTATE_TRAFFIC_CAPACITY_WATCH_H
#define LBSTATE_TRAFFIC_CAPACITY_WATCH_H

#include "traffic/core/vips.h"
#include "traffic/flows/capacity.h"
#include "traffic/flows/counters.h"

/* All members are private. Times are on the monotonic clock. */
struct capacity_watch {
    const struct vips *vips; /* NULL: the watch is stopped. */
    uv_timer_t timer;

    struct counters totals;
    struct counters_request totals_request;
    bool reads_totals;
    uint64_t sampled_ms; /* When TOTALS was last read. */
    uint64_t next_sample_ms;

    struct counters *counters;
    struct counters_request count_request;
    bool is_counting;
    uint64_t counted_ms; /* When the source ports were last counted; 0 on a quiet node. */
    uint64_t next_count_ms;

    struct hash_table targets;
    struct hash_table ports;
    uint64_t rate; /* New connections a second, to all targets together. */
    bool has_rate; /* Measuring RATE has succeeded or failed. No warning begins before that. */
    long table_size;
    struct capacity table;
    struct buffer warned; /* Of struct ip: the listen addresses that have a finding. */
};

/* Starts measuring once a second. VIPS and COUNTERS are borrowed. */
void capacity_watch_start(struct capacity_watch *watch, uv_loop_t *loop, const struct vips *vips,
                          struct counters *counters);

/* WATCH may be zeroed. Run the loop between capacity_watch_stop() and capacity_watch_free(). */
void capacity_watch_stop(struct capacity_watch *watch);
void capacity_watch_free(struct capacity_watch *watch);

#endif
