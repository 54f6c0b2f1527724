#include "db/copy.h"

#include "db/copy_internal.h"
#include "db/heap.h"
#include "db/image_file.h"
#include "db/memo.h"
#include "db/row_set.h"
#include "db/sql_error.h"
#include "db/sqlite_value.h"
#include "db/table_use.h"

#include <assert.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>

/* SQLite's steps between two checks of the context: about 10 us. */
#define STEPS_PER_CHECK 1000

/* A prepared statement of the program. */
struct statement {
    sqlite3_stmt *stmt;
    struct table_use tables; /* Empty if the copy is read-only. */
    struct memo memo;        /* Results on the copy's image. */
};

struct copy {
    sqlite3 *db;
    struct db_image *image;
    struct db_recording *recording; /* NULL: the copy is read-only. */
    struct db_exec_result result;   /* Of the last write. */
    struct table_watch watch;
    struct image_check check;
    uint64_t written;                 /* Tables that may differ from those of IMAGE. */
    const struct db_context *context; /* Of the running statement; NULL: none runs. */
    uint32_t free_id;                 /* The id of the next statement. */
    uint32_t n_ids;                   /* Ids that were ever used. */
    struct statement statements[DB_STATEMENTS_MAX + 1]; /* By the ids in conn->statements. */
};

int copy_refuse_write(const char *what, struct error *error)
{
    return error_set(error, ERROR_FORBIDDEN, "%s: a copy of the database can only be read", what);
}

int copy_no_memory(struct error *error)
{
    const struct db_heap *heap = db_heap_current();

    if (heap == NULL || !heap->was_full) {
        return error_no_memory(error);
    }
    return error_set(
        error, ERROR_TOO_LARGE,
        "The query needs more than %zu MiB of memory. Sort, join or group fewer rows at a time",
        heap->size_max >> 20);
}

/* SQLite's progress handler. A result other than 0 interrupts the statement. */
static int check_context(void *arg)
{
    const struct copy *copy = arg;
    struct error ignored;

    return copy->context != NULL && db_context_check(copy->context, &ignored) != ERROR_NONE;
}

/* Converts CODE, a failure of SQLite, to an error. */
static int set_error(const struct copy *copy, int code, const char *what, struct error *error)
{
    int rv = ERROR_NONE;

    switch (code & 0xff) {
    case SQLITE_NOMEM:
        return copy_no_memory(error);
    case SQLITE_TOOBIG:
        return error_set(error, ERROR_TOO_LARGE, "%s: a text, blob or row can have at most %d MiB",
                         what, sqlite3_limit(copy->db, SQLITE_LIMIT_LENGTH, -1) >> 20);
    case SQLITE_READONLY:
        return copy_refuse_write(what, error);
    case SQLITE_INTERRUPT:
        rv = db_context_check(copy->context, error);
        break;
    case SQLITE_IOERR:
        /* Memory can always be read, so the database refers to a page that it doesn't have. */
        return error_set(error, ERROR_CORRUPT, "%s: %s (code %d)", what, sqlite3_errmsg(copy->db),
                         code);
    default:
        break;
    }
    return rv != ERROR_NONE ? error_prefix(error, "%s: ", what)
                            : sql_error_set(error, (unsigned)code, what, sqlite3_errmsg(copy->db));
}

static int prepare(struct copy *copy, const char *what, const char *sql, unsigned flags,
                   sqlite3_stmt **ret_stmt, struct error *error)
{
    sqlite3_stmt *stmt;
    int rv = sqlite3_prepare_v3(copy->db, sql, -1, flags, &stmt, NULL);

    if (rv != SQLITE_OK) {
        return set_error(copy, rv, what, error);
    }
    if (stmt == NULL) {
        return error_set(error, ERROR_INVALID, "%s: the statement is empty", what);
    }
    /* EXPLAIN never writes, even if the statement that it explains does. */
    if (copy->recording == NULL && !sqlite3_stmt_readonly(stmt) &&
        sqlite3_stmt_isexplain(stmt) == 0) {
        sqlite3_finalize(stmt);
        return copy_refuse_write(what, error);
    }
    *ret_stmt = stmt;
    return ERROR_NONE;
}

static void close_statement(struct statement *statement)
{
    sqlite3_finalize(statement->stmt);
    memo_clear(&statement->memo);
    *statement = (struct statement){.stmt = NULL};
}

