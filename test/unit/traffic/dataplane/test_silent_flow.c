#include "test/lib/cmocka_all.h"
#include "traffic/dataplane/lasting/silent_flow.h"

#define FULL_S  432000
#define START_S 1000
#define NONE    N_RESET_ENDS

/* Checks FLOW at AFTER_S, when its last packet has come at PACKET_S. Returns the probe, or NONE. */
static enum reset_ends check(struct silent_flow *flow, uint32_t after_s, uint32_t packet_s,
                             bool has_backlog)
{
    const struct silence_facts facts = {.left_s = FULL_S - (after_s - packet_s),
                                        .full_s = FULL_S,
                                        .now_s = START_S + after_s,
                                        .has_backlog = has_backlog};
    enum reset_ends ends;

    return silent_flow_check(flow, facts, &ends) ? ends : NONE;
}

static void the_backend_is_probed_only_after_a_silent_client(void **state)
{
    (void)state;
    for (uint32_t packet_s = 0; packet_s <= 5; packet_s += 5) {
        struct silent_flow flow = {.due_s = START_S + 5};

        assert_int_equal(check(&flow, 4, 0, false), NONE);
        assert_int_equal(check(&flow, 5, 0, false), RESET_PROBE);
        assert_int_equal(check(&flow, 9, packet_s, false), NONE);
        assert_int_equal(check(&flow, 10, packet_s, true), NONE);
        assert_int_equal(check(&flow, 15, packet_s, false),
                         packet_s == 0 ? RESET_PROBE_TARGET : NONE);
        assert_int_equal(flow.due_s, 0);
    }
}

static void a_busy_or_brief_flow_gets_no_probe(void **state)
{
    const struct silence_facts brief = {.left_s = 50, .full_s = 60, .now_s = START_S};
    struct silent_flow flow = {.due_s = START_S};
    enum reset_ends ends;

    (void)state;
    assert_int_equal(check(&flow, 5, 3, false), NONE);
    assert_int_equal(flow.due_s, 0);
    flow.due_s = START_S;
    assert_false(silent_flow_check(&flow, brief, &ends));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_backend_is_probed_only_after_a_silent_client),
        cmocka_unit_test(a_busy_or_brief_flow_gets_no_probe),
    };

    return cmocka_run_group_tests_name("traffic_silent_flow", tests, NULL, NULL);
}
