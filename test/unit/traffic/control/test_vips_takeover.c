/* When lbtrafficd takes an address from another machine, and when it gives way. */
#include "base/clock.h"
#include "base/log.h"
#include "test/unit/traffic/vips_fixture.h"
#include "traffic/control/copies/copies_private.h"
#include "traffic/control/update/controller.h"
#include "traffic/control/vip/report_lists.h"
#include "traffic/control/update/vip_update.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/control/session/reports.h"
#include "traffic/dataplane/flows/flow_hints.h"
#include "traffic/dataplane/lasting/lasting_private.h"
#include "traffic/net/socket_marks.h"

#include <linux/netfilter/nf_conntrack_tcp.h>
#include <string.h>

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
    world.heard_us = UINT64_MAX; /* The holder has long been heard, and has reported no failure. */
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

static void test_an_announcement_from_a_blocked_holder_proves_nothing(void **state)
{
    struct frame frame = frame_from(2, PRIORITY_CONFIRMED);

    (void)state;
    world.shows_acd = true;
    start_as(THEIRS, PLAIN);
    frame.kind = FRAME_BLOCKED;
    world.link.on_usage(&vips, &frame);
    frame.kind = FRAME_CLAIM;
    frame.is_private = false; /* As from keepalived on that node. */
    world.link.on_usage(&vips, &frame);
    put("holder", MINE);
    deliver("try " VIP "\nobserve 2 no more\n");
}

#define STAGED(STAGE) "'config':{'traffic.staged':'" STAGE "'}"

static void test_only_a_served_staged_address_gets_a_stand_in(void **state)
{
    struct frame frame = frame_from(2, PRIORITY_CONFIRMED);

    (void)state;
    start_as(THEIRS, PLAIN);
    put("load-balancer", STAGED("true"));
    deliver("set " VIP "\ncommit\nobserve 2 no more\n");
    put("load-balancer", STAGED("yield"));
    deliver("set " VIP "\ncommit\n");
    hear_claim(2, PRIORITY_CONFIRMED, "observe 2 " VIP "\n");
    frame.kind = FRAME_BLOCKED;
    world.link.on_usage(&vips, &frame);
    expect("observe 2 no more\n");
}

static void test_a_lease_lists_the_local_staged_addresses_first(void **state)
{
    struct buffer body = {0};
    char name[IP_TEXT_SIZE];
    size_t n = 0;

    (void)state;
    start_as(THEIRS, PLAIN);

    network("lan", "'type':'lan','config':{'ipv6.routes':'2001:db8::/64'}");
    for (unsigned i = 0; i <= LEASE_STAGED_MAX; i++) {
        snprintf(name, sizeof name, "2001:db8::1:%x", i);
        line("load-balancer", "lan", name, STAGED("true"));
        line("holder", "lan", name, MINE);
    }
    world.own_address = name;
    deliver(NULL);
    reports_write_lease(&vips, "serving", &body);
    for (const char *at = buffer_string(&body); (at = strstr(at, "answered_by")) != NULL; at++) {
        n++;
    }
    assert_int_equal(n, LEASE_STAGED_MAX);
    assert_has(&body, "'staged':[{'address':'2001:db8::1:400','answered_by':'local'");
}

#define SUCCESSOR "18446462598732840961" /* For the MAC address 00:00:00:00:00:01. */

static void start_and_yield(void)
{
    start_as(MINE, PLAIN);
    yield_to(0, "pass " VIP "\ncommit\nobserve " SUCCESSOR " " VIP " anew\n");
    finish_commit(NULL, "");
    assert_int_equal(vips_count_answered(&vips), 0);
}

static void test_an_address_returns_from_a_successor_that_stays_unknown(void **state)
{
    uint64_t until_us = clock_monotonic_us() + UINT64_C(3600000000);

    (void)state;
    start_and_yield();
    controller_confirm(&vips, until_us);
    expect("confirm\n");
    controller_confirm(&vips, until_us + 999999);
    expect("confirm\n");
    controller_confirm(&vips, until_us + 1000000);
    expect("confirm\ntranslate " VIP "\ncommit\nobserve " SUCCESSOR " no more\n");
    finish_commit(NULL, "answer " VIP "\n");
}