/* Returns the prepared form of STMT, which is valid until the next call. */
static int get_statement(struct db_conn *conn, const struct db_stmt *stmt,
                         struct statement **ret_statement, struct error *error)
{
    struct copy *copy = conn->copy;
    struct statement *statement = &copy->statements[copy->free_id];
    uint32_t id;
    int rv = conn_check_usable(conn, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (stmt_cache_find(&conn->statements, stmt, &id)) {
        *ret_statement = &copy->statements[id];
        return ERROR_NONE;
    }
    copy->watch.use = &statement->tables;
    rv = prepare(copy, stmt->name, stmt->sql, SQLITE_PREPARE_PERSISTENT, &statement->stmt, error);
    copy->watch.use = NULL;
    if (rv == ERROR_NONE && (sqlite3_bind_parameter_count(statement->stmt) != (int)stmt->n_params ||
                             sqlite3_column_count(statement->stmt) != (int)stmt->n_columns)) {
        rv = error_set(error, ERROR_INTERNAL, "%s: the statement has %d parameters and %d columns",
                       stmt->name, sqlite3_bind_parameter_count(statement->stmt),
                       sqlite3_column_count(statement->stmt));
    }
    if (rv != ERROR_NONE) {
        close_statement(statement);
        return rv;
    }
    copy->n_ids += copy->free_id == copy->n_ids;
    if (stmt_cache_insert(&conn->statements, stmt, copy->free_id, &id)) {
        close_statement(&copy->statements[id]);
        copy->free_id = id;
    } else {
        copy->free_id++;
    }
    *ret_statement = statement;
    return ERROR_NONE;
}

/* Binds PARAMS without copying them: they must stay valid until STMT has run. */
static int bind(const struct copy *copy, sqlite3_stmt *stmt, const char *what,
                const struct db_value *params, unsigned n_params, struct error *error)
{
    int rv = sqlite_values_bind(stmt, params, n_params);

    return rv == SQLITE_OK ? ERROR_NONE : set_error(copy, rv, what, error);
}

/* Returns a value that is valid until STMT's next step. */
static int get_value(sqlite3_stmt *stmt, int column, struct db_value *ret_value,
                     struct error *error)
{
    if (!sqlite_value_get(stmt, column, ret_value)) {
        return copy_no_memory(error);
    }
    if (ret_value->type == DB_TEXT) {
        /* Up to the first NUL: the engine sends no more either. */
        ret_value->bytes.size = strlen(ret_value->bytes.data);
    }
    return ERROR_NONE;
}

/* Like get_value(), but copies the value to ARENA. */
static int take_value(sqlite3_stmt *stmt, int column, struct arena *arena,
                      struct db_value *ret_value, struct error *error)
{
    struct db_value value;
    int rv = get_value(stmt, column, &value, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (value.type == DB_TEXT || value.type == DB_BLOB) {
        value.bytes.data = arena_memdup(arena, value.bytes.data, value.bytes.size);
        if (value.bytes.data == NULL) {
            return error_no_memory(error);
        }
    }
    *ret_value = value;
    return ERROR_NONE;
}

static int take_columns(sqlite3_stmt *stmt, struct row_set *set, struct error *error)
{
    int rv = row_set_begin(set, (size_t)sqlite3_column_count(stmt), error);

    for (size_t i = 0; rv == ERROR_NONE && i < set->n_columns; i++) {
        const char *name = sqlite3_column_name(stmt, (int)i);

        set->columns[i] = name == NULL ? NULL : arena_strdup(set->arena, name);
        if (set->columns[i] == NULL) {
            rv = error_no_memory(error);
        }
    }
    return rv;
}

static int take_row(sqlite3_stmt *stmt, void *data, struct error *error)
{
    struct row_set *set = data;
    struct db_value *row;
    int rv = row_set_next(set, &row, error);

    for (size_t i = 0; rv == ERROR_NONE && i < set->n_columns; i++) {
        rv = take_value(stmt, (int)i, set->arena, &row[i], error);
    }
    return rv;
}

/* Runs STMT and calls TAKE for each row. Afterwards STMT is reset and has no parameters. */
static int run(struct copy *copy, const struct db_context *context, sqlite3_stmt *stmt,
               const char *what, int (*take)(sqlite3_stmt *stmt, void *data, struct error *error),
               void *data, struct error *error)
{
    int rv = ERROR_NONE;
    int code;

    copy->context = context;
    while (rv == ERROR_NONE && (code = sqlite3_step(stmt)) != SQLITE_DONE) {
        rv = code == SQLITE_ROW ? take(stmt, data, error) : set_error(copy, code, what, error);
    }
    copy->context = NULL;
    sqlite3_reset(stmt);
    sqlite3_clear_bindings(stmt);
    return rv;
}

/* Runs STMT, whose parameters are bound, and returns its rows by way of SET. */
static int gather(struct copy *copy, const struct db_context *context, sqlite3_stmt *stmt,
                  const char *what, struct row_set *set, struct db_rows *ret_rows,
                  struct error *error)
{
    int rv = run(copy, context, stmt, what, take_row, set, error);

