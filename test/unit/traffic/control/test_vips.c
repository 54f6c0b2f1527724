/* What lbtrafficd does and reports for the lines of a watch. */
#include "base/log.h"
#include "test/unit/traffic/vips_fixture.h"
#include "traffic/control/update/controller.h"
#include "traffic/control/vip/report_lists.h"
#include "traffic/control/vip/vip_rules.h"
#include "traffic/control/session/reports.h"

#include <stdio.h>
#include <string.h>

static void test_an_address_is_answered_after_the_kernel_has_its_rules(void **state)
{
    (void)state;
    expect("");
    assert_lease_has("{'phase':'serving','routes':[],'failure':'','refused':[],'heard':[],");
    controller_set_member(&vips, 1);
    network("lan", LAN);
    deliver("commit\n");
    assert_false(vips.rules->has_committed);
    finish_commit(NULL, "");
    assert_true(vips.rules->has_committed && vips.has_news);
    assert_lease_has("{'phase':'serving','routes':['192.0.2.80/28'],'failure':''");

    put("load-balancer", PLAIN);
    deliver("set " VIP "\ncommit\n");
    put("holder", MINE);
    deliver("translate " VIP "\ncommit\n");
    world.forwarding.on_committed(&vips, world.n_commits - 1, NULL);
    expect("");
    finish_commit(NULL, "answer " VIP "\n");
    assert_true(vips.has_news);
    assert_lease_has("'answered':1,");

    network("lan", "'type':'lan','config':{'ipv4.routes':'192.0.2.80/28','parent':'eth1'}");
    deliver("set " VIP "\nanswer " VIP " eth1\ncommit\n");
    put("holder", THEIRS);
    deliver("release " VIP "\npass " VIP "\ncommit\nobserve 2 " VIP "\n");
    put("load-balancer", NULL);
    deliver("remove " VIP "\ncommit\nobserve 2 no more\n");
    assert_int_equal(vips.table.n_entries, 0);
}

static void test_an_adopted_address_is_answered_without_a_pause(void **state)
{
    (void)state;
    expect("answer " VIP "\n");
    network("lan", LAN);
    put("load-balancer", CHECKED);
    put("holder", MINE);
    put("health", A_FAILED);
    deliver("probe 10.0.0.1 -\nprobe 10.0.0.2 ?\nset " VIP " -?\ntranslate " VIP "\ncommit\n");
    controller_set_member(&vips, 1);
    finish_commit(NULL, "");
    assert_true(queue_empty(&vips.reports->health));
}

static void test_an_adopted_address_without_a_record_is_released(void **state)
{
    (void)state;
    expect("answer " VIP "\n");
    deliver("release " VIP "\ncommit\n");
}

static void test_all_records_anew_keep_the_address_and_unstored_health(void **state)
{
    (void)state;
    start_as(MINE, CHECKED);
    line("load-balancer", "lan", "192.0.2.81", PLAIN);
    deliver(NULL);
    world_probe("10.0.0.2", CHECK_OFFLINE, "Refused");
    expect("set " VIP " ?-\ncommit\n");

    mark("reset");
    network("lan", LAN);
    put("load-balancer", "'config':{'healthcheck':'true'},'backends':[" B "," A "]," PORT_80);
    put("holder", MINE);
    deliver("probe 10.0.0.1 ?\nprobe 10.0.0.2 -\nunprobe 10.0.0.1\nunprobe 10.0.0.2\n"
            "set " VIP " ?-\nremove 192.0.2.81\ncommit\n");
    assert_report_has("'status':'offline','reason':'Refused'");
}

static void test_what_the_kernel_refuses_is_released_and_reported(void **state)
{
    const struct ip address = world_ip(VIP);

    (void)state;
    start_as(MINE, PLAIN);
    world.forwarding.on_refused(&vips, &address, "No room");
    expect("release " VIP "\n");
    assert_lease_has("'failure':'','refused':[{'address':'" VIP
                     "','code':'kernel','reason':'No room'}]");
    world.forwarding.on_refused(&vips, &address, NULL);
    expect("answer " VIP "\n");
    assert_true(vips.has_news);

    finish_commit("No NAT", "release " VIP "\n");
    assert_lease_has("'failure':'No NAT','refused':[]");
    finish_commit(NULL, "answer " VIP "\n");
}

static void test_an_interface_that_is_down_keeps_the_flows(void **state)
{
    (void)state;
    start_as(MINE, CHECKED);
    world.route_fault = "No carrier";
    world.link.on_interfaces(&vips);
    expect("unprobe 10.0.0.1\nunprobe 10.0.0.2\nrelease " VIP "\n");
    assert_lease_has("'routes':[],'failure':'No carrier'");

    network("six", "'type':'lan','config':{'ipv6.routes':'2001:db8::/64'}");
    deliver("");
    assert_lease_has("'routes':['2001:db8::/64'],'failure':'',"
                     "'refused':[{'address':'" VIP "','code':'route','reason':'No carrier'}]");
    world.route_fault = "No interface";
    world.lacks_interface = true;
    world.link.on_interfaces(&vips);
    expect("");
    assert_lease_has("'code':'no_network','reason':'No interface'");
    world.route_fault = NULL;
    world.link.on_interfaces(&vips);
    expect("answer " VIP "\nprobe 10.0.0.1 ?\nprobe 10.0.0.2 ?\n");
}

