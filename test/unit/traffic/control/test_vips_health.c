/* The health of targets: what lbtrafficd probes, takes from the store, and reports. */
#include "base/log.h"
#include "test/unit/traffic/vips_fixture.h"
#include "traffic/control/update/controller.h"
#include "traffic/control/vip/report_lists.h"
#include "traffic/control/vip/vip_rules.h"
#include "traffic/control/health/health_report.h"
#include "traffic/control/session/reports.h"

#include <stdio.h>
#include <string.h>

/* The record comes before its network. */
static void test_the_network_gives_checks_their_defaults(void **state)
{
    const struct ip address = world_ip(VIP);
    const struct catalog_record *record;
    int64_t version;

    (void)state;
    put("load-balancer", CHECKED);
    network("lan", LAN);
    deliver(NULL);
    record = catalog_find(&vips.catalog, &address, NULL);
    assert_int_equal(record->service->settings->interval_ms, 2000);
    assert_int_equal(record->service->settings->prompt_ms, 3000);
    version = record->version;

    network("lan", LAN);
    deliver(NULL);
    assert_int_equal(record->version, version);

    network("up", "'type':'physical','config':{'ipv4.routes':'192.0.2.80/28'}");
    network("lan", "'type':'ovn','config':{'network':'up','traffic.serve':'true'}");
    deliver(NULL);
    assert_int_equal(record->service->settings->interval_ms, 10000);
    assert_int_equal(record->service->settings->prompt_ms, 0);
    assert_int_not_equal(record->version, version);

    network("lan", LAN);
    put("address", "'config':{'healthcheck':'true','healthcheck.port':'80'}");
    deliver(NULL);
    assert_int_equal(record->own_check->interval_ms, 2000);
}

static void start_with_old_health(void)
{
    expect("answer " VIP "\n");
    controller_recheck_health(&vips);
    assert_int_not_equal(vips.rules->hesitates_us, 0);
    vips.rules->hesitates_us = UINT64_MAX; /* However slow this test is. */
    network("lan", LAN);
    put("load-balancer", CHECKED);
    put("holder", MINE);
    put("health", A_FAILED);
    deliver("probe 10.0.0.1 -\nprobe 10.0.0.2 ?\nset " VIP " -?\ntranslate " VIP "\n");
}

static void test_a_silent_target_delays_the_first_commit_only_for_a_time(void **state)
{
    (void)state;
    start_with_old_health();
    vips.rules->hesitates_us = 1;
    expect("commit\n");
}

static void test_old_health_replaces_no_adopted_rules(void **state)
{
    (void)state;
    start_with_old_health();
    assert_true(
        queue_object(world.subscribers.next, struct probe_subscriber, link)->rechecks_status);
    world_probe("10.0.0.1", CHECK_ONLINE, "");
    expect("set " VIP " +?\n");
    world_probe("10.0.0.2", CHECK_OFFLINE, "Refused");
    expect("set " VIP " +-\ncommit\n");
}

static void test_the_holder_reports_until_the_store_has_its_health(void **state)
{
    (void)state;
    start_as(MINE, CHECKED);
    assert_true(queue_empty(&vips.reports->health));
    world_probe("10.0.0.1", CHECK_OFFLINE, "Refused");
    expect("set " VIP " -?\ncommit\n");
    assert_report_has("{'reports':[{'project':'default','network':'lan','name':'" VIP "','record':"
                      "{'targets':[{'address':'10.0.0.1','protocol':'tcp','port':8080,"
                      "'last_port':8080,'status':'offline','reason':'Refused','since':1");
    put("health", A_FAILED);
    deliver("");
    assert_true(queue_empty(&vips.reports->health));

    /* The probes know better than the store. */
    put("health", NULL);
    deliver("");
    assert_report_has("'status':'offline'");

    put("health", A_FAILED);
    put("load-balancer", PLAIN);
    deliver("unprobe 10.0.0.1\nunprobe 10.0.0.2\nset " VIP "\ncommit\n");
    assert_report_has("'record':{'targets':[],'drained':[]");
}

static void test_other_nodes_follow_the_stored_health(void **state)
{
    (void)state;
    start_as(THEIRS, CHECKED);
    put("health", A_FAILED);
    deliver("set " VIP " -?\ncommit\n");
    assert_true(queue_empty(&vips.reports->health));
    put("holder", MINE);
    deliver("translate " VIP "\ncommit\nobserve 2 no more\n");
    finish_commit(NULL, "answer " VIP "\nprobe 10.0.0.1 -\nprobe 10.0.0.2 ?\n");
}

static void test_drained_backends_belong_to_a_revision(void **state)
{
#define DRAINING                                                                                   \
    "'backends':[" A ",{'name':'b','target_address':'10.0.0.2','state':'drain'},"                  \
    "{'name':'unused','target_address':'10.0.0.3','state':'off'}]," PORT_80
    const struct ip address = world_ip(VIP);

    (void)state;
    start_as(MINE, "'revision':7," DRAINING);
    world.forwarding.on_drained(&vips, &address, world.last_tag - 1, 1);
    world.forwarding.on_drained(&vips, &address, world.last_tag, 2);
    expect("");
    assert_report_has("'drained':['unused'],'record_revision':7}");
    world.forwarding.on_drained(&vips, &address, world.last_tag, 1);
    expect("");
    assert_report_has("'drained':['b','unused'],'record_revision':7}");

    put("load-balancer", "'revision':7," DRAINING);
    put("health", "'drained':['b','unused'],'record_revision':7");
    deliver(NULL);
    assert_true(queue_empty(&vips.reports->health));
    put("load-balancer", "'revision':8," DRAINING);
    deliver(NULL);
    assert_report_has("'drained':[],'record_revision':8}");
}

