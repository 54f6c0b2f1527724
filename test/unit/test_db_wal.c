/* What wal_apply() makes of a database and its log is what SQLite's own checkpoint makes of them. */
#include "db/wal.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/temp_dir.h"

#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>

#define PAGE_SIZE 512
#define N_STEPS   120
#define N_ROWS    40

struct files {
    char *dir;
    char database[128];
    char log[128];
    char copy[128];
    char copy_log[128];
};

static uint64_t seed = 20261219;

/* Below N. */
static unsigned draw(unsigned n)
{
    seed = seed * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (unsigned)(seed >> 33) % n;
}

static void run(sqlite3 *db, const char *sql)
{
    char *message = NULL;

    if (sqlite3_exec(db, sql, NULL, NULL, &message) != SQLITE_OK) {
        fail_msg("%s: %s", sql, message);
    }
}

static struct db_file read_file(const char *path)
{
    struct db_file database = {.data = NULL};
    FILE *file = fopen(path, "r");
    long size;

    assert_non_null(file);
    assert_int_equal(fseek(file, 0, SEEK_END), 0);
    size = ftell(file);
    rewind(file);
    assert_true(size >= 0);
    database.size = (size_t)size;
    database.data = malloc(database.size + 1);
    assert_non_null(database.data);
    assert_int_equal(fread(database.data, 1, database.size, file), database.size);
    fclose(file);
    return database;
}

static void write_file(const char *path, const struct db_file *database)
{
    FILE *file = fopen(path, "w");

    assert_non_null(file);
    assert_int_equal(fwrite(database->data, 1, database->size, file), database->size);
    assert_int_equal(fclose(file), 0);
}

/* As SQLite writes the log back. */
static struct db_file checkpoint(const struct files *files, const struct db_file *database,
                                 const struct db_file *log)
{
    sqlite3 *db;

    write_file(files->copy, database);
    write_file(files->copy_log, log);
    assert_int_equal(sqlite3_open(files->copy, &db), SQLITE_OK);
    run(db, "PRAGMA synchronous = OFF; PRAGMA wal_checkpoint(TRUNCATE)");
    assert_int_equal(sqlite3_close(db), SQLITE_OK);
    return read_file(files->copy);
}

static void compare(const struct files *files)
{
    struct db_file database = read_file(files->database);
    struct db_file log = read_file(files->log);
    struct db_file expected = checkpoint(files, &database, &log);
    struct error error = ERROR_INIT;

    if (wal_apply(&database, log.data, log.size, &error) != ERROR_NONE) {
        fail_msg("%s", error.message);
    }
    assert_int_equal(database.size, expected.size);
    assert_memory_equal(database.data, expected.data, expected.size);
    free(database.data);
    free(log.data);
    free(expected.data);
}

/* A transaction that lets the database grow, shrink or stay as large as it is. */
static void step(sqlite3 *db)
{
    char sql[256];

    switch (draw(4)) {
    case 0:
        snprintf(sql, sizeof sql, "DELETE FROM t WHERE id %% %u = %u", 2 + draw(4), draw(2));
        break;
    case 1:
        snprintf(sql, sizeof sql, "UPDATE t SET data = randomblob(length(data)) WHERE id = %u",
                 draw(N_ROWS));
        break;
    default:
        snprintf(sql, sizeof sql, "INSERT OR REPLACE INTO t VALUES (%u, randomblob(%u))",
                 draw(N_ROWS), draw(8 * PAGE_SIZE));
        break;
    }
    run(db, sql);
}

static void log_is_applied_as_by_a_checkpoint(void **state)
{
    struct files files = {.dir = temp_dir_new()};
    sqlite3 *db;

    (void)state;
    snprintf(files.database, sizeof files.database, "%s/db", files.dir);
    snprintf(files.log, sizeof files.log, "%s/db-wal", files.dir);
    snprintf(files.copy, sizeof files.copy, "%s/copy", files.dir);
    snprintf(files.copy_log, sizeof files.copy_log, "%s/copy-wal", files.dir);
    assert_int_equal(sqlite3_open(files.database, &db), SQLITE_OK);
    run(db, "PRAGMA page_size = 512; PRAGMA auto_vacuum = FULL; PRAGMA journal_mode = WAL;"
            "PRAGMA synchronous = OFF; PRAGMA wal_autocheckpoint = 0;"
            "CREATE TABLE t (id INTEGER PRIMARY KEY, data BLOB)");
    for (unsigned i = 0; i < N_STEPS; i++) {
        step(db);
        compare(&files);
        if (draw(12) == 0) {
            run(db, "PRAGMA wal_checkpoint(TRUNCATE)");
            compare(&files); /* Without a log. */
        }
    }
    assert_int_equal(sqlite3_close(db), SQLITE_OK);
    temp_dir_remove(files.dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(log_is_applied_as_by_a_checkpoint),
    };

    return cmocka_run_group_tests_name("db/wal", tests, NULL, NULL);
}
