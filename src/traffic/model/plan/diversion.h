/* diversion.h - keeps new connections from targets that are slow, or fail their quick probes or
 * their clients. It also decides where a client gets a second try
 * (doc/reference/health-checks.md). Pure functions.
 *
 * A diverted target is still usable: it keeps its connections, and no backup or other node takes
 * its place. Only the targets that the plan has in use (struct plan_port) are considered. */
#ifndef LBSTATE_TRAFFIC_DIVERSION_H
#define LBSTATE_TRAFFIC_DIVERSION_H

#include "traffic/model/plan/plan.h"

/* Marks the diverted targets of PORT, as a step of plan_make(). A target is diverted only if
 * another one in a better condition accepts connections. At most half of the usable targets are
 * diverted for any cause but refused probes, since overload may be the cause and would spread. */
void diversion_apply(struct plan *plan, const struct service_port *port);

bool diversion_is_active(const struct plan *plan);

/* True: AFTER diverts a target that BEFORE doesn't. Targets are matched by their positions in the
 * ports. False if either plan is NULL. */
bool diversion_grows(const struct plan *before, const struct plan *after);

/* True: a client's repeated SYN to PORT may be sent to another target. That needs a TCP port whose
 * check allows it, and two usable targets, of which one accepts connections. */
bool diversion_helps(const struct plan *plan, const struct service_port *port);

/* True: TARGET doesn't answer its quick probes, but isn't diverted, because half of the targets of
 * PORT are diverted already. TARGET still gets a client's first SYN, but no repeated SYN. */
bool diversion_leaves(const struct plan *plan, const struct service_port *port,
                      const struct target *target);

/* True: diversion_leaves() is true for a target of PORT, or, in the second form, of any port. */
bool diversion_leaves_some(const struct plan *plan, const struct service_port *port);
bool diversion_leaves_any(const struct plan *plan);

#endif
