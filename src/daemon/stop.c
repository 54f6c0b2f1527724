/* Stops the parts of the daemon, for good or for a restart. Each step starts the next one. */
#include "api/expirer.h"
#include "api/https.h"
#include "api/traffic/assigner.h"
#include "api/traffic/recorder.h"
#include "api/traffic/rpcs.h"
#include "api/trust.h"
#include "api/watch/watchers.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/stop_limit.h"
#include "cluster/switch_over.h"
#include "daemon/daemon_internal.h"

#include <systemd/sd-daemon.h>

/* How long the parts may take to stop. Together with the time for subscribers to events and for the
 * node, they stay below STOP_LIMIT_MS of daemon.c. */
#define TRANSFER_MS    (5 * 1000)
#define HTTP_DRAIN_MS  (20 * 1000)
#define STORE_DRAIN_MS (20 * 1000)

/* Within the drain, requests wait this long for a leader: enough for the slowest election. */
#define LEADER_WAIT_MS (5 * 1000)

/* The requests on a member that was given up, or on a leader with a damaged copy, wait for a leader
 * in vain. */
#define GIVEN_UP_DRAIN_MS 1000

#define HOLDINGS_TIMEOUT_US (20 * UINT64_C(1000000))

static void on_store_closed(void *data)
{
    struct daemon *d = data;

    d->store = NULL;
    uv_close((uv_handle_t *)&d->tick, NULL);
    for (size_t i = 0; i < d->n_signals; i++) {
        uv_close((uv_handle_t *)&d->signals[i], NULL);
    }
}

static void close_store(struct daemon *d)
{
    if (d->store != NULL) {
        store_close(d->store, STORE_DRAIN_MS, on_store_closed, d);
    } else {
        on_store_closed(d);
    }
}

static void log_not_joined(const struct error *error)
{
    log_event(LOG_LEVEL_ERROR, "daemon",
              "This server didn't join the cluster, which lists it nevertheless: remove it there "
              "with lbctl cluster remove --force",
              LOG_TEXT("reason", error->message));
}

/* Clients can't write any more. If there are new records since the cluster was asked, this
 * server keeps them and doesn't join. */
static void on_holdings(struct store_request *done)
{
    struct daemon *d = done->data;
    struct error error = done->error;

    arena_close(&done->arena);
    if (error.code == ERROR_NONE && d->holdings.text[0] != '\0') {
        error_set(&error, ERROR_CONFLICT,
                  "This server has got records of its own in the meantime: %s", d->holdings.text);
    }
    d->may_switch_over = error.code == ERROR_NONE;
    if (!d->may_switch_over) {
        log_not_joined(&error);
    }
    close_store(d);
}

/* A joining server must have no records of its own. */
static void check_holdings(struct daemon *d)
{
    struct store_request *request = &d->holdings.base;

    store_request_init(request);
    request->data = d;
    request->kind = STORE_READ;
    request->name = "cluster_holdings";
    request->run = store_holdings;
    request->done = on_holdings;
    request->deadline_us = clock_monotonic_us() + HOLDINGS_TIMEOUT_US;
    store_submit(d->store, request);
}

static void on_cluster_closed(void *data)
{
    struct daemon *d = data;

    d->cluster = NULL;
    d->api.cluster = NULL;
    if (d->restarting && d->enabled == NULL && !d->is_damaged && !d->degraded.restarts) {
        check_holdings(d);
    } else {
        close_store(d);
    }
}

static void on_watchers_closed(void *data)
{
    struct daemon *d = data;

    https_close(&d->api);
    if (d->cluster != NULL) {
        cluster_close(d->cluster, on_cluster_closed, d);
    } else {
        close_store(d);
    }
}

static void on_assigner_closed(void *data)
{
    struct daemon *d = data;

    watchers_close(&d->api, on_watchers_closed, d);
}

static void on_recorder_closed(void *data)
{
    struct daemon *d = data;

    assigner_close(&d->api, on_assigner_closed, d);
}

static void on_expirer_closed(void *data)
{
    struct daemon *d = data;

    recorder_close(&d->api, on_recorder_closed, d);
}

static void on_events_stopped(void *data)
{
    struct daemon *d = data;

    expirer_close(&d->api, on_expirer_closed, d);
}

