/* The reader of flows against the kernel: shared dumps, verdicts, threads, the budget, the close. */
#include "base/clock.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/forwarding_fixture.h"
#include "test/unit/traffic/plan_fixture.h"
#include "traffic/dataplane/flows/flow_batch.h"
#include "traffic/dataplane/flows/flow_reader.h"
#include "traffic/net/sockets.h"

#include <errno.h>
#include <linux/netfilter/nfnetlink.h>
#include <unistd.h>

/* Far more than one datagram of a dump holds. */
#define MANY_FLOWS 2000

#define BURN_MS UINT64_C(100)

/* A request, and what has happened to it. */
struct user {
    struct flow_reader_request request;
    uint16_t client_port; /* The flow with this port gets VERDICT. */
    enum flow_verdict verdict;
    uv_sem_t *gate; /* The first visit waits for it. */
    bool burns;     /* BEFORE takes BURN_MS of CPU time. */
    bool fails;     /* BEFORE fails. */
    atomic_uint n_visits;
    unsigned n_judged;
    unsigned n_done;
    int code;
};

static struct flow_reader *reader;
static struct flow deleted[2];
static size_t n_deleted;

static int before(void *data, struct error *error)
{
    const struct user *user = data;
    const uint64_t end_us = clock_thread_cpu_us() + BURN_MS * 1000;

    while (user->burns && clock_thread_cpu_us() < end_us) {
    }
    return user->fails ? error_set(error, ERROR_IO, "on purpose") : ERROR_NONE;
}

static enum flow_verdict visit(void *data, const struct flow *flow)
{
    struct user *user = data;
    const bool is_judged = flow->is_translated && flow->client_port == user->client_port;

    if (user->n_visits++ == 0 && user->gate != NULL) {
        uv_sem_wait(user->gate);
    }
    user->n_judged += is_judged;
    return is_judged ? user->verdict : FLOWS_KEEP;
}

static void done(void *data, const struct error *error)
{
    struct user *user = data;

    user->n_done++;
    user->code = error == NULL ? ERROR_NONE : (int)error->code;
}

static void on_deleted(void *data, const struct flow *flow, bool was_reset)
{
    (void)data;
    (void)was_reset;
    assert_in_range(n_deleted, 0, 1);
    deleted[n_deleted++] = *flow;
}

static void submit(struct user *user, uint64_t delay_ms, uint64_t limit_ms)
{
    user->request.data = user;
    user->request.failure = "A test's request has failed";
    user->request.before = before;
    user->request.visit = visit;
    user->request.done = done;
    assert_true(flow_reader_submit(reader, &user->request, delay_ms, limit_ms));
}

static void await_done(const struct user *user)
{
    while (user->request.state != FLOW_READER_IDLE) {
        fixture_step();
    }
}

/* Returns a key for CONNECTION's flow. */
static struct flow get_key(struct connection connection)
{
    struct sockaddr_in6 address = {0}; /* Both families have the port at the same place. */

    assert_int_equal(connection.error, 0);
    assert_int_equal(getsockname(connection.client, (void *)&address, &(socklen_t){sizeof address}),
                     0);
    return (struct flow){.protocol = IPPROTO_TCP,
                         .client = lan_address(FIRST_CLIENT),
                         .client_port = ntohs(address.sin6_port),
                         .address = lan_address(LISTEN_ADDRESS),
                         .port = 80};
}

static struct connection open_connection(void)
{
    return lan_connect(CLIENTS, FIRST_CLIENT, 80);
}

static int set_up(void **state)
{
    static struct target target;
    static struct service_port port = {
        .protocol = IPPROTO_TCP, .first = 80, .last = 80, .targets = &target, .n_targets = 1};
    static struct service service = {.ports = &port, .n_ports = 1};
    const int result = fixture_set_up(state);

    target = (struct target){.address = lan_address(SERVER_A),
                             .port = SERVER_PORT,
                             .weight = 1,
                             .state = TARGET_ACTIVE,
                             .check = SERVICE_NO_CHECK};
    service.address = lan_address(LISTEN_ADDRESS);
    fixture_serve(PLAN_OF(&service, .version = 1));
    fixture_await_sweep();
    reader = forwarding_get_flow_reader(fixture.forwarding);
    n_deleted = 0;
    return result;
}

