/* Stops or restarts the daemon when this node leaves a cluster, or becomes a member of one. */
#include "base/log.h"
#include "base/stop_limit.h"
#include "daemon/daemon_internal.h"
#include "daemon/removed.h"

#include <systemd/sd-daemon.h>

#define TICK_MS 1000

/* Runs on the worker pool. */
static void mark_removed(uv_work_t *work)
{
    const struct daemon *d = work->data;
    struct error error;

    if (removed_mark(node_state_dir(d->parts.node), d->given_up_by, &error) != ERROR_NONE) {
        /* The other members reject the node in any case. */
        log_event(LOG_LEVEL_WARNING, "daemon",
                  "Failed saving that the node was removed from its cluster",
                  LOG_TEXT("reason", error.message));
    }
}

static void stop_as_removed(struct daemon *d)
{
    d->marking.data = d;
    uv_queue_work(&d->loop, &d->marking, mark_removed, NULL);
    removed_explain(node_state_dir(d->parts.node), d->parts.directory, d->given_up_by, &d->error);
    d->stopping = true;
    stop_limit_begin();
    sd_notify(0, "STOPPING=1");
    daemon_stop_serving(d);
}

void membership_on_removed(void *data)
{
    struct daemon *d = data;

    if (d->stopping) {
        return;
    }
    if (cluster_enabled(d->cluster)) {
        stop_as_removed(d);
    } else {
        daemon_restart(d);
    }
}

/* Requests that wait must not be carried out, even if the old members elect a leader while this one stops. */
void membership_on_given_up(void *data, uint64_t member_id)
{
    struct daemon *d = data;

    notice_checker_stop(d->notices); /* It would lift the suspension. */
    cluster_suspend(d->cluster, "This member was removed from its cluster");
    if (!d->stopping) {
        d->given_up_by = member_id;
        stop_as_removed(d);
    }
}

static void begin_serving(struct daemon *d)
{
    d->api.ready = true;
    log_event(LOG_LEVEL_INFO, "daemon", "Serving");
    sd_notify(0, "READY=1");
}

static void on_enable_checked(void *data, struct directory *directory)
{
    struct daemon *d = data;

    if (d->stopping) {
        directory_free(directory);
    } else if (directory == NULL) {
        begin_serving(d);
    } else {
        log_event(LOG_LEVEL_INFO, "daemon", "Enabling the cluster was interrupted: completing it");
        d->enabled = directory;
        daemon_restart(d);
    }
}

void membership_on_store_ready(struct daemon *d)
{
    if (cluster_enabled(d->cluster) || d->api.isolation != NULL) {
        begin_serving(d);
    } else {
        resume_check_enable(&d->resume);
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct daemon *d = timer->data;

    degraded_tick(d);
    if (d->api.isolation != NULL) {
        return; /* The rest needs the disk and the other members. */
    }
    copy_host_tick(d);
    if (!d->stopping && cluster_enabled(d->cluster)) {
        notice_checker_tick(d->notices);
        resume_tick(&d->resume);
        restored_tick(&d->restored);
    }
}

int membership_watch(struct daemon *d, struct error *error)
{
    const struct notice_checker_options options = {.cluster = d->cluster,
                                                   .tunnel = d->parts.tunnel,
                                                   .on_confirmed = membership_on_given_up,
                                                   .data = d};

    d->notices = notice_checker_new(&options);
    if (d->notices == NULL) {
        return error_no_memory(error);
    }
    d->api.on_notice = notice_checker_receive;
    d->api.notice_data = d->notices;
    d->resume = (struct resume){.cluster = d->cluster,
                                .store = d->store,
                                .raft_address = node_raft_address(d->parts.node),
                                .enable_checked = on_enable_checked,
                                .data = d};
    d->restored = (struct restored){.loop = &d->loop,
                                    .cluster = d->cluster,
                                    .store = d->store,
                                    .state_dir = node_state_dir(d->parts.node)};
    d->tick.data = d;
    uv_timer_start(&d->tick, on_tick, 0, TICK_MS);
    return ERROR_NONE;
}
