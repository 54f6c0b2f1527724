/* Subscribers of /1.0/events on each member: real API servers, stores and WebSockets on one engine.
 * The test says who leads. Member 3 is a spare. test/upgrade covers a schema without the log. */
#include "api/requestor.h"
#include "base/clock.h"
#include "test/lib/api_cluster.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/fake_cluster.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define HEARD_MAX 16
#define NEVER_MS  (6000 * 1000)
#define CUT_OFF   "Events may be missing: no member leads, or this one is cut off"

/* A WebSocket client on the test's loop. */
struct ear {
    int fd; /* 0: not connected. */
    uv_poll_t poll;
    struct buffer input;
    unsigned status; /* Of the handshake; 0: no response yet. */
    unsigned n_heard;
    char *heard[HEARD_MAX]; /* The first events. */
    unsigned close_code;
    char reason[128];
};

struct fixture {
    struct api_cluster *cluster;
    struct cluster clusters[CLUSTER_SIZE + 1];
    struct ear ears[CLUSTER_SIZE + 1];
};

/* -- The client ------------------------------------------------------------ */

static void take_text(struct ear *ear, const char *text, size_t size)
{
    unsigned number;

    assert_int_equal(text[size - 1], '\n');
    if (sscanf(text, "{\"number\":%u,", &number) == 1) {
        assert_int_equal(number, ear->n_heard);
    } else {
        assert_in_range(ear->n_heard, 0, HEARD_MAX - 1);
        ear->heard[ear->n_heard] = strndup(text, size);
    }
    ear->n_heard++;
}

/* Returns the size of the frame at DATA; 0: it is incomplete. */
static size_t take_frame(struct ear *ear, const char *data, size_t size)
{
    const unsigned char *bytes = (const unsigned char *)data;
    size_t head = size >= 2 && bytes[1] == 126 ? 4 : 2;
    size_t length;

    if (size < head) {
        return 0;
    }
    length = head == 2 ? bytes[1] : (size_t)bytes[2] << 8 | bytes[3];
    if (size < head + length) {
        return 0;
    }
    if (bytes[0] == 0x81) {
        take_text(ear, data + head, length);
    } else if (bytes[0] == 0x88) {
        ear->close_code = (unsigned)bytes[2] << 8 | bytes[3];
        snprintf(ear->reason, sizeof ear->reason, "%.*s", (int)length - 2, data + 4);
    }
    return head + length;
}

/* Takes what the server has sent by now. */
static void hear(struct ear *ear)
{
    char chunk[16384];
    ssize_t n = recv(ear->fd, chunk, sizeof chunk, MSG_DONTWAIT);
    const char *text;
    size_t used = 0;
    size_t size;

    if (n <= 0) {
        return;
    }
    buffer_append(&ear->input, chunk, (size_t)n);
    text = buffer_string(&ear->input);
    if (ear->status == 0 && strstr(text, "\r\n\r\n") != NULL) {
        ear->status = (unsigned)atoi(text + strlen("HTTP/1.1 "));
        used = (size_t)(strstr(text, "\r\n\r\n") + 4 - text);
    }
    while (ear->status == 101 &&
           (size = take_frame(ear, text + used, ear->input.size - used)) > 0) {
        used += size;
    }
    memmove(ear->input.data, text + used, ear->input.size - used);
    ear->input.size -= used;
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    hear(poll->data);
}

static void set_reading(struct ear *ear, bool reads)
{
    assert_int_equal(
        reads ? uv_poll_start(&ear->poll, UV_READABLE, on_readable) : uv_poll_stop(&ear->poll), 0);
}

static void hang_up(struct fixture *f, uint64_t id)
{
    struct ear *ear = &f->ears[id];

    if (ear->fd == 0) {
        return;
    }
    uv_close((uv_handle_t *)&ear->poll, NULL);
    close(ear->fd);
    uv_run(&f->cluster->loop, UV_RUN_NOWAIT);
    buffer_close(&ear->input);
    for (unsigned i = 0; i < HEARD_MAX; i++) {
        free(ear->heard[i]);
    }
    *ear = (struct ear){.fd = 0};
}

