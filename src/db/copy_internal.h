/* copy_internal.h - the functions of a connection for a copy (conn->copy). */
#ifndef LBSTATE_DB_COPY_INTERNAL_H
#define LBSTATE_DB_COPY_INTERNAL_H

#include "db/conn_internal.h"
#include "db/image.h"

#include <sqlite3.h>

struct copy;

/* Sets the error after SQLite got no memory: ERROR_TOO_LARGE if this thread's heap is full, else
 * ERROR_NO_MEMORY. */
MUST_CHECK int copy_no_memory(struct error *error);

/* COPY may be NULL. */
void copy_close(struct copy *copy);

/* Executes a statement that returns no rows: BEGIN, ROLLBACK and so on, or a write that is
 * recorded. */
MUST_CHECK int copy_submit(struct db_conn *conn, const struct db_context *context,
                           enum pending_kind kind, const struct db_stmt *stmt,
                           const struct db_value *params, struct error *error);

/* True: CONN is a copy that records its writes. */
bool copy_records(const struct db_conn *conn);

/* Records a write without executing it. ERROR_NO_MEMORY. */
MUST_CHECK int copy_record(struct db_conn *conn, const struct db_stmt *stmt,
                           const struct db_value *params, struct error *error);

/* The result of the last write. */
struct db_exec_result copy_result(const struct db_conn *conn);

MUST_CHECK int copy_query(struct db_conn *conn, const struct db_context *context,
                          const struct db_stmt *stmt, const struct db_value *params,
                          struct arena *arena, struct db_rows *ret_rows, struct error *error);

/* NAME is for the observer. */
MUST_CHECK int copy_query_sql(struct db_conn *conn, const struct db_context *context,
                              const char *name, const char *sql, size_t max_rows,
                              struct arena *arena, struct db_rows *ret_rows, struct error *error);

/* Sets and returns ERROR_FORBIDDEN. */
MUST_CHECK int copy_refuse_write(const char *what, struct error *error);

#endif
