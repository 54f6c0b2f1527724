/* The answers of a member that another one asks for events. */
#include "base/clock.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/event_fixture.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FEED "/internal/cluster/events"

struct told {
    json_int_t feed;
    json_int_t next;
    int leads;
    int lost;
    int more;
    size_t n_events;
};

static struct told ask(struct event_fixture *f, uint64_t id, const char *query)
{
    struct client_call call;
    struct told told;
    char target[200];
    json_t *events;
    json_t *root;

    snprintf(target, sizeof target, FEED "%s", query);
    member_call_init(&call, f->cluster, 2, id, "GET", target, NULL);
    client_call_perform(&call, 200);
    root = json_loads(call.request.response_body, 0, NULL);
    assert_int_equal(json_unpack(root, "{s:I, s:I, s:b, s:b, s:b, s:o}", "feed", &told.feed, "next",
                                 &told.next, "leads", &told.leads, "lost", &told.lost, "more",
                                 &told.more, "events", &events),
                     0);
    told.n_events = json_array_size(events);
    json_decref(root);
    client_call_close(&call);
    return told;
}

static struct told ask_on(struct event_fixture *f, json_int_t feed, json_int_t next)
{
    char query[100];

    snprintf(query, sizeof query, "?feed=%lld&next=%lld", (long long)feed, (long long)next);
    return ask(f, 1, query);
}

static void events_are_kept_up_to_a_limit(void **state)
{
    enum { SIZE = 100 * 1000, N = EVENT_FEED_SIZE_MAX / SIZE + 10 };
    struct event_fixture *f = *state;
    struct api *api = &f->cluster->members[1].api;
    char *metadata = malloc(SIZE);
    struct event event = {.type = EVENT_LIFECYCLE, .metadata = metadata, .metadata_size = SIZE};
    struct told now;
    struct told told;
    size_t n_events = 0;

    assert_non_null(metadata);
    memset(metadata, 'x', SIZE);
    metadata[0] = metadata[SIZE - 1] = '"';
    events_remove(&f->ears[1].listener);
    now = ask(f, 1, "?from=now");
    assert_true(now.leads && !now.lost && now.n_events == 0 && now.feed > 0);
    for (int i = 0; i < N; i++) {
        events_publish(&api->events, &event);
    }
    assert_true(api->event_sockets.feed.size <= EVENT_FEED_SIZE_MAX);
    assert_true(api->event_sockets.feed.size > EVENT_FEED_SIZE_MAX - 2 * SIZE);
    told = ask_on(f, now.feed, now.next);
    assert_true(told.lost && told.n_events == 0 && told.next == now.next + N);
    assert_true(ask(f, 1, "?from=lead").lost);
    /* The last ones, in answers of a bounded size. */
    for (told.next -= 10; n_events < 10; n_events += told.n_events) {
        told = ask_on(f, now.feed, told.next);
        assert_false(told.lost);
        assert_in_range(told.n_events, 1, EVENT_FEED_ANSWER_MAX / SIZE + 1);
        assert_int_equal(told.more, told.next < now.next + N);
    }
    assert_int_equal(told.next, now.next + N);
    /* An event that there was no memory for. */
    event.metadata = NULL;
    events_publish(&api->events, &event);
    assert_true(ask_on(f, now.feed, told.next).lost);
    events_add(&api->events, &f->ears[1].listener);
    free(metadata);
}

static void wrong_questions_are_lost(void **state)
{
    static const char *const queries[] = {"", "?feed=1&next=0", "?next=0", "?from=x"};
    struct event_fixture *f = *state;
    struct told now = ask(f, 1, "?from=now");
    struct client_call call;

    for (size_t i = 0; i < sizeof queries / sizeof *queries; i++) {
        assert_true(ask(f, 1, queries[i]).lost);
    }
    assert_true(ask_on(f, now.feed, now.next + 1).lost);
    assert_true(ask_on(f, now.feed, -1).lost);
    /* Who doesn't lead has nothing to wait for. */
    assert_false(ask(f, 3, "?from=lead").leads);
    client_call_init(&call, f->cluster, 1, "GET", FEED "?from=now", NULL);
    client_call_perform(&call, 403);
    client_call_close(&call);
}

/* A write that was begun as the leader may still be committed. Its event is for the followers. */
static void a_former_leader_has_events_until_its_last_write(void **state)
{
    struct event_fixture *f = *state;
    struct member *first = &f->cluster->members[1];
    struct client_call call;

    proxy_set_fault(first->proxy, PROXY_HOLD, STORE_COMMIT, 0);
    client_call_init(&call, f->cluster, 1, "POST", "/1.0/projects", "{\"name\":\"p1\"}");
    client_call_submit(&call);
    while (!proxy_fault_happened(first->proxy)) {
        uv_run(&f->cluster->loop, UV_RUN_NOWAIT);
    }
    api_cluster_lead(f->cluster, 3);
    assert_true(ask(f, 1, "?from=now").leads);
    proxy_cut(first->proxy, false);
    client_call_await(&call);
    assert_int_equal(call.request.status, 201);
    client_call_close(&call);
    assert_false(ask(f, 1, "?from=now").leads);
}

