/* The warning of a bond's dead link. The interfaces are made up, because few kernels of tests have bonds. */
#include "test/lib/cmocka_all.h"
#include "traffic/control/failover/bonds.h"

enum { ETH0 = 1, ETH1, BOND, VLAN, BRIDGE, BRIDGE_VLAN, GUEST, OTHER, END };

static struct interface known[END] = {
    [ETH0] = {.name = "eth0", .master = BOND},
    [ETH1] = {.name = "eth1", .master = BOND},
    [BOND] = {.name = "bond0", .is_bond = true},
    [VLAN] = {.name = "bond0.10", .vlan_base = BOND, .master = BRIDGE},
    [BRIDGE] = {.name = "br0", .is_bridge = true},
    [BRIDGE_VLAN] = {.name = "br0.20", .vlan_base = BRIDGE},
    [GUEST] = {.name = "tap0", .master = BRIDGE},
    [OTHER] = {.name = "eth2"},
};
static struct findings *findings;
static struct arena arena;

const struct interfaces *link_get_interfaces(const struct link *link)
{
    (void)link;
    return NULL;
}

const struct interface *interfaces_get(const struct interfaces *interfaces, int index)
{
    (void)interfaces;
    return index >= ETH0 && index < END ? &known[index] : NULL;
}

const struct interface *interfaces_next(const struct interfaces *interfaces,
                                        const struct interface *previous)
{
    return interfaces_get(interfaces, previous == NULL ? ETH0 : previous->index + 1);
}

/* Returns the cause of the warning for a network on PARENT, or "". */
static const char *check(int parent)
{
    struct entrances parents = {0};
    struct buffer body = {0};
    struct json_writer w;
    struct lease lease;
    struct error error;

    entrances_add(&parents, &known[parent]);
    bonds_check(findings, NULL, &parents);
    json_writer_init(&w, &body, false);
    json_write_object_begin(&w);
    json_write_member(&w, "phase", "serving");
    findings_write(findings, &w);
    json_write_object_end(&w);
    assert_int_equal(traffic_body_lease(body.data, body.size, &arena, &lease, &error), ERROR_NONE);
    buffer_close(&body);
    if (lease.body.n_findings == 0) {
        return "";
    }
    assert_int_equal(lease.body.findings[0].severity, FINDING_WARNING);
    return lease.body.findings[0].cause;
}

static void a_dead_link_below_a_network_is_named(void **state)
{
    (void)state;
    findings = findings_new(NULL, NULL);
    for (int i = ETH0; i < END; i++) {
        known[i].index = i;
        known[i].is_up = true;
        known[i].has_carrier = i != GUEST;
    }
    for (int parent = BOND; parent <= BRIDGE_VLAN; parent++) {
        known[ETH1].has_carrier = false;
        assert_string_equal(check(parent), "The link eth1 of the bond bond0 has no carrier");
        known[ETH1].has_carrier = true;
        assert_string_equal(check(parent), "");
    }
    known[ETH0].is_up = known[ETH0].has_carrier = false;
    assert_string_equal(check(BOND), "The link eth0 of the bond bond0 is down");
    assert_string_equal(check(OTHER), "");
    findings_free(findings);
    arena_close(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_dead_link_below_a_network_is_named)};

    return cmocka_run_group_tests_name("bonds", tests, NULL, NULL);
}
