/* Rehearsals of statements that write: what is too long for the engine, and that nothing of it is
 * kept. And the memory that SQLite may take on a thread. */
#include "db/copy.h"
#include "db/heap.h"
#include "db/rehearsal.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/engine.h"

#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define TIMEOUT_MS 120000
#define ENDLESS    "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) "

static struct db_image *image;

static int set_up(void **state)
{
    struct db_conn *conn;

    (void)state;
    engine_start();
    conn = engine_connect(NULL);
    engine_exec(conn, "CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT UNIQUE)",
                "CREATE TABLE part (item INTEGER REFERENCES item (id) ON DELETE CASCADE "
                "DEFERRABLE INITIALLY DEFERRED)",
                "CREATE INDEX part_item ON part (item)",
                "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 2000) "
                "INSERT INTO item SELECT i, 'name ' || i FROM n",
                "INSERT INTO part SELECT id FROM item", NULL);
    db_conn_close(conn);
    image = db_replica_take(engine_replica());
    engine_stop();
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    db_image_unref(image);
    return 0;
}

static int rehearse(const char *first, const char *second, bool *complete, struct error *error)
{
    const struct db_context context = engine_deadline(TIMEOUT_MS);
    const char *const statements[] = {first, second};

    *complete = false;
    return db_rehearse(image, &context, statements, second == NULL ? 1 : 2, complete, error);
}

