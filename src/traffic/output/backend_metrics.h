/* backend_metrics.h - the metrics of each backend of the load balancers that this node holds. */
#ifndef LBSTATE_TRAFFIC_BACKEND_METRICS_H
#define LBSTATE_TRAFFIC_BACKEND_METRICS_H

#include "traffic/control/vip/vips.h"
#include "traffic/dataplane/flows/counters.h"

/* The most backends in the metrics. Each takes about 700 bytes, which the loop must write. */
#define BACKEND_METRICS_MAX 10000

/* Appends the metrics to OUT. At the limit it omits the highest addresses. */
void backend_metrics_write(struct buffer *out, const struct vips *vips,
                           const struct counts *counts);

#endif
