/* When a node calls itself unfit because of the backends. Port 80 leads to A, and port 81 to B. */
#include "base/log.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/traffic_world.h"
#include "traffic/model/judge/judge.h"
#include "traffic/control/health/reach.h"

#include <netinet/in.h>
#include <string.h>

#define A           "10.0.0.1"
#define B           "10.0.0.2"
#define DOWN        "timeout"
#define NO_WAY_BACK "source"
#define OTHER_ROLE  "answer"
#define NONE        (-1)

static struct target targets[2];
static struct service_port ports[2];
static struct service_check checks[2];
static struct check_settings settings = {
    .interval_ms = 1000, .timeout_ms = 1000, .n_successes = 3, .n_failures = 3, .asks_role = true};
static struct service service;
static struct stored_target stored_targets[2];
static struct stored_health stored;
static struct catalog_record record;
static struct reach_facts facts;
static struct reach reach;
static struct findings *host;
static struct findings *of;

static void ignore(void *data)
{
    (void)data;
}

static void renew_record(void)
{
    health_free(facts.health);
    record.version++;
    service_unref(record.service);
    record.service = service_new(&service);
    facts.health = health_new(&record, NULL);
    assert_non_null(facts.health);
    facts.health->on_changed = ignore;
}

/* Returns the severity after SECONDS more, or NONE. */
static int after(unsigned seconds)
{
    const struct finding *finding;

    facts.now_us += seconds * UINT64_C(1000000);
    facts.plan = plan_make(
        &(struct plan_inputs){.service = record.service, .conditions = facts.health->conditions});
    reach_update(&reach, &facts, of);
    plan_unref(facts.plan);
    finding = findings_get(of, FINDING_BACKENDS);
    return finding == NULL ? NONE : (int)finding->severity;
}

/* A reason is the code of its cause. "" stands for online. */
static void store(const char *reason_a, const char *reason_b)
{
    const char *reasons[] = {reason_a, reason_b};

    for (size_t i = 0; i < 2; i++) {
        stored_targets[i] = (struct stored_target){.check = checks[i],
                                                   .cause = (uint8_t)probe_cause_parse(reasons[i]),
                                                   .reason = reasons[i]};
        stored_targets[i].status = *reasons[i] == '\0' ? CHECK_ONLINE : CHECK_OFFLINE;
    }
    stored = (struct stored_health){.targets = stored_targets, .n_targets = 2};
    record.health = &stored;
    if (facts.health->prober == NULL) {
        health_follow_store(facts.health, &record);
    }
}

static void probe(const char *reason_a, const char *reason_b)
{
    const char *const addresses[] = {A, B};
    const char *const reasons[] = {reason_a, reason_b};

    for (size_t i = 0; i < 2; i++) {
        if (*reasons[i] == '\0') {
            world_probe(addresses[i], CHECK_ONLINE, "");
        } else {
            world_fail(addresses[i], probe_cause_parse(reasons[i]), reasons[i]);
        }
    }
}

static void hold(void)
{
    facts.is_held = true;
    after(0);
    health_start_probes(facts.health, facts.prober);
}

static void lose(void)
{
    facts.is_held = false;
    health_stop_probes(facts.health);
}

static int set_up(void **state)
{
    (void)state;
    world = (struct traffic_world){0};
    for (uint32_t i = 0; i < 2; i++) {
        struct ip address = world_ip(i == 0 ? A : B);
        uint16_t port = (uint16_t)(80 + i);

        targets[i] = (struct target){.address = address, .port = 8080, .weight = 1, .check = i};
        ports[i] = (struct service_port){.protocol = IPPROTO_TCP,
                                         .first = port,
                                         .last = port,
                                         .targets = &targets[i],
                                         .n_targets = 1};
        checks[i] = (struct service_check){
            .address = address, .protocol = IPPROTO_TCP, .first = 8080, .last = 8080};
    }
    service = (struct service){.address = world_ip("192.0.2.80"),
                               .ports = ports,
                               .n_ports = 2,
                               .checks = checks,
                               .n_checks = 2,
                               .settings = &settings,
                               .n_settings = 1};
    record = (struct catalog_record){0};
    facts = (struct reach_facts){.record = &record, .parent = "", .now_us = 1};
    reach = (struct reach){.service_routes.on_changed = ignore};
    host = findings_new(NULL, NULL);
    of = findings_add(host, &service.address);
    renew_record();
    facts.prober = prober_open(NULL);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    reach_stop(&reach);
    health_free(facts.health);
    service_unref(record.service);
    findings_free(of);
    findings_free(host);
    prober_close(facts.prober);
    buffer_close(&world.transcript);
    return 0;
}

