/* cluster_tokens.h - join tokens, which clients see as running operations. */
#ifndef LBSTATE_API_CLUSTER_TOKENS_H
#define LBSTATE_API_CLUSTER_TOKENS_H

#include "api/api.h"
#include "records/cluster/members.h"

/* Writes the operation of TOKEN, without its secret. ALL is a finished store_member_get_all(). */
void cluster_token_write(struct json_writer *w, struct api_call *call,
                         const struct store_member_request *all, const struct cluster_token *token);

#endif
