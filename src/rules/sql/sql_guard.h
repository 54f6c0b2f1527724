/* sql_guard.h - decides which SQL of an administrator may reach the engine.
 *
 * Splits a text into statements as SQLite does: strings, quoted names, comments and trigger bodies
 * may have semicolons. Refuses what would crash the engine or bypass the store: PRAGMA, VACUUM,
 * ATTACH, DETACH, RETURNING, BEGIN and the other transaction statements, TEMP objects,
 * load_extension(), columns of type BOOLEAN, DATETIME, DATE or TIMESTAMP, and writes that name a
 * table of the store itself (store_*, schema). Unknown statements are refused, too, and all that name
 * the table of the server's key. */
#ifndef LBSTATE_RULES_SQL_GUARD_H
#define LBSTATE_RULES_SQL_GUARD_H

#include "base/arena.h"
#include "base/error.h"

#include <stdbool.h>
#include <stddef.h>

#define SQL_STATEMENTS_MAX 100
#define SQL_TEXT_SIZE_MAX  (256 * 1024)

struct sql_statement {
    const char *text;   /* Without the semicolon. */
    size_t verb_offset; /* Of the word in TEXT that names its kind, after any EXPLAIN or WITH. */
    bool returns_rows;  /* SELECT, VALUES, EXPLAIN, or WITH that ends in a SELECT. */
};

struct sql_script {
    struct sql_statement *statements;
    size_t n_statements;
};

/* Splits and checks TEXT. The message of ERROR_INVALID has the number of the statement, the refused
 * part, and the reason. */
MUST_CHECK int sql_guard(const char *text, struct arena *arena, struct sql_script *ret_script,
                         struct error *error);

#endif