/* A question that waits ends when the server stops, and when its member hangs up. */
static void waiting_questions_end(void **state)
{
    struct event_fixture *f = *state;
    struct api *api = &f->cluster->members[1].api;
    struct told now = ask(f, 1, "?from=now");
    struct client_call calls[2];
    char target[200];

    snprintf(target, sizeof target, FEED "?feed=%lld&next=%lld", (long long)now.feed,
             (long long)now.next);
    for (int i = 0; i < 2; i++) {
        member_call_init(&calls[i], f->cluster, 2, 1, "GET", target, NULL);
        client_call_submit(&calls[i]);
        while (queue_empty(&api->event_sockets.feed.pending)) {
            api_cluster_turn(f->cluster);
        }
        if (i == 0) {
            peer_cancel(calls[i].peers, &calls[i].request);
        } else {
            api->stopping = true;
        }
        while (!queue_empty(&api->event_sockets.feed.pending)) {
            api_cluster_turn(f->cluster);
        }
        client_call_await(&calls[i]);
    }
    assert_int_equal(calls[0].request.error.code, ERROR_CANCELED);
    assert_int_equal(calls[1].request.status, 200);
    client_call_close(&calls[0]);
    client_call_close(&calls[1]);
}

static void ask_stored(struct event_fixture *f, const char *query, unsigned status,
                       const char *text)
{
    struct client_call call;
    char target[200];

    snprintf(target, sizeof target, FEED "/stored%s", query);
    member_call_init(&call, f->cluster, 2, 1, "GET", target, NULL);
    client_call_perform(&call, status);
    client_call_assert_contains(&call, text);
    client_call_close(&call);
}

static void events_are_stored_only_for_readers(void **state)
{
    struct event_fixture *f = *state;
    struct event_feed *feed = &f->cluster->members[1].api.event_sockets.feed;

    create_project(f, 1, "p1"); /* A new leader expects readers, for a moment. */
    assert_true(feed->read_until_us <=
                clock_monotonic_us() + EVENT_FEED_FIRST_READER_MS * UINT64_C(1000));
    ask_stored(f, "?after=0", 200, "/1.0/projects/p1");
    feed->read_until_us = 0;
    create_project(f, 1, "p2");
    ask_stored(f, "?after=1", 200, "{\"revision\":2,\"more\":false,\"events\":[{\"revision\":2}]}");
    feed->read_until_us = 0;
    ask(f, 1, "?from=now");
    create_project(f, 1, "p3");
    ask_stored(f, "?after=2", 200, "/1.0/projects/p3");
}

static unsigned reserve_all(struct api *api)
{
    unsigned n = 0;

    api->event_sockets.feed.read_until_us = UINT64_MAX;
    while (n <= EVENT_FEED_STORED_MAX && event_feed_reserve_stored(api)) {
        n++;
    }
    return n;
}

static void stored_events_have_a_limit(void **state)
{
    struct event_fixture *f = *state;
    struct api *api = &f->cluster->members[1].api;

    create_project(f, 1, "p1");
    assert_int_equal(reserve_all(api), EVENT_FEED_FIRST_READER_WRITES - 1);
    ask(f, 1, "?from=now");
    assert_int_equal(reserve_all(api), EVENT_FEED_STORED_MAX - EVENT_FEED_FIRST_READER_WRITES);
    create_project(f, 1, "p2");
    api->event_sockets.feed.count_until_us = 0;
    create_project(f, 1, "p3");
    ask_stored(f, "?after=1", 200, "[{\"revision\":2},{\"revision\":3,\"event\":");
}

static void question_for_stored_events_is_checked(void **state)
{
    static const char *const wrong[] = {"", "?after=", "?after=-1", "?after=1x",
                                        "?after=9223372036854775808"};
    struct event_fixture *f = *state;

    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        ask_stored(f, wrong[i], 400, "must be a revision");
    }
    ask_stored(f, "?after=9223372036854775807", 200, "\"events\":[]");
    api_cluster_call(f->cluster, 1, "GET", FEED "/stored?after=0", NULL, 403);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        member_test(events_are_kept_up_to_a_limit),
        member_test(wrong_questions_are_lost),
        member_test(a_former_leader_has_events_until_its_last_write),
        member_test(waiting_questions_end),
        member_test(events_are_stored_only_for_readers),
        member_test(stored_events_have_a_limit),
        member_test(question_for_stored_events_is_checked),
    };

    return cmocka_run_group_tests_name("api_event_feed", tests, NULL, NULL);
}
