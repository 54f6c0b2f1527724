/* Events on their way from the member that makes the changes to listeners on all: real API servers
 * and stores on one engine, with who leads as the test says. */
#include "api/requestor.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/event_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* -- What is told -------------------------------------------------------------------- */

static void each_change_is_told_on_each_member(void **state)
{
    struct event_fixture *f = *state;

    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        listen_on(f, id);
    }
    create_project(f, 1, "p1");
    create_project(f, 2, "p2");
    create_project(f, 3, "p3");
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        await_heard(f, id, 3);
        expect_event(f, id, 0, "/1.0/projects/p1", own_user(), "n1");
        expect_event(f, id, 1, "/1.0/projects/p2", own_user(), "n2");
        expect_event(f, id, 2, "/1.0/projects/p3", own_user(), "n3");
        assert_string_equal(f->ears[id].heard[2], f->ears[1].heard[2]);
        assert_int_equal(f->ears[id].n_missed, 0);
        /* Each member passes on its own changes only. */
        assert_int_equal(f->cluster->members[id].api.event_sockets.feed.next, id == 1 ? 3 : 0);
        /* Nothing is to come: another one needn't wait. */
        begin_to_listen(f, id, 120000);
        assert_true(f->ears[id].answered);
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
        {2, "unix 4000000000", "uid=4000000000"}, /* Of an older version. */
        {2, "unix 4294967296 alice", "n2"},
        {2, "unix -1 alice", "n2"},
        {2, "unix 1 ", "daemon"}, /* HTTP takes the blank away. */
        {2, "unix alice", "n2"},
        {2, "tls 1 alice", "n2"},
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

/* A client that sends its write once more is answered once more. */
static void repeated_write_is_told_once(void **state)
{
    struct event_fixture *f = *state;

    listen_on(f, 1);
    listen_on(f, 3);
    for (int i = 0; i < 3; i++) {
        struct client_call call;

        /* The new leader hasn't told it itself. */
        api_cluster_lead(f->cluster, i == 2 ? 2 : 1);
        client_call_init(&call, f->cluster, 3, "POST", "/1.0/projects", "{\"name\":\"p1\"}");
        client_call_header(&call, "Idempotency-Key", "key-1");
        client_call_perform(&call, 201);
        client_call_close(&call);
    }
    create_project(f, 3, "p2");
    for (uint64_t id = 1; id <= 3; id += 2) {
        await_heard(f, id, 2);
        expect_event(f, id, 0, "/1.0/projects/p1", own_user(), "n3");
        expect_event(f, id, 1, "/1.0/projects/p2", own_user(), "n3");
    }
}

/* The member that made the change may have had no time to tell it. */
static void repeated_write_is_told_by_the_new_leader(void **state)
{
    struct event_fixture *f = *state;

    for (uint64_t leader = 1; leader <= 2; leader++) {
        struct client_call call;

        api_cluster_lead(f->cluster, leader);
        client_call_init(&call, f->cluster, leader, "POST", "/1.0/projects", "{\"name\":\"p1\"}");
        client_call_header(&call, "Idempotency-Key", "key-1");
        client_call_perform(&call, 201);
        client_call_close(&call);
        assert_int_equal(f->ears[2].n_heard, leader - 1);
    }
    expect_event(f, 2, 0, "/1.0/projects/p1", own_user(), "n2");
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

/* A member that nobody listens on asks for nothing any more, and begins anew. */
static void new_listener_hears_nothing_old(void **state)
{
    struct event_fixture *f = *state;
    struct ear *ear = &f->ears[2];

    listen_on(f, 2);
    create_project(f, 1, "p1");
    await_heard(f, 2, 1);
    ear->n_listeners = 0;
    while (ear->relay.runs) {
        ear->relay.needed_us = 0; /* As if it were long ago. */
        api_cluster_turn(f->cluster);
    }
    create_project(f, 1, "p2");
    listen_on(f, 2);
    create_project(f, 1, "p3");
    await_heard(f, 2, 2);
    expect_event(f, 2, 1, "/1.0/projects/p3", own_user(), "n1");
}

/* -- Another member leads ---------------------------------------------------------------- */

static void listeners_hear_on_when_another_member_leads(void **state)
{
    static const uint64_t leaders[] = {3, 2, 1, 2};
    struct event_fixture *f = *state;
    int64_t n_kept = 0;
    char name[8];

    create_project(f, 1, "before"); /* Nobody is told of it when member 1 leads again. */
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        free(f->ears[id].n_heard > 0 ? f->ears[id].heard[0] : NULL);
        f->ears[id].n_heard = 0;
        listen_on(f, id);
    }
    create_project(f, 2, "p0");
    /* A new leader tells its own changes before it has heard the last ones of the old leader. */
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        await_heard(f, id, 1);
    }
    for (unsigned i = 0; i < 4; i++) {
        /* Nobody can ask it yet when it makes its first change. */
        f->cluster->members[leaders[i]].unreachable = true;
        api_cluster_lead(f->cluster, leaders[i]);
        snprintf(name, sizeof name, "p%u", i + 1);
        create_project(f, leaders[i], name);
        f->cluster->members[leaders[i]].unreachable = false;
        for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
            await_heard(f, id, i + 2);
        }
    }
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        assert_int_equal(f->ears[id].n_missed, 0);
        for (unsigned i = 1; i <= 4; i++) {
            char path[32];
            char location[8];

            snprintf(path, sizeof path, "/1.0/projects/p%u", i);
            snprintf(location, sizeof location, "n%u", (unsigned)leaders[i - 1]);
            expect_event(f, id, i, path, own_user(), location);
        }
        n_kept += f->cluster->members[id].api.event_sockets.feed.next;
    }
    /* Each change is told to the others by the member that made it, and by no other. */
    assert_int_equal(n_kept, 6);
}

