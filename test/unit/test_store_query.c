/* What administrators ask, on the real engine: each query ends by its limits, holds up nobody, and
 * sees what it must; and what a write does that the engine ends. */
#include "base/clock.h"
#include "store/sql.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/store_fixture.h"

#include <stdio.h>
#include <string.h>

#define TIMEOUT_MS 120000
#define ENDLESS    "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) "

static int run_nothing(struct store_request *request, struct store_tx *tx, struct error *error)
{
    (void)request;
    (void)tx;
    (void)error;
    return ERROR_NONE;
}

struct query {
    struct store_sql_request sql;
    struct sql_script script;
    struct sql_statement statement;
    bool done;
};

static void on_done(struct store_request *request)
{
    ((struct query *)request->data)->done = true;
}

static void prepare(struct query *query, enum store_kind kind, store_run run, const char *text,
                    unsigned timeout_ms)
{
    struct store_request *base = &query->sql.base;

    memset(query, 0, sizeof *query);
    query->statement = (struct sql_statement){.text = text, .returns_rows = kind == STORE_QUERY};
    query->script = (struct sql_script){.statements = &query->statement, .n_statements = 1};
    query->sql.script = &query->script;
    store_request_init(base);
    base->data = query;
    base->kind = kind;
    base->name = "sql";
    base->run = run;
    base->done = on_done;
    base->deadline_us = clock_monotonic_us() + timeout_ms * UINT64_C(1000);
}

static void submit(struct store_fixture *f, struct query *query, enum store_kind kind,
                   struct db_image *image, const char *text, unsigned timeout_ms)
{
    prepare(query, kind, kind == STORE_QUERY ? store_sql_query : store_sql_rehearse, text,
            timeout_ms);
    query->sql.base.image = image;
    store_submit(f->store, &query->sql.base);
}

static void await(struct store_fixture *f, struct query *query)
{
    store_fixture_run_until(f, &query->done);
    buffer_close(&query->sql.json);
    arena_close(&query->sql.base.arena);
}

struct taking {
    struct store_image_request request;
    bool done;
};

static void on_taken(struct store_request *request)
{
    ((struct taking *)request->data)->done = true;
}

static void begin_taking(struct store_fixture *f, struct taking *taking, int64_t min_revision,
                         unsigned timeout_ms)
{
    struct store_request *base = &taking->request.base;

    memset(taking, 0, sizeof *taking);
    store_request_init(base);
    base->data = taking;
    base->kind = STORE_READ_LOCAL;
    base->name = "image";
    base->run = store_take_image;
    base->done = on_taken;
    base->min_revision = min_revision;
    base->deadline_us = clock_monotonic_us() + timeout_ms * UINT64_C(1000);
    store_submit(f->store, base);
}

static struct db_image *take_image(struct store_fixture *f, int64_t min_revision)
{
    struct taking taking;

    begin_taking(f, &taking, min_revision, TIMEOUT_MS);
    store_fixture_run_until(f, &taking.done);
    if (taking.request.base.error.code != ERROR_NONE) {
        fail_msg("%s", taking.request.base.error.message);
    }
    assert_true(taking.request.base.revision >= min_revision);
    arena_close(&taking.request.base.arena);
    return taking.request.image;
}

static int64_t insert(struct store_fixture *f, const char *key)
{
    struct task task;
    int64_t revision;

    task_init(&task, f, STORE_WRITE, task_insert);
    task.key = key;
    task.value = "v";
    task_perform(&task, ERROR_NONE);
    revision = task.request.revision;
    task_close(&task);
    return revision;
}

/* What writes without having been measured never reaches the engine. */
static void only_a_rehearsed_script_writes(void **state)
{
    struct store_fixture *f = *state;

    store_fixture_open(f);
    for (int rehearsed = 0; rehearsed < 2; rehearsed++) {
        struct query query;

        prepare(&query, STORE_WRITE, store_sql_write,
                "INSERT INTO config (key, value) VALUES ('user.a', 'b')", TIMEOUT_MS);
        query.sql.rehearsed = rehearsed != 0;
        query.sql.base.on_engine = true;
        store_submit(f->store, &query.sql.base);
        store_fixture_run_until(f, &query.done);
        assert_int_equal(query.sql.base.error.code, rehearsed ? ERROR_NONE : ERROR_UNAVAILABLE);
        arena_close(&query.sql.base.arena);
        assert_int_equal(store_fixture_integer(f, "SELECT count(*) FROM config"), rehearsed);
    }
    store_fixture_close(f, 1000);
}

