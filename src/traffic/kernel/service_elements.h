/* service_elements.h - all elements that a service needs, in both tables. Pure functions. */
#ifndef LBSTATE_TRAFFIC_SERVICE_ELEMENTS_H
#define LBSTATE_TRAFFIC_SERVICE_ELEMENTS_H

#include "traffic/plan/plan.h"
#include "traffic/kernel/element.h"

/* Replaces OUT by the sorted elements. PLAN may be NULL, which has none. Check
 * elements_failed(). */
void service_elements(const struct plan *plan, bool is_held, struct elements *out);

/* The same for only the few that depend on IS_HELD. PLAN isn't NULL. */
void service_hold_elements(const struct plan *plan, bool is_held, struct elements *out);

#endif
