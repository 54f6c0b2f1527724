/* near_targets.h - examines targets that are this node itself, or listen addresses. It polls each
 * second, because firewalls and container runtimes don't announce changes. Runs on the loop.
 *
 * - Without health checks, nothing keeps clients from a target with a detour (detours.h). Such a
 *   target makes this node unfit for its address, by a finding of the topic `translation`.
 * - A local backend's flow has the same tuple as the holder's, so conntrackd couldn't copy the
 *   holder's flow here. While conntrackd runs, the backend's flows get their own conntrack zone.
 *
 * The same timer reports a node that keeps losing its rules to another program, br_netfilter
 * without the rules of bridges.h, and firewall reloads that reset connections (all `translation`),
 * and a VIP that lacks its IPsec policy of barriers.h (a warning of the topic `connections`). */
#ifndef LBSTATE_TRAFFIC_NEAR_TARGETS_H
#define LBSTATE_TRAFFIC_NEAR_TARGETS_H

#include "traffic/control/vip/vips.h"
#include "traffic/dataplane/host/detours.h"

/* The most ports that are examined: in all records together, and in one port range. */
#define NEAR_PORTS_MAX       256
#define NEAR_RANGE_PORTS_MAX 16

struct near_targets {
    /* Private. */
    const struct vips *vips;
    uv_timer_t timer;
    struct detours detours;
    bool has_failed;
    unsigned n_flushes; /* How often others had deleted lbstate's table, as of the last round. */
    bool was_flushed;   /* lbstate's table was deleted while a record had traffic.source=node. */
};

/* VIPS is borrowed. */
void near_targets_start(struct near_targets *near, uv_loop_t *loop, const struct vips *vips);

/* NEAR may be zeroed, and must live until the loop has ended. */
void near_targets_stop(struct near_targets *near);

#endif
