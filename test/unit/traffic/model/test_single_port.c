/* The choice of a single target, its frame, and the flows that it ends. */
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/plan_fixture.h"
#include "traffic/model/plan/methods.h"
#include "traffic/model/plan/single_port.h"
#include "traffic/link/frame.h"
#include "traffic/dataplane/nat/nat.h"
#include "traffic/dataplane/forwarding/sweep_need.h"
#include "traffic/model/plan/diversion.h"

#include <netinet/in.h>
#include <string.h>

#define N_TARGETS 3
#define NONE      (-1)

static struct target targets[N_TARGETS];
static struct service_check checks[N_TARGETS];
static uint8_t conditions[N_TARGETS];
static struct port_choice choice;
static struct check_settings settings;
static struct service_port port;
static struct service service;
static struct single_port single;
static struct single_facts facts;

static enum single_probe get_probe(const void *data, const struct target *target)
{
    const char letter = ((const char *)data)[target->check];

    return strchr("pus", letter) != NULL   ? SINGLE_PROBE_PENDING
           : strchr("foO", letter) != NULL ? SINGLE_PROBE_FAILED
                                           : SINGLE_PROBE_PASSED;
}

static int set_up(void **state)
{
    (void)state;
    for (uint8_t i = 0; i < N_TARGETS; i++) {
        targets[i] = (struct target){.address = {4, {10, 0, 0, i}}, .backend = i, .check = i};
        checks[i] =
            (struct service_check){.first = 80, .starts_offline = true, .has_second_try = true};
    }
    port = (struct service_port){.protocol = IPPROTO_TCP,
                                 .first = 80,
                                 .last = 80,
                                 .balance = BALANCE_SINGLE,
                                 .targets = targets,
                                 .n_targets = N_TARGETS};
    service =
        (struct service){.ports = &port, .n_ports = 1, .checks = checks, .n_checks = N_TARGETS};
    settings = (struct check_settings){0};
    service.settings = &settings;
    single = (struct single_port){0};
    choice = (struct port_choice){0};
    memset(conditions, CONDITION_AWAITED, sizeof conditions);
    facts = (struct single_facts){.service = &service,
                                  .conditions = conditions,
                                  .port = &port,
                                  .may_choose = true,
                                  .get_probe = get_probe};
    return 0;
}

/* A letter is a target. Online: healthy, pending, failing, or drained. Offline: offline, with
 * anOther role, rising, or only in the store. Unknown. */
static enum single_action step(const char *letters)
{
    for (size_t i = 0; i < N_TARGETS; i++) {
        targets[i].state = letters[i] == 'd' ? TARGET_DRAIN : TARGET_ACTIVE;
        conditions[i] = letters[i] == 'u'                   ? CONDITION_AWAITED
                        : letters[i] == 'O'                 ? CONDITION_OTHER_ROLE
                        : strchr("ors", letters[i]) != NULL ? CONDITION_OFFLINE
                                                            : CONDITION_ONLINE;
    }
    facts.data = letters;
    return single_port_advance(&single, &facts);
}

/* Returns the index of the chosen target. */
static int settle(const char *letters)
{
    const struct target *target;

    while (step(letters) != SINGLE_NOTHING) {
        single_port_note_closed(&single);
    }
    target = single_port_find_target(&single, &service, &port);
    return target == NULL ? NONE : (int)(target - targets);
}

static enum single_action learn(size_t index, uint32_t generation, bool is_established)
{
    const struct single_target other = {
        .target = targets[index].address, .target_port = 80, .generation = generation};

    return single_port_learn(&single, &other, is_established);
}

static void test_order_of_the_record_with_backups_last(void **state)
{
    (void)state;
    targets[0].backend = 2;
    targets[2].backend = 0;
    targets[2].is_backup = true;
    assert_int_equal(settle("huh"), NONE);
    assert_int_equal(settle("hhh"), 1);
    assert_int_equal(settle("hoh"), 0);
    assert_int_equal(settle("doh"), 2);
    assert_int_equal(settle("hhh"), 2);
    assert_int_equal(settle("hhf"), 2);
    assert_int_equal(single.choice.generation, 3);
}

