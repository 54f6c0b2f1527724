#include "daemon/daemon.h"

#include "api/api.h"
#include "api/dispatch.h"
#include "api/expirer.h"
#include "api/https.h"
#include "api/read_listener.h"
#include "api/records/text_cache.h"
#include "api/relay/answer_cache.h"
#include "api/traffic/assigner.h"
#include "api/traffic/recorder.h"
#include "api/traffic/rpcs.h"
#include "api/trust.h"
#include "api/watch/watchers.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/observer.h"
#include "base/stop_limit.h"
#include "cluster/cluster.h"
#include "cluster/moves.h"
#include "daemon/daemon_internal.h"
#include "node/state_stamp.h"
#include "records/traffic/traffic_offline_cache.h"
#include "store/store.h"

#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>
#include <uv.h>

/* How long the whole stop may take: below TimeoutStopSec of the systemd unit. */
#define STOP_LIMIT_MS (90 * 1000)
#define NODE_STOP_MS  (20 * 1000)

/* A request to the leader takes this way if this member leads. */
static int connect_self(void *data, int *ret_fd, struct error *error)
{
    struct daemon *d = data;
    struct tunnel_peer peer = {.member_id = cluster_own_id(d->cluster)};
    int fds[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, fds) != 0) {
        return error_errno(error, ERROR_IO, errno, "Failed making a pair of sockets");
    }
    snprintf(peer.name, sizeof peer.name, "%s", cluster_own_name(d->cluster));
    cluster_own_pin(d->cluster, peer.pin);
    endpoint_accept(fds[1], &peer, d->endpoint);
    *ret_fd = fds[0];
    return ERROR_NONE;
}

static void set_latency(void *data, unsigned latency_ms)
{
    struct daemon *d = data;

    node_set_latency(d->parts.node, latency_ms);
}

static void set_heartbeat(void *data, unsigned ms)
{
    struct daemon *d = data;

    node_set_heartbeat(d->parts.node, ms);
}

static void before_listen(void *data, const char *address)
{
    struct daemon *d = data;

    https_make_way(&d->api, address);
}

static void on_signal(uv_signal_t *handle, int signal_number)
{
    struct daemon *d = handle->data;

    if (d->starting) {
        d->interrupted = true;
        return;
    }
    if (d->restarting && !d->restart_canceled) {
        d->restart_canceled = true;
        sd_notify(0, "STOPPING=1");
        return;
    }
    if (d->stopping) {
        log_event(LOG_LEVEL_WARNING, "daemon", "Second signal: ending at once",
                  LOG_INTEGER("signal", signal_number));
        _exit(EXIT_FAILURE);
    }
    log_event(LOG_LEVEL_INFO, "daemon", "Stopping", LOG_INTEGER("signal", signal_number));
    daemon_stop(d);
}

static void on_ready(struct store *store, const struct error *error, void *data)
{
    struct daemon *d = data;

    (void)store;
    if (d->stopping) {
        return; /* Another part failed to start, or a signal came. */
    }
    if (error != NULL) {
        d->error = *error;
        daemon_stop(d);
        return;
    }
    membership_on_store_ready(d);
}

/* Runs on the store's thread. */
static void on_new_history(void *data)
{
    const struct daemon *d = data;

    state_stamp_renew(node_state_dir(d->parts.node));
}

/* Each client needs a descriptor. */
static void raise_file_limit(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        if (setrlimit(RLIMIT_NOFILE, &limit) != 0) {
            log_event(LOG_LEVEL_WARNING, "daemon", "Can't raise the limit on open files",
                      LOG_INTEGER("soft_limit", limit.rlim_cur));
        }
    }
}

/* Called while bring_up() waits for a cluster. */
static bool is_interrupted(void *data)
{
    struct daemon *d = data;

    uv_run(&d->loop, UV_RUN_NOWAIT);
    return d->interrupted;
}

static int watch_signals(struct daemon *d, struct error *error)
{
    static const int numbers[] = {SIGTERM, SIGINT};

    for (size_t i = 0; i < 2; i++) {
        int rv = uv_signal_init(&d->loop, &d->signals[i]);

        if (rv != 0) {
            return error_set(error, ERROR_INTERNAL, "Can't watch signals: %s", uv_strerror(rv));
        }
        d->n_signals++;
        d->signals[i].data = d;
        rv = uv_signal_start(&d->signals[i], on_signal, numbers[i]);
        if (rv != 0) {
            return error_set(error, ERROR_INTERNAL, "Can't watch signals: %s", uv_strerror(rv));
        }
        stop_limit_watch(numbers[i]);
    }
    return ERROR_NONE;
}

