/* The catalog and the switch of test/upgrade/next_additions.c. */
#include "entity/traffic_body.h"
#include "test/lib/cmocka_all.h"
#include "traffic/model/catalog/catalog.h"
#include "traffic/model/catalog/switches.h"

static void assert_switched_off(const struct lbstate_pair *config, size_t n_config)
{
    assert_int_equal(n_config, 2);
    assert_string_equal(service_config_get(config, n_config, "user.a"), "1");
    assert_string_equal(service_config_get(config, n_config, "healthcheck.second_try"), "false");
}

#define CHECK_KIND(KIND, member)                                                                   \
    do {                                                                                           \
        struct lbstate_##member record = {.config = &pair, .n_config = 1};                         \
                                                                                                   \
        switches_turn_off(&(struct lbstate_change){.kind = (KIND), .record.member = &record},      \
                          &copy);                                                                  \
        assert_switched_off(copy.change.record.member->config,                                     \
                            copy.change.record.member->n_config);                                  \
        assert_int_equal(record.n_config, 1);                                                      \
        switched_change_close(&copy);                                                              \
    } while (0)

static void networks_and_frontends_get_the_switch(void **state)
{
    struct lbstate_pair pair = {"user.a", "1"};
    struct switched_change copy;

    (void)state;
    CHECK_KIND(LBSTATE_KIND_NETWORK, network);
    CHECK_KIND(LBSTATE_KIND_LOAD_BALANCER, load_balancer);
    CHECK_KIND(LBSTATE_KIND_FORWARD, forward);
    CHECK_KIND(LBSTATE_KIND_ADDRESS, address);
    switches_turn_off(&(struct lbstate_change){.kind = LBSTATE_KIND_FORWARD}, &copy);
    assert_null(copy.change.record.any);
    switched_change_close(&copy);
}

static void records_are_read_only_with_the_right_level(void **state)
{
    const struct lbstate_watch_event all = {.type = LBSTATE_WATCH_ALL, .history = "h"};
    struct catalog catalog = {.awaits_level = true};

    (void)state;
    catalog_apply(&catalog, &all);
    assert_false(catalog.is_loaded);
    assert_true(catalog.must_reload);

    catalog.must_reload = false;
    catalog_set_level(&catalog, LEASE_LEVEL_MIN);
    catalog_apply(&catalog, &all);
    catalog_set_level(&catalog, LEASE_LEVEL_MIN);
    assert_true(catalog.is_loaded);
    assert_false(catalog.must_reload);

    catalog_set_level(&catalog, LEASE_LEVEL);
    assert_true(catalog.must_reload);
    catalog_close(&catalog);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(networks_and_frontends_get_the_switch),
        cmocka_unit_test(records_are_read_only_with_the_right_level),
    };

    return cmocka_run_group_tests_name("traffic_switches", tests, NULL, NULL);
}
