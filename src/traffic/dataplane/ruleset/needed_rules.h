/* needed_rules.h - which optional rules the services of this node need. Pure. */
#ifndef LBSTATE_TRAFFIC_NEEDED_RULES_H
#define LBSTATE_TRAFFIC_NEEDED_RULES_H

#include "traffic/dataplane/ruleset/ruleset.h"
#include "traffic/model/plan/plan.h"

/* A tenant can switch the watch of its records off and on, and must not cause rebuilds without end. */
#define NEEDED_RULES_REMOVALS_MAX 16

/* Starts zeroed. */
struct needed_rules {
    struct ruleset_extras extras; /* Its pointer members are unused. */

    /* Private: the numbers of plans. */
    size_t n_plans;
    size_t n_floating;
    size_t n_watched;
    size_t n_with_evidence;

    unsigned n_removals; /* Private: how often a flag was cleared. */
};

/* Notes that an address has the plan AFTER instead of BEFORE. Either may be NULL. True: a flag in
 * EXTRAS has changed.
 *
 * Rules that only observe clients go with the last plan that needs them, until flags have been
 * cleared NEEDED_RULES_REMOVALS_MAX times. The other flags are never cleared, because open
 * connections may depend on the rules, and each change costs a rebuild. */
bool needed_rules_replace(struct needed_rules *needed, const struct plan *before,
                          const struct plan *after);

#endif
