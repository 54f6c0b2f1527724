/* Reads of records at members that don't lead: carried out there, and as fresh as the leader's. */
#include "base/clock.h"
#include "test/lib/api_cluster.h"
#include "test/lib/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PROJECTS "/1.0/projects"

/* For so long a member waits for its copy, as in relay_here.c. */
#define LAG_US_MAX UINT64_C(200000)

struct count {
    const char *name;
    uint64_t n;
};

static void add_successes(const struct observer_metrics *metrics, void *data)
{
    struct count *count = data;

    if (strcmp(metrics->name, count->name) == 0) {
        count->n += metrics->errors[ERROR_NONE];
    }
}

/* How often the store of member ID carried out the request NAME. */
static uint64_t requests_of(struct api_cluster *cluster, uint64_t id, const char *name)
{
    struct count count = {.name = name};

    observer_each(cluster->members[id].api.requests, add_successes, &count);
    return count.n;
}

static void create(struct api_cluster *cluster, const char *name)
{
    char body[64];

    snprintf(body, sizeof body, "{\"name\":\"%s\"}", name);
    api_cluster_call(cluster, 1, "POST", PROJECTS, body, 201);
}

/* Creates a project and reads it at member ID. What was acknowledged before is there. True: that
 * member has carried out the read. The leader may do so only after the member's wait for its copy. */
static bool create_and_read(struct api_cluster *cluster, uint64_t id, const char *name)
{
    uint64_t n_leader = requests_of(cluster, 1, "project_get");
    uint64_t n_member = requests_of(cluster, id, "project_get");
    uint64_t begin_us;
    char path[64];

    snprintf(path, sizeof path, PROJECTS "/%s", name);
    create(cluster, name);
    begin_us = clock_monotonic_us();
    api_cluster_call(cluster, id, "GET", path, NULL, 200);
    n_leader = requests_of(cluster, 1, "project_get") - n_leader;
    n_member = requests_of(cluster, id, "project_get") - n_member;
    assert_int_equal(n_leader + n_member, 1);
    if (n_leader > 0) {
        assert_true(clock_monotonic_us() - begin_us >= LAG_US_MAX);
        /* Otherwise the member would relay its next reads at once. */
        cluster->members[id].api.lags_until_us = 0;
    }
    return n_member > 0;
}

static void members_read_what_the_leader_has_written(void **state)
{
    enum { N = 10, N_SLOW_MAX = 2 };
    struct api_cluster *cluster = *state;
    unsigned n_own[CLUSTER_SIZE + 1] = {0};

    for (unsigned i = 0; i < 2 * N; i++) {
        uint64_t id = 2 + (i % 2);
        char name[16];

        snprintf(name, sizeof name, "p%u", i);
        n_own[id] += create_and_read(cluster, id, name);
    }
    api_cluster_call(cluster, 2, "GET", PROJECTS "/none", NULL, 404);
    for (uint64_t id = 2; id <= 3; id++) {
        assert_in_range(n_own[id], N - N_SLOW_MAX, N);
        assert_int_equal(requests_of(cluster, id, "project_get"), n_own[id]);
    }
}

static void one_question_serves_many(void **state)
{
    enum { N = 40 };
    struct api_cluster *cluster = *state;
    static struct client_call calls[N];
    uint64_t n_before;

    create(cluster, "p1");
    n_before = requests_of(cluster, 1, "revision_get");
    for (size_t i = 0; i < N; i++) {
        client_call_init(&calls[i], cluster, 2, "GET", PROJECTS "/p1", NULL);
        client_call_submit(&calls[i]);
    }
    for (size_t i = 0; i < N; i++) {
        client_call_await(&calls[i]);
        assert_int_equal(calls[i].request.status, 200);
        client_call_close(&calls[i]);
    }
    /* On a busy machine the leader carries some of them out. */
    assert_int_equal(
        requests_of(cluster, 1, "project_get") + requests_of(cluster, 2, "project_get"), N);
    assert_in_range(requests_of(cluster, 1, "revision_get") - n_before, 1, N / 2);
}

