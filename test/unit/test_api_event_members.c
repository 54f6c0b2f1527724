/* Subscribers of /1.0/events on each member: real API servers, stores and WebSockets on one engine.
 * The test says who leads. test/upgrade covers a schema without the log. */
#include "api/requestor.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/event_fixture.h"

#include <stdio.h>
#include <string.h>

#define CUT_OFF "Events may be missing: no member leads, or this one is cut off"

/* -- What is sent ---------------------------------------------------------- */

static void each_change_is_told_on_each_member(void **state)
{
    struct event_fixture *f = *state;

    listen_on_all(f);
    create_project(f, 1, "p1");
    create_project(f, 2, "p2");
    create_project(f, 3, "p3");
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        await_heard(f, id, 3);
        expect_event(f, id, 0, "/1.0/projects/p1", own_user(), "n1");
        expect_event(f, id, 1, "/1.0/projects/p2", own_user(), "n2");
        expect_event(f, id, 2, "/1.0/projects/p3", own_user(), "n3");
        assert_string_equal(f->ears[id].heard[2], f->ears[1].heard[2]);
        assert_int_equal(published(f, id), id == 1 ? 1 + 3 : 0);
    }
}

/* The operation is published when the request is answered. */
static void leader_sends_the_event_before_it_answers(void **state)
{
    struct event_fixture *f = *state;

    create_project(f, 1, "p1");
    listen_for(f, 1, "all-projects=true", 101);
    api_cluster_call(f->cluster, 1, "POST", "/1.0/projects/p1", "{\"name\":\"p2\"}", 202);
    await_heard(f, 1, 2);
    expect_event(f, 1, 0, "/1.0/projects/p2", own_user(), "n1");
    assert_non_null(strstr(f->ears[1].heard[1], "{\"type\":\"operation\""));
}

static void each_member_serves_the_events_of_one_project(void **state)
{
    struct event_fixture *f = *state;

    create_project(f, 1, "p1");
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        listen_for(f, id, "project=p2", 404);
        listen_for(f, id, "project=p1", 101);
    }
    create_project(f, 1, "xp1");
    api_cluster_call(f->cluster, 1, "PATCH", "/1.0/projects/p1", "{\"description\":\"d\"}", 200);
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        await_heard(f, id, 1);
        expect_event(f, id, 0, "/1.0/projects/p1", own_user(), "n1");
    }
}

/* The header of another member is believed, and nobody else's. */
static void requestor_is_whom_the_member_names(void **state)
{
    static const struct {
        uint64_t from; /* 0: a local client. */
        const char *header;
        const char *user; /* NULL: who runs the test. */
    } cases[] = {
        {2, "unix 4000000000 alice", "alice"},
        {2, "unix 4000000000 DOM\\a b", "DOM\\a b"},
        {2, "unix 4000000000", "n2"},
        {2, "unix 4294967296 alice", "n2"},
        {2, "unix -1 alice", "n2"},
        {2, "unix 1 ", "n2"},
        {2, "unix alice", "n2"},
        {2, "other 1 alice", "n2"},
        {2, "", "n2"},
        {0, "unix 4000000000 alice", NULL},
    };
    struct event_fixture *f = *state;

    listen_on(f, 1);
    for (unsigned i = 0; i < sizeof cases / sizeof *cases; i++) {
        const char *user = cases[i].user == NULL ? own_user() : cases[i].user;
        struct client_call call;
        char body[64];
        char path[64];

        snprintf(body, sizeof body, "{\"name\":\"p%u\"}", i);
        snprintf(path, sizeof path, "/1.0/projects/p%u", i);
        member_call_init(&call, f->cluster, cases[i].from, 1, "POST", "/1.0/projects", body);
        client_call_header(&call, "Lbstate-Requestor", cases[i].header);
        client_call_perform(&call, 201);
        client_call_close(&call);
        await_heard(f, 1, i + 1);
        expect_event(f, 1, i, path, user, cases[i].from == 0 ? "n1" : "n2");
    }
}

