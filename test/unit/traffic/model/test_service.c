/* Records become services. */
#include "base/buffer.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/plan_fixture.h"
#include "traffic/model/catalog/service_builder.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#define COUNT(ARRAY) (sizeof(ARRAY) / sizeof(ARRAY)[0])
#define LIST(NAME, TYPE, ...)                                                                      \
    .NAME = (TYPE[]){__VA_ARGS__}, .n_##NAME = COUNT(((TYPE[]){__VA_ARGS__}))
#define CONFIG(...)   LIST(config, struct lbstate_pair, __VA_ARGS__)
#define BACKENDS(...) LIST(backends, struct lbstate_backend, __VA_ARGS__)
#define PORTS(...)    LIST(ports, struct lbstate_load_balancer_port, __VA_ARGS__)
#define BACKEND(NAME, ADDRESS, PORT, ...)                                                          \
    {                                                                                              \
        .name = (NAME), .target_address = (ADDRESS), .target_port = (PORT), __VA_ARGS__            \
    }
#define PORT(PROTOCOL, LISTEN, ...)                                                                \
    {                                                                                              \
        .protocol = (PROTOCOL), .listen_port = (LISTEN),                                           \
        LIST(target_backend, const char *, __VA_ARGS__)                                            \
    }
#define LB(...) (&(struct lbstate_load_balancer){.listen_address = "192.0.2.80", __VA_ARGS__})

/* A line for each port. A target is ADDRESS:PORT*WEIGHT, its state and backend, and its check. */
static void assert_ports(const struct service *service, const char *expected)
{
    struct buffer text = {0};

    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        buffer_printf(&text, "%s %u-%u", port->protocol == IPPROTO_TCP ? "tcp" : "udp", port->first,
                      port->last);
        for (size_t k = 0; k < port->n_targets; k++) {
            const struct target *target = &port->targets[k];
            char address[IP_TEXT_SIZE];

            ip_format(&target->address, address);
            buffer_printf(&text, " %s:%u*%u%c%u", address, target->port, target->weight,
                          "ado"[target->state], target -> backend);
            if (service_check_of(service, target) != NULL) {
                const struct service_check *check = service_check_of(service, target);

                assert_int_equal(ip_compare(&check->address, &target->address), 0);
                assert_int_equal(check->protocol, port->protocol);
                buffer_printf(&text, "?%u-%u", check->first, check->last);
                if (check->listen_port != 0) {
                    buffer_printf(&text, "@%u", check->listen_port);
                }
            }
        }
        buffer_append_char(&text, '\n');
    }
    assert_string_equal(buffer_string(&text), expected);
    buffer_close(&text);
}

/* Returns a copy, so that each test shows that a copy needs nothing of its original. */
static const struct service *make(const struct lbstate_load_balancer *record)
{
    const struct service *service;
    const struct service *copy;
    struct error error;

    assert_int_equal(service_from_load_balancer(record, &service, &error), ERROR_NONE);
    copy = service_new(service);
    assert_non_null(copy);
    service_unref(service);
    return copy;
}

static void assert_lb(const struct lbstate_load_balancer *record, const char *expected)
{
    const struct service *service = make(record);

    assert_ports(service, expected);
    service_unref(service);
}

static void assert_refused(const struct lbstate_load_balancer *record, int code, const char *text)
{
    const struct service *service = NULL;
    struct error error;

    assert_int_equal(service_from_load_balancer(record, &service, &error), code);
    assert_non_null(strstr(error.message, text));
    assert_null(service);
}

