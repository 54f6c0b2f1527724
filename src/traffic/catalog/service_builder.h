/* service_builder.h - makes the service of a record. It does no I/O, and runs in any thread. */
#ifndef LBSTATE_TRAFFIC_SERVICE_BUILDER_H
#define LBSTATE_TRAFFIC_SERVICE_BUILDER_H

#include "traffic/catalog/service.h"

/* These return one block of memory, for free(). ERROR_INVALID: the record can't be served;
 * ERROR_TOO_LARGE. */
MUST_CHECK int service_from_load_balancer(const struct lbstate_load_balancer *record,
                                          const struct service **ret_service, struct error *error);
MUST_CHECK int service_from_forward(const struct lbstate_forward *record,
                                    const struct service **ret_service, struct error *error);

#endif
