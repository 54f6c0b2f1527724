/* single.h - the rules for the port with traffic.balance=single, which load balancers have with --single. */
#ifndef LBSTATE_TEST_FAILOVER_SINGLE_H
#define LBSTATE_TEST_FAILOVER_SINGLE_H

#include "test/simulation/failover/world.h"
#include "traffic/model/plan/plan.h"

#define SINGLE_PORT 82 /* It has both backends. */

static inline bool single_is_used(const struct address *address)
{
    return world.has_single && address->is_checked && !address->is_floating &&
           address->network != NETWORK_BGP;
}

void single_reset(void);

/* The running lbtrafficd gives SERVICE to its kernel. */
void single_note_rules(const struct plan *plan);

/* Fails the run if a rule is broken after its time. True: all rules hold. Call it often. */
bool single_check(void);

#endif
