/* When a floating address is on the interface, and what the lease says of it. */
#include "base/log.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/traffic_watch.h"
#include "traffic/control/update/controller.h"
#include "traffic/control/vip/report_lists.h"

#include <stdio.h>

#define OWN     WORLD_NODE_ADDRESS
#define LAN     "'type':'lan','config':{'ipv4.routes':'192.0.2.80/28','parent':'eth0'}"
#define KEYS    "'healthcheck':'true','healthcheck.port':'80','healthcheck.interval':'1'"
#define CHECKED "'config':{" KEYS "}"
#define PLAIN   "'config':{}"
#define CAUSE   "Its service at " OWN " port 80 fails the health check: Connection refused"

#define UNFIT         "'topic':'backends','severity':'unfit','cause':'" CAUSE "'"
#define REFUSAL(code) "'refused':[{'address':'" VIP "','code':'" code "','reason':'"
#define NO_REFUSAL    "'refused':[],"
#define NO_FINDING    "'findings':[]"

#define ANSWER   "answer " VIP " eth0\n"
#define ADD      "add " VIP "\n"
#define RELEASE  "release " VIP "\n"
#define TAKE_OFF "take off " VIP "\n"
#define HANDOVER "offer " VIP "\n"

static uint64_t now_us = 1;

uint64_t __wrap_clock_monotonic_us(void);
uint64_t __wrap_clock_monotonic_us(void)
{
    return now_us;
}

static void after_ms(uint64_t ms, const char *transcript)
{
    now_us += ms * 1000;
    expect(transcript);
}

static void pass(const char *transcript)
{
    world_probe(OWN, CHECK_ONLINE, "");
    expect(transcript);
}

static void fail_check(const char *transcript)
{
    world_fail(OWN, CAUSE_REFUSED, "Connection refused");
    expect(transcript);
}

static void start_as(const char *holder, const char *record)
{
    controller_set_member(&vips, 1);
    network("lan", LAN);
    put("address", record);
    put("holder", holder);
    deliver(NULL);
    finish_commit(NULL, NULL);
}

static void hold(void)
{
    start_as(MINE, CHECKED);
    pass(ANSWER ADD);
}

static void hear(enum frame_kind kind, const char *transcript)
{
    struct frame frame = frame_from(2, PRIORITY_HOLDER);

    frame.kind = kind;
    frame.is_private = kind != FRAME_CLAIM;
    world.link.on_usage(&vips, &frame);
    expect(transcript);
}

static void lose_holder(const char *transcript)
{
    world.parent_silence = gone_for(800);
    tick(world.silence, transcript);
}

static void restart(void)
{
    const struct placed_address left = {world_ip(VIP), 4};
    struct error error;

    controller_close(&vips);
    controller_free(&vips);
    world.floating = left;
    assert_int_equal(
        controller_open(&vips, NULL, &(struct host_view){.readings = &world.readings}, &error),
        ERROR_NONE);
}

static void test_a_new_address_waits_for_a_success(void **state)
{
    (void)state;
    start_as(MINE, CHECKED);
    assert_int_equal(world.floating.interface, 0);
    assert_lease_has(NO_REFUSAL);
    fail_check("");
    assert_lease_has(REFUSAL("check") CAUSE "','by_check':true}");
    pass(ANSWER ADD);
    assert_lease_has(NO_REFUSAL);
    assert_lease_has("'answered':1,");
    put("address", NULL);
    deliver("unprobe " OWN "\n" RELEASE "remove " VIP "\n" TAKE_OFF "commit\n");
}

static void test_the_holder_keeps_it_while_its_service_fails(void **state)
{
    (void)state;
    hold();
    fail_check("");
    after_ms(10000, HANDOVER);
    assert_lease_has(NO_REFUSAL);
    assert_lease_has(UNFIT ",'remedy':'Start or repair the service, and let it listen on all");
    put("holder", THEIRS);
    deliver(RELEASE TAKE_OFF "observe 2 " VIP "\n");
    assert_lease_has(REFUSAL("check") CAUSE);
    world_probe(OWN, CHECK_OFFLINE, "Timed out");
    expect("");
    assert_lease_has("Timed out','remedy':'Repair the service, or correct the healthcheck keys'");
}

