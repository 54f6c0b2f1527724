/* health_report.h - the report by which a holder writes the health of its targets (health.h) to the
 * store. RECORD must have the version that HEALTH was made for. No I/O. */
#ifndef LBSTATE_TRAFFIC_HEALTH_REPORT_H
#define LBSTATE_TRAFFIC_HEALTH_REPORT_H

#include "base/json_writer.h"
#include "traffic/control/health/health.h"

/* The most targets in a report. The report of a service with more targets omits the online ones,
 * except those that a port with traffic.balance=single has chosen. */
#define HEALTH_REPORTED_MAX HEALTH_STORED_CHECKS_MAX

/* True: a report would change the targets or the drained backends in the store. */
bool health_report_differs(const struct health *health, const struct plan *plan,
                           const struct catalog_record *record);

/* Writes the JSON object for the member "record" of a report. */
void health_report_write(const struct health *health, const struct plan *plan,
                         const struct catalog_record *record, struct json_writer *w);

#endif
