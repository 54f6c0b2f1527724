/* When a slow start begins, which weights a reading gives, and the schedule of both. */
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/plan_fixture.h"
#include "traffic/model/balance/share_schedule.h"
#include "traffic/model/plan/shares.h"
#include "traffic/model/balance/slots.h"

#include <stdio.h>
#include <string.h>

#define N_TARGETS_MAX 4

static struct target targets[N_TARGETS_MAX];
static const struct service_check checks[N_TARGETS_MAX];
static bool is_too_slow[N_TARGETS_MAX];
static struct service_port port;
static struct service service;
static struct plan *plan;
static struct shares *shares;
static uint64_t now_ms;
static bool is_held;

static int set_up(void **state)
{
    (void)state;
    port = (struct service_port){.targets = targets};
    service = (struct service){.ports = &port,
                               .n_ports = 1,
                               .checks = checks,
                               .n_checks = N_TARGETS_MAX,
                               .slow_start_s = 100};
    shares = NULL;
    now_ms = 0;
    is_held = true;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    shares_free(shares);
    return 0;
}

static const char *weights_after(unsigned seconds)
{
    static char text[64];
    int size = 0;

    now_ms += seconds * UINT64_C(1000);
    shares_set_weights(shares, plan, now_ms);
    for (size_t i = 0; i < port.n_targets; i++) {
        size += snprintf(text + size, sizeof text - (size_t)size, " %u", plan->adapted_weights[i]);
    }
    return text + 1;
}

/* A letter is a target: healthy, Heavy, offline, unknown, drained, refusing, silent, too slow, or a backup.
 * A dash is a host that the record lacks. Returns the weights. */
static const char *follow(const char *letters)
{
    uint8_t conditions[N_TARGETS_MAX] = {0};

    port.n_targets = 0;
    for (uint8_t i = 0; letters[i] != '\0'; i++) {
        const char letter = letters[i];

        targets[port.n_targets] =
            (struct target){.address = {4, {10, 0, 0, i}},
                            .state = letter == 'd' ? TARGET_DRAIN : TARGET_ACTIVE,
                            .weight = letter == 'H' ? 4 : 1,
                            .check = i,
                            .is_backup = letter == 'b'};
        conditions[i] = letter == 'o'                    ? CONDITION_OFFLINE
                        : letter == 'u'                  ? CONDITION_AWAITED
                        : letter == 'r'                  ? CONDITION_REFUSING
                        : letter == 's' || letter == 't' ? CONDITION_SILENT
                                                         : CONDITION_ONLINE;
        is_too_slow[i] = letter == 't';
        port.n_targets += letter != '-';
    }
    plan = PLAN_OF(&service, .conditions = conditions);
    shares = shares_follow(shares, plan, is_too_slow, is_held, now_ms);
    return weights_after(0);
}

static struct target_count count_target(const void *data, const struct service *counted,
                                        const struct service_port *of_port,
                                        const struct target *target)
{
    (void)counted;
    (void)of_port;
    return (struct target_count){.n_open = ((const unsigned *)data)[target->index]};
}

static const char *observe(unsigned first, unsigned second, unsigned third)
{
    const unsigned open[] = {first, second, third};

    shares_observe(shares, &(struct shares_reading){now_ms, 1000, open, count_target});
    return weights_after(1);
}

static void other_services_have_no_state(void **state)
{
    (void)state;
    follow("hh");
    service.slow_start_s = 0;
    shares = shares_follow(shares, PLAN_OF(&service), is_too_slow, true, 0);
    assert_null(shares);
}

static void a_target_that_returns_starts_slowly(void **state)
{
    static const char *const absences[] = {"hoh", "hdh", "hrh", "hth", "h-h"};

    (void)state;
    assert_string_equal(follow("hhh"), "0 0 0");
    for (size_t i = 0; i < sizeof absences / sizeof absences[0]; i++) {
        follow(absences[i]);
        weights_after(500);
        assert_string_equal(follow("hhh"), "1000 50 1000");
        assert_string_equal(weights_after(40), "1000 400 1000");
        assert_string_equal(follow("Hhh"), "1000 100 250");
        assert_true(shares_are_rising(shares));
        assert_false(shares_need_readings(shares));
        assert_string_equal(weights_after(60), "0 0 0");
        assert_false(shares_are_rising(shares));
    }
}

static void a_new_target_starts_after_its_first_probe(void **state)
{
    (void)state;
    follow("h");
    follow("hu");
    weights_after(500);
    assert_string_equal(follow("hh"), "1000 50");
}

static void a_first_probe_or_a_brief_silence_starts_nothing(void **state)
{
    (void)state;
    follow("hu");
    assert_string_equal(follow("hh"), "0 0");
    follow("hs");
    assert_string_equal(follow("hh"), "0 0");
}

