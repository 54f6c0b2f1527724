/* tx.h - transactions and savepoints on a connection. statement.h has the calls for their statements.
 *
 * The calls block. A transaction holds the context of the request for which it works, so the
 * generated functions need no argument for it.
 *
 * db_exec_deferred() sends a write and returns at once. The next call that waits reads the answer,
 * as in libpq's pipeline mode, and fails with the write's error: db_tx_flush(), a query, a write
 * that isn't deferred, the commit, or a deferred write that must be prepared first or finds the
 * pipeline full. Statements that were sent after the failed one were executed: undo all of them, by
 * rolling back the savepoint or the transaction.
 *
 * tx->failed_savepoint is the savepoint of the failed statement. If another one is open now, a
 * finished part of the transaction is incomplete. Then only db_tx_rollback() helps, whatever the
 * error.
 *
 * After any error except ERROR_NOT_FOUND, ERROR_CONFLICT and ERROR_INVALID the transaction has
 * failed: every call returns the first error again, until db_tx_rollback(), or
 * db_savepoint_rollback() if the connection isn't broken. */
#ifndef LBSTATE_DB_TX_H
#define LBSTATE_DB_TX_H

#include "db/conn.h"

enum db_mode {
    DB_READ,  /* BEGIN: all queries see the same state. */
    DB_WRITE, /* BEGIN IMMEDIATE: no other connection can write. */
};

enum db_outcome {
    DB_APPLIED,
    DB_NOT_APPLIED, /* Certainly not applied. */
    DB_UNKNOWN,     /* The answer to COMMIT, or leadership, was lost. */
};

struct db_tx {
    struct db_conn *conn;             /* Read-only. */
    enum db_mode mode;                /* Read-only. */
    const struct db_context *context; /* Read-only; see db_tx_set_context(). */
    int64_t schema;                   /* Its owner sets it; at first DB_SCHEMA_NEWEST. */
    bool is_trial;                    /* Its owner sets it; see db_tx_is_trial(). */
    unsigned savepoint;               /* Read-only: the number of the last savepoint; from 1. */
    unsigned failed_savepoint;        /* Read-only: the number of the savepoint with the statement
                                       * that failed last; 0 if it was in none. */
    bool open;                        /* Private. */
    bool in_savepoint;                /* Private. */
    bool lost;                        /* Private: only db_tx_rollback() helps. */
    struct error failure;             /* Read-only: why the transaction has failed. */
};

/* CONTEXT is borrowed until it is replaced or the transaction ends. BEGIN IMMEDIATE is sent at
 * once: ERROR_BUSY if another connection writes. */
MUST_CHECK int db_tx_begin(struct db_tx *tx, struct db_conn *conn, enum db_mode mode,
                           const struct db_context *context, struct error *error);

/* Replaces the context, when the transaction goes on with another request. */
void db_tx_set_context(struct db_tx *tx, const struct db_context *context);

/* Ends the transaction, also on errors. RET_OUTCOME is always set: DB_APPLIED with ERROR_NONE,
 * DB_UNKNOWN with ERROR_UNKNOWN_OUTCOME, DB_NOT_APPLIED with any other error. After COMMIT was
 * sent, only the deadline ends the wait: a cancellation would leave the outcome unknown. */
MUST_CHECK int db_tx_commit(struct db_tx *tx, enum db_outcome *ret_outcome, struct error *error);

/* Ends the transaction and undoes its changes. If ROLLBACK fails, the connection is broken, which
 * undoes them, too. Ignores the context, but takes two seconds at most. Does nothing after the end
 * of the transaction. */
void db_tx_rollback(struct db_tx *tx);

/* Begin and end a part of a write transaction that can be rolled back by itself. Savepoints don't
 * nest. Both calls are deferred and cost no round trip: to be sure that the writes succeeded, call
 * db_tx_flush() before the release. If the begin fails because of its context, the transaction is
 * unchanged. */
MUST_CHECK int db_savepoint_begin(struct db_tx *tx, struct error *error);
MUST_CHECK int db_savepoint_release(struct db_tx *tx, struct error *error);

/* Undoes all writes since the begin and makes the transaction usable again. Reads the outstanding
 * answers and drops the errors of this savepoint. Ignores the context, but takes two seconds at
 * most. Fails, and leaves the transaction failed, only if the connection is broken, the engine
 * ended the transaction, or a deferred write from before the savepoint failed. */
MUST_CHECK int db_savepoint_rollback(struct db_tx *tx, struct error *error);

/* The same three for a part of the open savepoint. Parts nest. Unlike db_savepoint_rollback(),
 * db_part_rollback() fails if the transaction has failed. */
MUST_CHECK int db_part_begin(struct db_tx *tx, struct error *error);
MUST_CHECK int db_part_release(struct db_tx *tx, struct error *error);
MUST_CHECK int db_part_rollback(struct db_tx *tx, struct error *error);

/* Reads the answers to all deferred writes and returns the first error. */
MUST_CHECK int db_tx_flush(struct db_tx *tx, struct error *error);

/* Executes STMT as a transaction of its own; CONN must not have one open. RET_OUTCOME is always
 * set, as by db_tx_commit(), but the error is the original one: ERROR_NO_SPACE with DB_UNKNOWN, for
 * example. After DB_UNKNOWN the connection is broken. */
MUST_CHECK int db_exec_alone(struct db_conn *conn, const struct db_context *context,
                             const struct db_stmt *stmt, const struct db_value *params,
                             struct db_exec_result *ret_result, enum db_outcome *ret_outcome,
                             struct error *error);

#endif
