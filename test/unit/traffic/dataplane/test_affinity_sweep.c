/* The ids of the affinity table, and what a sweep does with its entries. */
#include "test/unit/traffic/plan_fixture.h"
#include "traffic/model/balance/affinity_groups.h"
#include "traffic/dataplane/affinity/affinity_sweep.h"
#include "traffic/dataplane/direct/direct.h"

#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define TIMEOUT_MS 60000
#define TABLE_SIZE 160

/* TCP and UDP on port 80, with the same two targets. */
struct balancer {
    struct service service;
    struct service_port ports[2];
    struct target targets[2];
    bool is_busy[2];
};

static struct ip make_ip(size_t number)
{
    return (struct ip){.family = 4, .bytes = {10, 0, (uint8_t)(number >> 8), (uint8_t)number}};
}

static void init(struct balancer *lb, size_t number)
{
    *lb = (struct balancer){.service = {.address = make_ip(1000 + number),
                                        .affinity_timeout_s = TIMEOUT_MS / 1000,
                                        .ports = lb->ports,
                                        .n_ports = 2}};
    for (uint32_t i = 0; i < 2; i++) {
        lb->targets[i] = (struct target){.address = make_ip(2000 + i), .weight = 1, .backend = i};
        lb->ports[i] = (struct service_port){.protocol = i == 0 ? IPPROTO_TCP : IPPROTO_UDP,
                                             .first = 80,
                                             .last = 80,
                                             .targets = lb->targets,
                                             .n_targets = 2};
    }
}

/* UINT32_MAX: the port has no group. */
static uint32_t get_id(const struct service *service, size_t port, size_t target)
{
    const struct service *made = service_new(service);
    struct plan *plan = plan_make(&(struct plan_inputs){.service = made});
    struct affinity_groups groups;
    uint32_t id;

    affinity_groups_init(&groups, plan);
    id = groups.of_port[port] == NULL ? UINT32_MAX : groups.of_port[port][target].id;
    affinity_groups_close(&groups);
    plan_unref(plan);
    service_unref(made);
    return id;
}

static void add_address(struct affinity_sweep *sweep, struct balancer *lb)
{
    affinity_sweep_add_address(sweep, &lb->service.address, PLAN_OF(&lb->service), lb->is_busy);
}

/* It names the second target. */
static void add_entry(struct affinity_sweep *sweep, const struct balancer *lb, size_t client,
                      uint32_t left_ms)
{
    const struct ip ip = make_ip(client);
    const struct affinity_entry entry = {
        .family = 4,
        .key = {0, direct_key_address(&lb->service.address), direct_key_address(&ip)},
        .target = get_id(&lb->service, 0, 1),
        .left_ms = left_ms};

    buffer_append(&sweep->entries, &entry, sizeof entry);
}

static void add_flow(struct affinity_sweep *sweep, size_t client, uint8_t protocol, size_t target)
{
    affinity_sweep_add_flow(sweep, 0,
                            &(struct flow){.protocol = protocol,
                                           .client = make_ip(client),
                                           .port = 80,
                                           .is_translated = true,
                                           .target = make_ip(2000 + target),
                                           .target_port = 80,
                                           .is_open = true,
                                           .is_assured = true});
}

static void decide(struct affinity_sweep *sweep)
{
    struct error error = ERROR_INIT;

    assert_int_equal(affinity_sweep_decide(sweep, &error), ERROR_NONE);
}

/* EXPECTED has the first letter of each entry's action. Closes SWEEP. */
static void check_actions(struct affinity_sweep *sweep, const char *expected)
{
    char actions[TABLE_SIZE + 1] = "";
    const struct affinity_entry *entries;

    decide(sweep);
    entries = (const void *)sweep->entries.data;
    for (size_t i = 0; i < sweep->entries.size / sizeof *entries; i++) {
        actions[i] = "KDRA"[entries[i].action];
    }
    assert_string_equal(actions, expected);
    affinity_sweep_close(sweep);
}

static void ids_tell_targets_apart_and_outlast_other_targets(void **state)
{
    struct balancer lb;
    uint32_t id;

    (void)state;
    init(&lb, 0);
    lb.targets[1].address = lb.targets[0].address;
    assert_int_not_equal(get_id(&lb.service, 0, 0), get_id(&lb.service, 0, 1));
    lb.targets[1].port = 8081;
    id = get_id(&lb.service, 0, 1);
    assert_int_equal(get_id(&lb.service, 1, 1), id);
    lb.ports[0].targets++;
    lb.ports[0].n_targets--;
    assert_int_equal(get_id(&lb.service, 0, 0), id);
    assert_int_equal(get_id(&lb.service, 1, 1) >> AFFINITY_GROUP_SHIFT, 1);
}

