/* The default times of checks, and when they make a target slow. */
#include "test/lib/cmocka_all.h"
#include "traffic/probes/probe_timing.h"

#include <netinet/in.h>

#define KEYS(...) ((const char *const[]){__VA_ARGS__, NULL})

static struct check_settings on_lan(const char *const *keys)
{
    struct check_settings settings;
    struct check_config config;

    check_config_init(&config);
    for (; *keys != NULL; keys += 2) {
        check_config_add(&config, keys[0], keys[1]);
    }
    settings = check_config_read(&config, NULL);
    check_settings_set_defaults(&settings, true);
    return settings;
}

static void tuned_keys_keep_their_meaning(void **state)
{
    const struct {
        const char *const *keys;
        uint32_t interval_ms, prompt_ms, timeout_ms, connect_ms;
        uint32_t stretched_ms;
    } cases[] = {
        {KEYS("healthcheck", "true"), 2000, 3000, 30000, 10000, 10000},
        {KEYS("healthcheck.interval", "0", "healthcheck.timeout", "0", "healthcheck.failure_count",
              "0"),
         2000, 3000, 30000, 10000, 10000},
        {KEYS("healthcheck.failure_count", "3"), 10000, 0, 30000, 9000, 10000},
        {KEYS("healthcheck.success_count", "1"), 10000, 0, 30000, 9000, 10000},
        {KEYS("healthcheck.interval", "1", "healthcheck.failure_count", "2"), 1000, 3000, 30000,
         900, 1000},
        {KEYS("healthcheck.interval", "3"), 3000, 3000, 30000, 2700, 3000},
        {KEYS("healthcheck.interval", "4"), 4000, 0, 30000, 3600, 4000},
        {KEYS("healthcheck.timeout", "3"), 2000, 0, 3000, 0, 10000},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct check_settings settings = on_lan(cases[i].keys);

        assert_int_equal(settings.interval_ms, cases[i].interval_ms);
        assert_int_equal(settings.prompt_ms, cases[i].prompt_ms);
        assert_int_equal(settings.timeout_ms, cases[i].timeout_ms);
        assert_int_equal(settings.connect_ms, cases[i].connect_ms);
        assert_int_equal(probe_timing_interval_ms(&settings, 30000), cases[i].stretched_ms);
    }
}

static void the_load_stretches_the_interval(void **state)
{
    const struct check_settings tcp = on_lan(KEYS("healthcheck", "true"));
    const struct check_settings https = on_lan(KEYS("healthcheck.type", "https"));
    const struct check_settings hourly = on_lan(KEYS("healthcheck.interval", "3600"));
    struct check_settings steady = tcp;

    (void)state;
    steady.is_floating = true;
    assert_int_equal(probe_timing_interval_ms(&steady, 30000), 2000);
    assert_int_equal(probe_timing_load(&hourly), 0);
    assert_int_equal(probe_timing_interval_ms(&tcp, 0), 2000);
    assert_int_equal(probe_timing_interval_ms(&tcp, (size_t)2000 * probe_timing_load(&tcp)), 2000);
    assert_int_equal(probe_timing_interval_ms(&tcp, (size_t)2001 * probe_timing_load(&tcp)), 3000);
    assert_int_equal(probe_timing_interval_ms(&https, (size_t)400 * probe_timing_load(&https)),
                     2000);
    assert_int_equal(probe_timing_interval_ms(&https, (size_t)2000 * probe_timing_load(&https)),
                     10000);
}

static struct check_settings lan;
static struct probe_timing timing;

static int set_up(void **state)
{
    (void)state;
    lan = on_lan(KEYS("healthcheck", "true"));
    timing = (struct probe_timing){0};
    return 0;
}

/* These end the waiting probe, and begin the next one. */
static bool end(struct probe_result result)
{
    bool goes_offline = probe_timing_count(&timing, &result, &lan);

    probe_timing_begin(&timing);
    return goes_offline;
}

static void answer(enum probe_decision decision, uint32_t waited_ms)
{
    assert_false(end((struct probe_result){.decision = decision, .waited_ms = waited_ms}));
}

