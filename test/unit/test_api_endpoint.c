/* The way of a connection from a tunnel's thread to the loop. The clock is a stand-in. */
#include "api/endpoint.h"
#include "test/lib/cmocka_all.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

static uint64_t now_us = 1;

uint64_t __wrap_clock_monotonic_us(void);
uint64_t __wrap_clock_monotonic_us(void)
{
    return now_us;
}

static void on_request(struct http_request *request, void *data)
{
    ++*(unsigned *)data;
    http_respond(request, 200, NULL, 0, "", 0);
}

static void on_stopped(void *data)
{
    (void)data;
}

static void keep_alive(uv_idle_t *idle)
{
    (void)idle;
}

/* A client sends a write, and the loop comes to it after WAIT_S. Returns how often it was served. */
static unsigned serve_after(unsigned wait_s)
{
    static const char request[] = "DELETE / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
    unsigned n_served = 0;
    uv_loop_t loop;
    const struct http_server_options options = {
        .loop = &loop, .limits = HTTP_LIMITS_DEFAULT, .handler = on_request, .data = &n_served};
    struct http_server *server;
    struct endpoint *endpoint;
    struct error error;
    uv_idle_t busy; /* Otherwise the loop wouldn't run. */
    int fds[2];
    char byte;

    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(uv_idle_init(&loop, &busy), 0);
    assert_int_equal(uv_idle_start(&busy, keep_alive), 0);
    assert_int_equal(http_server_open(&options, &server, &error), ERROR_NONE);
    assert_int_equal(endpoint_open(&loop, NULL, NULL, &endpoint, &error), ERROR_NONE);
    endpoint_set_server(endpoint, server);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
    assert_int_equal(write(fds[0], request, sizeof request - 1), sizeof request - 1);
    endpoint_accept(fds[1], &(struct tunnel_peer){.is_client = true}, endpoint);

    now_us += wait_s * UINT64_C(1000000);
    while (read(fds[0], &byte, 1) < 0 && errno == EAGAIN) {
        uv_run(&loop, UV_RUN_NOWAIT);
    }

    close(fds[0]);
    uv_close((uv_handle_t *)&busy, NULL);
    endpoint_close(endpoint);
    http_server_stop(server, 0, on_stopped, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
    return n_served;
}

static void write_that_waited_for_a_hung_loop_is_dropped(void **state)
{
    (void)state;
    assert_int_equal(serve_after(ENDPOINT_WAITING_S_MAX), 1);
    assert_int_equal(serve_after(ENDPOINT_WAITING_S_MAX + 1), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(write_that_waited_for_a_hung_loop_is_dropped),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
