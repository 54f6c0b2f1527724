/* Questions and orders about Raft, on three real engines. */
#include "node/raft.h"

#include "base/clock.h"
#include "node/handover.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/nodes.h"
#include "test/lib/proxy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define N_NODES         3
#define LATENCY_MS      10
#define SLOW_LATENCY_MS 300
#define GUARD_MS        120000

/* A raft, and what it said. */
struct watch {
    struct raft *raft;
    uint64_t leader_id;
    unsigned n_calls;
    bool closed;
};

struct fixture {
    struct nodes nodes;
    uv_loop_t loop;
    struct watch watches[N_NODES];
};

struct task {
    struct raft_request request;
    bool done;
};

static void on_leader(uint64_t leader_id, void *data)
{
    struct watch *watch = data;

    assert_true(leader_id != watch->leader_id);
    watch->leader_id = leader_id;
    watch->n_calls++;
}

static void on_closed(void *data)
{
    struct watch *watch = data;

    assert_false(watch->closed);
    watch->closed = true;
}

static void on_done(struct raft_request *request)
{
    struct task *task = request->data;

    assert_false(task->done);
    task->done = true;
}

static void on_guard(uv_timer_t *timer)
{
    *(bool *)timer->data = true;
}

typedef bool (*condition)(const void *data);

static void run_until(struct fixture *f, condition is_met, const void *data)
{
    uv_timer_t guard;
    bool expired = false;

    assert_int_equal(uv_timer_init(&f->loop, &guard), 0);
    guard.data = &expired;
    uv_update_time(&f->loop);
    assert_int_equal(uv_timer_start(&guard, on_guard, GUARD_MS, 0), 0);
    while (!is_met(data) && !expired) {
        uv_run(&f->loop, UV_RUN_ONCE);
    }
    uv_close((uv_handle_t *)&guard, NULL);
    uv_run(&f->loop, UV_RUN_NOWAIT);
    if (expired) {
        fail_msg("waited for too long");
    }
}

static bool is_true(const void *data)
{
    return *(const bool *)data;
}

static bool has_leader(const void *data)
{
    return ((const struct watch *)data)->leader_id != 0;
}

static bool knows_term(const void *data)
{
    const struct raft *raft = ((const struct watch *)data)->raft;

    return raft_term_now(raft) != 0 && raft_term_is_current(raft);
}

static bool has_no_leader(const void *data)
{
    return !has_leader(data);
}

/* Nodes 2 and 3 have agreed on one of them. */
static bool others_lead(const void *data)
{
    const struct fixture *f = data;

    return f->watches[1].leader_id >= 2 && f->watches[2].leader_id == f->watches[1].leader_id;
}

static bool third_leads_all(const void *data)
{
    const struct fixture *f = data;

    return f->watches[0].leader_id == 3 && f->watches[1].leader_id == 3 &&
           f->watches[2].leader_id == 3;
}

static bool second_leads_itself(const void *data)
{
    const struct fixture *f = data;

    return f->watches[1].leader_id == 2;
}

/* LEADER is NULL if the engine doesn't tell who leads. */
static void open_raft_at(struct fixture *f, unsigned i, const char *engine_address,
                         struct engine_leader *leader)
{
    struct watch *watch = &f->watches[i];
    const struct raft_options options = {.loop = &f->loop,
                                         .engine_address = engine_address,
                                         .leader = leader,
                                         .own_id = i + 1,
                                         .on_leader = on_leader,
                                         .data = watch};
    struct error error = ERROR_INIT;

    *watch = (struct watch){.leader_id = 0};
    if (raft_open(&options, &watch->raft, &error) != ERROR_NONE) {
        fail_msg("%s", error.message);
    }
}

static void open_raft(struct fixture *f, unsigned i)
{
    open_raft_at(f, i, node_address(f->nodes.nodes[i].node), node_leader(f->nodes.nodes[i].node));
}

static void close_raft(struct fixture *f, unsigned i)
{
    struct watch *watch = &f->watches[i];

    raft_close(watch->raft, on_closed, watch);
    assert_false(watch->closed);
    run_until(f, is_true, &watch->closed);
    watch->raft = NULL;
}