static void test_switch_probes_and_closes_first(void **state)
{
    (void)state;
    assert_int_equal(settle("hhh"), 0);
    assert_int_equal(step("ohh"), SINGLE_PROBE);
    assert_int_equal(step("oph"), SINGLE_NOTHING);
    assert_int_equal(step("ofh"), SINGLE_SWITCH);
    assert_int_equal(step("hhh"), SINGLE_NOTHING);
    assert_int_equal(single.state, SINGLE_CLOSING);
    single_port_note_closed(&single);
    assert_int_equal(settle("hhh"), 2);
    assert_int_equal(single.state, SINGLE_SERVING);
}

static void test_staging_voids_the_choice(void **state)
{
    (void)state;
    assert_int_equal(settle("ohh"), 1);
    facts.is_staged = true;
    assert_int_equal(step("hhh"), SINGLE_NOTHING);
    assert_ptr_equal(single_port_find_first(&port, conditions), &targets[0]);
    facts.is_staged = false;
    assert_int_equal(step("phh"), SINGLE_NOTHING);
    assert_int_equal(settle("hhh"), 0);
    assert_int_equal(single.choice.generation, 2);

    /* A standby keeps the choice that it has learnt from the holder. */
    facts.may_choose = false;
    facts.is_staged = true;
    assert_int_equal(learn(2, 3, false), SINGLE_SWITCH);
    single_port_note_closed(&single);
    assert_int_equal(settle("hhh"), 2);
    facts.is_staged = false;
    assert_int_equal(settle("hhh"), 2);
    facts.may_choose = true;
    assert_int_equal(settle("hhh"), 2);
}

static void test_loss_of_all_targets_keeps_the_choice(void **state)
{
    (void)state;
    assert_int_equal(settle("ohh"), 1);
    assert_int_equal(settle("pop"), 1);
    assert_int_equal(settle("fof"), 1);
    assert_int_equal(settle("ooo"), 1);
    assert_int_equal(settle("hhh"), 1);
    assert_int_equal(single.choice.generation, 1);
}

static void test_former_target_is_probed_after_a_loss_of_all(void **state)
{
    (void)state;
    assert_int_equal(settle("ohh"), 1);
    assert_int_equal(settle("ooo"), 1);
    assert_int_equal(step("hoo"), SINGLE_PROBE);
    assert_int_equal(settle("hsh"), 1);
    assert_int_equal(settle("hrh"), 1);
    assert_int_equal(settle("hhh"), 1);

    assert_int_equal(settle("ooo"), 1);
    assert_int_equal(settle("roo"), 1);
    assert_int_equal(step("hoo"), SINGLE_SWITCH);
}

static void test_order_of_the_returns_moves_no_client(void **state)
{
    (void)state;
    assert_int_equal(settle("ohh"), 1);
    assert_int_equal(settle("roo"), 1);
    assert_int_equal(settle("hrr"), 1);
    assert_int_equal(settle("hhh"), 1);
}

static const struct plan *plan(void)
{
    return PLAN_OF(&service, .conditions = conditions, .choices = &choice,
                   .node.switch_number = choice.is_switching ? choice.generation : 0);
}

/* Returns the sweep that this change of the port needs. */
static enum sweep_need load(uint32_t generation, bool is_switching)
{
    const struct address_state old = {plan(), true};

    choice = (struct port_choice){.generation = generation, .is_switching = is_switching};
    return sweep_need_get(SWEEPER_CLOSING, &old, &(struct address_state){plan(), true}, false);
}

