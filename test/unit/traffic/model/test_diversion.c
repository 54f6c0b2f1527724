/* What the quick probes of the second try conclude, and which targets that diverts. */
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/plan_fixture.h"
#include "traffic/model/plan/diversion.h"
#include "traffic/diagnosis/host/impaired_targets.h"
#include "traffic/dataplane/ruleset/service_elements.h"
#include "traffic/probes/quick_probe.h"

#include <netinet/in.h>
#include <string.h>

#define N_TARGETS_MAX 8

static struct target targets[N_TARGETS_MAX];
static struct service_check checks[N_TARGETS_MAX];
static uint8_t conditions[N_TARGETS_MAX];
static bool is_too_slow[N_TARGETS_MAX];
static struct service_port port;
static struct service service;

/* A letter is a target: healthy, Late (slow), Failing its clients, Silent, Refusing, offline, drained,
 * or a backup. */
static void make_service(const char *letters)
{

    size_t n = strlen(letters);

    for (uint32_t i = 0; i < n; i++) {

        targets[i] = (struct target){.state = letters[i] == 'd' ? TARGET_DRAIN : TARGET_ACTIVE,
                                     .address = {4, {10, 0, 0, (uint8_t)i}},
                                     .weight = 1,
                                     .check = i,
                                     .is_backup = letters[i] == 'b'};
        checks[i] = (struct service_check){.has_second_try = true};
        conditions[i] = letters[i] == 'o'   ? CONDITION_OFFLINE
                        : letters[i] == 'L' ? CONDITION_SLOW
                        : letters[i] == 'F' ? CONDITION_FAILS_CLIENTS
                        : letters[i] == 'S' ? CONDITION_SILENT
                        : letters[i] == 'R' ? CONDITION_REFUSING
                                            : CONDITION_ONLINE;
    }
    port = (struct service_port){.protocol = IPPROTO_TCP, .targets = targets, .n_targets = n};
    service = (struct service){.address = {4, {10, 0, 1, 1}},
                               .ports = &port,
                               .n_ports = 1,
                               .checks = checks,
                               .n_checks = n};
}

static const struct plan *plan(void)
{
    return PLAN_OF(&service, .conditions = conditions);
}

static bool helps(void)
{
    return diversion_helps(plan(), &port);
}

static void diverts_only_while_a_better_target_stays(void **state)
{
    static const struct {
        const char *targets;
        const char *diverted;
        bool helps;
    } cases[] = {
        {"hhh", "...", true},   {"Rh", "x.", true},     {"RRh", "xx.", true},
        {"RRR", "...", false},  {"R", ".", false},      {"h", ".", false},
        {"Ro", "..", false},    {"Rd", "..", false},    {"Rb", "..", false},
        {"RS", "..", false},    {"Sh", "x.", true},     {"SSh", "x..", true},
        {"SSSh", "xx..", true}, {"SSho", "x...", true}, {"RSSh", "xxx.", true},
        {"Lh", "x.", true},     {"LLh", "x..", true},   {"LLL", "...", true},
        {"LSh", ".x.", true},   {"RL", "x.", true},     {"SL", "x.", true},
        {"Fh", "x.", true},     {"FFh", "x..", true},   {"FFhh", "xx..", true},
        {"FF", "..", true},     {"F", ".", false},      {"Fb", "..", false},
        {"FR", ".x", true},     {"FSh", ".x.", true},   {"FL", "x.", true},
        {"LFh", ".x.", true},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char diverted[N_TARGETS_MAX + 1] = "";

        make_service(cases[i].targets);
        for (size_t k = 0; k < port.n_targets; k++) {
            diverted[k] = plan()->targets[k].is_diverted ? 'x' : '.';
        }
        if (strcmp(diverted, cases[i].diverted) != 0 || helps() != cases[i].helps) {
            fail_msg("%s: diverts %s, and helps: %d", cases[i].targets, diverted, helps());
        }
        assert_int_equal(diversion_is_active(plan()), strchr(diverted, 'x') != NULL);
    }
}

