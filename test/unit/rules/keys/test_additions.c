/* The effects of rows in the table of additions, with those of test/upgrade/next_additions.c. */
#include "rules/keys/additions.h"
#include "test/lib/cmocka_all.h"

static void only_a_long_failover_is_new(void **state)
{
    struct {
        struct string_pair pair;
        bool is_new;
    } cases[] = {
        {{"traffic.failover_ms", "801"}, true},  {{"traffic.failover_ms", "10000"}, true},
        {{"traffic.failover_ms", "800"}, false}, {{"traffic.failover_ms", "100"}, false},
        {{"traffic.failover_ms", ""}, false},    {{"traffic.failover_ms", "long"}, false},
        {{"traffic.failover_m", "801"}, false},  {{"user.traffic.failover_ms", "801"}, false},
        {{"traffic.source", "node"}, false},
    };
    const struct network_forward forward = {0};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct string_map config = {.pairs = &cases[i].pair, .n_pairs = 1};
        const char *name = additions_find_misread(RECORD_FORWARD, &forward.frontend, &config);

        assert_int_equal(additions_in_config(&config), cases[i].is_new);
        assert_string_equal(name == NULL ? "" : name, cases[i].is_new ? "traffic.failover_ms" : "");
    }
}

static void what_the_old_release_knows_misleads_nobody(void **state)
{
    struct string_pair pairs[] = {{"tcp.443.healthcheck", "true"}, {"traffic.mode", "direct"}};
    struct network_load_balancer_backend backend = {.name = "a", .backup = true};
    const struct network_load_balancer lb = {
        .frontend.config = {.pairs = pairs, .n_pairs = 2}, .backends = &backend, .n_backends = 1};
    const struct string_map none = {0};

    (void)state;
    assert_false(additions_in_config(&lb.frontend.config));
    assert_false(additions_in_fields(RECORD_LOAD_BALANCER, &lb.frontend));
    assert_null(additions_find_misread(RECORD_LOAD_BALANCER, &lb.frontend, &none));
}

static void keys_and_fields_are_found(void **state)
{
    struct string_pair pair = {"tcp.443.healthcheck.second_try", ""};
    const struct string_map config = {.pairs = &pair, .n_pairs = 1};
    const struct network_forward forward = {.frontend.description = "next"};
    const struct network_forward plain = {0};

    (void)state;
    assert_true(additions_in_config(&config));
    assert_null(additions_find_misread(RECORD_FORWARD, &plain.frontend, &config));
    assert_true(additions_in_fields(RECORD_FORWARD, &forward.frontend));
    assert_string_equal(additions_find_misread(RECORD_FORWARD, &forward.frontend, &config),
                        "description");
    assert_int_equal(additions_count_switches(), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_long_failover_is_new),
        cmocka_unit_test(keys_and_fields_are_found),
        cmocka_unit_test(what_the_old_release_knows_misleads_nobody),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
