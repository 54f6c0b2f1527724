/* service_builder.h - converts a record to a service. No I/O; any thread may call the functions. */
#ifndef LBSTATE_TRAFFIC_SERVICE_BUILDER_H
#define LBSTATE_TRAFFIC_SERVICE_BUILDER_H

#include "traffic/model/catalog/service.h"

/* Each function makes the service of RECORD, with one reference. ERROR_INVALID: RECORD can't be
 * served. ERROR_TOO_LARGE: RECORD exceeds a limit, such as SERVICE_TARGETS_MAX. */
MUST_CHECK int service_from_load_balancer(const struct lbstate_load_balancer *record,
                                          const struct service **ret_service, struct error *error);
MUST_CHECK int service_from_forward(const struct lbstate_forward *record,
                                    const struct service **ret_service, struct error *error);

#endif
