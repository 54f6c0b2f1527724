/* The prober against the real kernel. The peer has all of 198.19.0.0/16, and drops what is sent to
 * 198.20.0.0/16. */
#include "test/unit/wire_fixture.h"
#include "traffic/checks/probe_once.h"
#include "traffic/checks/prober.h"
#include "traffic/net/probe_target.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/ssl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#define PORT_HTTP   80
#define PORT_MUTE   81 /* It accepts nothing, and reads no datagram. */
#define PORT_CLOSED 82
#define PORT_ECHO   7
#define FILES_MAX   512
#define CHECKS_MAX  31000
#define NEVER_MS    (10 * WIRE_PATIENCE_MS)

#define SETTINGS(INTERVAL_MS, TIMEOUT_MS, N_SUCCESSES, ...)                                        \
    {                                                                                              \
        .interval_ms = (INTERVAL_MS), .timeout_ms = (TIMEOUT_MS), .n_successes = (N_SUCCESSES),    \
        .n_failures = __VA_ARGS__                                                                  \
    }
#define PATH(TEXT) .texts[CHECK_HTTP_PATH] = (TEXT)
#define TARGET(ADDRESS, PROTOCOL, PORT, STATUS)                                                    \
    {                                                                                              \
        .address = (ADDRESS), .protocol = (PROTOCOL), .first = (PORT), .last = (PORT),             \
        .status = (STATUS)                                                                         \
    }

struct check {
    struct probe_subscriber subscriber;
    enum check_status status;
    char reason[PROBE_REASON_SIZE];
    unsigned n_changes;
    unsigned n_slow_outcomes;
};

static const struct check_settings fast = SETTINGS(20, NEVER_MS, 2, 2);
static const struct check_settings once = SETTINGS(NEVER_MS, NEVER_MS, 1, 1);
static const char *const peers[] = {"198.18.0.2", "2001:db8::2"};

static struct machine node;
static struct machine peer;
static struct prober *prober;
static struct check checks[CHECKS_MAX];
static size_t n_checks;
static size_t n_by_status[CHECK_OFFLINE + 1]; /* Changes to each. */

static const char *response; /* NULL: the server only closes. */
/* If not NULL, it replaces RESPONSE after the next request from a listen address. */
static const char *response_after_source;
static char request[4096];
static unsigned n_requests;
static int mute_fds[2];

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

static void on_status(struct probe_subscriber *subscriber, enum check_status status,
                      const char *reason)
{
    struct check *check = subscriber->data;

    assert_int_not_equal(status, check->status);
    assert_int_equal(reason[0] == '\0', status == CHECK_ONLINE);
    assert_int_equal(subscriber->cause == CAUSE_NONE, status == CHECK_ONLINE);
    check->status = status;
    check->n_changes++;
    n_by_status[status]++;
    snprintf(check->reason, sizeof check->reason, "%s", reason);
}

static struct check *add_known(struct ip address, uint8_t protocol, unsigned port,
                               const struct check_settings *settings, enum check_status status)
{
    const struct service_check target = TARGET(address, protocol, (uint16_t)port, status);
    struct check *check = &checks[n_checks++];

    *check =
        (struct check){.subscriber = {.data = check, .on_status = on_status}, .status = status};
    prober_add(prober, &check->subscriber, &target, settings);
    assert_int_equal(check->n_changes, 0);
    return check;
}

static struct check *add(const char *address, uint8_t protocol, unsigned port,
                         const struct check_settings *settings)
{
    return add_known(wire_ip(address), protocol, port, settings, CHECK_UNKNOWN);
}

static void remove_all(void)
{
    while (n_checks > 0) {
        prober_remove(prober, &checks[--n_checks].subscriber);
    }
}

/* REASON is "" for online. */
static void expect(const struct check *check, const char *reason)
{
    WIRE_WAIT(check->status != CHECK_UNKNOWN);
    assert_string_equal(check->reason, reason);
}

