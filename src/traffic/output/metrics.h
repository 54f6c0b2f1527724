/* metrics.h - serves GET /metrics for Prometheus (doc/reference/metrics.md). */
#ifndef LBSTATE_TRAFFIC_METRICS_H
#define LBSTATE_TRAFFIC_METRICS_H

#include "http/http.h"
#include "traffic/control/session/session.h"
#include "traffic/dataplane/flows/counters.h"

struct metrics {
    /* Private. */
    struct http_server *server;
    const struct vips *vips;
    const struct session *session;
    struct counters *counters;

    bool is_started;
    const char *address;
    uv_timer_t retry;
    uv_work_t work; /* Opens the socket in a thread, which owns FD and ERROR meanwhile. */
    int fd;
    struct error error;
};

/* Returns a socket that listens on ADDRESS, or -1 with an error of listen_open(). Blocks while it
 * resolves a name. */
int metrics_listen(const char *address, struct error *error);

/* Serves the metrics on FD, from metrics_listen(ADDRESS), and owns FD; the rest is borrowed. If FD
 * is -1, it sets a finding, and tries to listen again each second. */
void metrics_start(struct metrics *metrics, uv_loop_t *loop, const char *address, int fd,
                   const struct vips *vips, const struct session *session,
                   struct counters *counters);

/* METRICS may be zeroed. It must live until the loop has ended. */
void metrics_stop(struct metrics *metrics);

#endif
