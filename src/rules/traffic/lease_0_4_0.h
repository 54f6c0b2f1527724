/* lease_0_4_0.h - a lease as release 0.4.0 reads and writes it. Its findings have no codes, and
 * its lbstated refuses a member or a topic that it doesn't know. Pure functions. */
#ifndef LBSTATE_RULES_LEASE_0_4_0_H
#define LBSTATE_RULES_LEASE_0_4_0_H

#include "base/arena.h"
#include "base/error.h"
#include "entity/traffic_body.h"

/* Returns TOPIC, or one that 0.4.0 knows in its place. */
const char *lease_0_4_0_topic(const char *topic);

/* Returns the traits (rules/traffic/finding.h) that the topic and the severity of FINDING tell. */
unsigned lease_0_4_0_traits(const struct lease_finding *finding);

/* Takes from BODY what 0.4.0 refuses. It changes no array, but makes new ones in ARENA. False: out of
 * memory. */
MUST_CHECK bool lease_0_4_0_convert(struct lease_body *body, struct arena *arena);

#endif