static int open_port(int type, uint16_t port)
{
    const struct sockaddr_in6 any = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    int fd;

    wire_enter(&peer);
    fd = socket(AF_INET6, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    assert_int_equal(bind(fd, (const void *)&any, sizeof any), 0);
    assert_true(type == SOCK_DGRAM || listen(fd, 4096) == 0);
    return fd;
}

static void serve(int fd, uv_poll_cb on_readable)
{
    uv_poll_t *poll = malloc(sizeof *poll);

    assert_non_null(poll);
    assert_int_equal(uv_poll_init(&peer.loop, poll, fd), 0);
    uv_poll_start(poll, UV_READABLE, on_readable);
}

static int fd_of(const void *poll)
{
    int fd = -1;

    assert_int_equal(uv_fileno(poll, &fd), 0);
    return fd;
}

static void on_served(uv_handle_t *handle)
{
    free(handle);
}

static void stop_serving(uv_handle_t *handle, void *data)
{
    (void)data;
    if (!uv_is_closing(handle)) {
        int fd = fd_of(handle);

        uv_close(handle, on_served);
        close(fd);
    }
}

static void on_request(uv_poll_t *poll, int status, int events)
{
    ssize_t size = read(fd_of(poll), request, sizeof request - 1);
    struct sockaddr_in6 sender = {0};
    bool is_from_source =
        getpeername(fd_of(poll), (void *)&sender, &(socklen_t){sizeof sender}) == 0 &&
        sender.sin6_addr.s6_addr[12] == 192; /* The address is mapped from IPv4. */

    (void)status;
    (void)events;
    if (size > 0) {
        request[size] = '\0';
        n_requests++;
        if (response != NULL) {
            send(fd_of(poll), response, strlen(response), MSG_NOSIGNAL);
        }
        if (is_from_source && response_after_source != NULL) {
            response = response_after_source;
            response_after_source = NULL;
        }
    }
    stop_serving((uv_handle_t *)poll, NULL);
}

static void on_connection(uv_poll_t *poll, int status, int events)
{
    int fd = accept4(fd_of(poll), NULL, NULL, SOCK_CLOEXEC);

    (void)status;
    (void)events;
    if (fd >= 0) {
        serve(fd, on_request);
    }
}

static void on_datagram(uv_poll_t *poll, int status, int events)
{
    union socket_address sender;
    socklen_t size = sizeof sender;

    (void)status;
    (void)events;
    memset(request, 0, sizeof request);
    if (recvfrom(fd_of(poll), request, sizeof request - 1, 0, &sender.any, &size) >= 0) {
        sendto(fd_of(poll), "here", 4, 0, &sender.any, size);
    }
}

static int set_up(void **state)
{
    (void)state;
    wire_start(&peer);
    wire_start(&node);
    wire_do(&node,
            "ip link add eth0 type veth peer eth0 netns /proc/$PPID/fd/%d; ip link set eth0 up;"
            "ip address add 198.18.0.1/24 dev eth0; ip address add 2001:db8::1/64 dev eth0;"
            "ip route add 198.19.0.0/16 via 198.18.0.2; ip route add 198.20.0.0/16 via 198.18.0.2",
            peer.namespace);
    wire_do(&peer, "ip link set eth0 up; ip address add 198.18.0.2/24 dev eth0;"
                   "ip address add 2001:db8::2/64 dev eth0; ip route add blackhole 198.20.0.0/16;"
                   "ip route add local 198.19.0.0/16 dev lo");
    WIRE_WAIT(wire_holds(&node, "ip link show eth0 | grep -q 'state UP'") &&
              wire_holds(&peer, "ip link show eth0 | grep -q 'state UP';"
                                "! ip address | grep -q tentative"));
    serve(open_port(SOCK_STREAM, PORT_HTTP), on_connection);
    serve(open_port(SOCK_DGRAM, PORT_ECHO), on_datagram);
    mute_fds[0] = open_port(SOCK_STREAM, PORT_MUTE);
    mute_fds[1] = open_port(SOCK_DGRAM, PORT_MUTE);
    prober = prober_open(&node.loop);
    memset(n_by_status, 0, sizeof n_by_status);
    n_requests = 0;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    remove_all();
    is_tls_stuck = false;
    prober_close(prober, NULL, NULL);
    uv_walk(&peer.loop, stop_serving, NULL);
    close(mute_fds[0]);
    close(mute_fds[1]);
    wire_stop_all();
    return 0;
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
    check->subscriber.on_outcome = on_result_freeze;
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

static void sends_datagrams(void **state)
{
    const struct check_settings brief = SETTINGS(NEVER_MS, 100, 1, 1);

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        add(peers[i], IPPROTO_UDP, PORT_ECHO, &once);
        add(peers[i], IPPROTO_UDP, PORT_MUTE, &brief);
        add(peers[i], IPPROTO_UDP, PORT_CLOSED, &once);
        add(peers[i], IPPROTO_UDP, PORT_CLOSED, &fast);
    }
    for (size_t i = 0; i < n_checks; i++) {
        expect(&checks[i], i % 4 < 2 ? "" : "Connection refused");
    }
    expect(add("192.0.2.1", IPPROTO_UDP, PORT_ECHO, &once), "Network is unreachable");
}

/* The kernel sends six errors at once, and then one a second. */
static void waits_for_the_limit_on_errors(void **state)
{
    const struct check_settings settings = SETTINGS(NEVER_MS, 2000, 1, 1);

    (void)state;
    for (unsigned i = 0; i < 9; i++) {
        add(peers[0], IPPROTO_UDP, 1000 + i, &settings);
    }
    add(peers[0], IPPROTO_UDP, PORT_MUTE, &settings);
    WIRE_WAIT(n_by_status[CHECK_ONLINE] + n_by_status[CHECK_OFFLINE] == n_checks);
    assert_int_equal(n_by_status[CHECK_OFFLINE], 9);
    assert_int_equal(checks[9].status, CHECK_ONLINE);
}

static void counts_errors_that_come_after_the_timeout(void **state)
{
    const struct check_settings settings = SETTINGS(500, 20, 3, 3);
    struct check *check;

    (void)state;
    wire_do(&node, "echo 100 >/proc/sys/net/ipv4/neigh/eth0/retrans_time_ms");
    check = add_known(wire_ip("198.18.0.3"), IPPROTO_UDP, PORT_ECHO, &settings, CHECK_ONLINE);
    WIRE_WAIT(check->status == CHECK_OFFLINE);
    assert_string_equal(check->reason, "No route to host");
}

static void limits_connecting_but_not_the_response(void **state)
{
    const struct check_settings settings =
        SETTINGS(NEVER_MS, NEVER_MS, 1, 1, PATH("/"), .connect_ms = 50);
    struct check *waiting = add(peers[0], IPPROTO_TCP, PORT_MUTE, &settings);

    (void)state;
    expect(add("198.20.0.1", IPPROTO_TCP, PORT_HTTP, &settings), "Timed out");
    wire_run_for(100);
    assert_int_equal(waiting->status, CHECK_UNKNOWN);
}

/* The defaults of a lan network, with shorter times. */
#define LAN_SETTINGS(TIMEOUT_MS, ...) SETTINGS(100, TIMEOUT_MS, 3, 3, .prompt_ms = 150, __VA_ARGS__)

static void count_slowness(struct probe_subscriber *subscriber, const char *reason)
{
    (void)reason;
    ((struct check *)subscriber->data)->n_slow_outcomes += subscriber->is_slow;
}

/* The server never answers the connections of its hang. */
static void a_hung_target_is_slow_until_a_side_probe_passes(void **state)
{
    const struct check_settings settings = LAN_SETTINGS(NEVER_MS, PATH("/"));
    struct check *check =
        add_known(wire_ip(peers[0]), IPPROTO_TCP, PORT_MUTE, &settings, CHECK_ONLINE);
    struct check *late;
    int first;

    (void)state;
    check->subscriber.on_outcome = count_slowness;
    WIRE_WAIT(check->subscriber.is_slow);
    assert_int_equal(check->n_slow_outcomes, 1);
    late = add(peers[0], IPPROTO_TCP, PORT_MUTE, &settings);
    WIRE_WAIT(late->subscriber.is_slow);
    assert_int_equal(late->status, CHECK_UNKNOWN);

    first = accept4(mute_fds[0], NULL, NULL, SOCK_CLOEXEC);
    assert_true(first >= 0);
    response = "HTTP/1.0 200 \r\n\r\n";
    serve(dup(mute_fds[0]), on_connection);
    WIRE_WAIT(!check->subscriber.is_slow);
    assert_int_equal(check->n_changes, 0);
    assert_int_equal(late->status, CHECK_ONLINE);
    close(first);
}

static void a_late_answer_passes(void **state)
{
    const struct check_settings settings = LAN_SETTINGS(NEVER_MS, PATH("/"));
    struct check *check = add(peers[0], IPPROTO_TCP, PORT_MUTE, &settings);
    int first;

    (void)state;
    WIRE_WAIT(check->subscriber.is_slow);
    first = accept4(mute_fds[0], NULL, NULL, SOCK_CLOEXEC);
    assert_int_equal(send(first, "HTTP/1.0 200 ", 13, MSG_NOSIGNAL), 13);
    expect(check, "");
    assert_true(check->subscriber.is_slow);
    close(first);
}

static void a_slow_target_goes_offline_at_the_whole_timeout(void **state)
{
    const struct check_settings settings = LAN_SETTINGS(1500, PATH("/"));
    struct check *check =
        add_known(wire_ip(peers[0]), IPPROTO_TCP, PORT_MUTE, &settings, CHECK_ONLINE);

    (void)state;
    WIRE_WAIT(check->status == CHECK_OFFLINE);
    assert_string_equal(check->reason, "Timed out: expected an HTTP status, got nothing");
    assert_false(check->subscriber.is_slow);
}

/* The kernel would trust its entry for an hour. A host that only drops the packets is slow. */
static void a_host_that_is_gone_is_not_slow(void **state)
{
    const struct check_settings settings = LAN_SETTINGS(NEVER_MS, .has_default_interval = true);
    struct check *dropping;
    struct check *gone;

    (void)state;
    wire_do(&node, "cd /proc/sys/net/ipv4/neigh/eth0; echo 100 >retrans_time_ms;"
                   "echo 3600000 >base_reachable_time_ms;"
                   "ip neighbour add 198.18.0.3 lladdr 02:00:00:00:00:03 dev eth0 nud reachable");
    wire_do(&peer,
            "nft 'table inet t { chain c { type filter hook input priority 0;"
            " tcp dport %d drop; }; }'",
            PORT_CLOSED);
    wire_do(&node, "nft 'table inet t { chain c { type filter hook input priority 0;"
                   " icmp type destination-unreachable drop; }; }'");
    dropping = add(peers[0], IPPROTO_TCP, PORT_CLOSED, &settings);
    gone = add("198.18.0.3", IPPROTO_TCP, PORT_HTTP, &settings);
    expect(gone, "No route to host");
    WIRE_WAIT(dropping->subscriber.is_slow);
    assert_int_equal(dropping->status, CHECK_UNKNOWN);
}

static void a_dead_host_fails_for_udp_with_its_tcp_port(void **state)
{
    const struct check_settings settings = SETTINGS(20, 100, 1, 1);
    struct check *check = add("198.20.0.1", IPPROTO_UDP, PORT_MUTE, &settings);

    (void)state;
    expect(check, ""); /* It may be one that ignores pings. */
    add("198.20.0.1", IPPROTO_TCP, PORT_MUTE, &settings);
    WIRE_WAIT(check->status == CHECK_OFFLINE);
    assert_string_equal(check->reason, "The host doesn't answer");
    assert_int_equal(check->subscriber.cause, CAUSE_DEAD_HOST);
}

static void a_silent_tcp_port_beside_an_open_one_shows_no_dead_host(void **state)
{
    const struct check_settings brief = SETTINGS(NEVER_MS, 100, 1, 1);
    const struct check_settings other = SETTINGS(NEVER_MS, 101, 1, 1);

    (void)state;
    wire_do(&peer,
            "nft 'table inet t { chain c { type filter hook input priority 0;"
            " icmp type echo-request drop; tcp dport %d drop; }; }'",
            PORT_CLOSED);
    expect(add(peers[0], IPPROTO_UDP, PORT_MUTE, &brief), "");
    expect(add(peers[0], IPPROTO_TCP, PORT_MUTE, &once), "");
    expect(add(peers[0], IPPROTO_TCP, PORT_CLOSED, &brief), "Timed out");
    expect(add(peers[0], IPPROTO_UDP, PORT_MUTE, &other), "");
}

/* The peer has a way back to 192.0.2.0/25 and 2001:db8:1::/64. The kernel translates only while a
 * chain asks for it. */
static void allow_sources(void)
{
    wire_do(&node, "nft 'table inet t { chain c { type nat hook postrouting priority 0;"
                   " ct status dnat accept; }; }'");
    wire_do(&peer, "ip route add 192.0.2.0/25 via 198.18.0.1;"
                   "ip route add 2001:db8:1::/64 via 2001:db8::1");
}

static void on_once(void *data, enum probe_outcome outcome, struct probe_reason reason)
{
    (void)reason;
    *(int *)data = (int)outcome;
}

static int probe_from(const char *source, const char *target, uint8_t protocol, uint16_t port)
{
    const struct ip address = wire_ip(source);
    static int outcome;

    outcome = PROBE_UNKNOWN;
    while (outcome == PROBE_UNKNOWN) { /* The result on a machine that has stalled. */
        const struct probe_once_options options = {.address = wire_ip(target),
                                                   .protocol = protocol,
                                                   .port = port,
                                                   .source = &address,
                                                   .timeout_ms = 200,
                                                   .data = &outcome,
                                                   .done = on_once};
        struct probe_once *probe;
        struct error error;

        outcome = -1;
        wire_enter(&node);
        assert_int_equal(probe_once_start(prober, &options, &probe, &error), 0);
        WIRE_WAIT(outcome >= 0);
    }
    return outcome;
}

static void tells_a_missing_way_back_from_a_dead_target(void **state)
{
    static const char *const routed[] = {"192.0.2.80", "2001:db8:1::80"};
    static const char *const unrouted[] = {"192.0.2.200", "2001:db8:2::80"};

    (void)state;
    allow_sources();
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(probe_from(routed[i], peers[i], IPPROTO_TCP, PORT_MUTE), PROBE_ANSWERED);
        assert_int_equal(probe_from(routed[i], peers[i], IPPROTO_UDP, PORT_MUTE), PROBE_SILENT);
        assert_int_equal(probe_from(routed[i], peers[i], IPPROTO_UDP, PORT_CLOSED), PROBE_DOWN);
        assert_int_equal(probe_from(unrouted[i], peers[i], IPPROTO_TCP, PORT_MUTE),
                         PROBE_NO_WAY_BACK);
        assert_int_equal(probe_from(unrouted[i], peers[i], IPPROTO_TCP, PORT_CLOSED), PROBE_DOWN);
        assert_int_equal(probe_from(unrouted[i], peers[i], IPPROTO_UDP, PORT_CLOSED), PROBE_DOWN);
    }
}

