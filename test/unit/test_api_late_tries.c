/* A relayed try that arrives after its repetition was answered must change nothing. Member 2 relays,
 * and its first try is delayed on the way to member 1. */
#include "test/lib/api_cluster.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/fake_cluster.h"

#define P1       "/1.0/projects/p1"
#define COUNT_P1 "SELECT COUNT(*) FROM projects WHERE name = 'p1'"

static const char create_p1[] = "{\"name\":\"p1\"}";
static const char first[] = "{\"description\":\"first\"}";
static const char second[] = "{\"description\":\"second\"}";

/* Why the first try is repeated. */
enum loss {
    LOSS_ELECTION,   /* Member 3 leads for a while, and then member 1 again. */
    LOSS_CONNECTION, /* The connection breaks, and member 1 goes on leading. */
    N_LOSSES,
};

/* Returns once all earlier writes of member 1 have ended, and member 2 has a valid ticket. */
static void settle(struct api_cluster *cluster)
{
    api_cluster_call(cluster, 2, "DELETE", "/1.0/projects/none", NULL, 404);
}

/* Sends a request whose first try is delayed, and whose repetition gets STATUS. */
static void repeat(struct api_cluster *cluster, enum loss loss, const char *method,
                   const char *target, const char *body, unsigned status)
{
    struct member *leader = &cluster->members[1];
    struct client_call call;

    settle(cluster);
    leader->delays_next = true;
    client_call_init(&call, cluster, 2, method, target, body);
    client_call_submit(&call);
    while (leader->delayed == NULL) {
        api_cluster_turn(cluster);
    }
    if (loss == LOSS_ELECTION) {
        api_cluster_lead(cluster, 3);
    } else {
        member_cut(leader);
    }
    client_call_await(&call);
    assert_int_equal(call.request.status, status);
    client_call_close(&call);
    if (loss == LOSS_ELECTION) {
        api_cluster_lead(cluster, 1);
    }
}

static void deliver(struct api_cluster *cluster)
{
    member_deliver(&cluster->members[1]);
    settle(cluster);
}

static void assert_second(struct api_cluster *cluster)
{
    assert_int_equal(api_cluster_integer(cluster, COUNT_P1 " AND description = 'second'"), 1);
}

static void applied_write_is_not_applied_again(void **state)
{
    struct api_cluster *cluster = *state;

    api_cluster_call(cluster, 1, "POST", "/1.0/projects", create_p1, 201);
    for (enum loss loss = 0; loss < N_LOSSES; loss++) {
        repeat(cluster, loss, "PUT", P1, first, 200);
        api_cluster_call(cluster, 1, "PUT", P1, second, 200);
        deliver(cluster);
        assert_second(cluster);
    }
}

static void write_whose_id_is_gone_is_not_applied_again(void **state)
{
    struct api_cluster *cluster = *state;

    api_cluster_call(cluster, 1, "POST", "/1.0/projects", create_p1, 201);
    for (enum loss loss = 0; loss < N_LOSSES; loss++) {
        repeat(cluster, loss, "PUT", P1, first, 200);
        api_cluster_execute(cluster, "DELETE FROM store_requests");
        api_cluster_call(cluster, 1, "PUT", P1, second, 200);
        deliver(cluster);
        assert_second(cluster);
    }
}

static void refused_write_is_not_applied_later(void **state)
{
    struct api_cluster *cluster = *state;

    for (enum loss loss = 0; loss < N_LOSSES; loss++) {
        repeat(cluster, loss, "DELETE", P1, NULL, 404);
        api_cluster_call(cluster, 1, "POST", "/1.0/projects", create_p1, 201);
        deliver(cluster);
        api_cluster_call(cluster, 1, "DELETE", P1, NULL, 200);
    }
}

/* It would remove a member that has joined under the same name meanwhile. */
static void member_is_not_removed_again(void **state)
{
    struct api_cluster *cluster = *state;
    static struct cluster members;

    fake_cluster_open(&members, &cluster->loop, CLUSTER_SIZE);
    for (size_t id = 1; id <= CLUSTER_SIZE; id++) {
        cluster->members[id].api.cluster = &members;
    }
    repeat(cluster, LOSS_ELECTION, "DELETE", "/1.0/cluster/members/n3", NULL, 200);
    member_deliver(&cluster->members[1]);
    assert_int_equal(cluster->members[1].leadership.n_waiters, 0); /* Its first step. */
    for (size_t id = 1; id <= CLUSTER_SIZE; id++) {
        cluster->members[id].api.cluster = NULL;
    }
    fake_cluster_close(&members);
}

