/* statement.h - runs the program's statements in a transaction. That is all that the generated
 * functions need of a database. tx.c implements it for the engine and for copies; tx.h and conn.h have
 * the errors there. sqlite/runtime.h does it for other programs. */
#ifndef LBSTATE_DB_STATEMENT_H
#define LBSTATE_DB_STATEMENT_H

#include "base/arena.h"
#include "base/error.h"
#include "db/value.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct db_tx;

/* As a version of the schema: the one that the program was built with. */
#define DB_SCHEMA_NEWEST INT64_MAX

/* A statement of the program: always static const. */
struct db_stmt {
    const char *name; /* For the observer, such as "network.get_by_name". */
    const char *sql;  /* Exactly one statement. */
    unsigned n_params;
    unsigned n_columns; /* 0 for a statement that returns no rows. */
    /* OLDER, if it isn't NULL, runs instead on the versions of the schema before SINCE. It has the
     * same columns. */
    int64_t since;
    const struct db_stmt *older;
};

struct db_exec_result {
    int64_t last_insert_id;
    uint64_t rows_affected;
};

/* Rows of a query; all memory is in the query's arena. */
struct db_rows {
    const char *const *columns; /* Names. NULL for a struct db_stmt on a copy. */
    size_t n_columns;
    struct db_value *values; /* Row by row, n_rows * n_columns. */
    size_t n_rows;
};

/* Gets a row, which is valid during the call. An error ends the query, which returns it. */
typedef int (*db_row_fn)(void *data, const struct db_value *values, size_t n_columns,
                         struct error *error);

static inline const struct db_stmt *db_stmt_for(const struct db_stmt *stmt, int64_t schema)
{
    while (stmt->older != NULL && schema < stmt->since) {
        stmt = stmt->older;
    }
    return stmt;
}

/* Returns the version of the schema that TX sees. The functions below choose their statement by it. */
int64_t db_tx_schema(const struct db_tx *tx);

/* True: what TX writes now will be undone. So it may lack values for which the schema has no column. */
bool db_tx_is_trial(const struct db_tx *tx);

/* PARAMS has a value for each parameter of the chosen statement. */
MUST_CHECK int db_query(struct db_tx *tx, const struct db_stmt *stmt, const struct db_value *params,
                        struct arena *arena, struct db_rows *ret_rows, struct error *error);

/* Passes the rows to TAKE without copying them. TAKE must not use TX. In lbstated, TX is a read on a
 * copy (copy.h). */
MUST_CHECK int db_query_each(struct db_tx *tx, const struct db_stmt *stmt,
                             const struct db_value *params, db_row_fn take, void *data,
                             struct error *error);

/* RET_RESULT may be NULL. */
MUST_CHECK int db_exec(struct db_tx *tx, const struct db_stmt *stmt, const struct db_value *params,
                       struct db_exec_result *ret_result, struct error *error);

/* A write whose error a later call may return. */
MUST_CHECK int db_exec_deferred(struct db_tx *tx, const struct db_stmt *stmt,
                                const struct db_value *params, struct error *error);

/* A deferred write to a table that the transaction doesn't read afterwards. A copy that records its
 * writes doesn't execute it, so only the engine can refuse it. */
MUST_CHECK int db_exec_unread(struct db_tx *tx, const struct db_stmt *stmt,
                              const struct db_value *params, struct error *error);

#endif