static struct check *add_from(const struct ip *source, uint16_t port,
                              const struct check_settings *settings)
{
    const struct service_check target = TARGET(wire_ip(peers[0]), IPPROTO_TCP, port, CHECK_UNKNOWN);
    struct check *check = &checks[n_checks++];

    *check =
        (struct check){.subscriber = {.data = check, .source = source, .on_status = on_status}};
    prober_add(prober, &check->subscriber, &target, settings);
    return check;
}

static void counts_late_errors_of_the_control(void **state)
{
    const struct check_settings settings = SETTINGS(500, 20, 3, 3);
    const struct service_check target =
        TARGET(wire_ip("198.18.0.3"), IPPROTO_UDP, PORT_ECHO, CHECK_ONLINE);
    const struct ip source = wire_ip("192.0.2.200");
    struct check *check = &checks[n_checks++];

    (void)state;
    allow_sources();
    wire_do(&node, "echo 100 >/proc/sys/net/ipv4/neigh/eth0/retrans_time_ms");
    *check =
        (struct check){.subscriber = {.data = check, .source = &source, .on_status = on_status}};
    prober_add(prober, &check->subscriber, &target, &settings);
    WIRE_WAIT(check->status == CHECK_OFFLINE);
    assert_string_equal(check->reason, "No route to host");
}

