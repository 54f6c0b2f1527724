/* capacity_watch.h - warns before the source ports for a target run out, or the conntrack table
 * fills up. This module measures, and capacity.h decides. Runs on the loop.
 *
 * A node with few flows only reads their number. A busier node *samples* the targets' connection
 * counters every two seconds. A *count* of the source ports dumps all flows. So a count runs only
 * when a target has got many new connections, or to see whether a warning can end. */
#ifndef LBSTATE_TRAFFIC_CAPACITY_WATCH_H
#define LBSTATE_TRAFFIC_CAPACITY_WATCH_H

#include "traffic/control/vip/vips.h"
#include "traffic/dataplane/flows/counters.h"
#include "traffic/diagnosis/host/capacity.h"

/* All members are private. Times are on the monotonic clock. */
struct capacity_watch {
    const struct vips *vips;
    struct flow_poller poller;
    unsigned n_ticks;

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

/* Measures once a second, until READER closes. Borrows VIPS and COUNTERS. */
void capacity_watch_start(struct capacity_watch *watch, struct flow_reader *reader,
                          const struct vips *vips, struct counters *counters);

/* Call it after the reader has closed. WATCH may be zeroed. */
void capacity_watch_free(struct capacity_watch *watch);

#endif
