/* The side of raft.h that runs on the loop. Its two threads are stand-ins: one counts how often it
 * is told to ask, the other leaves all orders undone. */
#include "base/clock.h"
#include "engine/control.h"
#include "node/raft_internal.h"
#include "test/lib/cmocka_all.h"

#include <sys/eventfd.h>
#include <unistd.h>

#define GUARD_MS 120000

static atomic_uint n_asked;

void *raft_asker_main(void *arg)
{
    struct raft_worker *worker = arg;
    struct raft *raft = worker->raft;

    pthread_mutex_lock(&raft->mutex);
    while (!atomic_load(&raft->stopping)) {
        if (raft->ask_now) {
            raft->ask_now = false;
            atomic_fetch_add(&n_asked, 1);
            uv_async_send(&raft->async); /* Lets the test look. */
        }
        raft_worker_wait_locked(worker, CLOCK_NEVER_US);
    }
    pthread_mutex_unlock(&raft->mutex);
    raft_worker_end(worker);
    return NULL;
}

void *raft_changer_main(void *arg)
{
    struct raft_worker *worker = arg;
    struct raft *raft = worker->raft;

    pthread_mutex_lock(&raft->mutex);
    while (!atomic_load(&raft->stopping)) {
        raft_worker_wait_locked(worker, CLOCK_NEVER_US);
    }
    pthread_mutex_unlock(&raft->mutex);
    raft_worker_end(worker);
    return NULL;
}

int raft_conn_open(const char *address, const struct db_context *context,
                   struct raft_conn **ret_conn, struct error *error)
{
    (void)address;
    (void)context;
    (void)ret_conn;
    return error_set(error, ERROR_IO, "There is no engine");
}

void raft_conn_close(struct raft_conn *conn)
{
    assert_null(conn);
}

bool raft_conn_broken(const struct raft_conn *conn)
{
    (void)conn;
    return true;
}

void raft_conn_wake(struct raft_conn *conn)
{
    (void)conn;
}

struct fixture {
    uv_loop_t loop;
    struct raft *raft;
    struct engine_leader leader;
    uv_timer_t guard;
    bool closed;
    char leaders[8]; /* Those that were reported, a digit each. */
    size_t n_leaders;
};

static void on_leader(uint64_t leader_id, void *data)
{
    struct fixture *f = data;

    assert_true(f->n_leaders < sizeof f->leaders - 1);
    f->leaders[f->n_leaders++] = (char)('0' + leader_id);
}

static void on_closed(void *data)
{
    *(bool *)data = true;
}

static void on_guard(uv_timer_t *guard)
{
    (void)guard;
    fail_msg("waited for too long");
}

static int set_up(void **state)
{
    static struct fixture f;
    struct raft_options options = {.engine_address = "@engine", .own_id = 1};
    struct error error;

    f = (struct fixture){.leader = {.changed_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
                                    .id = ENGINE_LEADER_UNKNOWN}};
    atomic_store(&n_asked, 0);
    assert_true(f.leader.changed_fd >= 0);
    assert_int_equal(uv_loop_init(&f.loop), 0);
    uv_timer_init(&f.loop, &f.guard);
    uv_timer_start(&f.guard, on_guard, GUARD_MS, 0);
    options.loop = &f.loop;
    options.leader = &f.leader;
    options.on_leader = on_leader;
    options.data = &f;
    assert_int_equal(raft_open(&options, &f.raft, &error), ERROR_NONE);
    *state = &f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;

    uv_close((uv_handle_t *)&f->guard, NULL);
    raft_close(f->raft, on_closed, &f->closed);
    uv_run(&f->loop, UV_RUN_DEFAULT);
    assert_true(f->closed);
    assert_int_equal(uv_loop_close(&f->loop), 0);
    close(f->leader.changed_fd);
    return 0;
}

static void await_asked(struct fixture *f, unsigned n)
{
    while (atomic_load(&n_asked) < n) {
        uv_run(&f->loop, UV_RUN_ONCE);
    }
    assert_int_equal(atomic_load(&n_asked), n);
}