static void test_ports_and_targets_are_ordered(void **state)
{
    (void)state;
    assert_lb(LB(BACKENDS(BACKEND("a", "10.0.0.10", "8080", .weight = 5),
                          BACKEND("b", "10.0.0.9", "", .state = LBSTATE_BACKEND_STATE_OFF),
                          BACKEND("c", "10.0.0.10", "81", .state = LBSTATE_BACKEND_STATE_UNKNOWN)),
                 PORTS(PORT("udp", "53", "b"), PORT("tcp", "443, 80-90", "a", "b", "c"),
                       {.protocol = "tcp", .listen_port = "65535"})),
              "tcp 80-90 10.0.0.9:0*1o1 10.0.0.10:81*1d2 10.0.0.10:8080*5a0\n"
              "tcp 443-443 10.0.0.9:0*1o1 10.0.0.10:81*1d2 10.0.0.10:8080*5a0\n"
              "tcp 65535-65535\n"
              "udp 53-53 10.0.0.9:0*1o1\n");
    assert_lb(LB(.n_ports = 0), "");
}

static void test_the_nth_listen_port_leads_to_the_nth_target_port(void **state)
{
    (void)state;
    assert_lb(LB(CONFIG({"healthcheck", "true"}),
                 BACKENDS(BACKEND("a", "10.0.0.1", "7,100-104,9-10"), BACKEND("b", "10.0.0.2", "")),
                 PORTS(PORT("tcp", "443,100-106", "a", "b"))),
              "tcp 100-104 10.0.0.1:0*1a0?100-104 10.0.0.2:0*1a1?100-106\n"
              "tcp 105-105 10.0.0.1:9*1a0?9-10 10.0.0.2:0*1a1?100-106\n"
              "tcp 106-106 10.0.0.1:10*1a0?9-10 10.0.0.2:0*1a1?100-106\n"
              "tcp 443-443 10.0.0.1:7*1a0?7-7 10.0.0.2:0*1a1?443-443\n");
}

static void test_the_same_backend_twice(void **state)
{
    (void)state;
    assert_lb(LB(BACKENDS(BACKEND("a", "10.0.0.1", "80", .state = LBSTATE_BACKEND_STATE_OFF),
                          BACKEND("b", "10.0.0.1", "80")),
                 PORTS(PORT("tcp", "1", "b", "b"), PORT("tcp", "2", "a", "b"))),
              "tcp 1-1 10.0.0.1:80*1a1\n"
              "tcp 2-2 10.0.0.1:80*1a1 10.0.0.1:80*1d0\n");
}

static void test_targets_share_checks(void **state)
{
    const struct service *service =
        make(LB(CONFIG({"healthcheck", "on"}),
                BACKENDS(BACKEND("a", "10.0.0.1", "80"), BACKEND("b", "10.0.0.1", "80")),
                PORTS(PORT("tcp", "1,3", "a", "b"), PORT("udp", "1", "a"))));
    struct service_check key = {.protocol = IPPROTO_UDP, .first = 80, .last = 80};

    (void)state;
    assert_int_equal(service->n_checks, 2);
    assert_true(ip_parse("10.0.0.1", &key.address));
    assert_ptr_equal(service_find_check(service, &key), &service->checks[1]);
    key.last = 81;
    assert_null(service_find_check(service, &key));
    service_unref(service);
}

static void test_settings(void **state)
{
    const struct service *service =
        make(LB(CONFIG({"healthcheck", "true"}, {"healthcheck.interval", "0"},
                       {"healthcheck.failure_count", "0"}),
                PORTS({.protocol = "tcp", .listen_port = "80"})));

    (void)state;
    assert_int_equal(service->settings->interval_ms, 10000);
    assert_int_equal(service->settings->timeout_ms, 30000);
    assert_int_equal(service->settings->connect_ms, 9000);
    assert_int_equal(service->settings->n_successes, 3);
    assert_int_equal(service->settings->n_failures, 3);
    assert_null(service->settings->texts[CHECK_HTTP_PATH]);
    assert_false(service->has_affinity || service->source != SOURCE_LISTEN || service->has_default);
    service_unref(service);

    service = make(LB(CONFIG({"healthcheck.interval", "2"}, {"healthcheck.timeout", "4294967295"},
                             {"healthcheck.success_count", "5"}, {"healthcheck.failure_count", "1"},
                             {"healthcheck.http_path", "/up"}, {"traffic.affinity", "yes"},
                             {"traffic.preserve_source", "1"}, {"healthcheck", "true"}),
                      PORTS({.protocol = "tcp", .listen_port = "80"})));
    assert_int_equal(service->settings->interval_ms, 2000);
    assert_int_equal(service->settings->timeout_ms, UINT32_MAX);
    assert_int_equal(service->settings->connect_ms, 0);
    assert_int_equal(service->settings->n_successes, 5);
    assert_int_equal(service->settings->n_failures, 1);
    assert_string_equal(service->settings->texts[CHECK_HTTP_PATH], "/up");
    assert_true(service->has_affinity && service->source == SOURCE_CLIENT);
    service_unref(service);
}