static bool time_out(uint32_t waited_ms)
{
    return end((struct probe_result){
        .decision = PROBE_FAILED, .is_timeout = true, .waited_ms = waited_ms});
}

static void a_hang_is_slow_after_8_s_and_offline_after_30_s(void **state)
{
    uint32_t waited_ms = probe_timing_alone_ms(&timing, lan.interval_ms);

    (void)state;
    while (timing.state == PROBE_TIMING_PROMPT) {
        waited_ms += lan.prompt_ms;
        probe_timing_count_side(&timing, waited_ms, &lan);
    }
    assert_int_equal(waited_ms, 8000);
    assert_false(time_out(lan.connect_ms));
    assert_true(time_out(30000));
}

static void only_misses_in_a_row_count_and_each_once(void **state)
{
    (void)state;
    for (int i = 0; i < 3; i++) {
        probe_timing_count_side(&timing, 5000, &lan);
        answer(PROBE_PASSED, 6000);
        answer(i == 0 ? PROBE_FAILED : PROBE_PASSED, 2999);
        assert_int_equal(timing.state, PROBE_TIMING_PROMPT);
    }
    assert_false(time_out(30000)); /* It had no side probes. */
}

static void late_answers_keep_a_target_slow_and_alone(void **state)
{
    (void)state;
    for (int i = 1; i < 100; i++) {
        answer(PROBE_PASSED, 5000);
        assert_int_equal(timing.state, i < 3 ? PROBE_TIMING_PROMPT : PROBE_TIMING_SLOW);
        assert_true(probe_timing_was_late(&timing, &lan));
        assert_int_equal(probe_timing_alone_ms(&timing, 2000), 7500);
        assert_int_equal(probe_timing_has_sides(&timing, &lan), i < 3);
    }
    answer(PROBE_PASSED, 29999);
    assert_false(time_out(30000));
    assert_false(probe_timing_has_sides(&timing, &lan));
    assert_false(time_out(lan.connect_ms));
    assert_true(probe_timing_has_sides(&timing, &lan));
    assert_int_equal(probe_timing_alone_ms(&timing, 2000), 2000);
}

static void passes_in_time_end_slowness_at_half_the_interval(void **state)
{
    const struct probe_count online = {CHECK_ONLINE, 0};

    (void)state;
    timing.state = PROBE_TIMING_SLOW;
    for (int i = 0; i < 2; i++) {
        assert_int_equal(probe_timing_gap_ms(&timing, &online, 2000, &lan), 2000);
        answer(PROBE_PASSED, 1);
        answer(PROBE_PASSED, 1);
        assert_int_equal(probe_timing_gap_ms(&timing, &online, 2000, &lan), 1000);
        answer(i == 0 ? PROBE_FAILED : PROBE_PASSED, i == 0 ? 1 : 3000);
    }
    for (int i = 0; i < 3; i++) {
        assert_int_equal(timing.state, PROBE_TIMING_SLOW);
        answer(PROBE_PASSED, 1);
    }
    assert_int_equal(timing.state, PROBE_TIMING_PROMPT);
}

static void only_the_defaults_hasten_a_return(void **state)
{
    const struct check_settings tuned = on_lan(KEYS("healthcheck.interval", "2"));
    const struct probe_count rising = {CHECK_OFFLINE, 1};

    (void)state;
    assert_int_equal(probe_timing_gap_ms(&timing, &rising, 2000, &lan), 1000);
    assert_int_equal(
        probe_timing_gap_ms(&timing, &(struct probe_count){CHECK_ONLINE, 1}, 2000, &lan), 2000);
    assert_int_equal(probe_timing_gap_ms(&timing, &rising, 2000, &tuned), 2000);
    check_settings_set_defaults(&lan, false);
    assert_int_equal(probe_timing_gap_ms(&timing, &rising, 10000, &lan), 10000);
    for (int i = 0; i < 5; i++) {
        assert_false(time_out(30000));
    }
    assert_int_equal(timing.state, PROBE_TIMING_PROMPT);
}