static void test_only_first_choices_share_a_sweep(void **state)
{
    (void)state;
    port.protocol = IPPROTO_UDP;
    assert_int_equal(load(1, true), SWEEP_LATER);
    assert_int_equal(load(1, false), SWEEP_LATER);
    assert_int_equal(load(1, true), SWEEP_URGENT); /* A split link has healed. */
    assert_int_equal(load(2, true), SWEEP_URGENT);
}

static void test_promotion_awaits_no_probe_of_the_former_target(void **state)
{
    (void)state;
    settings.asks_role = true;
    assert_int_equal(settle("hOo"), 0);
    assert_int_equal(settle("oOo"), 0);
    assert_int_equal(step("rho"), SINGLE_SWITCH);
}

static void test_only_the_holders_own_probe_ends_a_choice(void **state)
{
    (void)state;
    facts.may_choose = false;
    assert_int_equal(settle("hhh"), NONE);
    assert_int_equal(learn(1, 5, false), SINGLE_SWITCH);
    single_port_note_closed(&single);
    assert_int_equal(settle("hoh"), 1);
    facts.may_choose = true;
    assert_int_equal(settle("huh"), 1);
    assert_int_equal(settle("hsh"), 1);
    assert_int_equal(settle("hrh"), 1);
    assert_int_equal(single.state, SINGLE_VERIFYING);
    assert_int_equal(settle("hoh"), 0);
    assert_int_equal(single.choice.generation, 6);
}

static void test_preferred_hosts(void **state)
{
    (void)state;
    facts.preferred = &targets[2].address;
    assert_int_equal(settle("hhh"), 2);
    assert_int_equal(settle("oho"), 1);
    checks[1].first = 81;
    assert_int_equal(settle("hhh"), 1);
    assert_int_equal(single.choice.target_port, 81);
}

static void test_newer_choice_wins(void **state)
{
    (void)state;
    assert_int_equal(learn(0, 0, false), SINGLE_NOTHING);
    assert_int_equal(learn(1, 2, false), SINGLE_SWITCH);
    assert_int_equal(learn(1, 2, false), SINGLE_NOTHING);
    assert_int_equal(learn(0, 0, false), SINGLE_TELL);
    assert_int_equal(learn(0, 1, false), SINGLE_TELL);
    assert_int_equal(learn(2, 2, false), SINGLE_TELL);
    assert_int_equal(learn(0, 2, false), SINGLE_SWITCH);
    assert_int_equal(learn(0, 3, false), SINGLE_SAVE);
}

static void test_established_holder_keeps_a_usable_target(void **state)
{
    (void)state;
    assert_int_equal(settle("hhh"), 0);
    assert_int_equal(learn(1, 7, true), SINGLE_SAVE);
    assert_int_equal(single.choice.generation, 8);
    assert_int_equal(settle("ooo"), 0);
    assert_int_equal(learn(1, 9, true), SINGLE_SWITCH);
}

static void test_generation_wraps(void **state)
{
    (void)state;
    assert_int_equal(learn(0, UINT32_MAX, false), SINGLE_SWITCH);
    single_port_note_closed(&single);
    assert_int_equal(settle("ohh"), 1);
    assert_int_equal(single.choice.generation, 1);
    assert_int_equal(learn(0, UINT32_MAX, false), SINGLE_TELL);
}

static bool keeps_flow(size_t index)
{
    const struct flow flow = {.protocol = IPPROTO_TCP,
                              .port = 80,
                              .target = targets[index].address,
                              .target_port = 80,
                              .is_translated = true,
                              .is_open = true};
    bool is_busy[N_TARGETS] = {0};

    return nat_keeps_flow(plan(), &flow, is_busy);
}

