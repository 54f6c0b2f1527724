/* The elements of direct return, and the interfaces that get its hook. */
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/plan_fixture.h"
#include "traffic/dataplane/direct/direct.h"
#include "traffic/dataplane/direct/entrances.h"
#include "traffic/dataplane/nat/nat.h"
#include "traffic/dataplane/ruleset/service_elements.h"

#include <netinet/in.h>
#include <string.h>

#define N_TARGETS 4

static struct target targets[N_TARGETS];
static struct target_place places[N_TARGETS];
static struct service_port port;
static struct service service;
static struct elements elements;

static struct ip parse(const char *text)
{
    struct ip address;

    assert_true(ip_parse(text, &address));
    return address;
}

static int make_service(void **state)
{
    (void)state;
    for (uint8_t i = 0; i < N_TARGETS; i++) {
        targets[i] = (struct target){.address = {4, {10, 0, 0, i}}, .weight = 1, .backend = i};
        places[i] = (struct target_place){.interface = 2};
    }
    port = (struct service_port){.protocol = IPPROTO_TCP,
                                 .first = 80,
                                 .last = 80,
                                 .targets = targets,
                                 .n_targets = N_TARGETS};
    service = (struct service){
        .address = parse("192.0.2.80"), .is_direct = true, .ports = &port, .n_ports = 1};
    return 0;
}

static int free_elements(void **state)
{
    (void)state;
    elements_close(&elements);
    return 0;
}

static size_t count_in(const struct elements *all, enum set_id set)
{
    size_t n = 0;

    for (size_t i = 0; i < elements_count(all); i++) {
        n += elements_at(all, i)->set == set;
    }
    return n;
}

static size_t count(enum set_id set)
{
    service_elements(PLAN_OF(&service, .places = places), true, &elements);
    return count_in(&elements, set);
}

/* Nodes of different versions exchange these numbers. */
static void ids_and_keys_never_change(void **state)
{
    const struct ip ipv4 = parse("192.0.2.4");
    const struct ip ipv6 = parse("2001:db8::101");
    uint32_t key = direct_key_address(&ipv4);

    (void)state;
    assert_int_equal(direct_target_id(&ipv4), 0xd6685580U);
    assert_int_equal(direct_target_id(&ipv6), 0xbd116b80U);
    assert_memory_equal(&key, ipv4.bytes, sizeof key);
    if (htonl(1) != 1) { /* What a little-endian kernel has computed. */
        assert_int_equal(direct_key_address(&ipv6), 3916723182U);
    }
}

static void only_an_unusable_target_needs_a_spare_table(void **state)
{
    (void)state;
    assert_int_equal(count(SET_DIRECT_SLOTS), 4);
    assert_int_equal(count(SET_DIRECT_SPARES), 0);
    targets[1].state = TARGET_DRAIN;
    assert_int_equal(count(SET_DIRECT_SLOTS), 3 + 3);
    assert_int_equal(count(SET_DIRECT_SPARES), 1);
    targets[0].state = targets[2].state = targets[3].state = TARGET_OFF;
    assert_int_equal(count(SET_DIRECT_SLOTS), 0);
    assert_int_equal(count(SET_DIRECT_PORTS), 1);
    assert_int_equal(count(SET_DIRECT_HOSTS), N_TARGETS);
}

/* The kernel would refuse a second value for a key. */
static void targets_with_one_id_have_one_host(void **state)
{
    struct ip *other = &targets[1].address;
    uint32_t id;

    (void)state;
    targets[0].address = parse("10.128.0.0");
    id = direct_target_id(&targets[0].address);
    *other = parse("11.0.0.0");
    while (id - direct_target_id(other) >= 1U << 28) {
        assert_true(++other->bytes[0] != 0);
    }
    id = (id - direct_target_id(other)) >> 4;
    memcpy(other->bytes + 1, (uint8_t[]){(uint8_t)(id >> 16), (uint8_t)(id >> 8), (uint8_t)id}, 3);
    assert_int_equal(direct_target_id(other), direct_target_id(&targets[0].address));
    assert_int_equal(count(SET_DIRECT_HOSTS), N_TARGETS - 1);
}

static void only_removed_targets_become_former(void **state)
{
    struct elements old = {0};
    struct elements deleted = {0};
    struct elements former = {0};

    (void)state;
    places[3].is_own = true;
    service_elements(PLAN_OF(&service, .places = places), true, &old);
    places[0].interface = 0;
    places[1].interface = 3;
    port.n_targets = 2;
    assert_int_equal(count(SET_DIRECT_AWAY), 1);
    elements_subtract(&old, &elements, &deleted);
    direct_add_former(&deleted, 0, &elements, &former);
    assert_int_equal(count_in(&former, SET_FORMER_HOSTS), 1);
    assert_int_equal(count_in(&former, SET_FORMER_DEVICES), 1);
    assert_int_equal(count_in(&former, SET_FORMER_OWN), 1);
    elements_close(&old);
    elements_close(&deleted);
    elements_close(&former);
}

static void entrances_are_limited(void **state)
{
    struct entrances entrances = {0};

    (void)state;
    entrances_add(&entrances, &(struct interface){.index = 1000, .name = "a\"b"});
    assert_int_equal(entrances.n, 0);
    for (int i = 2 * ENTRANCES_MAX + 9; i > 1; i--) {
        entrances_add(&entrances, &(struct interface){.index = i / 2, .name = "eth"});
    }
    assert_int_equal(entrances.n, ENTRANCES_MAX);
    assert_int_equal(entrances.all[0].index, 5);
    assert_int_equal(entrances.all[ENTRANCES_MAX - 1].index, ENTRANCES_MAX + 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ids_and_keys_never_change),
        cmocka_unit_test_setup(only_an_unusable_target_needs_a_spare_table, make_service),
        cmocka_unit_test_setup(targets_with_one_id_have_one_host, make_service),
        cmocka_unit_test_setup(only_removed_targets_become_former, make_service),
        cmocka_unit_test(entrances_are_limited),
    };

    return cmocka_run_group_tests_name("direct", tests, NULL, free_elements);
}