static void queries_have_limits(void **state)
{
    static const struct {
        const char *text;
        int code;
        const char *words;
    } cases[] = {
        {"SELECT 1", ERROR_NONE, ""},
        {"EXPLAIN DELETE FROM config", ERROR_NONE, ""},
        {"EXPLAIN QUERY PLAN INSERT INTO config (key) SELECT key FROM config", ERROR_NONE, ""},
        {"DELETE FROM config", ERROR_FORBIDDEN, "only be read"},
        {"SELECT missing", ERROR_INVALID, "no such column"},
        {ENDLESS "SELECT count(*) FROM n", ERROR_TOO_LARGE, "stopped at its deadline"},
        {ENDLESS "SELECT i FROM n", ERROR_TOO_LARGE, "more than 100000 rows"},
        {ENDLESS "SELECT i FROM n LIMIT 100000", ERROR_NONE, ""},
        {ENDLESS "SELECT i FROM n LIMIT 100001", ERROR_TOO_LARGE, "more than 100000 rows"},
        {ENDLESS "SELECT hex(zeroblob(1000000)) FROM n", ERROR_TOO_LARGE, "larger than 64 MiB"},
        {"SELECT zeroblob(500000000)", ERROR_TOO_LARGE, "16 MiB"},
        {ENDLESS "SELECT count(*) FROM (SELECT DISTINCT zeroblob(15000000 + i) FROM n LIMIT 20)",
         ERROR_TOO_LARGE, "more than 128 MiB of memory"},
    };
    struct store_fixture *f = *state;
    struct db_image *image;

    store_fixture_open(f);
    image = take_image(f, 0);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        bool ends = strstr(cases[i].words, "deadline") == NULL;
        struct query query;

        submit(f, &query, STORE_QUERY, image, cases[i].text, ends ? TIMEOUT_MS : 1000);
        await(f, &query);
        if (query.sql.base.error.code != (enum error_code)cases[i].code ||
            strstr(query.sql.base.error.message, cases[i].words) == NULL) {
            fail_msg("%s: %s", cases[i].text, query.sql.base.error.message);
        }
    }
    db_image_unref(image);
    store_fixture_close(f, 1000);
}

/* More endless queries than may run at once, and all others do as ever. */
static void queries_hold_up_nobody(void **state)
{
    enum { N = STORE_QUERIES_MAX + 2 };
    struct store_fixture *f = *state;
    struct db_image *image;
    struct query queries[N];
    struct query rehearsal;
    struct task task;

    store_fixture_open(f);
    image = take_image(f, 0);
    for (size_t i = 0; i < N; i++) {
        submit(f, &queries[i], STORE_QUERY, image, ENDLESS "SELECT max(i) FROM n", TIMEOUT_MS);
    }
    insert(f, "k");
    for (enum store_kind kind = STORE_READ; kind <= STORE_READ_LOCAL; kind++) {
        task_init(&task, f, kind, run_nothing);
        task_perform(&task, ERROR_NONE);
        task_close(&task);
    }
    submit(f, &rehearsal, STORE_REHEARSAL, image, "DELETE FROM config", TIMEOUT_MS);
    await(f, &rehearsal);
    assert_int_equal(rehearsal.sql.base.error.code, ERROR_NONE);
    assert_true(rehearsal.sql.rehearsed);
    for (size_t i = 0; i < N; i++) {
        assert_false(queries[i].done);
        store_cancel(&queries[i].sql.base);
    }
    for (size_t i = 0; i < N; i++) {
        await(f, &queries[i]);
        assert_int_equal(queries[i].sql.base.error.code, ERROR_CANCELED);
    }
    /* Those that run when the store closes are canceled. */
    submit(f, &queries[0], STORE_QUERY, image, ENDLESS "SELECT max(i) FROM n", TIMEOUT_MS);
    store_fixture_close(f, 20);
    await(f, &queries[0]);
    assert_int_equal(queries[0].sql.base.error.code, ERROR_CANCELED);
    db_image_unref(image);
}

/* Each write is in the copy that is asked for after it; a revision that never comes is waited for
 * by nobody else. */
