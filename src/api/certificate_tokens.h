/* certificate_tokens.h - the tokens by which clients add their certificates. Administrators see them
 * as running operations. Only the answer that creates a token has its secret. */
#ifndef LBSTATE_API_CERTIFICATE_TOKENS_H
#define LBSTATE_API_CERTIFICATE_TOKENS_H

#include "api/api.h"
#include "records/cluster/certificates.h"
#include "records/cluster/https.h"

/* Creates a token for the rights in the body of CALL, and answers CALL. */
void certificate_token_create(struct api_call *call);

/* Writes the operation of TOKEN. SECRET may be "". */
void certificate_token_write(struct json_writer *w, const struct api_call *call,
                             const struct store_certificate *token,
                             const struct https_contact *contact, const char *secret);

#endif
