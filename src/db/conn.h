/* conn.h - a connection to the engine: blocking calls with a deadline and a cancellation, over the
 * engine's wire protocol (wire.h). The same calls read a copy of the database in memory (copy.h).
 *
 * One thread uses a connection at a time; only db_conn_wake() may be called from another. A
 * connection keeps statements prepared after their first use.
 *
 * Errors for the engine's failures, with SQLite's or the engine's codes (doc/development/engine.md,
 * "Failures"):
 *   ERROR_CONFLICT         a UNIQUE or PRIMARY KEY constraint (2067, 1555, 2579)
 *   ERROR_INVALID          other constraints (FOREIGN KEY 787, NOT NULL 1299, CHECK 275), and SQL
 *                          that can't be parsed or evaluated
 *   ERROR_FORBIDDEN        SQL that the engine doesn't allow (23)
 *   ERROR_BUSY             any kind of SQLITE_BUSY: another connection writes
 *   ERROR_NOT_LEADER       the statement wasn't executed (10250), or its transaction, which wasn't
 *                          committed, is lost (10506, 12): nothing was changed
 *   ERROR_UNKNOWN_OUTCOME  from db_tx_commit(), see tx.h, and from db_conn_exec_sql() outside of a
 *                          transaction: the statement may or may not have been executed
 *   ERROR_NO_SPACE         SQLITE_FULL, and 778 (a write failed) of the engine
 *   ERROR_NO_MEMORY        SQLite or this program got no memory (7, 3082)
 *   ERROR_CORRUPT          SQLite found the database damaged (11, 26)
 *   ERROR_IO               the connection broke, or another i/o error of the engine
 *   ERROR_PROTOCOL         the answer was malformed
 *   ERROR_INTERNAL         a statement doesn't match its struct db_stmt
 *   ERROR_TOO_LARGE        one of the limits below; or the engine ended a statement that occupied
 *                          its thread for too long (9), and, if it wrote, the transaction
 *   ERROR_TIMEOUT, ERROR_CANCELED   see context.h
 *
 * After ERROR_NOT_LEADER, ERROR_IO and ERROR_PROTOCOL the connection is broken: every call fails
 * with ERROR_IO, and it can only be closed.
 *
 * After ERROR_TIMEOUT and ERROR_CANCELED ask db_conn_broken(). A query is stopped, and the
 * connection stays usable if the engine ends its answer within half a second. The answer to a
 * canceled write also has half a second: if it comes, the write returns its result, and the next
 * step fails with ERROR_CANCELED. Otherwise, and at the deadline, the connection is broken, and the
 * engine rolls back its transaction. Only a COMMIT that was sent is awaited until the deadline. */
#ifndef LBSTATE_DB_CONN_H
#define LBSTATE_DB_CONN_H

#include "base/arena.h"
#include "base/error.h"
#include "base/observer.h"
#include "db/context.h"
#include "db/statement.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct db_conn;

struct db_conn_options {
    /* The engine's address: "@name" is an abstract Unix socket, "/path" a Unix
     * socket, else "host:port" (IPv4, or IPv6 in brackets). */
    const char *address;
    const char *database;      /* "db" if NULL; letters, digits, '_', '-' and '.'. */
    struct observer *observer; /* May be NULL; outlives the connection. */
};

/* Limits of a connection. ERROR_TOO_LARGE: a statement with its parameters is longer than a
 * message, and isn't sent; or a query returns more than DB_RESULT_SIZE_MAX. ERROR_PROTOCOL: the
 * peer sends a longer message. */
#define DB_MESSAGE_SIZE_MAX (16 * 1024 * 1024)
#define DB_RESULT_SIZE_MAX  (256 * 1024 * 1024)
#define DB_STATEMENTS_MAX   512 /* Prepared per connection; the least recently used is dropped. */
#define DB_PIPELINE_MAX     256 /* Requests sent without having read their answers. */

/* Connects and opens the database. db_conn_wake() can't interrupt this call, so use a short
 * deadline. */
MUST_CHECK int db_conn_open(const struct db_conn_options *options, const struct db_context *context,
                            struct db_conn **ret_conn, struct error *error);

/* CONN may be NULL. The engine rolls back an open transaction. */
void db_conn_close(struct db_conn *conn);

/* True: the connection can only be closed. */
bool db_conn_broken(const struct db_conn *conn);

/* Makes a call that is blocked in this connection check its context again. Thread-safe while CONN
 * isn't closed. */
void db_conn_wake(struct db_conn *conn);

/* Run SQL that isn't part of the program (/internal/sql). It must be one statement that sql_guard()
 * accepted. It is neither cached nor pipelined: no deferred write may be outstanding. Outside of a
 * transaction it is one by itself. A query fails with ERROR_TOO_LARGE after MAX_ROWS rows. */
MUST_CHECK int db_conn_exec_sql(struct db_conn *conn, const struct db_context *context,
                                const char *sql, struct db_exec_result *ret_result,
                                struct error *error);
int db_conn_query_sql(struct db_conn *conn, const struct db_context *context, const char *sql,
                      size_t max_rows, struct arena *arena, struct db_rows *ret_rows,
                      struct error *error);

#endif
