/* The findings of a node, as the leader reads them from a lease. */
#include "test/lib/cmocka_all.h"

#include "base/log.h"
#include "rules/traffic/assignment.h"
#include "rules/traffic/traffic_body.h"
#include "traffic/model/findings/findings.h"

#include <string.h>

#define N_ADDRESSES 300

static struct findings *host;
static struct findings *of[N_ADDRESSES];
static struct ip addresses[N_ADDRESSES];
static const struct findings_role assigned = {.is_assigned = true};
static struct arena arena;

static int set_up(void **state)
{
    (void)state;
    log_configure(LOG_LEVEL_ERROR, LOG_TARGET_STDERR, LOG_FORMAT_TEXT);
    host = findings_new(NULL, NULL);
    for (size_t i = 0; i < N_ADDRESSES; i++) {
        addresses[i] = (struct ip){4, {10, 0, (uint8_t)(i >> 8), (uint8_t)i}};
        of[i] = findings_add(host, &addresses[i]);
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (size_t i = 0; i < N_ADDRESSES; i++) {
        findings_free(of[i]);
    }
    findings_free(host);
    arena_close(&arena);
    return 0;
}

static struct lease send_lease(void)
{
    struct buffer body = {0};
    struct json_writer w;
    struct lease lease;
    struct error error;

    json_writer_init(&w, &body, false);
    json_write_object_begin(&w);
    json_write_member(&w, "phase", "serving");
    findings_write(host, &w);
    json_write_object_end(&w);
    if (traffic_body_lease(body.data, body.size, &arena, &lease, &error) != ERROR_NONE) {
        fail_msg("%s", error.message);
    }
    buffer_close(&body);
    return lease;
}

static void only_a_change_is_news(void **state)
{
    struct finding_text text;
    struct lease lease;

    (void)state;
    findings_set(of[1], OWNER_HOST_PATH, CODE_FORWARDING_OFF, FIELDS(.interface = "eth0"));
    assert_true(findings_have_news(host));
    lease = send_lease();
    assert_int_equal(lease.body.n_findings, 1);
    assert_string_equal(lease.body.findings[0].code, "forwarding_off");
    assert_non_null(
        strstr(lease.body.findings[0].remedy, "Run \"sysctl -w net/ipv4/conf/eth0/forwarding=1\""));
    assert_true(lease_is_unfit(&lease, &addresses[1]));
    assert_false(lease_is_unfit(&lease, &addresses[2]));

    findings_set(of[1], OWNER_HOST_PATH, CODE_FORWARDING_OFF, FIELDS(.interface = "eth0"));
    findings_clear(of[1], OWNER_LINK_REPORT);
    assert_false(findings_have_news(host));
    finding_describe(CODE_FORWARDING_OFF, FIELDS(.interface = "eth0"), &text);
    text.severity = FINDING_WARNING;
    findings_put(of[1], OWNER_HOST_PATH, &text);
    assert_true(findings_have_news(host));
    lease = send_lease();
    assert_false(lease_is_unfit(&lease, &addresses[1]));

    findings_set(host, OWNER_CONNTRACK_PRESSURE, CODE_CONNTRACK_FULL, NULL);
    lease = send_lease();
    assert_int_equal(lease.body.n_findings, 2);
    assert_true(lease_is_unfit(&lease, &addresses[2]));
}

static void a_full_lease_has_the_own_addresses(void **state)
{
    const size_t last = N_ADDRESSES - 1;
    struct lease lease;

    (void)state;
    for (size_t i = 0; i < N_ADDRESSES; i++) {
        findings_set(of[i], OWNER_REACH, CODE_CHECKS_FAILED_AS_HOLDER, NULL);
    }
    lease = send_lease();
    assert_int_equal(lease.body.n_findings, FINDINGS_SENT_MAX);
    assert_true(lease.body.omits_unfit);
    assert_false(lease_is_unfit(&lease, &addresses[last]));

    findings_set_role(of[last], assigned);
    assert_true(findings_have_news(host));
    lease = send_lease();
    assert_true(lease_is_unfit(&lease, &addresses[last]));
}

static void a_full_lease_counts_each_other_address_once(void **state)
{
    struct lease lease;

    (void)state;
    for (size_t i = 0; i < N_ADDRESSES; i++) {
        findings_set_role(of[i], assigned);
        findings_set(of[i], OWNER_OPEN_PORTS, CODE_PORT_BACKENDS_INACTIVE,
                     FIELDS(.protocol = "tcp", .port_number = 80));
        if (i < 290) {
            findings_set(of[i], OWNER_HOST_PATH, CODE_FORWARDING_OFF,
                         FIELDS(.interface = i >= 285 ? "eth2"
                                             : i % 2  ? "eth1"
                                                      : "eth0"));
        }
    }
    findings_set_role(of[256], (struct findings_role){.is_assigned = true, .is_yielded = true});
    for (int i = 0; i < 2; i++) {
        lease = send_lease();
        assert_int_equal(lease.body.n_findings, FINDINGS_SENT_MAX);
        assert_int_equal(lease.body.findings[0].more, 14);
        assert_int_equal(lease.body.findings[1].more, 14);
        assert_int_equal(lease.body.findings[2].more, 0);
        assert_int_equal(lease.body.more_failing, 15);
    }
}

/* True: a member with LEASE gets ADDRESS from a holder with FITNESS. */
static bool takes(struct lease lease, const struct ip *address, enum lease_fitness fitness)
{
    static struct ip_subnet routes[] = {{{4, {0}}, 0}, {{6, {0}}, 0}};
    static struct ip every;
    const struct lease of_holder = {.body.n_routes = 2,
                                    .routes = routes,
                                    .unfit = &every,
                                    .n_unfit = fitness == LEASE_UNFIT,
                                    .without_gateway = &every,
                                    .n_without_gateway = 1};
    struct assignment_member members[] = {
        {.id = 1, .standing = STANDING_SERVING, .lease = &of_holder},
        {.id = 2, .standing = STANDING_SERVING, .lease = &lease}};
    const struct assignment_subject subject = {.addresses = address, .n_addresses = 1};

    lease.routes = routes;
    lease.body.n_routes = 2;
    return assignment_decide(members, 2, &subject, (struct assignment){.member_id = 1}, false)
               .member_id == 2;
}

static void a_suspected_node_ranks_below_only_a_fit_one(void **state)
{
    struct lease lease;

    (void)state;
    findings_set(of[1], OWNER_MOVE, CODE_MOVED_FOR_CLIENTS, FIELDS(.advice = ""));
    lease = send_lease();
    assert_int_equal(lease_get_fitness(&lease, &addresses[1]), LEASE_SUSPECTED);
    assert_int_equal(lease_get_fitness(&lease, &addresses[2]), LEASE_FIT);
    assert_true(takes(lease, &addresses[1], LEASE_UNFIT));
    assert_true(takes(lease, &addresses[1], LEASE_FIT_ON_LINK));
    assert_false(findings_are_unfit_except(of[1], FINDING_ROUTER));
    assert_false(findings_explain(of[1], OWNER_SELF_TEST));
}

static void a_lost_gateway_of_many_addresses_concerns_only_their_routes(void **state)
{
    const struct ip *omitted = &addresses[N_ADDRESSES - 2];
    const size_t blocked = N_ADDRESSES - 1;
    struct lease lease;

    (void)state;
    for (size_t i = 0; i < N_ADDRESSES; i++) {
        findings_set_route(of[i], &(struct ip_subnet){{4, {10}}, 16});
        findings_set(of[i], OWNER_GATEWAY_REACH, CODE_GATEWAY_ROUTE_MISSING,
                     FIELDS(.interface = "eth0", .family = 4));
    }
    findings_set(of[blocked], OWNER_HOST_PATH, CODE_FORWARDING_OFF, FIELDS(.interface = "eth0"));
    lease = send_lease();
    assert_true(takes(lease, &(struct ip){6, {0x20, 1}}, LEASE_FIT_ON_LINK));
    assert_true(takes(lease, &(struct ip){4, {10, 1, 0, 1}}, LEASE_FIT_ON_LINK));
    assert_false(takes(lease, omitted, LEASE_FIT_ON_LINK));
    assert_true(takes(lease, omitted, LEASE_UNFIT));
    assert_false(takes(lease, &addresses[blocked], LEASE_UNFIT));
    assert_int_equal(lease.body.n_omitted_gateway_routes, 1);
}

static void warnings_displace_no_failed_self_test(void **state)
{
    struct lease lease;

    (void)state;
    for (size_t i = 1; i < N_ADDRESSES; i++) {
        findings_set_role(of[i], assigned);
        findings_set(of[i], OWNER_ADVERTISEMENT, CODE_OFFER_IN_OWN_SUBNET, NULL);
    }
    findings_set(of[0], OWNER_FAILURE_REPORTS, CODE_SELF_TEST_FAILS_ELSEWHERE, NULL);
    lease = send_lease();
    assert_int_equal(lease.body.n_findings, FINDINGS_SENT_MAX);
    assert_string_equal(lease.body.findings[0].code, "self_test_fails_elsewhere");
}

static void failing_real_clients_are_told_on_the_link(void **state)
{
    const struct finding_fields fields = {
        .port = "UDP port 53", .client = &addresses[1], .interface = "eth0"};

    (void)state;
    findings_set_role(of[0], assigned);
    findings_set(of[0], OWNER_FAILURE_REPORTS, CODE_SELF_TEST_FAILS_ELSEWHERE, NULL);
    findings_set(of[0], OWNER_CLIENT_REPLIES, CODE_FEW_CLIENTS_FAIL, &fields);
    assert_false(findings_fail_clients(host));
    findings_set(of[0], OWNER_CLIENT_REPLIES, CODE_UDP_ANSWERS_ENDED, &fields);
    assert_true(findings_fail_clients(host));
}

static void a_long_text_is_cut_between_characters(void **state)
{
    const struct ip backend = {4, {10, 0, 0, 1}};
    const size_t n_left = FINDING_TEXT_MAX - strlen("The backend 10.0.0.1 ");
    char text[FINDING_TEXT_MAX] = {0};

    (void)state;
    memset(text, 'a', n_left - 1);
    text[n_left - 1] = (char)0xc3;
    text[n_left] = (char)0xa9;
    findings_set(of[0], OWNER_RECORD_WARNINGS, CODE_BACKEND_IS_NO_HOST,
                 FIELDS(.backend = &backend, .reason = text));
    assert_int_equal(strlen(send_lease().body.findings[0].cause), FINDING_TEXT_MAX - 1);
    findings_set(of[0], OWNER_RECORD_WARNINGS, CODE_BACKEND_IS_NO_HOST,
                 FIELDS(.backend = &backend, .reason = text));
    assert_false(findings_have_news(host));
}

static struct findings *place_of(enum finding_owner owner)
{
    return owner >= OWNER_ECHO ? host : of[0];
}

struct owned {
    enum finding_owner owner;
    enum finding_code code;
};

static void set(struct owned finding)
{
    findings_set(place_of(finding.owner), finding.owner, finding.code, NULL);
}

/* A lease has FIRST and SECOND, in that order. Either may be CODE_NONE. */
static void assert_lease_shows(enum finding_code first, enum finding_code second)
{
    const struct lease lease = send_lease();

    assert_int_equal(lease.body.n_findings, (first != CODE_NONE) + (second != CODE_NONE));
    for (size_t i = 0; i < lease.body.n_findings; i++) {
        assert_string_equal(lease.body.findings[i].code,
                            finding_type_of(i == 0 ? first : second)->name);
    }
}

#define OWNED(owner, code)                                                                         \
    {                                                                                              \
        OWNER_##owner, CODE_##code                                                                 \
    }

static void two_owners_of_a_topic_keep_their_findings(void **state)
{
    static const struct {
        struct owned first;
        struct owned second;
        bool shows_both;
    } rows[] = {
        {OWNED(FAILURE_REPORTS, SELF_TEST_FAILS_ELSEWHERE), OWNED(SELF_TEST, SELF_TEST_FAILS),
         false},
        {OWNED(FAILURE_REPORTS, SELF_TEST_FAILS_ELSEWHERE),
         OWNED(ROUTER_TEST, ROUTER_MISSES_ADDRESS), false},
        {OWNED(SELF_TEST, SELF_TEST_FAILS), OWNED(ROUTER_TEST, ROUTER_MISSES_ADDRESS), false},
        {OWNED(FLOATS, SERVICE_FAILS_CHECK), OWNED(REACH, BACKEND_LACKS_WAY_BACK), false},
        {OWNED(CONNTRACK_PRESSURE, CONNTRACK_FULL), OWNED(HOST_PATH, FORWARDING_OFF), true},
        {OWNED(CONNTRACK_PRESSURE, CONNTRACK_FULL), OWNED(FILTER_CHECK, RP_FILTER_DROPS_SOME),
         true},
        {OWNED(FILTER_CHECK, RP_FILTER_DROPS_SOME), OWNED(BOOT_CHECK, DOCKER_FILTER_OFF), true},
        {OWNED(ECHO, ECHO_UNANSWERED), OWNED(BONDS, BOND_LINK_DOWN), true},
        {OWNED(BRIDGES, BR_NETFILTER_DROPS), OWNED(RELOADS, RELOAD_RESETS_CONNECTIONS), true},
        {OWNED(CONN_SYNC, DSR_TABLE_FULL), OWNED(BARRIERS, DSR_FLUSH_WITH_MARKS), true},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct owned both[] = {rows[i].first, rows[i].second};

        /* The findings come and go in each order. */
        for (size_t order = 0; order < 4; order++) {
            const size_t early = order % 2;
            const size_t ended = order / 2;

            set(both[early]);
            assert_lease_shows(both[early].code, CODE_NONE);
            set(both[!early]);
            assert_int_equal(findings_have_news(host), rows[i].shows_both || early == 1);
            assert_lease_shows(both[0].code, rows[i].shows_both ? both[1].code : CODE_NONE);
            set((struct owned){both[ended].owner, CODE_NONE});
            assert_int_equal(findings_have_news(host), rows[i].shows_both || ended == 0);
            assert_lease_shows(both[!ended].code, CODE_NONE);
            set((struct owned){both[!ended].owner, CODE_NONE});
            assert_lease_shows(CODE_NONE, CODE_NONE);
        }
    }
}

static void an_error_explains_the_failures_that_follow_from_it(void **state)
{
    static const struct {
        struct owned finding;
        bool explains_replies;
        bool explains_transfers;
    } rows[] = {
        {OWNED(HOST_PATH, FORWARDING_OFF), true, true},
        {OWNED(OPEN_PORTS, PORT_BACKENDS_OFFLINE), true, true},
        {OWNED(OPEN_PORTS, PORT_ON_BACKUPS), false, false},
        {OWNED(CONNTRACK_PRESSURE, CONNTRACK_FULL), true, true},
        {OWNED(FILTER_CHECK, RP_FILTER_DROPS_SOME), true, true},
        {OWNED(BONDS, BOND_LINK_DOWN), false, false},
        {OWNED(CLIENT_REPLIES, HANDSHAKES_ENDED), false, true},
        {OWNED(CLIENT_REPLIES, FEW_CLIENTS_FAIL), false, false},
        {OWNED(CLIENT_REPLIES, BACKEND_ANSWERS_ENDED), false, true},
        {OWNED(CLIENT_TRANSFERS, REQUESTS_UNANSWERED), false, false},
        {OWNED(FAILURE_REPORTS, SELF_TEST_FAILS_ELSEWHERE), false, false},
        {OWNED(SELF_TEST, SELF_TEST_FAILS), false, false},
        {OWNED(ROUTER_TEST, ROUTER_MISSES_ADDRESS), false, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const enum finding_owner owner = rows[i].finding.owner;

        set(rows[i].finding);
        assert_int_equal(findings_explain(of[0], OWNER_CLIENT_REPLIES), rows[i].explains_replies);
        assert_int_equal(findings_explain(of[0], OWNER_CLIENT_TRANSFERS),
                         rows[i].explains_transfers);
        assert_int_equal(findings_explain(of[1], OWNER_CLIENT_TRANSFERS),
                         rows[i].explains_transfers && place_of(owner) == host);
        findings_clear(place_of(owner), owner);
    }
}

/* The owners assert that a code has their topic. */
static void a_lease_takes_each_code(void **state)
{
    static const enum finding_owner owners[FINDING_TOPICS] = {
        [FINDING_LINK] = OWNER_LINK_REPORT,         [FINDING_ROUTER] = OWNER_GATEWAY_REACH,
        [FINDING_CONFLICT] = OWNER_CONFLICT_CHECK,  [FINDING_PASSAGE] = OWNER_HOST_PATH,
        [FINDING_REPLIES] = OWNER_CLIENT_REPLIES,   [FINDING_TRANSFERS] = OWNER_CLIENT_TRANSFERS,
        [FINDING_BACKENDS] = OWNER_REACH,           [FINDING_PORT] = OWNER_OPEN_PORTS,
        [FINDING_TRANSLATION] = OWNER_NEAR_TARGETS, [FINDING_SOURCE_POOL] = OWNER_SOURCE_POOLS,
        [FINDING_RECORD] = OWNER_RECORD_WARNINGS,   [FINDING_OFFER] = OWNER_ADVERTISEMENT,
        [FINDING_CONNECTIONS] = OWNER_TENANTS,      [FINDING_CAPACITY] = OWNER_SOURCE_PORTS,
        [FINDING_TRANSIT] = OWNER_TRANSIT_CHECK,    [FINDING_SELF_TEST] = OWNER_SELF_TEST,
        [FINDING_NOTIFY] = OWNER_NOTIFIER,          [FINDING_METRICS] = OWNER_METRICS,
        [FINDING_DIVERSION] = OWNER_DIVERSION,      [FINDING_MOVE] = OWNER_MOVE,
    };

    (void)state;
    for (enum finding_code code = CODE_NONE + 1; code < N_CODES; code++) {
        const struct finding_type *type = finding_type_of(code);

        if (type->topic < FINDING_TOPICS && type->severity != SEVERITY_UNKNOWN) {
            const enum finding_owner owner = owners[type->topic];
            struct lease lease;

            findings_set(place_of(owner), owner, code, NULL);
            lease = send_lease();
            assert_string_equal(lease.body.findings[0].code, type->name);
            assert_string_equal(lease.body.findings[0].cause, type->cause);
            assert_string_equal(lease.body.findings[0].remedy, type->remedy);
            findings_clear(place_of(owner), owner);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_a_change_is_news, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_full_lease_has_the_own_addresses, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_full_lease_counts_each_other_address_once, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_lost_gateway_of_many_addresses_concerns_only_their_routes,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_suspected_node_ranks_below_only_a_fit_one, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(warnings_displace_no_failed_self_test, set_up, tear_down),
        cmocka_unit_test_setup_teardown(failing_real_clients_are_told_on_the_link, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_long_text_is_cut_between_characters, set_up, tear_down),
        cmocka_unit_test_setup_teardown(two_owners_of_a_topic_keep_their_findings, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(an_error_explains_the_failures_that_follow_from_it, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_lease_takes_each_code, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
