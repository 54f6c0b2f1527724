/* traffic_rpc.h - the questions that lbctl can put to a member's lbtrafficd, and the limits on
 * which the three programs agree (doc/development/traffic-protocol.md). */
#ifndef LBSTATE_BASE_TRAFFIC_RPC_H
#define LBSTATE_BASE_TRAFFIC_RPC_H

#define RPC_BACKENDS    "backends"
#define RPC_CHECK       "check"
#define RPC_CONNECTIONS "connections"
#define RPC_FLOWS       "flows"  /* Only another lbtrafficd asks this. */
#define RPC_HEALTH      "health" /* Only an lbstated asks this. */
#define RPC_SERVED      "served" /* Only another lbtrafficd asks this. */
#define RPC_VISIT       "visit"

#define RPCS_MAX        32    /* Open ones, at one lbstated or lbtrafficd. */
#define FLOW_RPCS_MAX   32    /* Those of other lbtrafficd count apart. */
#define HEALTH_RPCS_MAX 16    /* So do those for health. */
#define RPC_POLL_MS     20000 /* lbstated ends a poll without RPCs after this time. */
#define RPC_RETRY_MS    250   /* lbtrafficd's pause after a poll has failed. */
#define RPC_ANSWER_MS   5500  /* From the delivery of an RPC to its answer. */

/* Why a member whose lbstated answers has left a question unanswered. That member offers no address. */
#define RPC_NO_DAEMON "Its lbtrafficd doesn't run, or is of release 0.2.0"

/* The subject of the step in which a member has no BGP session over the family of the address. */
#define RPC_SESSION_SUBJECT "session"

#endif