/* The task ends only when the cluster closes. */
static void on_announcement_ended(struct cluster_task *task)
{
    (void)task;
}

static int open_cluster(struct daemon *d, struct error *error)
{
    const struct cluster_options options = {
        .loop = &d->loop,
        .state_dir = node_state_dir(d->parts.node),
        .directory = d->parts.directory,
        .tunnel = d->parts.tunnel,
        .certificate = d->parts.certificate,
        .store = d->store,
        .own_id = node_id(d->parts.node),
        .latency_ms = d->parts.latency_ms,
        .disk_us = d->parts.disk_us,
        .set_latency = d->parts.latency_is_set ? NULL : set_latency,
        .set_heartbeat = set_heartbeat,
        .raft_address = node_raft_address(d->parts.node),
        .engine_address = node_address(d->parts.node),
        .leader = node_leader(d->parts.node),
        .replica = node_replica(d->parts.node),
        .upgrade_age_s = d->parts.upgrade_age_s,
        .awaits_copy = node_awaited_copy(d->parts.node),
        .copy_host = &daemon_copy_host,
        .isolation = d->api.isolation,
        .listener_faults = &d->degraded.faults,
        .connect_self = connect_self,
        .before_listen = before_listen,
        .on_removed = membership_on_removed,
        .data = d,
    };
    int rv = cluster_open(&options, &d->cluster, error);

    if (rv == ERROR_NONE && d->api.isolation == NULL) {
        d->announcement = (struct cluster_task){
            .data = d, .deadline_us = UINT64_MAX, .done = on_announcement_ended, .name = ""};
        cluster_announce_address(d->cluster, &d->announcement);
    }
    return rv;
}

static int serve_readers(struct daemon *d, const struct daemon_settings *settings,
                         struct error *error)
{
    const char *group = settings->read_socket_group[0] == '\0' ? NULL : settings->read_socket_group;
    int rv = read_listener_start(&d->api, settings->read_socket, group, &d->readers, error);

    if (rv == ERROR_IO) {
        /* The process has no permission for the path or the group. */
        error->code = ERROR_INVALID;
    }
    return rv == ERROR_NONE ? rv : error_prefix(error, "read-socket: ");
}

