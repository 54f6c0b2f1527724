/* Records that became invalid since they were made: a change that makes nothing worse is allowed. */
#include "rules/ip.h"
#include "rules/records/forward.h"
#include "rules/records/load_balancer.h"
#include "rules/records/network.h"
#include "test/lib/cmocka_all.h"

#include <string.h>

/* Pairs of keys and values, which end with a NULL. */
static struct string_map config_of(struct arena *arena, const char *const *texts)
{
    struct string_map config = {0};

    for (; texts[0] != NULL; texts += 2) {
        assert_true(string_map_set(&config, arena, texts[0], texts[1]));
    }
    return config;
}

#define CONFIG(ARENA, ...) config_of((ARENA), (const char *const[]){__VA_ARGS__, NULL})

static void assert_says(int rv, const struct error *error, const char *message)
{
    assert_string_equal(error->message, message);
    assert_int_equal(rv, *message == '\0' ? ERROR_NONE : ERROR_INVALID);
}

static void networks_may_keep_what_they_have(void **state)
{
    static const struct {
        const char *name[2];      /* Before and after. */
        const char *config[2][5]; /* Likewise. */
        const char *message;
    } cases[] = {
        {{"br0", "br0"}, {{"bridge.mtu", "x"}, {"bridge.mtu", "x", "user.a", "b"}}, ""},
        {{"br0", "br0"},
         {{"bridge.mtu", "x"}, {"bridge.mtu", "y"}},
         "Invalid value for network \"br0\" option \"bridge.mtu\": Invalid MTU \"y\""},
        {{"br0", "br0"}, {{"nonsense", "x"}, {"nonsense", "x", "user.a", "b"}}, ""},
        {{"br0", "br0"},
         {{"user.a", "b"}, {"nonsense", "x"}},
         "Invalid option for network \"br0\" option \"nonsense\""},
        /* A bridge is an interface, and so is each of its tunnels. */
        {{"a-name-too-long-for-it", "a-name-too-long-for-it"}, {{NULL}, {"user.a", "b"}}, ""},
        {{"br0", "a-name-too-long-for-it"},
         {{NULL}, {NULL}},
         "Invalid network name: Network interface is too long (maximum 15 characters)"},
        {{"br0", "br1"},
         {{"tunnel.abcdefgh.protocol", "gre"}, {"tunnel.abcdefgh.protocol", "gre"}},
         ""},
        {{"br0", "br-longer"},
         {{"tunnel.abcdefgh.protocol", "gre"}, {"tunnel.abcdefgh.protocol", "gre"}},
         "Network name too long for tunnel interface: br-longer-abcdefgh"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct arena arena = {0};
        struct error error = ERROR_INIT;
        struct network networks[2];

        for (size_t j = 0; j < 2; j++) {
            networks[j] = (struct network){.name = cases[i].name[j],
                                           .description = "",
                                           .type = NETWORK_BRIDGE,
                                           .config = config_of(&arena, cases[i].config[j])};
        }
        assert_says(network_validate_change(&networks[0], &networks[1], &error), &error,
                    cases[i].message);
        arena_close(&arena);
    }
}

/* 10.9.9.* aren't in the network. */
static void load_balancers_may_keep_their_targets(void **state)
{
    static const char outside[] =
        "Target address is not within the network subnet for backend \"b\"";
    struct network_load_balancer_backend before[] = {
        {.name = "a", .description = "", .target_address = "10.9.9.1", .target_port = "80"},
        {.name = "b", .description = "", .target_address = "10.9.9.2", .target_port = "80"},
    };
    struct network_load_balancer_backend after[] = {
        {.name = "b", .description = "", .target_address = "10.9.9.2", .target_port = "81"},
        {.name = "c", .description = "", .target_address = "10.0.0.9", .target_port = "80"},
    };
    struct network_load_balancer current = {.backends = before, .n_backends = 2};
    struct network_load_balancer changed = {.backends = after, .n_backends = 2};
    struct network network = {.name = "ovn0", .description = "", .type = NETWORK_OVN};
    struct error error = ERROR_INIT;
    struct arena arena = {0};
    struct ip listen;

    (void)state;
    current.frontend.description = changed.frontend.description = "";
    current.frontend.listen_address = changed.frontend.listen_address = "192.0.2.1";
    assert_true(ip_parse("192.0.2.1", &listen));
    network.config = CONFIG(&arena, "ipv4.address", "10.0.0.1/24");
    assert_says(load_balancer_validate(&current, &changed, &listen, &network, &error), &error, "");
    assert_says(load_balancer_validate(NULL, &changed, &listen, &network, &error), &error, outside);
    after[0].target_address = "10.9.9.3";
    error_clear(&error);
    assert_says(load_balancer_validate(&current, &changed, &listen, &network, &error), &error,
                outside);

    /* A network that has no subnet any more: nothing new may be a target. */
    network.config = CONFIG(&arena, "ipv4.address", "none");
    error_clear(&error);
    assert_int_equal(load_balancer_validate(&current, &changed, &listen, &network, &error),
                     ERROR_INVALID);
    after[0].target_address = "10.9.9.2";
    assert_int_equal(load_balancer_validate(&current, &changed, &listen, &network, &error),
                     ERROR_INVALID);
    after[1].target_address = "10.9.9.1";
    error_clear(&error);
    assert_says(load_balancer_validate(&current, &changed, &listen, &network, &error), &error, "");
    arena_close(&arena);
}

static void forwards_may_keep_their_targets(void **state)
{
    struct network_forward_port before = {.description = "",
                                          .protocol = "tcp",
                                          .listen_port = "80",
                                          .target_port = "",
                                          .target_address = "10.9.9.1"};
    struct network_forward_port after = before;
    struct network_forward current = {.ports = &before, .n_ports = 1};
    struct network_forward changed = {.ports = &after, .n_ports = 1};
    struct network network = {.name = "ovn0", .description = "", .type = NETWORK_OVN};
    struct error error = ERROR_INIT;
    struct arena arena = {0};
    struct ip listen;

    (void)state;
    current.frontend.description = changed.frontend.description = "";
    current.frontend.listen_address = changed.frontend.listen_address = "192.0.2.1";
    current.frontend.config = CONFIG(&arena, "target_address", "10.9.9.2");
    assert_true(ip_parse("192.0.2.1", &listen));
    for (size_t i = 0; i < 2; i++) {
        network.config = CONFIG(&arena, "ipv4.address", i == 0 ? "10.0.0.1/24" : "none");
        /* The two change their places. */
        after.target_address = "10.9.9.2";
        changed.frontend.config = CONFIG(&arena, "target_address", "10.9.9.1");
        error_clear(&error);
        assert_says(forward_validate(&current, &changed, &listen, &network, &error), &error, "");
        assert_int_equal(forward_validate(NULL, &changed, &listen, &network, &error),
                         ERROR_INVALID);
        after.target_address = "10.9.9.3";
        assert_int_equal(forward_validate(&current, &changed, &listen, &network, &error),
                         ERROR_INVALID);
        after.target_address = "10.9.9.1";
        changed.frontend.config = CONFIG(&arena, "target_address", "10.9.9.3");
        assert_int_equal(forward_validate(&current, &changed, &listen, &network, &error),
                         ERROR_INVALID);
    }
    arena_close(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(networks_may_keep_what_they_have),
        cmocka_unit_test(load_balancers_may_keep_their_targets),
        cmocka_unit_test(forwards_may_keep_their_targets),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
