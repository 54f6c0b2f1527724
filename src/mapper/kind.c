#include "mapper/kind.h"

#include "base/crc32.h"

/* generate/kind.c has the SQL. Each statement with keys selects the first of these columns. */
static const struct field key_columns[] = {
    {.name = "id", .kind = FIELD_INTEGER, .offset = offsetof(struct kind_key, id)},
    {.name = "name", .kind = FIELD_TEXT, .offset = offsetof(struct kind_key, name)},
    {.name = "project", .kind = FIELD_TEXT, .offset = offsetof(struct kind_key, project)},
    {.name = "network", .kind = FIELD_TEXT, .offset = offsetof(struct kind_key, network)},
    {.name = "revision", .kind = FIELD_INTEGER, .offset = offsetof(struct kind_key, revision)},
};
static const struct mapper_row key_row = {key_columns, sizeof(struct kind_key)};

static const struct field owner_column = {.name = "owner", .kind = FIELD_TEXT};
static const struct mapper_row owner_row = {&owner_column, sizeof(const char *)};

static const struct field count_column = {.name = "count", .kind = FIELD_INTEGER};
static const struct mapper_row count_row = {&count_column, sizeof(int64_t)};

/* The first columns of a version. The other stored columns follow. */
enum { VERSION_ID, VERSION_REVISION, VERSION_NAME };

static int query_keys(struct db_tx *tx, const struct db_stmt *stmt, const struct db_value *params,
                      struct arena *arena, struct kind_key_list *ret_list, struct error *error)
{
    void *objects;
    int rv =
        mapper_query_many(tx, stmt, params, &key_row, arena, &objects, &ret_list->n_objects, error);

    if (rv == ERROR_NONE) {
        ret_list->objects = objects;
    }
    return rv;
}

int mapper_kind_scan(struct db_tx *tx, const struct mapper_kind *kind, struct opt_i64 after,
                     const char *project, const char *network, struct arena *arena,
                     struct kind_key_list *ret_list, struct error *error)
{
    const struct db_value params[] = {after.set ? db_integer(after.value) : db_null(),
                                      project != NULL ? db_text(project) : db_null(),
                                      network != NULL ? db_text(network) : db_null()};

    return query_keys(tx, kind->scan, params, arena, ret_list, error);
}

int mapper_kind_page(struct db_tx *tx, const struct mapper_kind *kind, const struct kind_page *page,
                     struct arena *arena, struct kind_key_list *ret_list, struct error *error)
{
    const struct db_value params[] = {db_text(page->after), db_integer((int64_t)page->n_rows),
                                      db_integer(page->network_id)};

    return query_keys(tx, page->is_export && kind->export != NULL ? kind->export : kind->page,
                      params, arena, ret_list, error);
}

int mapper_kind_get_owner(struct db_tx *tx, const struct mapper_kind *kind, int64_t id,
                          struct arena *arena, const char **ret_owner, struct error *error)
{
    const struct db_value param = db_integer(id);
    const char *owner = "";
    int rv = mapper_query_optional(tx, kind->owner, &param, &owner_row, arena, (void *)&owner, NULL,
                                   error);

    if (rv == ERROR_NONE) {
        *ret_owner = owner;
    }
    return rv;
}

int mapper_kind_set_owner(struct db_tx *tx, const struct mapper_kind *kind, int64_t id,
                          const char *owner, struct error *error)
{
    const struct db_value params[] = {db_integer(id), db_text(owner)};

    return db_exec_deferred(tx, owner[0] == '\0' ? kind->unset_owner : kind->set_owner, params,
                            error);
}

int mapper_kind_page_of_owner(struct db_tx *tx, const struct mapper_kind *kind, const char *owner,
                              int64_t after, size_t n_rows, struct arena *arena,
                              struct kind_key_list *ret_list, struct error *error)
{
    const struct db_value params[] = {db_text(owner), db_integer(after),
                                      db_integer((int64_t)n_rows)};

    return query_keys(tx, kind->page_of_owner, params, arena, ret_list, error);
}

