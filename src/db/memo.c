#include "db/memo.h"

#include <assert.h>
#include <string.h>

/* After so many results in a row that nobody asked for again, only one in so many is kept. */
#define UNUSED_MAX 16

static bool is_bytes(const struct db_value *value)
{
    return value->type == DB_TEXT || value->type == DB_BLOB;
}

static bool is_equal(const struct db_value *a, const struct db_value *b)
{
    if (a->type != b->type) {
        return false;
    }
    if (is_bytes(a)) {
        return a->bytes.size == b->bytes.size &&
               (a->bytes.size == 0 || memcmp(a->bytes.data, b->bytes.data, a->bytes.size) == 0);
    }
    return a->type == DB_NULL || (a->type == DB_INTEGER && a->integer == b->integer);
}

/* Returns NULL without memory. */
static struct db_value *copy_values(const struct db_value *values, size_t n, struct arena *arena)
{
    struct db_value *copies = arena_calloc(arena, n, sizeof *copies);

    for (size_t i = 0; copies != NULL && i < n; i++) {
        copies[i] = values[i];
        if (is_bytes(&values[i])) {
            copies[i].bytes.data = arena_memdup(arena, values[i].bytes.data, values[i].bytes.size);
            copies = copies[i].bytes.data == NULL ? NULL : copies;
        }
    }
    return copies;
}

static bool copy_rows(const struct db_rows *rows, struct arena *arena, struct db_rows *ret_rows)
{
    struct db_value *values = copy_values(rows->values, rows->n_rows * rows->n_columns, arena);

    assert(rows->columns == NULL);
    if (values == NULL) {
        return false;
    }
    *ret_rows = *rows;
    ret_rows->values = values;
    return true;
}

static bool is_for(const struct memo_result *result, const struct db_value *params,
                   unsigned n_params)
{
    if (result->arena.size == 0) {
        return false;
    }
    for (unsigned i = 0; i < n_params; i++) {
        if (!is_equal(&result->params[i], &params[i])) {
            return false;
        }
    }
    return true;
}

bool memo_find(struct memo *memo, const struct db_value *params, unsigned n_params,
               struct arena *arena, struct db_rows *ret_rows)
{
    if (is_for(&memo->other, params, n_params)) {
        *memo = (struct memo){.last = memo->other, .other = memo->last};
    } else if (!is_for(&memo->last, params, n_params)) {
        return false;
    }
    memo->n_unused = 0;
    return copy_rows(&memo->last.rows, arena, ret_rows);
}

void memo_set(struct memo *memo, const struct db_value *params, unsigned n_params,
              const struct db_rows *rows)
{
    struct memo_result result = {.params = NULL};

    memo->n_unused++;
    if ((memo->n_unused > UNUSED_MAX && memo->n_unused % UNUSED_MAX != 0) ||
        rows->n_rows * rows->n_columns > MEMO_VALUES_MAX) {
        return;
    }
    result.params = copy_values(params, n_params, &result.arena);
    if (result.params == NULL || !copy_rows(rows, &result.arena, &result.rows) ||
        result.arena.size > MEMO_SIZE_MAX) {
        arena_close(&result.arena);
        return;
    }
    arena_close(&memo->other.arena);
    memo->other = memo->last;
    memo->last = result;
}

void memo_clear(struct memo *memo)
{
    memo->n_unused = 0;
    arena_close(&memo->last.arena);
    arena_close(&memo->other.arena);
}
