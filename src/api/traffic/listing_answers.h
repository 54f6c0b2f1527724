/* listing_answers.h - merges the members' answers to the RPC `listing` into one list of
 * connections. No I/O. */
#ifndef LBSTATE_API_TRAFFIC_LISTING_ANSWERS_H
#define LBSTATE_API_TRAFFIC_LISTING_ANSWERS_H

#include "base/arena.h"
#include "base/error.h"
#include "base/json_writer.h"
#include "entity/rpc_body.h"

#include <jansson.h>

struct listing_answer {
    const char *member;
    json_t *json;            /* NULL: the member hasn't answered. */
    struct rpc_listing head; /* Of JSON; otherwise zeroed. */
    const char *cause;       /* Why the member gives no list; NULL: it has answered. */
};

/* Gives ANSWER the JSON that its member has sent. Its texts are in ARENA. If JSON is NULL, the cause
 * stays. */
void listing_answer_take(struct listing_answer *answer, json_t *json, struct arena *arena);

/* Writes the response of the API, with the first LIMIT connections of the N ANSWERS. IS_BGP:
 * several members may serve the address at once. ENDS: they were asked to end the connections.
 * ERROR_INVALID: a member has refused a filter. ERROR_UNAVAILABLE: no member has answered that it
 * serves the address, and some haven't answered. ERROR_PROTOCOL, ERROR_NO_MEMORY. */
MUST_CHECK int listing_answers_write(const struct listing_answer *answers, size_t n, size_t limit,
                                     bool is_bgp, bool ends, struct json_writer *w,
                                     struct error *error);

#endif
