#include "sqlite/runtime.h"

#include "base/buffer.h"
#include "db/sql_error.h"
#include "db/sqlite_value.h"

#include <sqlite3.h>
#include <stdlib.h>

struct prepared {
    const struct db_stmt *stmt;
    sqlite3_stmt *handle;
    struct prepared *next;
    struct db_value row[]; /* One for each column. */
};

struct db_tx {
    sqlite3 *db;
    int64_t schema;
    struct prepared *prepared; /* A list: a program has a fixed number of statements. */
};

static int fail(const struct db_tx *tx, const char *what, struct error *error)
{
    return sql_error_set(error, (uint64_t)sqlite3_extended_errcode(tx->db), what,
                         sqlite3_errmsg(tx->db));
}

int db_sqlite_open(struct sqlite3 *db, int64_t schema, struct db_tx **ret_tx, struct error *error)
{
    struct db_tx *tx;

    if (sqlite3_get_autocommit(db) == 0 ||
        sqlite3_db_config(db, SQLITE_DBCONFIG_ENABLE_FKEY, 1, NULL) != SQLITE_OK) {
        return error_set(error, ERROR_INVALID,
                         "Foreign keys can't be switched on: call db_sqlite_open() before BEGIN");
    }
    tx = malloc(sizeof *tx);
    if (tx == NULL) {
        return error_no_memory(error);
    }
    *tx = (struct db_tx){.db = db, .schema = schema};
    *ret_tx = tx;
    return ERROR_NONE;
}

void db_sqlite_close(struct db_tx *tx)
{
    while (tx != NULL && tx->prepared != NULL) {
        struct prepared *prepared = tx->prepared;

        tx->prepared = prepared->next;
        sqlite3_finalize(prepared->handle);
        free(prepared);
    }
    free(tx);
}

int64_t db_tx_schema(const struct db_tx *tx)
{
    return tx->schema;
}

bool db_tx_is_trial(const struct db_tx *tx)
{
    (void)tx;
    return false;
}

/* NULL: failed. */
static struct prepared *prepare(struct db_tx *tx, const struct db_stmt *stmt, struct error *error)
{
    struct prepared *prepared = tx->prepared;

    while (prepared != NULL && prepared->stmt != stmt) {
        prepared = prepared->next;
    }
    if (prepared != NULL) {
        return prepared;
    }
    prepared = malloc(sizeof *prepared + stmt->n_columns * sizeof *prepared->row);
    if (prepared == NULL) {
        error_no_memory(error);
        return NULL;
    }
    if (sqlite3_prepare_v3(tx->db, stmt->sql, -1, SQLITE_PREPARE_PERSISTENT, &prepared->handle,
                           NULL) != SQLITE_OK) {
        fail(tx, stmt->name, error);
        free(prepared);
        return NULL;
    }
    prepared->stmt = stmt;
    prepared->next = tx->prepared;
    tx->prepared = prepared;
    return prepared;
}

static int pass_rows(struct db_tx *tx, struct prepared *prepared, db_row_fn take, void *data,
                     struct error *error)
{
    const struct db_stmt *stmt = prepared->stmt;
    int code;

    while ((code = sqlite3_step(prepared->handle)) == SQLITE_ROW) {
        int rv = ERROR_NONE;

        for (unsigned i = 0; rv == ERROR_NONE && i < stmt->n_columns; i++) {
            if (!sqlite_value_get(prepared->handle, (int)i, &prepared->row[i])) {
                rv = error_no_memory(error);
            }
        }
        if (rv == ERROR_NONE && take != NULL) {
            rv = take(data, prepared->row, stmt->n_columns, error);
        }
        if (rv != ERROR_NONE) {
            return rv;
        }
    }
    return code == SQLITE_DONE ? ERROR_NONE : fail(tx, stmt->name, error);
}

int db_query_each(struct db_tx *tx, const struct db_stmt *stmt, const struct db_value *params,
                  db_row_fn take, void *data, struct error *error)
{
    struct prepared *prepared = prepare(tx, db_stmt_for(stmt, tx->schema), error);
    int rv;

    if (prepared == NULL) {
        return (int)error->code;
    }
    rv = sqlite_values_bind(prepared->handle, params, prepared->stmt->n_params) == SQLITE_OK
             ? pass_rows(tx, prepared, take, data, error)
             : fail(tx, stmt->name, error);
    sqlite3_reset(prepared->handle);
    sqlite3_clear_bindings(prepared->handle);
    return rv;
}

struct collection {
    struct arena *arena;
    struct buffer values; /* Of struct db_value; not in the arena while it grows. */
    size_t n_rows;
};

static int collect(void *data, const struct db_value *values, size_t n_columns, struct error *error)
{
    struct collection *collection = data;

    for (size_t i = 0; i < n_columns; i++) {
        struct db_value value = values[i];

        if (value.type == DB_TEXT || value.type == DB_BLOB) {
            value.bytes.data = arena_memdup(collection->arena, value.bytes.data, value.bytes.size);
            if (value.bytes.data == NULL) {
                return error_no_memory(error);
            }
        }
        buffer_append(&collection->values, &value, sizeof value);
    }
    collection->n_rows++;
    return buffer_failed(&collection->values) ? error_no_memory(error) : ERROR_NONE;
}

int db_query(struct db_tx *tx, const struct db_stmt *stmt, const struct db_value *params,
             struct arena *arena, struct db_rows *ret_rows, struct error *error)
{
    struct collection collection = {.arena = arena};
    struct db_rows rows = {.n_columns = stmt->n_columns};
    int rv = db_query_each(tx, stmt, params, collect, &collection, error);

    if (rv == ERROR_NONE && collection.n_rows > 0) {
        rows.values = (void *)arena_memdup(arena, collection.values.data, collection.values.size);
        rows.n_rows = collection.n_rows;
        rv = rows.values == NULL ? error_no_memory(error) : ERROR_NONE;
    }
    if (rv == ERROR_NONE) {
        *ret_rows = rows;
    }
    buffer_close(&collection.values);
    return rv;
}

int db_exec(struct db_tx *tx, const struct db_stmt *stmt, const struct db_value *params,
            struct db_exec_result *ret_result, struct error *error)
{
    int rv = db_query_each(tx, stmt, params, NULL, NULL, error);

    if (rv == ERROR_NONE && ret_result != NULL) {
        ret_result->last_insert_id = sqlite3_last_insert_rowid(tx->db);
        ret_result->rows_affected = (uint64_t)sqlite3_changes64(tx->db);
    }
    return rv;
}

int db_exec_deferred(struct db_tx *tx, const struct db_stmt *stmt, const struct db_value *params,
                     struct error *error)
{
    return db_exec(tx, stmt, params, NULL, error);
}

int db_exec_unread(struct db_tx *tx, const struct db_stmt *stmt, const struct db_value *params,
                   struct error *error)
{
    return db_exec(tx, stmt, params, NULL, error);
}