static void test_a_node_takes_what_was_sent_before_its_service_failed(void **state)
{
    (void)state;
    start_as(THEIRS, CHECKED);
    assert_lease_has(REFUSAL("check") "The health check of its service has no result yet");
    pass("");
    fail_check("");
    after_ms(1500, "");
    assert_lease_has(NO_REFUSAL);
    assert_lease_has(UNFIT);
    hear(FRAME_HANDOVER, ""); /* Two that fail would pass it back and forth. */
    put("holder", MINE);
    deliver(ANSWER ADD "observe 2 no more\n");
    after_ms(10000, HANDOVER);
    assert_lease_has(NO_REFUSAL);
}

static void test_a_node_whose_service_has_failed_for_longer_takes_nothing(void **state)
{
    (void)state;
    start_as(THEIRS, CHECKED);
    pass("");
    fail_check("");
    after_ms(2000, "");
    assert_lease_has(REFUSAL("check") CAUSE);
    lose_holder("");
    put("holder", MINE);
    deliver("observe 2 no more\n");
}

static void test_a_handover_moves_it_without_the_store(void **state)
{
    (void)state;
    hold();
    fail_check("");
    hear(FRAME_CLAIM, "");
    after_ms(500, HANDOVER);
    hear(FRAME_CLAIM, RELEASE TAKE_OFF "observe 2 " VIP " anew\n");
    after_ms(500, "");
    hear(FRAME_HANDOVER, "");
    pass("");
    hear(FRAME_HANDOVER, "at once " ANSWER ADD "observe 2 no more\n");
}

static void test_an_unverified_address_is_added_for_its_announcement(void **state)
{
    const struct ip address = world_ip(VIP);

    (void)state;
    start_as(THEIRS, PLAIN);
    world.is_unverified = true;
    lose_holder("at once stand in " VIP " eth0\n");
    after_ms(500, "");
    world.link.on_announcing(&vips, &address);
    expect(ADD);
    yield_to(2, TAKE_OFF "observe 2 " VIP " anew\n");
}

static void test_it_is_renewed_and_restored(void **state)
{
    (void)state;
    hold();
    world.lifetime_s = 0;
    after_ms(499, "");
    assert_int_equal(world.lifetime_s, 0);
    after_ms(1, "");
    assert_int_equal(world.lifetime_s, 2);
    world.floating = (struct placed_address){0};
    after_ms(500, ADD);
}

/* Returns the lifetime that the address has got in the next half second; 0: it wasn't renewed. */
static unsigned take_turn(void)
{
    world.lifetime_s = world.vouch_s = 0;
    after_ms(500, "");
    return world.lifetime_s;
}

static void set_failover_ms(const char *ms)
{
    char network[128];

    snprintf(network, sizeof network,
             "'type':'lan','config':{'ipv4.routes':'192.0.2.80/28','parent':'eth0',"
             "'traffic.failover_ms':'%s'}",
             ms);
    line("network", "lan", "lan", network);
    deliver(NULL);
}

static void test_renewals_pause_if_the_kernel_falls_silent_by_itself(void **state)
{
    (void)state;
    world.can_mute = true;
    hold();
    assert_int_equal(take_turn(), 7);
    for (unsigned n = 0; take_turn() == 0; n++) {
        assert_true(n < 7);
    }
    for (unsigned n = 0; n < 7; n++) {
        assert_int_equal(take_turn(), 0);
        assert_int_equal(world.vouch_s, 2);
    }
    assert_int_equal(take_turn(), 7);

    world.can_mute = false;
    assert_int_equal(take_turn(), 2);
    world.can_mute = true;
    assert_int_equal(take_turn(), 7);
    world.is_unverified = true;
    assert_int_equal(take_turn(), 2);
    assert_int_equal(world.vouch_s, 0);
    world.is_unverified = false;
    set_failover_ms("10000");
    assert_int_equal(take_turn(), 16);
    assert_int_equal(world.vouch_s, 12);

    /* The rules forget the address, so the lifetime alone must end the kernel's answers. */
    set_failover_ms("800");
    restart();
    assert_int_equal(world.lifetime_s, 2);
    assert_int_equal(world.vouch_s, 0);
}