/* From now on the other members get nothing from the feed of member ID. */
static void mute_feed(struct event_fixture *f, uint64_t id)
{
    for (uint64_t other = 1; other <= CLUSTER_SIZE; other++) {
        struct event_follower *follower = &f->ears[other].relay;

        if (follower->asking) {
            peer_cancel(follower->options.api->peers, &follower->request);
        }
    }
    f->cluster->members[id].unreachable = true;
    f->cluster->members[id].api.event_sockets.feed.read_until_us = UINT64_MAX;
}

/* The events need more than one answer. Member 3 reads its own database, member 2 asks it. */
static void listeners_hear_on_when_the_leader_dies(void **state)
{
    enum { N = STORED_EVENTS_MAX + 2 };
    struct event_fixture *f = *state;
    char text[32];

    f->ears[1].listener.types = EVENT_TYPE_BIT(EVENT_LIFECYCLE); /* A rename has an operation. */
    create_project(f, 1, "before");
    listen_on(f, 2);
    listen_on(f, 3);
    mute_feed(f, 1);
    for (unsigned i = 0; i < N; i++) {
        snprintf(text, sizeof text, "p%u", i);
        create_project(f, 1, text);
    }
    api_cluster_call(
        f->cluster, 1, "POST", "/internal/sql",
        "{\"database\":\"global\",\"query\":\"UPDATE projects SET description = 'a'\"}", 200);
    api_cluster_call(f->cluster, 1, "POST", "/1.0/projects/p0", "{\"name\":\"renamed\"}", 202);
    api_cluster_call(f->cluster, 1, "PATCH", "/1.0", "{\"config\":{\"user.a\":\"b\"}}", 200);
    assert_int_equal(f->ears[2].n_heard + f->ears[3].n_heard, 0);
    api_cluster_lead(f->cluster, 3);
    await_heard(f, 3, N + 2);
    create_project(f, 2, "after");
    for (uint64_t id = 2; id <= 3; id++) {
        await_heard(f, id, N + 3);
        for (unsigned i = 0; i < N + 2; i++) {
            assert_string_equal(strstr(f->ears[id].heard[i], "metadata"),
                                strstr(f->ears[1].heard[i + 1], "metadata"));
        }
        expect_event(f, id, N + 2, "/1.0/projects/after", own_user(), "n2");
        assert_int_equal(f->ears[id].n_missed, 0);
    }
}

static void event_that_was_not_stored_is_missed(void **state)
{
    struct event_fixture *f = *state;

    listen_on(f, 2);
    mute_feed(f, 1);
    create_project(f, 1, "p0");
    f->cluster->members[1].api.event_sockets.feed.read_until_us = 0;
    create_project(f, 1, "p1");
    api_cluster_lead(f->cluster, 3);
    await_missed(f, 2, "Events may be missing: n1 was the leader, and doesn't answer any more");
    /* Who connects again hears what comes then. */
    listen_on(f, 2);
    create_project(f, 3, "p2");
    await_heard(f, 2, 2);
    expect_event(f, 2, 1, "/1.0/projects/p2", own_user(), "n3");
    assert_int_equal(f->ears[2].n_missed, 1);
}

static void stored_events_that_do_not_come_are_missed(void **state)
{
    struct event_fixture *f = *state;

    listen_on(f, 2);
    f->ears[2].relay.options.patience_ms = 100;
    mute_feed(f, 1);
    f->cluster->members[3].unreachable = true;
    api_cluster_lead(f->cluster, 3);
    await_missed(f, 2, "Events may be missing: n1 was the leader, and doesn't answer any more");
}

