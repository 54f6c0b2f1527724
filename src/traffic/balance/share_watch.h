/* share_watch.h - gives the controllers of balance/shares.h their readings, and takes their weights to the
 * kernel. All functions run on the loop. A node without such load balancers has no work. */
#ifndef LBSTATE_TRAFFIC_SHARE_WATCH_H
#define LBSTATE_TRAFFIC_SHARE_WATCH_H

#include "traffic/balance/share_schedule.h"
#include "traffic/core/vips.h"
#include "traffic/flows/counters.h"

/* Zeroed, it is stopped. The members are private. */
struct share_watch {
    struct vips *vips; /* NULL: it is stopped. */
    bool is_active;    /* The timer or a reading runs. */
    uv_timer_t timer;
    struct share_schedule schedule;
    struct flows_scope scope;
    struct counters counters;
    struct counters_request request;
    bool has_listened; /* It has tried to open LISTENER. */
    struct mnl_socket
        *listener;  /* For balance/connection_events.h. NULL: there is none, and no POLL. */
    uv_poll_t poll; /* It runs only while a burst may begin a round. */
    bool has_burst;
};

void share_watch_start(struct share_watch *watch, uv_loop_t *loop, struct vips *vips);

/* Call it after vips_settle(). */
void share_watch_advance(struct share_watch *watch);

/* The loop must run between these two. */
void share_watch_stop(struct share_watch *watch);
void share_watch_free(struct share_watch *watch);

#endif