/* A node that is about to join is no member yet. */
static void requestor_of_a_token_is_not_believed(void **state)
{
    static const struct http_header header = {"Lbstate-Requestor", "unix 1 alice"};
    struct http_request request = {
        .peer = {.kind = HTTP_PEER_TOKEN, .name = "n4", .address = "192.0.2.4"},
        .headers = &header,
        .n_headers = 1};
    struct requestor requestor;

    (void)state;
    requestor_get(&request, &requestor);
    assert_string_equal(requestor.username, "n4");
    assert_string_equal(requestor.protocol, "cluster");
    assert_string_equal(requestor.address, "192.0.2.4");
    assert_int_equal(requestor.uid, -1);
    request.peer.kind = HTTP_PEER_MEMBER;
    requestor_get(&request, &requestor);
    assert_string_equal(requestor.username, "alice");
    assert_int_equal(requestor.uid, 1);
}

/* The leader doesn't rely on the member's check, and takes no damaged header for the member's own. */
static void relayed_client_of_https_has_only_its_rights(void **state)
{
    static const char *const headers[] = {
        "tls 0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef 192.0.2.9",
        "tls  192.0.2.9",
        "tls 0123",
        "tls",
    };
    struct event_fixture *f = *state;

    for (size_t i = 0; i < 2 * sizeof headers / sizeof headers[0]; i++) {
        struct client_call call;

        member_call_init(&call, f->cluster, 2, 1, i % 2 == 0 ? "GET" : "POST", "/1.0/projects",
                         i % 2 == 0 ? NULL : "{\"name\":\"p1\"}");
        client_call_header(&call, "Lbstate-Requestor", headers[i / 2]);
        client_call_perform(&call, 403);
        client_call_close(&call);
    }
}

/* A client that sends its write once more is answered once more. */
static void repeated_write_is_told_once(void **state)
{
    struct event_fixture *f = *state;

    listen_on(f, 1);
    listen_on(f, 3);
    for (int i = 0; i < 3; i++) {
        struct client_call call;

        api_cluster_lead(f->cluster, i == 2 ? 2 : 1);
        client_call_init(&call, f->cluster, 3, "POST", "/1.0/projects", "{\"name\":\"p1\"}");
        client_call_header(&call, "Idempotency-Key", "key-1");
        client_call_perform(&call, 201);
        client_call_close(&call);
    }
    create_project(f, 3, "p2");
    assert_int_equal(published(f, 1) + published(f, 2), 1 + 2);
    for (uint64_t id = 1; id <= 3; id += 2) {
        await_heard(f, id, 2);
        expect_event(f, id, 0, "/1.0/projects/p1", own_user(), "n3");
        expect_event(f, id, 1, "/1.0/projects/p2", own_user(), "n3");
    }
}

static void location_follows_a_new_name(void **state)
{
    struct event_fixture *f = *state;

    listen_on(f, 1);
    f->clusters[1].enabled = false;
    create_project(f, 1, "p1");
    f->clusters[1].enabled = true;
    create_project(f, 1, "p2");
    strcpy(f->clusters[1].own_name, "other");
    create_project(f, 1, "p3");
    await_heard(f, 1, 3);
    expect_event(f, 1, 0, "/1.0/projects/p1", own_user(), "none");
    expect_event(f, 1, 1, "/1.0/projects/p2", own_user(), "n1");
    expect_event(f, 1, 2, "/1.0/projects/p3", own_user(), "other");
}

static void new_subscriber_hears_nothing_old(void **state)
{
    struct event_fixture *f = *state;

    listen_on_all(f);
    create_project(f, 1, "p1");
    listen_on_all(f);
    create_project(f, 1, "p2");
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        await_heard(f, id, 1);
        expect_event(f, id, 0, "/1.0/projects/p2", own_user(), "n1");
    }
}

/* -- Many events ----------------------------------------------------------- */

#define BURST 1000 /* Events of one revision, with 1 MB together. */

struct burst {
    struct store_request request;
    unsigned first;
    unsigned n_done;
};

static int log_burst(struct store_request *request, struct store_tx *tx, struct error *error)
{
    int rv = store_tx_unwatched(tx, NULL, error);

    for (unsigned i = 0; rv == ERROR_NONE && i < BURST; i++) {
        char text[1024];
        int size = snprintf(text, sizeof text, "{\"number\":%u,\"filler\":\"%960s\"}\n",
                            ((struct burst *)request)->first + i, "");

        rv = store_tx_log_event(tx, text, (size_t)size, error);
    }
    return rv;
}

