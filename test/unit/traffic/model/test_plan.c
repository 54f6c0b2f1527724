/* What a plan makes of its inputs, and which changes of them make another plan. */
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/plan_fixture.h"

#define N_TARGETS 3

static struct target targets[N_TARGETS];
static struct service_check checks[N_TARGETS];
static struct service_port port;
static struct service draft;

/* The last target is a backup. */
static int set_up(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < N_TARGETS; i++) {
        targets[i] = (struct target){.weight = 1, .backend = i, .check = i, .is_backup = i == 2};
    }
    port = (struct service_port){.targets = targets, .n_targets = N_TARGETS};
    draft = (struct service){.ports = &port, .n_ports = 1, .checks = checks, .n_checks = N_TARGETS};
    return 0;
}

static void each_method_has_its_targets_in_use(void **state)
{
    static const struct {
        enum balance method;
        uint8_t conditions[N_TARGETS];
        struct port_choice choice;
        const char *in_use;
    } cases[] = {
        {BALANCE_RANDOM, {0}, {0}, "xx."},
        {BALANCE_RANDOM, {CONDITION_OFFLINE, CONDITION_REFUSING}, {0}, "xx."},
        {BALANCE_RANDOM, {CONDITION_ERROR, CONDITION_AWAITED}, {0}, "..x"},
        {BALANCE_LEAST_CONNECTIONS, {CONDITION_OFFLINE, CONDITION_OTHER_ROLE}, {0}, "..x"},
        {BALANCE_SINGLE, {0}, {0}, "..."},
        {BALANCE_SINGLE, {0}, {&targets[2], 1, false}, "..x"},
        {BALANCE_SINGLE, {CONDITION_OFFLINE}, {&targets[0], 1, false}, "x.."},
        {BALANCE_SINGLE, {0}, {&targets[1], 2, true}, "..."},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char in_use[N_TARGETS + 1] = "";
        const struct plan *plan;

        port.balance = (uint8_t)cases[i].method;
        plan = PLAN_OF(&draft, .conditions = cases[i].conditions, .choices = &cases[i].choice);
        for (size_t k = 0; k < N_TARGETS; k++) {
            in_use[k] = plan_is_in_use(plan, &port, &plan->service->ports->targets[k]) ? 'x' : '.';
        }
        assert_string_equal(in_use, cases[i].in_use);
    }
}

/* A report names each chosen check, also if it must leave out offline targets for that. */
static void a_range_has_one_chosen_check(void **state)
{
    const struct service_port ports[] = {
        {.balance = BALANCE_SINGLE, .targets = &targets[0], .n_targets = 1},
        {.balance = BALANCE_SINGLE, .targets = &targets[1], .n_targets = 1, .continues = true},
    };
    const struct service *service;
    struct port_choice choices[2];
    struct plan *plan;

    (void)state;
    draft.ports = ports;
    draft.n_ports = 2;
    service = service_new(&draft);
    for (size_t i = 0; i < 2; i++) {
        choices[i] = (struct port_choice){.target = service->ports[i].targets};
    }
    plan = plan_make(&(struct plan_inputs){.service = service, .choices = choices});
    assert_true(plan_is_in_use(plan, &service->ports[1], choices[1].target));
    assert_true(plan->checks[0].is_chosen);
    assert_false(plan->checks[1].is_chosen);
    plan_unref(plan);
    service_unref(service);
}

static enum plan_difference compare(const struct plan *before, struct plan_inputs inputs)
{
    enum plan_difference difference;
    struct plan *after;

    inputs.service = before->service;
    after = plan_make(&inputs);
    difference = plan_compare(before, after);
    plan_unref(after);
    return difference;
}

static void each_input_makes_another_plan(void **state)
{
    const struct plan *plan = PLAN_OF(&draft);
    const struct plan_inputs others[] = {
        {.version = 1},
        {.parent = "eth0"},
        {.conditions = (uint8_t[N_TARGETS]){[2] = CONDITION_SLOW}},
        {.choices = &(struct port_choice){.is_switching = true}},
        {.places = (struct target_place[N_TARGETS]){[2].is_own = true}},
        {.node.lent_source.family = 6},
        {.node.source_pool.used = 1},
        {.node.is_over_flow_limit = true},
    };

    (void)state;
    assert_int_equal(compare(plan, (struct plan_inputs){0}), PLAN_SAME);
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        assert_int_equal(compare(plan, others[i]), PLAN_OTHER);
    }
    assert_int_equal(plan_compare(NULL, plan), PLAN_OTHER);
    assert_int_equal(plan_compare(plan, PLAN_OF(&draft)), PLAN_OTHER); /* Another service. */
}

static void adapted_weights_are_a_lesser_difference(void **state)
{
    const struct plan *plan = PLAN_OF(&draft, .parent = "eth0", .node.switch_number = 3,
                                      .conditions = (uint8_t[N_TARGETS]){CONDITION_SLOW});
    struct plan *copy = plan_copy(plan);

    (void)state;
    assert_int_equal(plan_compare(plan, copy), PLAN_SAME);
    copy->adapted_weights[2] = 7;
    assert_int_equal(plan_compare(plan, copy), PLAN_OTHER_WEIGHTS);
    assert_int_equal(plan_weight(copy, &copy->service->ports->targets[2]), 7);
    copy->adapted_weights[2] = 0;
    copy->is_long_lived[0] = true;
    assert_int_equal(plan_compare(plan, copy), PLAN_OTHER_WEIGHTS);
    plan_unref(copy);
}

static void an_unsafe_parent_is_left_out(void **state)
{
    (void)state;
    assert_string_equal(PLAN_OF(&draft, .parent = "fifteen.letters")->parent, "fifteen.letters");
    assert_string_equal(PLAN_OF(&draft, .parent = "sixteen..letters")->parent, "");
    assert_string_equal(PLAN_OF(&draft, .parent = "a\"b")->parent, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(each_method_has_its_targets_in_use, set_up),
        cmocka_unit_test_setup(a_range_has_one_chosen_check, set_up),
        cmocka_unit_test_setup(each_input_makes_another_plan, set_up),
        cmocka_unit_test_setup(adapted_weights_are_a_lesser_difference, set_up),
        cmocka_unit_test_setup(an_unsafe_parent_is_left_out, set_up),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