static void end_wait(struct read_revision_waiter *waiter)
{
    *(bool *)waiter->data = true;
}

/* The leader may have written between its answer and the second read. */
static void a_read_waits_for_a_question_that_follows_it(void **state)
{
    struct api_cluster *cluster = *state;
    uint64_t n_before = requests_of(cluster, 1, "revision_get");
    bool ended[2] = {false, false};
    struct read_revision_waiter waiters[2];

    for (size_t i = 0; i < 2; i++) {
        waiters[i] = (struct read_revision_waiter){.data = &ended[i], .done = end_wait};
        read_revision_ask(&cluster->members[2].api, &waiters[i]);
    }
    while (!ended[0] || !ended[1]) {
        api_cluster_turn(cluster);
    }
    assert_int_equal(requests_of(cluster, 1, "revision_get") - n_before, 2);
}

static int set_up_spare(void **state)
{
    return api_cluster_set_up_spare(state, 2);
}

static void the_leader_reads_for_a_spare(void **state)
{
    struct api_cluster *cluster = *state;
    uint64_t before_us = clock_monotonic_us();
    struct client_call call;

    create(cluster, "p1");
    for (uint64_t i = 1; i <= 3; i++) {
        client_call_init(&call, cluster, 2, "GET", PROJECTS "/p1", NULL);
        client_call_perform(&call, 200);
        assert_int_equal(strlen(client_call_answer_header(&call, "Etag")), ETAG_SIZE + 1);
        client_call_close(&call);
        assert_int_equal(requests_of(cluster, 1, "project_get"), i);
    }
    /* It asked for a revision that was of no use, and not again for two seconds. */
    if (clock_monotonic_us() - before_us < 2000000) {
        assert_int_equal(requests_of(cluster, 1, "revision_get"), 1);
    }
}

/* The leader learns who follows it from the question for its revision, and from nobody else. */
static void a_member_tells_whom_it_follows(void **state)
{
    struct api_cluster *cluster = *state;
    const struct leadership *leader = &cluster->members[1].leadership;
    const uint64_t others[] = {0, 2, 3};
    struct client_call call;

    create(cluster, "p1");
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        cluster->members[2].leadership.followed = others[i];
        api_cluster_call(cluster, 2, "GET", PROJECTS "/p1", NULL, 200);
        assert_int_equal(leader->follower_id, 0);
    }
    client_call_init(&call, cluster, 1, "GET", PROJECTS "/p1", NULL);
    client_call_header(&call, "Lbstate-Follows", "1");
    client_call_perform(&call, 200);
    assert_int_equal(leader->follower_id, 0);
    client_call_close(&call);

    /* After a slow answer the member relays its reads for a while, and asks no question. */
    cluster->members[2].leadership.followed = 1;
    for (uint64_t end_us = clock_monotonic_us() + 120000000;
         leader->follower_id == 0 && clock_monotonic_us() < end_us;) {
        api_cluster_call(cluster, 2, "GET", PROJECTS "/p1", NULL, 200);
    }
    assert_int_equal(leader->follower_id, 2);
}

/* It keeps its answers, but its database lags behind the leader's. */
static void a_kept_answer_is_as_fresh_as_the_leader(void **state)
{
    struct api_cluster *cluster = *state;
    struct client_call call;

    create(cluster, "p1");
    api_cluster_copy_database(cluster, 2);
    /* After a slow answer the member relays its reads for a while. */
    for (uint64_t end_us = clock_monotonic_us() + 120000000;
         requests_of(cluster, 2, "project_get") < 2 && clock_monotonic_us() < end_us;) {
        api_cluster_call(cluster, 2, "GET", PROJECTS "/p1", NULL, 200);
    }
    assert_int_equal(requests_of(cluster, 2, "project_get"), 2);
    api_cluster_call(cluster, 1, "PATCH", PROJECTS "/p1", "{\"description\":\"new\"}", 200);
    client_call_init(&call, cluster, 2, "GET", PROJECTS "/p1", NULL);
    client_call_perform(&call, 200);
    client_call_assert_contains(&call, "\"description\":\"new\"");
    client_call_close(&call);
    client_call_init(&call, cluster, 2, "GET", PROJECTS "/p1?consistency=local", NULL);
    client_call_perform(&call, 200);
    client_call_assert_contains(&call, "\"description\":\"\"");
    client_call_close(&call);
}