static void submit_role(struct fixture *f, unsigned i, struct task *task,
                        enum raft_request_kind kind, uint64_t id, enum raft_role role,
                        unsigned timeout_ms)
{
    memset(task, 0, sizeof *task);
    raft_request_init(&task->request);
    task->request.data = task;
    task->request.kind = kind;
    task->request.id = id;
    task->request.role = role;
    task->request.done = on_done;
    task->request.deadline_us = clock_monotonic_us() + timeout_ms * UINT64_C(1000);
    task->request.address =
        id > 0 && id <= N_NODES ? f->nodes.nodes[id - 1].raft_address : "@nobody";
    raft_submit(f->watches[i].raft, &task->request);
    assert_false(task->done);
}

static void submit(struct fixture *f, unsigned i, struct task *task, enum raft_request_kind kind,
                   uint64_t id, unsigned timeout_ms)
{
    submit_role(f, i, task, kind, id, RAFT_VOTER, timeout_ms);
}

static void await(struct fixture *f, struct task *task, enum error_code code)
{
    run_until(f, is_true, &task->done);
    if (task->request.error.code != code) {
        fail_msg("%s: %s", error_name(task->request.error.code), task->request.error.message);
    }
    if (code != ERROR_NONE) {
        assert_null(task->request.servers);
    }
}

static void perform(struct fixture *f, unsigned i, enum raft_request_kind kind, uint64_t id,
                    enum error_code code)
{
    struct task task;

    submit(f, i, &task, kind, id, GUARD_MS);
    await(f, &task, code);
    free(task.request.servers);
}

static uint64_t ask_leader(struct fixture *f, unsigned i)
{
    struct task task;

    submit(f, i, &task, RAFT_ASK_LEADER, 0, GUARD_MS);
    await(f, &task, ERROR_NONE);
    return task.request.leader_id;
}

static void assign(struct fixture *f, unsigned i, uint64_t id, enum raft_role role,
                   enum error_code code)
{
    struct task task;

    submit_role(f, i, &task, RAFT_ASSIGN, id, role, GUARD_MS);
    await(f, &task, code);
}

/* "1V 2B 3S", as node I has it. */
static void assert_servers(struct fixture *f, unsigned i, enum raft_request_kind kind,
                           const char *expected)
{
    struct task task;
    char text[128] = "";
    size_t used = 0;

    submit(f, i, &task, kind, 0, GUARD_MS);
    await(f, &task, ERROR_NONE);
    for (size_t k = 0; k < task.request.n_servers; k++) {
        const struct raft_server *server = &task.request.servers[k];

        used += (size_t)snprintf(text + used, sizeof text - used, "%s%llu%c", k == 0 ? "" : " ",
                                 (unsigned long long)server->id, "VBS"[server->role]);
        if (server->id <= N_NODES) {
            assert_string_equal(server->address, f->nodes.nodes[server->id - 1].raft_address);
        }
    }
    assert_string_equal(text, expected);
    free(task.request.servers);
}

static int set_up(void **state)
{
    struct fixture *f = calloc(1, sizeof *f);

    assert_non_null(f);
    nodes_open(&f->nodes, LATENCY_MS);
    assert_int_equal(uv_loop_init(&f->loop), 0);
    for (unsigned i = 0; i < N_NODES; i++) {
        nodes_start(&f->nodes, i);
        open_raft(f, i);
    }
    run_until(f, has_leader, &f->watches[0]);
    assert_int_equal(f->watches[0].leader_id, 1);
    *state = f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;

    for (unsigned i = 0; i < N_NODES; i++) {
        if (f->watches[i].raft != NULL) {
            close_raft(f, i);
        }
    }
    nodes_close(&f->nodes);
    assert_int_equal(uv_loop_close(&f->loop), 0);
    free(f);
    return 0;
}

/* As set_up(), and all three vote. */
static int set_up_voters(void **state)
{
    struct fixture *f;

    set_up(state);
    f = *state;
    for (uint64_t id = 2; id <= N_NODES; id++) {
        perform(f, 0, RAFT_ADD, id, ERROR_NONE);
        assign(f, 0, id, RAFT_VOTER, ERROR_NONE);
        run_until(f, has_leader, &f->watches[id - 1]);
    }
    return 0;
}

