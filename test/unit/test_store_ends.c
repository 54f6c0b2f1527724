/* Requests that end early: by cancellation, by their deadline, at a full queue, or because the
 * store closes. */
#include "store/store.h"

#include "base/clock.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/store_fixture.h"

#include <stdlib.h>
#include <unistd.h>

#define TIMEOUT_MS 120000

static void waiting_request_is_canceled(void **state)
{
    struct store_fixture *f = *state;
    struct task *task = task_new_insert(f, "a", "1");
    struct task gate;

    store_fixture_open(f);
    task_hold(&gate, f, STORE_WRITE);
    task_submit(task, TIMEOUT_MS);
    store_cancel(&task->request);
    assert_false(task->done);
    task_await(task); /* The gate is still closed. */
    assert_int_equal(task->request.error.code, ERROR_CANCELED);
    assert_int_equal(task->n_runs, 0);
    task_let_go(&gate);
    task_free(task);
    store_fixture_assert_value(f, "a", NULL);
}

/* Like the gate, and asks the database afterwards. */
static int gate_and_read(struct store_request *request, struct store_tx *tx, struct error *error)
{
    int code = task_insert(request, tx, error);

    if (code == ERROR_NONE) {
        code = task_gate(request, tx, error);
    }
    return code == ERROR_NONE ? task_read(request, tx, error) : code;
}

static void running_request_is_canceled(void **state)
{
    struct store_fixture *f = *state;
    struct task *task = task_new_insert(f, "a", "1");
    struct task *neighbour = task_new_insert(f, "b", "2");

    store_fixture_open(f);
    task->request.run = gate_and_read;
    task_submit(task, TIMEOUT_MS);
    sem_wait(&task->entered);
    task_submit(neighbour, TIMEOUT_MS);
    store_cancel(&task->request);
    sem_post(&task->leave);
    task_await(task);
    task_await(neighbour);
    assert_int_equal(task->request.error.code, ERROR_CANCELED);
    assert_int_equal(neighbour->request.error.code, ERROR_NONE);
    assert_int_equal(neighbour->request.revision, 1);
    task_free(task);
    task_free(neighbour);
    store_fixture_assert_value(f, "a", NULL);
}

/* The first run waits at the gate, and then makes the whole batch run again. */
static int gate_and_be_busy(struct store_request *request, struct store_tx *tx, struct error *error)
{
    if (atomic_load(&((struct task *)request)->n_runs) > 0) {
        return task_insert(request, tx, error);
    }
    assert_int_equal(task_gate(request, tx, error), ERROR_NONE);
    return error_set(error, ERROR_BUSY, "The database is locked");
}

static void canceled_request_does_not_run_again_with_its_batch(void **state)
{
    struct store_fixture *f = *state;
    struct task *task = task_new_insert(f, "a", "1");
    struct task *neighbour = task_new_insert(f, "b", "2");
    struct task gate;

    store_fixture_open(f);
    task_hold(&gate, f, STORE_WRITE);
    neighbour->request.run = gate_and_be_busy;
    task_submit(task, TIMEOUT_MS);
    task_submit(neighbour, TIMEOUT_MS);
    task_let_go(&gate);
    sem_wait(&neighbour->entered);
    assert_int_equal(task->n_runs, 1);
    store_cancel(&task->request);
    sem_post(&neighbour->leave);
    task_await(task);
    task_await(neighbour);
    assert_int_equal(task->request.error.code, ERROR_CANCELED);
    assert_int_equal(neighbour->request.error.code, ERROR_NONE);
    task_free(task);
    task_free(neighbour);
    store_fixture_assert_value(f, "a", NULL);
}

