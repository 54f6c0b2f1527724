/* single_target_report.h - the chosen targets of single ports in a health report. No I/O. */
#ifndef LBSTATE_TRAFFIC_SINGLE_TARGET_REPORT_H
#define LBSTATE_TRAFFIC_SINGLE_TARGET_REPORT_H

#include "base/json_writer.h"
#include "traffic/catalog/catalog_record.h"
#include "traffic/plan/plan.h"

/* Writes the member "choices" for the target of CHECK, if a port has chosen that target. */
void single_target_report_write(const struct plan *plan, const struct service_check *check,
                                struct json_writer *w);

/* True: the ports that have chosen CHECK's target differ between PLAN and STORED, of HEALTH. */
bool single_target_report_differs(const struct plan *plan, const struct service_check *check,
                                  const struct stored_health *health,
                                  const struct stored_target *stored);

#endif
