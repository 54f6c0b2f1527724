/* The key traffic.source_pool. */
#include "rules/keys/source_pool.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define FOUR(N) "10.0." N ".1,10.0." N ".2,10.0." N ".3,10.0." N ".4"
#define SIXTEEN FOUR("0") "," FOUR("1") "," FOUR("2") "," FOUR("3")

static struct ip ip_of(const char *text)
{
    struct ip ip;

    assert_true(ip_parse(text, &ip));
    return ip;
}

static void addresses_are_ordered_in_any_spelling(void **state)
{
    const struct ip listen = ip_of("2001:db8::80");
    const struct ip expected[] = {ip_of("2001:db8::9"), ip_of("2001:db8::a")};
    struct source_pool pool;
    struct error error;

    (void)state;
    assert_int_equal(source_pool_parse("2001:DB8:0::A, 2001:db8::9", &listen, &pool, &error),
                     ERROR_NONE);
    assert_int_equal(pool.n, 2);
    assert_memory_equal(pool.addresses, expected, sizeof expected);
    assert_true(source_pool_has(&pool, &expected[1]));
    assert_false(source_pool_has(&pool, &listen));
    assert_int_equal(source_pool_parse(SIXTEEN, NULL, &pool, &error), ERROR_NONE);
    assert_int_equal(pool.n, SOURCE_POOL_MAX);
    assert_int_equal(source_pool_parse("", &listen, &pool, &error), ERROR_NONE);
    assert_int_equal(pool.n, 0);
}

static void invalid_lists_are_refused(void **state)
{
    static const char *const cases[][2] = {
        {"192.0.2.0/30", "\"192.0.2.0/30\" in traffic.source_pool is no single IP address"},
        {"192.0.2.1,", "\"\" in traffic.source_pool is no single IP address"},
        {"192.0.2.80", "\"192.0.2.80\" in traffic.source_pool is the listen address"},
        {"192.0.2.1,192.0.2.1", "\"192.0.2.1\" in traffic.source_pool is named twice"},
        {"2001:db8::1",
         "\"2001:db8::1\" in traffic.source_pool has another family than the listen address"},
        {SIXTEEN ",10.0.4.1", "traffic.source_pool can have at most 16 addresses"},
    };
    const struct ip listen = ip_of("192.0.2.80");
    struct source_pool pool;
    struct error error;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(source_pool_parse(cases[i][0], &listen, &pool, &error), ERROR_INVALID);
        assert_string_equal(error.message, cases[i][1]);
    }
    assert_int_equal(source_pool_parse("224.0.0.1", &listen, &pool, &error), ERROR_INVALID);
}

static void a_pool_needs_snat(void **state)
{
    static const struct {
        struct string_pair pair;
        int code;
    } cases[] = {
        {{"traffic.source", "listen"}, ERROR_NONE},
        {{"traffic.source", "node"}, ERROR_NONE},
        {{"traffic.source", "client"}, ERROR_INVALID},
        {{"traffic.preserve_source", "true"}, ERROR_INVALID},
        {{"traffic.mode", "direct"}, ERROR_INVALID},
    };
    const struct ip listen = ip_of("192.0.2.80");

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct string_pair pairs[] = {cases[i].pair, {SOURCE_POOL_KEY, "192.0.2.81"}};
        const struct string_map config = {.pairs = pairs, .n_pairs = 2};
        struct error error = ERROR_INIT;

        assert_int_equal(source_pool_check(&config, &listen, &error), cases[i].code);
        assert_string_equal(error.field,
                            cases[i].code == ERROR_NONE ? "" : "config.traffic.source_pool");
        pairs[1].value = "";
        assert_int_equal(source_pool_check(&config, &listen, &error), ERROR_NONE);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(addresses_are_ordered_in_any_spelling),
        cmocka_unit_test(invalid_lists_are_refused),
        cmocka_unit_test(a_pool_needs_snat),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