/* In a second dump, a later request would miss the flow that an earlier one has deleted. */
static void due_requests_share_a_dump_and_a_deletion_wins(void **state)
{
    const struct connection ended = open_connection();
    const struct connection kept = open_connection();
    const struct flow key = get_key(ended);
    struct user deleter = {.client_port = key.client_port, .verdict = FLOWS_DELETE};
    struct user keeper = {.client_port = key.client_port, .verdict = FLOWS_LOOSEN};
    struct user failing = {.request.scope.has_all = true, .fails = true};

    (void)state;
    flows_scope_add(&deleter.request.scope, &key.address);
    flows_scope_add(&keeper.request.scope, &key.address);
    flow_reader_observe(reader, on_deleted, NULL);
    submit(&failing, 0, 0);
    submit(&deleter, 0, 0);
    submit(&keeper, 0, 0);
    await_done(&keeper);
    assert_int_equal(failing.code, ERROR_IO);
    assert_int_equal(failing.n_visits, 0);
    assert_int_equal(deleter.code, ERROR_NONE);
    assert_int_equal(deleter.n_judged, 1);
    assert_int_equal(keeper.n_judged, 1);
    assert_int_equal(n_deleted, 1);
    assert_int_equal(deleted[0].client_port, key.client_port);
    assert_int_equal(lan_receive(ended.client), ECONNRESET);
    assert_int_equal(lan_receive(ended.server), ECONNRESET);
    assert_int_equal(lan_send(kept.client, kept.server), 0);
    lan_close(ended);
    lan_close(kept);
}

static void a_silent_deletion_of_a_key_resets_nobody(void **state)
{
    const struct connection connections[] = {open_connection(), open_connection()};
    struct user users[2] = {{.verdict = FLOWS_DELETE_SILENTLY}, {.verdict = FLOWS_DELETE}};
    char byte;

    (void)state;
    flow_reader_observe(reader, on_deleted, NULL);
    for (size_t i = 0; i < 2; i++) {
        const struct flow key = get_key(connections[i]);

        users[i].request.thread = FLOW_THREAD_LOOKUPS;
        users[i].client_port = key.client_port;
        /* The second key finds no flow any more. */
        buffer_append(&users[i].request.keys, &key, sizeof key);
        buffer_append(&users[i].request.keys, &key, sizeof key);
        submit(&users[i], 0, 0);
    }
    await_done(&users[1]);
    assert_int_equal(users[0].code, ERROR_NONE);
    assert_int_equal(users[0].n_visits, 1);
    assert_int_equal(users[1].n_visits, 1);
    assert_int_equal(n_deleted, 2);
    /* A reset of the first connection would have come before this one. */
    assert_int_equal(lan_receive(connections[1].server), ECONNRESET);
    assert_int_equal(recv(connections[0].client, &byte, 1, MSG_DONTWAIT), -1);
    assert_int_equal(errno, EAGAIN);
    lan_close(connections[0]);
    lan_close(connections[1]);
}

static struct flow_operation run_operation(enum flow_action action, const struct flow *flow)
{
    struct flow_operation operation = {.flow = *flow, .action = (uint8_t)action};
    struct error error = ERROR_INIT;

    assert_int_equal(flow_batch_run(flow_reader_get_socket(reader), &operation, 1, &error),
                     ERROR_NONE);
    return operation;
}

/* Another thread deletes FLOW before this verdict applies, and its client gets another target. */
static enum flow_verdict delete_too_late(void *data, const struct flow *flow)
{
    struct flow successor = *flow;

    (void)data;
    successor.target = lan_address(SERVER_B);
    assert_int_equal(run_operation(FLOW_DELETE, flow).result, FLOW_DONE);
    assert_int_equal(run_operation(FLOW_INSERT, &successor).result, FLOW_DONE);
    return FLOWS_DELETE_SILENTLY;
}

/* The kernel often gives the successor the memory of the deleted flow, and with it the same ID. */
static void a_late_deletion_spares_a_flow_to_another_target(void **state)
{
    const struct flows_visitor visitor = {.visit = delete_too_late};
    const struct ip other_target = lan_address(SERVER_B);
    struct error error = ERROR_INIT;

    (void)state;
    for (int i = 0; i < 100; i++) {
        const struct connection connection = open_connection();
        const struct flow key = get_key(connection);
        struct flow_operation found;

        assert_int_equal(flows_look_up(&key, 1, &visitor, &error), ERROR_NONE);
        found = run_operation(FLOW_LOOK_UP, &key);
        assert_int_equal(found.result, FLOW_DONE);
        assert_int_equal(ip_compare(&found.flow.target, &other_target), 0);
        lan_close(connection);
    }
}

static void the_budget_holds_back_only_requests_that_can_wait(void **state)
{
    struct user costly = {.burns = true};
    struct user patient = {0};
    struct user prompt = {0};
    uint64_t start_ms = uv_now(&fixture.loop);

    (void)state;
    submit(&costly, 0, FLOW_READER_NO_LIMIT);
    await_done(&costly);
    assert_in_range(costly.request.cost_ms, BURN_MS, 2 * BURN_MS);
    submit(&patient, 0, FLOW_READER_NO_LIMIT);
    submit(&prompt, 0, 0);
    await_done(&prompt);
    assert_int_equal(patient.request.state, FLOW_READER_WAITING);
    await_done(&patient);
    assert_true(uv_now(&fixture.loop) - start_ms >= 10 * BURN_MS - 1);

    /* A dump of all flows serves a waiting request at no cost. */
    submit(&costly, 0, FLOW_READER_NO_LIMIT);
    await_done(&costly);
    prompt.request.scope.has_all = true;
    submit(&patient, 0, FLOW_READER_NO_LIMIT);
    submit(&prompt, 0, 0);
    await_done(&prompt);
    assert_int_equal(patient.n_done, 2);
}

