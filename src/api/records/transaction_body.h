/* transaction_body.h - decodes the body of POST /2.0/transactions. */
#ifndef LBSTATE_API_TRANSACTION_BODY_H
#define LBSTATE_API_TRANSACTION_BODY_H

#include "api/records/record_op.h"

#define TRANSACTION_OPS_MAX 1000

/* Values of IF_REVISION other than revisions. A record that was never changed, as the default
 * project, has the revision 0. */
#define IF_REVISION_NONE   (-1)
#define IF_REVISION_ABSENT (-2) /* The record must not exist. */

struct transaction_op {
    struct record_op op;
    int64_t if_revision;
    /* Why OP couldn't be prepared, in a transaction that explains; else NULL. Such an OP has only its
     * type, collection and REF. */
    const struct error *refusal;
};

struct transaction_body {
    bool is_dry_run;
    bool explains;
    bool omits_after;           /* The explanations of frontends lack "after". */
    struct transaction_op *ops; /* Prepared. */
    size_t n_ops;
};

/* PROJECT is that of operations that name none. The result borrows from it and from ARENA.
 * ERROR_INVALID and ERROR_TOO_LARGE name their field; ERROR_NO_MEMORY. */
MUST_CHECK int transaction_body_read(const char *text, size_t size, const char *project,
                                     struct arena *arena, struct transaction_body *ret_body,
                                     struct error *error);

/* Says in the field and the message of ERROR that its cause lies in the object at PATH, such as
 * "record". Returns the unchanged code. */
int transaction_error_in(struct error *error, const char *path);

/* The same for the operation with INDEX. */
int transaction_error_in_op(struct error *error, size_t index);

#endif