static void the_holder_gives_the_others_time_to_judge(void **state)
{
    (void)state;
    hold();
    probe(DOWN, "");
    assert_int_equal(after(0), NONE);
    assert_int_equal(after(60), NONE);
    store(DOWN, "");
    assert_int_equal(after(0), NONE);
    assert_true(reach.is_waiting);
    assert_int_equal(after(1), FINDING_UNFIT);
    probe("", "");
    assert_int_equal(after(0), NONE);
}

static void a_slow_target_of_another_port_keeps_no_holder_fit(void **state)
{
    (void)state;
    hold();
    probe(DOWN, "");
    store(DOWN, "");
    facts.health->is_too_slow[1] = true;
    stored_targets[1].is_too_slow = true;
    assert_int_equal(after(0), NONE);
    assert_int_equal(after(1), FINDING_UNFIT);
}

static void a_new_holder_is_not_judged_by_the_stored_health(void **state)
{
    (void)state;
    store(DOWN, DOWN);
    after(0);
    hold();
    assert_int_equal(after(0), NONE);
    assert_int_equal(after(60), NONE);
    assert_true(
        queue_object(world.subscribers.next, struct probe_subscriber, link)->rechecks_status);
}

/* The leader would move the address on, although this node hasn't probed the second port yet. */
static void nor_is_one_that_waits_for_its_flows(void **state)
{
    (void)state;
    store(DOWN, "");
    after(0);
    probe("", "");
    assert_int_equal(after(0), NONE);
    facts.is_arriving = true;
    store(DOWN, DOWN);
    assert_int_equal(after(0), NONE);
}

static void another_node_is_fit_if_it_serves_more_ports_and_no_fewer(void **state)
{
    (void)state;
    store("", "");
    assert_int_equal(after(0), NONE);
    assert_true(queue_empty(&world.subscribers));

    store(DOWN, "");
    assert_int_equal(after(0), FINDING_UNFIT);
    probe(DOWN, "");
    assert_int_equal(after(0), FINDING_UNFIT);
    probe("", DOWN);
    assert_int_equal(after(0), FINDING_UNFIT);
    store(DOWN, DOWN);
    assert_int_equal(after(0), NONE);

    store("", "");
    assert_int_equal(after(0), NONE);
    assert_true(queue_empty(&world.subscribers));
}

static void a_missing_way_back_moves_nothing(void **state)
{
    (void)state;
    store(NO_WAY_BACK, "");
    assert_int_equal(after(0), NONE);
    assert_true(queue_empty(&world.subscribers));
    hold();
    probe(NO_WAY_BACK, "");
    assert_int_equal(after(0), FINDING_UNSERVED);
    assert_int_equal(after(60), FINDING_UNSERVED);
}

static void a_ban_that_spreads_to_the_node_moves_nothing(void **state)
{
    (void)state;
    hold();
    probe(NO_WAY_BACK, "");
    health_set_verdict(facts.health, 1, QUICK_PROBE_REFUSING, true);
    probe("refused", "refused");
    health_set_verdict(facts.health, 1, QUICK_PROBE_CLEARED, false);
    store("refused", "refused");
    assert_int_equal(after(0), NONE);
    assert_int_equal(after(60), NONE);
    assert_false(reach.lacks_port);

    probe("", "");
    probe("refused", "refused");
    assert_int_equal(after(0), NONE);
    assert_int_equal(after(1), FINDING_UNFIT);
}

static void lead_to_both(struct service_port *port)
{
    port->targets = targets;
    port->n_targets = 2;
    renew_record();
    hold();
}

static void a_first_port_without_any_way_back_decides(void **state)
{
    (void)state;
    lead_to_both(&ports[1]);
    probe(NO_WAY_BACK, "");
    assert_int_equal(after(0), FINDING_UNSERVED);
}

static void a_later_port_without_any_way_back_decides(void **state)
{
    (void)state;
    lead_to_both(&ports[0]);
    probe("", NO_WAY_BACK);
    assert_int_equal(after(0), FINDING_UNSERVED);
}

