/* What the previous release makes of the keys of balance_config.h. test/integration/balance_keys.py has
 * their validation. */
#include "rules/keys/additions.h"
#include "rules/keys/balance_config.h"
#include "test/lib/cmocka_all.h"

static void an_old_lbtrafficd_holds_only_what_it_serves_rightly(void **state)
{
    static const char *const cases[][3] = {
        {BALANCE_KEY, "single", BALANCE_KEY},
        {"udp.53." BALANCE_KEY, "least-connections", BALANCE_KEY},
        {"tcp.80." BALANCE_KEY, "random", ""},
        {BALANCE_KEY, "", ""},
        {SLOW_START_KEY, "1", SLOW_START_KEY},
        {AFFINITY_TIMEOUT_KEY, "1", AFFINITY_TIMEOUT_KEY},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct string_pair pair = {cases[i][0], cases[i][1]};
        const struct network_load_balancer lb = {.frontend.config = {.pairs = &pair, .n_pairs = 1}};
        const char *misread =
            additions_find_misread(RECORD_LOAD_BALANCER, &lb.frontend, &(struct string_map){0});

        assert_true(additions_in_config(&lb.frontend.config));
        assert_string_equal(misread == NULL ? "" : misread, cases[i][2]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_old_lbtrafficd_holds_only_what_it_serves_rightly),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