static void test_ports_have_their_own_checks(void **state)
{
    const struct service *service =
        make(LB(CONFIG({"healthcheck", "true"}, {"healthcheck.http_path", "/primary"},
                       {"healthcheck.tls_ca", "PEM"}, {"tcp.3.healthcheck.http_path", "/replica"},
                       {"tcp.3.healthcheck.initial", "offline"}, {"tcp.3.healthcheck.port", "8008"},
                       {"tcp.5.healthcheck", "false"}),
                BACKENDS(BACKEND("a", "10.0.0.1", "80")),
                PORTS(PORT("tcp", "1", "a"), PORT("tcp", "2-4", "a"), PORT("tcp", "5", "a"),
                      PORT("udp", "3", "a"))));
    const struct target *general = service->ports[0].targets;
    const struct target *own = service->ports[1].targets;
    const struct check_settings *of_general =
        &service->settings[service_check_of(service, general)->settings];
    const struct check_settings *of_own =
        &service->settings[service_check_of(service, own)->settings];

    (void)state;
    assert_ports(service, "tcp 1-1 10.0.0.1:80*1a0?80-80\n"
                          "tcp 2-4 10.0.0.1:80*1a0?80-80@3\n"
                          "tcp 5-5 10.0.0.1:80*1a0\n"
                          "udp 3-3 10.0.0.1:80*1a0?80-80\n");
    assert_int_equal(service->n_checks, 3);
    assert_true(service->has_blind_port);
    assert_string_equal(of_general->texts[CHECK_HTTP_PATH], "/primary");
    assert_string_equal(of_own->texts[CHECK_HTTP_PATH], "/replica");
    assert_string_equal(of_own->texts[CHECK_TLS_CA], "PEM");
    assert_ptr_equal(of_own->texts[CHECK_TLS_CA], of_general->texts[CHECK_TLS_CA]);
    assert_false(service_check_of(service, general)->is_elsewhere);
    assert_true(service_check_of(service, own)->is_elsewhere);

    assert_int_equal(plan_condition(PLAN_OF(service), general), CONDITION_UNKNOWN);
    assert_int_equal(plan_condition(PLAN_OF(service), own), CONDITION_AWAITED);
    service_unref(service);
}

static void test_ports_have_their_own_methods(void **state)
{
    const struct service *service =
        make(LB(CONFIG({"healthcheck", "true"}, {"traffic.balance", "least-connections"},
                       {"tcp.4.traffic.balance", "single"}, {"tcp.6.traffic.balance", "random"},
                       {"traffic.slow_start", "3600"}, {"traffic.affinity_timeout", "7"}),
                BACKENDS(BACKEND("a", "10.0.0.1", "80", .weight = 1)),
                PORTS(PORT("tcp", "1,3-5", "a"), PORT("tcp", "6", "a"), PORT("udp", "4", "a"))));

    (void)state;
    assert_int_equal(service->ports[0].balance, BALANCE_SINGLE);
    assert_int_equal(service->ports[1].balance, BALANCE_SINGLE);
    assert_int_equal(service->ports[2].balance, BALANCE_RANDOM);
    assert_int_equal(service->ports[3].balance, BALANCE_LEAST_CONNECTIONS);
    assert_int_equal(service->n_checks, 2); /* The TCP ports still share theirs. */
    assert_int_equal(service->slow_start_s, 3600);
    assert_int_equal(service->affinity_timeout_s, 7);
    assert_true(service->has_affinity);
    service_unref(service);
}