static void single_ports_and_those_beyond_a_limit_have_no_group(void **state)
{
    struct target targets[AFFINITY_GROUPS_MAX + 1];
    struct service_port ports[AFFINITY_GROUPS_MAX + 1];
    const struct service many = {
        .affinity_timeout_s = 1, .ports = ports, .n_ports = AFFINITY_GROUPS_MAX + 1};
    struct balancer lb;

    (void)state;
    for (size_t i = 0; i < many.n_ports; i++) {
        targets[i] = (struct target){.address = make_ip(i)};
        ports[i] = (struct service_port){.targets = &targets[i], .n_targets = 1};
    }
    assert_int_not_equal(get_id(&many, AFFINITY_GROUPS_MAX - 1, 0), UINT32_MAX);
    assert_int_equal(get_id(&many, AFFINITY_GROUPS_MAX, 0), UINT32_MAX);

    init(&lb, 0);
    lb.ports[0].last = 79 + AFFINITY_TRANSLATIONS_MAX / 2;
    assert_int_not_equal(get_id(&lb.service, 1, 0), UINT32_MAX);
    lb.targets[0].port = lb.targets[1].port = 80;
    assert_int_not_equal(get_id(&lb.service, 0, 0), UINT32_MAX);
    assert_int_equal(get_id(&lb.service, 1, 0), UINT32_MAX);
    lb.ports[0].balance = BALANCE_SINGLE;
    assert_int_equal(get_id(&lb.service, 0, 0), UINT32_MAX);
}

static void open_flows_renew_and_add_entries(void **state)
{
    struct affinity_sweep sweep = {.table_size = TABLE_SIZE};
    struct balancer lb;

    (void)state;
    init(&lb, 0);
    add_address(&sweep, &lb);
    add_entry(&sweep, &lb, 1, TIMEOUT_MS / 2);
    add_flow(&sweep, 1, IPPROTO_TCP, 1);
    add_entry(&sweep, &lb, 2, TIMEOUT_MS / 2 - 1);
    add_flow(&sweep, 2, IPPROTO_UDP, 1);
    add_entry(&sweep, &lb, 3, 1);
    add_entry(&sweep, &lb, 3, 1);
    add_flow(&sweep, 3, IPPROTO_TCP, 0);
    add_entry(&sweep, &lb, 4, 2 * TIMEOUT_MS);
    add_flow(&sweep, 5, IPPROTO_TCP, 0);
    add_flow(&sweep, 5, IPPROTO_TCP, 1);
    check_actions(&sweep, "KRKRA");
}

static void only_tcp_keeps_a_client_at_a_drained_target_or_a_backup(void **state)
{
    (void)state;
    for (int is_backup = 0; is_backup < 2; is_backup++) {
        struct affinity_sweep sweep = {.table_size = TABLE_SIZE};
        struct balancer lb;

        init(&lb, 0);
        lb.targets[1].is_backup = is_backup;
        lb.targets[1].state = is_backup ? TARGET_ACTIVE : TARGET_DRAIN;
        add_address(&sweep, &lb);
        for (size_t client = 1; client <= 3; client++) {
            add_entry(&sweep, &lb, client, TIMEOUT_MS);
        }
        add_flow(&sweep, 1, IPPROTO_TCP, 1);
        add_flow(&sweep, 2, IPPROTO_UDP, 1);
        check_actions(&sweep, "KDD");
        assert_int_equal(lb.is_busy[1], !is_backup);
    }
}

static void a_released_address_loses_its_entries_unless_it_is_outdated(void **state)
{
    struct affinity_sweep sweep = {.table_size = TABLE_SIZE};
    struct balancer lbs[2];

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        init(&lbs[i], i);
        affinity_sweep_add_address(&sweep, &lbs[i].service.address, NULL, NULL);
        add_entry(&sweep, &lbs[i], 1, 1);
    }
    affinity_sweep_skip(&sweep, 1);
    check_actions(&sweep, "DK");
}

/* A tenant has N_EACH entries at each of two addresses, and another address has four. */
static void check_shares(uint32_t n_each, size_t n_full, size_t n_deleted)
{
    struct affinity_sweep sweep = {.table_size = TABLE_SIZE};
    const struct affinity_entry *entries;
    struct balancer lbs[3];

    for (size_t i = 0; i < 3; i++) {
        init(&lbs[i], i);
        lbs[i].service.tenant = i < 2;
        add_address(&sweep, &lbs[i]);
        for (uint32_t client = 0; client < (i < 2 ? n_each : 4); client++) {
            add_entry(&sweep, &lbs[i], client, client);
        }
    }
    decide(&sweep);
    assert_int_equal(sweep.full.size / sizeof(struct ip), n_full);
    entries = (const void *)sweep.entries.data;
    for (size_t i = 0; i < sweep.entries.size / sizeof *entries; i++) {
        assert_int_equal(entries[i].action == AFFINITY_DELETE,
                         entries[i].left_ms >= n_each - n_deleted / 2);
    }
    affinity_sweep_close(&sweep);
}

static void a_tenant_leaves_room_for_others(void **state)
{
    (void)state;
    check_shares(38, 0, 0);
    check_shares(39, 2, 0);
    check_shares(78, 2, 78);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ids_tell_targets_apart_and_outlast_other_targets),
        cmocka_unit_test(single_ports_and_those_beyond_a_limit_have_no_group),
        cmocka_unit_test(open_flows_renew_and_add_entries),
        cmocka_unit_test(only_tcp_keeps_a_client_at_a_drained_target_or_a_backup),
        cmocka_unit_test(a_released_address_loses_its_entries_unless_it_is_outdated),
        cmocka_unit_test(a_tenant_leaves_room_for_others),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
