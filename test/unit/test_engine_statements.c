/* The corrections that protect the engine's thread from SQL statements. */
#include "engine/raft_types.h"
#include "engine/state.h"
#include "test/lib/cmocka_all.h"

#include <time.h>

static sqlite3 *open_database(void)
{
    sqlite3 *db;

    assert_int_equal(
        __wrap_sqlite3_open_v2(":memory:", &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, NULL),
        SQLITE_OK);
    return db;
}

/* As the engine does: the code of its one step. */
static int run(sqlite3 *db, const char *sql)
{
    sqlite3_stmt *statement;
    int code;

    assert_int_equal(sqlite3_prepare_v2(db, sql, -1, &statement, NULL), SQLITE_OK);
    code = __wrap_sqlite3_step(statement);
    sqlite3_finalize(statement);
    return code;
}

static int64_t count(sqlite3 *db)
{
    sqlite3_stmt *statement;
    int64_t n;

    assert_int_equal(sqlite3_prepare_v2(db, "SELECT count(*) FROM t", -1, &statement, NULL),
                     SQLITE_OK);
    assert_int_equal(sqlite3_step(statement), SQLITE_ROW);
    n = sqlite3_column_int64(statement, 0);
    sqlite3_finalize(statement);
    return n;
}

#define ENDLESS "WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM c) "

static void endless_statement_is_interrupted(void **state)
{
    sqlite3 *db = open_database();

    (void)state;
    assert_int_equal(run(db, ENDLESS "SELECT count(*) FROM c"), SQLITE_INTERRUPT);
    assert_int_equal(run(db, "SELECT 1"), SQLITE_ROW);
    sqlite3_close(db);
}

static uint64_t cpu_ms(void)
{
    struct timespec now;

    assert_int_equal(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now), 0);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/* Each has the whole time for itself, however much the thread has worked. */
static void many_short_statements_are_not_interrupted(void **state)
{
    sqlite3 *db = open_database();
    uint64_t end_ms = cpu_ms() + 4 * statement_ms_max;

    (void)state;
    do {
        assert_int_equal(run(db, ENDLESS "SELECT x FROM c WHERE x > 3000"), SQLITE_ROW);
    } while (cpu_ms() < end_ms);
    sqlite3_close(db);
}

/* What was sent behind a statement with which SQLite undid the transaction isn't carried out. */
static void nothing_runs_after_a_transaction_was_undone(void **state)
{
    sqlite3 *db = open_database();

    (void)state;
    assert_int_equal(run(db, "CREATE TABLE t (a)"), SQLITE_DONE);
    assert_int_equal(run(db, "BEGIN IMMEDIATE"), SQLITE_DONE);
    assert_int_equal(run(db, "INSERT INTO t VALUES (1)"), SQLITE_DONE);
    assert_int_equal(run(db, "INSERT INTO t " ENDLESS "SELECT x FROM c WHERE x < 0"),
                     SQLITE_INTERRUPT);
    assert_int_not_equal(sqlite3_get_autocommit(db), 0);
    assert_int_equal(run(db, "INSERT INTO t VALUES (2)"), SQLITE_ABORT_ROLLBACK);
    assert_int_equal(run(db, "SAVEPOINT s"), SQLITE_ABORT_ROLLBACK);
    assert_int_equal(run(db, "INSERT INTO t VALUES (3)"), SQLITE_ABORT_ROLLBACK);
    assert_int_equal(run(db, "ROLLBACK TO s"), SQLITE_ABORT_ROLLBACK);
    assert_int_equal(run(db, "COMMIT"), SQLITE_ABORT_ROLLBACK);
    assert_int_equal(count(db), 0);
    assert_int_equal(run(db, "BEGIN IMMEDIATE"), SQLITE_DONE);
    assert_int_equal(run(db, "INSERT INTO t VALUES (4)"), SQLITE_DONE);
    assert_int_equal(run(db, "COMMIT"), SQLITE_DONE);
    assert_int_equal(count(db), 1);
    sqlite3_close(db);
}

/* SQLite often gives a new connection the memory of the one that was closed last. */
static void new_connection_has_no_part_in_it(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 10; i++) {
        sqlite3 *db = open_database();

        assert_int_equal(run(db, "CREATE TABLE t (a UNIQUE)"), SQLITE_DONE);
        assert_int_equal(run(db, "BEGIN IMMEDIATE"), SQLITE_DONE);
        assert_int_equal(run(db, "INSERT INTO t VALUES (1)"), SQLITE_DONE);
        assert_int_equal(run(db, "INSERT OR ROLLBACK INTO t VALUES (1)") & 0xff, SQLITE_CONSTRAINT);
        assert_int_equal(run(db, "SELECT 1"), SQLITE_ABORT_ROLLBACK);
        sqlite3_close(db);
    }
}

static void failed_statement_leaves_its_transaction(void **state)
{
    sqlite3 *db = open_database();

    (void)state;
    assert_int_equal(run(db, "CREATE TABLE t (a UNIQUE)"), SQLITE_DONE);
    assert_int_equal(run(db, "BEGIN"), SQLITE_DONE);
    assert_int_equal(run(db, "INSERT INTO t VALUES (1)"), SQLITE_DONE);
    assert_int_equal(run(db, "INSERT INTO t VALUES (1)") & 0xff, SQLITE_CONSTRAINT);
    assert_int_equal(run(db, "INSERT INTO t VALUES (2)"), SQLITE_DONE);
    assert_int_equal(run(db, "COMMIT"), SQLITE_DONE);
    assert_int_equal(count(db), 2);
    sqlite3_close(db);
}

static void temporary_data_stays_in_memory(void **state)
{
    sqlite3 *db = open_database();
    sqlite3_stmt *statement;

    (void)state;
    assert_int_equal(sqlite3_prepare_v2(db, "PRAGMA temp_store", -1, &statement, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_step(statement), SQLITE_ROW);
    assert_int_equal(sqlite3_column_int(statement, 0), 2);
    sqlite3_finalize(statement);
    sqlite3_close(db);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(endless_statement_is_interrupted),
        cmocka_unit_test(many_short_statements_are_not_interrupted),
        cmocka_unit_test(nothing_runs_after_a_transaction_was_undone),
        cmocka_unit_test(new_connection_has_no_part_in_it),
        cmocka_unit_test(failed_statement_leaves_its_transaction),
        cmocka_unit_test(temporary_data_stays_in_memory),
    };

    statement_ms_max = 50;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