static void fail_and_lose(void)
{
    hold();
    probe(DOWN, "");
    store(DOWN, "");
    after(0);
    assert_int_equal(after(1), FINDING_UNFIT);
    lose();
    assert_int_equal(after(0), FINDING_UNFIT);
}

static void an_earlier_holder_stays_unfit_until_its_probes_pass(void **state)
{
    (void)state;
    fail_and_lose();
    store("", "");
    probe(DOWN, "");
    assert_int_equal(after(3600), FINDING_UNFIT);
    probe("", "");
    assert_int_equal(after(0), NONE);
    assert_true(queue_empty(&world.subscribers));
}

static void a_holder_stays_unfit_if_a_further_port_fails_during_the_move(void **state)
{
    (void)state;
    hold();
    probe(DOWN, "");
    store(DOWN, "");
    after(0);
    assert_int_equal(after(1), FINDING_UNFIT);
    probe(DOWN, DOWN);
    store(DOWN, DOWN);
    assert_int_equal(after(0), NONE);
    lose();
    store("", "");
    assert_int_equal(after(3600), FINDING_UNFIT);
}

static void a_node_that_fails_only_as_the_holder_backs_off(void **state)
{
    static const unsigned pauses_s[] = {0, 5, 20, 80, 320, 1280, 1280};

    (void)state;
    for (size_t i = 0; i < sizeof pauses_s / sizeof *pauses_s; i++) {
        fail_and_lose();
        probe("", "");
        if (i > 0) {
            assert_int_equal(after(pauses_s[i] - 1), FINDING_UNFIT);
        }
        assert_int_equal(after(i > 0), NONE);
    }
}

/* Without a leader the stored health stays online, and a new holder begins with it. */
static void a_node_that_hands_over_repeatedly_backs_off(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        store("", "");
        hold();
        after(0);
        probe(DOWN, "");
        assert_int_equal(after(0), NONE);
        assert_true(reach.lacks_port);
        facts.has_requested_handover = true;
        lose();
        store("", "");
        assert_int_equal(after(0), FINDING_UNFIT);
        facts.has_requested_handover = false;
        probe("", "");
        assert_int_equal(after(4), i == 0 ? NONE : FINDING_UNFIT);
    }
    assert_int_equal(after(1), NONE);
}

