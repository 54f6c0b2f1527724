/* Entries with deltas in the log of a real engine: their size, and the database that they give. */
#include "node/state_dir.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/engine.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#define N_UPDATES 100

static int set_up(void **state)
{
    struct db_conn *conn;

    (void)state;
    engine_start();
    conn = engine_connect(NULL);
    engine_exec(conn, "CREATE TABLE t (id INTEGER PRIMARY KEY, n INTEGER, data BLOB)",
                "INSERT INTO t VALUES (0, 0, '')", NULL);
    db_conn_close(conn);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    engine_stop();
    return 0;
}

/* A restart closes the open segments, so their sizes are those of their entries. */
static size_t restart_and_measure_log(void)
{
    char pattern[4096];
    size_t size = 0;
    glob_t found;

    engine_restart();
    snprintf(pattern, sizeof pattern, "%s/" ENGINE_FOLDER "/0*-0*", engine_state_dir());
    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        struct stat status;

        assert_int_equal(stat(found.gl_pathv[i], &status), 0);
        size += (size_t)status.st_size;
    }
    globfree(&found);
    return size;
}

static void update(void)
{
    struct db_conn *conn = engine_connect(NULL);

    for (int i = 0; i < N_UPDATES; i++) {
        engine_exec(conn, "UPDATE t SET n = n + 1", NULL);
    }
    db_conn_close(conn);
}

/* Asks the engine and the replica, which must agree. */
static int64_t ask(const char *sql)
{
    struct db_conn *conn = engine_connect(NULL);
    int64_t n = engine_integer(conn, sql);
    struct db_conn *copy = engine_copy(engine_replica());

    assert_int_equal(engine_integer(copy, sql), n);
    db_conn_close(copy);
    db_conn_close(conn);
    return n;
}

static void entries_have_whole_pages_until_deltas_are_allowed(void **state)
{
    size_t before = restart_and_measure_log();
    size_t whole;

    (void)state;
    update();
    whole = restart_and_measure_log();
    assert_in_range((whole - before) / N_UPDATES, 4096, 4096 + 256);

    db_replica_allow_deltas(engine_replica());
    update();
    assert_in_range((restart_and_measure_log() - whole) / N_UPDATES, 80, 256);
    assert_int_equal(ask("SELECT n FROM t"), 2 * N_UPDATES);
}

/* Pages are added, split, freed and used again, across a checkpoint and a snapshot. */
static void a_restart_gives_the_same_database(void **state)
{
    static const char sum[] =
        "SELECT SUM(id * n + length(data) + unicode(substr(data, -1))) FROM t";
    unsigned seed = 1;

    (void)state;
    for (int round = 0; round < 3; round++) {
        struct db_conn *conn = engine_connect(NULL);
        int64_t before;

        db_replica_allow_deltas(engine_replica());
        for (int i = 0; i < 500; i++) {
            int id = rand_r(&seed) % 200 + 1;
            char sql[200];

            if (i % 10 == 9) {
                snprintf(sql, sizeof sql, "DELETE FROM t WHERE id BETWEEN %d AND %d", id, id + 9);
            } else {
                snprintf(sql, sizeof sql, "REPLACE INTO t VALUES (%d, %d, hex(randomblob(%d)))", id,
                         i, rand_r(&seed) % 4000 + 1);
            }
            engine_exec(conn, sql, NULL);
        }
        db_conn_close(conn);
        before = ask(sum);
        engine_restart();
        assert_int_equal(ask(sum), before);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(entries_have_whole_pages_until_deltas_are_allowed, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_restart_gives_the_same_database, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
