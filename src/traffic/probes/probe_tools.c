#include "traffic/probes/probe_tools.h"

#include "base/free_on_close.h"
#include "base/xalloc.h"
#include "traffic/probes/probe_hosts.h"
#include "traffic/probes/probe_udp.h"

#include <assert.h>
#include <stdlib.h>

#define DRAINING_MAX 64 /* The most connections being drained. One more closes the oldest. */

struct draining_connection {
    uv_timer_t timer;
    struct probe_tools *tools;
    struct queue link;
    struct probe_connection *connection;
};

static void end_drain(struct draining_connection *draining)
{
    draining->tools->n_draining--;
    queue_remove(&draining->link);
    probe_connection_close(draining->connection);
    uv_close((uv_handle_t *)&draining->timer, free_on_close);
}

static void end_oldest_drain(struct probe_tools *tools)
{
    end_drain(queue_object(tools->draining.next, struct draining_connection, link));
}

static void on_drain_timeout(uv_timer_t *timer)
{
    end_drain(timer->data);
}

/* Discards received data. The connection is closed from a timer, because closing the last stream
 * (streams.h) closes the socket from whose callback this function may be called. */
static void on_drain_ready(void *data)
{
    struct draining_connection *draining = data;

    if (probe_connection_drain(draining->connection)) {
        uv_timer_start(&draining->timer, on_drain_timeout, 0, 0);
    }
}

void probe_tools_drain(struct probe_tools *tools, struct probe_connection *connection)
{
    struct draining_connection *draining;

    if (probe_connection_drain(connection)) {
        probe_connection_close(connection);
        return;
    }
    if (tools->n_draining == DRAINING_MAX) {
        end_oldest_drain(tools);
    }
    draining = xmalloc(sizeof *draining);
    *draining = (struct draining_connection){.tools = tools, .connection = connection};
    tools->n_draining++;
    queue_push(&tools->draining, &draining->link);
    uv_timer_init(tools->loop, &draining->timer);
    draining->timer.data = draining;
    uv_timer_start(&draining->timer, on_drain_timeout,
                   probe_connection_retire(connection, on_drain_ready, draining), 0);
}

void probe_tools_init(struct probe_tools *tools, uv_loop_t *loop)
{
    *tools =
        (struct probe_tools){.loop = loop, .hosts = probe_hosts_new(loop), .streams.loop = loop};
    queue_init(&tools->draining);
    tools->udp = udp_prober_new(loop, (struct probe_source){.translator = &tools->translator});
}

void probe_tools_close(struct probe_tools *tools)
{
    assert(tools->senders.n_entries == 0);
    while (tools->n_draining > 0) {
        end_oldest_drain(tools);
    }
    hash_table_close(&tools->senders);
    tls_thread_stop(tools->tls_thread);
    probe_settings_close(&tools->settings);
    udp_prober_free(tools->udp);
    probe_hosts_free(tools->hosts);
    route_lookup_close(tools->route_lookup);
    probe_translator_close(&tools->translator);
    detours_close(&tools->detours);
}

bool probe_tools_open_route_lookup(struct probe_tools *tools)
{
    struct error error;

    return tools->route_lookup != NULL ||
           route_lookup_open(&tools->route_lookup, &error) == ERROR_NONE;
}

struct probe_sender *probe_tools_take_sender(struct probe_tools *tools, const struct ip *address)
{
    struct probe_sender *sender = hash_table_object(
        hash_table_find(&tools->senders, address, sizeof *address), struct probe_sender, entry);

    if (sender == NULL) {
        sender = xcalloc(1, sizeof *sender);
        sender->source = (struct probe_source){*address, &tools->translator};
        sender->since_ms = uv_now(tools->loop);
        sender->udp = udp_prober_new(tools->loop, sender->source);
        hash_table_add(&tools->senders, &sender->entry, &sender->source.address, sizeof *address);
    }
    sender->n_users++;
    return sender;
}

void probe_tools_release_sender(struct probe_tools *tools, struct probe_sender *sender)
{
    if (sender != NULL && --sender->n_users == 0) {
        hash_table_remove(&tools->senders, &sender->entry);
        udp_prober_free(sender->udp);
        free(sender);
    }
}
