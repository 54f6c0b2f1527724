/* rpcs.h - passes questions about a listen address to a member's lbtrafficd, and its answers
 * back. It needs no leader (doc/development/traffic-protocol.md). On the loop. */
#ifndef LBSTATE_API_TRAFFIC_RPCS_H
#define LBSTATE_API_TRAFFIC_RPCS_H

#include "api/api.h"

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

#endif
