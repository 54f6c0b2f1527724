/* tenant_watch.h - counts the tracked flows of each tenant, and finds the tenants whose probes are late, for
 * tenants/tenants.h.
 *
 * Flows are counted only while a tenant can be at its bound, so the table must be half full. Only assured
 * flows count: the kernel gives the place of any other to a new one, and a flood of forged SYNs must not shut
 * a tenant's clients out. A tenant may open flows faster than they are counted. So while the table is almost
 * full, each count deletes the closed flows of the largest tenant, if that is beyond its bound. If those are
 * too few, the count also deletes an eighth of the open flows at the tenant's busy addresses.
 *
 * All functions run on the loop; the flows are read in libuv's thread pool. */
#ifndef LBSTATE_TRAFFIC_TENANT_WATCH_H
#define LBSTATE_TRAFFIC_TENANT_WATCH_H

#include "traffic/core/vips.h"

/* Private. */
struct tenant_watch {
    const struct vips *vips; /* NULL: it doesn't run. */
    struct tenants *tenants;
    uv_timer_t timer; /* Isn't active while flows are counted. */
    uint64_t rested_ms;
    size_t alarming_flows; /* So many end the rest. */
    bool has_failed;

    /* While flows are counted, the thread owns these. */
    uv_work_t work;
    struct buffer addresses; /* Of tenants, sorted. */
    size_t table_size;
    size_t n_assured;
    size_t n_candidates; /* Open flows that might have been deleted. It wraps. */
    size_t n_deleted;
    uint64_t cost_ms;
    struct error error;
};

/* VIPS and its TENANTS are borrowed. */
void tenant_watch_start(struct tenant_watch *watch, uv_loop_t *loop, const struct vips *vips,
                        struct tenants *tenants);

/* WATCH may be zeroed. It must live until the loop has ended. */
void tenant_watch_stop(struct tenant_watch *watch);

#endif