static void a_copy_has_the_revision_that_is_asked_for(void **state)
{
    struct store_fixture *f = *state;
    struct taking future;
    struct task task;

    store_fixture_open(f);
    for (int i = 0; i < 5; i++) {
        char key[8];

        snprintf(key, sizeof key, "k%d", i);
        db_image_unref(take_image(f, insert(f, key)));
    }
    begin_taking(f, &future, 1000, TIMEOUT_MS);
    for (int i = 0; i < 5; i++) {
        task_init(&task, f, STORE_READ_LOCAL, run_nothing);
        task_perform(&task, ERROR_NONE);
        task_close(&task);
    }
    assert_false(future.done);
    store_cancel(&future.request.base);
    store_fixture_run_until(f, &future.done);
    assert_int_equal(future.request.base.error.code, ERROR_CANCELED);
    begin_taking(f, &future, 1000, 100);
    store_fixture_run_until(f, &future.done);
    assert_int_equal(future.request.base.error.code, ERROR_TIMEOUT);
    assert_null(future.request.image);
}

/* As when the engine interrupts a statement that writes: SQLite ends the whole transaction. */
static int run_interrupted(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct task *task = (struct task *)request;
    struct db_exec_result ignored;
    int code = task_insert(request, tx, error);

    if (code == ERROR_NONE) {
        code = db_tx_flush(tx->db, error);
    }
    if (code == ERROR_NONE) {
        code = db_conn_exec_sql(tx->db->conn, tx->db->context, "ROLLBACK", &ignored, error);
    }
    assert_int_equal(code, ERROR_NONE);
    assert_int_equal(task->n_runs, 1);
    return error_set(error, ERROR_TOO_LARGE, "interrupted (code 9)");
}

static void what_the_engine_ends_harms_no_neighbour(void **state)
{
    struct store_fixture *f = *state;
    struct task gate;
    struct task tasks[3];
    static const char *const keys[] = {"before", "ended", "after"};

    store_fixture_open(f);
    task_init(&gate, f, STORE_WRITE, task_gate);
    task_submit(&gate, TIMEOUT_MS);
    sem_wait(&gate.entered);
    for (size_t i = 0; i < 3; i++) {
        task_init(&tasks[i], f, STORE_WRITE, i == 1 ? run_interrupted : task_insert);
        tasks[i].key = keys[i];
        tasks[i].value = "v";
        tasks[i].request.on_engine = true;
        task_submit(&tasks[i], TIMEOUT_MS);
    }
    sem_post(&gate.leave);
    task_await(&gate);
    task_close(&gate);
    for (size_t i = 0; i < 3; i++) {
        task_await(&tasks[i]);
        assert_int_equal(tasks[i].request.error.code, i == 1 ? ERROR_TOO_LARGE : ERROR_NONE);
        task_close(&tasks[i]);
    }
    assert_int_equal(store_fixture_integer(f, "SELECT count(*) FROM config"), 2);
    assert_int_equal(store_fixture_integer(f, "SELECT revision FROM store_revision"), 2);
}

static int count_too_many(struct store_request *request, struct store_tx *tx, struct error *error)
{
    int rv = store_tx_count(tx, STORE_SHORT_RECORDS, error);

    (void)request;
    return rv != ERROR_NONE ? error_set(error, ERROR_INTERNAL, "Refused at the limit")
                            : store_tx_count(tx, 1, error);
}

static void brief_read_leaves_many_records_to_a_list(void **state)
{
    struct store_fixture *f = *state;
    struct query read;
    struct query list;

    store_fixture_open(f);
    prepare(&read, STORE_READ, count_too_many, "", TIMEOUT_MS);
    read.sql.base.is_short = true;
    store_submit(f->store, &read.sql.base);
    await(f, &read);
    assert_int_equal(read.sql.base.error.code, ERROR_BUSY);
    assert_non_null(read.sql.base.image);

    prepare(&list, STORE_LIST, count_too_many, "", TIMEOUT_MS);
    list.sql.base.image = read.sql.base.image;
    store_submit(f->store, &list.sql.base);
    await(f, &list);
    assert_int_equal(list.sql.base.error.code, ERROR_NONE);
    assert_int_equal(list.sql.base.image_number, read.sql.base.image_number);
    db_image_unref(read.sql.base.image);
}

int main(void)
{
#define TEST(NAME)                                                                                 \
    cmocka_unit_test_setup_teardown(NAME, store_fixture_set_up, store_fixture_tear_down)
    const struct CMUnitTest tests[] = {
        TEST(queries_have_limits),
        TEST(only_a_rehearsed_script_writes),
        TEST(queries_hold_up_nobody),
        TEST(a_copy_has_the_revision_that_is_asked_for),
        TEST(what_the_engine_ends_harms_no_neighbour),
        TEST(brief_read_leaves_many_records_to_a_list),
    };

    return cmocka_run_group_tests_name("store queries", tests, NULL, NULL);
}
