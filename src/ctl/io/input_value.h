/* input_value.h - `key=-` reads a value from standard input. */
#ifndef LBSTATE_CTL_INPUT_VALUE_H
#define LBSTATE_CTL_INPUT_VALUE_H

#include "ctl/args.h"

/* The daemon refuses requests with longer values. */
#define INPUT_VALUE_SIZE_MAX LBSTATE_BODY_SIZE_MAX

/* Replaces the value "-" of a key=value pair in ARGUMENTS by standard input, without a byte order
 * mark. A single line loses its line end. Only healthcheck.send keeps all bytes.
 * LBSTATE_INVALID: there are two such pairs. On a terminal "-" is an ordinary value. RET_WORD must
 * be freed after the last use of ARGUMENTS; NULL if nothing was read. */
int input_value_take(struct ctl *ctl, struct arguments *arguments, char **ret_word,
                     struct lbstate_error *error);

#endif