static void test_only_the_chosen_target_has_clients(void **state)
{
    struct service_port in_use;

    (void)state;
    step("dhh");
    assert_int_equal(plan_count_usable(plan(), &port), 0);
    assert_true(keeps_flow(0));

    choice.target = &targets[2];
    targets[2].is_backup = choice.is_switching = service.closes_offline = true;
    assert_int_equal(plan_count_usable(plan(), &port), 0);
    assert_false(keeps_flow(0));
    assert_false(keeps_flow(1));
    assert_true(keeps_flow(2));

    choice.is_switching = false;
    conditions[2] = CONDITION_REFUSING;
    in_use = plan_port_in_use(plan(), &port);
    assert_int_equal(in_use.n_targets, 1);
    assert_int_equal(in_use.targets->index, 2);
    assert_true(plan_gets_clients(plan(), in_use.targets));
    assert_false(diversion_helps(plan(), &port));
}

static void test_refusals(void **state)
{
    struct service_port ports[BALANCE_SINGLE_PORTS_MAX + 1];

    (void)state;
    for (size_t i = 0; i <= BALANCE_SINGLE_PORTS_MAX; i++) {
        ports[i] = port;
    }
    service.ports = ports;
    service.n_ports = BALANCE_SINGLE_PORTS_MAX;
    assert_null(methods_find_refusal(PLAN_OF(&service)->service));
    service.n_ports++;
    assert_non_null(strstr(methods_find_refusal(PLAN_OF(&service)->service), "too many ports"));
    service.n_checks = 0;
    assert_non_null(strstr(methods_find_refusal(PLAN_OF(&service)->service), "health check"));
    service.is_bgp = true;
    assert_non_null(strstr(methods_find_refusal(PLAN_OF(&service)->service), "BGP"));
    service.ports = NULL;
}

static void test_frame(void **state)
{
    const struct frame frame = {
        .kind = FRAME_SINGLE_TARGET,
        .is_private = true,
        .sender = {{2}},
        .address = {6, {0x20, 1}},
        .choice = {{6, {0x20, 1, [15] = 9}}, 3307, 3306, IPPROTO_TCP, 0x81020304}};
    uint8_t bytes[FRAME_SIZE_MAX];
    const size_t size = frame_write(&frame, bytes);
    struct frame parsed;

    (void)state;
    assert_false(frame_parse(bytes, size - 1, &parsed));
    assert_true(frame_parse(bytes, size, &parsed));
    assert_int_equal(parsed.kind, FRAME_SINGLE_TARGET);
    assert_int_equal(ip_compare(&parsed.choice.target, &frame.choice.target), 0);
    assert_int_equal(parsed.choice.target_port, 3307);
    assert_int_equal(parsed.choice.listen_port, 3306);
    assert_int_equal(parsed.choice.protocol, IPPROTO_TCP);
    assert_int_equal(parsed.choice.generation, 0x81020304);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_order_of_the_record_with_backups_last, set_up),
        cmocka_unit_test_setup(test_switch_probes_and_closes_first, set_up),
        cmocka_unit_test_setup(test_staging_voids_the_choice, set_up),
        cmocka_unit_test_setup(test_loss_of_all_targets_keeps_the_choice, set_up),
        cmocka_unit_test_setup(test_former_target_is_probed_after_a_loss_of_all, set_up),
        cmocka_unit_test_setup(test_order_of_the_returns_moves_no_client, set_up),
        cmocka_unit_test_setup(test_only_first_choices_share_a_sweep, set_up),
        cmocka_unit_test_setup(test_promotion_awaits_no_probe_of_the_former_target, set_up),
        cmocka_unit_test_setup(test_only_the_holders_own_probe_ends_a_choice, set_up),
        cmocka_unit_test_setup(test_preferred_hosts, set_up),
        cmocka_unit_test_setup(test_newer_choice_wins, set_up),
        cmocka_unit_test_setup(test_established_holder_keeps_a_usable_target, set_up),
        cmocka_unit_test_setup(test_generation_wraps, set_up),
        cmocka_unit_test_setup(test_only_the_chosen_target_has_clients, set_up),
        cmocka_unit_test_setup(test_refusals, set_up),
        cmocka_unit_test_setup(test_frame, set_up),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