static void gives_neighbours_time_to_learn_a_source(void **state)
{
    const struct check_settings brief = SETTINGS(20, 50, 1, 1);
    const struct ip source = wire_ip("192.0.2.200");
    uint64_t start_ms;
    struct check *check;

    (void)state;
    allow_sources();
    start_ms = uv_now(&node.loop);
    check = add_from(&source, PORT_MUTE, &brief);
    expect(check, "Timed out, but only from the listen address: set traffic.source=node");
    assert_int_equal(check->subscriber.cause, CAUSE_SOURCE);
    assert_true(uv_now(&node.loop) - start_ms >= 3000);
}

static void refuse_blame_of_source(struct probe_subscriber *subscriber, const char *reason)
{
    (void)reason;
    assert_int_not_equal(subscriber->outcome, PROBE_NO_WAY_BACK);
}

static void recovery_before_the_control_is_no_missing_way_back(void **state)
{
    const struct check_settings page = SETTINGS(200, NEVER_MS, 1, 1, PATH("/"));
    const struct ip source = wire_ip("192.0.2.80");
    struct check *check;
    uint64_t start_ms;

    (void)state;
    allow_sources();
    response = "HTTP/1.1 503 \r\n";
    check = add_from(&source, PORT_HTTP, &page);
    check->subscriber.on_outcome = refuse_blame_of_source;
    expect(check, "HTTP status 503 instead of 200-399");
    start_ms = uv_now(&node.loop);
    WIRE_WAIT(uv_now(&node.loop) - start_ms > 3500); /* The time to learn a source. */
    response_after_source = "HTTP/1.1 200 \r\n";
    WIRE_WAIT(check->status == CHECK_ONLINE);
}

