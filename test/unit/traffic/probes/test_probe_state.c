/* What a subscriber learns of the state of a target's probes. */
#include "traffic/probes/probe_state.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const struct check_settings settings = {.prompt_ms = 100, .n_failures = 3, .n_successes = 3};
static unsigned n_calls;

static void count_call(struct probe_subscriber *subscriber, const char *reason)
{
    assert_int_equal(reason[0] == '\0', subscriber->cause == CAUSE_NONE);
    n_calls++;
}

/* Returns how often SUBSCRIBER is called. */
static unsigned tell(const struct probe_state *probes, struct probe_subscriber *subscriber)
{
    n_calls = 0;
    probe_state_tell(probes, &settings, subscriber);
    return n_calls;
}

static void responsiveness_follows_from_the_timing(void **state)
{
    static const struct {
        enum check_status status;
        struct probe_timing timing;
        enum probe_responsiveness expected;
    } rows[] = {
        {CHECK_ONLINE, {.quickness = QUICK_HERE, .answer_ms = 200}, PROBE_PROMPT},
        {CHECK_ONLINE, {.quickness = QUICK_NEVER, .answer_ms = 200}, PROBE_LATE},
        {CHECK_ONLINE,
         {.state = PROBE_TIMING_SLOW, .quickness = QUICK_BEFORE, .answer_ms = 200},
         PROBE_LATE},
        {CHECK_ONLINE,
         {.state = PROBE_TIMING_SLOW, .quickness = QUICK_HERE, .answer_ms = 200},
         PROBE_SLOW},
        {CHECK_UNKNOWN, {.state = PROBE_TIMING_SLOW}, PROBE_SLOW},
        {CHECK_OFFLINE, {.state = PROBE_TIMING_SLOW}, PROBE_LATE},
        {CHECK_ONLINE,
         {.state = PROBE_TIMING_UNRESPONSIVE, .quickness = QUICK_HERE},
         PROBE_UNRESPONSIVE},
        {CHECK_OFFLINE,
         {.state = PROBE_TIMING_UNRESPONSIVE, .quickness = QUICK_HERE},
         PROBE_PROMPT},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct probe_state probes = {.count.status = rows[i].status,
                                           .timing = rows[i].timing};
        const enum probe_responsiveness found = probe_state_get_responsiveness(&probes, &settings);

        assert_int_equal(found, rows[i].expected);
        assert_int_equal(probe_is_late(found), probe_timing_is_late(&probes.timing, &settings));
    }
}

static void a_target_stays_given_up_while_it_is_unresponsive(void **state)
{
    struct probe_state probes = {
        .count.status = CHECK_ONLINE,
        .outcome = PROBE_ANSWERED,
        .timing = {.state = PROBE_TIMING_UNRESPONSIVE, .quickness = QUICK_HERE}};
    struct probe_subscriber edited = {.on_change = count_call};
    struct probe_subscriber other = {.on_change = count_call};

    (void)state;
    probe_state_introduce(&probes, &settings, &edited, CHECK_OFFLINE);
    probe_state_introduce(&probes, &settings, &other, CHECK_ONLINE);
    assert_int_equal(tell(&probes, &edited), 1);
    assert_int_equal(tell(&probes, &edited), 0);
    assert_int_equal(edited.responsiveness, PROBE_GIVEN_UP);
    assert_int_equal(edited.status, CHECK_OFFLINE);
    assert_int_equal(edited.cause, CAUSE_TIMEOUT);
    assert_int_equal(tell(&probes, &other), 1);
    assert_int_equal(tell(&probes, &other), 1); /* Each failed side probe is a chance to give up. */
    assert_int_equal(other.responsiveness, PROBE_UNRESPONSIVE);
    assert_int_equal(other.status, CHECK_ONLINE);

    probes.timing.state = PROBE_TIMING_PROMPT;
    assert_int_equal(tell(&probes, &edited), 1);
    assert_int_equal(edited.responsiveness, PROBE_PROMPT);
    assert_int_equal(edited.status, CHECK_ONLINE);
}

static void a_result_is_awaited_until_it_comes_or_probes_are_blocked(void **state)
{
    struct probe_state probes = {.count.status = CHECK_ONLINE, .is_awaited = true};
    struct probe_subscriber subscriber = {.on_change = count_call};

    (void)state;
    probe_state_introduce(&probes, &settings, &subscriber, CHECK_UNKNOWN);
    assert_int_equal(tell(&probes, &subscriber), 0);
    assert_int_equal(subscriber.freshness, PROBE_AWAITED);

    probes.n_voids = PROBE_VOIDS_MAX;
    assert_int_equal(tell(&probes, &subscriber), 1);
    assert_int_equal(subscriber.freshness, PROBE_BLOCKED);
    assert_int_equal(subscriber.status, CHECK_UNKNOWN);

    probes = (struct probe_state){.count.status = CHECK_ONLINE, .outcome = PROBE_ANSWERED};
    assert_int_equal(tell(&probes, &subscriber), 1);
    assert_int_equal(subscriber.freshness, PROBE_CURRENT);
    assert_int_equal(subscriber.status, CHECK_ONLINE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(responsiveness_follows_from_the_timing),
        cmocka_unit_test(a_target_stays_given_up_while_it_is_unresponsive),
        cmocka_unit_test(a_result_is_awaited_until_it_comes_or_probes_are_blocked),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
