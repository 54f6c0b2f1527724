/* At which rank a node offers an address behind BGP. test/traffic/bgp.py has real routers. */
#include "base/clock.h"
#include "base/log.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/simulated_clock.h"
#include "test/unit/traffic/traffic_watch.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/update/controller.h"

#include <stdio.h>
#include <string.h>

#define LAN "'type':'lan','config':{'ipv4.routes':'192.0.2.80/28','traffic.announce':'bgp'}"
#define WHOLE_LAN                                                                                  \
    "'type':'lan','config':{'ipv4.routes':'192.0.2.80/28','traffic.announce':'bgp-routes'}"
#define BACKENDS "'backends':[{'name':'a','target_address':'10.0.0.1'}]"
#define PORTS    "'ports':[{'protocol':'tcp','listen_port':'80','target_backend':['a']}]"

static void start_records(const char *holder, const char *keys)
{
    controller_set_member(&vips, 1);
    network("lan", keys);
    put("load-balancer", BACKENDS "," PORTS);
    put("holder", holder);
    deliver(NULL);
}

static void start_as(const char *holder)
{
    world.has_bgp = true;
    start_records(holder, LAN);
    assert_int_equal(world.rank, OFFER_NONE);
    finish_commit(NULL, NULL);
}

static void expect_rank(enum offer_rank rank)
{
    expect(NULL);
    assert_int_equal(world.rank, rank);
}

/* Unlike the world, it can tell several addresses apart. */
static enum offer_rank get_rank(void)
{
    const struct ip address = world_ip(VIP);

    return advertisement_get_rank(vips_find(&vips, &address));
}