static void sources_have_a_limit(void **state)
{
    const struct ip first = wire_ip("192.0.2.0");
    struct ip source = first;

    (void)state;
    for (size_t i = 0; i < PROBER_SOURCES_MAX; i++) {
        assert_true(prober_takes_source(prober, &source));
        add_from(&source, PORT_MUTE, &once);
        assert_true(ip_next(&source, &source));
    }
    assert_false(prober_takes_source(prober, &source));
    assert_true(prober_takes_source(prober, &first));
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

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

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
        TEST(sends_datagrams),
        TEST(waits_for_the_limit_on_errors),
        TEST(counts_errors_that_come_after_the_timeout),
        TEST(limits_connecting_but_not_the_response),
        TEST(a_hung_target_is_slow_until_a_side_probe_passes),
        TEST(a_late_answer_passes),
        TEST(a_slow_target_goes_offline_at_the_whole_timeout),
        TEST(a_host_that_is_gone_is_not_slow),
        TEST(a_dead_host_fails_for_udp_with_its_tcp_port),
        TEST(a_silent_tcp_port_beside_an_open_one_shows_no_dead_host),
        TEST(tells_a_missing_way_back_from_a_dead_target),
        TEST(counts_late_errors_of_the_control),
        TEST(gives_neighbours_time_to_learn_a_source),
        TEST(recovery_before_the_control_is_no_missing_way_back),
        TEST(sources_have_a_limit),
        TEST(black_holes_hold_up_no_other_target),
        TEST(many_targets_stretch_the_default_interval),
        TEST(tls_holds_up_nothing_and_blames_no_target),
    };

    wire_isolate();
    if (setrlimit(RLIMIT_NOFILE, &(struct rlimit){FILES_MAX, FILES_MAX}) != 0) {
        perror("setrlimit");
        return 1;
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
