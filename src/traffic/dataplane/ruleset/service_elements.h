/* service_elements.h - all set elements that a plan needs, for NAT and direct return. Pure. */
#ifndef LBSTATE_TRAFFIC_SERVICE_ELEMENTS_H
#define LBSTATE_TRAFFIC_SERVICE_ELEMENTS_H

#include "traffic/dataplane/netlink/element.h"
#include "traffic/model/plan/plan.h"

/* Replaces the contents of OUT by the sorted elements of PLAN, or by none if PLAN is NULL. */
void service_elements(const struct plan *plan, bool is_held, struct elements *out);

/* As service_elements(), but only the few elements that depend on IS_HELD. PLAN isn't NULL. */
void service_hold_elements(const struct plan *plan, bool is_held, struct elements *out);

#endif