static void needs_tcp_and_its_key(void **state)
{
    (void)state;
    make_service("hh");
    port.protocol = IPPROTO_UDP;
    assert_false(helps());
    make_service("hh");
    checks[0].has_second_try = checks[1].has_second_try = false;
    assert_false(helps());
}

static void only_a_further_diversion_is_a_growth(void **state)
{
    const struct plan *earlier;
    static const struct {
        const char *targets;
        bool grows;
    } cases[] = {{"Rhh", false}, {"hhh", false}, {"hRh", true}, {"RRh", true}, {"RhhR", true}};

    (void)state;
    make_service("Rhh");
    earlier = plan();
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        make_service(cases[i].targets);
        assert_int_equal(diversion_grows(earlier, plan()), cases[i].grows);
    }
}

static size_t count_elements(enum set_id set)
{
    struct elements elements = {0};
    size_t n = 0;

    service_elements(plan(), true, &elements);
    for (size_t i = 0; i < elements_count(&elements); i++) {
        n += elements_at(&elements, i)->set == set;
    }
    elements_close(&elements);
    return n;
}

/* A scan of a range must not fill the set of waiting targets. */
static void direct_return_watches_one_port_of_a_range(void **state)
{
    (void)state;
    make_service("hh");
    service.is_direct = true;
    port.first = 1000;
    port.last = 2000;
    assert_int_equal(count_elements(SET_DIRECT_RETRIED), 1);
    conditions[1] = CONDITION_OFFLINE;
    assert_int_equal(count_elements(SET_DIRECT_RETRIED), 0);
}

static void a_slow_target_is_named_unless_it_is_listed_as_offline(void **state)
{
    struct obstacle obstacle;

    (void)state;
    make_service("Lh");
    assert_false(impaired_targets_name_worst(plan(), is_too_slow, &obstacle));
    make_service("Sh");
    is_too_slow[0] = true;
    assert_false(impaired_targets_name_worst(plan(), is_too_slow, &obstacle));
    is_too_slow[0] = false;
    assert_true(impaired_targets_name_worst(plan(), is_too_slow, &obstacle));
    make_service("LL");
    assert_true(impaired_targets_name_worst(plan(), is_too_slow, &obstacle));
    assert_int_equal(obstacle.finding.severity, FINDING_WARNING);
    assert_non_null(
        strstr(obstacle.finding.cause, "10.0.0.0 port 0 doesn't answer its checks in time"));
}

static void a_failing_target_is_not_named_as_the_only_one(void **state)
{
    static const char *const cases[][2] = {{"SS", "all other backends of the port fail, too"},
                                           {"Sd", "too few others are left"},
                                           {"S", "too few others are left"}};
    struct obstacle obstacle;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        make_service(cases[i][0]);
        assert_true(impaired_targets_name_worst(plan(), is_too_slow, &obstacle));
        assert_non_null(strstr(obstacle.finding.cause, cases[i][1]));
    }
}

