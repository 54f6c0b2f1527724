/* Which failure reports of a tester give the holder a finding. */
#include "base/log.h"
#include "test/unit/traffic/vips_fixture.h"
#include "traffic/diagnosis/selftest/failure_reports.h"

bool client_evidence_lacks_excuse(const struct client_evidence *client_evidence,
                                  const struct vip *vip, uint8_t protocol, uint16_t port)
{
    (void)client_evidence;
    (void)vip;
    (void)protocol;
    (void)port;
    return true;
}

static void hear(void *data, const struct vip *vip, const struct frame *frame)
{
    failure_reports_hear(data, vip, frame);
}

/* True: a tester whose records have REVISION causes a finding. */
static bool is_heard(uint64_t revision)
{
    struct frame frame = frame_from(2, 0);
    const struct vip *vip = vips_find(&vips, &frame.address);
    struct failure_reports failure_reports = {.vips = &vips};
    bool has_finding;

    frame.kind = FRAME_FAILURE_REPORT;
    frame.speaker.history = vips.catalog.history;
    frame.speaker.revision = revision;
    vips.options.on_report = hear;
    vips.options.report_data = &failure_reports;
    world.link.on_usage(&vips, &frame);
    has_finding = findings_get(vip->findings, FINDING_SELF_TEST) != NULL;
    failure_reports_expire(&failure_reports, UINT64_MAX);
    vips.options.on_report = NULL;
    return has_finding;
}

/* Its tries may fail because traffic.allow no longer admits it. */
static void test_a_tester_that_lacks_an_edit_is_not_heard(void **state)
{
    (void)state;
    start_as(MINE, "'revision':1," CHECKED);
    line("load-balancer", "lan", "192.0.2.81", "'revision':2," PLAIN);
    deliver(NULL);
    assert_true(is_heard(1));
    put("load-balancer",
        "'revision':3,'config':{'healthcheck':'true','traffic.allow':'10.9.0.0/16'}," PLAIN);
    deliver(NULL);
    assert_false(is_heard(2));
    assert_true(is_heard(3));
}

static void test_the_key_of_the_network_silences_a_tester(void **state)
{
    (void)state;
    start_as(MINE, "'revision':1," CHECKED);
    assert_true(is_heard(1));
    network("lan",
            "'type':'lan','config':{'ipv4.routes':'192.0.2.80/28','traffic.self_test':'false'}");
    deliver(NULL);
    assert_false(is_heard(1));
}

static void test_behind_bgp_only_the_holder_hears_a_tester(void **state)
{
    (void)state;
    world.has_bgp = true;
    start_as(MINE, "'revision':1," CHECKED);
    network("lan",
            "'type':'lan','config':{'ipv4.routes':'192.0.2.80/28','traffic.announce':'bgp'}");
    deliver(NULL);
    assert_true(is_heard(1));
    put("holder", THEIRS);
    deliver(NULL);
    assert_false(is_heard(1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_a_tester_that_lacks_an_edit_is_not_heard),
        TEST(test_the_key_of_the_network_silences_a_tester),
        TEST(test_behind_bgp_only_the_holder_hears_a_tester),
    };

    log_configure(LOG_LEVEL_ERROR, LOG_TARGET_STDERR, LOG_FORMAT_TEXT);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
