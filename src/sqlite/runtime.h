/* runtime.h - runs the functions that generate-database writes on a database of SQLite. This
 * interface, and that of those functions, may still change from release to release.
 *
 * The program opens the database, creates its tables, and runs BEGIN and COMMIT itself. A function that
 * writes maps or arrays to their own tables has several statements, so it belongs in a transaction.
 * Nothing is deferred: each call returns its own error.
 *
 * Errors of the generated functions, besides those of mapper/mapper.h and mapper/query.h:
 *   ERROR_CONFLICT   a UNIQUE or PRIMARY KEY constraint
 *   ERROR_INVALID    another constraint, or a statement that doesn't fit the database's tables
 *   ERROR_BUSY       another connection has locked the database
 *   ERROR_NO_SPACE, ERROR_NO_MEMORY, ERROR_CORRUPT, ERROR_IO   as SQLite reports them */
#ifndef LBSTATE_SQLITE_RUNTIME_H
#define LBSTATE_SQLITE_RUNTIME_H

#include "db/statement.h"

struct sqlite3;

/* Makes the first argument of the generated functions. It borrows DB, keeps the statements prepared,
 * and serves any number of transactions, on one thread at a time. SCHEMA is the version of the schema
 * that DB has, or DB_SCHEMA_NEWEST. It switches foreign keys on, because deletions rely on them; so
 * DB must have no open transaction: ERROR_INVALID. ERROR_NO_MEMORY. */
MUST_CHECK int db_sqlite_open(struct sqlite3 *db, int64_t schema, struct db_tx **ret_tx,
                              struct error *error);

/* Call it before sqlite3_close(). TX may be NULL. */
void db_sqlite_close(struct db_tx *tx);

#endif
