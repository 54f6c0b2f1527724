/* transaction.h - several changes under one revision: all of them are applied, or none.
 *
 *     lbstate_transaction_update_load_balancer(transaction, NULL, "ovn0", old);
 *     lbstate_transaction_create_load_balancer(transaction, NULL, "ovn0", &replacement);
 *     rv = lbstate_transaction_commit(client, transaction, &result, &problem);
 *
 * records.h has the functions that add a create or an update, and all operations on a backend.
 * A function that adds an operation copies its arguments and returns nothing. If it fails, the
 * commit returns its error and sends nothing, so a part of a transaction is never applied. PROJECT
 * may be NULL for that of the client. Pass NULL for a PROJECT or NETWORK that the kind doesn't have. */
#ifndef LBSTATE_TRANSACTION_H
#define LBSTATE_TRANSACTION_H

#include "lbstate/records.h"

#ifdef __cplusplus
extern "C" {
#endif

/* One more makes the commit fail with LBSTATE_TOO_LARGE. */
#define LBSTATE_OPERATIONS_MAX 1000

/* The record that an operation has acted on. */
struct lbstate_operation_result {
    LBSTATE_SLOT enum lbstate_kind kind;
    LBSTATE_SLOT const char *project;
    LBSTATE_SLOT const char *network;
    LBSTATE_SLOT const char *name; /* Also the free address that a create got. */
    LBSTATE_SLOT bool changed;
    LBSTATE_SLOT const char *load_balancer; /* The listen address of a backend; else "". */
    LBSTATE_SLOT uint64_t reserved[LBSTATE_SLOTS - 6];
};

struct lbstate_transaction_result {
    int64_t revision;
    struct lbstate_operation_result *results; /* One for each operation, in their order. */
    size_t n_results;
};

/* Fails only with LBSTATE_NO_MEMORY. */
LBSTATE_PUBLIC int lbstate_transaction_new(struct lbstate_transaction **ret_transaction,
                                           struct lbstate_problem *problem);

/* TRANSACTION may be NULL. */
LBSTATE_PUBLIC void lbstate_transaction_free(struct lbstate_transaction *transaction);

/* Deletes the record if it has IF_REVISION, which may be LBSTATE_ANY_REVISION. */
LBSTATE_PUBLIC void lbstate_transaction_delete(struct lbstate_transaction *transaction,
                                               enum lbstate_kind kind, const char *project,
                                               const char *network, const char *name,
                                               int64_t if_revision);

/* Changes nothing, but lets the transaction fail unless the record has IF_REVISION. 0: unless it
 * doesn't exist. LBSTATE_ANY_REVISION: unless it exists. */
LBSTATE_PUBLIC void lbstate_transaction_check(struct lbstate_transaction *transaction,
                                              enum lbstate_kind kind, const char *project,
                                              const char *network, const char *name,
                                              int64_t if_revision);

/* Sends the transaction, which stays as it is. RET_RESULT may be NULL. The problem names the failed
 * operation. LBSTATE_TOO_LARGE: its JSON has more than LBSTATE_BODY_SIZE_MAX bytes. */
LBSTATE_PUBLIC int lbstate_transaction_commit(struct lbstate_client *client,
                                              const struct lbstate_transaction *transaction,
                                              struct lbstate_transaction_result **ret_result,
                                              struct lbstate_problem *problem);

/* Makes the checks of a commit and changes nothing, so it never returns LBSTATE_UNKNOWN_OUTCOME. */
LBSTATE_PUBLIC int lbstate_transaction_dry_run(struct lbstate_client *client,
                                               const struct lbstate_transaction *transaction,
                                               struct lbstate_transaction_result **ret_result,
                                               struct lbstate_problem *problem);

/* RESULT may be NULL. */
LBSTATE_PUBLIC void lbstate_transaction_result_free(struct lbstate_transaction_result *result);

#ifdef __cplusplus
}
#endif

#endif