static void what_a_restarted_leader_forgot_is_fetched(void **state)
{
    struct event_fixture *f = *state;

    listen_on(f, 2);
    mute_feed(f, 1);
    create_project(f, 1, "p1");
    f->cluster->members[1].api.event_sockets.feed.id ^= 1;
    f->cluster->members[1].unreachable = false;
    await_heard(f, 2, 1);
    create_project(f, 1, "p2");
    await_heard(f, 2, 2);
    expect_event(f, 2, 0, "/1.0/projects/p1", own_user(), "n1");
    assert_int_equal(f->ears[2].n_missed, 0);
}

/* More than one answer has room for: all of it comes, though another member leads. */
static void old_leader_tells_all_that_it_has(void **state)
{
    enum { SIZE = 100 * 1000, N = 10 };
    struct event_fixture *f = *state;
    char *metadata = malloc(SIZE);
    const struct event event = {
        .type = EVENT_LIFECYCLE, .metadata = metadata, .metadata_size = SIZE};

    assert_non_null(metadata);
    memset(metadata, 'x', SIZE);
    metadata[0] = metadata[SIZE - 1] = '"';
    listen_on(f, 2);
    for (int i = 0; i < N; i++) {
        events_publish(&f->cluster->members[1].api.events, &event);
    }
    api_cluster_lead(f->cluster, 3);
    await_heard(f, 2, N);
    create_project(f, 3, "p1");
    await_heard(f, 2, N + 1);
    assert_int_equal(f->ears[2].n_missed, 0);
    free(metadata);
}

/* It was another one's turn before it could be asked. */
static void events_of_a_short_lead_are_fetched(void **state)
{
    struct event_fixture *f = *state;
    struct leadership *leadership = &f->cluster->members[2].leadership;

    listen_on(f, 2);
    fake_leadership_set(leadership, LEADERSHIP_MEMBER, 3);
    while (f->ears[2].relay.leader_id != 3) {
        api_cluster_turn(f->cluster);
    }
    fake_leadership_set(&f->cluster->members[3].leadership, LEADERSHIP_HERE, 3);
    store_set_leads(f->cluster->members[3].api.store, true);
    create_project(f, 3, "p1");
    api_cluster_lead(f->cluster, 1);
    await_heard(f, 2, 1);
    expect_event(f, 2, 0, "/1.0/projects/p1", own_user(), "n3");
    assert_int_equal(f->ears[2].n_missed, 0);
}

/* Member 3 creates p1 as the leader, and the others don't learn that it leads. NEXT leads then. */
static void lead_unnoticed(struct event_fixture *f, uint64_t next, bool stores_event)
{
    struct member *third = &f->cluster->members[3];

    listen_on(f, 2);
    create_project(f, 1, "p0");
    await_heard(f, 2, 1);
    fake_leadership_set(&third->leadership, LEADERSHIP_HERE, 3);
    store_set_leads(third->api.store, true);
    event_feed_update(&third->api.event_sockets.feed, &third->api);
    third->api.event_sockets.feed.read_until_us = stores_event ? UINT64_MAX : 0;
    create_project(f, 3, "p1");
    api_cluster_lead(f->cluster, next);
}

static void events_of_an_unnoticed_leader_are_fetched(void **state)
{
    struct event_fixture *f = *state;

    lead_unnoticed(f, 1, true);
    /* The event of p2 isn't stored. That is no loss, because the feed has it. */
    f->cluster->members[1].api.event_sockets.feed.n_stored = EVENT_FEED_STORED_MAX;
    create_project(f, 1, "p2");
    await_heard(f, 2, 3);
    expect_event(f, 2, 1, "/1.0/projects/p1", own_user(), "n3");
    expect_event(f, 2, 2, "/1.0/projects/p2", own_user(), "n1");
    assert_int_equal(f->ears[2].n_missed, 0);
}

static void new_leader_fetches_events_of_an_unnoticed_one(void **state)
{
    struct event_fixture *f = *state;

    lead_unnoticed(f, 2, true);
    api_cluster_call(f->cluster, 2, "GET", "/1.0/projects", NULL, 200);
    await_heard(f, 2, 2);
    expect_event(f, 2, 1, "/1.0/projects/p1", own_user(), "n3");
    assert_int_equal(f->ears[2].n_missed, 0);
}

