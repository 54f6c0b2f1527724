/* Handshakes between slow members. The test relays each flight of TLS when it chooses to. */
#include "base/clock.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/tunnel_fixture.h"

#include <errno.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define TIMEOUT_MS 2000

enum { CLIENT, SERVER, OTHER }; /* Nodes of the fixture. */

static int listener; /* CLIENT takes it for SERVER. */
static atomic_uint n_server_steps;

int __real_SSL_do_handshake(SSL *ssl);
int __wrap_SSL_do_handshake(SSL *ssl);

int __wrap_SSL_do_handshake(SSL *ssl)
{
    n_server_steps += SSL_is_server(ssl) != 0;
    return __real_SSL_do_handshake(ssl);
}

struct relay {
    int client;
    int server;
};

static struct relay relay_accept(struct fixture *f)
{
    struct relay relay = {.client = fixture_accept(listener)};

    assert_true(relay.client >= 0);
    relay.server = fixture_tcp(f->nodes[SERVER].address);
    return relay;
}

static void relay_close(const struct relay *relay)
{
    close(relay->client);
    close(relay->server);
}

static bool is_readable(int fd, int timeout_ms)
{
    struct pollfd polled = {.fd = fd, .events = POLLIN};

    return TEMP_FAILURE_RETRY(poll(&polled, 1, timeout_ms)) == 1;
}

static void await_bytes(int fd)
{
    char byte;

    assert_int_equal(TEMP_FAILURE_RETRY(recv(fd, &byte, 1, MSG_PEEK)), 1);
}

/* OpenSSL sends a flight with one write. */
static void pass_flight(int from, int to)
{
    char data[16384];
    ssize_t size = TEMP_FAILURE_RETRY(recv(from, data, sizeof data, 0));

    assert_true(size > 0);
    assert_int_equal(send(to, data, (size_t)size, MSG_NOSIGNAL), size);
}

/* Passes the flights FIRST to LAST. Flights 0 to 2 are those of TLS, and 3 is the greeting. */
static void pass_flights(const struct relay *relay, unsigned first, unsigned last)
{
    for (unsigned i = first; i <= last; i++) {
        pass_flight(i % 2 == 0 ? relay->client : relay->server,
                    i % 2 == 0 ? relay->server : relay->client);
    }
}

/* Checks that the first bytes that reach SERVER are those written to OUT, without a further connection. */
static void expect_link(struct fixture *f, const struct relay *relay, int out)
{
    int in = fixture_accepted(&f->nodes[SERVER], NULL);

    fixture_write(out, "request");
    pass_flight(relay->client, relay->server);
    fixture_expect(in, "request");
    assert_false(is_readable(listener, 0));
    close(in);
    close(out);
    relay_close(relay);
}

static void test_progress_prolongs_a_handshake(void **state)
{
    struct fixture *f = *state;
    int out = fixture_connect(f, CLIENT, SERVER);
    struct relay relay = relay_accept(f);

    for (unsigned i = 0; i <= 2; i += 2) { /* Each side waits twice for over half of its timeout. */
        usleep(TIMEOUT_MS * 550);
        pass_flights(&relay, i, i + 1);
    }
    expect_link(f, &relay, out);
}

/* The last flight of TLS reaches SERVER in time, but its thread stalls beyond the timeout. */
static void test_own_stall_is_no_timeout(void **state)
{
    struct fixture *f = *state;
    int out = fixture_connect(f, CLIENT, SERVER);
    struct relay relay = relay_accept(f);
    int held;

    pass_flights(&relay, 0, 1);
    held = fixture_hold(f, OTHER, SERVER);
    pass_flights(&relay, 2, 2);
    usleep(TIMEOUT_MS * 1100);
    fixture_release(&f->nodes[SERVER]);
    await_bytes(relay.server); /* The greeting. */
    close(out);
    close(held);
    relay_close(&relay);
}

static void test_silence_after_progress_ends_a_handshake(void **state)
{
    struct fixture *f = *state;
    int out = fixture_connect(f, CLIENT, SERVER);
    struct relay relay = relay_accept(f);
    struct tunnel_status status;

    pass_flights(&relay, 0, 1);
    fixture_expect_eof(out);
    fixture_expect_eof(relay.server);
    tunnel_get_status(f->nodes[CLIENT].tunnel, f->nodes[SERVER].id, &status);
    assert_non_null(strstr(status.failure, "received nothing for 2000 ms"));
    close(out);
    relay_close(&relay);
}