static void test_invalid_balancing_keys_count_as_unset(void **state)
{
    const struct service *service =
        make(LB(CONFIG({"traffic.balance", "first"}, {"traffic.slow_start", "3601"},
                       {"traffic.affinity_timeout", "-1"}),
                PORTS({.protocol = "tcp", .listen_port = "80"})));

    (void)state;
    assert_int_equal(service->ports[0].balance, BALANCE_RANDOM);
    assert_int_equal(service->slow_start_s, 0);
    assert_int_equal(service->affinity_timeout_s, 0);
    assert_false(service->has_affinity);
    service_unref(service);
}

static void test_size_limit(void **state)
{
    const struct service *service =
        make(LB(BACKENDS(BACKEND("a", "10.0.0.1", "2-32769")), PORTS(PORT("tcp", "1-32768", "a"))));

    (void)state;
    assert_int_equal(service->n_ports, 32768);
    service_unref(service);
    assert_refused(
        LB(BACKENDS(BACKEND("a", "10.0.0.1", "2-32770")), PORTS(PORT("tcp", "1-32769", "a"))),
        ERROR_TOO_LARGE, "more than 65536");
    assert_lb(LB(BACKENDS(BACKEND("a", "10.0.0.1", "1-65535")), PORTS(PORT("tcp", "1-65535", "a"))),
              "tcp 1-65535 10.0.0.1:0*1a0\n");
}

/* An administrator's SQL can store these. */
static void test_damaged_records_are_refused(void **state)
{
    (void)state;
    assert_refused(&(struct lbstate_load_balancer){.listen_address = "x"}, ERROR_INVALID,
                   "listen address");
    assert_refused(LB(BACKENDS(BACKEND("a", "::1", ""))), ERROR_INVALID, "isn't an IPv4 address");
    assert_refused(LB(BACKENDS(BACKEND("a", "10.0.0.1", ",,"))), ERROR_INVALID, "port number");
    assert_refused(LB(PORTS(PORT("tcp", "80", "a"))), ERROR_INVALID, "no backend \"a\"");
    assert_refused(LB(PORTS({.protocol = "sctp", .listen_port = "1"})), ERROR_INVALID, "protocol");
    assert_refused(LB(PORTS({.protocol = "tcp", .listen_port = "1-9,9"})), ERROR_INVALID,
                   "port 9 twice");
    assert_refused(LB(BACKENDS(BACKEND("a", "10.0.0.1", "1-2")), PORTS(PORT("tcp", "1-3", "a"))),
                   ERROR_INVALID, "3 listen ports lead to 2");
}

static void test_forward(void **state)
{
    const struct lbstate_forward record = {
        .listen_address = "2001:db8::80",
        CONFIG({"target_address", "2001:DB8:0::1"}, {"traffic.preserve_source", "true"}),
        LIST(ports, struct lbstate_forward_port,
             {.protocol = "udp", .listen_port = "5-9", .target_address = "2001:db8::2"},
             {.protocol = "tcp",
              .listen_port = "22,23",
              .target_port = "2222-2223",
              .target_address = "2001:db8::3",
              .snat = true}),
    };
    char address[IP_TEXT_SIZE];
    const struct service *service;
    struct error error;

    (void)state;
    assert_int_equal(service_from_forward(&record, &service, &error), ERROR_NONE);
    assert_ports(service, "tcp 22-22 2001:db8::3:2222*1a1\n"
                          "tcp 23-23 2001:db8::3:2223*1a1\n"
                          "udp 5-9 2001:db8::2:0*1a0\n");
    assert_true(service->has_default && service->source == SOURCE_CLIENT);
    ip_format(&service->default_target, address);
    assert_string_equal(address, "2001:db8::1");
    service_unref(service);
}

