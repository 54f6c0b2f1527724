/* near_targets.h - looks after the targets that are this node itself, or listen addresses. Firewalls
 * and container runtimes don't say when they change, so it examines them each second. On the loop.
 *
 * - Without health checks, nothing keeps clients from a target with a detour (detours.h). Such a
 *   target makes this node unfit for its address: the findings of the topic `translation`.
 * - A backend's own flow has the same ends as the holder's, so conntrackd couldn't copy that one to
 *   the backend's node. While conntrackd runs, the backend's flows are set apart.
 *
 * A node that keeps losing its rules to another program is unfit in that topic, too.
 * The topic's finding for all addresses is that br_netfilter is on without the rules of bridges.h. A gap
 * of barriers.h is a warning of the topic `connections`. A firewall whose reloads reset connections is one
 * of the topic `translation`. */
#ifndef LBSTATE_TRAFFIC_NEAR_TARGETS_H
#define LBSTATE_TRAFFIC_NEAR_TARGETS_H

#include "traffic/core/vips.h"
#include "traffic/host/detours.h"

/* Ports of near targets that are examined, in all records together and in one range. */
#define NEAR_PORTS_MAX       256
#define NEAR_RANGE_PORTS_MAX 16

struct near_targets {
    /* Private. */
    const struct vips *vips;
    uv_timer_t timer;
    struct detours detours;
    bool has_failed;
    unsigned n_flushes; /* As the last round has seen them. */
    bool was_flushed;   /* While the node has had a record with the source node. */
};

/* VIPS is borrowed. */
void near_targets_start(struct near_targets *near, uv_loop_t *loop, const struct vips *vips);

/* NEAR may be zeroed. It must live until the loop has ended. */
void near_targets_stop(struct near_targets *near);

#endif
