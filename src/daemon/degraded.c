/* Lets the daemon run without its disk or a listener, and tries each second to get them. Also looks for
 * a server that may take the cluster port at the next boot. */
#include "api/metrics_listener.h"
#include "base/log.h"
#include "daemon/daemon_internal.h"
#include "daemon/port_conflict.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PORT_CONFLICT_TICKS 10

static void set_fault(char fault[MEMBER_FAULT_SIZE], const struct error *error)
{
    snprintf(fault, MEMBER_FAULT_SIZE, "%.*s", MEMBER_FAULT_SIZE - 1, error->message);
}

void degraded_note_isolation(struct daemon *d)
{
    const struct bring_up *parts = &d->parts;
    const struct error *cause =
        parts->disk_error.code != ERROR_NONE ? &parts->disk_error : &parts->listen_error;

    if (cause->code == ERROR_NONE) {
        return;
    }
    set_fault(d->degraded.faults.cluster_listener, &parts->listen_error);
    snprintf(d->degraded.isolation, sizeof d->degraded.isolation,
             "%.700s. So this node only serves its own copy of the records; see `lbctl status`",
             cause->message);
    d->api.isolation = d->degraded.isolation;
    log_event(LOG_LEVEL_ERROR, "daemon",
              "Serving only this node's own copy of the records until the cause is gone",
              LOG_TEXT("reason", cause->message));
}

/* Blocks while it resolves a name. */
static void open_metrics(struct daemon *d)
{
    struct degraded *s = &d->degraded;

    if (tunnel_open_listener(d->parts.tunnel, d->settings->metrics_address, &s->metrics_fd,
                             s->metrics_address, &s->metrics_error) != ERROR_NONE) {
        s->metrics_fd = -1;
    }
}

static bool lacks_metrics(const struct degraded *s)
{
    return s->faults.metrics_listener[0] != '\0';
}

static void serve_metrics(struct daemon *d)
{
    struct degraded *s = &d->degraded;

    if (s->metrics_fd >= 0 && metrics_listener_start(&d->api, s->metrics_fd, &d->metrics,
                                                     &s->metrics_error) == ERROR_NONE) {
        log_event(LOG_LEVEL_INFO, "daemon", "Serving metrics",
                  LOG_TEXT("address", s->metrics_address));
        s->faults.metrics_listener[0] = '\0';
        return;
    }
    if (!lacks_metrics(s)) {
        log_event(LOG_LEVEL_WARNING, "daemon", "Can't serve metrics; trying again",
                  LOG_TEXT("reason", s->metrics_error.message));
    }
    set_fault(s->faults.metrics_listener, &s->metrics_error);
}

void degraded_start_metrics(struct daemon *d)
{
    open_metrics(d);
    serve_metrics(d);
}

/* Runs on the worker pool. */
static void retry(uv_work_t *work)
{
    struct daemon *d = work->data;

    d->degraded.would_improve = bring_up_would_improve(&d->parts, d->settings);
    if (lacks_metrics(&d->degraded)) {
        open_metrics(d);
    }
    port_conflict_find("", &d->degraded.own_addresses, d->degraded.port_conflict);
}

static void on_retried(uv_work_t *work, int status)
{
    struct daemon *d = work->data;
    struct degraded *s = &d->degraded;

    (void)status; /* Always 0, because nothing calls uv_cancel(). */
    s->is_retrying = false;
    memcpy(s->faults.port_conflict, s->port_conflict, sizeof s->port_conflict);
    if (s->would_improve && !d->stopping) {
        log_event(LOG_LEVEL_INFO, "daemon",
                  "The disk or the cluster port is usable now: starting again");
        s->restarts = true;
        daemon_restart(d);
    }
    if (lacks_metrics(s) && !d->stopping) {
        serve_metrics(d);
    } else if (lacks_metrics(s) && s->metrics_fd >= 0) {
        close(s->metrics_fd);
    }
}

static void list_own_addresses(struct cluster *cluster, struct address_list *ret_addresses)
{
    const struct directory *directory = cluster_directory(cluster);
    const struct directory_member *own = directory_by_id(directory, cluster_own_id(cluster));

    ret_addresses->n_items = 0;
    if (own != NULL) {
        cluster_recall(cluster, own->address, ret_addresses);
    }
    directory_free(directory);
}

void degraded_tick(struct daemon *d)
{
    struct degraded *s = &d->degraded;
    const bool is_due = ++s->n_ticks % PORT_CONFLICT_TICKS == 0 && cluster_enabled(d->cluster);

    if (!s->is_retrying && (is_due || d->api.isolation != NULL || lacks_metrics(s))) {
        list_own_addresses(d->cluster, &s->own_addresses);
        s->is_retrying = true;
        s->work.data = d;
        uv_queue_work(&d->loop, &s->work, retry, on_retried);
    }
}
