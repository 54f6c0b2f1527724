/* Which listen ports of a load balancer have no usable backend. */
#include "test/lib/cmocka_all.h"

#include "rules/traffic/closed_ports.h"

/* A new field of a backend or a port must not break the tables here. */
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"

#define HOST_A "2001:db8::a"
#define HOST_B "2001:db8::b"

static const char *names[] = {"a", "b"};
static struct network_load_balancer_backend backends[2];
static struct network_load_balancer_port ports[2];
static struct network_load_balancer lb;
static struct traffic_target targets[8];
static struct traffic_health health;
static bool is_reported;
static struct arena arena;

static void set(const char *key, const char *value)
{
    assert_true(string_map_set(&lb.frontend.config, &arena, key, value));
}

static struct traffic_target *report(const char *address, int first, int last,
                                     enum health_status status)
{
    targets[health.n_targets] = (struct traffic_target){
        .address = address, .protocol = "tcp", .port = first, .last_port = last, .status = status};
    return &targets[health.n_targets++];
}

/* The first entry leads to both backends, and the second one to a. */
static int set_up(void **state)
{
    (void)state;
    backends[0] = (struct network_load_balancer_backend){
        .name = "a", .target_port = "", .target_address = "2001:DB8:0::A"};
    backends[1] = (struct network_load_balancer_backend){
        .name = "b", .target_port = "", .target_address = HOST_B};
    ports[0] = (struct network_load_balancer_port){"", "tcp", "80-81,90", names, 2};
    ports[1] = (struct network_load_balancer_port){"", "tcp", "443", names, 1};
    lb = (struct network_load_balancer){
        .backends = backends, .n_backends = 2, .ports = ports, .n_ports = 2};
    health = (struct traffic_health){.targets = targets};
    is_reported = true;
    set("healthcheck", "true");
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    arena_close(&arena);
    return 0;
}

/* Returns for each closed entry how many ports are closed, the first of them, and its reasons. */
static const char *judge(void)
{
    struct port_verdict verdicts[2];
    const char *text = "";
    struct error error;

    assert_int_equal(load_balancer_judge_ports(&lb, &health, is_reported, verdicts, &error),
                     ERROR_NONE);
    for (size_t i = 0; i < lb.n_ports; i++) {
        const struct closed_port *first = &verdicts[i].first;

        if (verdicts[i].n_closed > 0) {
            text = arena_printf(&arena, "%s%zu from %u%s%s%s;", text, verdicts[i].n_closed,
                                first->number, first->has_offline ? " offline" : "",
                                first->has_other_role ? " role" : "",
                                first->has_inactive ? " inactive" : "");
        }
    }
    return text;
}

static void each_listen_port_needs_a_backend(void **state)
{
    (void)state;
    assert_string_equal(judge(), "");
    report(HOST_A, 80, 81, HEALTH_OFFLINE);
    report(HOST_B, 90, 90, HEALTH_OFFLINE);
    assert_string_equal(judge(), "");
    backends[1].state = BACKEND_DRAIN;
    assert_string_equal(judge(), "2 from 80 offline inactive;");
    backends[1].state = BACKEND_ACTIVE;
    backends[0].state = BACKEND_OFF;
    assert_string_equal(judge(), "1 from 90 offline inactive;1 from 443 inactive;");
    ports[0].n_target_backend = 0;
    assert_string_equal(judge(), "3 from 80;1 from 443 inactive;");
}

static void listen_ports_lead_to_target_ports_in_order(void **state)
{
    (void)state;
    lb.n_ports = 1;
    backends[0].target_port = "7,8-9";
    backends[1].target_port = "5";
    report(HOST_A, 8, 9, HEALTH_OFFLINE)->other_role = true;
    assert_string_equal(judge(), "");
    report(HOST_B, 5, 5, HEALTH_OFFLINE);
    assert_string_equal(judge(), "2 from 81 offline role;");
}

static void an_entry_may_have_all_ports(void **state)
{
    (void)state;
    lb.n_ports = 1;
    ports[0].listen_port = "1-65534,65535";
    report(HOST_A, 65535, 65535, HEALTH_OFFLINE);
    report(HOST_B, 1, 65534, HEALTH_OFFLINE);
    assert_string_equal(judge(), "");
    report(HOST_B, 65535, 65535, HEALTH_OFFLINE);
    assert_string_equal(judge(), "1 from 65535 offline;");
}

static void only_the_check_of_the_entry_counts(void **state)
{
    struct traffic_target *target = report(HOST_A, 443, 443, HEALTH_OFFLINE);

    (void)state;
    assert_string_equal(judge(), "1 from 443 offline;");
    target->protocol = "udp";
    assert_string_equal(judge(), "");
    target->protocol = "tcp";
    set("tcp.443.healthcheck.port", "8008");
    assert_string_equal(judge(), "");
    target->listen_port = 443;
    assert_string_equal(judge(), "1 from 443 offline;");
    set("tcp.443.healthcheck", "false");
    assert_string_equal(judge(), "");
}

static void a_slow_target_is_usable(void **state)
{
    (void)state;
    report(HOST_A, 443, 443, HEALTH_OFFLINE)->cause = "slow";
    assert_string_equal(judge(), "");
    targets[0].cause = "timeout";
    assert_string_equal(judge(), "1 from 443 offline;");
}

static void a_first_probe_is_missed_only_if_it_would_be_stored(void **state)
{
    const char *list = "1000";

    (void)state;
    set("healthcheck.initial", "offline");
    report(HOST_B, 80, 81, HEALTH_ONLINE);
    assert_string_equal(judge(), "1 from 90 offline;1 from 443 offline;");
    is_reported = false;
    assert_string_equal(judge(), "");

    is_reported = true;
    for (int i = 1; i < HEALTH_STORED_CHECKS_MAX - 4; i++) {
        list = arena_printf(&arena, "%s,%d", list, 1000 + i);
    }
    ports[1].listen_port = list;
    assert_string_equal(judge(), "1 from 90 offline;1020 from 1000 offline;");
    ports[1].listen_port = arena_printf(&arena, "%s,443", list);
    assert_string_equal(judge(), "");
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_listen_port_needs_a_backend),
        TEST(listen_ports_lead_to_target_ports_in_order),
        TEST(an_entry_may_have_all_ports),
        TEST(only_the_check_of_the_entry_counts),
        TEST(a_slow_target_is_usable),
        TEST(a_first_probe_is_missed_only_if_it_would_be_stored),
    };

    return cmocka_run_group_tests_name("rules closed ports", tests, NULL, NULL);
}
