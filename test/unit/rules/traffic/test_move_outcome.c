/* Whether the open connections of a record survive a move. */
#include "rules/traffic/move_outcome.h"
#include "test/lib/cmocka_all.h"

#define SOURCE "traffic.source"
#define POOL                                                                                       \
    {                                                                                              \
        "traffic.source_pool", "192.0.2.81"                                                        \
    }
#define BGP                                                                                        \
    {                                                                                              \
        "traffic.announce", "bgp"                                                                  \
    }
#define NONE                                                                                       \
    {                                                                                              \
        "user.a", ""                                                                               \
    }

static void each_cause_has_its_code(void **state)
{
    struct {
        struct string_pair own;
        struct string_pair of_network;
        const char *survive;
        const char *code;
    } cases[] = {
        {NONE, NONE, "yes", "copied"},
        {{SOURCE, "listen"}, {SOURCE, "node"}, "yes", "copied"},
        {POOL, {SOURCE, "client"}, "yes", "copied"},
        {{"traffic.preserve_source", "false"}, {SOURCE, "client"}, "yes", "copied"},
        {{"traffic.mode", "direct"}, BGP, "yes", "direct"},
        {{"traffic.keep_connections", "no"}, NONE, "no", "switched_off"},
        {{SOURCE, "node"}, NONE, "no", "node_source"},
        {NONE, {SOURCE, "node"}, "no", "node_source"},
        {NONE, BGP, "no", "bgp"},
        {{SOURCE, "client"}, {"traffic.announce", "bgp-routes"}, "no", "bgp"},
        {POOL, BGP, "partly", "source_pool"},
        {POOL, {SOURCE, "node"}, "partly", "source_pool"},
        {{"traffic.preserve_source", "true"}, NONE, "conditionally", "client_source"},
        {NONE, {SOURCE, "client"}, "conditionally", "client_source"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct string_map own = {.pairs = &cases[i].own, .n_pairs = 1};
        const struct string_map network = {.pairs = &cases[i].of_network, .n_pairs = 1};
        const struct move_outcome *outcome =
            move_outcome_find(RECORD_LOAD_BALANCER, &own, &network, false);

        assert_string_equal(outcome->survive, cases[i].survive);
        assert_string_equal(outcome->code, cases[i].code);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_cause_has_its_code),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
