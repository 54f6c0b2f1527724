/* The node's own copy: handed over by the real engine, and read; and databases from files. */
#include "db/copy.h"
#include "db/tx.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/engine.h"
#include "test/lib/temp_dir.h"

#include <endian.h>
#include <fcntl.h>
#include <pthread.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TIMEOUT_MS 120000

static const struct db_stmt get_names = {.name = "item.names",
                                         .sql = "SELECT id, name, size, data FROM item "
                                                "WHERE id >= ? ORDER BY id",
                                         .n_params = 1,
                                         .n_columns = 4};
static const struct db_stmt echo = {
    .name = "echo", .sql = "SELECT ?, ?, ?, ?, ?", .n_params = 5, .n_columns = 5};
static const struct db_stmt insert_item = {.name = "item.insert",
                                           .sql = "INSERT INTO item (id, name) VALUES (9, 'z')"};
static const struct db_stmt wrong_columns = {.name = "wrong", .sql = "SELECT 1, 2", .n_columns = 1};
static const struct db_stmt endless = {
    .name = "endless",
    .sql = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT MAX(i) FROM n",
    .n_columns = 1};

static struct db_conn *engine;

static int set_up(void **state)
{
    (void)state;
    engine_start();
    engine = engine_connect(NULL);
    engine_exec(engine,
                "CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT, size REAL, data BLOB)",
                "INSERT INTO item VALUES (1, 'one', 1.5, x'00ff'), (2, '', NULL, x'')", NULL);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    db_conn_close(engine);
    engine_stop();
    return 0;
}

static struct db_conn *open_copy(void)
{
    return engine_copy(engine_replica());
}

static void assert_values_equal(const struct db_rows *a, const struct db_rows *b)
{
    assert_int_equal(a->n_rows, b->n_rows);
    assert_int_equal(a->n_columns, b->n_columns);
    for (size_t i = 0; i < a->n_rows * a->n_columns; i++) {
        assert_int_equal(a->values[i].type, b->values[i].type);
        if (a->values[i].type == DB_TEXT || a->values[i].type == DB_BLOB) {
            assert_int_equal(a->values[i].bytes.size, b->values[i].bytes.size);
            assert_memory_equal(a->values[i].bytes.data, b->values[i].bytes.data,
                                a->values[i].bytes.size);
        } else if (a->values[i].type != DB_NULL) {
            assert_memory_equal(&a->values[i].integer, &b->values[i].integer, sizeof(int64_t));
        }
    }
}

static void query(struct db_conn *conn, const struct db_stmt *stmt, const struct db_value *params,
                  struct arena *arena, struct db_rows *rows)
{
    const struct db_context context = engine_deadline(TIMEOUT_MS);
    struct error error = ERROR_INIT;
    struct db_tx tx;

    if (db_tx_begin(&tx, conn, DB_READ, &context, &error) != ERROR_NONE ||
        db_query(&tx, stmt, params, arena, rows, &error) != ERROR_NONE) {
        fail_msg("%s", error.message);
    }
    db_tx_rollback(&tx);
    assert_false(db_conn_broken(conn));
}

static void a_copy_answers_as_the_engine(void **state)
{
    const struct db_value first[] = {db_integer(1)};
    const struct db_value all[] = {db_null(), db_integer(-5), db_float(0.5), db_text("text"),
                                   db_blob("\0\1", 2)};
    struct db_conn *copy = open_copy();
    struct arena arena = {0};
    struct db_rows a;
    struct db_rows b;

    (void)state;
    for (int i = 0; i < 2; i++) { /* The second time they are prepared. */
        query(engine, &get_names, first, &arena, &a);
        query(copy, &get_names, first, &arena, &b);
        assert_int_equal(a.n_rows, 2);
        assert_values_equal(&a, &b);
        query(engine, &echo, all, &arena, &a);
        query(copy, &echo, all, &arena, &b);
        assert_values_equal(&a, &b);
    }
    arena_close(&arena);
    db_conn_close(copy);
}

/* What changes afterwards isn't in it; what stands in the log is, page by page, also when the
 * database grew, was checkpointed, and shrank. */
