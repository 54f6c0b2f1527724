/* The store on the real engine, with nothing going wrong but the requests. */
#include "store/store.h"

#include "base/clock.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/store_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIMEOUT_MS 120000

static void set_id(struct task *task, const char *id)
{
    snprintf(task->request.id, sizeof task->request.id, "%s", id);
}

static void write_is_read_back(void **state)
{
    struct store_fixture *f = *state;
    struct task *task = task_new_insert(f, "a", "1");
    struct task read;

    store_fixture_open(f);
    task_perform(task, ERROR_NONE);
    assert_int_equal(task->request.revision, 1);
    assert_false(task->request.replayed);
    assert_string_equal(task->request.result, "a at 1");
    assert_int_not_equal(task->request.id[0], '\0');
    task_init(&read, f, STORE_READ, task_read);
    read.key = "a";
    task_perform(&read, ERROR_NONE);
    assert_string_equal(read.value, "1");
    assert_int_equal(read.request.revision, 1);
    task_close(&read);
    task_free(task);
    store_fixture_assert_value(f, "b", NULL);
}

static void requests_may_come_before_the_store_is_ready(void **state)
{
    struct store_fixture *f = *state;
    struct task *task = task_new_insert(f, "a", "1");
    struct task read;

    proxy_cut(f->proxy, true);
    store_fixture_begin_open(f);
    task_submit(task, TIMEOUT_MS);
    task_init(&read, f, STORE_READ, task_read);
    read.key = "none";
    task_submit(&read, 50);
    task_await(&read);
    assert_int_equal(read.request.error.code, ERROR_TIMEOUT);
    assert_int_equal(read.n_runs, 0);
    assert_false(f->ready);
    proxy_cut(f->proxy, false);
    task_await(task);
    assert_int_equal(task->request.error.code, ERROR_NONE);
    assert_true(f->ready);
    task_close(&read);
    task_free(task);
}

enum { N_MANY = 600 };

static void requests_share_batches(void **state)
{
    struct store_fixture *f = *state;
    struct task *tasks[N_MANY];
    char keys[N_MANY][16];
    struct task gate;
    struct store_metrics metrics;

    store_fixture_open(f);
    task_hold(&gate, f, STORE_WRITE);
    assert_int_equal(store_fixture_metrics(f).waiting_writes, 0); /* It runs. */
    for (int i = 0; i < N_MANY; i++) {
        snprintf(keys[i], sizeof keys[i], "key-%d", i);
        tasks[i] = task_new_insert(f, keys[i], "x");
        task_submit(tasks[i], TIMEOUT_MS);
    }
    assert_int_equal(store_fixture_metrics(f).waiting_writes, N_MANY);
    task_let_go(&gate);
    for (int i = 0; i < N_MANY; i++) {
        task_await(tasks[i]);
        assert_int_equal(tasks[i]->request.error.code, ERROR_NONE);
        assert_int_equal(tasks[i]->request.revision, i + 1);
        assert_int_equal(tasks[i]->n_runs, 1);
        task_free(tasks[i]);
    }
    metrics = store_fixture_metrics(f);
    assert_int_equal(metrics.batches, 1 + 3);
    assert_int_equal(metrics.batch_requests, 1 + N_MANY);
    assert_int_equal(metrics.batch_largest, STORE_BATCH_MAX);
    assert_int_equal(metrics.waiting_writes, 0);
    assert_int_equal(store_fixture_integer(f, "SELECT COUNT(*) FROM config"), N_MANY);
    assert_int_equal(store_fixture_revision(f), N_MANY);
}

/* Writes its key, then the same again: the constraint fails in the middle. */
static int insert_twice(struct store_request *request, struct store_tx *tx, struct error *error)
{
    int code = task_insert(request, tx, error);

    return code == ERROR_NONE ? task_insert(request, tx, error) : code;
}

