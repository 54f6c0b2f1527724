/* The prober: each type of check, and its own limits. */
#include "test/unit/traffic/probes/prober_fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/ssl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

#define FILES_MAX 512

static atomic_bool is_tls_stuck;

int __real_SSL_do_handshake(SSL *ssl);
int __wrap_SSL_do_handshake(SSL *ssl);

int __wrap_SSL_do_handshake(SSL *ssl)
{
    while (is_tls_stuck) {
        uv_sleep(1);
    }
    return __real_SSL_do_handshake(ssl);
}

static void connects(void **state)
{
    const struct check_settings brief = SETTINGS(NEVER_MS, 600, 1, 1);
    struct check *check;
    int fd;

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        expect(add(peers[i], IPPROTO_TCP, PORT_MUTE, &once), "");
        expect(add(peers[i], IPPROTO_TCP, PORT_CLOSED, &once), "Connection refused");
    }
    expect(add("192.0.2.1", IPPROTO_TCP, PORT_HTTP, &once), "Network is unreachable");
    expect(add("198.20.0.1", IPPROTO_TCP, PORT_HTTP, &brief), "Timed out");
    wire_do(&node, "[ $(cat /proc/net/tcp /proc/net/tcp6 | wc -l) = 2 ]"); /* No TIME_WAIT. */

    check = add(peers[0], IPPROTO_TCP, PORT_CLOSED, &fast);
    expect(check, "Connection refused");
    fd = open_port(SOCK_STREAM, PORT_CLOSED);
    WIRE_WAIT(check->status == CHECK_ONLINE);
    close(fd);
    WIRE_WAIT(check->status == CHECK_OFFLINE);
    assert_int_equal(check->n_changes, 3);
}

static void requests_a_page(void **state)
{
    static char endless[20000];
    const struct {
        const char *response;
        const char *reason;
    } cases[] = {
        {"HTTP/1.1 503 \033[2Jevil\r\n\r\n", "HTTP status 503 instead of 200-399"},
        {"SSH-2.0-evil\r\n", "Not HTTP: \"SSH-2.0-evil\\r\\n\""},
        {NULL,
         "Closed: expected an HTTP status, got nothing; for a TLS port set healthcheck.type=https"},
        {endless, "Gave up after 16 KiB: expected a final HTTP status, got "
                  "\"HTTP/1.1 103 00000000000000000000000000000000000000000\"..."},
        {"HTTP/1.0 302 Found\r\n\r\n", ""},
    };
    struct check_settings settings = once;

    (void)state;
    snprintf(endless, sizeof endless, "HTTP/1.1 103 %018000d", 0);
    settings.texts[CHECK_HTTP_PATH] = "/health?deep=1";
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        remove_all();
        response = cases[i].response;
        expect(add(peers[1], IPPROTO_TCP, PORT_HTTP, &settings), cases[i].reason);
    }
    assert_string_equal(request, "GET /health?deep=1 HTTP/1.1\r\nHost: [2001:db8::2]:80\r\n"
                                 "User-Agent: lbtrafficd\r\nConnection: close\r\n\r\n");
    settings.timeout_ms = 100;
    expect(add(peers[0], IPPROTO_TCP, PORT_MUTE, &settings),
           "Timed out: expected an HTTP status, got nothing");
}

static void on_result_freeze(struct probe_subscriber *subscriber, const char *reason)
{
    (void)subscriber;
    (void)reason;
    node.is_frozen = true;
}

/* The server never closes. The node stands still from its result on, so no time passes for it. */
static void a_server_can_finish_its_response(void **state)
{
    static const char head[] = "HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\n";
    const struct check_settings settings = SETTINGS(NEVER_MS, NEVER_MS, 1, 1, PATH("/"));
    struct check *check = add(peers[0], IPPROTO_TCP, PORT_MUTE, &settings);
    ssize_t n = -1;
    int fd = -1;

    (void)state;
    check->observe = on_result_freeze;
    WIRE_WAIT(fd >= 0 || (fd = accept4(mute_fds[0], NULL, NULL, SOCK_NONBLOCK)) >= 0);
    WIRE_WAIT(n > 0 || (n = read(fd, request, sizeof request)) > 0);
    assert_int_equal(send(fd, head, sizeof head - 1, MSG_NOSIGNAL), sizeof head - 1);
    expect(check, "");
    assert_int_equal(send(fd, "{}", 2, MSG_NOSIGNAL), 2);
    remove_all();
    node.is_frozen = false;
    WIRE_WAIT(n == 0 || (n = read(fd, request, sizeof request)) == 0 || errno != EAGAIN);
    assert_int_equal(n, 0);
    close(fd);
}

