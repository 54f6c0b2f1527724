/* health_report.h - what a holder stores of its health (health.h). RECORD has the version that HEALTH was
 * made of. No I/O. */
#ifndef LBSTATE_TRAFFIC_HEALTH_REPORT_H
#define LBSTATE_TRAFFIC_HEALTH_REPORT_H

#include "base/json_writer.h"
#include "traffic/health/health.h"

/* Targets in a report. If a service has more checks, only the offline targets are reported. */
#define HEALTH_REPORTED_MAX HEALTH_STORED_CHECKS_MAX

/* True: a report would change the targets or the drained backends in the store. */
bool health_report_differs(const struct health *health, const struct plan *plan,
                           const struct catalog_record *record);

/* Writes the "record" of a report. */
void health_report_write(const struct health *health, const struct plan *plan,
                         const struct catalog_record *record, struct json_writer *w);

#endif