static void bad_requests_leave_their_neighbours_alone(void **state)
{
    static const struct {
        store_run run;
        enum error_code code;
        const char *key;
    } cases[] = {
        {task_insert, ERROR_NONE, "a"},
        {insert_twice, ERROR_CONFLICT, "b"},
        {task_insert, ERROR_NONE, "c"},
        {task_insert_and_regret, ERROR_PRECONDITION, "d"},
        {task_read, ERROR_NOT_FOUND, "e"},
        {task_insert, ERROR_CONFLICT, "a"}, /* Its neighbour's, which isn't committed yet. */
        {task_read, ERROR_NONE, "c"},
        {task_insert, ERROR_NONE, "f"},
        {insert_twice, ERROR_CONFLICT, "g"},
    };
    enum { N = sizeof cases / sizeof cases[0] };
    struct store_fixture *f = *state;
    struct task *tasks[N];
    struct task gate;
    int64_t revision = 0;

    store_fixture_open(f);
    task_hold(&gate, f, STORE_WRITE);
    for (size_t i = 0; i < N; i++) {
        tasks[i] = task_new_insert(f, cases[i].key, "x");
        tasks[i]->request.run = cases[i].run;
        task_submit(tasks[i], TIMEOUT_MS);
    }
    task_let_go(&gate);
    for (size_t i = 0; i < N; i++) {
        task_await(tasks[i]);
        assert_int_equal(tasks[i]->request.error.code, cases[i].code);
        if (cases[i].run == task_insert && cases[i].code == ERROR_NONE) {
            assert_int_equal(tasks[i]->request.revision, ++revision);
        } else if (cases[i].code == ERROR_NONE) {
            assert_int_equal(tasks[i]->request.revision, revision);
        } else {
            assert_int_equal(tasks[i]->request.revision, 0);
            assert_null(tasks[i]->request.result);
            assert_int_not_equal(tasks[i]->request.error.message[0], '\0');
        }
        task_free(tasks[i]);
    }
    assert_int_equal(store_fixture_metrics(f).batches, 2);
    assert_int_equal(revision, 3);
    assert_int_equal(store_fixture_revision(f), revision);
    assert_int_equal(store_fixture_integer(f, "SELECT COUNT(*) FROM config"), 3);
    assert_int_equal(store_fixture_integer(f, "SELECT COUNT(*) FROM store_requests"), 3);
    store_fixture_assert_value(f, "a", "x");
    store_fixture_assert_value(f, "c", "x");
    store_fixture_assert_value(f, "f", "x");
}

/* Reads a key that isn't there, and writes it then. */
static int insert_if_missing(struct store_request *request, struct store_tx *tx,
                             struct error *error)
{
    int code = task_read(request, tx, error);

    assert_int_equal(code, ERROR_NOT_FOUND);
    ((struct task *)request)->value = "x";
    return task_insert(request, tx, error);
}

static void error_that_a_request_got_over_is_not_its_end(void **state)
{
    struct store_fixture *f = *state;
    struct task *task = task_new_insert(f, "a", "1");

    store_fixture_open(f);
    task->request.run = insert_if_missing;
    task_perform(task, ERROR_NONE);
    assert_int_equal(task->request.revision, 1);
    assert_string_equal(task->request.error.message, "");
    task_free(task);
    store_fixture_assert_value(f, "a", "x");
}

static void same_id_is_applied_once_in_a_batch(void **state)
{
    struct store_fixture *f = *state;
    struct task *first = task_new_insert(f, "a", "1");
    struct task *second = task_new_insert(f, "a", "1");
    struct task gate;

    store_fixture_open(f);
    task_hold(&gate, f, STORE_WRITE);
    set_id(first, "same");
    set_id(second, "same");
    task_submit(first, TIMEOUT_MS);
    task_submit(second, TIMEOUT_MS);
    task_let_go(&gate);
    task_await(first);
    task_await(second);
    assert_int_equal(first->request.error.code, ERROR_NONE);
    assert_int_equal(second->request.error.code, ERROR_NONE);
    assert_false(first->request.replayed);
    assert_true(second->request.replayed);
    assert_int_equal(second->n_runs, 0);
    assert_int_equal(second->request.revision, 1);
    assert_string_equal(second->request.result, "a at 1");
    assert_int_equal(store_fixture_metrics(f).replays, 1);
    task_free(first);
    task_free(second);
    assert_int_equal(store_fixture_revision(f), 1);
}

