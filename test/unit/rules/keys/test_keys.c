/* The declarations of the config keys say what the code does. test_traffic_defaults.c has the defaults of
 * lbtrafficd. */
#include "cluster/cluster.h"
#include "cluster/roles.h"
#include "records/cluster/members.h"
#include "rules/keys/check.h"
#include "rules/keys/config_rule.h"
#include "rules/text.h"
#include "test/lib/cmocka_all.h"

#include <inttypes.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool is_valid(const struct config_rule *rule, const char *value)
{
    struct error error;

    return config_rule_check(rule, value, &error) == ERROR_NONE;
}

static bool is_valid_number(const struct config_rule *rule, int64_t number)
{
    char text[24];

    snprintf(text, sizeof text, "%" PRId64, number);
    return is_valid(rule, text);
}

static void each_key_has_one_row_and_one_sentence(void **state)
{
    (void)state;
    for (unsigned owner = 1; owner <= OF_ALL; owner <<= 1) {
        struct key_cursor at = {.owners = owner};

        while (keys_next(&at)) {
            const struct config_rule *rule = at.rule;
            const char *meaning = rule->meaning;

            assert_ptr_equal(key_has_name_part(rule) ? keys_find_named(owner, rule->key)
                                                     : keys_find(owner, rule->key),
                             rule);
            if (meaning == NULL || meaning[strlen(meaning) - 1] != '.' ||
                strstr(meaning, ". ") != NULL) {
                fail_msg("%s needs one sentence", rule->key);
            }
        }
    }
}

static void a_name_stands_only_between_its_parts(void **state)
{
    (void)state;
    assert_string_equal(keys_find_named(OF_OVN, "tunnel.a.id")->key, "tunnel.NAME.id");
    assert_true(keys_find_named(OF_OVN, "tunnel.a.remote")->list);
    assert_false(keys_find_named(OF_BRIDGE, "tunnel.a.remote")->list);
    assert_null(keys_find_named(OF_LAN, "tunnel.a.id"));
    assert_null(keys_find_named(OF_OVN, "tunnels.a.id"));
    assert_null(keys_find_named(OF_OVN, "tunnel.a.asn"));
    assert_null(keys_find_named(OF_OVN, "id"));
    assert_null(keys_find(OF_OVN, "tunnel.NAME.id"));
}

static void defaults_are_valid_and_bounds_are_exact(void **state)
{
    struct key_cursor at = {.owners = OF_ALL};

    (void)state;
    while (keys_next(&at)) {
        const struct config_rule *rule = at.rule;
        int64_t low;
        int64_t high;

        if (rule->fallback != NULL && !is_valid(rule, rule->fallback)) {
            fail_msg("%s refuses its default", rule->key);
        }
        if (key_get_bounds(rule, &low, &high) &&
            (!is_valid_number(rule, low) || !is_valid_number(rule, high) ||
             (low > INT64_MIN && is_valid_number(rule, low - 1)) ||
             (high < INT64_MAX && is_valid_number(rule, high + 1)))) {
            fail_msg("the check of %s has other bounds", rule->key);
        }
    }
}

static int default_of(enum key_owner owner, const char *key)
{
    return (int)strtol(keys_find(owner, key)->fallback, NULL, 10);
}

static void the_cluster_has_the_declared_defaults(void **state)
{
    (void)state;
    assert_int_equal(default_of(OF_SERVER, "cluster.max_voters"), ROLES_VOTERS_DEFAULT);
    assert_int_equal(default_of(OF_SERVER, "cluster.max_standby"), ROLES_STANDBYS_DEFAULT);
    assert_int_equal(default_of(OF_SERVER, "cluster.offline_threshold"),
                     CLUSTER_OFFLINE_THRESHOLD_S);
    assert_string_equal(keys_find(OF_SERVER, "cluster.join_token_expiry")->fallback,
                        STORE_TOKEN_EXPIRY);
}

static bool is_true_by_default(const char *key)
{
    return config_is_true(keys_find(OF_LOAD_BALANCER, key)->fallback);
}

static void checks_have_the_declared_defaults(void **state)
{
    struct check_config config;
    struct check_settings settings;

    (void)state;
    check_config_init(&config);
    settings = check_config_read(&config, NULL);
    check_settings_set_defaults(&settings, true);
    assert_int_equal(check_config_is_on(&config, NULL), is_true_by_default("healthcheck"));
    assert_int_equal(settings.asks_role, is_true_by_default("healthcheck.role"));
    assert_int_equal(settings.has_second_try, is_true_by_default("healthcheck.second_try"));
    assert_string_equal(settings.starts_offline ? "offline" : "online",
                        keys_find(OF_LOAD_BALANCER, "healthcheck.initial")->fallback);
    assert_int_equal(settings.interval_ms,
                     1000 * default_of(OF_LOAD_BALANCER, "healthcheck.interval"));
    assert_int_equal(settings.timeout_ms,
                     1000 * default_of(OF_LOAD_BALANCER, "healthcheck.timeout"));
    assert_int_equal(settings.n_failures,
                     default_of(OF_LOAD_BALANCER, "healthcheck.failure_count"));
    assert_int_equal(settings.n_successes,
                     default_of(OF_LOAD_BALANCER, "healthcheck.success_count"));
}

static size_t count_texts(const struct check_settings *settings)
{
    size_t n = 0;

    for (size_t i = 0; i < N_CHECK_TEXTS; i++) {
        n += settings->texts[i] != NULL;
    }
    return n;
}

static void a_type_of_check_uses_the_declared_keys(void **state)
{
    struct key_cursor at = {.owners = OF_LOAD_BALANCER};
    size_t n_texts = 0;

    (void)state;
    while (keys_next(&at)) {
        const char *types = at.rule->check_types;

        for (int type = CHECK_TCP; type <= CHECK_DNS; type++) {
            struct check_config config;
            struct check_settings settings;

            check_config_init(&config);
            check_config_add(&config, at.rule->key, "x");
            settings = check_config_read(&config, NULL);
            if (count_texts(&settings) == 0) {
                assert_null(types);
                break;
            }
            n_texts += type == CHECK_TCP;
            settings.type = (uint8_t)type;
            check_settings_resolve(&settings, IPPROTO_TCP);
            assert_int_equal(count_texts(&settings),
                             types == NULL || text_in_words(check_type_name((uint8_t)type), types));
        }
    }
    assert_int_equal(n_texts, N_CHECK_TEXTS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_key_has_one_row_and_one_sentence),
        cmocka_unit_test(a_name_stands_only_between_its_parts),
        cmocka_unit_test(defaults_are_valid_and_bounds_are_exact),
        cmocka_unit_test(the_cluster_has_the_declared_defaults),
        cmocka_unit_test(checks_have_the_declared_defaults),
        cmocka_unit_test(a_type_of_check_uses_the_declared_keys),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
