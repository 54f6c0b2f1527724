/* diversion.h - keeps new connections from targets that are slow or fail their quick probes, and
 * decides where a client gets a second try (doc/reference/health-checks.md). Pure functions.
 *
 * A diverted target is still usable: it keeps its connections, and no backup or other node takes
 * its place. Only the targets that the plan has in use (struct plan_port) are considered. */
#ifndef LBSTATE_TRAFFIC_DIVERSION_H
#define LBSTATE_TRAFFIC_DIVERSION_H

#include "traffic/plan/plan.h"

/* Marks the diverted targets of PORT, as a step of plan_make(). A target is diverted only while a
 * better target accepts connections. At most half of the usable targets are diverted as silent or
 * slow: overload may be the cause, and diverting more would overload the rest, too. */
void diversion_apply(struct plan *plan, const struct service_port *port);

bool diversion_is_active(const struct plan *plan);

/* True: AFTER diverts a target that BEFORE doesn't. Targets are matched by their positions in the
 * ports. False if either plan is NULL. */
bool diversion_grows(const struct plan *before, const struct plan *after);

/* True: a second try can help on PORT, because the port has another target that may accept. */
bool diversion_helps(const struct plan *plan, const struct service_port *port);

/* True: TARGET is silent but not diverted, because half of the targets of PORT are diverted
 * already. TARGET still gets a client's first SYN, but no repeated SYN. */
bool diversion_leaves(const struct plan *plan, const struct service_port *port,
                      const struct target *target);

/* True: PORT, or some port of PLAN, has a target that is silent but not diverted. */
bool diversion_leaves_some(const struct plan *plan, const struct service_port *port);
bool diversion_leaves_any(const struct plan *plan);

#endif
