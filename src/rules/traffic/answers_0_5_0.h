/* answers_0_5_0.h - derives the codes that the daemons of release 0.5.0 don't send from their sentences.
 *
 * Each function returns the member of its JSON object if that exists. So when a cluster can no longer have
 * a member of 0.5.0, delete this file, and let the callers read the members. Each result is borrowed from
 * the object or is a string literal. The object may be NULL. */
#ifndef LBSTATE_RULES_ANSWERS_0_5_0_H
#define LBSTATE_RULES_ANSWERS_0_5_0_H

#include <jansson.h>

/* The "code" of a refusal in a lease (refusal.h), which an lbstated of 0.5.0 also drops from the leases of
 * newer nodes. Only REFUSAL_NO_NETWORK is derived; other refusals get "". */
const char *answers_0_5_0_refusal_code(const json_t *refusal);

/* The "code" of an unanswered RPC (base/traffic_rpc.h). "": the member has answered. */
const char *answers_0_5_0_rpc_code(const json_t *answer);

/* The "code" of a step of `lb check` (base/traffic_rpc.h), and the "port" of an RPC_STEP_TRIED_PORT. */
const char *answers_0_5_0_step_code(const json_t *step);
const char *answers_0_5_0_step_port(const json_t *step);

#endif
