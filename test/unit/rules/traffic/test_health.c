/* The health of a load balancer's backends, which lbstate doesn't probe. */
#include "rules/traffic/health.h"
#include "test/lib/cmocka_all.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

static const char *both[] = {"b1", "b2"};

/* Writes each backend and its ports, such as "b1 10.0.0.1 tcp/80 tcp/82, ". */
static void summarise(const char *json, char *out, size_t size)
{
    json_t *root = json_loads(json, 0, NULL);
    json_t *backends = json_object_get(root, "backend_health");
    const char *name;
    json_t *backend;
    size_t used = 0;

    assert_non_null(backends);
    out[0] = '\0';
    json_object_foreach(backends, name, backend)
    {
        json_t *ports = json_object_get(backend, "ports");

        used += (size_t)snprintf(out + used, size - used, "%s %s", name,
                                 json_string_value(json_object_get(backend, "address")));
        for (size_t i = 0; i < json_array_size(ports); i++) {
            const char *protocol;
            const char *status;
            int port;

            assert_int_equal(json_unpack(json_array_get(ports, i), "{s:s, s:i, s:s}", "protocol",
                                         &protocol, "port", &port, "status", &status),
                             0);
            assert_string_equal(status, "unknown");
            used += (size_t)snprintf(out + used, size - used, " %s/%d", protocol, port);
        }
        used += (size_t)snprintf(out + used, size - used, ", ");
    }
    json_decref(root);
}

/* SUMMARY is that of a load balancer with two backends, and with PORTS. */
static void expect(const char *healthcheck, struct network_load_balancer_port *ports,
                   size_t n_ports, const char *summary)
{
    struct string_pair pairs[] = {{"healthcheck", healthcheck}};
    struct network_load_balancer_backend backends[] = {
        {.name = "b1", .target_port = "8080-8081,8081", .target_address = "10.0.0.1"},
        {.name = "b2", .target_port = "", .target_address = "10.0.0.2"},
    };
    const struct network_load_balancer lb = {
        .frontend = {.listen_address = "192.0.2.1", .config = {.pairs = pairs, .n_pairs = 1}},
        .backends = backends,
        .n_backends = 2,
        .ports = ports,
        .n_ports = n_ports,
    };
    struct buffer text = {0};
    struct error error = ERROR_INIT;
    struct json_writer w;
    char found[256];

    json_writer_init(&w, &text, false);
    assert_int_equal(load_balancer_health_to_json(&w, &lb, &(struct traffic_health){0}, &error),
                     ERROR_NONE);
    summarise(buffer_string(&text), found, sizeof found);
    assert_string_equal(found, summary);
    buffer_close(&text);
}

static void each_port_is_listed_once(void **state)
{
    struct network_load_balancer_port ports[] = {
        {.protocol = "udp", .listen_port = "53", .target_backend = both, .n_target_backend = 1},
        {.protocol = "tcp", .listen_port = "80,82", .target_backend = both, .n_target_backend = 2},
        {.protocol = "tcp", .listen_port = "443", .target_backend = both, .n_target_backend = 1},
    };

    (void)state;
    expect("true", ports, 3,
           "b1 10.0.0.1 tcp/8080 tcp/8081 udp/8080 udp/8081, b2 10.0.0.2 tcp/80 tcp/82, ");
    /* No port leads to the second backend. */
    expect("yes", ports, 1, "b1 10.0.0.1 udp/8080 udp/8081, b2 10.0.0.2, ");
}

static void without_health_checks_it_is_null(void **state)
{
    (void)state;
    expect("false", NULL, 0, "");
    expect("", NULL, 0, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_port_is_listed_once),
        cmocka_unit_test(without_health_checks_it_is_null),
    };

    return cmocka_run_group_tests_name("rules health", tests, NULL, NULL);
}