static void connect_to(struct fixture *f, uint64_t id, const char *query, unsigned timeout_ms)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct ear *ear = &f->ears[id];

    hang_up(f, id);
    strcpy(address.sun_path, f->cluster->members[id].path);
    ear->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(connect(ear->fd, (struct sockaddr *)&address, sizeof address), 0);
    assert_true(dprintf(ear->fd,
                        "GET /1.0/events?%s HTTP/1.1\r\nHost: lbstate\r\nConnection: Upgrade\r\n"
                        "Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
                        "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"
                        "Lbstate-Timeout-Ms: %u\r\n\r\n",
                        query, timeout_ms) > 0);
    assert_int_equal(uv_poll_init(&f->cluster->loop, &ear->poll, ear->fd), 0);
    ear->poll.data = ear;
    set_reading(ear, true);
}

/* Runs the loop until *VALUE is at least WANTED, and expects it to be equal. */
static void await_value(struct fixture *f, const unsigned *value, unsigned wanted)
{
    const uint64_t deadline_us = clock_monotonic_us() + 120 * UINT64_C(1000000);

    while (*value == 0 || *value < wanted) {
        if (clock_monotonic_us() > deadline_us) {
            fail_msg("waited in vain for %u, and have %u", wanted, *value);
        }
        api_cluster_turn(f->cluster);
    }
    assert_int_equal(*value, wanted);
}

static void listen_for(struct fixture *f, uint64_t id, const char *query, unsigned status)
{
    connect_to(f, id, query, 120000);
    await_value(f, &f->ears[id].status, status);
}

static void listen_on(struct fixture *f, uint64_t id)
{
    listen_for(f, id, "all-projects=true&type=lifecycle", 101);
}

static void listen_on_all(struct fixture *f)
{
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        listen_on(f, id);
    }
}

static void await_heard(struct fixture *f, uint64_t id, unsigned n)
{
    await_value(f, &f->ears[id].n_heard, n);
    assert_int_equal(f->ears[id].close_code, 0);
}

static void await_close(struct fixture *f, uint64_t id, unsigned code, const char *reason)
{
    await_value(f, &f->ears[id].close_code, code);
    assert_string_equal(f->ears[id].reason, reason);
}

/* The event number I of member ID is of PATH, by USER at LOCATION. */
static void expect_event(struct fixture *f, uint64_t id, unsigned i, const char *path,
                         const char *user, const char *location)
{
    json_t *event = json_loads(f->ears[id].heard[i], 0, NULL);
    const char *source;
    const char *username;
    const char *protocol;
    const char *found;

    assert_non_null(event);
    assert_int_equal(json_unpack(event, "{s:s, s:{s:s, s:{s:s, s:s}}}", "location", &found,
                                 "metadata", "source", &source, "requestor", "username", &username,
                                 "protocol", &protocol),
                     0);
    assert_string_equal(source, path);
    assert_string_equal(username, user);
    assert_string_equal(location, found);
    assert_string_equal(protocol, user[0] == 'n' ? "cluster" : "unix");
    json_decref(event);
}

/* -- The cluster ----------------------------------------------------------- */

static void create_project(struct fixture *f, uint64_t id, const char *name)
{
    char body[64];

    snprintf(body, sizeof body, "{\"name\":\"%s\"}", name);
    api_cluster_call(f->cluster, id, "POST", "/1.0/projects", body, 201);
}

static const char *own_user(void)
{
    static char name[USER_NAME_SIZE];

    while (user_is_pending(getuid())) {
        usleep(1000);
    }
    user_name(getuid(), name);
    return name;
}

static uint64_t published(struct fixture *f, uint64_t id)
{
    return f->cluster->members[id].api.events.published[EVENT_LIFECYCLE];
}

static int set_up(void **state)
{
    struct event_socket_limits limits = EVENT_SOCKET_LIMITS_DEFAULT;
    struct fixture *f = calloc(1, sizeof *f);
    void *cluster;

    assert_non_null(f);
    assert_int_equal(api_cluster_set_up_spare(&cluster, 3), 0);
    f->cluster = cluster;
    limits.ping_interval_ms = NEVER_MS;
    limits.close_timeout_ms = NEVER_MS;
    limits.patience_ms = NEVER_MS;
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        struct api *api = &f->cluster->members[id].api;

        fake_cluster_open(&f->clusters[id], &f->cluster->loop, CLUSTER_SIZE);
        f->clusters[id].own_id = id;
        snprintf(f->clusters[id].own_name, sizeof f->clusters[id].own_name, "n%d", (int)id);
        api->cluster = &f->clusters[id];
        event_sockets_init(&api->event_sockets, &f->cluster->loop, &api->events, &limits);
    }
    create_project(f, 1, "first"); /* A cluster never has revision 0. */
    *state = f;
    return 0;
}