static void the_record_decides_the_source_before_its_network(void **state)
{
    static const struct {
        const char *source;
        const char *preserve;
        enum service_source of_network;
        enum service_source expected;
    } cases[] = {
        {"", "", SOURCE_LISTEN, SOURCE_LISTEN},
        {"", "", SOURCE_NODE, SOURCE_NODE},
        {"", "", SOURCE_CLIENT, SOURCE_CLIENT},
        {"", "true", SOURCE_NODE, SOURCE_CLIENT},
        {"", "false", SOURCE_NODE, SOURCE_NODE},
        {"", "false", SOURCE_CLIENT, SOURCE_LISTEN},
        {"listen", "", SOURCE_NODE, SOURCE_LISTEN},
        {"client", "", SOURCE_LISTEN, SOURCE_CLIENT},
        {"client", "true", SOURCE_LISTEN, SOURCE_CLIENT},
        {"node", "false", SOURCE_CLIENT, SOURCE_NODE},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct source_keys keys = source_read(cases[i].source, cases[i].preserve);

        assert_int_equal(source_resolve(keys, cases[i].of_network), cases[i].expected);
    }
}

static bool keeps_connections(const struct lbstate_load_balancer *record)
{
    const struct service *service = make(record);
    const bool keeps = service->keeps_connections;

    service_unref(service);
    return keeps;
}

static void only_nat_flows_are_copied(void **state)
{
    struct lbstate_forward forward = {.listen_address = "192.0.2.80",
                                      CONFIG({"traffic.keep_connections", "off"})};
    const struct service *service;
    struct error error;

    (void)state;
    assert_true(keeps_connections(LB(CONFIG({"traffic.keep_connections", ""}))));
    assert_true(keeps_connections(LB(CONFIG({"traffic.source", "node"}))));
    assert_false(keeps_connections(LB(CONFIG({"traffic.keep_connections", "false"}))));
    assert_false(keeps_connections(LB(CONFIG({"traffic.mode", "direct"}))));
    for (forward.n_config = 0; forward.n_config <= 1; forward.n_config++) {
        assert_int_equal(service_from_forward(&forward, &service, &error), ERROR_NONE);
        assert_int_equal(service->keeps_connections, forward.n_config == 0);
        service_unref(service);
    }
}

static void udp_ports_get_their_own_timeouts(void **state)
{
    struct lbstate_load_balancer *record =
        LB(CONFIG({"traffic.udp_timeout", "60"}, {"udp.7.traffic.udp_timeout", "900"}),
           BACKENDS(BACKEND("a", "192.0.2.1", "")),
           PORTS(PORT("udp", "7,1001-2023", "a"), PORT("tcp", "7", "a"), PORT("udp", "8", "a")));
    const struct service *service = make(record);
    struct error error = ERROR_INIT;

    (void)state;
    assert_int_equal(service->udp_timeout_s, 60);
    assert_int_equal(service_find_port(service, IPPROTO_UDP, 7)->udp_timeout_s, 900);
    assert_int_equal(service_find_port(service, IPPROTO_UDP, 2023)->udp_timeout_s, 900);
    assert_int_equal(service_find_port(service, IPPROTO_UDP, 8)->udp_timeout_s, 0);
    assert_int_equal(service_find_port(service, IPPROTO_TCP, 7)->udp_timeout_s, 0);
    service_unref(service);

    record->ports[0].listen_port = "7,1001-2024";
    assert_int_equal(service_from_load_balancer(record, &service, &error), ERROR_TOO_LARGE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(udp_ports_get_their_own_timeouts),
        cmocka_unit_test(only_nat_flows_are_copied),
        cmocka_unit_test(the_record_decides_the_source_before_its_network),
        cmocka_unit_test(test_ports_and_targets_are_ordered),
        cmocka_unit_test(test_the_nth_listen_port_leads_to_the_nth_target_port),
        cmocka_unit_test(test_the_same_backend_twice),
        cmocka_unit_test(test_targets_share_checks),
        cmocka_unit_test(test_settings),
        cmocka_unit_test(test_ports_have_their_own_checks),
        cmocka_unit_test(test_ports_have_their_own_methods),
        cmocka_unit_test(test_invalid_balancing_keys_count_as_unset),
        cmocka_unit_test(test_size_limit),
        cmocka_unit_test(test_damaged_records_are_refused),
        cmocka_unit_test(test_forward),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
