/* cluster_health.h - readiness, and the metrics of the cluster. To be called on the loop. */
#ifndef LBSTATE_API_CLUSTER_HEALTH_H
#define LBSTATE_API_CLUSTER_HEALTH_H

#include "api/api.h"

/* ERROR_UNAVAILABLE, with the reason: clients should use another member. */
MUST_CHECK int api_check_ready(const struct api *api, struct error *error);

/* Appends lbstate_ready and the metrics of the cluster to OUT. */
void api_write_health_metrics(const struct api *api, struct buffer *out);

#endif
