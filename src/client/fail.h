/* fail.h - fills a struct lbstate_error or lbstate_problem. */
#ifndef LBSTATE_CLIENT_FAIL_H
#define LBSTATE_CLIENT_FAIL_H

#include "lbstate/types.h"

/* Sets code and message, and http_status to 0. Returns CODE, for `return client_fail(...)`. */
int client_fail(struct lbstate_error *error, enum lbstate_code code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

int client_no_memory(struct lbstate_error *error);

/* Sets LBSTATE_UNKNOWN_OUTCOME. REASON must not lie in ERROR. */
int client_unknown_outcome(struct lbstate_error *error, const char *reason);

/* Sets no error, no field and no operation. */
void problem_clear(struct lbstate_problem *problem);

/* Says that the problem's field is a part of the given one: "weight" in "[0]" in "backends" makes
 * "backends[0].weight". Returns the problem's code. */
int problem_in_field(struct lbstate_problem *problem, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Copies TEXT, truncated between characters if it is too long. NULL gives "". */
void client_copy_text(char *out, size_t out_size, const char *text);

#endif
