/* The kernel accepts each variant of the rules, and the rules of a kernel that lacks modules serve
 * clients. */
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/forwarding_fixture.h"
#include "test/unit/traffic/plan_fixture.h"
#include "traffic/dataplane/ruleset/needed_rules.h"
#include "traffic/dataplane/ruleset/ruleset.h"

#include <nftables/libnftables.h>
#include <stdio.h>
#include <string.h>

/* What the kernel seems to lack. */
static bool lacks_log;
static bool lacks_labels;
static bool lacks_option_reset;

int __real_nft_run_cmd_from_buffer(struct nft_ctx *context, const char *text);
int __wrap_nft_run_cmd_from_buffer(struct nft_ctx *context, const char *text);

int __wrap_nft_run_cmd_from_buffer(struct nft_ctx *context, const char *text)
{
    const bool has_log = strstr(text, "limit rate") != NULL || strstr(text, "log ") != NULL;

    if ((lacks_log && has_log) || (lacks_labels && strstr(text, "ct label") != NULL) ||
        (lacks_option_reset && strstr(text, "reset tcp option") != NULL)) {
        return -1;
    }
    return __real_nft_run_cmd_from_buffer(context, text);
}

static int tear_down(void **state)
{
    lacks_log = lacks_labels = lacks_option_reset = false;
    return fixture_tear_down(state);
}

static void load(struct ruleset *ruleset, struct ruleset_extras extras, size_t number)
{
    struct error error = ERROR_INIT;

    if (ruleset_load(ruleset, NULL, extras, false, &error) != ERROR_NONE) {
        fail_msg("Variant %zu: %s", number, error.message);
    }
}

/* A rule fails to load if it names a set or a chain that only another flag brings. */
static void each_flag_loads_alone(void **state)
{
    static const struct ruleset_extras variants[] = {
        {.has_ipv6 = true},        {.has_udp = true},
        {.has_direct = true},      {.has_allow = true},
        {.has_hashing = true},     {.has_client_source = true},
        {.has_node_source = true}, {.has_second_try = true},
        {.has_served = true},      {.has_watch = true, .has_unwatched = true},
        {.has_unchecked = true},   {.has_own_targets = true},
        {.has_floating = true},    {.has_other_ports = true},
        {.has_bgp = true},         {.has_mute = true},
        {.has_barriers = true},    {.has_source_pools = true},
        {.has_affinity = true},    {.has_connection_events = true}};
    struct error error = ERROR_INIT;
    struct ruleset *ruleset = NULL;
    struct timeouts timeouts = {0};

    (void)state;
    assert_int_equal(ruleset_open(&ruleset, &error), ERROR_NONE);
    for (size_t i = 0; i < sizeof variants / sizeof *variants; i++) {
        load(ruleset, variants[i], i);
    }
    (void)timeouts_read_host(&timeouts);
    for (size_t i = 0; i < sizeof variants / sizeof *variants; i++) {
        struct ruleset_extras extras = variants[i];

        extras.has_port_reuse = true;
        extras.has_kept_ports = i % 2 == 0;
        extras.timeouts = &timeouts;
        load(ruleset, extras, i);
    }
    ruleset_close(ruleset);
}

static void switching_the_watch_causes_a_limited_number_of_rebuilds(void **state)
{
    struct service service = {.address = lan_address(LISTEN_ADDRESS)};
    const struct plan *watched = PLAN_OF(&service, .version = 1);
    const struct plan *unwatched = PLAN_OF(&service, .version = 2, .is_unwatched = true);
    struct needed_rules needed = {0};

    (void)state;
    assert_true(needed_rules_replace(&needed, NULL, watched));
    for (unsigned i = 0; i < 100; i++) {
        const bool rebuilds = i < 16;

        assert_int_equal(needed_rules_replace(&needed, watched, unwatched), rebuilds);
        assert_int_equal(needed.extras.has_watch, !rebuilds);
        assert_int_equal(needed_rules_replace(&needed, unwatched, watched), rebuilds);
        assert_true(needed.extras.has_watch);
    }
}

static void assert_listed(const char *set, const char *client)
{
    char command[128];

    snprintf(command, sizeof command, "nft list set inet lbstate %s | grep -qF %s", set, client);
    assert_true(lan_run(NODE, command));
}

/* All rules load, and a connection is served and sampled. */
static void check_reduced_kernel(void)
{
    struct target target = {.address = lan_address(SERVER_A), .port = SERVER_PORT, .weight = 1};
    struct service_port port = {
        .protocol = IPPROTO_TCP, .first = 80, .last = 80, .targets = &target, .n_targets = 1};
    struct service service = {.address = lan_address(LISTEN_ADDRESS), .ports = &port, .n_ports = 1};
    struct error error = ERROR_INIT;
    struct connection connection;

    for (int is_direct = 0; is_direct <= 1; is_direct++) {
        if (ruleset_check(is_direct, &error) != ERROR_NONE) {
            fail_msg("%s", error.message);
        }
    }
    fixture_restart();
    fixture_serve(PLAN_OF(&service, .version = 1));
    connection = lan_connect(CLIENTS, FIRST_CLIENT, 80);
    assert_int_equal(connection.error, 0);
    assert_int_equal(lan_send(connection.server, connection.client), 0);
    lan_close(connection);
    assert_listed("attempt_served_ip", "192.0.2.100");
    assert_listed("known_clients_ip", "192.0.2.100");
}

static void a_kernel_without_nflog_or_limit_serves(void **state)
{
    (void)state;
    lacks_log = true;
    check_reduced_kernel();
}

static void a_kernel_without_labels_serves(void **state)
{
    (void)state;
    lacks_labels = true;
    check_reduced_kernel();
}

static void a_kernel_without_both_serves(void **state)
{
    (void)state;
    lacks_log = lacks_labels = true;
    check_reduced_kernel();
}

/* Linux before 5.18. The flows keep their own timeouts. */
static void a_kernel_that_removes_no_option_serves(void **state)
{
    (void)state;
    lacks_option_reset = true;
    check_reduced_kernel();
    assert_true(lan_run(NODE, "nft list chain inet lbstate source_ip | grep -q timeouts_ip"));
    assert_false(lan_run(NODE, "nft list chain inet lbstate source_ip | grep -q ordered_ip"));
}

#define TEST(NAME)                                                                                 \
    cmocka_unit_test_prestate_setup_teardown(NAME, fixture_set_up, tear_down, &family)

int main(void)
{
    int family = 4;
    const struct CMUnitTest tests[] = {
        TEST(each_flag_loads_alone),
        cmocka_unit_test(switching_the_watch_causes_a_limited_number_of_rebuilds),
        TEST(a_kernel_without_nflog_or_limit_serves),
        TEST(a_kernel_without_labels_serves),
        TEST(a_kernel_without_both_serves),
        TEST(a_kernel_that_removes_no_option_serves),
    };

    if (!lan_start()) {
        return 77;
    }
    return cmocka_run_group_tests_name("ruleset", tests, NULL, NULL);
}
