/* The findings of a node, as the leader reads them from a lease. */
#include "test/lib/cmocka_all.h"

#include "base/log.h"
#include "rules/traffic/assignment.h"
#include "rules/traffic/traffic_body.h"
#include "traffic/core/findings.h"

#include <string.h>

#define N_ADDRESSES 300

static struct findings findings;
static struct address_findings addresses[N_ADDRESSES];
static struct arena arena;

static int set_up(void **state)
{
    (void)state;
    log_configure(LOG_LEVEL_ERROR, LOG_TARGET_STDERR, LOG_FORMAT_TEXT);
    findings_init(&findings);
    for (size_t i = 0; i < N_ADDRESSES; i++) {
        addresses[i] =
            (struct address_findings){.address = {4, {10, 0, (uint8_t)(i >> 8), (uint8_t)i}}};
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (size_t i = 0; i < N_ADDRESSES; i++) {
        findings_forget(&findings, &addresses[i]);
    }
    findings_forget(&findings, &findings.all);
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
    findings_write(&findings, &w);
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
    findings_set(&findings, &addresses[1], CODE_FORWARDING_OFF, FIELDS(.interface = "eth0"));
    assert_true(findings.has_news);
    lease = send_lease();
    assert_int_equal(lease.body.n_findings, 1);
    assert_string_equal(lease.body.findings[0].code, "forwarding_off");
    assert_string_equal(lease.body.findings[0].remedy,
                        "Run \"sysctl -w net/ipv4/conf/eth0/forwarding=1\"");
    assert_true(lease_is_unfit(&lease, &addresses[1].address));
    assert_false(lease_is_unfit(&lease, &addresses[2].address));

    findings_set(&findings, &addresses[1], CODE_FORWARDING_OFF, FIELDS(.interface = "eth0"));
    findings_clear(&findings, &addresses[1], FINDING_LINK);
    assert_false(findings.has_news);
    finding_describe(CODE_FORWARDING_OFF, FIELDS(.interface = "eth0"), &text);
    text.severity = FINDING_WARNING;
    findings_put(&findings, &addresses[1], &text);
    assert_true(findings.has_news);
    lease = send_lease();
    assert_false(lease_is_unfit(&lease, &addresses[1].address));

    findings_set(&findings, &findings.all, CODE_CONNTRACK_FULL, NULL);
    lease = send_lease();
    assert_int_equal(lease.body.n_findings, 2);
    assert_true(lease_is_unfit(&lease, &addresses[2].address));
}

static void a_full_lease_has_the_own_addresses(void **state)
{
    struct address_findings *last = &addresses[N_ADDRESSES - 1];
    struct lease lease;

    (void)state;
    for (size_t i = 0; i < N_ADDRESSES; i++) {
        findings_set(&findings, &addresses[i], CODE_CHECKS_FAILED_AS_HOLDER, NULL);
    }
    lease = send_lease();
    assert_int_equal(lease.body.n_findings, FINDINGS_SENT_MAX);
    assert_true(lease.body.omits_unfit);
    assert_false(lease_is_unfit(&lease, &last->address));

    findings_assign(&findings, last, true);
    assert_true(findings.has_news);
    lease = send_lease();
    assert_true(lease_is_unfit(&lease, &last->address));
}

static void a_full_lease_counts_each_other_address_once(void **state)
{
    struct lease lease;

    (void)state;
    for (size_t i = 0; i < N_ADDRESSES; i++) {
        findings_assign(&findings, &addresses[i], true);
        findings_set(&findings, &addresses[i], CODE_PORT_BACKENDS_INACTIVE,
                     FIELDS(.protocol = "tcp", .port_number = 80));
        if (i < 290) {
            findings_set(&findings, &addresses[i], CODE_FORWARDING_OFF,
                         FIELDS(.interface = i >= 285 ? "eth2"
                                             : i % 2  ? "eth1"
                                                      : "eth0"));
        }
    }
    addresses[256].is_yielded = true;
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

static void a_lost_gateway_of_many_addresses_concerns_only_their_routes(void **state)
{
    const struct ip *omitted = &addresses[N_ADDRESSES - 2].address;
    struct address_findings *blocked = &addresses[N_ADDRESSES - 1];
    struct lease lease;

    (void)state;
    for (size_t i = 0; i < N_ADDRESSES; i++) {
        addresses[i].route = (struct ip_subnet){{4, {10}}, 16};
        findings_set(&findings, &addresses[i], CODE_GATEWAY_ROUTE_MISSING,
                     FIELDS(.interface = "eth0", .family = 4));
    }
    findings_set(&findings, blocked, CODE_FORWARDING_OFF, FIELDS(.interface = "eth0"));
    lease = send_lease();
    assert_true(takes(lease, &(struct ip){6, {0x20, 1}}, LEASE_FIT_ON_LINK));
    assert_true(takes(lease, &(struct ip){4, {10, 1, 0, 1}}, LEASE_FIT_ON_LINK));
    assert_false(takes(lease, omitted, LEASE_FIT_ON_LINK));
    assert_true(takes(lease, omitted, LEASE_UNFIT));
    assert_false(takes(lease, &blocked->address, LEASE_UNFIT));
    assert_int_equal(lease.body.n_omitted_gateway_routes, 1);
}

static void warnings_displace_no_failed_self_test(void **state)
{
    struct lease lease;

    (void)state;
    for (size_t i = 1; i < N_ADDRESSES; i++) {
        findings_assign(&findings, &addresses[i], true);
        findings_set(&findings, &addresses[i], CODE_OFFER_IN_OWN_SUBNET, NULL);
    }
    findings_set(&findings, &addresses[0], CODE_SELF_TEST_FAILS_ELSEWHERE, NULL);
    lease = send_lease();
    assert_int_equal(lease.body.n_findings, FINDINGS_SENT_MAX);
    assert_string_equal(lease.body.findings[0].code, "self_test_fails_elsewhere");
}

static void failing_real_clients_are_told_on_the_link(void **state)
{
    const struct finding_fields fields = {
        .port = "UDP port 53", .client = &addresses[1].address, .interface = "eth0"};

    (void)state;
    findings_assign(&findings, &addresses[0], true);
    findings_set(&findings, &addresses[0], CODE_SELF_TEST_FAILS_ELSEWHERE, NULL);
    findings_set(&findings, &addresses[0], CODE_FEW_CLIENTS_FAIL, &fields);
    assert_false(findings_fail_clients(&findings));
    findings_set(&findings, &addresses[0], CODE_UDP_ANSWERS_ENDED, &fields);
    assert_true(findings_fail_clients(&findings));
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
    findings_set(&findings, &addresses[0], CODE_BACKEND_IS_NO_HOST,
                 FIELDS(.backend = &backend, .reason = text));
    assert_int_equal(strlen(send_lease().body.findings[0].cause), FINDING_TEXT_MAX - 1);
    findings_set(&findings, &addresses[0], CODE_BACKEND_IS_NO_HOST,
                 FIELDS(.backend = &backend, .reason = text));
    assert_false(findings.has_news);
}

static void a_lease_takes_each_code(void **state)
{
    (void)state;
    for (enum finding_code code = CODE_NONE + 1; code < N_CODES; code++) {
        const struct finding_type *type = finding_type_of(code);

        if (type->topic < FINDING_TOPICS && type->severity != SEVERITY_UNKNOWN) {
            struct lease lease;

            findings_set(&findings, &addresses[0], code, NULL);
            lease = send_lease();
            assert_string_equal(lease.body.findings[0].code, type->name);
            assert_string_equal(lease.body.findings[0].cause, type->cause);
            assert_string_equal(lease.body.findings[0].remedy, type->remedy);
            findings_forget(&findings, &addresses[0]);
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
        cmocka_unit_test_setup_teardown(warnings_displace_no_failed_self_test, set_up, tear_down),
        cmocka_unit_test_setup_teardown(failing_real_clients_are_told_on_the_link, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_long_text_is_cut_between_characters, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_lease_takes_each_code, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