static void same_id_is_known_after_a_restart(void **state)
{
    struct store_fixture *f = *state;

    for (int round = 0; round < 2; round++) {
        struct task *task = task_new_insert(f, "a", "1");

        store_fixture_open(f);
        set_id(task, "same");
        task_perform(task, ERROR_NONE);
        assert_int_equal(task->request.replayed, round == 1);
        assert_int_equal(task->n_runs, 1 - round);
        assert_int_equal(task->request.revision, 1);
        assert_string_equal(task->request.result, "a at 1");
        task_free(task);
        assert_int_equal(store_fixture_revision(f), 1);
        store_fixture_close(f, 1000);
    }
}

static void id_of_a_failed_request_is_not_kept(void **state)
{
    struct store_fixture *f = *state;
    struct task *bad = task_new_insert(f, "a", "1");
    struct task *good = task_new_insert(f, "a", "1");

    store_fixture_open(f);
    bad->request.run = task_insert_and_regret;
    set_id(bad, "same");
    set_id(good, "same");
    task_perform(bad, ERROR_PRECONDITION);
    task_perform(good, ERROR_NONE);
    assert_false(good->request.replayed);
    assert_int_equal(good->n_runs, 1);
    task_free(bad);
    task_free(good);
}

static int return_result(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct task *task = (struct task *)request;
    const char *result = task->value;
    int code = task_insert(request, tx, error);

    request->result = result;
    return code;
}

static void result_has_a_limit(void **state)
{
    struct store_fixture *f = *state;
    char *text = malloc(STORE_RESULT_SIZE_MAX + 2);

    assert_non_null(text);
    store_fixture_open(f);
    for (int extra = 0; extra < 2; extra++) {
        struct task *task = task_new_insert(f, extra == 0 ? "fits" : "too large", text);

        memset(text, 'x', STORE_RESULT_SIZE_MAX + 1);
        text[STORE_RESULT_SIZE_MAX + extra] = '\0';
        task->request.run = return_result;
        task_perform(task, extra == 0 ? ERROR_NONE : ERROR_TOO_LARGE);
        task_free(task);
    }
    assert_int_equal(store_fixture_revision(f), 1);
    store_fixture_assert_value(f, "too large", NULL);
    assert_int_equal(store_fixture_integer(f, "SELECT LENGTH(result) FROM store_requests"),
                     STORE_RESULT_SIZE_MAX);
    free(text);
}

static void ids_are_checked(void **state)
{
    static const struct {
        const char *id;
        enum error_code code;
    } cases[] = {
        {"!~-09azAZ", ERROR_NONE},   {"with space", ERROR_INVALID}, {"line\n", ERROR_INVALID},
        {"\xc3\xa4", ERROR_INVALID}, {"\x7f", ERROR_INVALID},
    };
    struct store_fixture *f = *state;
    struct task *task;
    char longest[STORE_REQUEST_ID_MAX + 1];

    store_fixture_open(f);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        task = task_new_insert(f, cases[i].id, "x");
        set_id(task, cases[i].id);
        task_perform(task, cases[i].code);
        assert_int_equal(task->n_runs, cases[i].code == ERROR_NONE);
        task_free(task);
    }
    memset(longest, 'x', sizeof longest);
    longest[STORE_REQUEST_ID_MAX] = '\0';
    task = task_new_insert(f, longest, "x");
    set_id(task, longest);
    task_perform(task, ERROR_NONE);
    task_free(task);
    /* Without its end. */
    task = task_new_insert(f, "endless", "x");
    memset(task->request.id, 'x', sizeof task->request.id);
    task_perform(task, ERROR_INVALID);
    task_free(task);
}

static int change_in_a_read(struct store_request *request, struct store_tx *tx, struct error *error)
{
    int64_t revision = 0;
    int code = store_tx_unwatched(tx, &revision, error);

    (void)request;
    assert_int_equal(revision, 0);
    return code;
}

