/* sqlite_value.h - passes values to a statement of SQLite in this process, and back. */
#ifndef LBSTATE_DB_SQLITE_VALUE_H
#define LBSTATE_DB_SQLITE_VALUE_H

#include "db/value.h"

#include <stdbool.h>

struct sqlite3_stmt;

/* STMT borrows the text and the blobs. Returns SQLite's result code. */
int sqlite_values_bind(struct sqlite3_stmt *stmt, const struct db_value *params, unsigned n_params);

/* Gets a value that is valid until STMT's next step. False: out of memory. */
bool sqlite_value_get(struct sqlite3_stmt *stmt, int column, struct db_value *ret_value);

#endif
