/* target_figures.h - the share, second tries and probes of each target, for the RPC `backends`. On the loop. */
#ifndef LBSTATE_TRAFFIC_TARGET_FIGURES_H
#define LBSTATE_TRAFFIC_TARGET_FIGURES_H

#include "base/json_writer.h"
#include "traffic/health/health.h"

/* Writes the member "targets" (doc/reference/load-balancers.md), until the buffer of W has SIZE_LIMIT
 * bytes. HEALTH and PLAN must belong to RECORD. The ages of probes are measured at ASKED_MS, on the monotonic clock.
 *
 * ERROR_NO_MEMORY, and the errors of nfnetlink.h. Nothing is written then. */
MUST_CHECK int target_figures_write(struct json_writer *w, const struct health *health,
                                    const struct plan *plan, const struct catalog_record *record,
                                    uint64_t asked_ms, size_t size_limit, struct error *error);

#endif