static int start(struct daemon *d, const struct daemon_settings *settings, struct error *error)
{
    const struct event_socket_limits event_limits = EVENT_SOCKET_LIMITS_DEFAULT;
    struct store_options store_options = {
        .loop = &d->loop,
        .observer = d->observer,
        .log_size = (size_t)settings->change_log_size_mib * 1024 * 1024,
        .size_limit = (uint64_t)settings->size_limit_mib * 1024 * 1024,
        .keeps_free_pages = !settings->shrinks_database,
    };
    struct http_server_options http_options = {
        .loop = &d->loop,
        .path = settings->socket,
        .group = settings->group[0] == '\0' ? NULL : settings->group,
        .limits = api_http_limits(),
        .handler = api_handle,
        .error_body = api_error_body,
        .data = &d->api,
    };
    int rv;

    d->api = (struct api){
        .observer = d->observer,
        .requests = d->requests,
        .answers = d->answers,
        .texts = d->texts,
        .offline = d->offline,
        .loop = &d->loop,
        .state_dir = settings->state_dir,
        .started_us = d->started_us,
        .engine = node_engine_version(),
        .timeout_ms = settings->request_timeout_ms,
    };
    uv_timer_init(&d->loop, &d->tick);
    events_init(&d->api.events, "none");
    event_sockets_init(&d->api.event_sockets, &d->loop, &d->api.events, &event_limits);
    rv = watchers_open(&d->api, &(struct watch_limits)WATCH_LIMITS_DEFAULT, error);
    if (rv == ERROR_NONE) {
        rv = assigner_open(&d->api, error);
    }
    if (rv == ERROR_NONE) {
        rv = recorder_open(&d->api, error);
    }
    if (rv == ERROR_NONE) {
        rv = expirer_open(&d->api, error);
    }
    if (rv == ERROR_NONE) {
        rv = rpcs_open(&d->api, error);
    }
    if (rv == ERROR_NONE) {
        rv = trust_open(&d->api, (struct trust_port){https_has_client, https_close_client}, error);
    }
    if (rv == ERROR_NONE) {
        rv = watch_signals(d, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = endpoint_open(&d->loop, membership_on_given_up, d, &d->endpoint, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = bring_up(&d->parts, settings, d->endpoint, is_interrupted, d, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    degraded_note_isolation(d);
    store_options.engine_address = node_address(d->parts.node);
    store_options.replica = node_replica(d->parts.node);
    store_options.is_restored = d->parts.is_restored;
    store_options.on_new_history = on_new_history;
    rv = store_open(&store_options, on_ready, d, &d->store, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = open_cluster(d, error);
    if (rv == ERROR_NONE) {
        rv = membership_watch(d, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    d->api.node = d->parts.node;
    d->api.store = d->store;
    d->api.cluster = d->cluster;
    d->api.leadership = cluster_leadership(d->cluster);
    d->api.peers = cluster_peers(d->cluster);
    d->api.remote_peers = cluster_remote_peers(d->cluster);
    rv = http_server_start(&http_options, &d->http, error);
    if (rv == ERROR_IO) {
        /* The process has no permission for the path or the group. */
        error->code = rv = ERROR_INVALID;
    }
    if (rv == ERROR_NONE) {
        d->api.http = d->http;
        endpoint_set_server(d->endpoint, d->http);
    }
    if (rv == ERROR_NONE && settings->read_socket[0] != '\0') {
        rv = serve_readers(d, settings, error);
    }
    if (rv == ERROR_NONE && settings->metrics_address[0] != '\0') {
        degraded_start_metrics(d);
    }
    return rv != ERROR_NONE ? rv : https_open(&d->api, api_handle, error);
}

/* RET_AGAIN: the parts have stopped and are to start again. */
static int run(const struct daemon_settings *settings, bool *ret_again, struct error *error)
{
    struct daemon d = {
        .settings = settings, .error = ERROR_INIT, .started_us = clock_monotonic_us()};
    int rv;

    d.observer = observer_new();
    d.requests = observer_new();
    d.answers = answer_cache_new();
    d.texts = text_cache_new();
    d.offline = offline_cache_new();
    if (d.observer == NULL || d.requests == NULL || d.answers == NULL || d.texts == NULL ||
        d.offline == NULL) {
        rv = error_no_memory(error);
        goto err_after_observer_new;
    }
    rv = uv_loop_init(&d.loop);
    if (rv != 0) {
        rv = error_set(error, ERROR_INTERNAL, "Can't make an event loop: %s", uv_strerror(rv));
        goto err_after_observer_new;
    }
    d.starting = true;
    rv = start(&d, settings, error);
    d.starting = false;
    if (d.interrupted) {
        log_event(LOG_LEVEL_INFO, "daemon", "Stopping: received a signal during the start");
    } else if (rv != ERROR_NONE) {
        d.error = *error;
    }
    if (rv != ERROR_NONE || d.interrupted) {
        daemon_stop(&d);
    }
    uv_run(&d.loop, UV_RUN_DEFAULT);
    free(d.notices);
    daemon_prepare_restart(&d);
    /* The engine uses the tunnel, and the tunnel uses the endpoint. So they stop in this order. */
    bring_down(&d.parts, NODE_STOP_MS, d.replaces_copy, &d.error);
    if (d.endpoint != NULL) {
        endpoint_close(d.endpoint);
        uv_run(&d.loop, UV_RUN_DEFAULT);
    }
    rv = uv_loop_close(&d.loop);
    assert(rv == 0);
    rv = (int)d.error.code;
    if (rv != ERROR_NONE) {
        *error = d.error;
    }
    *ret_again = d.restarting && !d.restart_canceled;

err_after_observer_new:
    offline_cache_free(d.offline);
    text_cache_free(d.texts);
    answer_cache_free(d.answers);
    observer_free(d.requests);
    observer_free(d.observer);
    return rv;
}

int daemon_run(const struct daemon_settings *settings, struct error *error)
{
    bool again;
    int rv;

    signal(SIGPIPE, SIG_IGN);
    raise_file_limit();
    rv = stop_limit_start(STOP_LIMIT_MS, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    do {
        again = false;
        rv = run(settings, &again, error);
    } while (rv == ERROR_NONE && again);
    stop_limit_end();
    return rv;
}