static void a_copy_is_of_one_moment(void **state)
{
    static const char big[] = "INSERT INTO item (name) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL "
                              "SELECT i + 1 FROM n WHERE i < 2000) SELECT hex(randomblob(500)) "
                              "FROM n";
    static const char sum[] = "SELECT IFNULL(SUM(length(name) * id), 0) FROM item";
    struct db_conn *copy = open_copy();
    int64_t before = engine_integer(engine, sum);

    (void)state;
    for (int i = 0; i < 5; i++) {
        engine_exec(engine, big, NULL);
        assert_int_equal(engine_integer(copy, sum), before);
        db_conn_close(copy);
        copy = open_copy();
        before = engine_integer(engine, sum);
        assert_int_equal(engine_integer(copy, sum), before);
    }
    engine_exec(engine, "DELETE FROM item WHERE id > 2", NULL);
    db_conn_close(copy);
    copy = open_copy();
    assert_int_equal(engine_integer(copy, sum), engine_integer(engine, sum));
    assert_int_equal(engine_integer(copy, "SELECT COUNT(*) FROM item"), 2);
    db_conn_close(copy);
}

/* The same question, about one image and about the next. */
static void a_result_is_kept_as_long_as_its_image(void **state)
{
    const struct db_value first[] = {db_integer(1)};
    const struct db_value second[] = {db_integer(2)};
    struct db_value texts[] = {db_text("p"), db_null(), db_null(), db_null(), db_null()};
    struct db_conn *before = open_copy();
    struct db_conn *after;
    struct arena arena = {0};
    struct db_rows rows;

    (void)state;
    query(before, &get_names, first, &arena, &rows);
    assert_int_equal(rows.n_rows, 2);
    query(before, &get_names, second, &arena, &rows);
    assert_int_equal(rows.n_rows, 1);
    query(before, &get_names, second, &arena, &rows);
    assert_int_equal(rows.n_rows, 1);
    query(before, &echo, texts, &arena, &rows);
    texts[0] = db_text("p1"); /* It begins like the one before. */
    query(before, &echo, texts, &arena, &rows);
    assert_string_equal(rows.values[0].bytes.data, "p1");
    engine_exec(engine, "INSERT INTO item (name) VALUES ('new')", NULL);
    query(before, &get_names, second, &arena, &rows);
    assert_int_equal(rows.n_rows, 1);
    after = open_copy();
    db_copy_move(before, db_copy_image(after));
    query(before, &get_names, second, &arena, &rows);
    assert_int_equal(rows.n_rows, 2);
    db_conn_close(after);
    db_conn_close(before);
    arena_close(&arena);
    engine_exec(engine, "DELETE FROM item WHERE name = 'new'", NULL);
}

static void assert_refused(int rv, const struct error *error, enum error_code code)
{
    if (rv != (int)code || error->code != code) {
        fail_msg("%s: %s", error_name(error->code), error->message);
    }
}

static void a_copy_is_only_read(void **state)
{
    const struct db_context context = engine_deadline(TIMEOUT_MS);
    struct db_conn *copy = open_copy();
    struct error error = ERROR_INIT;
    struct arena arena = {0};
    struct db_rows rows;
    struct db_tx tx;

    (void)state;
    assert_refused(db_tx_begin(&tx, copy, DB_WRITE, &context, &error), &error, ERROR_FORBIDDEN);
    assert_int_equal(db_tx_begin(&tx, copy, DB_READ, &context, &error), ERROR_NONE);
    assert_refused(db_exec(&tx, &insert_item, NULL, NULL, &error), &error, ERROR_FORBIDDEN);
    db_tx_rollback(&tx);
    assert_refused(db_conn_exec_sql(copy, &context, "DELETE FROM item", NULL, &error), &error,
                   ERROR_FORBIDDEN);
    assert_refused(db_conn_query_sql(copy, &context, "DELETE FROM item RETURNING id", 9, &arena,
                                     &rows, &error),
                   &error, ERROR_FORBIDDEN);
    assert_refused(
        db_conn_query_sql(copy, &context, "SELECT id FROM item", 1, &arena, &rows, &error), &error,
        ERROR_TOO_LARGE);
    assert_refused(db_conn_query_sql(copy, &context, "SELECT nothing", 1, &arena, &rows, &error),
                   &error, ERROR_INVALID);
    assert_refused(db_conn_query_sql(copy, &context, " ", 1, &arena, &rows, &error), &error,
                   ERROR_INVALID);
    /* Else a query could read other files of this machine. */
    assert_refused(
        db_conn_query_sql(copy, &context, "ATTACH ':memory:' AS x", 1, &arena, &rows, &error),
        &error, ERROR_INVALID);
    assert_int_equal(db_tx_begin(&tx, copy, DB_READ, &context, &error), ERROR_NONE);
    assert_refused(db_query(&tx, &wrong_columns, NULL, &arena, &rows, &error), &error,
                   ERROR_INTERNAL);
    db_tx_rollback(&tx);
    assert_false(db_conn_broken(copy));
    assert_int_equal(engine_integer(copy, "SELECT COUNT(*) FROM item"), 2);
    assert_int_equal(engine_integer(copy, "PRAGMA foreign_keys"), 1); /* As on the engine. */
    arena_close(&arena);
    db_conn_close(copy);
}

