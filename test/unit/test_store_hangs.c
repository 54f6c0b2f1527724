/* The store when the engine doesn't answer: each request ends, and tells whether it may be
 * applied. */
#include "base/clock.h"
#include "store/internal.h"
#include "store/store.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/simulated_clock.h"
#include "test/lib/store_fixture.h"

#include <stdio.h>

#define TIMEOUT_MS 120000

static void await_fault(struct store_fixture *f)
{
    while (!proxy_fault_happened(f->proxy)) {
        uv_run(&f->loop, UV_RUN_NOWAIT);
    }
}

/* Leaves a little real time, in which a request that ends too early shows. */
static void skip_to_near(uint64_t deadline_us)
{
    simulated_clock_skip_to(deadline_us - 100000);
}

static void on_closed(void *data)
{
    *(bool *)data = true;
}

/* Two in one batch whose COMMIT gets no answer: the one whose time is up is told
 * so, the other waits until it is known. */
static void deadline_ends_a_request_whose_commit_hangs(void **state)
{
    struct store_fixture *f = *state;
    struct task *hasty = task_new_insert(f, "a", "x");
    struct task *patient = task_new_insert(f, "b", "x");
    struct task *unchanged = task_new_insert(f, "none", "x");
    struct task gate;

    store_fixture_open(f);
    task_hold(&gate, f, STORE_WRITE);
    unchanged->request.run = task_read;
    task_submit(hasty, 2000);
    task_submit(patient, TIMEOUT_MS);
    task_submit(unchanged, 2000);
    proxy_set_fault(f->proxy, PROXY_HOLD, store_fixture_commit_sql(f), f->no_replica != NULL);
    task_let_go(&gate);
    await_fault(f);
    skip_to_near(hasty->request.deadline_us);
    task_await(hasty);
    task_await(unchanged);
    assert_int_equal(hasty->request.error.code, ERROR_UNKNOWN_OUTCOME);
    assert_int_equal(hasty->request.revision, 0);
    assert_true(hasty->done_us >= hasty->request.deadline_us);
    assert_int_equal(unchanged->request.error.code, ERROR_TIMEOUT);
    assert_false(patient->done);
    /* Its owner may do as it likes with it from here on. */
    task_free(hasty);
    task_free(unchanged);
    store_cancel(&patient->request); /* Too late. */
    proxy_cut(f->proxy, false);
    task_await(patient);
    assert_int_equal(patient->request.error.code, ERROR_NONE);
    assert_true(patient->request.replayed);
    assert_int_equal(patient->request.revision, 2);
    task_free(patient);
    store_fixture_assert_applied(f, 2);
}

/* The commit's answer is lost and the engine stays away: nobody can know. */
static void request_in_doubt_ends_as_unknown(void **state)
{
    struct store_fixture *f = *state;
    struct task *task = task_new_insert(f, "a", "x");
    struct task *again = task_new_insert(f, "a", "x");

    store_fixture_open(f);
    proxy_set_fault(f->proxy, PROXY_HOLD, store_fixture_commit_sql(f), 0);
    snprintf(task->request.id, sizeof task->request.id, "mine");
    snprintf(again->request.id, sizeof again->request.id, "mine");
    task_submit(task, 2000);
    await_fault(f);
    proxy_cut(f->proxy, true);
    store_cancel(&task->request); /* Changes nothing: it may be done. */
    skip_to_near(task->request.deadline_us);
    task_await(task);
    assert_int_equal(task->request.error.code, ERROR_UNKNOWN_OUTCOME);
    proxy_cut(f->proxy, false);
    task_perform(again, ERROR_NONE);
    assert_int_equal(again->request.revision, 1);
    task_free(task);
    task_free(again);
    store_fixture_assert_applied(f, 1);
}

/* As above, but the engine comes back in time. */
static void cancelling_in_doubt_comes_too_late(void **state)
{
    struct store_fixture *f = *state;
    struct task *task = task_new_insert(f, "a", "x");

    store_fixture_open(f);
    proxy_set_fault(f->proxy, PROXY_HOLD, store_fixture_commit_sql(f), 0);
    task_submit(task, TIMEOUT_MS);
    await_fault(f);
    proxy_cut(f->proxy, true);
    while (store_fixture_metrics(f).waiting_writes == 0) {
        uv_run(&f->loop, UV_RUN_NOWAIT);
    }
    store_cancel(&task->request);
    proxy_cut(f->proxy, false);
    task_await(task);
    assert_int_equal(task->request.error.code, ERROR_NONE);
    task_free(task);
    store_fixture_assert_applied(f, 1);
}

/* It was found, and the connection breaks until the time is up: that it is applied
 * isn't confirmed, and that it isn't would be a lie. */
static void request_that_was_found_never_ends_as_a_timeout(void **state)
{
    struct store_fixture *f = *state;
    struct task *task = task_new_insert(f, "a", "x");

    store_fixture_open(f);
    proxy_set_faults(f->proxy, PROXY_CUT_ANSWERED, "COMMIT", 0, UINT32_MAX);
    task_submit(task, 2000);
    simulated_clock_skip_waits(&f->store->workers[EXECUTOR].wake_up, task->request.deadline_us);
    task_await(task);
    assert_int_equal(task->request.error.code, ERROR_UNKNOWN_OUTCOME);
    assert_int_equal(task->n_runs, 1);
    proxy_set_faults(f->proxy, PROXY_CUT_ANSWERED, "COMMIT", 0, 0);
    task_free(task);
    store_fixture_assert_applied(f, 1);
}

