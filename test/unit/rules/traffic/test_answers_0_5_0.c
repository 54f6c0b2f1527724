/* Codes win over sentences. The sentences are today's macros, so a test fails if one of them changes to words
 * that released programs don't know. */
#include "base/traffic_rpc.h"
#include "rules/traffic/answers_0_5_0.h"
#include "rules/traffic/refusal.h"
#include "test/lib/cmocka_all.h"

/* Takes OBJECT. */
static void check(const char *(*get)(const json_t *), json_t *object, const char *expected)
{
    assert_non_null(object);
    assert_string_equal(get(object), expected);
    json_decref(object);
}

/* CODE may be NULL, here and below. */
static void check_refusal(const char *code, const char *reason, const char *expected)
{
    check(answers_0_5_0_refusal_code, json_pack("{ss* ss}", "code", code, "reason", reason),
          expected);
}

static void check_rpc(const char *code, const char *cause, const char *remedy, const char *expected)
{
    check(answers_0_5_0_rpc_code,
          json_pack("{ss* ss ss}", "code", code, "unanswered", cause, "remedy", remedy), expected);
}

static void check_step(const char *code, const char *name, const char *subject,
                       const char *expected)
{
    check(answers_0_5_0_step_code,
          json_pack("{ss* ss ss}", "code", code, "step", name, "subject", subject), expected);
}

static void refusals_get_codes(void **state)
{
    (void)state;
    check_refusal(NULL, REFUSAL_NO_PARENT "eth1", "no_network");
    check_refusal(NULL, REFUSAL_NO_SUBNET "192.0.2.64/28", "no_network");
    check_refusal(NULL, "The interface eth1 has no carrier", "");
    check_refusal("no_network", "Other words", "no_network");
    check_refusal("route", REFUSAL_NO_PARENT "with a carrier", "route");
}

static void unanswered_rpcs_get_codes(void **state)
{
    (void)state;
    check_rpc(NULL, RPC_NO_DAEMON, "", "no_daemon");
    check_rpc(NULL, RPC_NO_RULES, RPC_BUSY_REMEDY, "no_rules");
    check_rpc(NULL, "Its lbtrafficd runs too many checks", RPC_BUSY_REMEDY, "busy");
    check_rpc(NULL, "Its lbtrafficd didn't answer in time", "See its log", "other");
    check_rpc("no_daemon", "Other words", RPC_BUSY_REMEDY, "no_daemon");
    check_rpc("later", RPC_NO_DAEMON, "", "later");
    check(answers_0_5_0_rpc_code, json_pack("{s[]}", "steps"), "");
    assert_string_equal(answers_0_5_0_rpc_code(NULL), "");
}

static void steps_get_codes_and_ports(void **state)
{
    (void)state;
    check_step(NULL, "link", RPC_SESSION_SUBJECT, "no_session");
    check_step(NULL, "link", "", "other");
    check_step(NULL, "connection", "tcp/80", "tried_port");
    check_step(NULL, "connection", "", "other");
    check_step(NULL, "port", "tcp/80", "other");
    check_step("no_session", "link", "BGP", "no_session");
    check_step("other", "link", RPC_SESSION_SUBJECT, "other");
    check(answers_0_5_0_step_port, json_pack("{ss}", "subject", "tcp/80"), "tcp/80");
    check(answers_0_5_0_step_port, json_pack("{ss}", "subject", "192.0.2.80 udp/53"), "udp/53");
    check(answers_0_5_0_step_port, json_pack("{ss ss}", "subject", "the web", "port", "tcp/80"),
          "tcp/80");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(refusals_get_codes),
        cmocka_unit_test(unanswered_rpcs_get_codes),
        cmocka_unit_test(steps_get_codes_and_ports),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
