/* Which refusals and findings let `lbctl status --ready` fail. */
#include "ctl/commands/status/status_ready.h"
#include "ctl/commands/traffic/traffic_read.h"
#include "test/lib/cmocka_all.h"

#include <stdbool.h>

#define A "192.0.2.80"
#define B "198.51.100.80"

/* CODE may be NULL. */
static json_t *refusal(const char *code, const char *reason, bool by_check)
{
    return json_pack("{ss ss* ss sb}", "address", A, "code", code, "reason", reason, "by_check",
                     by_check);
}

static json_t *finding(const char *address, const char *code, const char *topic, const char *cause)
{
    return json_pack("{ss ss ss ss ss}", "address", address, "code", code, "topic", topic,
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
    struct status_reading reading = {0};
    int rv;

    assert_non_null(status);
    assert_int_equal(status_reading_take(&reading, status, &error), LBSTATE_OK);
    rv = status_ready_check(&reading.body, "n1", &error);
    status_reading_close(&reading);
    return rv == LBSTATE_OK;
}

static void a_node_may_lack_some_networks(void **state)
{
    const char *missing = "These words are new";
    const char *code = "backend_without_route";

    (void)state;
    assert_true(
        is_ready(2, refusal("no_network", missing, false), finding(A, code, "backends", "")));
    assert_false(
        is_ready(2, refusal("no_network", missing, false), finding(B, code, "backends", "")));
    assert_false(is_ready(1, refusal("no_network", missing, false), NULL));
    assert_false(
        is_ready(2, refusal("route", "There is no interface with a carrier", false), NULL));
}

static void failed_checks_do_not_count(void **state)
{
    (void)state;
    assert_true(
        is_ready(1, refusal("check", "", true), finding(A, "service_fails_check", "backends", "")));
    assert_true(is_ready(1, NULL, finding(A, "backends_fail_checks", "backends", "")));
    assert_false(
        is_ready(1, refusal("check", "", true), finding(A, "forwarding_off", "passage", "")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_may_lack_some_networks),
        cmocka_unit_test(failed_checks_do_not_count),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
