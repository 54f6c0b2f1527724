/* lingering.h - connections of probes that have their result, but whose server may not have finished.
 *
 * A server that writes to a closed connection logs an error, or a traceback. So the rest of a response
 * is read and dropped, until the server closes, or for a short time. All functions run on the loop, and
 * none can fail: without memory a connection is closed at once. */
#ifndef LBSTATE_TRAFFIC_LINGERING_H
#define LBSTATE_TRAFFIC_LINGERING_H

#include "base/queue.h"
#include "traffic/checks/probe_connection.h"

#define LINGERING_MAX 64 /* Each takes a descriptor. A further one ends the oldest. */

/* It must not move. All members are private. */
struct lingering {
    uv_loop_t *loop;
    struct queue connections;
    size_t n_connections;
};

void lingering_init(struct lingering *lingering, uv_loop_t *loop);

/* Closes the connections. The loop frees the memory. */
void lingering_close(struct lingering *lingering);

/* Takes over CONNECTION, which is established and has its result. */
void lingering_add(struct lingering *lingering, struct probe_connection *connection);

#endif
