#include "mapper/query.h"

#include "mapper/row.h"

#include <inttypes.h>
#include <string.h>

/* OBJECT is zeroed. */
static int decode(const struct db_stmt *stmt, const struct mapper_row *row,
                  const struct db_value *values, void *object, struct error *error)
{
    for (unsigned i = 0; i < stmt->n_columns; i++) {
        if (row_decode_field(&row->columns[i], &values[i], NULL, object, error) != ERROR_NONE) {
            return strcmp(row->columns->name, "id") == 0 && values->type == DB_INTEGER
                       ? error_prefix(error, "%s: row %" PRId64 ": ", stmt->name, values->integer)
                       : error_prefix(error, "%s: ", stmt->name);
        }
    }
    return ERROR_NONE;
}

/* Decodes the first MAX rows at most. */
static int query(struct db_tx *tx, const struct db_stmt *stmt, const struct db_value *params,
                 const struct mapper_row *row, size_t max, struct arena *arena, void **ret_rows,
                 size_t *ret_n_rows, struct error *error)
{
    struct db_rows rows;
    char *objects;
    size_t n;
    int rv = db_query(tx, stmt, params, arena, &rows, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    n = rows.n_rows < max ? rows.n_rows : max;
    objects = arena_calloc(arena, n, row->size);
    if (objects == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; rv == ERROR_NONE && i < n; i++) {
        rv = decode(stmt, row, &rows.values[i * stmt->n_columns], objects + i * row->size, error);
    }
    if (rv == ERROR_NONE) {
        *ret_rows = objects;
        *ret_n_rows = n;
    }
    return rv;
}

int mapper_query_one(struct db_tx *tx, const struct db_stmt *stmt, const struct db_value *params,
                     const struct mapper_row *row, struct arena *arena, void *ret_row,
                     struct error *error)
{
    bool found = false;
    int rv = mapper_query_optional(tx, stmt, params, row, arena, ret_row, &found, error);

    return rv != ERROR_NONE || found ? rv
                                     : error_set(error, ERROR_NOT_FOUND, "%s: no row", stmt->name);
}

int mapper_query_optional(struct db_tx *tx, const struct db_stmt *stmt,
                          const struct db_value *params, const struct mapper_row *row,
                          struct arena *arena, void *ret_row, bool *ret_found, struct error *error)
{
    struct arena own = {0};
    void *first = NULL;
    size_t n = 0;
    int rv = query(tx, stmt, params, row, 1, arena != NULL ? arena : &own, &first, &n, error);

    if (n > 0) {
        memcpy(ret_row, first, row->size);
    }
    if (rv == ERROR_NONE && ret_found != NULL) {
        *ret_found = n > 0;
    }
    arena_close(&own);
    return rv;
}

int mapper_query_many(struct db_tx *tx, const struct db_stmt *stmt, const struct db_value *params,
                      const struct mapper_row *row, struct arena *arena, void **ret_rows,
                      size_t *ret_n_rows, struct error *error)
{
    return query(tx, stmt, params, row, SIZE_MAX, arena, ret_rows, ret_n_rows, error);
}

struct each {
    const struct db_stmt *stmt;
    const struct mapper_row *row;
    void *object;
    mapper_take_fn take;
    void *data;
};

static int pass_on(void *data, const struct db_value *values, size_t n_columns, struct error *error)
{
    const struct each *each = data;
    int rv;

    (void)n_columns;
    memset(each->object, 0, each->row->size);
    rv = decode(each->stmt, each->row, values, each->object, error);
    return rv != ERROR_NONE ? rv : each->take(each->data, each->object, error);
}

int mapper_query_each(struct db_tx *tx, const struct db_stmt *stmt, const struct db_value *params,
                      const struct mapper_row *row, mapper_take_fn take, void *data,
                      struct error *error)
{
    struct arena arena = {0};
    struct each each = {stmt, row, arena_alloc(&arena, row->size), take, data};
    int rv = each.object == NULL ? error_no_memory(error)
                                 : db_query_each(tx, stmt, params, pass_on, &each, error);

    arena_close(&arena);
    return rv;
}