static void hang(void)
{
    probe_timing_count_side(&timing, 5000, &lan);
    probe_timing_count_side(&timing, 8000, &lan);
}

static void a_quick_target_is_unresponsive_until_it_passes(void **state)
{
    (void)state;
    answer(PROBE_PASSED, 1);
    assert_false(probe_timing_is_overdue(&timing, 2999, &lan));
    assert_true(probe_timing_is_overdue(&timing, 3000, &lan));
    hang();
    answer(PROBE_FAILED, 9000);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(timing.state, PROBE_TIMING_UNRESPONSIVE);
        answer(PROBE_PASSED, 1);
    }
    assert_int_equal(timing.state, PROBE_TIMING_PROMPT);
    hang();
    answer(PROBE_PASSED, 9000);
    assert_int_equal(timing.state, PROBE_TIMING_SLOW);
    assert_true(probe_timing_is_slow(&timing, &lan));
}

static void a_target_that_was_never_quick_stays(void **state)
{
    (void)state;
    hang();
    assert_int_equal(timing.state, PROBE_TIMING_SLOW);
    answer(PROBE_PASSED, 9000);
    assert_false(probe_timing_is_slow(&timing, &lan));
    assert_false(probe_timing_is_overdue(&timing, 9000, &lan));
}

static void answers_around_the_timeout_change_no_stored_health(void **state)
{
    (void)state;
    for (int i = 0; i < 3; i++) {
        answer(PROBE_PASSED, 3100);
        assert_true(probe_timing_is_late(&timing, &lan));
    }
    for (int i = 0; i < 10; i++) {
        answer(PROBE_PASSED, i % 2 == 0 ? 2900 : 3100);
        assert_true(probe_timing_is_late(&timing, &lan));
    }
    answer(PROBE_PASSED, 2900);
    answer(PROBE_PASSED, 2900);
    for (int i = 0; i < 10; i++) {
        answer(PROBE_PASSED, i % 2 == 0 ? 2900 : 3100);
        assert_false(probe_timing_is_late(&timing, &lan));
    }
}

static void tells_the_times_of_a_silence(void **state)
{
    const struct {
        const char *const *keys;
        struct probe_limits limits;
    } cases[] = {
        {KEYS("healthcheck", "true"), {10000, 32000, 10000}},
        {KEYS("healthcheck.type", "http"), {30000, 32000, 10000}},
        {KEYS("healthcheck.type", "http", "healthcheck.interval", "3"), {30000, 33000, 12000}},
        {KEYS("healthcheck.type", "http", "healthcheck.interval", "10"), {30000, 100000, 0}},
        {KEYS("healthcheck.interval", "1"), {900, 3900, 0}},
        {KEYS("healthcheck.timeout", "3"), {3000, 11000, 0}},
        {KEYS("healthcheck.type", "udp"), {1250, 0, 0}},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct check_settings settings = on_lan(cases[i].keys);
        const uint8_t protocol = check_settings_resolve(&settings, IPPROTO_TCP);
        const struct probe_limits limits =
            probe_timing_limits(&settings, protocol, settings.interval_ms);

        assert_int_equal(limits.timeout_ms, cases[i].limits.timeout_ms);
        assert_int_equal(limits.offline_ms, cases[i].limits.offline_ms);
        assert_int_equal(limits.give_up_ms, cases[i].limits.give_up_ms);
    }
}

#define TEST(NAME) cmocka_unit_test_setup(NAME, set_up)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(tuned_keys_keep_their_meaning),
        TEST(the_load_stretches_the_interval),
        TEST(a_hang_is_slow_after_8_s_and_offline_after_30_s),
        TEST(only_misses_in_a_row_count_and_each_once),
        TEST(late_answers_keep_a_target_slow_and_alone),
        TEST(passes_in_time_end_slowness_at_half_the_interval),
        TEST(only_the_defaults_hasten_a_return),
        TEST(a_quick_target_is_unresponsive_until_it_passes),
        TEST(a_target_that_was_never_quick_stays),
        TEST(answers_around_the_timeout_change_no_stored_health),
        TEST(tells_the_times_of_a_silence),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
