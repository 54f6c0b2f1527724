/* share_watch.h - reads the open connections for shares.h, and takes the adapted weights to
 * the kernel. All functions run on the loop. Without adapted weights, no timer runs. */
#ifndef LBSTATE_TRAFFIC_SHARE_WATCH_H
#define LBSTATE_TRAFFIC_SHARE_WATCH_H

#include "traffic/control/vip/vips.h"
#include "traffic/dataplane/flows/counters.h"
#include "traffic/model/balance/share_schedule.h"

/* A zeroed watch is stopped. The members are private. */
struct share_watch {
    struct vips *vips; /* NULL: the watch is stopped. */
    bool is_active;    /* The timer or a reading is running. */
    uv_timer_t timer;
    struct share_schedule schedule;
    struct flows_scope scope;
    struct counters counters;
    struct counters_request request;
    bool has_listened;           /* The watch has tried to open LISTENER. */
    struct mnl_socket *listener; /* Receives the events of connection_events.h. May be NULL. */
    uv_poll_t poll;              /* Polls LISTENER while share_schedule_allows_burst(). */
    bool has_burst;
};

void share_watch_start(struct share_watch *watch, uv_loop_t *loop, struct vips *vips);

/* Starts the rounds if a VIP needs adapted weights. Call it after controller_settle(). */
void share_watch_advance(struct share_watch *watch);

/* The loop must run between share_watch_stop() and share_watch_free(). */
void share_watch_stop(struct share_watch *watch);
void share_watch_free(struct share_watch *watch);

#endif
