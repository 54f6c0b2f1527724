/* inquiries.h - takes the questions of lbctl and of other members from lbstated, and sends their answers
 * (doc/development/traffic-protocol.md). All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_INQUIRIES_H
#define LBSTATE_TRAFFIC_INQUIRIES_H

#include "traffic/decisions/vips.h"
#include "traffic/kernel/counters.h"
#include "traffic/net/caller.h"
#include "traffic/sync/conn_sync.h"

/* Private. */
struct inquiries {
    const struct vips *vips; /* NULL: it is closed. */
    struct counters *counters;
    struct conn_sync *conn_sync;
    struct caller poll;
    struct caller answer;
    uv_timer_t timer; /* Starts the next poll. */
    struct queue examined;
    struct queue answered; /* They wait for the caller. */
    size_t n_examined;
    size_t n_open;
};

/* All arguments are borrowed. INQUIRIES must be closed after an error, too. ERROR_IO,
 * ERROR_NO_MEMORY. */
MUST_CHECK int inquiries_open(struct inquiries *inquiries, uv_loop_t *loop, const char *socket,
                              const struct vips *vips, struct counters *counters,
                              struct conn_sync *conn_sync, struct error *error);

/* Comes before vips_close(). INQUIRIES may be zeroed. It must live until the loop has ended. */
void inquiries_close(struct inquiries *inquiries);

#endif
