/* What lbtrafficd does and reports for the lines of a watch. */
#include "base/clock.h"
#include "base/log.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic_watch.h"
#include "traffic/reports.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LAN     "'type':'lan','config':{'ipv4.routes':'192.0.2.80/28'}"
#define A       "{'name':'a','target_address':'10.0.0.1','target_port':'8080'}"
#define B       "{'name':'b','target_address':'10.0.0.2','target_port':'8080'}"
#define PORT_80 "'ports':[{'protocol':'tcp','listen_port':'80','target_backend':['a','b']}]"
#define PLAIN   "'backends':[" A "," B "]," PORT_80
#define CHECKED "'config':{'healthcheck':'true'}," PLAIN
#define A_FAILED                                                                                   \
    "'targets':[{'address':'10.0.0.1','protocol':'tcp','port':8080,'last_port':8080,"              \
    "'status':'offline','reason':'Refused','since':0}]"

static void assert_report_has(const char *part)
{
    struct buffer body = {0};
    struct queue sent;

    queue_init(&sent);
    reports_write_health(&vips, &sent, &body);
    assert_non_null(queue_pop(&sent));
    assert_true(queue_empty(&sent));
    assert_has(&body, part);
}

static void start_as(const char *holder, const char *record)
{
    vips_set_member(&vips, 1);
    network("lan", LAN);
    put("load-balancer", record);
    put("holder", holder);
    deliver(NULL);
    finish_commit(NULL, NULL);
}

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

static void test_an_address_is_answered_after_the_kernel_has_its_rules(void **state)
{
    (void)state;
    expect("");
    assert_lease_has("{'phase':'serving','routes':[],'failure':'','refused':[],'heard':[],");
    vips_set_member(&vips, 1);
    network("lan", LAN);
    deliver("commit\n");
    assert_false(vips.has_committed);
    finish_commit(NULL, "");
    assert_true(vips.has_committed && vips.has_news);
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
    vips_set_member(&vips, 1);
    finish_commit(NULL, "");
    assert_true(queue_empty(&vips.reports));
}

static void start_with_old_health(void)
{
    expect("answer " VIP "\n");
    vips_doubt_health(&vips);
    assert_int_not_equal(vips.hesitates_us, 0);
    vips.hesitates_us = UINT64_MAX; /* However slow this test is. */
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
    vips.hesitates_us = 1;
    expect("commit\n");
}

