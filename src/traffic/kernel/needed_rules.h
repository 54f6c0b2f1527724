/* needed_rules.h - which optional rules the services of this node need. Pure. */
#ifndef LBSTATE_TRAFFIC_NEEDED_RULES_H
#define LBSTATE_TRAFFIC_NEEDED_RULES_H

#include "traffic/kernel/ruleset.h"
#include "traffic/plan/plan.h"

/* Adds the rules that PLAN needs to NEEDED. True: one of them is new. Nothing takes them away again,
 * because open connections may depend on them. */
bool needed_rules_add(struct ruleset_extras *needed, const struct plan *plan);

#endif