static void test_reports_have_limits(void **state)
{
    struct buffer record = {0};
    struct buffer body = {0};
    struct queue sent;
    size_t n = 0;

    (void)state;
    buffer_append_string(&record, "'config':{'healthcheck':'true'},'backends':[{'name':'a',"
                                  "'target_address':'10.0.0.1'}],'ports':[{'protocol':'tcp',"
                                  "'target_backend':['a'],'listen_port':'1");
    for (int port = 2; port <= HEALTH_REPORTED_MAX + 1; port++) {
        buffer_printf(&record, ",%d", port);
    }
    buffer_append_string(&record, "'}]");
    start_as(MINE, buffer_string(&record));
    for (int i = 1; i <= 3; i++) {
        char name[IP_TEXT_SIZE];

        snprintf(name, sizeof name, "192.0.2.8%d", i);
        line("load-balancer", "lan", name, record.data);
        line("holder", "lan", name, MINE);
    }
    deliver(NULL);
    finish_commit(NULL, NULL);
    world_probe("10.0.0.1", CHECK_ONLINE, "");
    expect(NULL);
    assert_true(queue_empty(&vips.reports->health));

    world_probe("10.0.0.1", CHECK_OFFLINE, "Refused");
    expect(NULL);
    queue_init(&sent);
    reports_write_health(&vips, &vips.reports->health, &sent, &body);
    for (const char *i = buffer_string(&body); (i = strstr(i, "offline")) != NULL; i++) {
        n++;
    }
    assert_int_equal(n, 2 * HEALTH_REPORTED_MAX);
    assert_false(queue_empty(&vips.reports->health));
    queue_move(&vips.reports->health, &sent);
    buffer_close(&body);
    buffer_close(&record);
}

#define WITH_ROLE "'config':{'healthcheck':'true','tcp.80.healthcheck.role':'true'}," PLAIN
#define A_HAS(more)                                                                                \
    "'targets':[{'address':'10.0.0.1','protocol':'tcp','port':8080,'last_port':8080,"              \
    "'status':'offline','reason':'503','since':0,'listen_port':80" more "}]"

static void test_causes_are_reported(void **state)
{
    (void)state;
    start_as(MINE, WITH_ROLE);
    world_fail("10.0.0.1", CAUSE_ANSWER, "503");
    expect(NULL);
    assert_report_has("'listen_port':80,'other_role':true,'cause':'answer'}]");
    put("health", A_HAS(",'other_role':true,'cause':'answer'"));
    deliver("");
    assert_true(queue_empty(&vips.reports->health));

    put("load-balancer",
        "'config':{'healthcheck':'true','tcp.80.healthcheck.role':'false'}," PLAIN);
    deliver(NULL);
    assert_report_has("'listen_port':80,'cause':'answer'}]");
}

static void test_a_port_says_that_it_lacks_its_role(void **state)
{
    (void)state;
    start_as(MINE, WITH_ROLE);
    world_fail("10.0.0.1", CAUSE_ANSWER, "503");
    expect(NULL);
    assert_lease_has("'findings':[]");
    world_fail("10.0.0.2", CAUSE_ANSWER, "503");
    expect(NULL);
    assert_lease_has(
        "'unserved','cause':'Port tcp/80 has no usable backend: all have another role'");
    world_fail("10.0.0.2", CAUSE_REFUSED, "Refused");
    expect(NULL);
    assert_lease_has("those that answer have another role, and the rest are offline'");
}

static void test_a_backup_may_have_the_role(void **state)
{
    (void)state;
    start_as(MINE, "'config':{'healthcheck':'true','healthcheck.role':'true'},'backends':[" A
                   ",{'name':'b','target_address':'10.0.0.2','backup':true}]," PORT_80);
    world_fail("10.0.0.1", CAUSE_ANSWER, "503");
    expect(NULL);
    assert_lease_has("'findings':[]");
    world_fail("10.0.0.1", CAUSE_REFUSED, "Refused");
    expect(NULL);
    assert_lease_has("is served by its backups");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_the_network_gives_checks_their_defaults),
        RESTART_TEST(test_a_silent_target_delays_the_first_commit_only_for_a_time),
        RESTART_TEST(test_old_health_replaces_no_adopted_rules),
        TEST(test_the_holder_reports_until_the_store_has_its_health),
        TEST(test_other_nodes_follow_the_stored_health),
        TEST(test_drained_backends_belong_to_a_revision),
        TEST(test_reports_have_limits),
        TEST(test_causes_are_reported),
        TEST(test_a_port_says_that_it_lacks_its_role),
        TEST(test_a_backup_may_have_the_role),
    };

    log_configure(LOG_LEVEL_ERROR, LOG_TARGET_STDERR, LOG_FORMAT_TEXT);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
