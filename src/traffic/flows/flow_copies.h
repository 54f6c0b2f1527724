/* flow_copies.h - keeps conntrackd's copies of this node's flows from expiring on the other nodes.
 *
 * conntrackd sends a flow with the time that it has left, but only after an event of the kernel. The packets
 * of an open connection cause none. So a copy expires when the connection is older than its timeout. No
 * option helps: CommitTimeout needs the external cache, and PollSecs replaces the events. So while conntrackd
 * runs, the holder has the kernel report its open flows again, four times within their timeout.
 *
 * Behind BGP it doesn't. Any node may have clients there, and the report of a copy would shorten the timeout
 * of its original.
 *
 * All functions run on the loop; the flows are read in libuv's thread pool. */
#ifndef LBSTATE_TRAFFIC_FLOW_COPIES_H
#define LBSTATE_TRAFFIC_FLOW_COPIES_H

#include "traffic/core/vips.h"

/* Private. */
struct flow_copies {
    const struct vips *vips; /* NULL: it doesn't run. */
    uv_timer_t timer;
    uint64_t listed_ms; /* When the due addresses were last listed. */
    uint64_t rested_ms;
    bool has_failed;
    bool is_running;

    /* While a pass runs, both threads only read these, except for an atomic flag of each address. */
    struct buffer addresses; /* The due ones, sorted. */
    uint32_t established_s;  /* The host's timeout of an open TCP connection. */

    /* While a pass runs, its thread owns these. */
    uv_work_t work;
    size_t n_reported;
    uint64_t cost_ms;
    struct error error;
};

/* VIPS is borrowed. */
void flow_copies_start(struct flow_copies *copies, uv_loop_t *loop, const struct vips *vips);

/* COPIES may be zeroed. It must live until the loop has ended. */
void flow_copies_stop(struct flow_copies *copies);

#endif
