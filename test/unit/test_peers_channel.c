/* Requests that share a channel: the client against our own server, and each against the test. */
#include "base/clock.h"
#include "http/frames.h"
#include "test/unit/peers_fixture.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

static void init_shared(struct call *call, struct pool *pool, const char *target)
{
    call_init(call, pool, "POST", target);
    call->request.is_shared = true;
}

static void submit_shared(struct call *call, struct pool *pool, const char *target)
{
    init_shared(call, pool, target);
    call_submit(call);
}

static void expect_answer(struct call *call, const char *body)
{
    while (!call->done) {
        uv_run(&call->pool->fixture->loop, UV_RUN_ONCE);
    }
    call_assert_ended(call, ERROR_NONE, true);
    assert_int_equal(call->request.status, 200);
    assert_string_equal(call->request.response_body, body);
    call_close(call);
}

static void expect_error(struct call *call, enum error_code code, bool sent)
{
    call_await(call);
    call_assert_ended(call, code, sent);
    call_close(call);
}

static uint64_t count_connections(const struct pool *pool)
{
    struct http_metrics metrics;

    http_server_metrics(pool->fixture->server, &metrics);
    return metrics.connections;
}

/* Submits CALL, and waits until the server's handler has it. */
static void hold(struct call *call, struct pool *pool)
{
    unsigned n_pending = pool->fixture->n_pending;

    submit_shared(call, pool, "/wait");
    fixture_wait(pool->fixture, &pool->fixture->n_pending, n_pending + 1);
}

/* Runs the loop until the client has sent something on connection N. */
static void await_text(struct pool *pool, unsigned n, char *text, size_t size)
{
    while (pool->n_connects <= n || pool_take(pool, n, text, size) == 0) {
        uv_run(&pool->fixture->loop, UV_RUN_NOWAIT);
    }
}

static void more_requests_than_slots_overtake_a_slow_one(void **state)
{
    enum { N = 3 * CHANNEL_SLOTS };
    struct pool *pool = *state;
    struct call *calls = calloc(N, sizeof *calls);
    char targets[N][16];
    char text[64];
    struct call slow;

    hold(&slow, pool);
    for (unsigned i = 0; i < N; i++) {
        snprintf(targets[i], sizeof targets[i], "/%u", i);
        init_shared(&calls[i], pool, targets[i]);
        calls[i].request.body = "body";
        calls[i].request.body_size = 4;
        call_submit(&calls[i]);
    }
    for (unsigned i = 0; i < N; i++) {
        snprintf(text, sizeof text, "POST /%u body", i);
        expect_answer(&calls[i], text);
    }
    assert_int_equal(count_connections(pool), 0);
    assert_int_equal(pool->fixture->last_peer.member_id, 7);
    assert_false(slow.done);
    fixture_answer(pool->fixture, "late");
    expect_answer(&slow, "late");
    free(calls);
}

static void large_request_and_get_have_their_own_connection(void **state)
{
    struct pool *pool = *state;
    char *body = calloc(1, CHANNEL_REQUEST_SIZE_MAX);
    struct call call;

    init_shared(&call, pool, "/status?200");
    call.request.body = body;
    call.request.body_size = CHANNEL_REQUEST_SIZE_MAX - 200;
    call_submit(&call);
    expect_answer(&call, "");
    assert_int_equal(count_connections(pool), 0);

    init_shared(&call, pool, "/status?200");
    call.request.body = body;
    call.request.body_size = CHANNEL_REQUEST_SIZE_MAX;
    call_submit(&call);
    expect_answer(&call, "");
    assert_int_equal(count_connections(pool), 1);

    init_shared(&call, pool, "/a");
    call.request.method = "GET";
    call_submit(&call);
    expect_answer(&call, "GET /a ");
    free(body);
}

static void large_responses_arrive_whole(void **state)
{
    struct pool *pool = *state;
    struct call calls[8];

    for (size_t i = 0; i < 8; i++) {
        submit_shared(&calls[i], pool, "/large?1000000");
    }
    fixture_wait(pool->fixture, &pool->n_done, 8);
    for (size_t i = 0; i < 8; i++) {
        call_assert_ended(&calls[i], ERROR_NONE, true);
        assert_int_equal(calls[i].request.response_size, 1000000);
        call_close(&calls[i]);
    }
}