static void test_an_own_address_gets_no_rules(void **state)
{
    (void)state;
    start_as(MINE, PLAIN);
    world.own_address = VIP;
    world.link.on_interfaces(&vips);
    expect("remove " VIP "\nrelease " VIP "\ncommit\n");
    assert_lease_has("'reason':'It is an address of this node'");
}

static void test_bad_records_stop_no_other_and_held_ones_are_reported_first(void **state)
{
    struct buffer body = {0};
    size_t n = 0;

    (void)state;
    start_as(MINE, PLAIN);
    for (int i = 0; i < 300; i++) {
        char name[IP_TEXT_SIZE];

        snprintf(name, sizeof name, "2001:db8::%x", i + 1);
        line("load-balancer", "lan", name, PLAIN);
    }
    line("holder", "lan", "2001:db8::12c", MINE);
    line("load-balancer", "lan", "no address", PLAIN);
    deliver("");
    assert_int_equal(vips.reports->n_refused, 300);
    assert_int_equal(vips_count_answered(&vips), 1);
    reports_write_lease(&vips, "stopping", &body);
    for (const char *i = buffer_string(&body); (i = strstr(i, "reason")) != NULL; i++) {
        n++;
    }
    assert_int_equal(n, REPORTS_REFUSED_MAX);
    assert_has(&body, "{'phase':'stopping','routes':['192.0.2.80/28'],'failure':'',"
                      "'refused':[{'address':'2001:db8::12c','code':'record','reason':'The target");
}

static void test_an_ovn_network_is_served_only_on_request(void **state)
{
#define UPLINK(ROUTES) "'type':'physical','config':{'parent':'eth1','vlan':'7'," ROUTES "}"
    (void)state;
    controller_set_member(&vips, 1);
    network("up", UPLINK("'ipv4.routes':'192.0.2.0/24'"));
    network("ovn", "'type':'ovn','config':{'network':'up'}");
    line("forward", "ovn", VIP, "'config':{'target_address':'10.0.0.1'}");
    line("holder", "ovn", VIP, MINE);
    deliver("commit\n");
    assert_lease_has("'routes':[]");

    network("ovn", "'type':'ovn','config':{'network':'up','traffic.serve':'true'}");
    deliver("set " VIP "\ntranslate " VIP "\ncommit\n");
    finish_commit(NULL, "answer " VIP " eth1.7\n");
    network("up", UPLINK("'ipv4.gateway':'192.0.2.65/26'"));
    deliver("");
    assert_lease_has("'routes':['192.0.2.64/26']");

    /* A lan network with the same address precedes it. */
    network("lan", LAN);
    put("load-balancer", PLAIN);
    deliver("release " VIP "\nset " VIP "\npass " VIP "\ncommit\n");
    network("lan", NULL);
    put("load-balancer", NULL);
    deliver("set " VIP "\ntranslate " VIP "\ncommit\n");

    network("ovn", "'type':'ovn','config':{'network':'up','traffic.serve':'false'}");
    deliver("remove " VIP "\ncommit\n");
}

static void test_an_address_outside_the_routes_is_served_with_a_warning(void **state)
{
    (void)state;
    start_as(MINE, PLAIN);
    network("lan", "'type':'lan','config':{'ipv4.routes':'192.0.2.0/28'}");
    deliver("");
    assert_lease_has("'" VIP "/32'");
    assert_lease_has("'topic':'record','severity':'warning','cause':'The address is outside");
    put("load-balancer", "'backends':[" A ",{'name':'b','target_address':'224.0.0.1'}]," PORT_80);
    deliver(NULL);
    assert_lease_has("'cause':'The backend 224.0.0.1 is a multicast address'");
    put("load-balancer", NULL);
    deliver(NULL);
    assert_lease_has("'routes':['192.0.2.0/28']");
}

static void test_routes_have_a_limit(void **state)
{
    struct buffer record = {0};

    (void)state;
    buffer_append_string(&record, "'type':'lan','config':{'ipv6.routes':'fd00::/64");
    for (int i = 1; i <= ROUTES_MAX; i++) {
        buffer_printf(&record, ",fd00:%x::/64", i);
    }
    buffer_append_string(&record, "'}");
    network("lan", buffer_string(&record));
    line("forward", "lan", "fd00:400::1", "'ports':[]");
    deliver(NULL);
    assert_int_equal(vips.routes.n_working, ROUTES_MAX);
    assert_lease_has("'reason':'A node serves at most 1024 routes'");
    buffer_close(&record);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_an_address_is_answered_after_the_kernel_has_its_rules),
        RESTART_TEST(test_an_adopted_address_is_answered_without_a_pause),
        RESTART_TEST(test_an_adopted_address_without_a_record_is_released),
        TEST(test_all_records_anew_keep_the_address_and_unstored_health),
        TEST(test_what_the_kernel_refuses_is_released_and_reported),
        TEST(test_an_interface_that_is_down_keeps_the_flows),
        TEST(test_an_own_address_gets_no_rules),
        TEST(test_bad_records_stop_no_other_and_held_ones_are_reported_first),
        TEST(test_an_ovn_network_is_served_only_on_request),
        TEST(test_an_address_outside_the_routes_is_served_with_a_warning),
        TEST(test_routes_have_a_limit),
    };

    log_configure(LOG_LEVEL_ERROR, LOG_TARGET_STDERR, LOG_FORMAT_TEXT);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
