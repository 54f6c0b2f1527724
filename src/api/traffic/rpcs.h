/* rpcs.h - passes questions about a listen address to a member's lbtrafficd, and its answers
 * back. It needs no leader (doc/development/traffic-protocol.md). On the loop. */
#ifndef LBSTATE_API_TRAFFIC_RPCS_H
#define LBSTATE_API_TRAFFIC_RPCS_H

#include "api/api.h"
#include "entity/rpc_body.h"

/* Sets api->rpcs. ERROR_NO_MEMORY. */
MUST_CHECK int rpcs_open(struct api *api, struct error *error);

/* Answers the calls that wait for this member's lbtrafficd, and clears api->rpcs, which may be
 * NULL. The loop frees the memory. */
void rpcs_close(struct api *api);

/* Asks this member's lbtrafficd for its unstored health. DONE is called once within WAIT_MS, maybe
 * before this function returns. Its ANSWER is JSON, and valid during that call; NULL: none has come.
 * CALL must live until then. */
void rpcs_ask_health(struct api_call *call, unsigned wait_ms, void *data,
                     void (*done)(void *data, const char *answer, size_t size));

/* Lives in the memory of its call. */
struct rpc;

/* Asks this member's lbtrafficd for a list of connections. QUESTION is copied, and its texts
 * must live as long as CALL. lbtrafficd gets its WAIT_MS more than for other answers. DONE is called
 * as above, but only after this function has returned.
 * ERROR_UNAVAILABLE: too many are open, or the daemon stops. ERROR_NO_MEMORY. */
MUST_CHECK int rpcs_ask_listing(struct api_call *call, const struct rpc_question *question,
                                void *data,
                                void (*done)(void *data, const char *answer, size_t size),
                                struct rpc **ret_rpc, struct error *error);

/* True: lbtrafficd has fetched RPC, so it runs. */
bool rpcs_was_delivered(const struct rpc *rpc);

/* Ends RPC, whose DONE hasn't been called, without calling it. */
void rpcs_cancel(struct rpc *rpc);

#endif