static void unstored_event_of_an_unnoticed_leader_is_missed(void **state)
{
    struct event_fixture *f = *state;

    lead_unnoticed(f, 1, false);
    create_project(f, 1, "p2");
    await_missed(f, 2, "Events may be missing: a leader made a change without sending its event");
}

/* It answers nothing, and its connections stay. */
static void leader_that_is_cut_off_is_not_awaited(void **state)
{
    struct event_fixture *f = *state;

    listen_on(f, 2);
    f->ears[2].relay.options.patience_ms = EVENT_FOLLOWER_PATIENCE_MS;
    /* It thinks that it still leads, and so has the question wait. */
    api_cluster_lead(f->cluster, 3);
    fake_leadership_set(&f->cluster->members[1].leadership, LEADERSHIP_HERE, 1);
    create_project(f, 3, "p1");
    await_heard(f, 2, 1);
    assert_int_equal(f->ears[2].n_missed, 0);
}

static void member_without_a_leader_hears_nothing(void **state)
{
    struct event_fixture *f = *state;

    listen_on(f, 1);
    listen_on(f, 2);
    f->ears[1].relay.options.patience_ms = 100;
    f->ears[2].relay.options.patience_ms = 100;
    api_cluster_lead(f->cluster, 0);
    await_missed(f, 1, "Events may be missing: no member leads, or this one is cut off");
    await_missed(f, 2, "Events may be missing: no member leads, or this one is cut off");
    begin_to_listen(f, 2, 100);
    end_waiting(f, 2);
    assert_int_equal(f->ears[2].waiter.error.code, ERROR_UNAVAILABLE);
    assert_string_equal(f->ears[2].waiter.error.message, "No member leads: set by the test");
    begin_to_listen(f, 2, 120000);
    api_cluster_lead(f->cluster, 3);
    end_waiting(f, 2);
    assert_int_equal(f->ears[2].waiter.error.code, ERROR_NONE);
}

static void answer_not_found(struct http_request *request, void *data)
{
    (void)data;
    http_respond(request, 404, NULL, 0, "not found", 9);
}

/* Of the release before this one: it has no such path. */
static void leader_of_an_older_version_is_named(void **state)
{
    struct event_fixture *f = *state;
    struct member *first = &f->cluster->members[1];
    struct http_server *real = first->api.http;
    char path[120];
    const struct http_server_options options = {.loop = &f->cluster->loop,
                                                .path = path,
                                                .limits = HTTP_LIMITS_DEFAULT,
                                                .handler = answer_not_found};
    struct error error;

    snprintf(path, sizeof path, "%s/old", f->cluster->dir);
    assert_int_equal(http_server_start(&options, &f->old_server, &error), ERROR_NONE);
    api_cluster_lead(f->cluster, 3);
    listen_on(f, 2);
    first->api.http = f->old_server;
    api_cluster_lead(f->cluster, 1);
    await_missed(f, 2,
                 "Events may be missing: n1 is the leader, and its version doesn't send events to "
                 "other members");
    begin_to_listen(f, 2, 120000);
    end_waiting(f, 2);
    assert_int_equal(f->ears[2].waiter.error.code, ERROR_UNAVAILABLE);
    assert_non_null(
        strstr(f->ears[2].waiter.error.message, "connect to that member, or upgrade it"));
    first->api.http = real;
    http_server_stop(f->old_server, 0, set_flag, &f->old_server_stopped);
    await_flag(f, &f->old_server_stopped);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        member_test(each_change_is_told_on_each_member),
        member_test(requestor_is_whom_the_member_names),
        cmocka_unit_test(requestor_of_a_token_is_not_believed),
        member_test(repeated_write_is_told_once),
        member_test(repeated_write_is_told_by_the_new_leader),
        member_test(location_follows_a_new_name),
        member_test(new_listener_hears_nothing_old),
        member_test(listeners_hear_on_when_another_member_leads),
        member_test(listeners_hear_on_when_the_leader_dies),
        member_test(event_that_was_not_stored_is_missed),
        member_test(stored_events_that_do_not_come_are_missed),
        member_test(what_a_restarted_leader_forgot_is_fetched),
        member_test(old_leader_tells_all_that_it_has),
        member_test(events_of_a_short_lead_are_fetched),
        member_test(events_of_an_unnoticed_leader_are_fetched),
        member_test(new_leader_fetches_events_of_an_unnoticed_one),
        member_test(unstored_event_of_an_unnoticed_leader_is_missed),
        member_test(leader_that_is_cut_off_is_not_awaited),
        member_test(member_without_a_leader_hears_nothing),
        member_test(leader_of_an_older_version_is_named),
    };

    return cmocka_run_group_tests_name("api_event_members", tests, NULL, NULL);
}
