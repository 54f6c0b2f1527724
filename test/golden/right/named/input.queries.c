/* Written by generate-database from input.sql: don't edit. */
#include "test/golden/right/named/input.queries.h"

static const struct db_stmt stmt_query_parcel_add_until_2 = {
    .name = "parcel.add",
    .sql = "INSERT INTO parcels (name, weight, label, note) VALUES (?1, ?2, ?3, ?4)",
    .n_params = 4,
};

static const struct db_stmt stmt_query_parcel_add = {
    .name = "parcel.add",
    .sql = "INSERT INTO parcels (name, weight, label, note, is_fragile) "
           "VALUES (?1, ?2, ?3, ?4, ?5)",
    .n_params = 5,
    .since = 2,
    .older = &stmt_query_parcel_add_until_2,
};

int query_parcel_add(struct db_tx *tx, const char *name, double weight, struct bytes label,
                     const char *note, bool is_fragile, struct db_exec_result *ret_result,
                     struct error *error)
{
    const struct db_value params[] = {db_text(name), db_float(weight), mapper_blob(label),
                                      note != NULL ? db_text(note) : db_null(),
                                      db_integer(is_fragile)};

    return db_exec(tx, &stmt_query_parcel_add, params, ret_result, error);
}

static const struct field parcel_row_columns[] = {
    {.name = "id", .kind = FIELD_INTEGER,
     .offset = offsetof(struct parcel, id)},
    {.name = "name", .kind = FIELD_TEXT,
     .offset = offsetof(struct parcel, name)},
    {.name = "weight", .kind = FIELD_DOUBLE,
     .offset = offsetof(struct parcel, weight)},
    {.name = "label", .kind = FIELD_BYTES,
     .offset = offsetof(struct parcel, label)},
    {.name = "note", .kind = FIELD_TEXT, .optional = true,
     .offset = offsetof(struct parcel, note)},
};
static const struct mapper_row parcel_row = {
    .columns = parcel_row_columns,
    .size = sizeof(struct parcel),
};

static const struct db_stmt stmt_query_parcel_get = {
    .name = "parcel.get",
    .sql = "SELECT id, name, weight, label, note FROM parcels "
           "WHERE name = ?1",
    .n_params = 1,
    .n_columns = 5,
};

int query_parcel_get(struct db_tx *tx, const char *name, struct arena *arena,
                     struct parcel *ret_row, struct error *error)
{
    const struct db_value params[] = {db_text(name)};

    return mapper_query_one(tx, &stmt_query_parcel_get, params, &parcel_row, arena, ret_row, error);
}

static const struct db_stmt stmt_query_parcel_after = {
    .name = "parcel.after",
    .sql = "SELECT id, name, weight, label, note FROM parcels WHERE id > coalesce(?1, "
           "0) ORDER BY id LIMIT ?2",
    .n_params = 2,
    .n_columns = 5,
};

int query_parcel_after(struct db_tx *tx, struct opt_i64 id, int64_t n_rows, struct arena *arena,
                       struct parcel_list *ret_list, struct error *error)
{
    const struct db_value params[] = {id.set ? db_integer(id.value) : db_null(),
                                      db_integer(n_rows)};
    void *objects;
    int rv = mapper_query_many(tx, &stmt_query_parcel_after, params, &parcel_row, arena, &objects,
                               &ret_list->n_objects, error);

    if (rv == ERROR_NONE) {
        ret_list->objects = objects;
    }
    return rv;
}

static const struct field query_parcel_is_fragile_row_columns[] = {
    {.name = "is_fragile", .kind = FIELD_BOOL},
};
static const struct mapper_row query_parcel_is_fragile_row = {
    .columns = query_parcel_is_fragile_row_columns,
    .size = sizeof(bool),
};

static const struct db_stmt stmt_query_parcel_is_fragile = {
    .name = "parcel.is_fragile",
    .sql = "SELECT is_fragile FROM parcels WHERE name = ?1",
    .n_params = 1,
    .n_columns = 1,
};

int query_parcel_is_fragile(struct db_tx *tx, const char *name, bool *ret_is_fragile,
                            bool *ret_found, struct error *error)
{
    const struct db_value params[] = {db_text(name)};

    return mapper_query_optional(tx, &stmt_query_parcel_is_fragile, params,
                                 &query_parcel_is_fragile_row, NULL, ret_is_fragile, ret_found,
                                 error);
}

static const struct field query_parcel_fragile_names_row_columns[] = {
    {.name = "name", .kind = FIELD_TEXT},
};
static const struct mapper_row query_parcel_fragile_names_row = {
    .columns = query_parcel_fragile_names_row_columns,
    .size = sizeof(const char *),
};

static const struct db_stmt stmt_query_parcel_fragile_names = {
    .name = "parcel.fragile_names",
    .sql = "SELECT name FROM parcels WHERE is_fragile AND name >= ?1 LIMIT 2",
    .n_params = 1,
    .n_columns = 1,
};

int query_parcel_fragile_names(struct db_tx *tx, const char *first, struct arena *arena,
                               const char ***ret_values, size_t *ret_n_values, struct error *error)
{
    const struct db_value params[] = {db_text(first)};
    void *objects;
    int rv = mapper_query_many(tx, &stmt_query_parcel_fragile_names, params,
                               &query_parcel_fragile_names_row, arena, &objects, ret_n_values,
                               error);

    if (rv == ERROR_NONE) {
        *ret_values = objects;
    }
    return rv;
}

static const struct field query_parcel_heaviest_row_columns[] = {
    {.name = "name", .kind = FIELD_TEXT},
};
static const struct mapper_row query_parcel_heaviest_row = {
    .columns = query_parcel_heaviest_row_columns,
    .size = sizeof(const char *),
};

static const struct db_stmt stmt_query_parcel_heaviest = {
    .name = "parcel.heaviest",
    .sql = "SELECT name || ' \"it''s\" \\ ?\?/ :x;' FROM parcels "
           "WHERE name NOT IN (SELECT value FROM json_each(?1)) ORDER BY weight DESC",
    .n_params = 1,
    .n_columns = 1,
};

int query_parcel_heaviest(struct db_tx *tx, const char *except, struct arena *arena,
                          const char ***ret_values, size_t *ret_n_values, struct error *error)
{
    const struct db_value params[] = {db_text(except)};
    void *objects;
    int rv = mapper_query_many(tx, &stmt_query_parcel_heaviest, params, &query_parcel_heaviest_row,
                               arena, &objects, ret_n_values, error);

    if (rv == ERROR_NONE) {
        *ret_values = objects;
    }
    return rv;
}

static const struct db_stmt stmt_query_parcel_delete = {
    .name = "parcel.delete",
    .sql = "DELETE FROM parcels WHERE name = ?1",
    .n_params = 1,
};

int query_parcel_delete(struct db_tx *tx, const char *name, struct error *error)
{
    const struct db_value params[] = {db_text(name)};

    return db_exec_deferred(tx, &stmt_query_parcel_delete, params, error);
}