static void without_checks_the_routes_decide(void **state)
{
    (void)state;
    service.n_checks = 0;
    renew_record();
    assert_int_equal(after(0), NONE);
    world_set_ways((uint8_t[]){WAY_USUAL, WAY_NO_ROUTE, WAY_USUAL}, 3);
    assert_int_equal(after(0), FINDING_UNFIT);
    assert_string_equal(findings_get(of, FINDING_BACKENDS)->cause,
                        "The node has no route to " B ", a backend of port tcp/81");
    hold();
    assert_int_equal(after(0), FINDING_UNSERVED);
    assert_int_equal(after(1), FINDING_UNFIT);
    world_set_ways((uint8_t[]){WAY_OTHER_LINK, WAY_USUAL, WAY_USUAL}, 3);
    assert_int_equal(after(0), FINDING_WARNING);
    world_set_ways(NULL, 0);
    assert_int_equal(after(0), NONE);
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

static void another_node_outwaits_a_holder_with_a_stretched_interval(void **state)
{
    struct check_settings lan = settings;

    (void)state;
    lan.interval_ms = 2000;
    lan.has_default_interval = true;
    service.settings = &lan;
    renew_record();
    store("refused", "refused");
    assert_int_equal(after(0), FINDING_UNFIT);
    assert_true(world.recovery_ms > CHECK_OVN_INTERVAL_MS);
}

static void edit_first_target(enum target_state target_state)
{
    struct health *before = facts.health;

    targets[0].state = target_state;
    record.n_backends = 1;
    record.version++;
    service_unref(record.service);
    record.service = service_new(&service);
    facts.health = health_new(&record, before);
    facts.health->on_changed = ignore;
    health_free(before);
}

static void even_a_short_drain_ends_a_diversion(void **state)
{
    const struct verdict verdict = {.kind = OUTCOME_ABANDONED};

    (void)state;
    assert_true(health_begin_diversion(facts.health, 0, &verdict, facts.now_us));
    assert_true(health_begin_diversion(facts.health, 1, &verdict, facts.now_us));
    edit_first_target(TARGET_DRAIN);
    edit_first_target(TARGET_ACTIVE);
    assert_true(health_end_diversions(facts.health, facts.now_us));
    assert_int_equal(facts.health->conditions[0], CONDITION_UNKNOWN);
    assert_int_equal(facts.health->conditions[1], CONDITION_FAILS_CLIENTS);
}

static void another_role_makes_no_node_unfit(void **state)
{
    (void)state;
    store(OTHER_ROLE, "");
    assert_int_equal(after(0), NONE);
    assert_null(reach.standby_probe);
    hold();
    probe(OTHER_ROLE, "");
    assert_int_equal(after(0), NONE);
    assert_int_equal(after(60), NONE);

    probe(DOWN, "");
    store(DOWN, "");
    assert_int_equal(after(0), NONE);
    assert_int_equal(after(1), FINDING_UNFIT);
}

/* Behind BGP another node probes, too. Here port 80 leads to A and to B. */
static void a_port_is_down_only_if_one_node_fails_all_its_targets(void **state)
{
    (void)state;
    ports[0].n_targets = 2;
    service.n_ports = 1;
    renew_record();
    health_start_probes(facts.health, facts.prober);
    probe("", DOWN);
    store(DOWN, "");
    assert_int_equal(after(0), NONE);
    probe(DOWN, DOWN);
    assert_int_equal(after(0), FINDING_UNFIT);
}

static void a_cut_off_holder_keeps_silent_targets_until_they_fail_again(void **state)
{
    const uint8_t *conditions = facts.health->conditions;

    (void)state;
    hold();
    probe("", "");
    probe(DOWN, "refused");
    health_follow_link(facts.health, true);
    assert_true(condition_accepts(conditions[0]));
    assert_int_equal(conditions[1], CONDITION_OFFLINE);
    probe(DOWN, DOWN);
    assert_true(condition_accepts(conditions[0]));
    assert_int_equal(conditions[1], CONDITION_OFFLINE);

    store(DOWN, DOWN);
    assert_int_equal(after(0), NONE);
    assert_int_equal(after(1), FINDING_UNFIT);

    health_follow_link(facts.health, false);
    probe(DOWN, "");
    assert_true(condition_accepts(conditions[0]));
    assert_int_equal(conditions[1], CONDITION_ONLINE);
    probe(DOWN, "");
    assert_int_equal(conditions[0], CONDITION_OFFLINE);
}

/* The link returns between a probe and its control. */
static void a_cut_off_holder_does_not_blame_the_listen_address(void **state)
{
    (void)state;
    hold();
    probe("", "");
    health_follow_link(facts.health, true);
    probe(NO_WAY_BACK, "");
    assert_int_equal(health_get_cause(facts.health, 0), CAUSE_TIMEOUT);
    assert_true(condition_accepts(facts.health->conditions[0]));

    health_follow_link(facts.health, false);
    probe(NO_WAY_BACK, "");
    assert_true(health_lacks_way_back(facts.health, 0));
    assert_int_equal(facts.health->conditions[0], CONDITION_OFFLINE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_holder_gives_the_others_time_to_judge),
        TEST(a_slow_target_of_another_port_keeps_no_holder_fit),
        TEST(a_new_holder_is_not_judged_by_the_stored_health),
        TEST(nor_is_one_that_waits_for_its_flows),
        TEST(another_node_is_fit_if_it_serves_more_ports_and_no_fewer),
        TEST(a_missing_way_back_moves_nothing),
        TEST(a_ban_that_spreads_to_the_node_moves_nothing),
        TEST(an_earlier_holder_stays_unfit_until_its_probes_pass),
        TEST(a_holder_stays_unfit_if_a_further_port_fails_during_the_move),
        TEST(a_node_that_fails_only_as_the_holder_backs_off),
        TEST(a_node_that_hands_over_repeatedly_backs_off),
        TEST(without_checks_the_routes_decide),
        TEST(a_first_port_without_any_way_back_decides),
        TEST(a_later_port_without_any_way_back_decides),
        TEST(another_node_outwaits_a_holder_with_a_stretched_interval),
        TEST(a_cut_off_holder_keeps_silent_targets_until_they_fail_again),
        TEST(a_cut_off_holder_does_not_blame_the_listen_address),
        TEST(even_a_short_drain_ends_a_diversion),
        TEST(another_role_makes_no_node_unfit),
        TEST(a_port_is_down_only_if_one_node_fails_all_its_targets),
    };

    log_configure(LOG_LEVEL_ERROR, LOG_TARGET_STDERR, LOG_FORMAT_TEXT);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
