/* needed_rules.h - which optional rules the services of this node need. Pure. */
#ifndef LBSTATE_TRAFFIC_NEEDED_RULES_H
#define LBSTATE_TRAFFIC_NEEDED_RULES_H

#include "traffic/kernel/ruleset.h"
#include "traffic/plan/plan.h"

/* Sets the flags in NEEDED for the rules that PLAN needs. True: a flag is new. No flag is cleared
 * again, because open connections may depend on the rules. */
bool needed_rules_add(struct ruleset_extras *needed, const struct plan *plan);

#endif