static void count(void *data)
{
    ++*(unsigned *)data;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    void *cluster = f->cluster;
    unsigned n_stopped = 0;

    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        hang_up(f, id);
        event_sockets_stop(&f->cluster->members[id].api.event_sockets, count, &n_stopped);
    }
    await_value(f, &n_stopped, CLUSTER_SIZE);
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        f->cluster->members[id].api.cluster = NULL;
        fake_cluster_close(&f->clusters[id]);
    }
    assert_int_equal(api_cluster_tear_down(&cluster), 0);
    free(f);
    return 0;
}

/* -- What is sent ---------------------------------------------------------- */

static void each_change_is_told_on_each_member(void **state)
{
    struct fixture *f = *state;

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
    struct fixture *f = *state;

    create_project(f, 1, "p1");
    listen_for(f, 1, "all-projects=true", 101);
    api_cluster_call(f->cluster, 1, "POST", "/1.0/projects/p1", "{\"name\":\"p2\"}", 202);
    await_heard(f, 1, 2);
    expect_event(f, 1, 0, "/1.0/projects/p2", own_user(), "n1");
    assert_non_null(strstr(f->ears[1].heard[1], "{\"type\":\"operation\""));
}

static void each_member_serves_the_events_of_one_project(void **state)
{
    struct fixture *f = *state;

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
        {2, "unix 4000000000", "uid=4000000000"}, /* Of an older version. */
        {2, "unix 4294967296 alice", "n2"},
        {2, "unix -1 alice", "n2"},
        {2, "unix 1 ", "daemon"}, /* HTTP takes the blank away. */
        {2, "unix alice", "n2"},
        {2, "tls 1 alice", "n2"},
        {2, "", "n2"},
        {0, "unix 4000000000 alice", NULL},
    };
    struct fixture *f = *state;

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
    struct fixture *f = *state;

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
    struct fixture *f = *state;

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

static void new_listener_hears_nothing_old(void **state)
{
    struct fixture *f = *state;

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
    count(&((struct burst *)request)->n_done);
}

static void write_on_leader(struct fixture *f, store_run run, unsigned first)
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
    struct fixture *f = *state;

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
    struct fixture *f = *state;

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
static void listeners_hear_on_when_another_member_leads(void **state)
{
    struct fixture *f = *state;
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
    struct fixture *f = *state;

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

/* A member that follows the events of 0.1.0 learns in this way that the schema was updated. */
static void requests_of_an_older_schema_point_to_the_log(void **state)
{
    static const struct {
        const char *target;
        unsigned status;
        const char *text;
    } cases[] = {
        {"/internal/cluster/events?from=now", 404, "The change log has the events"},
        {"/internal/cluster/events?feed=1&next=-1", 404, "The change log has the events"},
        {"/internal/cluster/events/stored?after=0", 200,
         "{\"events\":[{\"revision\":1}],\"revision\":1,\"more\":false,\"log\":true}"},
        {"/internal/cluster/events/stored?after=9223372036854775807", 200, "{\"events\":[],"},
        {"/internal/cluster/events/stored?after=-1", 400, "must be a revision"},
        {"/internal/cluster/events/stored", 400, "must be a revision"},
    };
    struct fixture *f = *state;

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct client_call call;

        member_call_init(&call, f->cluster, 2, 1, "GET", cases[i].target, NULL);
        client_call_perform(&call, cases[i].status);
        client_call_assert_contains(&call, cases[i].text);
        client_call_close(&call);
        api_cluster_call(f->cluster, 1, "GET", cases[i].target, NULL, 403);
    }
}

#define member_test(TEST) cmocka_unit_test_setup_teardown(TEST, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        member_test(each_change_is_told_on_each_member),
        member_test(leader_sends_the_event_before_it_answers),
        member_test(each_member_serves_the_events_of_one_project),
        member_test(requestor_is_whom_the_member_names),
        cmocka_unit_test(requestor_of_a_token_is_not_believed),
        member_test(repeated_write_is_told_once),
        member_test(location_follows_a_new_name),
        member_test(new_listener_hears_nothing_old),
        member_test(large_transactions_close_no_client),
        member_test(client_that_falls_behind_the_log_is_closed),
        member_test(listeners_hear_on_when_another_member_leads),
        member_test(member_without_a_leader_closes_and_refuses),
        member_test(requests_of_an_older_schema_point_to_the_log),
    };

    return cmocka_run_group_tests_name("api_event_members", tests, NULL, NULL);
}