static void members_are_added_and_get_roles(void **state)
{
    struct fixture *f = *state;

    assert_servers(f, 0, RAFT_SERVERS, "1V");
    assert_servers(f, 1, RAFT_KNOWN_SERVERS, "");
    perform(f, 0, RAFT_ADD, 2, ERROR_NONE);
    perform(f, 0, RAFT_ADD, 2, ERROR_NONE);
    assert_servers(f, 0, RAFT_SERVERS, "1V 2S");
    assign(f, 0, 2, RAFT_VOTER, ERROR_NONE);
    assign(f, 0, 2, RAFT_VOTER, ERROR_NONE);
    run_until(f, has_leader, &f->watches[1]);
    assert_int_equal(f->watches[1].leader_id, 1);
    perform(f, 0, RAFT_ADD, 3, ERROR_NONE);
    assign(f, 0, 3, RAFT_STANDBY, ERROR_NONE);
    assert_servers(f, 0, RAFT_SERVERS, "1V 2V 3B");
    /* A stand-by has the log, but isn't told who leads. */
    assert_int_equal(ask_leader(f, 2), 0);
    assign(f, 0, 3, RAFT_VOTER, ERROR_NONE);
    run_until(f, has_leader, &f->watches[2]);
    assign(f, 0, 3, RAFT_SPARE, ERROR_NONE);
    assert_servers(f, 0, RAFT_SERVERS, "1V 2V 3S");
    perform(f, 0, RAFT_REMOVE, 3, ERROR_NONE);
    perform(f, 0, RAFT_REMOVE, 3, ERROR_NONE);
    assert_servers(f, 0, RAFT_SERVERS, "1V 2V");
}

static void add_under(struct fixture *f, uint64_t id, const char *address, enum error_code code)
{
    struct task task = {.done = false};

    raft_request_init(&task.request);
    task.request.data = &task;
    task.request.kind = RAFT_ADD;
    task.request.id = id;
    task.request.address = address;
    task.request.done = on_done;
    raft_submit(f->watches[0].raft, &task.request);
    await(f, &task, code);
}

static void senseless_orders_are_refused(void **state)
{
    struct fixture *f = *state;
    char address[RAFT_ADDRESS_SIZE + 1];

    perform(f, 0, RAFT_ADD, 0, ERROR_INVALID);
    perform(f, 0, RAFT_REMOVE, 0, ERROR_INVALID);
    assign(f, 0, 7, RAFT_VOTER, ERROR_NOT_FOUND);
    perform(f, 0, RAFT_TRANSFER, 7, ERROR_NOT_FOUND);
    perform(f, 0, RAFT_TRANSFER, 1, ERROR_NONE);
    perform(f, 0, RAFT_ADD, 2, ERROR_NONE);
    perform(f, 0, RAFT_TRANSFER, 2, ERROR_INVALID);
    add_under(f, 7, "@nobody", ERROR_NONE);
    add_under(f, 8, "@nobody", ERROR_CONFLICT);
    add_under(f, 7, "@another", ERROR_CONFLICT);
    add_under(f, 8, NULL, ERROR_INVALID);
    add_under(f, 8, "", ERROR_INVALID);
    memset(address, 'a', sizeof address);
    address[RAFT_ADDRESS_SIZE] = '\0';
    add_under(f, 8, address, ERROR_INVALID);
    address[RAFT_ADDRESS_SIZE - 1] = '\0';
    add_under(f, 8, address, ERROR_NONE);
    assert_servers(f, 0, RAFT_SERVERS, "1V 2S 7S 8S");
}

static void leadership_is_transferred(void **state)
{
    struct fixture *f = *state;

    perform(f, 0, RAFT_TRANSFER, 3, ERROR_NONE);
    run_until(f, third_leads_all, f);
    for (unsigned i = 0; i < N_NODES; i++) {
        assert_int_equal(ask_leader(f, i), 3);
    }
    perform(f, 0, RAFT_SERVERS, 0, ERROR_NOT_LEADER);
    perform(f, 0, RAFT_ADD, 9, ERROR_NOT_LEADER);
    assign(f, 0, 2, RAFT_SPARE, ERROR_NOT_LEADER);
    perform(f, 0, RAFT_REMOVE, 2, ERROR_NOT_LEADER);
    perform(f, 0, RAFT_TRANSFER, 2, ERROR_NOT_LEADER);
    assert_servers(f, 0, RAFT_KNOWN_SERVERS, "1V 2V 3V");
    assert_servers(f, 2, RAFT_SERVERS, "1V 2V 3V");
}

