/* The prober: probes from a listen address, which show a missing way back. */
#include "test/unit/traffic/probes/prober_fixture.h"
#include "traffic/probes/probe_once.h"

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

        outcome = -1;
        wire_enter(&node);
        probe_once_start(prober, &options);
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
    const struct service_check target = TARGET(wire_ip(peers[0]), IPPROTO_TCP, port);
    struct check *check = &checks[n_checks++];

    *check =
        (struct check){.subscriber = {.data = check, .source = source, .on_change = on_change}};
    prober_add(prober, &check->subscriber, &target, CHECK_UNKNOWN, settings);
    return check;
}

static void counts_late_errors_of_the_control(void **state)
{
    const struct check_settings settings = SETTINGS(500, 20, 3, 3);
    const struct service_check target = TARGET(wire_ip("198.18.0.3"), IPPROTO_UDP, PORT_ECHO);
    const struct ip source = wire_ip("192.0.2.200");
    struct check *check = &checks[n_checks++];

    (void)state;
    allow_sources();
    wire_do(&node, "echo 100 >/proc/sys/net/ipv4/neigh/eth0/retrans_time_ms");
    *check =
        (struct check){.subscriber = {.data = check, .source = &source, .on_change = on_change}};
    prober_add(prober, &check->subscriber, &target, CHECK_ONLINE, &settings);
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
    expect(check, "Timed out, but only from the listen address: set traffic.source=node; "
                  "for a ban or rate limit, raise healthcheck.interval");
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
    check->observe = refuse_blame_of_source;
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
        assert_true(prober_takes_source(prober, 0, &source));
        add_from(&source, PORT_MUTE, &once);
        assert_true(ip_next(&source, &source));
    }
    assert_false(prober_takes_source(prober, 0, &source));
    assert_true(prober_takes_source(prober, 0, &first));
}

static void a_tenant_leaves_sources_to_others(void **state)
{
    struct check_settings settings = once;
    struct ip source = wire_ip("192.0.2.0");

    (void)state;
    settings.tenant = 1;
    for (size_t i = 0; i < PROBER_SOURCES_MAX / 2; i++) {
        assert_true(prober_takes_source(prober, 1, &source));
        add_from(&source, PORT_MUTE, &settings);
        assert_true(ip_next(&source, &source));
    }
    assert_false(prober_takes_source(prober, 1, &source));
    assert_true(prober_takes_source(prober, 2, &source));
    assert_true(prober_takes_source(prober, 0, &source));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(tells_a_missing_way_back_from_a_dead_target),
        TEST(counts_late_errors_of_the_control),
        TEST(gives_neighbours_time_to_learn_a_source),
        TEST(recovery_before_the_control_is_no_missing_way_back),
        TEST(sources_have_a_limit),
        TEST(a_tenant_leaves_sources_to_others),
    };

    wire_isolate();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
