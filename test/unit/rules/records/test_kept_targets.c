/* Changes of records whose network has lost its subnet: targets may stay and go, but not come. */
#include "rules/records/forward.h"
#include "rules/records/load_balancer.h"
#include "test/lib/cmocka_all.h"

#include <string.h>

/* A new field of a backend or a port must not break the tables here. */
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"

#define PORT_TARGET    "10.10.10.5"
#define DEFAULT_TARGET "10.10.10.6"

static struct string_pair none_config[] = {{"ipv4.address", "none"}};
static const struct network network = {
    .name = "ovn0", .type = NETWORK_OVN, .config = {.pairs = none_config, .n_pairs = 1}};

struct change {
    const char *target;
    const char *default_target; /* NULL: none. */
    int code;
};

static int change_forward(const char *target, const char *default_target)
{
    struct string_pair old_config = {"target_address", DEFAULT_TARGET};
    struct string_pair new_config = {"target_address", default_target};
    struct network_forward_port old_port = {"", "tcp", "80", "", PORT_TARGET, false};
    struct network_forward_port new_port = {"", "tcp", "80", "", target, false};
    struct network_forward current = {.frontend = {.listen_address = "198.51.100.41",
                                                   .description = "",
                                                   .location = "",
                                                   .config = {.pairs = &old_config, .n_pairs = 1}},
                                      .ports = &old_port,
                                      .n_ports = 1};
    struct network_forward changed = current;
    struct error error;
    struct ip listen;

    changed.ports = &new_port;
    changed.frontend.config =
        (struct string_map){.pairs = &new_config, .n_pairs = default_target != NULL};
    assert_true(ip_parse(current.frontend.listen_address, &listen));
    return forward_validate(&current, &changed, &listen, &network, &error);
}

static void forwards_get_no_new_targets(void **state)
{
    static const struct change changes[] = {
        {PORT_TARGET, DEFAULT_TARGET, ERROR_NONE},  {PORT_TARGET, NULL, ERROR_NONE},
        {PORT_TARGET, "10.10.10.7", ERROR_INVALID}, {"10.10.10.7", DEFAULT_TARGET, ERROR_INVALID},
        {"10.10.10.7", NULL, ERROR_INVALID},
    };

    (void)state;
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        assert_int_equal(change_forward(changes[i].target, changes[i].default_target),
                         changes[i].code);
    }
}

static int change_load_balancer(const char *target)
{
    struct network_load_balancer_backend old_backend = {"b1",           "",   "80", PORT_TARGET, 1,
                                                        BACKEND_ACTIVE, false};
    struct network_load_balancer_backend new_backend = {"b1",           "",   "81", target, 1,
                                                        BACKEND_ACTIVE, false};
    struct network_load_balancer current = {
        .frontend = {.listen_address = "198.51.100.41", .description = "", .location = ""},
        .backends = &old_backend,
        .n_backends = 1};
    struct network_load_balancer changed = current;
    struct error error;
    struct ip listen;

    changed.backends = &new_backend;
    assert_true(ip_parse(current.frontend.listen_address, &listen));
    return load_balancer_validate(&current, &changed, &listen, &network, &error);
}

static void load_balancers_get_no_new_targets(void **state)
{
    (void)state;
    assert_int_equal(change_load_balancer(PORT_TARGET), ERROR_NONE);
    assert_int_equal(change_load_balancer("10.10.10.7"), ERROR_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(forwards_get_no_new_targets),
        cmocka_unit_test(load_balancers_get_no_new_targets),
    };

    return cmocka_run_group_tests_name("kept targets", tests, NULL, NULL);
}