static void test_single_bytes_are_no_progress(void **state)
{
    struct fixture *f = *state;
    int stranger = fixture_tcp(f->nodes[SERVER].address);
    unsigned n_bytes = 0;

    assert_int_equal(send(stranger, "\x16\x03\x01\x02\x00", 5, 0), 5); /* A record of 512 bytes. */
    while (!is_readable(stranger, TIMEOUT_MS / 10)) {
        assert_in_range(++n_bytes, 1, 500);
        (void)send(stranger, "\x01", 1, MSG_NOSIGNAL); /* The server may just have closed it. */
    }
    fixture_expect_eof(stranger);
    close(stranger);
}

static void test_next_caller_continues_a_handshake(void **state)
{
    struct fixture *f = *state;
    int out = fixture_connect(f, CLIENT, SERVER);
    struct relay relay = relay_accept(f);

    for (unsigned i = 0; i <= 3; i++) {
        await_bytes(i % 2 == 0 ? relay.client : relay.server);
        fixture_write(out, "given up");
        close(out);
        out = fixture_connect(f, CLIENT, SERVER);
        pass_flights(&relay, i, i);
    }
    expect_link(f, &relay, out);
}

static void await_links(struct fixture_node *node, uint64_t n_links)
{
    const uint64_t until_us = clock_monotonic_us() + FIXTURE_TIMEOUT_S * UINT64_C(1000000);
    struct tunnel_metrics metrics;

    do {
        assert_true(clock_monotonic_us() < until_us);
        usleep(1000);
        tunnel_get_metrics(node->tunnel, &metrics);
    } while (metrics.links != n_links);
}

/* Returns the relay of a link whose handshake has ended after its caller gave up. */
static struct relay leave_unused(struct fixture *f)
{
    int out = fixture_connect(f, CLIENT, SERVER);
    struct relay relay = relay_accept(f);
    int other[2];

    fixture_write(out, "given up");
    close(out);
    pass_flights(&relay, 0, 3);
    /* CLIENT reads the greeting before it has served a later link. */
    fixture_open_http(f, OTHER, CLIENT, &other[0], &other[1]);
    close(other[0]);
    close(other[1]);
    return relay;
}

static void test_finished_handshake_waits_for_the_next_caller(void **state)
{
    struct fixture *f = *state;
    struct relay relay = leave_unused(f);

    assert_false(is_readable(relay.client, 0));
    expect_link(f, &relay, fixture_connect(f, CLIENT, SERVER));
}

static void test_unused_link_ends(void **state)
{
    struct fixture *f = *state;
    struct relay relay = leave_unused(f);

    fixture_expect_eof(relay.client);
    await_links(&f->nodes[CLIENT], 0);
    relay_close(&relay);
}

static void test_abandoned_connections_get_no_answer(void **state)
{
    struct fixture *f = *state;
    int held = fixture_hold(f, OTHER, SERVER);
    int out = fixture_connect(f, CLIENT, SERVER);
    struct relay relay = relay_accept(f);

    n_server_steps = 0;
    pass_flights(&relay, 0, 0);
    assert_int_equal(shutdown(relay.server, SHUT_WR), 0);
    fixture_release(&f->nodes[SERVER]);
    fixture_expect_eof(relay.server);
    assert_int_equal(n_server_steps, 0);
    close(out);
    close(held);
    relay_close(&relay);
}

static int set_up_with(void **state, unsigned timeout_ms)
{
    struct fixture *f = fixture_new(&(struct tunnel_options){.handshake_timeout_ms = timeout_ms});
    char address[MEMBER_ADDRESS_MAX + 1];
    struct error error;
    bool changed;

    listener = fixture_listen(address);
    assert_int_equal(directory_holder_move(f->nodes[CLIENT].holder, f->nodes[SERVER].id, address,
                                           &changed, &error),
                     ERROR_NONE);
    tunnel_directory_changed(f->nodes[CLIENT].tunnel);
    *state = f;
    return 0;
}

static int set_up_impatient(void **state)
{
    return set_up_with(state, TIMEOUT_MS);
}

static int set_up_patient(void **state)
{
    return set_up_with(state, FIXTURE_TIMEOUT_S * 1000);
}

static int tear_down(void **state)
{
    fixture_free(*state);
    close(listener);
    return 0;
}

#define TEST(NAME, SET_UP) cmocka_unit_test_setup_teardown(NAME, SET_UP, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_progress_prolongs_a_handshake, set_up_impatient),
        TEST(test_own_stall_is_no_timeout, set_up_impatient),
        TEST(test_silence_after_progress_ends_a_handshake, set_up_impatient),
        TEST(test_single_bytes_are_no_progress, set_up_impatient),
        TEST(test_next_caller_continues_a_handshake, set_up_patient),
        TEST(test_finished_handshake_waits_for_the_next_caller, set_up_patient),
        TEST(test_unused_link_ends, set_up_patient),
        TEST(test_abandoned_connections_get_no_answer, set_up_patient),
    };

    return cmocka_run_group_tests_name("tunnel_slow", tests, NULL, NULL);
}
