/* flow_copies.h - keeps conntrackd's copies of this node's flows from expiring on the other nodes.
 *
 * conntrackd sends a flow with its remaining time, but only after a conntrack event. The packets of
 * an open connection cause no event, so a copy expires once the connection is older than its
 * timeout. No option helps: CommitTimeout needs the external cache, and PollSecs replaces the
 * events. So while conntrackd runs, the holder triggers an event for each open flow, four times per
 * timeout. The code calls such an event a *report*.
 *
 * Addresses behind BGP are left out. Any node may have their clients, and the report of a copy
 * would shorten the timeout of the original flow.
 *
 * All functions run on the loop; the flows are read in libuv's thread pool. */
#ifndef LBSTATE_TRAFFIC_FLOW_COPIES_H
#define LBSTATE_TRAFFIC_FLOW_COPIES_H

#include "traffic/core/vips.h"

/* All members are private. */
struct flow_copies {
    const struct vips *vips; /* NULL: the module is stopped. */
    uv_timer_t timer;
    uint64_t listed_ms; /* When ADDRESSES was last filled. */
    uint64_t rested_ms;
    bool has_failed;
    bool is_running;

    /* The worker thread reads the next two members; meanwhile only set an item's is_cancelled. */
    struct buffer addresses; /* Of struct due: the VIPs whose flows to report, sorted. */
    uint32_t established_s;  /* The host's timeout of an open TCP connection. */

    /* During a pass, the worker thread owns the members below. */
    uv_work_t work;
    size_t n_reported;
    uint64_t cost_ms;
    struct error error;
};

/* Starts renewing the copies whenever conntrackd runs. VIPS is borrowed. */
void flow_copies_start(struct flow_copies *copies, uv_loop_t *loop, const struct vips *vips);

/* COPIES may be zeroed, and must stay allocated until the loop has ended. */
void flow_copies_stop(struct flow_copies *copies);

#endif