static void deadline_ends_a_waiting_request(void **state)
{
    struct store_fixture *f = *state;
    struct task *late = task_new_insert(f, "a", "1");
    struct task *gone = task_new_insert(f, "b", "2");
    struct task *patient = task_new_insert(f, "c", "3");
    struct task gate;

    store_fixture_open(f);
    task_hold(&gate, f, STORE_WRITE);
    task_submit(patient, TIMEOUT_MS);
    task_submit(late, 30);
    task_submit(gone, 0);
    task_await(gone);
    task_await(late); /* The gate is still closed. */
    assert_int_equal(late->request.error.code, ERROR_TIMEOUT);
    assert_int_equal(gone->request.error.code, ERROR_TIMEOUT);
    assert_true(late->done_us >= late->request.deadline_us);
    assert_false(patient->done);
    task_let_go(&gate);
    task_await(patient);
    assert_int_equal(patient->request.error.code, ERROR_NONE);
    assert_int_equal(late->n_runs, 0);
    assert_int_equal(gone->n_runs, 0);
    task_free(late);
    task_free(gone);
    task_free(patient);
    assert_int_equal(store_fixture_integer(f, "SELECT COUNT(*) FROM config"), 1);
}

static void deadline_ends_a_running_request(void **state)
{
    struct store_fixture *f = *state;
    struct task *task = task_new_insert(f, "a", "1");
    struct task passing;

    store_fixture_open(f);
    task->request.run = gate_and_read;
    task_submit(task, 1000);
    sem_wait(&task->entered);
    /* A read whose deadline is later tells when that of TASK has passed. */
    task_init(&passing, f, STORE_READ, task_gate);
    task_submit(&passing, TIMEOUT_MS);
    sem_post(&passing.leave);
    task_await(&passing);
    while (clock_monotonic_us() <= task->request.deadline_us) {
        uv_run(&f->loop, UV_RUN_NOWAIT);
        usleep(1000);
    }
    sem_post(&task->leave);
    task_await(task);
    assert_int_equal(task->request.error.code, ERROR_TIMEOUT);
    task_close(&passing);
    task_free(task);
    store_fixture_assert_value(f, "a", NULL);
    assert_int_equal(store_fixture_revision(f), 0);
}

static void queue_has_a_limit(void **state)
{
    struct store_fixture *f = *state;
    static const enum store_kind kinds[] = {STORE_WRITE, STORE_READ};
    struct task *tasks = calloc(STORE_QUEUE_MAX + 1, sizeof *tasks);
    struct task gates[STORE_READERS];

    assert_non_null(tasks);
    store_fixture_open(f);
    for (size_t k = 0; k < 2; k++) {
        size_t n_threads = kinds[k] == STORE_READ ? STORE_READERS : 1;

        for (size_t i = 0; i < n_threads; i++) {
            task_hold(&gates[i], f, kinds[k]);
        }
        for (size_t i = 0; i <= STORE_QUEUE_MAX; i++) {
            task_init(&tasks[i], f, kinds[k], task_read);
            tasks[i].key = "none";
            task_submit(&tasks[i], TIMEOUT_MS);
        }
        task_await(&tasks[STORE_QUEUE_MAX]);
        assert_int_equal(tasks[STORE_QUEUE_MAX].request.error.code, ERROR_UNAVAILABLE);
        assert_int_equal(tasks[STORE_QUEUE_MAX].n_runs, 0);
        assert_false(tasks[STORE_QUEUE_MAX - 1].done);
        for (size_t i = 0; i < n_threads; i++) {
            task_let_go(&gates[i]);
        }
        for (size_t i = 0; i < STORE_QUEUE_MAX; i++) {
            task_await(&tasks[i]);
            assert_int_equal(tasks[i].request.error.code, ERROR_NOT_FOUND);
        }
        for (size_t i = 0; i <= STORE_QUEUE_MAX; i++) {
            task_close(&tasks[i]);
        }
    }
    free(tasks);
}

