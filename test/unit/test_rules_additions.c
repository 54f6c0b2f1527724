/* What release 0.2.0 doesn't know. */
#include "rules/additions.h"
#include "rules/check.h"
#include "test/lib/cmocka_all.h"

#include <string.h>

static struct string_map config_of(struct string_pair *pairs)
{
    struct string_map config = {.pairs = pairs};

    while (pairs[config.n_pairs].key != NULL) {
        config.n_pairs++;
    }
    return config;
}

static void only_keys_with_an_effect_mislead(void **state)
{
    struct {
        struct string_pair of_record[3]; /* Sorted. */
        struct string_pair of_network[2];
        bool is_new;
        const char *misread;
    } cases[] = {
        {{{"healthcheck", "true"}, {"traffic.affinity", "true"}}, .is_new = false},
        {{{"traffic.allo", "x"}, {"traffic.allowed", "x"}}, .is_new = false},
        {{{"tcp", "x"}, {"user.traffic.allow", "x"}}, .is_new = false},
        {{{"traffic.allow", "10.0.0.0/8"}}, .is_new = true, "traffic.allow"},
        {{{"traffic.close_offline", "false"}}, .is_new = true},
        {{{"traffic.close_offline", "on"}}, .is_new = true, "traffic.close_offline"},
        {{{"traffic.mode", "nat"}}, {{"traffic.announce", "arp"}}, .is_new = true},
        {{{"traffic.mode", "direct"}}, .is_new = true, "traffic.mode"},
        {{{"user.a", "b"}}, {{"traffic.announce", "bgp"}}, .misread = "traffic.announce"},
        {{{"traffic.prefer", "n1"}}, .is_new = true},
        {{{"traffic.with", "10.0.0.1"}}, .is_new = true},
        {{{"healthcheck.port", "81"}}, .is_new = true},
        {{{"healthcheck", "true"}, {"healthcheck.port", "81"}}, .is_new = true, "healthcheck.port"},
        {{{"tcp.443.healthcheck", "true"}}, .is_new = true, "tcp.*"},
        {{{"traffic.source", "listen"}}, {{"traffic.source", "node"}}, .is_new = true},
        {{{"traffic.source", "node"}}, .is_new = true, "traffic.source"},
        {{{"user.a", "b"}}, {{"traffic.source", "node"}}, .misread = "traffic.source"},
        {{{"traffic.preserve_source", "true"}}, {{"traffic.source", "node"}}, .is_new = false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct network_forward forward = {.frontend.config = config_of(cases[i].of_record)};
        const struct string_map of_network = config_of(cases[i].of_network);
        const char *name = additions_find_misread(RECORD_FORWARD, &forward.frontend, &of_network);

        assert_int_equal(additions_in_config(&forward.frontend.config), cases[i].is_new);
        assert_string_equal(name == NULL ? "" : name,
                            cases[i].misread == NULL ? "" : cases[i].misread);
    }
}

static void each_new_key_of_checks_misleads(void **state)
{
    static const struct config_rule rules[] = {CHECK_RULES};
    static const char released[] = "healthcheck.failure_count healthcheck.http_path "
                                   "healthcheck.interval healthcheck.success_count "
                                   "healthcheck.timeout";
    const struct string_map none = {0};

    (void)state;
    for (size_t i = 1; i < sizeof rules / sizeof rules[0]; i++) {
        struct string_pair pairs[3] = {{"healthcheck", "true"}, {rules[i].key, "1"}};
        const struct network_load_balancer lb = {.frontend.config = config_of(pairs)};
        bool is_new = strstr(released, rules[i].key) == NULL;

        assert_int_equal(additions_in_config(&lb.frontend.config), is_new);
        assert_int_equal(additions_find_misread(RECORD_LOAD_BALANCER, &lb.frontend, &none) != NULL,
                         is_new);
    }
}

static void a_backup_misleads(void **state)
{
    struct network_load_balancer_backend backends[2] = {{.name = "a"}, {.name = "b"}};
    const struct network_load_balancer lb = {.backends = backends, .n_backends = 2};
    const struct string_map none = {0};

    (void)state;
    assert_false(additions_in_fields(RECORD_LOAD_BALANCER, &lb.frontend));
    assert_null(additions_find_misread(RECORD_LOAD_BALANCER, &lb.frontend, &none));
    backends[1].backup = true;
    assert_true(additions_in_fields(RECORD_LOAD_BALANCER, &lb.frontend));
    assert_string_equal(additions_find_misread(RECORD_LOAD_BALANCER, &lb.frontend, &none),
                        "backup backends");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_keys_with_an_effect_mislead),
        cmocka_unit_test(each_new_key_of_checks_misleads),
        cmocka_unit_test(a_backup_misleads),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