/* The other node may have reset one end of a connection, and the address may return at once. */
static void test_a_restarted_daemon_that_yields_plans_to_probe_its_flows(void **state)
{
    const struct ip address = world_ip(VIP);
    struct vip_copies *copies;

    (void)state;
    start_as(MINE, PLAIN);
    copies = vips_find(&vips, &address)->copies;
    copies->is_adopted = true;
    assert_int_equal(copies->probe_us, 0);
    yield_to(2, NULL);
    assert_int_not_equal(copies->probe_us, 0);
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
    vip = hash_table_object(hash_table_next(&vips.table, NULL), struct vip, entry);
    findings_set(vip->findings, OWNER_HOST_PATH, CODE_CONNTRACK_FULL, NULL);
    assert_false(findings_fail_clients(vips.findings));
    expect_in_lease("conntrack_full", false);
    expect_in_lease("\"answered\":1,", true);

    tick((struct silence){.daemon_ms = 4900}, "");
    expect_in_lease("\"answered\":0,", true);

    tick((struct silence){.daemon_ms = 5000},
         "translate " VIP "\ncommit\nobserve " SUCCESSOR " no more\n");
    finish_commit(NULL, "answer " VIP "\n");
    expect_in_lease("\"answered\":1,", true);
    expect_in_lease("conntrack_full", true);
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
        "'member_id':1,'addresses':1,'failing':false}],'level':5,'answered':0,");
    world_probe("10.0.0.1", CHECK_OFFLINE, "Refused");
    world_probe("10.0.0.2", CHECK_OFFLINE, "Refused");
    expect("set " VIP " --\ncommit\n");
    assert_lease_has("'stands_in':true}");
    assert_true(world.speaker.is_failing && queue_empty(&vips.reports->health));

    put("holder", MINE);
    deliver("answer " VIP "\nobserve 2 no more\n");
    assert_lease_has("'stand_ins':[],'level':5,'answered':1,");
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

