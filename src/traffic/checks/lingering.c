#include "traffic/checks/lingering.h"

#include <stdlib.h>

struct lingerer {
    uv_timer_t timer;
    struct lingering *lingering;
    struct queue link;
    struct probe_connection *connection;
};

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void end(struct lingerer *lingerer)
{
    lingerer->lingering->n_connections--;
    queue_remove(&lingerer->link);
    probe_connection_close(lingerer->connection);
    uv_close((uv_handle_t *)&lingerer->timer, on_closed);
}

static void end_oldest(struct lingering *lingering)
{
    end(queue_object(lingering->connections.next, struct lingerer, link));
}

static void on_timeout(uv_timer_t *timer)
{
    end(timer->data);
}

/* The last stream closes the sockets of all streams, whose callback this may be. */
static void on_ready(void *data)
{
    struct lingerer *lingerer = data;

    if (probe_connection_drain(lingerer->connection)) {
        uv_timer_start(&lingerer->timer, on_timeout, 0, 0);
    }
}

void lingering_init(struct lingering *lingering, uv_loop_t *loop)
{
    *lingering = (struct lingering){.loop = loop};
    queue_init(&lingering->connections);
}

void lingering_close(struct lingering *lingering)
{
    while (lingering->n_connections > 0) {
        end_oldest(lingering);
    }
}

void lingering_add(struct lingering *lingering, struct probe_connection *connection)
{
    struct lingerer *lingerer =
        probe_connection_drain(connection) ? NULL : malloc(sizeof *lingerer);

    if (lingerer == NULL) {
        probe_connection_close(connection);
        return;
    }
    if (lingering->n_connections == LINGERING_MAX) {
        end_oldest(lingering);
    }
    *lingerer = (struct lingerer){.lingering = lingering, .connection = connection};
    lingering->n_connections++;
    queue_push(&lingering->connections, &lingerer->link);
    uv_timer_init(lingering->loop, &lingerer->timer);
    lingerer->timer.data = lingerer;
    uv_timer_start(&lingerer->timer, on_timeout,
                   probe_connection_retire(connection, on_ready, lingerer), 0);
}