static void leader_that_stops_is_followed(void **state)
{
    struct fixture *f = *state;
    struct task task;

    nodes_halt(&f->nodes, 0);
    /* Its own raft finds nobody any more. */
    run_until(f, has_no_leader, &f->watches[0]);
    submit(f, 0, &task, RAFT_ASK_LEADER, 0, GUARD_MS);
    await(f, &task, ERROR_IO);
    perform(f, 0, RAFT_ADD, 9, ERROR_IO);
    run_until(f, others_lead, f);
    /* It comes back, under another address in this process, and follows. */
    close_raft(f, 0);
    nodes_stop(&f->nodes, 0);
    nodes_start(&f->nodes, 0);
    open_raft(f, 0);
    run_until(f, has_leader, &f->watches[0]);
    assert_int_equal(f->watches[0].leader_id, ask_leader(f, 1));
}

/* The others would wait for 4.5 s and more before they elected another. */
static void leader_hands_over_when_it_stops(void **state)
{
    struct fixture f;
    uint64_t start_us;

    (void)state;
    nodes_open(&f.nodes, SLOW_LATENCY_MS);
    assert_int_equal(uv_loop_init(&f.loop), 0);
    for (unsigned i = 0; i < N_NODES; i++) {
        nodes_start(&f.nodes, i);
        open_raft(&f, i);
    }
    run_until(&f, has_leader, &f.watches[0]);
    for (uint64_t id = 2; id <= N_NODES; id++) {
        perform(&f, 0, RAFT_ADD, id, ERROR_NONE);
        assign(&f, 0, id, RAFT_VOTER, ERROR_NONE);
        run_until(&f, has_leader, &f.watches[id - 1]);
    }
    start_us = clock_monotonic_us();
    nodes_halt(&f.nodes, 0);
    run_until(&f, others_lead, &f);
    assert_true(clock_monotonic_us() - start_us < 15 * SLOW_LATENCY_MS * UINT64_C(1000));
    for (unsigned i = 0; i < N_NODES; i++) {
        close_raft(&f, i);
    }
    /* A leader that stops waits an election timeout for each voter that has stopped before it. */
    for (unsigned i = 1; i < N_NODES; i++) {
        node_set_latency(f.nodes.nodes[i].node, LATENCY_MS);
    }
    nodes_close(&f.nodes);
    assert_int_equal(uv_loop_close(&f.loop), 0);
}

static void handover_needs_somebody(void **state)
{
    struct fixture *f = *state;
    struct error error = ERROR_INIT;
    uint64_t deadline_us = clock_monotonic_us() + GUARD_MS * UINT64_C(1000);

    assert_int_equal(handover(node_address(f->nodes.nodes[0].node), 1, deadline_us, &error),
                     ERROR_UNAVAILABLE);
    error_clear(&error);
    assert_int_equal(handover(node_address(f->nodes.nodes[1].node), 2, deadline_us, &error),
                     ERROR_NONE);
    assert_int_equal(handover("@nobody", 1, deadline_us, &error), ERROR_IO);
}

/* Nobody answers at its address, so the engine tries in vain to bring it up to date, for longer
 * than a test can wait. */
static void unreachable_member_gets_no_vote(void **state)
{
    struct fixture *f = *state;
    struct task assignment;
    struct task waiting;

    perform(f, 0, RAFT_ADD, 9, ERROR_NONE);
    submit(f, 0, &assignment, RAFT_ASSIGN, 9, 200);
    /* Behind the first one, and out of patience before it. */
    submit_role(f, 0, &waiting, RAFT_ASSIGN, 3, RAFT_SPARE, 50);
    await(f, &waiting, ERROR_TIMEOUT);
    assert_false(assignment.done);
    assert_int_equal(ask_leader(f, 0), 1);
    await(f, &assignment, ERROR_TIMEOUT);
    /* The engine is still at it. */
    assign(f, 0, 3, RAFT_SPARE, ERROR_BUSY);
    perform(f, 0, RAFT_REMOVE, 9, ERROR_BUSY);
    perform(f, 0, RAFT_REMOVE, 8, ERROR_BUSY); /* Gone, and perhaps not committed yet. */
    perform(f, 0, RAFT_ADD, 3, ERROR_BUSY);
    assert_servers(f, 0, RAFT_SERVERS, "1V 2V 3V 9S");
    /* Another leader begins anew. */
    perform(f, 0, RAFT_TRANSFER, 2, ERROR_NONE);
    run_until(f, second_leads_itself, f);
    do { /* It is busy until an entry of its term is committed. */
        submit(f, 1, &waiting, RAFT_REMOVE, 9, 60000);
        run_until(f, is_true, &waiting.done);
    } while (waiting.request.error.code == ERROR_BUSY);
    await(f, &waiting, ERROR_NONE);
    assert_servers(f, 1, RAFT_SERVERS, "1V 2V 3V");
}

