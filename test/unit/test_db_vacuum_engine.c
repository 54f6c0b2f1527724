/* The steps of a vacuum on a real engine. */
#include "base/clock.h"
#include "db/tx.h"
#include "db/vacuum.h"
#include "db/vacuum_format.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/engine.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define TIMEOUT_MS 120000
#define PAGE_SIZE  4096

#define INSERT(TABLE, N)                                                                           \
    "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < " #N ")"            \
    " INSERT INTO " TABLE " SELECT printf('%.5000c', 'x') FROM n"

static const struct db_stmt commit_step = {
    .name = "vacuum",
    .sql = "UPDATE one SET a = a WHERE " VACUUM_FUNCTION "(?, ?)",
    .n_params = 2,
};

static struct db_conn *conn;

struct state {
    uint64_t digest;
    size_t size;
    bool has_free_pages;
};

static struct state get_state(void)
{
    struct db_image *image = db_replica_take(engine_replica());
    const struct state state = {db_image_digest(image), db_image_size(image),
                                db_image_used_size(image) < db_image_size(image)};

    db_image_unref(image);
    return state;
}

static struct buffer plan(uint32_t n_moves_max)
{
    struct db_image *image = db_replica_take(engine_replica());
    struct page_map map = {0};
    struct buffer step = {0};
    struct error error;

    assert_int_equal(page_map_update(&map, image, &error), ERROR_NONE);
    assert_int_equal(db_vacuum_step(&map, n_moves_max, &step, &error), ERROR_NONE);
    page_map_close(&map);
    db_image_unref(image);
    return step;
}

static int commit(const void *step, size_t size, uint64_t digest)
{
    const struct db_value params[] = {db_blob(step, size), db_integer((int64_t)digest)};
    const struct db_context context = engine_deadline(TIMEOUT_MS);
    struct db_exec_result result;
    enum db_outcome outcome;
    struct error error;

    return db_exec_alone(conn, &context, &commit_step, params, &result, &outcome, &error);
}

static void make_step(uint32_t n_moves_max)
{
    struct buffer step = plan(n_moves_max);

    assert_int_equal(commit(step.data, step.size, get_state().digest), ERROR_NONE);
    buffer_close(&step);
}

/* Asks the engine, not the replica. */
static void check_rows(int64_t n_rows)
{
    assert_true(engine_integer(conn, "SELECT integrity_check = 'ok' FROM pragma_integrity_check"));
    assert_int_equal(
        engine_integer(conn, "SELECT COUNT(*) FROM kept WHERE a = printf('%.5000c', 'x')"), n_rows);
    assert_int_equal(engine_integer(conn, "SELECT page_count * 4096 FROM pragma_page_count"),
                     get_state().size);
}

static void restart_and_check(int64_t n_rows)
{
    const uint64_t digest = get_state().digest;

    db_conn_close(conn);
    engine_restart();
    conn = engine_connect(NULL);
    check_rows(n_rows);
    assert_int_equal(get_state().digest, digest);
}

static void await_snapshot(size_t database_size)
{
    const uint64_t until_us = clock_monotonic_us() + TIMEOUT_MS * UINT64_C(1000);
    char pattern[PATH_MAX];
    struct stat status;
    glob_t found;

    snprintf(pattern, sizeof pattern, "%s/engine/snapshot-*[0-9]", engine_state_dir());
    while (glob(pattern, 0, NULL, &found) != 0) {
        assert_true(clock_monotonic_us() < until_us);
        globfree(&found);
        usleep(10000);
    }
    assert_int_equal(stat(found.gl_pathv[0], &status), 0);
    assert_in_range(status.st_size, database_size, database_size + PAGE_SIZE - 1);
    globfree(&found);
}

static void the_database_grows_and_restarts_between_steps(void **state)
{
    const size_t size_before = get_state().size;

    (void)state;
    make_step(20);
    check_rows(100);
    restart_and_check(100);
    make_step(20);
    /* These writes use up the free pages, and go on into those that were cut off. */
    engine_exec(conn, "BEGIN", "SAVEPOINT s", INSERT("kept", 320), "ROLLBACK TO s",
                INSERT("kept", 290), "COMMIT", NULL);
    assert_in_range(get_state().size, size_before * 9 / 10, size_before - 1);
    check_rows(390);
    restart_and_check(390);
    engine_exec(conn, "DELETE FROM kept WHERE rowid <= 340", NULL);
    while (get_state().has_free_pages) {
        make_step(20);
        check_rows(50);
    }
    assert_true(get_state().size < size_before / 6);
    await_snapshot(get_state().size);
    engine_exec(conn, INSERT("kept", 500), NULL);
    restart_and_check(550);
}

/* The engine then has a write-ahead log without a header. */
static void a_step_is_the_first_write_after_a_snapshot_was_loaded(void **state)
{
    struct buffer step = plan(1000);

    (void)state;
    assert_int_equal(commit(step.data, step.size, get_state().digest), ERROR_NONE);
    await_snapshot(get_state().size);
    restart_and_check(100);
    /* Page 1 once more. */
    assert_int_equal(commit(step.data, sizeof(uint32_t) + PAGE_SIZE, get_state().digest),
                     ERROR_NONE);
    engine_exec(conn, INSERT("kept", 1), NULL);
    restart_and_check(101);
    buffer_close(&step);
}

static void an_outdated_step_is_refused(void **state)
{
    const struct state before = get_state();
    struct buffer step = plan(20);

    (void)state;
    engine_exec(conn, INSERT("kept", 1), NULL);
    assert_int_equal(commit(step.data, step.size, before.digest), ERROR_BUSY);
    assert_int_equal(get_state().size, before.size);
    check_rows(101);
    buffer_close(&step);
}

static void a_partial_page_and_an_open_transaction_are_refused(void **state)
{
    const uint64_t digest = get_state().digest;
    struct buffer step = plan(20);

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        if (i == 1) {
            engine_exec(conn, "BEGIN", NULL);
        }
        assert_int_not_equal(commit(step.data, step.size - 1 + i, digest), ERROR_NONE);
        db_conn_close(conn);
        conn = engine_connect(NULL);
        assert_int_equal(get_state().digest, digest);
        check_rows(100);
    }
    buffer_close(&step);
}

static int set_up(void **state)
{
    (void)state;
    engine_start();
    conn = engine_connect(NULL);
    engine_exec(conn, "CREATE TABLE one (a)", "INSERT INTO one VALUES (1)", "CREATE TABLE gone (a)",
                INSERT("gone", 300), "CREATE TABLE kept (a)", INSERT("kept", 100),
                "DELETE FROM gone", NULL);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    db_conn_close(conn);
    engine_stop();
    return 0;
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_database_grows_and_restarts_between_steps),
        TEST(a_step_is_the_first_write_after_a_snapshot_was_loaded),
        TEST(an_outdated_step_is_refused),
        TEST(a_partial_page_and_an_open_transaction_are_refused),
    };

    return cmocka_run_group_tests_name("db_vacuum_engine", tests, NULL, NULL);
}