static void set_unfit(bool is_unfit)
{
    const struct ip address = world_ip(VIP);
    struct vip *vip = vips_find(&vips, &address);

    if (is_unfit) {
        findings_set(vip->findings, OWNER_HOST_PATH, CODE_CONNTRACK_FULL, NULL);
    } else {
        findings_clear(vip->findings, OWNER_HOST_PATH);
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

static void name_first_holder(bool has_offered)
{
    world.has_bgp = true;
    controller_set_member(&vips, 1);
    network("lan", LAN);
    put("load-balancer", BACKENDS "," PORTS);
    deliver(NULL);
    if (has_offered) {
        finish_commit(NULL, NULL);
        expect_rank(OFFER_STANDBY);
    }
    put("holder", THEIRS);
    deliver(NULL);
    expect(NULL);
}

static void test_the_first_holder_ends_no_flows_of_a_new_standby(void **state)
{
    (void)state;
    name_first_holder(false);
    assert_int_equal(world.n_losses, 0);
}

static void test_only_a_later_holder_ends_the_flows_of_an_offered_standby(void **state)
{
    (void)state;
    name_first_holder(true);
    assert_int_equal(world.n_losses, 0);
    put("holder", "'member_id':3");
    deliver(NULL);
    expect(NULL);
    assert_int_equal(world.n_losses, 1);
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
    controller_set_evacuated(&vips, true);
    expect_rank(OFFER_NONE);
    controller_set_evacuated(&vips, false);
    expect_rank(OFFER_STANDBY);
}

static void test_a_leaving_standby_withdraws(void **state)
{
    (void)state;
    start_as(THEIRS);
    controller_leave(&vips);
    expect_rank(OFFER_NONE);
}

static void test_an_evacuated_holder_of_nat_keeps_its_rank(void **state)
{
    (void)state;
    start_as(MINE);
    controller_set_evacuated(&vips, true);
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
    controller_set_evacuated(&vips, true);
    expect_rank(OFFER_NONE);
}

/* The holder reports the death of a backend later than this node finds it, or never. */
static void test_a_whole_route_waits_for_the_holders_report(void **state)
{
    (void)state;
    start_as(THEIRS);
    network("lan", WHOLE_LAN);
    put("load-balancer", TWO_PORTS);
    put("health", "'targets':[" ONLINE("10.0.0.1", "80") "," ONLINE("10.0.0.2", "81") "]");
    deliver(NULL);
    finish_commit(NULL, NULL);
    world_probe("10.0.0.1", CHECK_ONLINE, "");
    world_probe("10.0.0.2", CHECK_OFFLINE, "Timed out");
    expect_rank(OFFER_PREFERRED);
    simulated_clock_skip_to(clock_monotonic_us() + 11000000);
    expect_rank(OFFER_STANDBY);
    world_probe("10.0.0.2", CHECK_ONLINE, "");
    expect_rank(OFFER_PREFERRED);
}

static void test_a_stale_node_gives_way_only_to_newer_records(void **state)
{
    (void)state;
    start_as(THEIRS);
    network("lan", WHOLE_LAN);
    deliver(NULL);
    world.survey.whole_revision = (uint64_t)vips.catalog.revision + 1;
    controller_confirm(&vips, clock_monotonic_us() + 1000000000);
    expect_rank(OFFER_PREFERRED);
    world.survey.whole_revision--;
    simulated_clock_skip_to(clock_monotonic_us() + 1010000000);
    expect_rank(OFFER_PREFERRED);
    world.survey.whole_revision++;
    expect_rank(OFFER_STANDBY);
    world.survey.whole_revision = 0;
    expect_rank(OFFER_STANDBY);
    controller_confirm(&vips, clock_monotonic_us() + 1000000000);
    expect_rank(OFFER_PREFERRED);
}

static void test_a_holder_without_backends_gives_way_to_an_unconfirmed_node(void **state)
{
    (void)state;
    start_as(MINE);
    put("load-balancer", "'revision':2," TWO_PORTS);
    deliver(NULL);
    finish_commit(NULL, NULL);
    controller_confirm(&vips, clock_monotonic_us() + 1000000000);
    expect_rank(OFFER_PREFERRED);
    assert_true(world.speaker.has_backends && !vips.routes.needs_hellos);
    world_probe("10.0.0.1", CHECK_OFFLINE, "Timed out");
    world_probe("10.0.0.2", CHECK_OFFLINE, "Timed out");
    world.survey.serving_revision = 1; /* It lacks the last edit. */
    expect_rank(OFFER_PREFERRED);
    assert_true(!world.speaker.has_backends && vips.routes.needs_hellos);
    simulated_clock_skip_to(clock_monotonic_us() + 60000000);
    expect_rank(OFFER_PREFERRED);

    world.survey.serving_revision = 2;
    expect_rank(OFFER_PREFERRED);
    simulated_clock_skip_to(clock_monotonic_us() + 10000000);
    expect_rank(OFFER_PREFERRED);
    simulated_clock_skip_to(clock_monotonic_us() + 1000000);
    expect_rank(OFFER_NONE);
    world.survey.serving_revision = 0;
    expect_rank(OFFER_PREFERRED);
}

static void test_a_holder_with_slow_checks_gives_way_later(void **state)
{
    (void)state;
    start_as(MINE);
    put("load-balancer", "'revision':2,'config':{'healthcheck':'true','healthcheck.interval':'10',"
                         "'healthcheck.timeout':'30'}," BACKENDS "," PORTS);
    deliver(NULL);
    finish_commit(NULL, NULL);
    controller_confirm(&vips, clock_monotonic_us() + 1000000000);
    world_probe("10.0.0.1", CHECK_OFFLINE, "Timed out");
    world.survey.serving_revision = 2;
    expect_rank(OFFER_PREFERRED);
    simulated_clock_skip_to(clock_monotonic_us() + 40000000);
    expect_rank(OFFER_PREFERRED);
    simulated_clock_skip_to(clock_monotonic_us() + 1000000);
    expect_rank(OFFER_NONE);
}

static void test_an_unfit_node_claims_no_backends(void **state)
{
    (void)state;
    start_as(MINE);
    put("load-balancer", TWO_PORTS);
    deliver(NULL);
    finish_commit(NULL, NULL);
    set_unfit(true);
    expect_rank(OFFER_STANDBY);
    assert_false(world.speaker.has_backends);
    set_unfit(false);
    expect_rank(OFFER_PREFERRED);
    assert_true(world.speaker.has_backends);
}

/* The node stays a standby after the repair of both. */
static void lose_another_link_and_then_that_of_the_backends(void)
{
    world.survey.has_confirmed = true;
    world.avoids_dead_links = true;
    expect_rank(OFFER_PREFERRED);
    world.survey.n_isolated = 2;
    world.avoids_dead_links = false;
    expect_rank(OFFER_STANDBY);
    world.survey.n_isolated = 0;
    world.avoids_dead_links = true;
    expect_rank(OFFER_STANDBY);
}

static void test_a_stale_node_with_a_dead_link_gives_way_to_a_confirmed_one(void **state)
{
    (void)state;
    start_as(THEIRS);
    network("lan", WHOLE_LAN);
    deliver(NULL);
    world.survey = (struct link_survey){.has_confirmed = true};
    simulated_clock_skip_to(clock_monotonic_us() + 1010000000);
    expect_rank(OFFER_PREFERRED);
    world.survey = (struct link_survey){.n_isolated = 1};
    expect_rank(OFFER_PREFERRED);
    lose_another_link_and_then_that_of_the_backends();
    controller_confirm(&vips, clock_monotonic_us() + 1000000000);
    expect_rank(OFFER_PREFERRED);
}

/* The leader has chosen another holder by then, and the router would spread clients over both. */
static void test_a_stale_holder_of_nat_gives_way_on_a_dead_link_to_backends(void **state)
{
    (void)state;
    start_as(MINE);
    network("lan", LAN);
    put("load-balancer", BACKENDS "," PORTS);
    deliver(NULL);
    finish_commit(NULL, NULL);
    world.survey = (struct link_survey){.has_confirmed = true};
    simulated_clock_skip_to(clock_monotonic_us() + 1010000000);
    expect_rank(OFFER_PREFERRED);
    /* The dead link may be another node's, and the newer record concerns only whole routes. */
    world.survey = (struct link_survey){.n_isolated = 1, .whole_revision = UINT32_MAX};
    expect_rank(OFFER_PREFERRED);
    lose_another_link_and_then_that_of_the_backends();
    controller_confirm(&vips, clock_monotonic_us() + 1000000000);
    expect_rank(OFFER_PREFERRED);
}

static void test_a_stale_holder_withdraws_without_a_carrier_to_any_backend(void **state)
{
    static const uint8_t no_carrier[] = {WAY_NO_CARRIER, WAY_USUAL};
    const struct ip address = world_ip(VIP);

    (void)state;
    start_as(MINE);
    world_set_ways(no_carrier, sizeof no_carrier);
    vips_mark(vips_find(&vips, &address));
    expect_rank(OFFER_STANDBY);
    simulated_clock_skip_to(clock_monotonic_us() + 1010000000);
    expect_rank(OFFER_NONE);
}

/* A copy without a leader may be as old as the rules. */
static void test_a_node_without_records_gives_way_until_it_is_confirmed(void **state)
{
    const struct exported_address shown = {{world_ip(VIP), 28}, OFFER_PREFERRED};

    (void)state;
    world.has_bgp = true;
    world.rank = shown.rank;
    world.forwarding.on_adopted(&vips, &shown.subnet.address, PLAN_PARENT_BGP);
    assert_true(world.adopts_offer(&vips, &shown));
    expect_rank(OFFER_PREFERRED);
    simulated_clock_skip_to(clock_monotonic_us() + 10000000);
    expect_rank(OFFER_STANDBY);
    start_records(THEIRS, WHOLE_LAN);
    expect_rank(OFFER_STANDBY);
    controller_confirm(&vips, clock_monotonic_us() + 1000000000);
    expect_rank(OFFER_PREFERRED);
}

static void put_lb(const char *config, const char *state_of_a, const char *state_of_b)
{
    char text[512];

    snprintf(text, sizeof text,
             "'config':{%s},'backends':[{'name':'a','target_address':'10.0.0.1','state':'%s'},"
             "{'name':'b','target_address':'10.0.0.2','state':'%s'}],'ports':["
             "{'protocol':'tcp','listen_port':'80','target_backend':['a']},"
             "{'protocol':'tcp','listen_port':'81','target_backend':['b']}]",
             config, state_of_a, state_of_b);
    put("load-balancer", text);
    deliver(NULL);
}

static void test_an_address_without_backends_is_withdrawn_only_on_request(void **state)
{
    (void)state;
    start_as(MINE);
    put_lb("", "off", "drain");
    expect_rank(OFFER_PREFERRED);
    put_lb("'traffic.withdraw':'true'", "off", "off");
    expect_rank(OFFER_NONE);
    put_lb("'traffic.withdraw':'true'", "off", "active");
    finish_commit(NULL, NULL);
    expect_rank(OFFER_PREFERRED);
}

#define WITHDRAWS "'traffic.withdraw':'true'"

static void end_drain(size_t backend)
{
    const struct ip address = world_ip(VIP);

    world.forwarding.on_drained(&vips, &address, world.last_tag, backend);
}

static void test_a_withdrawal_waits_for_the_last_drain(void **state)
{
    (void)state;
    start_as(MINE);
    put_lb(WITHDRAWS, "drain", "drain");
    expect_rank(OFFER_PREFERRED);
    end_drain(0);
    expect_rank(OFFER_PREFERRED);
    end_drain(1);
    expect_rank(OFFER_NONE);
    put_lb(WITHDRAWS, "off", "drain");
    expect_rank(OFFER_NONE);
}

static void test_a_withdrawal_waits_for_no_offline_backend(void **state)
{
    (void)state;
    start_as(MINE);
    put_lb(WITHDRAWS ",'healthcheck':'true'", "off", "drain");
    expect_rank(OFFER_PREFERRED);
    world_probe("10.0.0.2", CHECK_OFFLINE, "Timed out");
    expect_rank(OFFER_NONE);
}

static void expect_needed(const char *text)
{
    struct buffer told = {0};
    struct json_writer w;

    json_writer_init(&w, &told, false);
    json_write_object_begin(&w);
    aggregates_write(&vips.advertisements->aggregates, &w);
    json_write_object_end(&w);
    assert_has(&told, text);
}

static void test_a_whole_route_with_nat_waits_for_the_drain_of_each_node(void **state)
{
    json_t *needed = json_pack("{s[s,s,i]}", "needed_routes", "192.0.2.80/28", "nonsense", 1);

    (void)state;
    start_as(MINE);
    network("lan", WHOLE_LAN);
    put_lb(WITHDRAWS, "off", "drain");
    expect_needed("[\"192.0.2.80/28\"]");
    end_drain(1);
    for (int i = 0; i < 3; i++) {
        simulated_clock_skip_to(clock_monotonic_us() + 4000000);
        aggregates_hear(&vips.advertisements->aggregates, needed, clock_monotonic_us());
        expect_rank(OFFER_PREFERRED);
    }
    expect_needed("[]");
    simulated_clock_skip_to(clock_monotonic_us() + 5000000);
    expect_rank(OFFER_NONE);
    aggregates_hear(&vips.advertisements->aggregates, needed, clock_monotonic_us());
    expect_rank(OFFER_NONE);
    json_decref(needed);
}

static void test_a_node_without_its_lbstated_keeps_a_draining_route(void **state)
{
    (void)state;
    start_as(MINE);
    network("lan", WHOLE_LAN);
    put_lb(WITHDRAWS, "off", "drain");
    end_drain(1);
    for (int i = 0; i < 3; i++) {
        simulated_clock_skip_to(clock_monotonic_us() + 4000000);
        aggregates_hear(&vips.advertisements->aggregates, NULL, clock_monotonic_us());
        expect_rank(OFFER_PREFERRED);
    }
    simulated_clock_skip_to(clock_monotonic_us() + 5000000);
    expect_rank(OFFER_NONE);
}

/* The address that carries the offer has no backend, and the holder of the other has no connection. */
static void test_a_restart_keeps_a_whole_route_during_a_drain(void **state)
{
    const struct ip draining = world_ip(VIP);
    const struct exported_address shown = {{world_ip("192.0.2.81"), 28}, OFFER_PREFERRED};
    struct advertisement *anchor;

    (void)state;
    world.has_bgp = true;
    world.forwarding.on_adopted(&vips, &draining, PLAN_PARENT_BGP);
    world.forwarding.on_adopted(&vips, &shown.subnet.address, PLAN_PARENT_BGP);
    assert_true(world.adopts_offer(&vips, &shown));
    anchor = vips_find(&vips, &shown.subnet.address)->advertisement;
    network("lan", WHOLE_LAN);
    line("load-balancer", "lan", "192.0.2.81", "'config':{" WITHDRAWS "}");
    put("load-balancer", "'revision':7,'config':{" WITHDRAWS "},'backends':[{'name':'a',"
                         "'target_address':'10.0.0.1','state':'drain'}]," PORTS);
    put("holder", THEIRS);
    put("health", "'drained':['a'],'record_revision':7");
    deliver(NULL);
    assert_int_equal(get_rank(), OFFER_PREFERRED);
    controller_set_member(&vips, 1);
    finish_commit(NULL, NULL);
    simulated_clock_skip_to(clock_monotonic_us() + 6000000);
    expect(NULL);
    assert_int_equal(get_rank(), OFFER_PREFERRED);
    assert_ptr_equal(aggregate_get_anchor(anchor->in_aggregate.aggregate), &anchor->in_aggregate);
    expect_needed("[\"192.0.2.80/28\"]");
    assert_int_equal(vips.advertisements->n_offered, 1);
}

static void test_the_network_has_the_default_of_withdrawal(void **state)
{
    (void)state;
    start_as(THEIRS);
    put_lb("", "off", "off");
    network("lan", "'type':'lan','config':{'ipv4.routes':'192.0.2.80/28','traffic.announce':'bgp',"
                   "'traffic.withdraw':'true'}");
    deliver(NULL);
    expect_rank(OFFER_NONE);
    put_lb("'traffic.withdraw':'false'", "off", "off");
    expect_rank(OFFER_STANDBY);
}

static void test_backends_that_fail_only_here_speak_against_a_withdrawing_node(void **state)
{
    const struct ip address = world_ip(VIP);
    const struct aggregate_member *member;

    (void)state;
    start_as(THEIRS);
    network("lan", WHOLE_LAN);
    put("load-balancer", "'config':{'healthcheck':'true'," WITHDRAWS "}," BACKENDS "," PORTS);
    put("health", "'targets':[" ONLINE("10.0.0.1", "80") "]");
    deliver(NULL);
    finish_commit(NULL, NULL);
    member = &vips_find(&vips, &address)->advertisement->in_aggregate;
    world_probe("10.0.0.1", CHECK_OFFLINE, "Timed out");
    expect(NULL);
    assert_int_equal(member->serving, SERVING_WITHDRAWN);
    simulated_clock_skip_to(clock_monotonic_us() + 11000000);
    expect(NULL);
    assert_int_equal(member->serving, SERVING_NONE);
}

static void test_a_route_is_withdrawn_with_its_last_address(void **state)
{
    const struct ip_subnet route = {world_ip("192.0.2.80"), 28};
    struct aggregate_member members[2] = {0};
    struct aggregates all = {0};

    (void)state;
    aggregates_join(&all, &members[0], &route, SERVING_FULL);
    aggregates_join(&all, &members[1], &route, SERVING_FULL);
    aggregates_join(&all, &members[0], &route, SERVING_WITHDRAWN);
    assert_int_equal(aggregates_find(&all, &route)->rank, OFFER_PREFERRED);
    assert_ptr_equal(aggregate_get_anchor(aggregates_find(&all, &route)), &members[0]);
    aggregates_join(&all, &members[1], &route, SERVING_WITHDRAWN);
    assert_int_equal(aggregates_find(&all, &route)->rank, OFFER_NONE);
    aggregates_leave(&all, &members[0]);
    assert_null(aggregates_leave(&all, &members[1]));
    aggregates_close(&all);
}

/* The node refuses VIP while *PROTECTED_ADDRESS is ADDRESS, and gives the REASON. */
static void expect_spared(struct ip *protected_address, const char *address, const char *reason)
{
    const struct ip vip = world_ip(VIP);
    const char *refusal;

    *protected_address = world_ip(address);
    world.on_protected_addresses(&vips);
    expect_rank(OFFER_NONE);
    refusal = vips_find(&vips, &vip)->refusal;
    assert_non_null(refusal);
    assert_non_null(strstr(refusal, reason));
    *protected_address = (struct ip){0};
    world.on_protected_addresses(&vips);
    expect(NULL);
    finish_commit(NULL, NULL);
    expect_rank(OFFER_PREFERRED);
}

static void test_no_protected_address_is_taken(void **state)
{
    (void)state;
    start_as(MINE);
    expect_spared(&world.member, VIP, "of a member");
    expect_spared(&world.gateway, VIP, "gateway");
    expect_spared(&world.bgp_neighbour, VIP, "BGP neighbour");
}

static void test_no_whole_route_covers_a_protected_address(void **state)
{
    (void)state;
    start_as(MINE);
    network("lan", WHOLE_LAN);
    deliver(NULL);
    expect_spared(&world.member, "192.0.2.93", "the member at 192.0.2.93");
    expect_spared(&world.gateway, "192.0.2.94", "the gateway 192.0.2.94");
    expect_spared(&world.bgp_neighbour, "192.0.2.92", "the BGP neighbour 192.0.2.92");
}

static void test_a_backend_in_a_whole_route_is_named(void **state)
{
    const struct ip address = world_ip(VIP);
    const struct finding *finding;

    (void)state;
    start_as(MINE);
    network("lan", WHOLE_LAN);
    deliver(NULL);
    expect_rank(OFFER_PREFERRED);
    put("load-balancer", "'backends':[{'name':'a','target_address':'192.0.2.90'}]," PORTS);
    deliver(NULL);
    expect_rank(OFFER_PREFERRED);
    finding = findings_get(vips_find(&vips, &address)->findings, FINDING_OFFER);
    assert_non_null(finding);
    assert_non_null(strstr(finding->cause, "The backend 192.0.2.90 is in a route"));
}

#define DIRECT                                                                                     \
    "'config':{'traffic.mode':'direct','healthcheck.interval':'3','healthcheck.timeout':'9'},"     \
    "'backends':[{'name':'a','target_address':'10.0.0.1'},"                                        \
    "{'name':'b','target_address':'10.0.0.2'}],"                                                   \
    "'ports':[{'protocol':'tcp','listen_port':'80','target_backend':['a','b']}]"

static void miss_a_direct_backend(const char *keys)
{
    world.target_link = 2;
    start_as(MINE);
    network("lan", keys);
    put("load-balancer", DIRECT);
    deliver(NULL);
    finish_commit(NULL, NULL);
    world_probe("10.0.0.1", CHECK_ONLINE, "");
    world_probe("10.0.0.2", CHECK_OFFLINE, "Timed out");
    expect_rank(OFFER_PREFERRED);
}

/* Another node says TEXT in each second from FIRST_S to LAST_S, and RANK holds meanwhile. */
static void hear(const char *text, uint64_t first_s, uint64_t last_s, enum offer_rank rank)
{
    json_t *told = json_loads(text, JSON_DECODE_ANY, NULL);

    assert_non_null(told);
    for (uint64_t s = first_s; s <= last_s; s++) {
        missing_backends_compare(&vips, told, s * 1000000);
        expect_rank(rank);
    }
    json_decref(told);
}

static void test_a_node_gives_way_to_one_that_misses_fewer_backends(void **state)
{
    (void)state;
    miss_a_direct_backend(LAN);
    hear("{}", 10, 13, OFFER_PREFERRED);
    hear("{}", 14, 15, OFFER_STANDBY);
    hear("null", 16, 20, OFFER_STANDBY);
    hear("null", 21, 21, OFFER_PREFERRED);
    hear("{}", 22, 25, OFFER_PREFERRED);
    hear("{}", 26, 26, OFFER_STANDBY);
    world_probe("10.0.0.2", CHECK_ONLINE, "");
    expect_rank(OFFER_PREFERRED);
}

static void test_a_dead_backend_or_a_weak_node_changes_no_offer(void **state)
{
    (void)state;
    miss_a_direct_backend(WHOLE_LAN);
    hear("{}", 10, 12, OFFER_PREFERRED); /* The other node notices it later. */
    hear("{\"" VIP "\":1}", 13, 30, OFFER_PREFERRED);
    hear("{\"" VIP "\":-1}", 31, 40, OFFER_PREFERRED);
    hear("{\"192.0.2.80/28\":-1}", 41, 50, OFFER_PREFERRED);
    hear("{}", 51, 54, OFFER_PREFERRED);
    hear("{}", 55, 55, OFFER_STANDBY);
}

static void hear_of_better_node(uint64_t first_s, uint64_t last_s)
{
    json_t *told = json_object();

    for (uint64_t s = first_s; s <= last_s; s++) {
        missing_backends_compare(&vips, told, s * 1000000);
        expect(NULL);
    }
    json_decref(told);
}

static void test_only_nat_in_the_same_route_keeps_a_node_from_giving_way(void **state)
{
    const struct ip address = world_ip("192.0.2.82"); /* It doesn't carry the route's offer. */

    (void)state;
    miss_a_direct_backend("'type':'lan','config':{'ipv4.routes':'192.0.2.80/28,192.0.2.96/"
                          "28','traffic.announce':'bgp-routes'}");
    line("load-balancer", "lan", "192.0.2.81", BACKENDS "," PORTS);
    line("load-balancer", "lan", "192.0.2.97", BACKENDS "," PORTS);
    line("load-balancer", "lan", "192.0.2.82", DIRECT);
    deliver(NULL);
    finish_commit(NULL, NULL);
    world_probe("10.0.0.1", CHECK_ONLINE, "");
    world_probe("10.0.0.2", CHECK_OFFLINE, "Timed out");
    expect(NULL);
    for (uint64_t s = 1; s <= 20; s++) {
        hear_of_better_node(s, s);
        assert_int_equal(get_rank(), OFFER_PREFERRED);
    }
    assert_lease_has("it resets its connections to them");
    line("load-balancer", "lan", "192.0.2.81", NULL);
    deliver(NULL);
    assert_int_equal(get_rank(), OFFER_STANDBY);
    assert_false(vips_find(&vips, &address)->plan->node.closes_missed);

    line("load-balancer", "lan", "192.0.2.81", BACKENDS "," PORTS);
    deliver(NULL);
    finish_commit(NULL, NULL);
    assert_int_equal(get_rank(), OFFER_PREFERRED);
    assert_true(vips_find(&vips, &address)->plan->node.closes_missed);
}

/* The backends of a repaired link pass their probes one after the other. */
static void test_a_returning_node_resets_no_connection_at_once(void **state)
{
    const struct ip address = world_ip(VIP);
    const struct ip other = world_ip("192.0.2.82");

    (void)state;
    miss_a_direct_backend(WHOLE_LAN);
    line("load-balancer", "lan", "192.0.2.81", BACKENDS "," PORTS);
    line("load-balancer", "lan", "192.0.2.82", DIRECT);
    deliver(NULL);
    finish_commit(NULL, NULL);
    world_probe("10.0.0.1", CHECK_ONLINE, "");
    world_probe("10.0.0.2", CHECK_OFFLINE, "Timed out");
    set_unfit(true);
    hear_of_better_node(1, 10);
    assert_false(vips_find(&vips, &other)->plan->node.closes_missed);
    set_unfit(false);
    expect(NULL);
    hear_of_better_node(11, 14);
    assert_int_equal(get_rank(), OFFER_PREFERRED);
    assert_false(vips_find(&vips, &address)->plan->node.closes_missed);
    hear_of_better_node(15, 15);
    assert_true(vips_find(&vips, &address)->plan->node.closes_missed);
}

/* Its connections survive on the other nodes, and come back when the link is repaired. */
static void test_a_node_that_is_about_to_give_way_resets_no_connection(void **state)
{
    const struct ip address = world_ip(VIP);

    (void)state;
    world.target_link = 2;
    start_as(THEIRS);
    network("lan", WHOLE_LAN);
    put("load-balancer", DIRECT);
    line("load-balancer", "lan", "192.0.2.81", BACKENDS "," PORTS);
    put("health", "'targets':[" ONLINE("10.0.0.1", "80") "," ONLINE("10.0.0.2", "80") "]");
    deliver(NULL);
    finish_commit(NULL, NULL);
    world_probe("10.0.0.1", CHECK_OFFLINE, "Timed out");
    world_probe("10.0.0.2", CHECK_OFFLINE, "Timed out");
    hear_of_better_node(1, 10);
    assert_int_equal(get_rank(), OFFER_PREFERRED);
    assert_true(vips_find(&vips, &address)->advertisement->missing_backends.is_behind);
    assert_false(vips_find(&vips, &address)->plan->node.closes_missed);
}

static void expect_told(const char *text)
{
    struct buffer told = {0};
    struct json_writer w;

    expect(NULL);
    json_writer_init(&w, &told, false);
    json_write_object_begin(&w);
    missing_backends_write(&vips, &w);
    json_write_object_end(&w);
    buffer_append(&told, "", 1);
    assert_string_equal(told.data, text);
    buffer_close(&told);
}

static void test_a_node_tells_what_it_misses(void **state)
{
    (void)state;
    miss_a_direct_backend(LAN);
    expect_told("{\"shortfalls\":{\"" VIP "\":1}}");
    set_unfit(true);
    expect_told("{\"shortfalls\":{\"" VIP "\":-1}}");
    network("lan", WHOLE_LAN);
    deliver(NULL);
    expect_told("{\"shortfalls\":{\"192.0.2.80/28\":-1}}");
    set_unfit(false);
    world_probe("10.0.0.1", CHECK_ONLINE, "");
    world_probe("10.0.0.2", CHECK_ONLINE, "");
    expect_told("{\"shortfalls\":{}}");
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_an_unfit_standby_withdraws),
        TEST(test_the_first_holder_ends_no_flows_of_a_new_standby),
        TEST(test_only_a_later_holder_ends_the_flows_of_an_offered_standby),
        TEST(test_an_unfit_holder_becomes_a_standby),
        TEST(test_an_evacuated_standby_withdraws),
        TEST(test_an_evacuated_holder_of_nat_keeps_its_rank),
        TEST(test_a_standby_that_serves_some_ports_offers_until_it_is_evacuated),
        TEST(test_a_whole_route_waits_for_the_holders_report),
        TEST(test_a_holder_without_backends_gives_way_to_an_unconfirmed_node),
        TEST(test_a_holder_with_slow_checks_gives_way_later),
        TEST(test_an_unfit_node_claims_no_backends),
        TEST(test_a_stale_node_gives_way_only_to_newer_records),
        TEST(test_a_stale_node_with_a_dead_link_gives_way_to_a_confirmed_one),
        TEST(test_a_node_without_records_gives_way_until_it_is_confirmed),
        TEST(test_a_leaving_standby_withdraws),
        TEST(test_an_address_without_backends_is_withdrawn_only_on_request),
        TEST(test_a_withdrawal_waits_for_the_last_drain),
        TEST(test_a_withdrawal_waits_for_no_offline_backend),
        TEST(test_a_whole_route_with_nat_waits_for_the_drain_of_each_node),
        TEST(test_a_node_without_its_lbstated_keeps_a_draining_route),
        TEST(test_a_restart_keeps_a_whole_route_during_a_drain),
        TEST(test_the_network_has_the_default_of_withdrawal),
        TEST(test_backends_that_fail_only_here_speak_against_a_withdrawing_node),
        TEST(test_a_stale_holder_withdraws_without_a_carrier_to_any_backend),
        TEST(test_a_route_is_withdrawn_with_its_last_address),
        TEST(test_a_node_gives_way_to_one_that_misses_fewer_backends),
        TEST(test_a_dead_backend_or_a_weak_node_changes_no_offer),
        TEST(test_only_nat_in_the_same_route_keeps_a_node_from_giving_way),
        TEST(test_a_returning_node_resets_no_connection_at_once),
        TEST(test_a_stale_holder_of_nat_gives_way_on_a_dead_link_to_backends),
        TEST(test_a_node_that_is_about_to_give_way_resets_no_connection),
        TEST(test_a_node_tells_what_it_misses),
        TEST(test_no_protected_address_is_taken),
        TEST(test_a_backend_in_a_whole_route_is_named),
        TEST(test_no_whole_route_covers_a_protected_address),
    };

    log_configure(LOG_LEVEL_ERROR, LOG_TARGET_STDERR, LOG_FORMAT_TEXT);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
