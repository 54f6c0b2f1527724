/* Which refusals and findings let `lbctl status --ready` fail. */
#include "ctl/commands/status/status_ready.h"
#include "rules/traffic/missing_network.h"
#include "test/lib/cmocka_all.h"

#include <stdbool.h>

#define A "192.0.2.80"
#define B "198.51.100.80"

static json_t *refusal(const char *reason, bool by_check)
{
    return json_pack("{ss ss sb}", "address", A, "reason", reason, "by_check", by_check);
}

/* CODE may be NULL. */
static json_t *finding(const char *address, const char *code, const char *topic, const char *cause)
{
    return json_pack("{ss ss* ss ss ss}", "address", address, "code", code, "topic", topic,
                     "severity", "unfit", "cause", cause);
}

/* Takes REFUSED and FOUND. Either may be NULL. */
static bool is_ready(int n_addresses, json_t *refused, json_t *found)
{
    json_t *lease = json_pack("{sb ss s[o*] s[o*]}", "fresh", true, "phase", "serving", "refused",
                              refused, "findings", found);
    json_t *status = json_pack("{si s[{ss so}]}", "served_addresses", n_addresses, "members",
                               "name", "n1", "lease", lease);
    struct lbstate_error error;
    int rv;

    assert_non_null(status);
    rv = status_ready_check(status, "n1", &error);
    json_decref(status);
    return rv == LBSTATE_OK;
}

static void a_node_may_lack_some_networks(void **state)
{
    const char *missing = MISSING_NETWORK_PARENT "eth1";
    const char *code = "backend_without_route";

    (void)state;
    assert_true(is_ready(2, refusal(missing, false), finding(A, code, "backends", "")));
    assert_false(is_ready(2, refusal(missing, false), finding(B, code, "backends", "")));
    assert_false(is_ready(1, refusal(missing, false), NULL));
    assert_false(is_ready(2, refusal("The interface eth1 has no carrier", false), NULL));
}

static void failed_checks_do_not_count(void **state)
{
    (void)state;
    assert_true(is_ready(1, refusal("", true), finding(A, "service_fails_check", "backends", "")));
    assert_true(is_ready(1, NULL, finding(A, "backends_fail_checks", "backends", "")));
    assert_false(is_ready(1, refusal("", true), finding(A, "forwarding_off", "passage", "")));
}

static void a_leader_of_the_previous_release_has_no_codes(void **state)
{
    (void)state;
    assert_true(is_ready(1, NULL, finding(A, NULL, "backends", "It fails the health check")));
    assert_true(is_ready(1, NULL, finding(A, NULL, "backends", "It has another role")));
    assert_false(is_ready(1, NULL, finding(A, NULL, "backends", "The node has no route")));
    assert_false(is_ready(1, NULL, finding(A, NULL, "passage", "The firewall drops")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_may_lack_some_networks),
        cmocka_unit_test(failed_checks_do_not_count),
        cmocka_unit_test(a_leader_of_the_previous_release_has_no_codes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