static void remote_clients_get_half_of_a_queue(void **state)
{
    enum { N_REMOTE = STORE_QUEUE_MAX / 2, LOCAL = N_REMOTE + 1 };
    struct store_fixture *f = *state;
    struct task *tasks = calloc(LOCAL + 1, sizeof *tasks);
    struct task gate;

    assert_non_null(tasks);
    store_fixture_open(f);
    task_hold(&gate, f, STORE_WRITE);
    for (size_t i = 0; i <= LOCAL; i++) {
        task_init(&tasks[i], f, STORE_WRITE, task_read);
        tasks[i].key = "none";
        tasks[i].request.client = i == LOCAL ? 0 : 1 + i % 7;
        task_submit(&tasks[i], TIMEOUT_MS);
    }
    task_let_go(&gate);
    for (size_t i = 0; i <= LOCAL; i++) {
        task_await(&tasks[i]);
        assert_int_equal(tasks[i].request.error.code,
                         i == N_REMOTE ? ERROR_UNAVAILABLE : ERROR_NOT_FOUND);
        task_close(&tasks[i]);
    }
    free(tasks);
}

static void on_closed(void *data)
{
    *(bool *)data = true;
}

static void closing_finishes_what_waits(void **state)
{
    struct store_fixture *f = *state;
    struct task *waiting = task_new_insert(f, "a", "1");
    struct task *late = task_new_insert(f, "b", "2");
    struct task gate;
    bool closed = false;

    store_fixture_open(f);
    task_hold(&gate, f, STORE_WRITE);
    task_submit(waiting, TIMEOUT_MS);
    store_close(f->store, TIMEOUT_MS, on_closed, &closed);
    task_submit(late, TIMEOUT_MS);
    task_await(late);
    assert_int_equal(late->request.error.code, ERROR_UNAVAILABLE);
    assert_false(waiting->done);
    assert_false(closed);
    task_let_go(&gate);
    store_fixture_run_until(f, &closed);
    assert_true(waiting->done);
    assert_int_equal(waiting->request.error.code, ERROR_NONE);
    task_free(waiting);
    task_free(late);
    store_fixture_open(f);
    store_fixture_assert_value(f, "a", "1");
}

static void closing_loses_patience(void **state)
{
    struct store_fixture *f = *state;
    struct task *running = task_new_insert(f, "a", "1");
    struct task *waiting = task_new_insert(f, "b", "2");
    bool closed = false;

    store_fixture_open(f);
    running->request.run = gate_and_read;
    task_submit(running, TIMEOUT_MS);
    sem_wait(&running->entered);
    task_submit(waiting, TIMEOUT_MS);
    store_close(f->store, 20, on_closed, &closed);
    task_await(waiting);
    assert_int_equal(waiting->request.error.code, ERROR_CANCELED);
    assert_false(running->done);
    sem_post(&running->leave);
    store_fixture_run_until(f, &closed);
    assert_true(running->done);
    assert_int_equal(running->request.error.code, ERROR_CANCELED);
    task_free(running);
    task_free(waiting);
    store_fixture_open(f);
    assert_int_equal(store_fixture_integer(f, "SELECT COUNT(*) FROM config"), 0);
}

static void closing_before_it_is_ready(void **state)
{
    struct store_fixture *f = *state;
    struct task *task = task_new_insert(f, "a", "1");
    bool closed = false;

    proxy_cut(f->proxy, true);
    store_fixture_begin_open(f);
    task_submit(task, TIMEOUT_MS);
    store_close(f->store, 20, on_closed, &closed);
    store_fixture_run_until(f, &closed);
    f->store = NULL;
    assert_false(f->ready);
    assert_true(task->done);
    assert_int_equal(task->request.error.code, ERROR_CANCELED);
    task_free(task);
}

#define store_test(TEST)                                                                           \
    cmocka_unit_test_setup_teardown(TEST, store_fixture_set_up, store_fixture_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        store_test(waiting_request_is_canceled),
        store_test(running_request_is_canceled),
        store_test(canceled_request_does_not_run_again_with_its_batch),
        store_test(deadline_ends_a_waiting_request),
        store_test(deadline_ends_a_running_request),
        store_test(queue_has_a_limit),
        store_test(remote_clients_get_half_of_a_queue),
        store_test(closing_finishes_what_waits),
        store_test(closing_loses_patience),
        store_test(closing_before_it_is_ready),
    };

    return cmocka_run_group_tests_name("store_ends", tests, NULL, NULL);
}
