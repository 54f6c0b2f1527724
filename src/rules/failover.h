/* failover.h - the times after which a holder is lost, for the leader and for stand-ins
 * (doc/development/traffic-protocol.md). */
#ifndef LBSTATE_RULES_FAILOVER_H
#define LBSTATE_RULES_FAILOVER_H

#define FAILOVER_SILENT_MS   800  /* Of its lbtrafficd. */
#define FAILOVER_STOPPING_MS 5000 /* For a restart of that, unless its kernel falls silent. */

/* The key of a network for the silence of the whole machine. FAILOVER_SILENT_MS is its default and
 * its upper limit. */
#define FAILOVER_KEY    "traffic.failover_ms"
#define FAILOVER_MIN_MS 100

#endif
