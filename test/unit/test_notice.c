/* The decision whether to obey the notice of a recovered member. */
#include "daemon/notice.h"
#include "test/lib/cmocka_all.h"

#define START_US UINT64_C(5000000000)

static struct notice received(bool met, bool in_place)
{
    struct notice notice = {.met = met};

    assert_false(notice_receive(&notice, in_place, START_US));
    assert_true(notice_needs_probe(&notice));
    return notice;
}

static enum notice_state after(struct notice *notice, enum notice_probe result, uint64_t elapsed_us)
{
    notice_probed(notice, result, START_US + elapsed_us);
    return notice->state;
}

static void a_refusal_without_a_notice_stops_nothing(void **state)
{
    struct notice notice = {0};

    (void)state;
    assert_int_equal(after(&notice, NOTICE_PROBE_REFUSED, 0), NOTICE_NONE);
    assert_true(notice_needs_probe(&notice));
    assert_int_equal(after(&notice, NOTICE_PROBE_ANSWERED, 1), NOTICE_NONE);
    assert_false(notice_needs_probe(&notice));
}

static void the_address_decides_in_every_case(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        struct notice real = received((i & 1) != 0, (i & 2) != 0);
        struct notice copy = real;

        assert_int_equal(real.state, i == 1 ? NOTICE_DOUBTED : NOTICE_SUSPENDED);
        assert_int_equal(after(&real, NOTICE_PROBE_REFUSED, 1), NOTICE_CONFIRMED);
        assert_int_equal(after(&real, NOTICE_PROBE_ANSWERED, 2), NOTICE_CONFIRMED);
        assert_int_equal(after(&copy, NOTICE_PROBE_ANSWERED, 1), NOTICE_REFUTED);
        assert_true(notice_receive(&copy, false, START_US + 2));
        assert_int_equal(copy.state, NOTICE_NONE);
    }
}

static void a_leader_may_refuse_the_key_after_its_notice(void **state)
{
    struct notice notice = received(true, false);

    (void)state;
    assert_int_equal(after(&notice, NOTICE_PROBE_ANSWERED, 1), NOTICE_REFUTED);
    assert_int_equal(after(&notice, NOTICE_PROBE_REFUSED, 2), NOTICE_CONFIRMED);
}

static void a_suspended_member_waits_for_a_limited_time(void **state)
{
    struct notice notice = received(false, false);

    (void)state;
    assert_int_equal(after(&notice, NOTICE_PROBE_SILENT, NOTICE_SUSPENDED_US - 1),
                     NOTICE_SUSPENDED);
    assert_int_equal(after(&notice, NOTICE_PROBE_SILENT, NOTICE_SUSPENDED_US), NOTICE_CONFIRMED);
}

static void a_serving_member_stops_only_if_the_notices_go_on(void **state)
{
    struct notice once = received(true, false);
    struct notice repeated = once;

    (void)state;
    assert_int_equal(after(&once, NOTICE_PROBE_SILENT, NOTICE_EXPIRY_US - 1), NOTICE_DOUBTED);
    assert_int_equal(after(&once, NOTICE_PROBE_SILENT, NOTICE_EXPIRY_US), NOTICE_NONE);
    assert_false(notice_receive(&repeated, false, START_US + NOTICE_SERVING_US - 1));
    assert_int_equal(after(&repeated, NOTICE_PROBE_SILENT, NOTICE_SERVING_US - 1), NOTICE_DOUBTED);
    assert_int_equal(after(&repeated, NOTICE_PROBE_SILENT, NOTICE_SERVING_US), NOTICE_CONFIRMED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_refusal_without_a_notice_stops_nothing),
        cmocka_unit_test(the_address_decides_in_every_case),
        cmocka_unit_test(a_leader_may_refuse_the_key_after_its_notice),
        cmocka_unit_test(a_suspended_member_waits_for_a_limited_time),
        cmocka_unit_test(a_serving_member_stops_only_if_the_notices_go_on),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