    if (rv == ERROR_NONE) {
        rv = row_set_finish(set, ret_rows, error);
    }
    row_set_close(set);
    return rv;
}

/* Runs STATEMENT, which is the prepared form of STMT, and returns its rows. */
static int execute(struct copy *copy, const struct db_context *context, const struct db_stmt *stmt,
                   struct statement *statement, const struct db_value *params, size_t max_rows,
                   struct arena *arena, struct db_rows *ret_rows, struct error *error)
{
    int rv = bind(copy, statement->stmt, stmt->name, params, stmt->n_params, error);
    struct row_set set;

    if (rv != ERROR_NONE) {
        return rv;
    }
    row_set_init(&set, arena, max_rows);
    set.n_columns = (size_t)sqlite3_column_count(statement->stmt);
    copy->watch.use = &statement->tables;
    rv = gather(copy, context, statement->stmt, stmt->name, &set, ret_rows, error);
    copy->watch.use = NULL;
    copy->written |= statement->tables.writes;
    return rv;
}

/* True: STATEMENT has the same results as on the unchanged image. */
static bool reads_image(const struct copy *copy, const struct statement *statement)
{
    return (statement->tables.reads & copy->written) == 0;
}

struct db_exec_result copy_result(const struct db_conn *conn)
{
    return conn->copy->result;
}

/* Saves the result of the write STMT, which has just succeeded, and records the write. */
static int note_write(struct copy *copy, const struct db_stmt *stmt, const struct db_value *params,
                      struct error *error)
{
    copy->result = (struct db_exec_result){
        .last_insert_id = sqlite3_last_insert_rowid(copy->db),
        .rows_affected = (uint64_t)sqlite3_changes(copy->db),
    };
    return copy->recording == NULL ? ERROR_NONE
                                   : db_recording_add(copy->recording, stmt, params, error);
}

bool copy_records(const struct db_conn *conn)
{
    return conn->copy != NULL && conn->copy->recording != NULL;
}

int copy_record(struct db_conn *conn, const struct db_stmt *stmt, const struct db_value *params,
                struct error *error)
{
    uint64_t start_us = clock_monotonic_us();
    int rv = db_recording_add(conn->copy->recording, stmt, params, error);

    conn_observe(conn, stmt->name, rv, rv == ERROR_NONE, start_us);
    return rv;
}

int copy_submit(struct db_conn *conn, const struct db_context *context, enum pending_kind kind,
                const struct db_stmt *stmt, const struct db_value *params, struct error *error)
{
    uint64_t start_us = clock_monotonic_us();
    uint64_t n_changed = 0;
    struct statement *statement;
    struct arena arena = {0};
    struct db_rows rows;
    int rv = get_statement(conn, stmt, &statement, error);

    if (rv == ERROR_NONE) {
        rv = execute(conn->copy, context, stmt, statement, params, 0, &arena, &rows, error);
    }
    if (rv == ERROR_NONE && kind == PENDING_WRITE) {
        rv = note_write(conn->copy, stmt, params, error);
        n_changed = conn->copy->result.rows_affected;
    }
    conn_observe(conn, stmt->name, rv, n_changed, start_us);
    arena_close(&arena);
    return rv;
}

int copy_query(struct db_conn *conn, const struct db_context *context, const struct db_stmt *stmt,
               const struct db_value *params, struct arena *arena, struct db_rows *ret_rows,
               struct error *error)
{
    uint64_t start_us = clock_monotonic_us();
    struct copy *copy = conn->copy;
    struct statement *statement;
    int rv = get_statement(conn, stmt, &statement, error);