static void voter_that_is_gone_does_not_take_over(void **state)
{
    struct fixture *f = *state;

    close_raft(f, 2);
    nodes_stop(&f->nodes, 2);
    perform(f, 0, RAFT_TRANSFER, 3, ERROR_UNAVAILABLE);
    assert_int_equal(ask_leader(f, 0), 1);
    perform(f, 0, RAFT_TRANSFER, 2, ERROR_NONE);
}

static void closing_ends_what_is_outstanding(void **state)
{
    struct fixture *f = *state;
    struct task orders[4];
    struct task questions[4];
    struct task late;

    perform(f, 0, RAFT_ADD, 9, ERROR_NONE);
    for (int i = 0; i < 4; i++) {
        submit(f, 0, &orders[i], RAFT_ASSIGN, 9, GUARD_MS);
        submit(f, 0, &questions[i], i % 2 == 0 ? RAFT_SERVERS : RAFT_ASK_LEADER, 0, GUARD_MS);
    }
    assert_int_equal(ask_leader(f, 0), 1); /* So that the first order runs, or nearly so. */
    raft_close(f->watches[0].raft, on_closed, &f->watches[0]);
    submit(f, 0, &late, RAFT_ASK_LEADER, 0, GUARD_MS);
    run_until(f, is_true, &f->watches[0].closed);
    f->watches[0].raft = NULL;
    assert_true(late.done);
    assert_int_equal(late.request.error.code, ERROR_CANCELED);
    for (int i = 0; i < 4; i++) {
        assert_true(orders[i].done && questions[i].done);
        assert_int_equal(orders[i].request.error.code, ERROR_CANCELED);
        free(questions[i].request.servers);
    }
    /* The engine has the order still, and nobody to answer: it must get over it. */
    nodes_stop(&f->nodes, 0);
}

/* The thread may take the first order between the last two, and so make room for the last one. */
static bool one_of_two_is_done(const void *data)
{
    const struct task *tasks = data;

    return tasks[0].done || tasks[1].done;
}

static void too_many_orders_are_refused(void **state)
{
    struct fixture *f = *state;
    struct task *tasks = calloc(RAFT_REQUESTS_MAX + 2, sizeof *tasks);
    unsigned n_refused = 0;

    assert_non_null(tasks);
    perform(f, 0, RAFT_ADD, 9, ERROR_NONE);
    for (unsigned i = 0; i < RAFT_REQUESTS_MAX + 2; i++) {
        submit(f, 0, &tasks[i], RAFT_ASSIGN, 9, GUARD_MS);
    }
    uv_run(&f->loop, UV_RUN_NOWAIT);
    run_until(f, one_of_two_is_done, &tasks[RAFT_REQUESTS_MAX]);
    close_raft(f, 0);
    for (unsigned i = 0; i < RAFT_REQUESTS_MAX + 2; i++) {
        assert_true(tasks[i].done);
        n_refused += tasks[i].request.error.code == ERROR_UNAVAILABLE;
    }
    /* The first may have been taken by the thread before the last came, or not. */
    assert_true(n_refused == 1 || n_refused == 2);
    free(tasks);
}

/* They wait behind one for a server that nobody reaches. */
static void orders_whose_time_is_up_make_room(void **state)
{
    struct fixture *f = *state;
    struct task *tasks = calloc(RAFT_REQUESTS_MAX, sizeof *tasks);
    struct task first;

    assert_non_null(tasks);
    perform(f, 0, RAFT_ADD, 9, ERROR_NONE);
    submit(f, 0, &first, RAFT_ASSIGN, 9, GUARD_MS);
    for (unsigned round = 0; round < 2; round++) {
        for (unsigned i = 0; i < RAFT_REQUESTS_MAX - 1; i++) {
            submit(f, 0, &tasks[i], RAFT_ASSIGN, 9, 20);
        }
        for (unsigned i = 0; i < RAFT_REQUESTS_MAX - 1; i++) {
            run_until(f, is_true, &tasks[i].done);
            assert_int_equal(tasks[i].request.error.code, ERROR_TIMEOUT);
        }
    }
    close_raft(f, 0);
    assert_true(first.done);
    free(tasks);
}

