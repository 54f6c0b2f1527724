/* At which rank a node offers an address behind BGP. test/traffic/bgp.py has real routers. */
#include "base/log.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic_watch.h"

#define LAN      "'type':'lan','config':{'ipv4.routes':'192.0.2.80/28','traffic.announce':'bgp'}"
#define BACKENDS "'backends':[{'name':'a','target_address':'10.0.0.1'}]"
#define PORTS    "'ports':[{'protocol':'tcp','listen_port':'80','target_backend':['a']}]"

static void start_as(const char *holder)
{
    world.has_bgp = true;
    vips_set_member(&vips, 1);
    network("lan", LAN);
    put("load-balancer", BACKENDS "," PORTS);
    put("holder", holder);
    deliver(NULL);
    assert_int_equal(world.rank, OFFER_NONE);
    finish_commit(NULL, NULL);
}

static void expect_rank(enum offer_rank rank)
{
    expect(NULL);
    assert_int_equal(world.rank, rank);
}

static void set_unfit(bool is_unfit)
{
    const struct ip address = world_ip(VIP);
    struct vip *vip = vips_find(&vips, &address);

    if (is_unfit) {
        findings_set(&vips.findings, &vip->findings, FINDING_PASSAGE, FINDING_UNFIT, "A rule",
                     "Remove it");
    } else {
        findings_clear(&vips.findings, &vip->findings, FINDING_PASSAGE);
    }
}

static void test_an_unfit_standby_withdraws(void **state)
{
    (void)state;
    start_as(THEIRS);
    expect_rank(OFFER_STANDBY);
    set_unfit(true);
    expect_rank(OFFER_NONE);
    set_unfit(false);
    expect_rank(OFFER_STANDBY);
}

static void test_an_unfit_holder_becomes_a_standby(void **state)
{
    (void)state;
    start_as(MINE);
    expect_rank(OFFER_PREFERRED);
    set_unfit(true);
    expect_rank(OFFER_STANDBY);
}

static void test_an_evacuated_standby_withdraws(void **state)
{
    (void)state;
    start_as(THEIRS);
    vips_set_evacuated(&vips, true);
    expect_rank(OFFER_NONE);
    vips_set_evacuated(&vips, false);
    expect_rank(OFFER_STANDBY);
}

static void test_a_leaving_standby_withdraws(void **state)
{
    (void)state;
    start_as(THEIRS);
    vips_leave(&vips);
    expect_rank(OFFER_NONE);
}

static void test_an_evacuated_holder_of_nat_keeps_its_rank(void **state)
{
    (void)state;
    start_as(MINE);
    vips_set_evacuated(&vips, true);
    expect_rank(OFFER_PREFERRED);
}

#define TWO_PORTS                                                                                  \
    "'config':{'healthcheck':'true'},'backends':[{'name':'a','target_address':'10.0.0.1'},"        \
    "{'name':'b','target_address':'10.0.0.2'}],'ports':["                                          \
    "{'protocol':'tcp','listen_port':'80','target_backend':['a']},"                                \
    "{'protocol':'tcp','listen_port':'81','target_backend':['b']}]"
#define ONLINE(ADDRESS, PORT)                                                                      \
    "{'address':'" ADDRESS "','protocol':'tcp','port':" PORT ",'last_port':" PORT                  \
    ",'status':'online','reason':'','since':0}"

static void test_a_standby_that_serves_some_ports_offers_until_it_is_evacuated(void **state)
{
    (void)state;
    start_as(THEIRS);
    put("load-balancer", TWO_PORTS);
    put("health", "'targets':[" ONLINE("10.0.0.1", "80") "," ONLINE("10.0.0.2", "81") "]");
    deliver(NULL);
    finish_commit(NULL, NULL);
    world_probe("10.0.0.1", CHECK_ONLINE, "");
    world_probe("10.0.0.2", CHECK_OFFLINE, "Timed out");
    expect_rank(OFFER_STANDBY);
    vips_set_evacuated(&vips, true);
    expect_rank(OFFER_NONE);
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_an_unfit_standby_withdraws),
        TEST(test_an_unfit_holder_becomes_a_standby),
        TEST(test_an_evacuated_standby_withdraws),
        TEST(test_an_evacuated_holder_of_nat_keeps_its_rank),
        TEST(test_a_standby_that_serves_some_ports_offers_until_it_is_evacuated),
        TEST(test_a_leaving_standby_withdraws),
    };

    log_configure(LOG_LEVEL_ERROR, LOG_TARGET_STDERR, LOG_FORMAT_TEXT);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