static void make_many_flows(void)
{
    for (int i = 0; i < MANY_FLOWS; i++) {
        const int fd = lan_socket(NODE, SOCK_DGRAM, 0, 0, 20000 + i);

        assert_int_equal(lan_connect_socket(fd, FIRST_CLIENT, 9), 0);
        assert_int_equal(send(fd, "x", 1, 0), 1);
        close(fd);
    }
}

static void on_closed(void *data)
{
    *(bool *)data = true;
}

static void a_long_dump_delays_no_other_thread_and_ends_at_the_close(void **state)
{
    struct error error = ERROR_INIT;
    uv_sem_t gate;
    struct user slow = {.request.scope.has_all = true, .gate = &gate};
    struct user behind = {0};
    struct user urgent = {.request = {.thread = FLOW_THREAD_URGENT, .scope.has_all = true}};
    struct user lookup = {.request.thread = FLOW_THREAD_LOOKUPS};
    bool is_closed = false;

    (void)state;
    make_many_flows();
    assert_int_equal(uv_sem_init(&gate, 0), 0);
    assert_int_equal(flow_reader_open(&fixture.loop, &reader, &error), ERROR_NONE);
    submit(&slow, 0, 0);
    while (slow.n_visits == 0) {
        fixture_step();
    }
    submit(&behind, 0, 0);
    submit(&urgent, 0, 0);
    submit(&lookup, 0, 0);
    await_done(&urgent);
    await_done(&lookup);
    assert_true(urgent.n_visits >= MANY_FLOWS);
    assert_int_equal(behind.n_done, 0);

    flow_reader_close(reader, on_closed, &is_closed);
    assert_int_equal(behind.code, ERROR_CANCELED);
    assert_false(flow_reader_submit(reader, &behind.request, 0, 0));
    uv_sem_post(&gate);
    while (!is_closed) {
        fixture_step();
    }
    assert_int_equal(slow.code, ERROR_CANCELED);
    assert_in_range(slow.n_visits, 1, MANY_FLOWS / 4);
    assert_int_equal(behind.n_done, 1);
    uv_sem_destroy(&gate);
}

static bool is_taken_for_conntrackd(unsigned groups)
{
    struct mnl_socket *socket = mnl_socket_open(NETLINK_NETFILTER);
    struct error error = ERROR_INIT;
    bool is_found = false;

    assert_int_equal(mnl_socket_bind(socket, groups, MNL_SOCKET_AUTOPID), 0);
    assert_int_equal(sockets_find_flow_follower(&is_found, &error), ERROR_NONE);
    mnl_socket_close(socket);
    return is_found;
}

static void a_logger_of_flows_is_not_conntrackd(void **state)
{
    const unsigned ulogd = NF_NETLINK_CONNTRACK_NEW | NF_NETLINK_CONNTRACK_DESTROY;

    (void)state;
    assert_false(is_taken_for_conntrackd(ulogd));
    assert_true(is_taken_for_conntrackd(ulogd | NF_NETLINK_CONNTRACK_UPDATE));
}

#define IN_FAMILY(TEST, FAMILY)                                                                    \
    {                                                                                              \
#TEST " (IPv" #FAMILY ")", TEST, set_up, fixture_tear_down, &(int){FAMILY },               \
    }

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_FAMILY(due_requests_share_a_dump_and_a_deletion_wins, 4),
        IN_FAMILY(due_requests_share_a_dump_and_a_deletion_wins, 6),
        IN_FAMILY(a_silent_deletion_of_a_key_resets_nobody, 4),
        IN_FAMILY(a_silent_deletion_of_a_key_resets_nobody, 6),
        IN_FAMILY(a_late_deletion_spares_a_flow_to_another_target, 4),
        IN_FAMILY(a_late_deletion_spares_a_flow_to_another_target, 6),
        IN_FAMILY(the_budget_holds_back_only_requests_that_can_wait, 4),
        IN_FAMILY(a_long_dump_delays_no_other_thread_and_ends_at_the_close, 4),
        IN_FAMILY(a_logger_of_flows_is_not_conntrackd, 4),
    };

    if (!lan_start()) {
        return 77;
    }
    return cmocka_run_group_tests_name("flow_reader", tests, NULL, NULL);
}