/* Subscribers to events are disconnected after the last change was answered, so that they
 * receive its event. */
static void stop_events_if_drained(struct daemon *d)
{
    if (d->http == NULL && d->readers == NULL && d->https_has_stopped) {
        event_sockets_stop(&d->api.event_sockets, on_events_stopped, d);
    }
}

static void on_http_stopped(void *data)
{
    struct daemon *d = data;

    d->http = NULL;
    d->api.http = NULL;
    stop_events_if_drained(d);
}

static void on_readers_stopped(void *data)
{
    struct daemon *d = data;

    d->readers = NULL;
    stop_events_if_drained(d);
}

static void on_https_stopped(void *data)
{
    struct daemon *d = data;

    d->https_has_stopped = true;
    stop_events_if_drained(d);
}

static void on_metrics_stopped(void *data)
{
    struct daemon *d = data;
    unsigned drain_ms = d->given_up_by != 0 || d->is_damaged ? GIVEN_UP_DRAIN_MS : HTTP_DRAIN_MS;

    d->metrics = NULL;
    if (d->http != NULL) {
        http_server_stop(d->http, drain_ms, on_http_stopped, d);
    }
    if (d->readers != NULL) {
        http_server_stop(d->readers, drain_ms, on_readers_stopped, d);
    }
    https_stop(&d->api, drain_ms, on_https_stopped, d);
}

/* The metrics server reads from the HTTP server, so it stops first. */
void daemon_stop_serving(struct daemon *d)
{
    d->api.stopping = true;
    uv_timer_stop(&d->tick);
    if (d->cluster != NULL) {
        leadership_limit_waits(cluster_leadership(d->cluster),
                               clock_monotonic_us() + LEADER_WAIT_MS * UINT64_C(1000));
    }
    rpcs_close(&d->api);
    trust_close(&d->api);
    notice_checker_stop(d->notices);
    endpoint_set_server(d->endpoint, NULL);
    if (d->metrics != NULL) {
        http_server_stop(d->metrics, 0, on_metrics_stopped, d);
    } else {
        on_metrics_stopped(d);
    }
}

static void on_transferred(struct cluster_task *task)
{
    struct daemon *d = task->data;

    if (task->error.code != ERROR_NONE && task->error.code != ERROR_NOT_LEADER) {
        log_event(LOG_LEVEL_INFO, "daemon",
                  "Stopping as the leader: leadership couldn't be handed over",
                  LOG_TEXT("reason", task->error.message));
    }
    daemon_stop_serving(d);
}

static bool leads_a_cluster(const struct daemon *d)
{
    struct leadership_view view;

    if (d->cluster == NULL || !cluster_enabled(d->cluster)) {
        return false;
    }
    leadership_get(cluster_leadership(d->cluster), &view);
    return view.place == LEADERSHIP_HERE;
}

/* Stops the parts in this order: clients, cluster, store, and after the loop the node.
 * Leadership moves to another member first. Meanwhile this node still relays its clients'
 * requests, so they notice nothing. */
void daemon_stop(struct daemon *d)
{
    if (d->stopping) {
        return;
    }
    d->stopping = true;
    stop_limit_begin();
    sd_notify(0, "STOPPING=1");
    if (!leads_a_cluster(d)) {
        daemon_stop_serving(d);
        return;
    }
    d->transfer = (struct cluster_task){
        .data = d,
        .deadline_us = clock_monotonic_us() + TRANSFER_MS * UINT64_C(1000),
        .done = on_transferred,
        .name = "",
    };
    cluster_transfer(d->cluster, &d->transfer);
}

void daemon_restart(struct daemon *d)
{
    d->restarting = true;
    d->stopping = true;
    daemon_stop_serving(d);
}

void daemon_prepare_restart(struct daemon *d)
{
    struct error error;

    if (d->may_switch_over &&
        switch_over_commit(node_state_dir(d->parts.node), &error) != ERROR_NONE) {
        log_not_joined(&error);
    }
    if (d->enabled != NULL &&
        directory_holder_set(d->parts.directory, d->enabled, NULL, &error) != ERROR_NONE) {
        d->error = error;
    }
}
