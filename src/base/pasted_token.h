/* pasted_token.h - recovers a token from what mail, chat and editors have made of it. */
#ifndef LBSTATE_BASE_PASTED_TOKEN_H
#define LBSTATE_BASE_PASTED_TOKEN_H

#include "base/error.h"

#define PASTED_TOKEN_ALPHABET "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/="

/* Every token begins with this: base64 of the start of a JSON object. */
#define PASTED_TOKEN_START "eyJ"

/* Removes from TEXT the heading that lbctl prints, all white space, and byte order marks. The rest
 * needn't be a token. ERROR_INVALID: TEXT is in UTF-16, or has a token and a character that doesn't
 * belong to it. The message names that character, and never has the token. */
MUST_CHECK int pasted_token_clean(char *text, struct error *error);

#endif
