/* traffic_metrics.h - problems, holders and failed targets in /1.0/metrics. */
#ifndef LBSTATE_API_TRAFFIC_TRAFFIC_METRICS_H
#define LBSTATE_API_TRAFFIC_TRAFFIC_METRICS_H

#include "api/traffic/status_read.h"
#include "base/buffer.h"

/* Prepares FOUND, which is zeroed, for status_read(). Calls DONE, maybe before it returns. The
 * cluster must be open. */
void traffic_metrics_prepare(struct problems_request *found, struct api_call *call,
                             void (*done)(struct api_call *call));

/* FOUND is NULL if this member can't read its replica: the families then have no samples. */
void traffic_metrics_write(struct buffer *out, const struct problems_request *found);

#endif