static void an_error_counts_at_once_and_silence_twice(void **state)
{
    enum quick_probe_state once =
        quick_probe_next_state(QUICK_PROBE_ASKED, PROBE_DOWN, CAUSE_TIMEOUT);
    enum quick_probe_state twice = quick_probe_next_state(once, PROBE_DOWN, CAUSE_TIMEOUT);
    enum quick_probe_state refusing =
        quick_probe_next_state(QUICK_PROBE_ASKED, PROBE_DOWN, CAUSE_REFUSED);

    (void)state;
    assert_int_equal(quick_probe_condition(once), CONDITION_UNKNOWN);
    assert_int_equal(quick_probe_condition(twice), CONDITION_SILENT);
    assert_int_equal(quick_probe_condition(refusing), CONDITION_REFUSING);
    assert_int_equal(quick_probe_next_state(twice, PROBE_DOWN, CAUSE_UNREACHABLE), refusing);
    assert_int_equal(quick_probe_next_state(refusing, PROBE_DOWN, CAUSE_TIMEOUT), refusing);
    assert_int_equal(quick_probe_next_state(twice, PROBE_DOWN, CAUSE_TIMEOUT),
                     QUICK_PROBE_STILL_SILENT);
    assert_int_equal(quick_probe_next_state(twice, PROBE_NO_WAY_BACK, CAUSE_SOURCE), twice);
    for (enum quick_probe_state i = QUICK_PROBE_ASKED; i < QUICK_PROBE_CLEARED; i++) {
        assert_int_equal(quick_probe_next_state(i, PROBE_ANSWERED, CAUSE_NONE),
                         QUICK_PROBE_CLEARED);
        assert_int_equal(quick_probe_next_state(i, PROBE_UNKNOWN, CAUSE_NONE),
                         i >= twice ? i : QUICK_PROBE_CLEARED);
    }
}

static void a_far_target_gets_more_time(void **state)
{
    (void)state;
    assert_int_equal(quick_probe_timeout_ms(QUICK_PROBE_ASKED, 1, false), 200);
    assert_int_equal(quick_probe_timeout_ms(QUICK_PROBE_ASKED_AGAIN, 300, false), 1200);
    assert_int_equal(quick_probe_timeout_ms(QUICK_PROBE_ASKED, 0, false), 900);
    assert_int_equal(quick_probe_timeout_ms(QUICK_PROBE_SILENT, 1, true), 900);
    assert_int_equal(quick_probe_timeout_ms(QUICK_PROBE_SILENT, 1, false), 1400);
    assert_false(quick_probe_is_needed(49, 1, false));
    assert_true(quick_probe_is_needed(50, 1, false));
    assert_false(quick_probe_is_needed(599, 300, false));
    assert_false(quick_probe_is_needed(299, 1, true));
    assert_true(quick_probe_is_needed(1000, 5000, false));
}

static void one_lost_syn_makes_no_target_far(void **state)
{
    static const uint64_t samples[][2] = {{0, 1},    {300, 300},   {1004, 300},   {2, 2},
                                          {1200, 2}, {1200, 1200}, {70000, 5000}, {3, 3}};
    struct connect_time time = {0};

    (void)state;
    for (size_t i = 0; i < sizeof samples / sizeof samples[0]; i++) {
        connect_time_add(&time, samples[i][0]);
        assert_int_equal(time.usual_ms, samples[i][1]);
    }
}

/* Each bit of PASSES is the result of one probe. */
static void only_a_pass_between_two_failures_blames_a_source(void **state)
{
    (void)state;
    for (unsigned passes = 0; passes < 8; passes++) {
        enum quick_probe_state now = QUICK_PROBE_ASKED;

        for (unsigned i = 0; i < 3 && now != QUICK_PROBE_CLEARED; i++) {
            now = quick_probe_next_source_state(now, (passes & 1U << i) != 0 ? PROBE_ANSWERED
                                                                             : PROBE_DOWN);
        }
        assert_int_equal(now, passes == 2 ? QUICK_PROBE_REFUSING : QUICK_PROBE_CLEARED);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_pass_between_two_failures_blames_a_source),
        cmocka_unit_test(diverts_only_while_a_better_target_stays),
        cmocka_unit_test(needs_tcp_and_its_key),
        cmocka_unit_test(only_a_further_diversion_is_a_growth),
        cmocka_unit_test(direct_return_watches_one_port_of_a_range),
        cmocka_unit_test(a_slow_target_is_named_unless_it_is_listed_as_offline),
        cmocka_unit_test(a_failing_target_is_not_named_as_the_only_one),
        cmocka_unit_test(an_error_counts_at_once_and_silence_twice),
        cmocka_unit_test(a_far_target_gets_more_time),
        cmocka_unit_test(one_lost_syn_makes_no_target_far),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