    if (rv == ERROR_NONE &&
        !(reads_image(copy, statement) &&
          memo_find(&statement->memo, params, stmt->n_params, arena, ret_rows))) {
        rv = execute(copy, context, stmt, statement, params, SIZE_MAX, arena, ret_rows, error);
        if (rv == ERROR_NONE && reads_image(copy, statement)) {
            memo_set(&statement->memo, params, stmt->n_params, ret_rows);
        }
    }
    conn_observe(conn, stmt->name, rv, rv == ERROR_NONE ? ret_rows->n_rows : 0, start_us);
    return rv;
}

int copy_query_sql(struct db_conn *conn, const struct db_context *context, const char *name,
                   const char *sql, size_t max_rows, struct arena *arena, struct db_rows *ret_rows,
                   struct error *error)
{
    uint64_t start_us = clock_monotonic_us();
    sqlite3_stmt *stmt;
    int rv = prepare(conn->copy, name, sql, 0, &stmt, error);

    if (rv == ERROR_NONE) {
        struct row_set set;

        row_set_init(&set, arena, max_rows);
        rv = take_columns(stmt, &set, error);
        if (rv == ERROR_NONE) {
            rv = gather(conn->copy, context, stmt, name, &set, ret_rows, error);
        }
        sqlite3_finalize(stmt);
    }
    conn_observe(conn, name, rv, rv == ERROR_NONE ? ret_rows->n_rows : 0, start_us);
    return rv;
}

/* Passes the rows of a query to a reader. */
struct each {
    const struct db_copy_reader *reader;
    struct db_value *values; /* The current row. */
    size_t n_columns;
    uint64_t n_rows;
    bool was_refused; /* The reader ended the query; the statement didn't fail. */
};

static int pass_row(sqlite3_stmt *stmt, void *data, struct error *error)
{
    struct each *each = data;
    int rv = ERROR_NONE;

    each->n_rows++;
    for (size_t i = 0; rv == ERROR_NONE && i < each->n_columns; i++) {
        rv = get_value(stmt, (int)i, &each->values[i], error);
    }
    if (rv == ERROR_NONE) {
        rv = each->reader->row(each->reader->data, each->values, each->n_columns, error);
        each->was_refused = rv != ERROR_NONE;
    }
    return rv;
}

static int pass_columns(sqlite3_stmt *stmt, struct arena *arena, struct each *each,
                        struct error *error)
{
    const char **names;