static void test_a_holder_without_records_is_pinged_for_each_kind(void **state)
{
    struct silence silence = {.is_private = true};
    struct liveness_address entries[3] = {{0}};
    struct liveness liveness = {0};
    struct liveness_group *first;

    (void)state;
    for (size_t i = 0; i < 3; i++) {
        liveness_set(&liveness, &entries[i], &(struct liveness_facts){.is_floating = i == 1},
                     false);
    }
    first = entries[0].group;
    for (int i = 0; i < 2; i++) {
        liveness_regroup(&liveness, first, &silence);
        liveness_set(&liveness, &entries[1], &entries[1].facts, false);
        assert_ptr_equal(first->addresses.next, &entries[0].in_group);
        assert_int_equal(first->n_addresses, 2);
        assert_int_equal(entries[1].group->n_addresses, 1);
    }

    silence.speaker.revision = 1;
    liveness_regroup(&liveness, first, &silence);
    assert_ptr_equal(first->addresses.next, &entries[0].in_group);
    assert_int_equal(first->n_addresses, 3);
    liveness_close(&liveness);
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

static void hear_of(const char *address, uint64_t member_id, enum frame_kind kind,
                    const char *transcript)
{
    struct frame frame = frame_from(member_id, PRIORITY_HOLDER);

    frame.address = world_ip(address);
    frame.kind = kind;
    world.link.on_usage(&vips, &frame);
    expect(transcript);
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
    /* The holder answers the ping of the same turn. */
    hear_of(GATEWAY, 2, FRAME_CLAIM, "");
    finish_commit(NULL, "at once pulled stand in " GATEWAY " eth1\n");

    yield_to(2, NULL);
    tick(gone_for(0), "release " GATEWAY "\npass " GATEWAY "\ncommit\n");
}

static void test_an_isolated_stand_in_pulls_from_a_holder_whose_clients_fail(void **state)
{
    struct silence isolated = gone_for(3000);

    (void)state;
    start_tied();
    tick(gone_for(800), TRANSLATE);
    finish_commit(NULL, NULL);
    isolated.line.is_isolated = true;
    tick(isolated, "");
    world.parent_silence.speaker.is_failing = true;
    tick(isolated, "translate " GATEWAY "\ncommit\n");
}

static void test_a_tied_address_is_handed_over_while_its_group_is_together(void **state)
{
    (void)state;
    start_tied();
    tick(gone_for(0), "");
    hear_of(VIP, 2, FRAME_HANDOVER, "");
    world.parent_silence = gone_for(300);
    hear_of(VIP, 2, FRAME_HANDOVER, "");
    world.parent_silence = gone_for(0);
    hear_of(GATEWAY, 3, FRAME_CLAIM, NULL);
    hear_of(VIP, 2, FRAME_HANDOVER, "");
    hear_of(GATEWAY, 2, FRAME_CLAIM, NULL);
    hear_of(VIP, 2, FRAME_HANDOVER, NULL);
    hear_of(VIP, 2, FRAME_CLAIM, ""); /* The holder answers a ping while the rules load. */
    finish_commit(NULL, "at once stand in " VIP "\n");
}

static void test_a_stand_in_hands_over_only_its_whole_group(void **state)
{
    (void)state;
    start_tied();
    tick(gone_for(0), "");
    hear_of(VIP, 3, FRAME_CLAIM, NULL);
    hear_of(GATEWAY, 3, FRAME_CLAIM, NULL);
    hear_of(VIP, 3, FRAME_HANDOVER, "");
    hear_of(VIP, 3, FRAME_HANDOVER, "");
    hear_of(GATEWAY, 3, FRAME_HANDOVER, "");
    hear_of(VIP, 3, FRAME_HANDOVER, NULL);
    finish_commit(NULL, "at once stand in " GATEWAY " eth1\nat once stand in " VIP "\n");
}

static void test_a_request_counts_only_for_its_sender(void **state)
{
    (void)state;
    start_tied();
    tick(gone_for(0), "");
    hear_of(VIP, 2, FRAME_HANDOVER, "");
    hear_of(VIP, 3, FRAME_CLAIM, NULL); /* Another taker is quicker, and will get the rest. */
    hear_of(GATEWAY, 2, FRAME_HANDOVER, "");
    hear_of(GATEWAY, 2, FRAME_HANDOVER, "");
}

static void test_a_restarted_stand_in_goes_on(void **state)
{
    (void)state;
    expect("answer " VIP "\n");
    controller_set_member(&vips, 1);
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
    controller_confirm(&vips, until_us);
    expect("confirm\n");
    assert_lease_has("'refused':[{'address':'" VIP
                     "','code':'stand_in','reason':'A stand-in has taken it'}]");
    world.silence.speaker.is_confirmed = false;
    assert_lease_has("'refused':[]");

    world.is_blocked = false;
    controller_confirm(&vips, until_us + 2999999);
    expect("confirm\n");
    controller_confirm(&vips, until_us + 3000000);
    expect("confirm\n" TRANSLATE "observe 2 no more\n");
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

static void yield_further(const char *address, uint64_t member_id)
{
    struct frame frame = frame_from(member_id, PRIORITY_STAND_IN);

    line("load-balancer", "lan", address, PLAIN);
    line("holder", "lan", address, MINE);
    deliver(NULL);
    finish_commit(NULL, NULL);
    frame.address = world_ip(address);
    assert_true(world_release(&frame.address));
    world.link.on_yielded(&vips, &frame);
    expect(NULL);
}

/* The successor may have given one of them up, and no other node would miss that. */
static void test_without_a_leader_each_yielded_address_is_pinged_in_turn(void **state)
{
    (void)state;
    start_as(MINE, PLAIN);
    yield_to(2, NULL);
    yield_further("192.0.2.81", 2);
    yield_further("192.0.2.82", 2);
    hear_of(VIP, 2, FRAME_CLAIM, "");
    hear_of("192.0.2.82", 2, FRAME_CLAIM, "observe 2 192.0.2.81 next\n");
    hear_of("192.0.2.81", 2, FRAME_CLAIM, "observe 2 " VIP " next\n");
    hear_of(VIP, 2, FRAME_CLAIM, "observe 2 192.0.2.82 next\n");

    /* This node couldn't take that address back. */
    vip_rules_set_refusal(vips_find(&vips, &(struct ip){4, {192, 0, 2, 81}}), "It is refused");
    expect(NULL);
    hear_of("192.0.2.82", 2, FRAME_CLAIM, "observe 2 " VIP " next\n");
}

static void test_one_answer_names_the_successor_of_all_addresses(void **state)
{
    (void)state;
    start_and_yield();
    yield_further("192.0.2.81", 0);
    yield_further("192.0.2.82", 0);
    hear_of("192.0.2.82", 2, FRAME_CLAIM, NULL);
    world.silence = gone_for(0);
    assert_lease_has("'stand_ins':[{'holder_id':1,'member_id':2,'addresses':3,");
}

static void start_with_notify(const char *record)
{
    vips.options.has_notify = true;
    start_as(MINE, record);
    network("lan", "'type':'lan','config':{'ipv4.routes':'192.0.2.80/28',"
                   "'traffic.announce':'notify'}");
    deliver(NULL);
}

/* Returns how many addresses are still yielded WAITED_US after the first confirmation. */
static size_t confirm_after(uint64_t waited_us)
{
    static uint64_t until_us;

    until_us = waited_us == 0 ? clock_monotonic_us() + UINT64_C(3600000000) : until_us;
    controller_confirm(&vips, until_us + waited_us);
    expect(NULL);
    return vips.n_in_state[VIP_YIELDED];
}

/* Its stand-in stops as soon as the leader hears from this node. */
static void test_an_address_that_a_program_announces_returns_at_once(void **state)
{
    (void)state;
    start_with_notify(PLAIN);
    yield_to(2, NULL);
    finish_commit(NULL, NULL);
    assert_int_equal(vips.n_in_state[VIP_YIELDED], 1);
    assert_int_equal(confirm_after(0), 0);
}

static void test_such_an_address_waits_for_the_move_of_a_tied_one(void **state)
{
    struct frame frame = frame_from(2, PRIORITY_STAND_IN);

    (void)state;
    start_with_notify("'config':{'traffic.with':'" GATEWAY "'}," PLAIN);
    network("back", "'type':'lan','config':{'ipv4.routes':'" GATEWAY "/32','parent':'eth1'}");
    line("forward", "back", GATEWAY, "'ports':[]");
    line("holder", "back", GATEWAY, MINE);
    deliver(NULL);
    finish_commit(NULL, NULL);
    yield_to(2, NULL);
    finish_commit(NULL, NULL);
    frame.address = world_ip(GATEWAY);
    assert_true(world_release(&frame.address));
    world.link.on_yielded(&vips, &frame);
    expect(NULL);
    assert_int_equal(confirm_after(0), 2);
    assert_int_equal(confirm_after(2999999), 2);
    assert_int_equal(confirm_after(3000000), 0);
}

/* The stand-in stops answering for the first kind. That says nothing about the second. */
static void test_such_an_address_is_pinged_apart_from_the_others_on_its_link(void **state)
{
    struct frame frame = frame_from(2, PRIORITY_STAND_IN);

    (void)state;
    start_with_notify(PLAIN);
    network("near", "'type':'lan','config':{'ipv4.routes':'192.0.2.129/32'}");
    line("forward", "near", "192.0.2.129", "'ports':[]");
    line("holder", "near", "192.0.2.129", MINE);
    deliver(NULL);
    finish_commit(NULL, NULL);
    frame.address = world_ip("192.0.2.129");
    assert_true(world_release(&frame.address));
    world.link.on_yielded(&vips, &frame);
    expect(NULL);
    finish_commit(NULL, NULL);
    yield_to(2, NULL);
    hear_of(VIP, 2, FRAME_CLAIM, "");
    hear_of("192.0.2.129", 2, FRAME_CLAIM, "");
}

static void test_a_node_with_a_fault_first_waits_for_the_successors_id(void **state)
{
    (void)state;
    start_with_notify(PLAIN);
    yield_to(0, NULL);
    finish_commit(NULL, NULL);
    vips_find(&vips, &(struct ip){4, {192, 0, 2, 80}})->reach.has_failed = true;
    world.silence = gone_for(0);
    assert_int_equal(confirm_after(0), 1);
    assert_int_equal(confirm_after(999999), 1);
    assert_int_equal(confirm_after(1000000), 0);
}

static void test_a_fault_for_one_such_address_keeps_its_group_waiting(void **state)
{
    (void)state;
    start_with_notify("'config':{'traffic.with':'192.0.2.81'}," PLAIN);
    yield_to(2, NULL);
    finish_commit(NULL, NULL);
    yield_further("192.0.2.81", 2);
    vips_find(&vips, &(struct ip){4, {192, 0, 2, 81}})->reach.has_failed = true;
    world.silence = gone_for(0);
    assert_int_equal(confirm_after(0), 2);
    world.silence = gone_for(FAILOVER_SILENT_MS); /* The stand-in has stopped. */
    assert_int_equal(confirm_after(1), 0);
}

/* -- The flows of an address that is taken ------------------------------------ */

static struct copies *all_copies;
static unsigned n_patient; /* How often the rules were told to wait for flows. */

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wunused-parameter"
// clang-format off
bool flow_reader_submit(struct flow_reader *reader, struct flow_reader_request *request, uint64_t delay_ms, uint64_t limit_ms) { return true; }
void flow_reader_observe(struct flow_reader *reader, void (*on_deleted)(void *data, const struct flow *flow, bool was_reset), void *data) {}
int flow_hints_open(struct flow_hints **ret_hints, struct error *error) { *ret_hints = NULL; return ERROR_NONE; }
void flow_hints_close(struct flow_hints *hints) {}
int flow_hints_read(struct flow_hints *hints, bool includes_young, struct buffer *keys, bool *ret_is_complete, struct error *error) { return ERROR_NONE; }
int socket_marks_send(const struct ip *address, uint32_t priority, struct error *error) { n_patient += priority == RULESET_PATIENCE; return ERROR_NONE; }
// clang-format on
#pragma GCC diagnostic pop

static int set_up_copies(void **state)
{
    static struct timeouts timeouts;
    struct error error;

    assert_int_equal(set_up(state), 0);
    vips.loop = uv_default_loop();
    n_patient = 0;
    timeouts_read_host(&timeouts);
    return copies_open(&vips, NULL, NULL, &timeouts, &all_copies, &error);
}

static int tear_down_copies(void **state)
{
    tear_down(state);
    copies_free(all_copies);
    return 0;
}

static struct vip *get_vip(void)
{
    const struct ip address = world_ip(VIP);

    return vips_find(&vips, &address);
}

static bool awaits_member_2(void)
{
    return peer_copies_are_awaited(copies_get_peer(all_copies, 2), clock_monotonic_us());
}

static void test_the_first_rules_are_told_at_once_to_wait_for_flows(void **state)
{
    (void)state;
    controller_set_member(&vips, 1);
    network("lan", LAN);
    put("load-balancer", PLAIN);
    put("holder", MINE);
    deliver(NULL);
    copies_note_rival(get_vip(), 2);
    copies_advance(all_copies);
    finish_commit(NULL, NULL);
    n_patient = 0;
    copies_advance(all_copies);
    copies_advance(all_copies);
    assert_int_equal(n_patient, 1);
}

static void test_no_flows_are_awaited_from_a_rival_that_has_sent_its_last(void **state)
{
    struct peer_copies *rival;

    (void)state;
    start_as(MINE, PLAIN);
    rival = copies_get_peer(all_copies, 2);
    rival->settled_revision = EXCHANGE_FINAL;
    rival->answered_us = clock_monotonic_us();
    copies_note_rival(get_vip(), 2);
    assert_false(awaits_member_2());

    rival->answered_us -= 10000000; /* It may have booted since. */
    copies_note_rival(get_vip(), 2);
    assert_true(awaits_member_2());
}

static void
test_a_silent_holder_is_awaited_when_it_is_heard_on_the_link_of_its_address(void **state)
{
    (void)state;
    start_as(THEIRS, PLAIN);
    put("holder", MINE);
    deliver(NULL);
    world.link.on_member(&vips, 2, 5);
    assert_false(awaits_member_2());
    world.link.on_member(&vips, 2, 0);
    assert_true(awaits_member_2());
}

/* Without a carrier, the node has heard no claim, and so has kept its flows. */
static void test_flows_are_probed_if_their_address_returns_before_any_claim(void **state)
{
    (void)state;
    start_as(MINE, PLAIN);
    put("holder", THEIRS);
    deliver(NULL);
    finish_commit(NULL, NULL);
    copies_advance(all_copies);
    all_copies->lasting->done_flush = all_copies->lasting->last_flush;
    copies_advance(all_copies);
    assert_int_equal(get_vip()->copies->state, COPIES_RELEASED);
    put("holder", MINE);
    deliver(NULL);
    assert_int_not_equal(get_vip()->copies->probe_us, 0);
}

static void test_a_half_open_copy_is_published_as_the_kernel_has_it(void **state)
{
    const struct flow_operation insertion = {.flow = {.protocol = IPPROTO_TCP,
                                                      .client = world_ip("198.51.100.1"),
                                                      .client_port = 40000,
                                                      .address = world_ip(VIP),
                                                      .port = 80,
                                                      .is_translated = true,
                                                      .target = world_ip("10.0.0.1"),
                                                      .target_port = 8080,
                                                      .source = world_ip(VIP),
                                                      .source_port = 40000,
                                                      .is_open = true,
                                                      .is_opening = true,
                                                      .left_s = 100,
                                                      .tcp_state = TCP_CONNTRACK_SYN_SENT},
                                             .action = FLOW_INSERT,
                                             .result = FLOW_DONE};
    const struct flow_key key = flow_key_of(&insertion.flow);
    const struct lasting *lasting;

    (void)state;
    start_as(MINE, PLAIN);
    buffer_append(&all_copies->lasting->results, &insertion, sizeof insertion);
    copies_advance(all_copies);
    lasting = lasting_table_find(lasting_flows_get_table(all_copies->lasting), &key);
    assert_non_null(lasting);
    assert_int_equal(lasting->entry.record.tcp_state, TCP_CONNTRACK_ESTABLISHED);
}

#define COPIES_TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up_copies, tear_down_copies)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_a_new_address_is_translated_only_when_it_is_free),
        TEST(test_a_failover_is_probed_only_if_the_address_was_blocked),
        TEST(test_an_announcement_from_a_blocked_holder_proves_nothing),
        TEST(test_only_a_served_staged_address_gets_a_stand_in),
        TEST(test_a_lease_lists_the_local_staged_addresses_first),
        TEST(test_an_address_returns_from_a_successor_that_stays_unknown),
        TEST(test_a_restarted_daemon_that_yields_plans_to_probe_its_flows),
        TEST(test_a_yielded_address_follows_its_successor),
        TEST(test_silence_has_its_times),
        TEST(test_a_stand_in_becomes_the_holder_without_a_pause),
        TEST(test_a_stand_in_gives_way),
        TEST(test_some_nodes_wait_or_stand_back),
        TEST(test_a_holder_without_records_is_pinged_for_each_kind),
        TEST(test_tied_addresses_are_taken_only_if_all_can_be_served),
        TEST(test_a_tied_address_follows_from_a_link_that_works),
        TEST(test_an_isolated_stand_in_pulls_from_a_holder_whose_clients_fail),
        TEST(test_a_tied_address_is_handed_over_while_its_group_is_together),
        TEST(test_a_stand_in_hands_over_only_its_whole_group),
        TEST(test_a_request_counts_only_for_its_sender),
        RESTART_TEST(test_a_restarted_stand_in_goes_on),
        TEST(test_a_holder_leaves_its_address_to_a_stand_in_with_a_lease),
        TEST(test_each_other_holder_is_observed_by_one_address),
        TEST(test_without_a_leader_each_yielded_address_is_pinged_in_turn),
        TEST(test_one_answer_names_the_successor_of_all_addresses),
        TEST(test_an_address_that_a_program_announces_returns_at_once),
        TEST(test_such_an_address_waits_for_the_move_of_a_tied_one),
        TEST(test_such_an_address_is_pinged_apart_from_the_others_on_its_link),
        TEST(test_a_node_with_a_fault_first_waits_for_the_successors_id),
        TEST(test_a_fault_for_one_such_address_keeps_its_group_waiting),
        COPIES_TEST(test_the_first_rules_are_told_at_once_to_wait_for_flows),
        COPIES_TEST(test_no_flows_are_awaited_from_a_rival_that_has_sent_its_last),
        COPIES_TEST(test_a_silent_holder_is_awaited_when_it_is_heard_on_the_link_of_its_address),
        COPIES_TEST(test_flows_are_probed_if_their_address_returns_before_any_claim),
        COPIES_TEST(test_a_half_open_copy_is_published_as_the_kernel_has_it),
    };

    log_configure(LOG_LEVEL_ERROR, LOG_TARGET_STDERR, LOG_FORMAT_TEXT);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