static void a_move_starts_nothing_and_ends_nothing(void **state)
{
    (void)state;
    is_held = false;
    follow("hho");
    assert_string_equal(follow("huh"), "0 0 0");
    weights_after(30);
    is_held = true;
    assert_string_equal(follow("hhh"), "1000 1000 300");
}

static void a_single_port_has_no_slow_start(void **state)
{
    (void)state;
    port.balance = BALANCE_SINGLE;
    follow("ho");
    assert_string_equal(follow("hh"), "0 0");
}

static void connections_count_by_weight(void **state)
{
    struct spread spread;
    unsigned picker;

    (void)state;
    port.balance = BALANCE_LEAST_CONNECTIONS;
    follow("Hhh");
    assert_string_equal(observe(0, 0, 0), "0 0 0");
    assert_string_equal(observe(0, 0, 0), "0 0 0");
    assert_string_equal(observe(400, 100, 100), "1000 250 250");
    assert_string_equal(weights_after(1), "1000 250 250");
    spread = slots_spread(plan, &port);
    picker = slots_choose_picker(&spread);
    observe(100, 100, 100);
    assert_true(plan->adapted_weights[0] > 100 * plan->adapted_weights[1]);
    assert_int_equal(slots_choose_picker(&spread), picker);
    is_held = false;
    assert_string_equal(follow("Hhh"), "0 0 0");
    assert_false(shares_need_readings(shares));
}

static void only_targets_with_new_clients_count(void **state)
{
    (void)state;
    port.balance = BALANCE_LEAST_CONNECTIONS;
    follow("hhd");
    observe(10, 10, 500);
    assert_string_equal(observe(10, 10, 500), "1000 1000 1");
    assert_string_equal(follow("hhb"), "1000 1000 1");
    assert_string_equal(follow("oob"), "1 1 1000");
    assert_string_equal(follow("ooo"), "0 0 0");
    assert_string_equal(observe(10, 10, 0), "0 0 0");
}

static void a_slow_start_bounds_the_connections(void **state)
{
    (void)state;
    port.balance = BALANCE_LEAST_CONNECTIONS;
    follow("hho");
    observe(100, 100, 0);
    follow("hhh");
    assert_string_equal(observe(100, 100, 5), "1000 1000 50");
}

static void costs_stretch_the_schedule(void **state)
{
    struct share_schedule schedule = {0};

    (void)state;
    assert_int_equal(share_schedule_note_reading(&schedule, 2, 1000), 252);
    assert_int_equal(share_schedule_end_round(&schedule, 64, 1000), 250);
    assert_int_equal(share_schedule_note_reading(&schedule, 300, 2000), 6000);
    assert_int_equal(schedule.next_reading_ms, 7700);
    assert_int_equal(share_schedule_end_round(&schedule, 64000, 2000), 3840);
}

static void early_readings_are_limited(void **state)
{
    struct share_schedule schedule = {0};

    (void)state;
    share_schedule_note_reading(&schedule, 20, 1000);
    assert_true(share_schedule_allows_burst(&schedule, 1000));
    share_schedule_note_reading(&schedule, 20, 1040);
    assert_int_equal(schedule.next_reading_ms, 1760);
    assert_false(share_schedule_allows_burst(&schedule, 1040));
}

static void constant_changes_pause(void **state)
{
    struct share_schedule schedule = {0};
    unsigned n_pauses = 0;

    (void)state;
    while (now_ms < 100000) {
        const uint64_t expected_ms = share_schedule_note_reading(&schedule, 0, now_ms);

        assert_int_equal(share_schedule_end_round(&schedule, 64, now_ms), expected_ms);
        n_pauses += expected_ms == SHARE_PAUSE_MS;
        now_ms += expected_ms;
    }
    assert_int_equal(n_pauses, 3);
}

static void bursts_put_off_a_pause_only_briefly(void **state)
{
    struct share_schedule schedule = {0};

    (void)state;
    for (; now_ms <= 33000; now_ms += 100) {
        share_schedule_end_round(&schedule, 64, now_ms);
        assert_int_equal(share_schedule_allows_burst(&schedule, now_ms), now_ms < 33000);
    }
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(other_services_have_no_state),
        TEST(a_target_that_returns_starts_slowly),
        TEST(a_new_target_starts_after_its_first_probe),
        TEST(a_first_probe_or_a_brief_silence_starts_nothing),
        TEST(a_move_starts_nothing_and_ends_nothing),
        TEST(a_single_port_has_no_slow_start),
        TEST(connections_count_by_weight),
        TEST(only_targets_with_new_clients_count),
        TEST(a_slow_start_bounds_the_connections),
        TEST(costs_stretch_the_schedule),
        TEST(early_readings_are_limited),
        TEST(constant_changes_pause),
        TEST(bursts_put_off_a_pause_only_briefly),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
