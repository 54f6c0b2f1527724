/* target_figures.h - each target's share of connections, second tries and probes. On the loop. */
#ifndef LBSTATE_TRAFFIC_TARGET_FIGURES_H
#define LBSTATE_TRAFFIC_TARGET_FIGURES_H

#include "base/json_writer.h"
#include "traffic/control/health/health.h"

/* Writes the JSON member "targets" (doc/reference/load-balancers.md), until W has SIZE_LIMIT bytes.
 * HEALTH and PLAN must belong to RECORD. The probes' ages are measured at ASKED_MS (monotonic).
 * Writes nothing after an error of nfnetlink.h. */
MUST_CHECK int target_figures_write(struct json_writer *w, const struct health *health,
                                    const struct plan *plan, const struct catalog_record *record,
                                    uint64_t asked_ms, size_t size_limit, struct error *error);

#endif
