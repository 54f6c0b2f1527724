/* How large records may get, each kind to the byte. */
#include "rules/records/forward.h"
#include "rules/records/load_balancer.h"
#include "rules/records/network.h"
#include "rules/records/project.h"
#include "rules/records/record_size.h"
#include "test/lib/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

static struct string_pair pairs[2] = {{"user.a", ""}, {"user.b", ""}};
static const struct string_map config = {.pairs = pairs, .n_pairs = 2};

static int check_load_balancer(struct error *error)
{
    struct string_pair network_pairs[] = {{"ipv4.address", "10.10.10.1/24"}};
    const struct network network = {.config = {.pairs = network_pairs, .n_pairs = 1}};
    struct network_load_balancer lb = {.frontend.listen_address = "198.51.100.10",
                                       .frontend.description = "",
                                       .frontend.location = "",
                                       .frontend.config = config};
    struct ip listen;

    assert_true(ip_parse("198.51.100.10", &listen));
    return load_balancer_validate(NULL, &lb, &listen, &network, error);
}

static int check_forward(struct error *error)
{
    struct string_pair network_pairs[] = {{"ipv4.address", "10.10.10.1/24"}};
    const struct network network = {.config = {.pairs = network_pairs, .n_pairs = 1}};
    struct network_forward forward = {.frontend.listen_address = "198.51.100.10",
                                      .frontend.description = "",
                                      .frontend.location = "",
                                      .frontend.config = config};
    struct ip listen;

    assert_true(ip_parse("198.51.100.10", &listen));
    return forward_validate(NULL, &forward, &listen, &network, error);
}

static int check_network(struct error *error)
{
    const struct network network = {
        .name = "UPLINK", .type = NETWORK_BRIDGE, .description = "", .config = config};

    return network_validate(&network, error);
}

static int check_project(struct error *error)
{
    const struct project project = {.name = "p1", .description = "", .config = config};

    return project_validate(&project, error);
}

/* Two values that a request each could bring are too much together. */
static void the_sum_of_all_keys_counts(void **state)
{
    int (*const checks[])(struct error * error) = {check_load_balancer, check_forward,
                                                   check_network, check_project};
    char *value = malloc(RECORD_SIZE_MAX);

    (void)state;
    assert_non_null(value);
    for (size_t i = 0; i < sizeof checks / sizeof checks[0]; i++) {
        struct error error = ERROR_INIT;

        memset(value, 'x', RECORD_SIZE_MAX);
        value[RECORD_SIZE_MAX / 2 + 1] = '\0';
        pairs[0].value = pairs[1].value = value;
        assert_int_equal(checks[i](&error), ERROR_TOO_LARGE);
        assert_non_null(strstr(error.message, "bytes as JSON, but at most 1048576"));
        value[RECORD_SIZE_MAX / 2 - 200] = '\0';
        assert_int_equal(checks[i](&error), ERROR_NONE);
        /* As JSON each of these takes two bytes. */
        memset(value, '\n', RECORD_SIZE_MAX / 2 - 200);
        assert_int_equal(checks[i](&error), ERROR_TOO_LARGE);
        value[RECORD_SIZE_MAX / 4 - 200] = '\0';
        assert_int_equal(checks[i](&error), ERROR_NONE);
    }
    free(value);
}

static void what_is_too_large_may_shrink(void **state)
{
    struct string_pair large_pairs[2] = {{"user.a", NULL}, {"user.b", NULL}};
    struct string_pair smaller_pairs[2] = {{"user.a", NULL}, {"user.b", "x"}};
    const struct string_map large = {.pairs = large_pairs, .n_pairs = 2};
    const struct string_map smaller = {.pairs = smaller_pairs, .n_pairs = 2};
    struct error error = ERROR_INIT;
    char *value = malloc(2 * RECORD_SIZE_MAX);

    (void)state;
    assert_non_null(value);
    memset(value, 'x', 2 * RECORD_SIZE_MAX);
    value[2 * RECORD_SIZE_MAX - 1] = '\0';
    large_pairs[0].value = large_pairs[1].value = smaller_pairs[0].value = value;
    assert_int_equal(record_check_config(NULL, &smaller, &error), ERROR_TOO_LARGE);
    assert_int_equal(record_check_config(&large, &smaller, &error), ERROR_NONE);
    assert_int_equal(record_check_config(&large, &large, &error), ERROR_NONE);
    assert_int_equal(record_check_config(&smaller, &large, &error), ERROR_TOO_LARGE);
    free(value);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_sum_of_all_keys_counts),
        cmocka_unit_test(what_is_too_large_may_shrink),
    };

    return cmocka_run_group_tests_name("record size", tests, NULL, NULL);
}