static void test_old_health_replaces_no_adopted_rules(void **state)
{
    (void)state;
    start_with_old_health();
    assert_true(queue_object(world.subscribers.next, struct probe_subscriber, link)->doubts_status);
    world_probe("10.0.0.1", CHECK_ONLINE, "");
    expect("set " VIP " +?\n");
    world_probe("10.0.0.2", CHECK_OFFLINE, "Refused");
    expect("set " VIP " +-\ncommit\n");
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

static void test_the_holder_reports_until_the_store_has_its_health(void **state)
{
    (void)state;
    start_as(MINE, CHECKED);
    assert_true(queue_empty(&vips.reports));
    world_probe("10.0.0.1", CHECK_OFFLINE, "Refused");
    expect("set " VIP " -?\ncommit\n");
    assert_report_has("{'reports':[{'project':'default','network':'lan','name':'" VIP "','record':"
                      "{'targets':[{'address':'10.0.0.1','protocol':'tcp','port':8080,"
                      "'last_port':8080,'status':'offline','reason':'Refused','since':1");
    put("health", A_FAILED);
    deliver("");
    assert_true(queue_empty(&vips.reports));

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
    assert_true(queue_empty(&vips.reports));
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
    expect("");
    assert_report_has("'drained':['unused'],'record_revision':7}");
    world.forwarding.on_drained(&vips, &address, world.last_tag, 1);
    expect("");
    assert_report_has("'drained':['b','unused'],'record_revision':7}");

    put("load-balancer", "'revision':7," DRAINING);
    put("health", "'drained':['b','unused'],'record_revision':7");
    deliver(NULL);
    assert_true(queue_empty(&vips.reports));
    put("load-balancer", "'revision':8," DRAINING);
    deliver(NULL);
    assert_report_has("'drained':['unused'],'record_revision':8}");
}

static void test_a_new_address_is_translated_only_when_it_is_free(void **state)
{
    const struct ip address = world_ip(VIP);

    (void)state;
    world.shows_acd = true;
    start_as(THEIRS, PLAIN);
    put("holder", MINE);
    deliver("try " VIP "\nobserve 2 no more\n");
    strcpy(world.report.conflict, "02:00:00:00:00:fe");
    world.link.on_acd_changed(&vips, &address);
    expect("");
    assert_lease_has("'topic':'conflict','severity':'unserved','cause':'The machine with the MAC "
                     "address 02:00:00:00:00:fe has this address");
    world.report.conflict[0] = '\0';
    world.is_blocked = false;
    world.link.on_acd_changed(&vips, &address);
    expect("translate " VIP "\ncommit\n");
    assert_lease_has("'findings':[]");
}

/* A private claim for VIP. */
static void hear_claim(uint64_t member_id, enum claim_priority priority, const char *transcript)
{
    const struct frame frame = frame_from(member_id, priority);

    world.link.on_usage(&vips, &frame);
    expect(transcript);
}

static void test_a_failover_is_probed_only_if_the_address_was_blocked(void **state)
{
#define TAKEN "guard " VIP "\ntranslate " VIP "\ncommit\nobserve 2 no more\n"
    struct frame frame = frame_from(2, PRIORITY_CONFIRMED);

    (void)state;
    world.shows_acd = true;
    start_as(THEIRS, PLAIN);
    world.heard_us = UINT64_MAX; /* The holder has long been heard, and hasn't complained. */
    put("holder", MINE);
    deliver(TAKEN);

    put("holder", THEIRS);
    deliver(NULL);
    frame.kind = FRAME_BLOCKED;
    world.link.on_usage(&vips, &frame);
    put("holder", MINE);
    deliver("try " VIP "\nobserve 2 no more\n");

    put("holder", THEIRS);
    deliver("unguard " VIP "\nobserve 2 " VIP "\n");
    world.heard_us = 0;
    frame.kind = FRAME_CLAIM;
    world.link.on_usage(&vips, &frame);
    put("holder", MINE);
    deliver(TAKEN);
}

#define SUCCESSOR "18446462598732840961" /* For the MAC address 00:00:00:00:00:01. */

static void start_and_yield(void)
{
    start_as(MINE, PLAIN);
    yield_to(0, "pass " VIP "\ncommit\nobserve " SUCCESSOR " " VIP " anew\n");
    finish_commit(NULL, "");
    assert_int_equal(vips_count_answered(&vips), 0);
}

static void test_a_yielded_address_returns_with_a_confirmation(void **state)
{
    (void)state;
    start_and_yield();
    vips_confirm(&vips, 1);
    expect("confirm\ntranslate " VIP "\ncommit\nobserve " SUCCESSOR " no more\n");
    finish_commit(NULL, "answer " VIP "\n");
}

static void expect_in_lease(const char *text, bool is_there)
{
    struct buffer body = {0};

    reports_write_lease(&vips, "serving", &body);
    assert_int_equal(strstr(buffer_string(&body), text) != NULL, is_there);
    buffer_close(&body);
}

static void test_a_yielded_address_follows_its_successor(void **state)
{
    struct vip *vip;

    (void)state;
    start_and_yield();
    vip = vips_next(&vips, NULL);
    findings_set(&vips.findings, &vip->findings, FINDING_PASSAGE, FINDING_UNFIT, "Blocked", "");
    assert_false(findings_fail_clients(&vips.findings));
    expect_in_lease("Blocked", false);
    expect_in_lease("\"answered\":1,", true);

    tick((struct silence){.daemon_ms = 4900}, "");
    expect_in_lease("\"answered\":0,", true);

    tick((struct silence){.daemon_ms = 5000},
         "translate " VIP "\ncommit\nobserve " SUCCESSOR " no more\n");
    finish_commit(NULL, "answer " VIP "\n");
    expect_in_lease("\"answered\":1,", true);
    expect_in_lease("Blocked", true);
}

#define QUICK_LAN                                                                                  \
    "'type':'lan','config':{'ipv4.routes':'192.0.2.80/28','traffic.failover_ms':'120'}"
#define TRANSLATE "translate " VIP "\ncommit\n"
#define PASS      "release " VIP "\npass " VIP "\ncommit\n"

/* Of a machine that has answered in every way until MS ago. */
static void stand_in(void)
{
    start_as(THEIRS, PLAIN);
    tick(gone_for(800), TRANSLATE);
    finish_commit(NULL, "at once stand in " VIP "\n");
    world.silence = gone_for(0);
}

static void test_silence_has_its_times(void **state)
{
    static const struct {
        struct silence silence;
        bool is_unfit;
        uint64_t due_ms; /* With traffic.failover_ms=120. */
    } cases[] = {
        {{.is_private = true, .asks_kernel = true, .kernel_ms = 1, .voice_ms = 1}, false, 120},
        {{.is_private = true, .asks_kernel = true, .voice_ms = 1}, false, 800},  /* It is frozen. */
        {{.is_private = true, .asks_kernel = true, .kernel_ms = 1}, false, 800}, /* No rules. */
        {{.is_private = true, .kernel_ms = 1, .voice_ms = 1}, false, 800},       /* A firewall. */
        {{.is_private = true, .speaker.is_stopping = true, .asks_kernel = true, .voice_ms = 1},
         false,
         5000},
        {{.is_private = true,
          .speaker.is_stopping = true,
          .asks_kernel = true,
          .kernel_ms = 1,
          .voice_ms = 1},
         false,
         120},
        {{.voice_ms = 1}, false, 5000},
        {{.is_private = true, .line = {.n_others = 3, .n_before = 2}}, false, 1800},
        {{.is_private = true, .line = {.n_others = 3}}, true, 2300},
        {{.is_private = true}, true, 800},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        for (uint64_t ms = cases[i].due_ms - 1; ms <= cases[i].due_ms; ms++) {
            struct silence silence = cases[i].silence;

            silence.daemon_ms = ms;
            silence.voice_ms *= ms;
            silence.kernel_ms *= ms;
            assert_int_equal(vip_failover_judge(&silence, 120, cases[i].is_unfit) != TAKEOVER_NONE,
                             ms == cases[i].due_ms);
        }
    }
}

static void test_a_stand_in_becomes_the_holder_without_a_pause(void **state)
{
    (void)state;
    start_as(THEIRS, CHECKED);
    tick(gone_for(700), "");
    network("lan", QUICK_LAN);
    deliver("observe 2 " VIP " quickly\n");
    tick(gone_for(100), "");
    tick(gone_for(125), TRANSLATE);
    assert_lease_has("'stand_ins':[{'holder_id':2,'member_id':1,'addresses':0,");
    finish_commit(NULL, "at once stand in " VIP "\nprobe 10.0.0.1 ?\nprobe 10.0.0.2 ?\n");
    assert_lease_has(
        "'silent_ms':125,'kernel_silent_ms':125,'failing':0}],'stand_ins':[{'holder_id':2,"
        "'member_id':1,'addresses':1,'failing':false}],'level':2,'answered':0,");
    world_probe("10.0.0.1", CHECK_OFFLINE, "Refused");
    world_probe("10.0.0.2", CHECK_OFFLINE, "Refused");
    expect("set " VIP " --\ncommit\n");
    assert_lease_has("'stands_in':true}");
    assert_true(world.speaker.is_failing && queue_empty(&vips.reports));

    put("holder", MINE);
    deliver("answer " VIP "\nobserve 2 no more\n");
    assert_lease_has("'stand_ins':[],'level':2,'answered':1,");
    assert_report_has("'status':'offline'");
}

static void test_a_stand_in_gives_way(void **state)
{
    struct silence split = gone_for(3000);

    (void)state;
    stand_in();
    assert_true(world.pings_all);
    yield_to(2, "pass " VIP "\ncommit\nobserve 2 " VIP " anew\n");
    assert_false(world.pings_all);
    tick(gone_for(800), TRANSLATE);
    hear_claim(3, PRIORITY_STAND_IN,
               "pass " VIP "\ncommit\nobserve 3 " VIP " anew\nobserve 2 no more\n");
    world.silence = gone_for(0);
    assert_lease_has("'heard':[],'stand_ins':[{'holder_id':2,'member_id':3,'addresses':1,");

    tick(gone_for(800), TRANSLATE "observe 2 " VIP "\nobserve 3 no more\n");
    finish_commit(NULL, "at once stand in " VIP "\n");
    split.line.is_split = true;
    tick(split, PASS);
    tick(split, "");

    tick(gone_for(800), TRANSLATE);
    finish_commit(NULL, NULL);
    put("holder", "'member_id':3");
    deliver(PASS "observe 3 " VIP "\nobserve 2 no more\n");

    tick(gone_for(800), TRANSLATE);
    finish_commit(NULL, NULL);
    world.route_fault = "No carrier";
    world.link.on_interfaces(&vips);
    expect(PASS "observe 3 no more\n");
    world.route_fault = NULL;
    world.link.on_interfaces(&vips);
    expect("observe 3 " VIP "\n");
}

static void test_some_nodes_wait_or_stand_back(void **state)
{
    struct silence silence = gone_for(800);

    (void)state;
    start_as(THEIRS, PLAIN);
    assert_true(world.speaker.is_willing);
    vips.is_evacuated = true;
    silence.line.n_others = 1;
    tick(silence, "");
    assert_false(world.speaker.is_willing);
    vips.is_evacuated = false;
    silence.line.is_behind = true;
    tick(silence, "");

    silence = gone_for(1299);
    silence.line = (struct line){.n_others = 1, .n_before = 1};
    tick(silence, "");
    silence.daemon_ms++;
    tick(silence, TRANSLATE);
    finish_commit(NULL, "stand in " VIP "\n");
}

#define GATEWAY "10.0.0.254"

/* The keys lead from VIP over an address that nobody holds to one on another link. */
static void start_tied(void)
{
    start_as(THEIRS, "'config':{'traffic.with':'192.0.2.81'}," PLAIN);
    line("load-balancer", "lan", "192.0.2.81", "'config':{'traffic.with':'" GATEWAY "'}," PLAIN);
    network("back", "'type':'lan','config':{'ipv4.routes':'" GATEWAY "/32','parent':'eth1'}");
    line("forward", "back", GATEWAY, "'ports':[]");
    line("holder", "back", GATEWAY, THEIRS);
    deliver(NULL);
    finish_commit(NULL, NULL);
    world.parent_silence = gone_for(0);
}

static void test_tied_addresses_are_taken_only_if_all_can_be_served(void **state)
{
    const struct ip gateway = world_ip(GATEWAY);

    (void)state;
    start_tied();
    world.forwarding.on_refused(&vips, &gateway, "No room");
    tick(gone_for(800), "");
    world.forwarding.on_refused(&vips, &gateway, NULL);
    tick(gone_for(800), TRANSLATE);
}

static void test_a_tied_address_follows_from_a_link_that_works(void **state)
{
    struct silence isolated = gone_for(3000);

    (void)state;
    start_tied();
    tick(gone_for(800), TRANSLATE);
    finish_commit(NULL, NULL);
    tick(gone_for(2900), "");
    isolated.line.is_isolated = true;
    tick(isolated, "");
    world.parent_silence.speaker.is_confirmed = true;
    tick(gone_for(3000), "");
    world.parent_silence.speaker.is_confirmed = false;
    tick(gone_for(3000), "translate " GATEWAY "\ncommit\n");
    finish_commit(NULL, "at once pulled stand in " GATEWAY " eth1\n");

    yield_to(2, NULL);
    tick(gone_for(0), "release " GATEWAY "\npass " GATEWAY "\ncommit\n");
}

static void test_a_restarted_stand_in_goes_on(void **state)
{
    (void)state;
    expect("answer " VIP "\n");
    vips_set_member(&vips, 1);
    network("lan", LAN);
    put("load-balancer", PLAIN);
    put("holder", THEIRS);
    deliver("set " VIP "\ntranslate " VIP "\nstand in " VIP "\ncommit\nobserve 2 " VIP "\n");
}

static void test_a_holder_leaves_its_address_to_a_stand_in_with_a_lease(void **state)
{
    uint64_t until_us = clock_monotonic_us() + UINT64_C(3600000000);

    (void)state;
    world.shows_acd = true;
    start_as(MINE, PLAIN);
    world.shows_acd = false;
    hear_claim(2, PRIORITY_HOLDER, "");
    hear_claim(2, PRIORITY_ISOLATED_STAND_IN, "observe 2 " VIP " anew\n");
    world.silence = gone_for(0);
    world.silence.speaker = (struct speaker){.is_willing = true, .is_confirmed = true};
    assert_lease_has(
        "'refused':[],'heard':[],'stand_ins':[{'holder_id':1,'member_id':2,'addresses':1,");
    vips_confirm(&vips, until_us);
    expect("confirm\n");
    assert_lease_has("'refused':[{'address':'" VIP "','reason':'A stand-in has taken it'}]");
    world.silence.speaker.is_confirmed = false;
    assert_lease_has("'refused':[]");

    world.is_blocked = false;
    vips_confirm(&vips, until_us + 2999999);
    expect("confirm\n");
    vips_confirm(&vips, until_us + 3000000);
    expect("confirm\n" TRANSLATE "observe 2 no more\n");
}

static void test_what_the_kernel_refuses_is_released_and_reported(void **state)
{
    const struct ip address = world_ip(VIP);

    (void)state;
    start_as(MINE, PLAIN);
    world.forwarding.on_refused(&vips, &address, "No room");
    expect("release " VIP "\n");
    assert_lease_has("'failure':'','refused':[{'address':'" VIP "','reason':'No room'}]");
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
                     "'refused':[{'address':'" VIP "','reason':'No carrier'}]");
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
    assert_int_equal(vips.n_refused, 300);
    assert_int_equal(vips_count_answered(&vips), 1);
    reports_write_lease(&vips, "stopping", &body);
    for (const char *i = buffer_string(&body); (i = strstr(i, "reason")) != NULL; i++) {
        n++;
    }
    assert_int_equal(n, REPORTS_REFUSED_MAX);
    assert_has(&body, "{'phase':'stopping','routes':['192.0.2.80/28'],'failure':'',"
                      "'refused':[{'address':'2001:db8::12c','reason':'The target");
}