static void note_has(void *data, const struct ip *address, bool has)
{
    (void)address;
    *(bool *)data = has;
}

static void test_a_verification_is_neither_a_gain_nor_a_loss(void **state)
{
    const struct ip address = world_ip(VIP);
    static bool has;

    (void)state;
    vips.options.on_has = note_has;
    vips.options.data = &has;
    start_as(THEIRS, PLAIN);
    world.is_unverified = true;
    lose_holder("at once stand in " VIP " eth0\n");
    assert_false(has);
    world.is_unverified = false;
    world.link.on_verification_changed(&vips, &address, false);
    expect(ADD); /* A program that is told now can bind it. */
    assert_true(has);
    world.link.on_verification_changed(&vips, &address, true);
    assert_true(has);
    yield_to(2, NULL);
    assert_false(has);
}

static void test_a_restart_keeps_it_even_if_the_service_fails(void **state)
{
    (void)state;
    restart();
    expect("answer " VIP "\n");
    assert_int_equal(world.lifetime_s, 2);
    start_as(MINE, CHECKED);
    fail_check("");
    after_ms(10000, HANDOVER);
    assert_int_equal(world.floating.interface, 4);

    vips.is_stopping = true;
    restart();
    assert_int_equal(world.lifetime_s, 5);
}

static void test_an_adopted_address_without_a_record_is_taken_off(void **state)
{
    (void)state;
    restart();
    expect(NULL);
    network("lan", LAN);
    deliver(RELEASE TAKE_OFF "commit\n");
}

static void test_a_refusal_of_the_kernel_is_tried_again(void **state)
{
    (void)state;
    start_as(MINE, CHECKED);
    world.refuses_addresses = true;
    pass(ANSWER RELEASE);
    assert_lease_has(REFUSAL("kernel") "No room'}");
    world.refuses_addresses = false;
    after_ms(4500, "");
    after_ms(500, ANSWER);
    expect(ADD);
    assert_lease_has(NO_REFUSAL);
}

static void test_it_is_never_the_only_ipv4_address(void **state)
{
    (void)state;
    world.lacks_ipv4 = true;
    start_as(MINE, PLAIN);
    assert_int_equal(world.floating.interface, 0);
    assert_lease_has(REFUSAL("kernel") "The interface eth0 has no IPv4 address of its own");
    assert_int_equal(vips.reports->n_refused, 1);
    world.lacks_ipv4 = false;
    world.link.on_interfaces(&vips);
    expect(ANSWER ADD);
}

static void test_the_kind_changes_in_one_revision(void **state)
{
    (void)state;
    hold();
    fail_check("");
    put("forward", "'ports':[]");
    put("address", NULL);
    deliver("unprobe " OWN "\nset " VIP "\ntranslate " VIP "\n" TAKE_OFF "commit\n");
    assert_lease_has(NO_FINDING);
    put("address", PLAIN);
    put("forward", NULL);
    deliver("remove " VIP "\nset " VIP "\n" ADD "commit\n");
    assert_lease_has("'answered':1,");
}

static void test_an_edit_keeps_the_result(void **state)
{
    (void)state;
    start_as(THEIRS, CHECKED);
    pass("");
    put("address", "'config':{" KEYS ",'healthcheck.type':'http'}");
    deliver("probe " OWN " +\nunprobe " OWN "\nset " VIP "\ncommit\n");
    assert_lease_has(NO_REFUSAL);
    put("address", "'config':{'healthcheck':'true'}");
    deliver("unprobe " OWN "\nremove " VIP "\ncommit\nobserve 2 no more\n");
    assert_lease_has(REFUSAL("record") "Its health check has no valid healthcheck.port'}");
}

