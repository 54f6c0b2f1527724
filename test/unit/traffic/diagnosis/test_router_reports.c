/* Which reports of the way through the router count, and for how long. */
#include "base/log.h"
#include "test/unit/traffic/vips_fixture.h"
#include "traffic/diagnosis/ports/router_reports.h"

#include <netinet/in.h>

#define SECOND_US UINT64_C(1000000)
#define DAY_US    (24 * 3600 * SECOND_US)

static struct vip *start_standby(void)
{
    const struct frame frame = frame_from(2, 0);

    start_as(THEIRS, "'revision':2," PLAIN);
    return vips_find(&vips, &frame.address);
}

/* The report passes the wire's format. */
static void hear_report(struct vip *vip, struct frame report, uint64_t history, uint64_t revision,
                        uint64_t now_us)
{
    uint8_t bytes[FRAME_SIZE_MAX];
    struct frame parsed;

    report.is_private = true;
    report.sender = (struct mac){{2, 0, 0, 0, 0, 2}};
    report.speaker = (struct speaker){.history = history, .member_id = 2, .revision = revision};
    assert_true(frame_parse(bytes, frame_write(&report, bytes), &parsed));
    assert_int_equal(parsed.kind, FRAME_ROUTER_REPORT);
    router_reports_hear(vip, &parsed, now_us);
}

static void test_a_report_counts_for_one_port_of_a_current_record(void **state)
{
    struct vip *vip = start_standby();
    struct frame report;

    (void)state;
    router_reports_renew(vip, IPPROTO_TCP, 80, 0);
    report = router_reports_make(vip, 0);
    vip->notes->router_report = (struct router_report){0};
    assert_int_equal(router_reports_make(vip, 0).minutes, 0);
    hear_report(vip, report, vips.catalog.history + 1, 2, 0);
    hear_report(vip, report, vips.catalog.history, 1, 0);
    assert_false(router_reports_cover(vip, IPPROTO_TCP, 80, 0));
    hear_report(vip, report, vips.catalog.history, 2, 0);
    assert_true(router_reports_cover(vip, IPPROTO_TCP, 80, 0));
    assert_false(router_reports_cover(vip, IPPROTO_TCP, 81, 0));
    assert_false(router_reports_cover(vip, IPPROTO_UDP, 80, 0));
}

static void test_a_report_ends_after_a_day_however_often_it_is_repeated(void **state)
{
    struct vip *vip = start_standby();
    struct frame report;

    (void)state;
    router_reports_renew(vip, IPPROTO_TCP, 80, 0);
    report = router_reports_make(vip, 0);
    report.minutes = UINT16_MAX;
    hear_report(vip, report, vips.catalog.history, 2, 0);
    for (uint64_t now_us = 0; now_us < DAY_US; now_us += SECOND_US) {
        assert_true(router_reports_cover(vip, IPPROTO_TCP, 80, now_us));
        hear_report(vip, router_reports_make(vip, now_us), vips.catalog.history, 2,
                    now_us + SECOND_US);
    }
    assert_false(router_reports_cover(vip, IPPROTO_TCP, 80, DAY_US));
}

static void test_a_report_without_a_port_only_says_that_clients_are_routed(void **state)
{
    struct vip *vip = start_standby();
    struct frame report = router_reports_make(vip, 0);

    (void)state;
    assert_false(router_reports_expect_clients(vip, 0));
    report.minutes = ROUTER_REPORT_MINUTES;
    hear_report(vip, report, vips.catalog.history, 2, 0);
    assert_true(router_reports_expect_clients(vip, DAY_US - SECOND_US));
    assert_false(router_reports_expect_clients(vip, DAY_US));
    assert_false(router_reports_cover(vip, IPPROTO_TCP, 80, 0));

    /* A report with a port replaces it, and stays. */
    hear_report(vip,
                (struct frame){.kind = FRAME_ROUTER_REPORT,
                               .address = vip->address,
                               .protocol = IPPROTO_TCP,
                               .port = 80,
                               .minutes = 1},
                vips.catalog.history, 2, 0);
    hear_report(vip, report, vips.catalog.history, 2, 0);
    assert_true(router_reports_cover(vip, IPPROTO_TCP, 80, 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_a_report_counts_for_one_port_of_a_current_record),
        TEST(test_a_report_ends_after_a_day_however_often_it_is_repeated),
        TEST(test_a_report_without_a_port_only_says_that_clients_are_routed),
    };

    log_configure(LOG_LEVEL_ERROR, LOG_TARGET_STDERR, LOG_FORMAT_TEXT);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