static void *cancel_soon(void *arg)
{
    atomic_store((atomic_bool *)arg, true);
    return NULL;
}

static void deadline_and_cancellation_stop_a_query(void **state)
{
    struct db_conn *copy = open_copy();
    struct error error = ERROR_INIT;
    atomic_bool canceled = false;
    struct arena arena = {0};
    struct db_rows rows;
    struct db_context context = engine_deadline(20);
    pthread_t thread;
    struct db_tx tx;

    (void)state;
    assert_int_equal(db_tx_begin(&tx, copy, DB_READ, &context, &error), ERROR_NONE);
    assert_refused(db_query(&tx, &endless, NULL, &arena, &rows, &error), &error, ERROR_TIMEOUT);
    db_tx_rollback(&tx);
    context = (struct db_context){.deadline_us = CLOCK_NEVER_US, .canceled = &canceled};
    assert_int_equal(db_tx_begin(&tx, copy, DB_READ, &context, &error), ERROR_NONE);
    assert_int_equal(pthread_create(&thread, NULL, cancel_soon, &canceled), 0);
    assert_refused(db_query(&tx, &endless, NULL, &arena, &rows, &error), &error, ERROR_CANCELED);
    db_conn_wake(copy);
    pthread_join(thread, NULL);
    db_tx_rollback(&tx);
    assert_false(db_conn_broken(copy));
    assert_int_equal(engine_integer(copy, "SELECT COUNT(*) FROM item"), 2);
    arena_close(&arena);
    db_conn_close(copy);
}

/* More statements than are kept: each still gives its own answer. */
static void statements_make_room(void **state)
{
    enum { N = DB_STATEMENTS_MAX + 100 };
    static struct db_stmt stmts[N];
    static char texts[N][32];
    struct db_conn *copy = open_copy();
    struct arena arena = {0};
    struct db_rows rows;

    (void)state;
    for (unsigned pass = 0; pass < 2; pass++) {
        for (int i = 0; i < N; i++) {
            snprintf(texts[i], sizeof texts[i], "SELECT %d", i);
            stmts[i] = (struct db_stmt){.name = "n", .sql = texts[i], .n_columns = 1};
            query(copy, &stmts[i], NULL, &arena, &rows);
            assert_int_equal(rows.values[0].integer, i);
        }
    }
    arena_close(&arena);
    db_conn_close(copy);
}

/* -- Files and their log ---------------------------------------------------------- */

static char *read_file(const char *path, size_t *ret_size)
{
    FILE *file = fopen(path, "r");
    char *data = malloc(1 << 20);

    assert_non_null(file);
    assert_non_null(data);
    *ret_size = fread(data, 1, 1 << 20, file);
    fclose(file);
    return data;
}

/* Extends the closed database at PATH to N_PAGES with a hole. */
static void extend(const char *path, uint32_t n_pages)
{
    enum { HEADER_N_PAGES = 28 };
    const uint32_t word = htobe32(n_pages);
    int fd = open(path, O_WRONLY | O_CLOEXEC);

    assert_int_equal(pwrite(fd, &word, sizeof word, HEADER_N_PAGES), sizeof word);
    assert_int_equal(ftruncate(fd, (off_t)n_pages * 4096), 0);
    close(fd);
}

/* A database of N_PAGES, at least two, with a part of it in its log. FILES gets its first MiB. */
static void make_files(uint32_t n_pages, struct db_files *files)
{
    char *folder = temp_dir_new();
    char path[512];
    sqlite3 *db;

    snprintf(path, sizeof path, "%s/db", folder);
    assert_int_equal(sqlite3_open(path, &db), SQLITE_OK);
    assert_int_equal(
        sqlite3_exec(db, "CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT)", NULL, NULL, NULL),
        SQLITE_OK);
    sqlite3_close(db);
    extend(path, n_pages);
    assert_int_equal(sqlite3_open(path, &db), SQLITE_OK);
    assert_int_equal(sqlite3_exec(db,
                                  "PRAGMA journal_mode = WAL;"
                                  "INSERT INTO item VALUES (1, 'one');"
                                  "INSERT INTO item VALUES (2, 'two')",
                                  NULL, NULL, NULL),
                     SQLITE_OK);
    files->database.data = read_file(path, &files->database.size);
    snprintf(path, sizeof path, "%s/db-wal", folder);
    files->log = read_file(path, &files->log_size);
    assert_true(files->log_size > 0);
    sqlite3_close(db);
    temp_dir_remove(folder);
}

