#include "traffic/probes/response_drain.h"

#include "base/free_on_close.h"

#include <stdlib.h>

struct draining_connection {
    uv_timer_t timer;
    struct response_drain *response_drain;
    struct queue link;
    struct probe_connection *connection;
};

static void end(struct draining_connection *draining)
{
    draining->response_drain->n_connections--;
    queue_remove(&draining->link);
    probe_connection_close(draining->connection);
    uv_close((uv_handle_t *)&draining->timer, free_on_close);
}

static void end_oldest(struct response_drain *response_drain)
{
    end(queue_object(response_drain->connections.next, struct draining_connection, link));
}

static void on_timeout(uv_timer_t *timer)
{
    end(timer->data);
}

/* Discards received data. The connection is closed from a timer, because closing the last stream
 * (streams.h) closes the socket from whose callback this function may be called. */
static void on_ready(void *data)
{
    struct draining_connection *draining = data;

    if (probe_connection_drain(draining->connection)) {
        uv_timer_start(&draining->timer, on_timeout, 0, 0);
    }
}

void response_drain_init(struct response_drain *response_drain, uv_loop_t *loop)
{
    *response_drain = (struct response_drain){.loop = loop};
    queue_init(&response_drain->connections);
}

void response_drain_close(struct response_drain *response_drain)
{
    while (response_drain->n_connections > 0) {
        end_oldest(response_drain);
    }
}

void response_drain_add(struct response_drain *response_drain, struct probe_connection *connection)
{
    struct draining_connection *draining =
        probe_connection_drain(connection) ? NULL : malloc(sizeof *draining);

    if (draining == NULL) {
        probe_connection_close(connection);
        return;
    }
    if (response_drain->n_connections == RESPONSE_DRAIN_MAX) {
        end_oldest(response_drain);
    }
    *draining =
        (struct draining_connection){.response_drain = response_drain, .connection = connection};
    response_drain->n_connections++;
    queue_push(&response_drain->connections, &draining->link);
    uv_timer_init(response_drain->loop, &draining->timer);
    draining->timer.data = draining;
    uv_timer_start(&draining->timer, on_timeout,
                   probe_connection_retire(connection, on_ready, draining), 0);
}
