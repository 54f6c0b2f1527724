/* The prober: whether a silent target is healthy, slow or gone. */
#include "test/unit/traffic/probes/prober_fixture.h"

#include <sys/socket.h>
#include <unistd.h>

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
    ((struct check *)subscriber->data)->n_slow_outcomes +=
        probe_is_slow(subscriber->responsiveness);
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
    check->observe = count_slowness;
    WIRE_WAIT(probe_is_slow(check->subscriber.responsiveness));
    assert_int_equal(check->n_slow_outcomes, 1);
    late = add(peers[0], IPPROTO_TCP, PORT_MUTE, &settings);
    WIRE_WAIT(probe_is_slow(late->subscriber.responsiveness));
    assert_int_equal(late->status, CHECK_UNKNOWN);

    first = accept4(mute_fds[0], NULL, NULL, SOCK_CLOEXEC);
    assert_true(first >= 0);
    response = "HTTP/1.0 200 \r\n\r\n";
    serve_response(dup(mute_fds[0]));
    WIRE_WAIT(!probe_is_slow(check->subscriber.responsiveness));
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
    WIRE_WAIT(probe_is_slow(check->subscriber.responsiveness));
    first = accept4(mute_fds[0], NULL, NULL, SOCK_CLOEXEC);
    assert_int_equal(send(first, "HTTP/1.0 200 ", 13, MSG_NOSIGNAL), 13);
    expect(check, "");
    assert_false(probe_is_slow(check->subscriber.responsiveness)); /* It has never been quicker. */
    close(first);
}

static void a_slow_target_goes_offline_at_the_whole_timeout(void **state)
{
    const struct check_settings settings = LAN_SETTINGS(1500, PATH("/"));
    struct check *check =
        add_known(wire_ip(peers[0]), IPPROTO_TCP, PORT_MUTE, &settings, CHECK_ONLINE);
    uint64_t start_ms;

    (void)state;
    start_ms = uv_now(&node.loop);
    WIRE_WAIT(check->status == CHECK_OFFLINE);
    assert_true(uv_now(&node.loop) - start_ms >= settings.timeout_ms);
    assert_string_equal(check->reason, "Timed out: expected an HTTP status, got nothing");
    assert_false(probe_is_slow(check->subscriber.responsiveness));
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
    WIRE_WAIT(probe_is_slow(dropping->subscriber.responsiveness));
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

int main(void)
{
    const struct CMUnitTest tests[] = {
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
    };

    wire_isolate();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
