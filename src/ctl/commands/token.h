/* token.h - what the tokens of members and of clients share. A token is JSON in base64. The daemon
 * shows the unused ones as running operations. */
#ifndef LBSTATE_CTL_TOKEN_H
#define LBSTATE_CTL_TOKEN_H

#include "ctl/ctl.h"

#include <jansson.h>

#define TOKEN_SIZE_MAX 16384 /* The daemon refuses longer ones. */

enum token_kind { TOKEN_OF_MEMBER, TOKEN_OF_CLIENT };

/* POSTs BODY, and prints the token for NAME. */
int token_create(struct ctl *ctl, enum token_kind kind, const char *name, const json_t *body,
                 struct lbstate_error *error);

/* Lists the tokens without their text, which only the answer to their creation had. */
int token_list(struct ctl *ctl, enum token_kind kind, struct lbstate_error *error);

/* Revokes all tokens for the name in the first word. */
int token_revoke(struct ctl *ctl, enum token_kind kind, struct lbstate_error *error);

/* WORD is the token itself, @FILE, or "-" for standard input. It may be wrapped, and have the heading
 * of token_create(). RET_TEXT is for free(). LBSTATE_INVALID: it can't be read, or isn't base64. */
int token_read(struct ctl *ctl, enum token_kind kind, const char *word, char **ret_text,
               struct lbstate_error *error);

/* Makes a remote of a client's token, as client/saved.h has it, for json_decref(). Its addresses
 * aren't checked. LBSTATE_INVALID. */
int token_to_remote(const char *text, json_t **ret_remote, struct lbstate_error *error);

#endif