static void read_can_not_change(void **state)
{
    struct store_fixture *f = *state;
    struct task task;

    store_fixture_open(f);
    task_init(&task, f, STORE_READ, change_in_a_read);
    task_perform(&task, ERROR_INTERNAL);
    assert_non_null(strstr(task.request.error.message, "is a read"));
    task_close(&task);
}

static int insert_as_text(struct store_request *request, struct store_tx *tx, struct error *error)
{
    int64_t revision;
    int code = store_tx_unwatched(tx, &revision, error);

    (void)request;
    if (code == ERROR_NONE) {
        code = db_tx_flush(tx->db, error);
    }
    return code == ERROR_NONE
               ? db_conn_exec_sql(tx->db->conn, tx->db->context,
                                  "INSERT INTO config (key, value) VALUES ('b', '2')", NULL, error)
               : code;
}

/* Only the engine runs text, and a batch that began elsewhere leaves it to the next one. */
static void text_waits_behind_other_writes(void **state)
{
    struct store_fixture *f = *state;
    struct task *one = task_new_insert(f, "a", "1");
    struct task *text = task_new_insert(f, "b", "2");
    struct task gate;

    store_fixture_open(f);
    task_hold(&gate, f, STORE_WRITE);
    text->request.run = insert_as_text;
    text->request.on_engine = true;
    task_submit(one, TIMEOUT_MS);
    task_submit(text, TIMEOUT_MS);
    task_let_go(&gate);
    task_await(one);
    task_await(text);
    assert_int_equal(one->request.error.code, ERROR_NONE);
    assert_int_equal(text->request.error.code, ERROR_NONE);
    task_free(one);
    task_free(text);
    store_fixture_assert_value(f, "b", "2");
}

static int make_newer(struct store_request *request, struct store_tx *tx, struct error *error)
{
    static const struct db_stmt stmt = {
        .name = "test.newer", .sql = "INSERT INTO schema (version, updated_at) VALUES (99, '')"};
    int64_t revision;
    int code = store_tx_unwatched(tx, &revision, error);

    (void)request;
    return code == ERROR_NONE ? db_exec(tx->db, &stmt, NULL, NULL, error) : code;
}

static void newer_schema_is_refused(void **state)
{
    struct store_fixture *f = *state;
    struct task newer;
    struct task *early = task_new_insert(f, "a", "1");
    struct task read;

    store_fixture_open(f);
    task_init(&newer, f, STORE_WRITE, make_newer);
    task_perform(&newer, ERROR_NONE);
    task_close(&newer);
    store_fixture_close(f, 1000);

    store_fixture_begin_open(f);
    task_submit(early, TIMEOUT_MS);
    task_await(early);
    assert_int_equal(early->request.error.code, ERROR_INVALID);
    assert_non_null(strstr(early->request.error.message, "has schema version 99"));
    assert_true(f->ready);
    assert_int_equal(f->ready_error.code, ERROR_INVALID);
    task_init(&read, f, STORE_READ, task_read);
    task_perform(&read, ERROR_INVALID);
    task_close(&read);
    task_free(early);
}

#define store_test(TEST)                                                                           \
    cmocka_unit_test_setup_teardown(TEST, store_fixture_set_up, store_fixture_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        store_test(write_is_read_back),
        store_test(requests_may_come_before_the_store_is_ready),
        store_test(requests_share_batches),
        store_test(bad_requests_leave_their_neighbours_alone),
        store_test(error_that_a_request_got_over_is_not_its_end),
        store_test(same_id_is_applied_once_in_a_batch),
        store_test(same_id_is_known_after_a_restart),
        store_test(id_of_a_failed_request_is_not_kept),
        store_test(result_has_a_limit),
        store_test(ids_are_checked),
        store_test(read_can_not_change),
        store_test(text_waits_behind_other_writes),
        store_test(newer_schema_is_refused),
    };

    return cmocka_run_group_tests_name("store", tests, NULL, NULL);
}
