/* token_text.h - writes the text of a join token, as clients do. The daemon only reads it. */
#ifndef LBSTATE_TEST_TOKEN_TEXT_H
#define LBSTATE_TEST_TOKEN_TEXT_H

#include "cluster/join.h"

/* OUT records a lack of memory; see buffer_string(). */
void join_token_encode(const struct join_token *token, struct buffer *out);

#endif