static void what_is_too_long_is_refused(void **state)
{
    static const struct {
        const char *first;
        const char *second;
        int code;
        bool complete;
        const char *words;
    } cases[] = {
        {"DELETE FROM item WHERE id < 50", NULL, ERROR_NONE, true, ""},
        {"UPDATE item SET name = name || '!' WHERE id < 300", "SELECT count(*) FROM item",
         ERROR_NONE, true, ""},
        {"CREATE TABLE other (a)", "INSERT INTO other SELECT id FROM item", ERROR_NONE, true, ""},
        {"INSERT INTO item VALUES (1, 'x')", NULL, ERROR_NONE, false, ""},
        {"INSERT INTO nothing VALUES (1)", ENDLESS "DELETE FROM item WHERE id IN n", ERROR_NONE,
         false, ""},
        {"INSERT INTO part VALUES (9999)", NULL, ERROR_INVALID, true, "FOREIGN KEY"},
        {ENDLESS "INSERT INTO part SELECT i FROM n", NULL, ERROR_TOO_LARGE, false,
         "Change fewer rows"},
        {"UPDATE item SET name = ''", ENDLESS "DELETE FROM item WHERE id IN n", ERROR_NONE, false,
         ""},
        {"DELETE FROM part", ENDLESS "DELETE FROM item WHERE id IN n", ERROR_TOO_LARGE, false,
         "Statement 2"},
        {"CREATE TRIGGER t AFTER INSERT ON part BEGIN DELETE FROM item WHERE id = (SELECT "
         "count(*) FROM item a, item b, item c); END",
         "INSERT INTO part VALUES (1)", ERROR_TOO_LARGE, false, "Statement 2"},
        {"INSERT INTO item VALUES (5000, zeroblob(500000000))", NULL, ERROR_TOO_LARGE, false,
         "16 MiB"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct error error = ERROR_INIT;
        bool complete;
        int code = rehearse(cases[i].first, cases[i].second, &complete, &error);

        if (code != cases[i].code || complete != cases[i].complete ||
            strstr(error.message, cases[i].words) == NULL) {
            fail_msg("case %zu: %d %d %s", i, code, complete, error.message);
        }
    }
}

static uint64_t processor_us(void)
{
    struct timespec now;

    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

/* One statement is ended long before a script is, and a script of short ones is ended, too. */
static void statements_and_scripts_have_a_limit_each(void **state)
{
    enum { N = 5000 };
    static const char *statements[N];
    const struct db_context context = engine_deadline(TIMEOUT_MS);
    struct error error = ERROR_INIT;
    uint64_t begin_us = processor_us();
    bool complete;

    (void)state;
    assert_int_equal(rehearse(ENDLESS "INSERT INTO part SELECT i FROM n", NULL, &complete, &error),
                     ERROR_TOO_LARGE);
    assert_true(processor_us() - begin_us < DB_REHEARSAL_SCRIPT_US);
    for (size_t i = 0; i < N; i++) {
        statements[i] = "UPDATE item SET name = name || ''";
    }
    assert_int_equal(db_rehearse(image, &context, statements, N, &complete, &error),
                     ERROR_TOO_LARGE);
}

/* Other threads read the same pages meanwhile. The statements use a small part of their time limit, so
 * that a slow machine passes, too. */
static void nothing_is_kept(void **state)
{
    size_t page_size = db_image_page_size(image);
    size_t size = db_image_size(image);
    char *before = calloc(1, size);
    struct error error = ERROR_INIT;
    bool complete;

    (void)state;
    assert_non_null(before);
    for (size_t i = 0; i < size / page_size; i++) {
        memcpy(before + i * page_size, db_image_page(image, i + 1), page_size);
    }
    assert_int_equal(rehearse("UPDATE item SET name = 'other ' || id WHERE id < 300",
                              "DROP TABLE part", &complete, &error),
                     ERROR_NONE);
    assert_true(complete);
    assert_int_equal(rehearse("INSERT INTO item SELECT id + 5000, hex(zeroblob(500)) || id FROM "
                              "item WHERE id < 30",
                              "DELETE FROM item WHERE id < 300", &complete, &error),
                     ERROR_NONE);
    assert_true(complete);
    for (size_t i = 0; i < size / page_size; i++) {
        assert_memory_equal(db_image_page(image, i + 1), before + i * page_size, page_size);
    }
    free(before);
}

static int sort(struct db_conn *conn, struct error *error)
{
    const struct db_context context = engine_deadline(TIMEOUT_MS);
    struct arena arena = {0};
    struct db_rows rows;
    int code = db_conn_query_sql(conn, &context,
                                 "SELECT a.id, hex(zeroblob(2000)) AS z FROM item a, (SELECT 1 "
                                 "UNION SELECT 2) ORDER BY z, -a.id LIMIT 1 OFFSET 3000",
                                 9, &arena, &rows, error);

    arena_close(&arena);
    return code;
}

static void a_full_heap_ends_a_query(void **state)
{
    struct db_heap heap = {.size_max = 4 << 20};
    struct error error = ERROR_INIT;
    struct db_conn *conn;

    (void)state;
    db_heap_use(&heap);
    assert_int_equal(db_copy_open_image(image, NULL, &conn, &error), ERROR_NONE);
    assert_int_equal(sort(conn, &error), ERROR_TOO_LARGE);
    assert_non_null(strstr(error.message, "4 MiB"));
    assert_true(heap.size <= heap.size_max);
    db_conn_close(conn);
    db_heap_use(NULL);
    assert_true(heap.size < 100000); /* What SQLite keeps for all. */

    assert_int_equal(db_copy_open_image(image, NULL, &conn, &error), ERROR_NONE);
    assert_int_equal(sort(conn, &error), ERROR_NONE);
    db_conn_close(conn);
}

/* SQLite's threads share some memory. */
static void a_heap_may_free_what_others_allocated(void **state)
{
    struct db_heap heap = {.size_max = 4 << 20};
    void *memory = sqlite3_malloc(1000);

    (void)state;
    assert_non_null(memory);
    db_heap_use(&heap);
    sqlite3_free(memory);
    memory = sqlite3_malloc(1000);
    assert_non_null(memory);
    sqlite3_free(memory);
    db_heap_use(NULL);
    assert_int_equal(heap.size, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_too_long_is_refused),
        cmocka_unit_test(statements_and_scripts_have_a_limit_each),
        cmocka_unit_test(nothing_is_kept),
        cmocka_unit_test(a_full_heap_ends_a_query),
        cmocka_unit_test(a_heap_may_free_what_others_allocated),
    };

    return cmocka_run_group_tests_name("db rehearsal", tests, set_up, tear_down);
}