static void test_a_socket_at_the_floating_address_passes_a_check_that_only_connects(void **state)
{
    (void)state;
    start_as(MINE, CHECKED);
    fail_check("");
    world.listener = VIP;
    after_ms(500, ANSWER);
    expect(ADD);
    assert_lease_has(NO_FINDING);

    world.listener = NULL; /* Three failures in a row take two seconds. */
    after_ms(2000, "");
    assert_lease_has(NO_FINDING);
    after_ms(500, "");
    assert_lease_has(UNFIT);

    world.listener = VIP;
    put("address", "'config':{" KEYS ",'healthcheck.type':'http'}");
    deliver(NULL);
    after_ms(500, HANDOVER);
    assert_lease_has(UNFIT);
}

static void test_a_new_socket_beside_docker_waits_for_the_rules(void **state)
{
    (void)state;
    world.readings.firewall.has_docker = true;
    start_as(MINE, CHECKED);
    fail_check("");
    world.listener = VIP;
    after_ms(500, HANDOVER);
    assert_lease_has(UNFIT);
    world.readings.taken_us = now_us;
    after_ms(500, ANSWER);
    expect(ADD);
}

static void test_a_service_that_misses_the_floating_address_causes_a_warning(void **state)
{
    (void)state;
    world.listener = OWN;
    hold();
    after_ms(500, "");
    after_ms(1500, "");
    assert_lease_has(NO_FINDING);
    after_ms(500, "");
    assert_lease_has("'severity':'warning','cause':'Its service listens at " OWN " port 80, but");
    world.listener = "*";
    after_ms(500, "");
    assert_lease_has(NO_FINDING);
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

static void test_another_role_is_a_finding_only_of_the_holder(void **state)
{
#define ROLE_CAUSE "Its service at " OWN " port 80 has another role: 503"
    (void)state;
    start_as(MINE, "'config':{" KEYS ",'healthcheck.role':'true'}");
    pass(ANSWER ADD);
    world_fail(OWN, CAUSE_ANSWER, "503");
    expect("");
    after_ms(10000, HANDOVER);
    assert_lease_has("'severity':'unfit','cause':'" ROLE_CAUSE "','remedy':'Give the service");
    put("holder", THEIRS);
    deliver(RELEASE TAKE_OFF "observe 2 " VIP "\n");
    assert_lease_has(REFUSAL("check") ROLE_CAUSE "','by_check':true,'other_role':true}");
    assert_lease_has(NO_FINDING);
    fail_check("");
    assert_lease_has(UNFIT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_a_new_address_waits_for_a_success),
        TEST(test_the_holder_keeps_it_while_its_service_fails),
        TEST(test_a_node_takes_what_was_sent_before_its_service_failed),
        TEST(test_a_node_whose_service_has_failed_for_longer_takes_nothing),
        TEST(test_a_handover_moves_it_without_the_store),
        TEST(test_an_unverified_address_is_added_for_its_announcement),
        TEST(test_it_is_renewed_and_restored),
        TEST(test_renewals_pause_if_the_kernel_falls_silent_by_itself),
        TEST(test_a_verification_is_neither_a_gain_nor_a_loss),
        TEST(test_a_restart_keeps_it_even_if_the_service_fails),
        TEST(test_an_adopted_address_without_a_record_is_taken_off),
        TEST(test_a_refusal_of_the_kernel_is_tried_again),
        TEST(test_it_is_never_the_only_ipv4_address),
        TEST(test_the_kind_changes_in_one_revision),
        TEST(test_an_edit_keeps_the_result),
        TEST(test_a_socket_at_the_floating_address_passes_a_check_that_only_connects),
        TEST(test_a_new_socket_beside_docker_waits_for_the_rules),
        TEST(test_a_service_that_misses_the_floating_address_causes_a_warning),
        TEST(test_another_role_is_a_finding_only_of_the_holder),
    };

    log_configure(LOG_LEVEL_ERROR, LOG_TARGET_STDERR, LOG_FORMAT_TEXT);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
