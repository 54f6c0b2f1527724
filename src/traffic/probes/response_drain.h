/* response_drain.h - connections of probes that have their result, but whose server may not have finished.
 *
 * A server that writes to a closed connection logs an error, or a traceback. So the rest of a response
 * is read and dropped, until the server closes, or for a short time. All functions run on the loop, and
 * none can fail: without memory a connection is closed at once. */
#ifndef LBSTATE_TRAFFIC_RESPONSE_DRAIN_H
#define LBSTATE_TRAFFIC_RESPONSE_DRAIN_H

#include "base/queue.h"
#include "traffic/probes/probe_connection.h"

#define RESPONSE_DRAIN_MAX 64 /* The most connections being drained. One more closes the oldest. */

/* The connections being drained. The struct must not move in memory. All members are private. */
struct response_drain {
    uv_loop_t *loop;
    struct queue connections;
    size_t n_connections;
};

void response_drain_init(struct response_drain *response_drain, uv_loop_t *loop);

/* Closes the connections. The memory is freed later, by the loop. */
void response_drain_close(struct response_drain *response_drain);

/* Takes over CONNECTION, which is established and has its result. */
void response_drain_add(struct response_drain *response_drain, struct probe_connection *connection);

#endif