/* The engine reports a change, or somebody got no answer from the leader. */
static void the_leader_is_asked_for_at_once(void **state)
{
    struct fixture *f = *state;
    eventfd_t n;

    assert_int_equal(eventfd_write(f->leader.changed_fd, 1), 0);
    await_asked(f, 1);
    assert_int_equal(eventfd_read(f->leader.changed_fd, &n),
                     -1); /* Else the loop would never rest. */
    f->raft->alert_until_us = 0;
    raft_suspect(f->raft);
    await_asked(f, 2);
    assert_true(f->raft->alert_until_us > RAFT_ALERT_FOR_MS * UINT64_C(1000));
}

static void on_done(struct raft_request *request)
{
    *(bool *)request->data = true;
}

/* A question for the leader needs no thread if the engine has named it. */
static void the_loop_knows_the_leader(void **state)
{
    static const uint64_t leaders[] = {0, 3};
    struct fixture *f = *state;
    struct raft_request request;
    bool done = false;

    for (size_t i = 0; i < 2; i++) {
        atomic_store(&f->leader.id, leaders[i]);
        raft_request_init(&request);
        request.kind = RAFT_ASK_LEADER;
        request.done = on_done;
        request.data = &done;
        done = false;
        raft_submit(f->raft, &request);
        assert_false(done);
        while (!done) {
            uv_run(&f->loop, UV_RUN_ONCE);
        }
        assert_int_equal(request.error.code, ERROR_NONE);
        assert_int_equal(request.leader_id, leaders[i]);
    }
    /* Another question needs the engine. */
    raft_request_init(&request);
    request.kind = RAFT_SERVERS;
    request.done = on_done;
    request.data = &done;
    request.deadline_us = clock_monotonic_us() + 1000;
    done = false;
    raft_submit(f->raft, &request);
    while (!done) {
        uv_run(&f->loop, UV_RUN_ONCE);
    }
    assert_int_equal(request.error.code, ERROR_TIMEOUT);
}

/* Whatever their order. */
static void each_order_ends_at_its_own_deadline(void **state)
{
    static const unsigned timeouts_ms[] = {40, 10 * GUARD_MS, 20};
    struct fixture *f = *state;
    struct raft_request requests[3];
    bool done[3] = {false};

    for (size_t i = 0; i < 3; i++) {
        raft_request_init(&requests[i]);
        requests[i].kind = RAFT_REMOVE;
        requests[i].id = 7;
        requests[i].done = on_done;
        requests[i].data = &done[i];
        requests[i].deadline_us = clock_monotonic_us() + timeouts_ms[i] * UINT64_C(1000);
        raft_submit(f->raft, &requests[i]);
    }
    while (!done[0] || !done[2]) {
        uv_run(&f->loop, UV_RUN_ONCE);
    }
    assert_int_equal(requests[0].error.code, ERROR_TIMEOUT);
    assert_int_equal(requests[2].error.code, ERROR_TIMEOUT);
    assert_false(done[1]);
    tear_down(state);
    assert_true(done[1]);
    assert_int_equal(requests[1].error.code, ERROR_CANCELED);
    set_up(state);
}

static void a_hanging_engine_names_no_leader(void **state)
{
    struct fixture *f = *state;
    uint64_t leader_id;

    atomic_store(&f->leader.id, 3);
    assert_true(raft_leader_now(f->raft, &leader_id));
    atomic_store(&f->raft->engine_hangs, true);
    assert_false(raft_leader_now(f->raft, &leader_id));
}

static void a_new_term_interrupts_the_own_leadership(void **state)
{
    struct fixture *f = *state;

    for (uint64_t term = 2; term <= 4; term += 2) {
        atomic_store(&f->leader.term, term);
        assert_false(raft_term_is_current(f->raft));
        pthread_mutex_lock(&f->raft->mutex);
        f->raft->leader_id = 1;
        f->raft->term = term;
        pthread_mutex_unlock(&f->raft->mutex);
        uv_async_send(&f->raft->async);
        uv_run(&f->loop, UV_RUN_ONCE);
        assert_true(raft_term_is_current(f->raft));
    }
    assert_string_equal(f->leaders, "101");
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_leader_is_asked_for_at_once),     TEST(the_loop_knows_the_leader),
        TEST(a_hanging_engine_names_no_leader),    TEST(a_new_term_interrupts_the_own_leadership),
        TEST(each_order_ends_at_its_own_deadline),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