static void cancellation_and_timeout_reach_the_handler(void **state)
{
    struct pool *pool = *state;
    struct call calls[3];

    hold(&calls[0], pool);
    hold(&calls[1], pool);
    peer_cancel(pool->peers, &calls[0].request);
    expect_error(&calls[0], ERROR_CANCELED, true);
    fixture_wait(pool->fixture, &pool->fixture->n_gone, 1);
    init_shared(&calls[2], pool, "/wait");
    calls[2].request.deadline_us = clock_monotonic_us();
    call_submit(&calls[2]);
    expect_error(&calls[2], ERROR_TIMEOUT, true);
    fixture_wait(pool->fixture, &pool->fixture->n_gone, 2);
    fixture_answer(pool->fixture, "unwanted");
    fixture_answer(pool->fixture, "wanted");
    fixture_answer(pool->fixture, "unwanted");
    expect_answer(&calls[1], "wanted");
}

static void closed_client_cancels_all_its_requests(void **state)
{
    struct pool *pool = *state;
    struct call calls[2];

    hold(&calls[0], pool);
    hold(&calls[1], pool);
    pool_close(pool);
    expect_error(&calls[0], ERROR_CANCELED, true);
    expect_error(&calls[1], ERROR_CANCELED, true);
    fixture_wait(pool->fixture, &pool->fixture->n_gone, 2);
    fixture_answer(pool->fixture, "");
    fixture_answer(pool->fixture, "");
}

static void stopping_server_answers_what_it_has_begun(void **state)
{
    struct pool *pool = *state;
    struct call begun;
    struct call late;

    hold(&begun, pool);
    fixture_begin_stop(pool->fixture, TIMEOUT_MS);
    submit_shared(&late, pool, "/late");
    call_await(&late);
    assert_int_equal(late.request.status, 503);
    assert_null(peer_header_get(&late.request, "Retry-After"));
    call_close(&late);
    fixture_answer(pool->fixture, "done");
    expect_answer(&begun, "done");
    fixture_wait_stopped(pool->fixture);
}

static void stopping_server_cuts_the_channel_after_its_time(void **state)
{
    struct pool *pool = *state;
    struct call call;

    pool->fixture->answer_when_gone = true;
    hold(&call, pool);
    fixture_stop(pool->fixture, 0);
    expect_error(&call, ERROR_IO, true);
}

/* The fixture's server takes every connection for one of member 7. */
static void new_channel_of_a_member_ends_its_earlier_one(void **state)
{
    struct pool *pool = *state;
    struct call earlier;
    struct call later;

    pool->fixture->answer_when_gone = true;
    hold(&earlier, pool);
    init_shared(&later, pool, "/a");
    later.request.member_id = 2;
    call_submit(&later);
    expect_answer(&later, "POST /a ");
    assert_int_equal(pool->fixture->n_gone, 1);
    expect_error(&earlier, ERROR_IO, true);
}

static void member_without_channels_gets_plain_requests(void **state)
{
    struct pool *pool = *state;
    char text[1000];
    struct call call;

    pool->where = AT_THE_TEST;
    submit_shared(&call, pool, "/first");
    await_text(pool, 0, text, sizeof text);
    assert_string_equal(text, CHANNEL_REQUEST);
    pool_reply(pool, 0, EMPTY_ANSWER);
    await_text(pool, 1, text, sizeof text);
    assert_non_null(strstr(text, "POST /first HTTP/1.1\r\n"));
    pool_reply(pool, 1, EMPTY_ANSWER);
    expect_answer(&call, "");

    submit_shared(&call, pool, "/second");
    await_text(pool, 1, text, sizeof text);
    pool_reply(pool, 1, EMPTY_ANSWER);
    expect_answer(&call, "");
    assert_int_equal(pool->n_connects, 2);
}

static void request_isnt_sent_before_the_channel_is_open(void **state)
{
    struct pool *pool = *state;
    char text[1000];
    struct call call;

    pool->where = AT_THE_TEST;
    submit_shared(&call, pool, "/a");
    await_text(pool, 0, text, sizeof text);
    pool_hang_up(pool, 0);
    expect_error(&call, ERROR_IO, false);
    pool->where = NOWHERE;
    submit_shared(&call, pool, "/a");
    expect_error(&call, ERROR_UNAVAILABLE, false);
}