static void test_an_ovn_network_is_served_only_on_request(void **state)
{
#define UPLINK(ROUTES) "'type':'physical','config':{'parent':'eth1','vlan':'7'," ROUTES "}"
    (void)state;
    vips_set_member(&vips, 1);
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

static void test_each_other_holder_is_observed_by_one_address(void **state)
{
    struct buffer body = {0};

    (void)state;
    start_as(THEIRS, PLAIN);
    line("load-balancer", "lan", "192.0.2.81", PLAIN);
    line("holder", "lan", "192.0.2.81", THEIRS);
    deliver("set 192.0.2.81\ncommit\n");
    put("holder", THEIRS ",'stranded':true");
    deliver("observe 2 " VIP "\nobserve 2 192.0.2.81\n"); /* No lease reports on the first. */
    world.silence.daemon_ms = 770;
    assert_int_equal(reports_write_lease(&vips, "serving", &body), 30);
    assert_has(&body, "'heard':[{'member_id':2,'silent_ms':770}]");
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
    assert_true(queue_empty(&vips.reports));

    world_probe("10.0.0.1", CHECK_OFFLINE, "Refused");
    expect(NULL);
    queue_init(&sent);
    reports_write_health(&vips, &sent, &body);
    for (const char *i = buffer_string(&body); (i = strstr(i, "offline")) != NULL; i++) {
        n++;
    }
    assert_int_equal(n, 3 * HEALTH_REPORTED_MAX);
    assert_false(queue_empty(&vips.reports));
    queue_move(&vips.reports, &sent);
    buffer_close(&body);
    buffer_close(&record);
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

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)
#define RESTART_TEST(NAME)                                                                         \
    cmocka_unit_test_prestate_setup_teardown(NAME, set_up, tear_down, adopted)

#define WITH_ROLE "'config':{'healthcheck':'true','tcp.80.healthcheck.role':'true'}," PLAIN
#define A_HAS(more)                                                                                \
    "'targets':[{'address':'10.0.0.1','protocol':'tcp','port':8080,'last_port':8080,"              \
    "'status':'offline','reason':'503','since':0,'listen_port':80" more "}]"

static void test_causes_are_reported_once_the_cluster_takes_them(void **state)
{
    (void)state;
    start_as(MINE, WITH_ROLE);
    vips_set_level(&vips, LEASE_LEVEL_MIN);
    world_fail("10.0.0.1", CAUSE_ANSWER, "503");
    expect(NULL);
    assert_report_has("'listen_port':80}]");
    put("health", A_HAS(""));
    deliver("");
    assert_true(queue_empty(&vips.reports));

    vips_set_level(&vips, LEASE_LEVEL);
    expect("");
    assert_report_has("'listen_port':80,'other_role':true,'cause':'answer'}]");
    put("health", A_HAS(",'other_role':true,'cause':'answer'"));
    deliver("");
    assert_true(queue_empty(&vips.reports));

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
    static char adopted[] = VIP;
    const struct CMUnitTest tests[] = {
        TEST(test_the_network_gives_checks_their_defaults),
        TEST(test_an_address_is_answered_after_the_kernel_has_its_rules),
        RESTART_TEST(test_an_adopted_address_is_answered_without_a_pause),
        RESTART_TEST(test_a_silent_target_delays_the_first_commit_only_for_a_time),
        RESTART_TEST(test_old_health_replaces_no_adopted_rules),
        RESTART_TEST(test_an_adopted_address_without_a_record_is_released),
        TEST(test_all_records_anew_keep_the_address_and_unstored_health),
        TEST(test_the_holder_reports_until_the_store_has_its_health),
        TEST(test_other_nodes_follow_the_stored_health),
        TEST(test_drained_backends_belong_to_a_revision),
        TEST(test_a_new_address_is_translated_only_when_it_is_free),
        TEST(test_a_failover_is_probed_only_if_the_address_was_blocked),
        TEST(test_a_yielded_address_returns_with_a_confirmation),
        TEST(test_a_yielded_address_follows_its_successor),
        TEST(test_silence_has_its_times),
        TEST(test_a_stand_in_becomes_the_holder_without_a_pause),
        TEST(test_a_stand_in_gives_way),
        TEST(test_some_nodes_wait_or_stand_back),
        TEST(test_tied_addresses_are_taken_only_if_all_can_be_served),
        TEST(test_a_tied_address_follows_from_a_link_that_works),
        RESTART_TEST(test_a_restarted_stand_in_goes_on),
        TEST(test_a_holder_leaves_its_address_to_a_stand_in_with_a_lease),
        TEST(test_what_the_kernel_refuses_is_released_and_reported),
        TEST(test_an_interface_that_is_down_keeps_the_flows),
        TEST(test_an_own_address_gets_no_rules),
        TEST(test_bad_records_stop_no_other_and_held_ones_are_reported_first),
        TEST(test_an_ovn_network_is_served_only_on_request),
        TEST(test_each_other_holder_is_observed_by_one_address),
        TEST(test_reports_have_limits),
        TEST(test_an_address_outside_the_routes_is_served_with_a_warning),
        TEST(test_routes_have_a_limit),
        TEST(test_causes_are_reported_once_the_cluster_takes_them),
        TEST(test_a_port_says_that_it_lacks_its_role),
        TEST(test_a_backup_may_have_the_role),
    };

    log_configure(LOG_LEVEL_ERROR, LOG_TARGET_STDERR, LOG_FORMAT_TEXT);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
