/* traffic_rpc.h - the questions that lbctl can put to a member's lbtrafficd, and the limits on
 * which the three programs agree (doc/development/traffic-protocol.md). */
#ifndef LBSTATE_BASE_TRAFFIC_RPC_H
#define LBSTATE_BASE_TRAFFIC_RPC_H

#define RPC_BACKENDS    "backends"
#define RPC_CHECK       "check"
#define RPC_CONNECTIONS "connections"
#define RPC_ENDING      "ending"  /* As RPC_LISTING, but it ends the connections, too. */
#define RPC_FLOWS       "flows"   /* Only another lbtrafficd asks this. */
#define RPC_HEALTH      "health"  /* Only an lbstated asks this. */
#define RPC_LISTING     "listing" /* Only an lbstated asks this. */
#define RPC_SERVED      "served"  /* Only another lbtrafficd asks this. */
#define RPC_VISIT       "visit"

#define RPCS_MAX         32    /* Open ones, at one lbstated or lbtrafficd. */
#define FLOW_RPCS_MAX    32    /* Those of other lbtrafficd count apart. */
#define HEALTH_RPCS_MAX  16    /* So do those for health. */
#define LISTING_RPCS_MAX 48    /* And those for a listing. */
#define RPC_POLL_MS      20000 /* lbstated ends a poll without RPCs after this time. */
#define RPC_RETRY_MS     250   /* lbtrafficd's pause after a poll has failed. */
#define RPC_ANSWER_MS    5500  /* From the delivery of an RPC to its answer. */

/* The connections in a listing. The maximum fits in one answer, unless the backends' names are long. */
#define LISTING_LIMIT_DEFAULT 200
#define LISTING_LIMIT_MAX     4000

/* How long a listing may wait for lbtrafficd's budget of CPU time, in addition to RPC_ANSWER_MS.
 * After that it starts anyway. Only an administrator may thus exceed the budget by much. */
#define LISTING_ADMIN_WAIT_MS 2000
#define LISTING_WAIT_MS       15000

/* The size of the text "copies" in a question RPC_FLOWS, with its NUL. It has digits and dots. */
#define RPC_COPIES_QUESTION_SIZE 128

/* The "code" beside the sentence "unanswered": why a member has left a question unanswered. */
#define RPC_CODE_NO_DAEMON "no_daemon" /* Only its lbstated runs, so it offers no address. */
#define RPC_CODE_NO_RULES  "no_rules"  /* It has no rules for the address, and so no connections. */
#define RPC_CODE_BUSY      "busy"      /* It may be serving clients, and may answer later. */
#define RPC_CODE_OTHER     "other"

/* The "code" of a step of `lb check`. */
#define RPC_STEP_NO_SESSION "no_session" /* The node has no BGP session over the address' family. */
#define RPC_STEP_TRIED_PORT                                                                        \
    "tried_port" /* The node's test connections to the listen port "port". */
#define RPC_STEP_OTHER "other"

/* Released programs read these texts in place of the codes, so they must not change. */
#define RPC_NO_DAEMON       "Its lbtrafficd doesn't run, or is of release 0.2.0"
#define RPC_NO_RULES        "It has no rules for the address"
#define RPC_BUSY_REMEDY     "Try again"
#define RPC_SESSION_SUBJECT "session"

#endif
