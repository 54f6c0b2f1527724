/* query.h - the runtime for the functions of named queries (doc/development/named-queries.md).
 *
 * Text and blobs of the results are in ARENA. Outputs stay as they are after an error. Errors,
 * besides those of db/statement.h:
 *   ERROR_CORRUPT  `network.page: row 7: name: expected text, found a blob` */
#ifndef LBSTATE_MAPPER_QUERY_H
#define LBSTATE_MAPPER_QUERY_H

#include "base/arena.h"
#include "base/error.h"
#include "db/statement.h"
#include "mapper/entity.h"
#include "mapper/field.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The struct or the plain value that a row becomes. */
struct mapper_row {
    const struct field *columns; /* One for each column of the statement. */
    size_t size;                 /* Bytes. */
};

/* Gets a row, which is valid during the call. An error ends the query, which returns it. */
typedef int (*mapper_take_fn)(void *data, const void *row, struct error *error);

static inline struct db_value mapper_blob(struct bytes bytes)
{
    return db_blob(bytes.data, bytes.size);
}

/* Returns the first row. ARENA may be NULL if the row has no text and no blob. ERROR_NOT_FOUND. */
MUST_CHECK int mapper_query_one(struct db_tx *tx, const struct db_stmt *stmt,
                                const struct db_value *params, const struct mapper_row *row,
                                struct arena *arena, void *ret_row, struct error *error);

/* The same, but without a row *RET_ROW stays as it is. RET_FOUND may be NULL. */
MUST_CHECK int mapper_query_optional(struct db_tx *tx, const struct db_stmt *stmt,
                                     const struct db_value *params, const struct mapper_row *row,
                                     struct arena *arena, void *ret_row, bool *ret_found,
                                     struct error *error);

MUST_CHECK int mapper_query_many(struct db_tx *tx, const struct db_stmt *stmt,
                                 const struct db_value *params, const struct mapper_row *row,
                                 struct arena *arena, void **ret_rows, size_t *ret_n_rows,
                                 struct error *error);

/* Passes each row to TAKE without copying its text, as db_query_each() does. */
MUST_CHECK int mapper_query_each(struct db_tx *tx, const struct db_stmt *stmt,
                                 const struct db_value *params, const struct mapper_row *row,
                                 mapper_take_fn take, void *data, struct error *error);

#endif
