/* diversion.h - keeps new connections from targets that are slow or fail their quick probes, and
 * decides where a client gets a second try (doc/reference/health-checks.md). Pure functions.
 *
 * A diverted target is still usable: it keeps its connections, and no backup or other node takes
 * its place. Only the targets that are in use count. */
#ifndef LBSTATE_TRAFFIC_DIVERSION_H
#define LBSTATE_TRAFFIC_DIVERSION_H

#include "traffic/plan/plan.h"

/* A step of plan_make(). A target of PORT is diverted only while a better one stays that accepts
 * connections. An overload makes targets silent or slow, so at most half of the usable targets are
 * diverted for those conditions. */
void diversion_apply(struct plan *plan, const struct service_port *port);

/* True: PLAN diverts a target. */
bool diversion_is_active(const struct plan *plan);

/* True: AFTER diverts a target, and BEFORE doesn't divert the one at that position of that port.
 * False if a plan is NULL. */
bool diversion_grows(const struct plan *before, const struct plan *after);

/* True: if one target of PORT fails a client, another one may serve it. */
bool diversion_helps(const struct plan *plan, const struct service_port *port);

/* True: TARGET is silent, but isn't diverted, because half of the targets of PORT already are.
 * TARGET gets only the first SYN of a client. */
bool diversion_leaves(const struct plan *plan, const struct service_port *port,
                      const struct target *target);

/* True: diversion_leaves() holds for some target of PORT, or for any target of PLAN. */
bool diversion_leaves_some(const struct plan *plan, const struct service_port *port);
bool diversion_leaves_any(const struct plan *plan);

#endif