/* A byte that is changed in the log never goes unnoticed. */
static void a_damaged_log_is_refused(void **state)
{
    struct db_files files;
    struct error error = ERROR_INIT;
    struct db_file database;

    (void)state;
    make_files(2, &files);
    database.size = files.database.size;
    for (size_t i = 0; i < files.log_size; i += i < 100 ? 1 : 97) {
        database.data = malloc(database.size);
        assert_non_null(database.data);
        memcpy(database.data, files.database.data, database.size);
        files.log[i] = (char)(files.log[i] ^ 0x10);
        assert_refused(wal_apply(&database, files.log, files.log_size, &error), &error,
                       ERROR_CORRUPT);
        files.log[i] = (char)(files.log[i] ^ 0x10);
        assert_memory_equal(database.data, files.database.data, database.size);
        assert_int_equal(database.size, files.database.size);
        free(database.data);
    }
    assert_refused(wal_apply(&files.database, files.log, files.log_size - 1, &error), &error,
                   ERROR_CORRUPT);
    assert_int_equal(wal_apply(&files.database, files.log, files.log_size, &error), ERROR_NONE);
    db_files_close(&files);
}

/* The pages of the hole are never touched, so they need no memory. */
static void a_log_fits_a_database_above_1_gib(void **state)
{
    enum { N_PAGES = 270000 };
    struct db_file whole = {.size = (size_t)N_PAGES * 4096};
    struct error error = ERROR_INIT;
    struct db_files files;

    (void)state;
    make_files(N_PAGES, &files);
    whole.data = malloc(whole.size);
    assert_non_null(whole.data);
    memcpy(whole.data, files.database.data, files.database.size);
    assert_null(memmem(whole.data, files.database.size, "two", 3));
    assert_int_equal(wal_apply(&whole, files.log, files.log_size, &error), ERROR_NONE);
    assert_int_equal(whole.size, (size_t)N_PAGES * 4096);
    assert_non_null(memmem(whole.data, files.database.size, "two", 3));
    free(whole.data);
    /* So short a log can't have added that many pages. */
    assert_refused(wal_apply(&files.database, files.log, files.log_size, &error), &error,
                   ERROR_CORRUPT);
    db_files_close(&files);
}

static void damage_is_told(void **state)
{
    static const char *const texts[] = {"", "no database", "SQLite format 3"};
    struct error error = ERROR_INIT;
    struct db_conn *copy = NULL;
    struct arena arena = {0};
    struct db_files files;
    struct db_rows rows;
    const struct db_context context = engine_deadline(TIMEOUT_MS);
    int rv;

    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        files = (struct db_files){.database = {strdup(texts[i]), strlen(texts[i])}};
        assert_refused(db_copy_open(&files, NULL, &copy, &error), &error, ERROR_CORRUPT);
    }
    make_files(2, &files);
    assert_int_equal(wal_apply(&files.database, files.log, files.log_size, &error), ERROR_NONE);
    files.log_size = 0;
    memset(files.database.data + 4096, 0x7f, files.database.size - 4096);
    rv = db_copy_open(&files, NULL, &copy, &error);
    if (rv == ERROR_NONE) {
        rv = db_conn_query_sql(copy, &context, "SELECT * FROM item", 9, &arena, &rows, &error);
        db_conn_close(copy);
    }
    assert_refused(rv, &error, ERROR_CORRUPT);
    arena_close(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_copy_answers_as_the_engine, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_result_is_kept_as_long_as_its_image, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_copy_is_of_one_moment, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_copy_is_only_read, set_up, tear_down),
        cmocka_unit_test_setup_teardown(deadline_and_cancellation_stop_a_query, set_up, tear_down),
        cmocka_unit_test_setup_teardown(statements_make_room, set_up, tear_down),
        cmocka_unit_test(a_damaged_log_is_refused),
        cmocka_unit_test(a_log_fits_a_database_above_1_gib),
        cmocka_unit_test(damage_is_told),
    };

    return cmocka_run_group_tests_name("db copy", tests, NULL, NULL);
}
