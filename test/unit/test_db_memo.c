/* The results that a copy keeps while its transaction writes: never one that a write has
 * outdated. */
#include "db/copy.h"
#include "db/table_use.h"
#include "db/tx.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/engine.h"

#include <stdio.h>

#define QUERY(SQL)                                                                                 \
    {                                                                                              \
        .name = "query", .sql = (SQL), .n_params = 1, .n_columns = 1                               \
    }

/* The same number twice shows that the result was kept. */
static const struct db_stmt draw = QUERY("SELECT random() FROM other WHERE id = ?");
static const struct db_stmt count_parents = QUERY("SELECT count(*) + ? FROM PARENT");
static const struct db_stmt count_children = QUERY("SELECT count(id) + ? FROM child_view");
static const struct db_stmt count_others = QUERY("SELECT count(*) + ? FROM other");
static const struct db_stmt delete_parent = {.name = "delete",
                                             .sql = "DELETE FROM parent WHERE id = 1"};

static struct db_recording recording;
static struct db_context context;
static struct db_conn *engine;
static struct db_conn *copy;
static struct error error;
static struct db_tx tx;

static void begin_on_newest(void)
{
    struct db_image *image = db_replica_take(engine_replica());

    db_tx_rollback(&tx);
    db_copy_move(copy, image);
    db_image_unref(image);
    context = engine_deadline(120000);
    assert_int_equal(db_tx_begin(&tx, copy, DB_WRITE, &context, &error), ERROR_NONE);
}

static int set_up(void **state)
{
    (void)state;
    engine_start();
    engine = engine_connect(NULL);
    engine_exec(engine, "CREATE TABLE parent (id INTEGER PRIMARY KEY)",
                "CREATE TABLE child (id INTEGER REFERENCES parent ON DELETE CASCADE)",
                "CREATE VIEW child_view AS SELECT id FROM child", "CREATE TABLE other (id INTEGER)",
                "INSERT INTO parent VALUES (1)", "INSERT INTO child VALUES (1)",
                "INSERT INTO other VALUES (1), (2)", NULL);
    copy = engine_copy(engine_replica());
    db_copy_record(copy, &recording);
    begin_on_newest();
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    db_tx_rollback(&tx);
    db_conn_close(copy);
    db_recording_close(&recording);
    db_conn_close(engine);
    engine_stop();
    return 0;
}

static int64_t query(const struct db_stmt *stmt, int64_t param)
{
    const struct db_value params[] = {db_integer(param)};
    struct arena arena = {0};
    struct db_rows rows;
    int64_t result;

    assert_int_equal(db_query(&tx, stmt, params, &arena, &rows, &error), ERROR_NONE);
    result = rows.values[0].integer;
    arena_close(&arena);
    return result;
}

static void remove_parent(void)
{
    assert_int_equal(db_exec(&tx, &delete_parent, NULL, NULL, &error), ERROR_NONE);
}

static void results_of_other_tables_are_kept(void **state)
{
    int64_t first = query(&draw, 1);
    int64_t second = query(&draw, 2);

    (void)state;
    remove_parent();
    assert_int_not_equal(first, second);
    assert_int_equal(query(&draw, 1), first);
    assert_int_equal(query(&draw, 2), second);
    begin_on_newest();
    assert_int_not_equal(query(&draw, 2), second);
}

static void writes_and_their_rollback_are_seen(void **state)
{
    (void)state;
    assert_int_equal(query(&count_parents, 0), 1);
    assert_int_equal(query(&count_children, 0), 1);
    assert_int_equal(db_savepoint_begin(&tx, &error), ERROR_NONE);
    remove_parent();
    assert_int_equal(query(&count_parents, 0), 0);
    assert_int_equal(query(&count_children, 0), 0);
    assert_int_equal(db_savepoint_rollback(&tx, &error), ERROR_NONE);
    assert_int_equal(query(&count_parents, 0), 1);
    assert_int_equal(query(&count_children, 0), 1);
}

static void writes_of_a_new_trigger_are_seen(void **state)
{
    (void)state;
    remove_parent();
    engine_exec(engine, "CREATE TRIGGER t AFTER DELETE ON parent BEGIN DELETE FROM other; END",
                NULL);
    begin_on_newest();
    assert_int_equal(query(&count_others, 0), 2);
    remove_parent();
    assert_int_equal(query(&count_others, 0), 0);
}

static void tables_can_be_more_than_bits(void **state)
{
    struct table_watch watch = {.use = NULL};
    sqlite3 *db;

    (void)state;
    assert_int_equal(sqlite3_open(":memory:", &db), SQLITE_OK);
    table_watch_start(&watch, db);
    for (unsigned i = 0; i < 2 * TABLE_BITS; i++) {
        struct table_use use = {.reads = 0};
        char sql[64];

        snprintf(sql, sizeof sql, "CREATE TABLE t%u (a)", i);
        assert_int_equal(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK);
        snprintf(sql, sizeof sql, "UPDATE t%u SET a = a + 1", i);
        watch.use = &use;
        assert_int_equal(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK);
        watch.use = NULL;
        assert_int_equal(use.writes, UINT64_C(1) << (i < TABLE_BITS ? i : TABLE_BITS - 1));
        assert_int_equal(use.reads, use.writes);
    }
    sqlite3_close(db);
}

static void first_use_of_a_virtual_table_writes_nothing(void **state)
{
    struct table_use use = {.reads = 0};
    struct table_watch watch = {.use = &use};
    sqlite3 *db;

    (void)state;
    assert_int_equal(sqlite3_open(":memory:", &db), SQLITE_OK);
    table_watch_start(&watch, db);
    assert_int_equal(sqlite3_exec(db, "SELECT value FROM json_each('[1]')", NULL, NULL, NULL),
                     SQLITE_OK);
    assert_int_equal(use.writes, 0);
    sqlite3_close(db);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(results_of_other_tables_are_kept, set_up, tear_down),
        cmocka_unit_test_setup_teardown(writes_and_their_rollback_are_seen, set_up, tear_down),
        cmocka_unit_test_setup_teardown(writes_of_a_new_trigger_are_seen, set_up, tear_down),
        cmocka_unit_test(tables_can_be_more_than_bits),
        cmocka_unit_test(first_use_of_a_virtual_table_writes_nothing),
    };

    return cmocka_run_group_tests_name("db memo", tests, NULL, NULL);
}