static void broken_connections_are_made_anew(void **state)
{
    struct fixture *f = *state;
    struct proxy *proxy = proxy_start(node_address(f->nodes.nodes[0].node));

    close_raft(f, 0);
    open_raft_at(f, 0, proxy_address(proxy), NULL);
    run_until(f, has_leader, &f->watches[0]);
    perform(f, 0, RAFT_ADD, 9, ERROR_NONE);
    /* Whoever asks or orders next doesn't notice. */
    proxy_cut(proxy, false);
    assert_int_equal(ask_leader(f, 0), 1);
    perform(f, 0, RAFT_REMOVE, 9, ERROR_NONE);
    proxy_cut(proxy, true);
    run_until(f, has_no_leader, &f->watches[0]);
    perform(f, 0, RAFT_ASK_LEADER, 0, ERROR_IO);
    perform(f, 0, RAFT_ADD, 9, ERROR_IO);
    proxy_cut(proxy, false);
    run_until(f, has_leader, &f->watches[0]);
    perform(f, 0, RAFT_ADD, 9, ERROR_NONE);
    close_raft(f, 0);
    proxy_stop(proxy);
}

static void questions_that_wait_share_an_answer(void **state)
{
    struct fixture *f = *state;
    struct task tasks[100];
    unsigned n_calls;

    for (unsigned i = 0; i < 100; i++) {
        submit(f, 0, &tasks[i], i % 3 == 0 ? RAFT_SERVERS : RAFT_ASK_LEADER, 0, GUARD_MS);
    }
    for (unsigned i = 0; i < 100; i++) {
        await(f, &tasks[i], ERROR_NONE);
        assert_int_equal(tasks[i].request.leader_id, 1);
        assert_int_equal(tasks[i].request.n_servers, i % 3 == 0 ? 1 : 0);
        free(tasks[i].request.servers);
    }
    /* The first leader is reported anew if its term becomes known only after it. */
    run_until(f, knows_term, &f->watches[0]);
    n_calls = f->watches[0].n_calls;
    raft_suspect(f->watches[0].raft);
    assert_int_equal(ask_leader(f, 0), 1);
    assert_int_equal(f->watches[0].n_calls, n_calls);
}

/* Its disk was replaced. What starts there has the id 1 again and must not be taken for the
 * old one, whose vote it doesn't know. */
static void first_node_that_was_wiped_is_a_stranger(void **state)
{
    struct fixture *f = *state;
    char old_address[RAFT_ADDRESS_SIZE];
    unsigned i;
    int fd;

    memcpy(old_address, f->nodes.nodes[0].raft_address, sizeof old_address);
    close_raft(f, 0);
    nodes_stop(&f->nodes, 0);
    nodes_wipe(&f->nodes, 0);
    nodes_start(&f->nodes, 0);
    assert_string_not_equal(f->nodes.nodes[0].raft_address, old_address);
    assert_int_not_equal(nodes_connect(&f->nodes, old_address, &fd), 0);
    open_raft(f, 0);
    run_until(f, has_leader, &f->watches[0]);
    assert_int_equal(f->watches[0].leader_id, 1);
    assert_servers(f, 0, RAFT_SERVERS, "1V");
    run_until(f, others_lead, f);
    /* The others go on, and have it under the old address. */
    pthread_mutex_lock(&f->nodes.mutex);
    memcpy(f->nodes.nodes[0].raft_address, old_address, sizeof old_address);
    pthread_mutex_unlock(&f->nodes.mutex);
    i = (unsigned)f->watches[1].leader_id - 1;
    assert_servers(f, i, RAFT_SERVERS, "1V 2V 3V");
    perform(f, i, RAFT_REMOVE, 1, ERROR_NONE);
}

#define raft_test(TEST)   cmocka_unit_test_setup_teardown(TEST, set_up, tear_down)
#define voters_test(TEST) cmocka_unit_test_setup_teardown(TEST, set_up_voters, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        raft_test(members_are_added_and_get_roles),
        raft_test(senseless_orders_are_refused),
        voters_test(leadership_is_transferred),
        voters_test(leader_that_stops_is_followed),
        cmocka_unit_test(leader_hands_over_when_it_stops),
        raft_test(handover_needs_somebody),
        voters_test(unreachable_member_gets_no_vote),
        voters_test(voter_that_is_gone_does_not_take_over),
        raft_test(closing_ends_what_is_outstanding),
        raft_test(too_many_orders_are_refused),
        raft_test(orders_whose_time_is_up_make_room),
        raft_test(broken_connections_are_made_anew),
        raft_test(questions_that_wait_share_an_answer),
        voters_test(first_node_that_was_wiped_is_a_stranger),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