static void sends_and_expects(void **state)
{
    struct check_settings settings = once;

    (void)state;
    response = "+PONG\r\n";
    settings.texts[CHECK_SEND] = "PING\\r\\n";
    expect(add(peers[0], IPPROTO_TCP, PORT_MUTE, &settings), "");
    expect(add(peers[0], IPPROTO_UDP, PORT_ECHO, &settings), "");
    assert_string_equal(request, "PING\r\n");

    settings.texts[CHECK_SEND] = "\\x41";
    settings.texts[CHECK_EXPECT] = "PONG";
    expect(add(peers[1], IPPROTO_TCP, PORT_HTTP, &settings), "");
    assert_string_equal(request, "A");
    expect(add(peers[1], IPPROTO_UDP, PORT_ECHO, &settings),
           "Wrong response: expected \"PONG\", got \"here\"");
    expect(add(peers[1], IPPROTO_UDP, PORT_CLOSED, &settings), "Connection refused");

    settings.texts[CHECK_SEND] = NULL;
    settings.texts[CHECK_EXPECT] = "her";
    expect(add(peers[0], IPPROTO_UDP, PORT_ECHO, &settings), "");
    settings.connect_ms = 50; /* A datagram's answer is its connection. */
    expect(add(peers[0], IPPROTO_UDP, PORT_MUTE, &settings),
           "Timed out: expected \"her\", got nothing");
}

static void probes_another_port_and_protocol(void **state)
{
    struct check_settings settings = once;

    (void)state;
    response = "HTTP/1.0 200 \r\n";
    settings.type = CHECK_HTTP;
    settings.port = PORT_HTTP;
    expect(add(peers[0], IPPROTO_UDP, PORT_CLOSED, &settings), "");
    expect(add(peers[0], IPPROTO_TCP, 1000, &settings), "");
    assert_int_equal(n_requests, 1);
    settings.port = PORT_CLOSED;
    expect(add(peers[0], IPPROTO_TCP, PORT_HTTP, &settings), "Port 82: Connection refused");
}

static void tls_meets_other_servers(void **state)
{
    static const char *const cases[][2] = {
        {"SSH-2.0\r\n", "Not TLS: \"SSH-2.0\\r\\n\""},
        {"\26\3\3\1\1", "Closed during the TLS handshake"},
        {"\26\1\1\1\1", "TLS has failed: wrong version number"},
    };
    struct check_settings settings = once;

    (void)state;
    settings.type = CHECK_HTTPS;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        remove_all();
        response = cases[i][0];
        expect(add(peers[0], IPPROTO_TCP, PORT_HTTP, &settings), cases[i][1]);
    }
}

static void shares_probes_and_their_status(void **state)
{
    struct check_settings settings = once;
    char path[] = "/";
    struct check *late;

    (void)state;
    response = "HTTP/1.1 500 \r\n\r\n";
    settings.texts[CHECK_HTTP_PATH] = "/";
    expect(add(peers[0], IPPROTO_TCP, PORT_HTTP, &settings), "HTTP status 500 instead of 200-399");
    settings.texts[CHECK_HTTP_PATH] = path;
    late = add_known(wire_ip(peers[0]), IPPROTO_TCP, PORT_HTTP, &settings, CHECK_ONLINE);
    WIRE_WAIT(late->status == CHECK_OFFLINE);
    assert_string_equal(late->reason, "HTTP status 500 instead of 200-399");
    assert_int_equal(n_requests, 1);
    assert_int_equal(checks[0].n_changes, 1);

    /* A known status changes only by the count. */
    settings = (struct check_settings)SETTINGS(10, NEVER_MS, 1, 5, PATH("/"));
    late = add_known(wire_ip(peers[0]), IPPROTO_TCP, PORT_HTTP, &settings, CHECK_ONLINE);
    WIRE_WAIT(late->status == CHECK_OFFLINE);
    assert_true(n_requests >= 1 + 5);
}

static void blames_no_target_for_its_own_faults(void **state)
{
    const struct check_settings brief = SETTINGS(NEVER_MS, 200, 1, 1);
    struct check *check = add(peers[0], IPPROTO_TCP, PORT_MUTE, &once);
    int fds[FILES_MAX];
    size_t n_fds = 0;

    (void)state;
    while ((fds[n_fds] = open("/dev/null", O_RDONLY | O_CLOEXEC)) >= 0) {
        n_fds++;
    }
    wire_run_for(50);
    while (n_fds > 0) {
        close(fds[--n_fds]);
    }
    assert_int_equal(check->status, CHECK_UNKNOWN);
    expect(check, "");

    check = add("198.20.0.1", IPPROTO_TCP, PORT_MUTE, &brief);
    wire_run_for(0);
    node.is_frozen = true;
    wire_run_for(600);
    node.is_frozen = false;
    wire_run_for(0);
    assert_int_equal(check->status, CHECK_UNKNOWN);
    expect(check, "Timed out");
}

