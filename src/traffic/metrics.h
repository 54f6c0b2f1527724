/* metrics.h - serves GET /metrics for Prometheus (doc/reference/metrics.md). */
#ifndef LBSTATE_TRAFFIC_METRICS_H
#define LBSTATE_TRAFFIC_METRICS_H

#include "http/http.h"
#include "traffic/kernel/counters.h"
#include "traffic/session.h"

struct metrics {
    /* Private. */
    struct http_server *server;
    const struct vips *vips;
    const struct session *session;
    struct counters *counters;
};

/* Owns the listening socket FD, also after an error. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int metrics_start(struct metrics *metrics, uv_loop_t *loop, int fd,
                             const struct vips *vips, const struct session *session,
                             struct counters *counters, struct error *error);

/* METRICS may be zeroed. It must live until the loop has ended. */
void metrics_stop(struct metrics *metrics);

#endif