static void client_refuses_invalid_frames(void **state)
{
    static const char frames[][9] = {
        "\0\0\0\0\0\0\0\x09",   /* A free slot. */
        "\0\0\0\0\0\0\x01\0",   /* No such slot. */
        "\x7f\0\0\0\0\0\0\x01", /* Too large. */
        "\0\0\0\0\0\0\0\x01",   /* The request's slot, but no response. */
    };
    struct pool *pool = *state;
    char text[1000];
    struct call call;

    pool->where = AT_THE_TEST;
    for (unsigned i = 0; i < 4; i++) {
        submit_shared(&call, pool, "/a");
        await_text(pool, i, text, sizeof text);
        pool_reply(pool, i, CHANNEL_GREETING);
        await_text(pool, i, text, sizeof text);
        assert_int_equal(send(pool->fds[i], frames[i], 8, 0), 8);
        expect_error(&call, ERROR_PROTOCOL, true);
    }
}

/* Opens a channel as a member, and sends PAYLOAD in slot 0 with SIZE in its header. */
static unsigned send_frame(struct pool *pool, const char *payload, uint32_t size)
{
    const struct http_peer peer = {.kind = HTTP_PEER_MEMBER, .member_id = 7};
    const uint32_t header[2] = {htonl(size), 0};
    char text[1000];
    struct error error;
    unsigned n = pool->n_connects++;
    int fds[2];

    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, fds), 0);
    assert_int_equal(http_server_adopt(pool->fixture->server, fds[1], &peer, &error), ERROR_NONE);
    pool->fds[n] = fds[0];
    pool_reply(pool, n, CHANNEL_REQUEST);
    await_text(pool, n, text, sizeof text);
    assert_string_equal(text, CHANNEL_GREETING);
    assert_int_equal(send(fds[0], header, sizeof header, 0), sizeof header);
    pool_reply(pool, n, payload);
    return n;
}

static void server_refuses_invalid_frames(void **state)
{
    static const char *const payloads[] = {
        "nonsense\r\n",
        "GET / HTTP/1.1\r\nHost: a\r\n\r\n",
        "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\n",
        "POST / HTTP/1.1\r\nHost: a\r\n\r\nPOST",
    };
    struct pool *pool = *state;
    char text[1000];
    unsigned n;

    for (size_t i = 0; i < 4; i++) {
        n = send_frame(pool, payloads[i], (uint32_t)strlen(payloads[i]));
        await_text(pool, n, text, sizeof text);
        assert_memory_equal(text + 8, "HTTP/1.1 400 ", 13);
    }
    n = send_frame(pool, "", CHANNEL_REQUEST_SIZE_MAX + 1);
    while (!pool_is_closed(pool, n)) {
        uv_run(&pool->fixture->loop, UV_RUN_NOWAIT);
    }
    assert_int_equal(pool->fixture->n_handled, 0);
}

static void local_client_gets_no_channel(void **state)
{
    struct pool *pool = *state;
    struct client client;

    client_connect(pool->fixture, &client);
    client_send_text(&client, CHANNEL_REQUEST);
    client_expect(&client, 200, "OPTIONS /internal ");
    client_close(&client);
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, pool_set_up, pool_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(more_requests_than_slots_overtake_a_slow_one),
        TEST(large_request_and_get_have_their_own_connection),
        TEST(large_responses_arrive_whole),
        TEST(cancellation_and_timeout_reach_the_handler),
        TEST(closed_client_cancels_all_its_requests),
        TEST(stopping_server_answers_what_it_has_begun),
        TEST(stopping_server_cuts_the_channel_after_its_time),
        TEST(new_channel_of_a_member_ends_its_earlier_one),
        TEST(member_without_channels_gets_plain_requests),
        TEST(request_isnt_sent_before_the_channel_is_open),
        TEST(client_refuses_invalid_frames),
        TEST(server_refuses_invalid_frames),
        TEST(local_client_gets_no_channel),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
