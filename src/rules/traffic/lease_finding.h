/* lease_finding.h - what a finding in a lease means. Its sender may be of another release. Pure
 * functions. */
#ifndef LBSTATE_RULES_LEASE_FINDING_H
#define LBSTATE_RULES_LEASE_FINDING_H

#include "rules/traffic/finding.h"
#include "rules/traffic/traffic_body.h"

/* A code that this release doesn't know has no trait. */
bool lease_finding_has_trait(const struct lease_finding *finding, enum finding_trait trait);

bool lease_finding_has_topic(const struct lease_finding *finding, enum finding_topic topic);

/* Returns the text of LEASE that refuses ADDRESS, or makes its node unfit for it. NULL: none does. */
const char *lease_find_fault(const struct lease *lease, const struct ip *address);

#endif
