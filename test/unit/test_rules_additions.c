/* What release 0.3.0 doesn't know. */
#include "rules/additions.h"
#include "test/lib/cmocka_all.h"

static void only_a_long_failover_is_new(void **state)
{
    struct {
        struct string_pair pair;
        bool is_new;
    } cases[] = {
        {{"traffic.failover_ms", "801"}, true},
        {{"traffic.failover_ms", "10000"}, true},
        {{"traffic.failover_ms", "800"}, false},
        {{"traffic.failover_ms", "100"}, false},
        {{"traffic.failover_ms", ""}, false},
        /* Each release refuses these, and ignores them if SQL has stored them. */
        {{"traffic.failover_ms", "10001"}, false},
        {{"traffic.failover_ms", "long"}, false},
        {{"traffic.failover_m", "801"}, false},
        {{"user.traffic.failover_ms", "801"}, false},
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_long_failover_is_new),
        cmocka_unit_test(what_the_old_release_knows_misleads_nobody),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