int mapper_kind_exists(struct db_tx *tx, const struct mapper_kind *kind, int64_t network_id,
                       const char *name, bool *ret_exists, struct error *error)
{
    const struct db_value params[] = {db_integer(network_id), db_text(name)};
    int64_t one;

    return mapper_query_optional(tx, kind->exists, params, &count_row, NULL, &one, ret_exists,
                                 error);
}

int mapper_kind_count(struct db_tx *tx, const struct mapper_kind *kind, int64_t network_id,
                      size_t max, size_t *ret_count, struct error *error)
{
    const struct db_value params[] = {db_integer(network_id), db_integer((int64_t)max)};
    int64_t count = 0;
    int rv = mapper_query_one(tx, kind->count, params, &count_row, NULL, &count, error);

    if (rv == ERROR_NONE) {
        *ret_count = (size_t)count;
    }
    return rv;
}

int mapper_kind_text_names(struct db_tx *tx, const struct mapper_kind *kind, int64_t network_id,
                           struct arena *arena, const char ***ret_names, size_t *ret_n_names,
                           struct error *error)
{
    const struct db_value param = db_integer(network_id);
    const char **names;
    struct db_rows rows;
    size_t n = 0;
    int rv = db_query(tx, kind->names, &param, arena, &rows, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    names = (const char **)arena_calloc(arena, rows.n_rows, sizeof *names);
    if (names == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < rows.n_rows; i++) {
        if (rows.values[i].type == DB_TEXT) {
            names[n++] = rows.values[i].bytes.data;
        }
    }
    *ret_names = names;
    *ret_n_names = n;
    return ERROR_NONE;
}

static struct kind_version version_of(const struct db_value *row, size_t n_columns)
{
    const struct db_value *revision = &row[VERSION_REVISION];
    const struct db_value *name = &row[VERSION_NAME];
    struct kind_version version = {.id = row[VERSION_ID].integer,
                                   .name = name->type == DB_TEXT ? name->bytes.data : NULL};
    uint32_t crc = 0;

    for (size_t i = VERSION_NAME; i < n_columns; i++) {
        if (row[i].type == DB_TEXT) {
            /* With the NUL, which separates the columns. */
            crc = crc32_add(crc, row[i].bytes.data, row[i].bytes.size + 1);
            version.size += row[i].bytes.size;
        } else if (row[i].type == DB_INTEGER) {
            crc = crc32_add(crc, &row[i].integer, sizeof row[i].integer);
        }
    }
    version.stamp = (revision->type == DB_INTEGER ? (uint64_t)revision->integer << 32 : 0) | crc;
    return version;
}

struct version_taker {
    mapper_take_fn take;
    void *data;
};

static int pass_version(void *data, const struct db_value *row, size_t n_columns,
                        struct error *error)
{
    const struct version_taker *taker = data;
    const struct kind_version version = version_of(row, n_columns);

    return taker->take(taker->data, &version, error);
}

int mapper_kind_each_version(struct db_tx *tx, const struct mapper_kind *kind, int64_t network_id,
                             const char *name, mapper_take_fn take, void *data, struct error *error)
{
    const struct db_value params[] = {db_integer(network_id),
                                      name != NULL ? db_text(name) : db_null()};
    struct version_taker taker = {take, data};

    return db_query_each(tx, name != NULL ? kind->version : kind->versions, params, pass_version,
                         &taker, error);
}

static int set_stamp(void *data, const struct db_value *row, size_t n_columns, struct error *error)
{
    (void)error;
    *(uint64_t *)data = version_of(row, n_columns).stamp;
    return ERROR_NONE;
}

int mapper_kind_get_stamp(struct db_tx *tx, const struct mapper_kind *kind, int64_t id,
                          uint64_t *ret_stamp, struct error *error)
{
    const struct db_value param = db_integer(id);
    uint64_t stamp = 0;
    int rv = db_query_each(tx, kind->version_by_id, &param, set_stamp, &stamp, error);

    if (rv == ERROR_NONE) {
        *ret_stamp = stamp;
    }
    return rv;
}