    each->n_columns = (size_t)sqlite3_column_count(stmt);
    each->values = arena_calloc(arena, each->n_columns + 1, sizeof *each->values);
    names = arena_calloc(arena, each->n_columns + 1, sizeof *names);
    if (each->values == NULL || names == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < each->n_columns; i++) {
        names[i] = sqlite3_column_name(stmt, (int)i);
        if (names[i] == NULL) {
            return copy_no_memory(error);
        }
    }
    return each->reader->columns == NULL
               ? ERROR_NONE
               : each->reader->columns(each->reader->data, names, each->n_columns, error);
}

int db_copy_each(struct db_conn *conn, const struct db_context *context, const char *sql,
                 const struct db_copy_reader *reader, struct error *error)
{
    static const char what[] = "query";
    uint64_t start_us = clock_monotonic_us();
    struct each each = {.reader = reader};
    struct arena arena = {0};
    sqlite3_stmt *stmt;
    int rv = prepare(conn->copy, what, sql, 0, &stmt, error);

    if (rv == ERROR_NONE) {
        rv = pass_columns(stmt, &arena, &each, error);
        if (rv == ERROR_NONE) {
            rv = run(conn->copy, context, stmt, what, pass_row, &each, error);
        }
        sqlite3_finalize(stmt);
    }
    conn_observe(conn, what, rv, 0, start_us);
    arena_close(&arena);
    return rv;
}

int db_query_each(struct db_tx *tx, const struct db_stmt *stmt, const struct db_value *params,
                  db_row_fn take, void *data, struct error *error)
{
    const struct db_copy_reader reader = {.data = data, .row = take};
    uint64_t start_us = clock_monotonic_us();
    struct copy *copy = tx->conn->copy;
    struct each each = {.reader = &reader};
    struct arena arena = {0};
    struct statement *statement;
    int rv;

    assert(copy != NULL && tx->mode == DB_READ);
    stmt = db_stmt_for(stmt, tx->schema);
    rv = get_statement(tx->conn, stmt, &statement, error);
    if (rv == ERROR_NONE) {
        rv = pass_columns(statement->stmt, &arena, &each, error);
    }
    if (rv == ERROR_NONE) {
        rv = bind(copy, statement->stmt, stmt->name, params, stmt->n_params, error);
    }
    if (rv == ERROR_NONE) {
        rv = run(copy, tx->context, statement->stmt, stmt->name, pass_row, &each, error);
    }
    conn_observe(tx->conn, stmt->name, each.was_refused ? ERROR_NONE : rv, each.n_rows, start_us);
    arena_close(&arena);
    return rv;
}

int db_copy_define(struct db_tx *tx, const char *sql, struct error *error)
{
    struct copy *copy = tx->conn->copy;
    int rv = sqlite3_exec(copy->db, sql, NULL, NULL, NULL);

    return rv == SQLITE_OK ? ERROR_NONE : set_error(copy, rv, "copy.define", error);
}

void db_copy_limit_values(struct db_conn *conn, int size_max)
{
    sqlite3_limit(conn->copy->db, SQLITE_LIMIT_LENGTH, size_max);
}

struct db_image *db_copy_image(const struct db_conn *conn)
{
    return conn->copy->image;
}

/* Opens copy->image and makes SQLite read its schema. The settings protect this process from a
 * schema that was damaged or manipulated. */
static int attach(struct copy *copy, struct error *error)
{
    static const char what[] = "copy.open";
    int rv = image_file_open(copy->image, &copy->db);

    if (rv == SQLITE_OK) {
        sqlite3_limit(copy->db, SQLITE_LIMIT_ATTACHED, 0);
        sqlite3_db_config(copy->db, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL);
        sqlite3_db_config(copy->db, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, NULL);
        rv = sqlite3_exec(copy->db,
                          "PRAGMA cell_size_check = ON; PRAGMA foreign_keys = ON;"
                          "SELECT COUNT(*) FROM sqlite_schema",
                          NULL, NULL, NULL);
    }
    if (rv != SQLITE_OK) {
        return set_error(copy, rv, what, error);
    }
    sqlite3_progress_handler(copy->db, STEPS_PER_CHECK, check_context, copy);
    return ERROR_NONE;
}

void db_copy_move(struct db_conn *conn, struct db_image *image)
{
    struct copy *copy = conn->copy;
    struct db_image *before = copy->image;

    for (uint32_t id = 0; id < copy->n_ids; id++) {
        memo_clear(&copy->statements[id].memo);
    }
    copy->written = 0;
    copy->image = image == NULL ? NULL : db_image_ref(image);
    image_file_set(copy->db, image);
    db_image_unref(before);
}

void db_copy_record(struct db_conn *conn, struct db_recording *recording)
{
    assert(conn->copy->n_ids == 0);
    conn->copy->recording = recording;
    table_watch_start(&conn->copy->watch, conn->copy->db);
    image_file_check(conn->copy->db, &conn->copy->check);
}

bool db_copy_has_read_damage(const struct db_conn *conn)
{
    return conn->copy->check.is_damaged;
}

void copy_close(struct copy *copy)
{
    if (copy == NULL) {
        return;
    }
    for (uint32_t id = 0; id < copy->n_ids; id++) {
        close_statement(&copy->statements[id]);
    }
    sqlite3_close(copy->db);
    db_image_unref(copy->image);
    free(copy);
}

int db_copy_open_image(struct db_image *image, struct observer *observer, struct db_conn **ret_conn,
                       struct error *error)
{
    struct db_conn *conn = calloc(1, sizeof *conn);
    struct copy *copy = calloc(1, sizeof *copy);
    int rv;

    if (conn == NULL || copy == NULL) {
        rv = error_no_memory(error);
        goto err;
    }
    copy->image = db_image_ref(image);
    rv = attach(copy, error);
    if (rv != ERROR_NONE) {
        goto err;
    }
    conn->copy = copy;
    conn->observer = observer;
    conn->transport.socket = (struct db_socket){.fd = -1, .wake_fd = -1};
    stmt_cache_init(&conn->statements);
    *ret_conn = conn;
    return ERROR_NONE;

err:
    copy_close(copy);
    free(conn);
    return rv;
}

int db_copy_open(struct db_files *files, struct observer *observer, struct db_conn **ret_conn,
                 struct error *error)
{
    struct db_image *image;
    int rv = db_image_open(files, &image, error);

    if (rv == ERROR_NONE) {
        rv = db_copy_open_image(image, observer, ret_conn, error);
        db_image_unref(image);
    }
    return rv;
}
