/* traffic_metrics.h - holders and failed targets in /1.0/metrics. */
#ifndef LBSTATE_API_TRAFFIC_TRAFFIC_METRICS_H
#define LBSTATE_API_TRAFFIC_TRAFFIC_METRICS_H

#include "base/buffer.h"
#include "store/traffic_summary.h"

/* SUMMARY is NULL if this member can't read its replica: the families then have no samples. */
void traffic_metrics_write(struct buffer *out, const struct traffic_summary *summary);

#endif