static void init_try_without_ticket(struct client_call *call, struct api_cluster *cluster,
                                    bool is_first)
{
    member_call_init(call, cluster, 2, 1, "PUT", P1, first);
    client_call_header(call, "Lbstate-Request-Id", "a-1");
    if (is_first) {
        client_call_header(call, "Lbstate-Request-Fresh", "1");
    }
}

static void fresh_try_is_looked_up(void **state)
{
    struct api_cluster *cluster = *state;
    struct client_call call;

    api_cluster_call(cluster, 1, "POST", "/1.0/projects", create_p1, 201);
    init_try_without_ticket(&call, cluster, false);
    client_call_perform(&call, 200);
    client_call_close(&call);
    api_cluster_call(cluster, 1, "PUT", P1, second, 200);
    init_try_without_ticket(&call, cluster, true);
    client_call_perform(&call, 200);
    assert_string_equal(client_call_answer_header(&call, "Lbstate-Revision"), "2");
    client_call_close(&call);
    assert_second(cluster);
}

static void repeatable_write_is_not_sent_as_fresh(void **state)
{
    struct api_cluster *cluster = *state;

    repeat(cluster, LOSS_ELECTION, "POST", "/1.0/projects", create_p1, 201);
    assert_null(http_header_get(cluster->members[1].delayed, "Lbstate-Request-Fresh"));
    deliver(cluster);
}

/* The engine loses the lead and wins it again, while the executor stalls and the loop isn't told. */
static void try_that_waits_through_an_election_is_refused(void **state)
{
    struct api_cluster *cluster = *state;
    struct member *leader = &cluster->members[1];
    struct client_call stalled;
    struct client_call call;

    api_cluster_call(cluster, 1, "POST", "/1.0/projects", create_p1, 201);
    proxy_set_fault(leader->proxy, PROXY_HOLD, STORE_COMMIT, 0);
    client_call_init(&stalled, cluster, 1, "PUT", P1, second);
    client_call_submit(&stalled);
    while (!proxy_fault_happened(leader->proxy)) {
        uv_run(&cluster->loop, UV_RUN_NOWAIT);
    }
    init_try_without_ticket(&call, cluster, true);
    client_call_submit(&call);
    api_cluster_await_writes(cluster, 1, 1);
    leader->leadership.term += 2;
    proxy_cut(leader->proxy, false);
    client_call_await(&stalled);
    client_call_await(&call);
    assert_int_equal(stalled.request.status, 200);
    assert_int_equal(call.request.status, 421);
    assert_string_equal(client_call_answer_header(&call, "Lbstate-Outcome"), "");
    client_call_close(&stalled);
    client_call_close(&call);
    assert_second(cluster);
}

static void new_ticket_casts_no_suspicion_on_the_leader(void **state)
{
    struct api_cluster *cluster = *state;

    settle(cluster);
    cluster->members[1].leadership.term++;
    api_cluster_call(cluster, 2, "POST", "/1.0/projects", create_p1, 201);
    assert_int_equal(cluster->members[2].leadership.n_suspects, 0);
}

#define late_test(TEST)                                                                            \
    cmocka_unit_test_setup_teardown(TEST, api_cluster_set_up, api_cluster_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        late_test(applied_write_is_not_applied_again),
        late_test(write_whose_id_is_gone_is_not_applied_again),
        late_test(refused_write_is_not_applied_later),
        late_test(member_is_not_removed_again),
        late_test(fresh_try_is_looked_up),
        late_test(repeatable_write_is_not_sent_as_fresh),
        late_test(try_that_waits_through_an_election_is_refused),
        late_test(new_ticket_casts_no_suspicion_on_the_leader),
    };

    return cmocka_run_group_tests_name("api_late_tries", tests, NULL, NULL);
}