/* An earlier request applied it: "nothing was changed" would be a lie here, too. */
static void repetition_that_hangs_ends_as_unknown(void **state)
{
    struct store_fixture *f = *state;
    struct task *task = task_new_insert(f, "a", "x");
    struct task *again = task_new_insert(f, "a", "x");
    bool closed = false;

    store_fixture_open(f);
    snprintf(task->request.id, sizeof task->request.id, "mine");
    snprintf(again->request.id, sizeof again->request.id, "mine");
    task_perform(task, ERROR_NONE);
    proxy_set_fault(f->proxy, PROXY_HOLD, "COMMIT", 0);
    task_submit(again, TIMEOUT_MS);
    await_fault(f);
    store_close(f->store, 0, on_closed, &closed);
    task_await(again);
    assert_int_equal(again->request.error.code, ERROR_UNKNOWN_OUTCOME);
    /* The store is closed when it has given up waiting for the engine. */
    simulated_clock_skip_to(clock_monotonic_us() + STORE_ENGINE_TIMEOUT_US);
    store_fixture_run_until(f, &closed);
    f->store = NULL;
    task_free(task);
    task_free(again);
    store_fixture_open(f);
    store_fixture_assert_applied(f, 1);
}

static void query_that_hangs_is_canceled(void **state)
{
    struct store_fixture *f = *state;
    struct task *neighbour = task_new_insert(f, "a", "x");
    struct task task;

    store_fixture_open(f);
    task_init(&task, f, STORE_WRITE, task_read);
    task.key = "none";
    proxy_set_fault(f->proxy, PROXY_HOLD, task_read_stmt.sql, 0);
    task_submit(&task, TIMEOUT_MS);
    await_fault(f);
    task_submit(neighbour, TIMEOUT_MS);
    store_cancel(&task.request);
    task_await(&task);
    assert_int_equal(task.request.error.code, ERROR_CANCELED);
    assert_true(clock_monotonic_us() < task.request.deadline_us - 10000000);
    task_await(neighbour);
    assert_int_equal(neighbour->request.error.code, ERROR_NONE);
    task_close(&task);
    task_free(neighbour);
    store_fixture_assert_applied(f, 1);
}

/* Two ways out of a write that the engine doesn't answer. The neighbour in the same
 * batch has its work undone with the connection, and is run again. */
static void write_that_hangs_is_given_up(void **state)
{
    static const int codes[] = {ERROR_CANCELED, ERROR_TIMEOUT};
    struct store_fixture *f = *state;

    store_fixture_open(f);
    for (size_t i = 0; i < 2; i++) {
        struct task *neighbour = task_new_insert(f, i == 0 ? "a" : "b", "x");
        struct task *task = task_new_insert(f, "never", "x");
        struct task gate;

        task_hold(&gate, f, STORE_WRITE);
        task_submit(neighbour, TIMEOUT_MS);
        task_submit(task, codes[i] == ERROR_TIMEOUT ? 2000 : TIMEOUT_MS);
        proxy_set_fault(f->proxy, PROXY_HOLD, task_insert_stmt.sql, 1);
        task_let_go(&gate);
        await_fault(f);
        if (codes[i] == ERROR_CANCELED) {
            store_cancel(&task->request);
        } else {
            skip_to_near(task->request.deadline_us);
        }
        task_await(task);
        assert_int_equal(task->request.error.code, codes[i]);
        assert_int_equal(task->n_runs, 1);
        if (codes[i] == ERROR_CANCELED) {
            assert_true(task->done_us < task->request.deadline_us - 10000000);
        } else {
            assert_true(task->done_us >= task->request.deadline_us);
        }
        task_await(neighbour);
        assert_int_equal(neighbour->request.error.code, ERROR_NONE);
        assert_int_equal(neighbour->n_runs, 2);
        task_free(task);
        task_free(neighbour);
    }
    store_fixture_assert_applied(f, 2);
}

static void closing_does_not_wait_for_a_commit_that_hangs(void **state)
{
    struct store_fixture *f = *state;
    struct task *task = task_new_insert(f, "a", "x");
    bool closed = false;

    store_fixture_open(f);
    proxy_set_fault(f->proxy, PROXY_HOLD, store_fixture_commit_sql(f), 0);
    task_submit(task, TIMEOUT_MS);
    await_fault(f);
    store_close(f->store, 20, on_closed, &closed);
    task_await(task);
    assert_int_equal(task->request.error.code, ERROR_UNKNOWN_OUTCOME);
    assert_false(closed);
    proxy_cut(f->proxy, false);
    store_fixture_run_until(f, &closed);
    f->store = NULL;
    task_free(task);
    store_fixture_open(f);
    store_fixture_assert_applied(f, 1);
}

#define on_engine(TEST)                                                                            \
    cmocka_unit_test_setup_teardown(TEST, store_fixture_set_up_on_engine, store_fixture_tear_down)
#define store_test(TEST)                                                                           \
    cmocka_unit_test_setup_teardown(TEST, store_fixture_set_up, store_fixture_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        store_test(deadline_ends_a_request_whose_commit_hangs),
        store_test(request_in_doubt_ends_as_unknown),
        store_test(cancelling_in_doubt_comes_too_late),
        on_engine(request_that_was_found_never_ends_as_a_timeout),
        on_engine(repetition_that_hangs_ends_as_unknown),
        on_engine(query_that_hangs_is_canceled),
        on_engine(write_that_hangs_is_given_up),
        store_test(closing_does_not_wait_for_a_commit_that_hangs),
    };

    return cmocka_run_group_tests_name("store_hangs", tests, NULL, NULL);
}