/* The one that was asked doesn't lead any more, or can't be reached. */
static void another_leader_is_found(void **state)
{
    struct api_cluster *cluster = *state;
    struct client_call call;

    create(cluster, "p1");
    cluster->members[1].unreachable = true;
    client_call_init(&call, cluster, 2, "GET", PROJECTS "/p1", NULL);
    client_call_submit(&call);
    while (cluster->members[2].leadership.n_suspects == 0) {
        api_cluster_turn(cluster);
    }
    api_cluster_lead(cluster, 3);
    client_call_await(&call);
    assert_int_equal(call.request.status, 200);
    client_call_close(&call);
}

/* Answers each request with its path, as a leader does that has later changes. */
static void answer_as_ahead(struct http_request *request, void *data)
{
    static const struct http_header headers[] = {{"Lbstate-Revision", "1000"}};

    (void)data;
    http_respond(request, 200, headers, 1, request->path, strlen(request->path));
}

static void set_flag(void *data)
{
    *(bool *)data = true;
}

static void a_copy_that_lacks_changes_is_not_read(void **state)
{
    struct api_cluster *cluster = *state;
    struct member *first = &cluster->members[1];
    struct http_server *real = first->api.http;
    char path[120];
    const struct http_server_options options = {.loop = &cluster->loop,
                                                .path = path,
                                                .limits = HTTP_LIMITS_DEFAULT,
                                                .handler = answer_as_ahead};
    struct client_call query;
    struct client_call read;
    struct error error;
    bool stopped = false;

    create(cluster, "p1");
    snprintf(path, sizeof path, "%s/ahead", cluster->dir);
    assert_int_equal(http_server_start(&options, &first->api.http, &error), ERROR_NONE);
    client_call_init(&read, cluster, 2, "GET", PROJECTS "/p1", NULL);
    client_call_perform(&read, 200);
    client_call_init(&query, cluster, 2, "POST", "/internal/sql",
                     "{\"database\":\"global\",\"query\":\"SELECT 1\"}");
    client_call_header(&query, "Lbstate-Timeout-Ms", "500"); /* The copy gets half of it. */
    client_call_submit(&query);
    client_call_await(&query);
    http_server_stop(first->api.http, 0, set_flag, &stopped);
    while (!stopped) {
        api_cluster_turn(cluster);
    }
    first->api.http = real;
    assert_string_equal(read.request.response_body, PROJECTS "/p1");
    assert_string_equal(client_call_answer_header(&read, "Lbstate-Revision"), "1000");
    client_call_close(&read);
    assert_null(strstr(query.request.response_body, "\"rows\""));
    client_call_close(&query);
}

int main(void)
{
#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, api_cluster_set_up, api_cluster_tear_down)
    const struct CMUnitTest tests[] = {
        TEST(members_read_what_the_leader_has_written),
        TEST(one_question_serves_many),
        TEST(a_member_tells_whom_it_follows),
        TEST(a_read_waits_for_a_question_that_follows_it),
        cmocka_unit_test_setup_teardown(the_leader_reads_for_a_spare, set_up_spare,
                                        api_cluster_tear_down),
        cmocka_unit_test_setup_teardown(a_kept_answer_is_as_fresh_as_the_leader, set_up_spare,
                                        api_cluster_tear_down),
        TEST(another_leader_is_found),
        TEST(a_copy_that_lacks_changes_is_not_read),
    };

    return cmocka_run_group_tests_name("api read revision", tests, NULL, NULL);
}