static int prune_log(struct store_request *request, struct store_tx *tx, struct error *error)
{
    static const struct db_stmt prune = {.name = "prune", .sql = "DELETE FROM store_changes"};
    int rv = store_tx_unwatched(tx, NULL, error);

    (void)request;
    return rv == ERROR_NONE ? db_exec(tx->db, &prune, NULL, NULL, error) : rv;
}

static void on_written(struct store_request *request)
{
    increment(&((struct burst *)request)->n_done);
}

static void write_on_leader(struct event_fixture *f, store_run run, unsigned first)
{
    struct burst burst = {.first = first};

    store_request_init(&burst.request);
    burst.request.kind = STORE_WRITE;
    burst.request.name = "test";
    burst.request.run = run;
    burst.request.done = on_written;
    store_submit(f->cluster->members[1].api.store, &burst.request);
    await_value(f, &burst.n_done, 1);
    assert_int_equal(burst.request.error.code, ERROR_NONE);
    arena_close(&burst.request.arena);
}

/* Together the events exceed a client's queue. The client of member 2 reads only at the end. */
static void large_transactions_close_no_client(void **state)
{
    struct event_fixture *f = *state;

    listen_on_all(f);
    set_reading(&f->ears[2], false);
    for (unsigned i = 0; i < 4; i++) {
        write_on_leader(f, log_burst, i * BURST);
    }
    await_heard(f, 1, 4 * BURST);
    await_heard(f, 3, 4 * BURST);
    set_reading(&f->ears[2], true);
    await_heard(f, 2, 4 * BURST);
}

static void client_that_falls_behind_the_log_is_closed(void **state)
{
    struct event_fixture *f = *state;

    listen_on(f, 1);
    set_reading(&f->ears[1], false);
    write_on_leader(f, log_burst, 0);
    write_on_leader(f, log_burst, BURST);
    write_on_leader(f, prune_log, 0);
    set_reading(&f->ears[1], true);
    await_close(f, 1, 1008, "Too slow: too many unread events");
}

/* -- Another member leads -------------------------------------------------- */

/* Each leader is unreachable from its change on, as if it had died. */
static void subscribers_hear_on_when_another_member_leads(void **state)
{
    struct event_fixture *f = *state;
    char text[32];

    listen_on_all(f);
    for (unsigned i = 0; i < 4; i++) {
        uint64_t leader = 1 + i % 2;

        snprintf(text, sizeof text, "p%u", i);
        f->cluster->members[leader].unreachable = true;
        create_project(f, leader, text);
        f->cluster->members[3 - leader].unreachable = false;
        api_cluster_lead(f->cluster, 3 - leader);
    }
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        await_heard(f, id, 4);
        for (unsigned i = 0; i < 4; i++) {
            snprintf(text, sizeof text, "/1.0/projects/p%u", i);
            expect_event(f, id, i, text, own_user(), i % 2 == 0 ? "n1" : "n2");
        }
    }
}

static void member_without_a_leader_closes_and_refuses(void **state)
{
    struct event_fixture *f = *state;

    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        f->cluster->members[id].api.event_sockets.limits.patience_ms = 100;
    }
    listen_on_all(f);
    api_cluster_lead(f->cluster, 0);
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        await_close(f, id, 1011, CUT_OFF);
    }
    connect_to(f, 2, "", 100);
    await_value(f, &f->ears[2].status, 503);
    connect_to(f, 2, "", 120000);
    api_cluster_lead(f->cluster, 1);
    await_value(f, &f->ears[2].status, 101);
}

#define member_test(TEST)                                                                          \
    cmocka_unit_test_setup_teardown(TEST, event_fixture_set_up, event_fixture_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        member_test(each_change_is_told_on_each_member),
        member_test(leader_sends_the_event_before_it_answers),
        member_test(each_member_serves_the_events_of_one_project),
        member_test(requestor_is_whom_the_member_names),
        cmocka_unit_test(requestor_of_a_token_is_not_believed),
        member_test(relayed_client_of_https_has_only_its_rights),
        member_test(repeated_write_is_told_once),
        member_test(location_follows_a_new_name),
        member_test(new_subscriber_hears_nothing_old),
        member_test(large_transactions_close_no_client),
        member_test(client_that_falls_behind_the_log_is_closed),
        member_test(subscribers_hear_on_when_another_member_leads),
        member_test(member_without_a_leader_closes_and_refuses),
    };

    return cmocka_run_group_tests_name("api_event_members", tests, NULL, NULL);
}