static void add_many(const char *first, size_t n, uint8_t protocol,
                     const struct check_settings *settings)
{
    struct ip address = wire_ip(first);

    for (size_t i = 0; i < n; i++) {
        add_known(address, protocol, PORT_MUTE, settings, CHECK_UNKNOWN);
        assert_true(ip_next(&address, &address));
    }
}

/* There are more black holes, and more silent UDP ports, than descriptors. */
static void black_holes_hold_up_no_other_target(void **state)
{
    const struct check_settings brief = SETTINGS(NEVER_MS, 1000, 1, 1);

    (void)state;
    add_many("198.20.0.1", FILES_MAX + 1, IPPROTO_TCP, &once);
    add_many("198.19.0.1", 3000, IPPROTO_TCP, &once);
    add_many("198.19.0.1", 3000, IPPROTO_UDP, &brief);
    WIRE_WAIT(n_by_status[CHECK_ONLINE] == 6000);
    assert_int_equal(n_by_status[CHECK_OFFLINE], 0);
}

/* The other target is silent, too, so it needs a place in the slow queue. */
static void a_tenant_holds_up_no_other_target(void **state)
{
    const struct check_settings brief = SETTINGS(NEVER_MS, 700, 1, 1);
    struct check_settings loud = once;

    (void)state;
    loud.tenant = 1;
    add_many("198.20.0.1", FILES_MAX / 4 + 1, IPPROTO_TCP, &loud);
    expect(add("198.20.9.1", IPPROTO_TCP, PORT_MUTE, &brief), "Timed out");
}

/* Targets count even if they share their probes. */
static void many_targets_stretch_the_default_interval(void **state)
{
    const struct check_settings lan = SETTINGS(2000, 30000, 3, 3, .has_default_interval = true);

    (void)state;
    for (size_t i = 0; i < 30000; i++) {
        add(peers[0], IPPROTO_TCP, PORT_MUTE, &lan);
    }
    assert_int_equal(prober_get_interval_ms(prober, &lan), 10000);
    remove_all();
    assert_int_equal(prober_get_interval_ms(prober, &lan), 2000);
}

/* A thread that is stuck stands for one that can't keep up. */
static void tls_holds_up_nothing_and_blames_no_target(void **state)
{
    const struct check_settings brief = SETTINGS(NEVER_MS, 100, 1, 1, .type = CHECK_HTTPS);
    const size_t queue_size = FILES_MAX / 8;

    (void)state;
    is_tls_stuck = true;
    add_many("198.19.0.1", queue_size + 10, IPPROTO_TCP, &brief);
    wire_run_for(700);
    expect(add(peers[0], IPPROTO_TCP, PORT_MUTE, &once), "");
    assert_int_equal(n_by_status[CHECK_OFFLINE], 0);

    is_tls_stuck = false;
    WIRE_WAIT(n_by_status[CHECK_OFFLINE] == queue_size + 10);
    assert_string_equal(checks[0].reason, "Timed out during the TLS handshake");

    /* They are removed while the thread has one, and others wait for it. */
    remove_all();
    is_tls_stuck = true;
    add_many("198.19.1.1", queue_size + 10, IPPROTO_TCP, &brief);
    WIRE_WAIT(wire_holds(&node, "[ $(ss -Htn state established | wc -l) -ge %zu ]", queue_size));
}

static int tear_down_stuck_tls(void **state)
{
    remove_all();
    is_tls_stuck = false;
    return tear_down(state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(connects),
        TEST(requests_a_page),
        TEST(a_server_can_finish_its_response),
        TEST(sends_and_expects),
        TEST(probes_another_port_and_protocol),
        TEST(tls_meets_other_servers),
        TEST(shares_probes_and_their_status),
        TEST(blames_no_target_for_its_own_faults),
        TEST(black_holes_hold_up_no_other_target),
        TEST(a_tenant_holds_up_no_other_target),
        TEST(many_targets_stretch_the_default_interval),
        cmocka_unit_test_setup_teardown(tls_holds_up_nothing_and_blames_no_target, set_up,
                                        tear_down_stuck_tls),
    };

    wire_isolate();
    if (setrlimit(RLIMIT_NOFILE, &(struct rlimit){FILES_MAX, FILES_MAX}) != 0) {
        perror("setrlimit");
        return 1;
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
