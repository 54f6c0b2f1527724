/* Single ports that share a server, in one record and in tied ones. */
#include "test/lib/cmocka_all.h"
#include "traffic/model/balance/single_group.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#define N_TARGETS 3
#define N_PORTS   (SINGLE_GROUP_MAX + 1)

/* The services have no ports: the module gets those from the members. */
static struct service services[N_PORTS];
static struct service_check checks[N_TARGETS];
static struct check_settings settings[N_PORTS];
static struct {
    struct service_port port;
    struct target targets[N_TARGETS];
    uint8_t conditions[N_TARGETS];
    struct single_port single;
    char *backends[N_TARGETS];
    char letters[N_TARGETS][2];
    char *names;
} ports[N_PORTS];
static struct single_member members[N_PORTS];
static size_t n_members;
static uint64_t now_us;
static const struct target *unprobed; /* Its probe is pending. */
static const struct target *silent;   /* Its probe has failed, even if it is still online. */

static enum single_probe get_probe(const void *data, const struct target *target)
{
    if (target == unprobed) {
        return SINGLE_PROBE_PENDING;
    }
    if (target == silent || target_is_offline(data, target)) {
        return SINGLE_PROBE_FAILED;
    }
    return SINGLE_PROBE_PASSED;
}

static int tear_down(void **state)
{
    (void)state;
    while (n_members > 0) {
        free(ports[--n_members].names);
    }
    memset(ports, 0, sizeof ports);
    memset(settings, 0, sizeof settings);
    unprobed = silent = NULL;
    return 0;
}

/* Adds a port with the number LISTEN to RECORD. Each letter of NAMES is a backend, and each record has
 * other addresses for them. */
static void add(uint8_t record, uint16_t listen, const char *names)
{
    const size_t n = n_members++;

    services[record] = (struct service){
        .address = {4, {192, 0, 2, record}}, .checks = checks, .settings = &settings[record]};
    for (uint8_t i = 0; i < N_TARGETS; i++) {
        ports[n].targets[i] =
            (struct target){.address = {4, {10, 0, record, i}}, .backend = i, .check = i};
        ports[n].letters[i][0] = names[i];
        ports[n].backends[i] = ports[n].letters[i];
    }
    ports[n].port = (struct service_port){.protocol = IPPROTO_TCP,
                                          .first = listen,
                                          .index = listen,
                                          .targets = ports[n].targets,
                                          .n_targets = N_TARGETS};
    ports[n].names = single_group_join_names(&ports[n].port, ports[n].backends);
    members[n] = (struct single_member){.single = &ports[n].single,
                                        .facts = {.service = &services[record],
                                                  .conditions = ports[n].conditions,
                                                  .port = &ports[n].port,
                                                  .may_choose = true,
                                                  .get_probe = get_probe,
                                                  .data = ports[n].conditions},
                                        .backends = ports[n].backends,
                                        .names = ports[n].names};
}

/* True: a port has changed. */
static bool step(struct single_member *member)
{
    const struct single_port before = *member->single;
    const struct target *targets[SINGLE_GROUP_MAX];
    struct single_group group;
    bool has_changed;
    bool has_server;

    member->facts.preferred = NULL;
    member->facts.now_us = ++now_us;
    single_port_note_closed(member->single);
    single_group_find(members, n_members, member, &group);
    single_group_advise(&group, member);
    has_changed = single_port_advance(member->single, &member->facts) != SINGLE_NOTHING ||
                  member->single->state != before.state;
    has_server = single_group_choose(&group, targets);
    for (size_t i = 0; has_server && i < group.n; i++) {
        has_changed |= single_port_join(group.members[i]->single, &group.members[i]->facts,
                                        targets[i]) != SINGLE_NOTHING;
    }
    return has_changed;
}

/* HEALTH has a word for each port, with + or - for each target. Returns the name of each port's
 * chosen backend, in upper case if the port would be warned of. */
static const char *settle(const char *health)
{
    static char result[N_PORTS + 1];
    bool has_changed = true;

    for (size_t i = 0; i < n_members * N_TARGETS; i++) {
        ports[i / N_TARGETS].conditions[i % N_TARGETS] =
            health[i + i / N_TARGETS] == '+' ? CONDITION_ONLINE : CONDITION_OFFLINE;
    }
    for (unsigned round = 0; has_changed; round++) {
        assert_in_range(round, 0, 20);
        has_changed = false;
        for (size_t i = 0; i < n_members; i++) {
            has_changed |= step(&members[i]);
        }
    }
    memset(result, 0, sizeof result);
    for (size_t i = 0; i < n_members; i++) {
        const struct target *chosen =
            single_port_find_target(&ports[i].single, members[i].facts.service, &ports[i].port);
        struct single_group group;

        single_group_find(members, n_members, &members[i], &group);
        assert_non_null(chosen);
        result[i] = ports[i].letters[chosen->backend][0];
        if (single_group_find_apart(&group, &members[i]) != NULL) {
            result[i] = (char)(result[i] - 'a' + 'A');
        }
    }
    return result;
}

/* Leaves only what frames, the store and the file carry. */
static void restart(void)
{
    for (size_t i = 0; i < n_members; i++) {
        ports[i].single = (struct single_port){.choice = ports[i].single.choice};
    }
}

static void tied_ports_follow_by_name(void **state)
{
    (void)state;
    add(0, 80, "abc");
    add(1, 80, "cba");
    assert_string_equal(settle("+++ +++"), "aa");
    assert_string_equal(settle("-++ +++"), "bb");
    assert_string_equal(settle("+++ +++"), "bb");
    assert_string_equal(settle("+++ +-+"), "cc");
}

static void ports_with_other_names_choose_alone(void **state)
{
    (void)state;
    add(0, 80, "abc");
    add(1, 80, "abd");
    assert_string_equal(settle("+++ +++"), "aa");
    assert_string_equal(settle("-++ +++"), "ba");
}

static void hosts_and_names_make_one_group(void **state)
{
    (void)state;
    add(0, 80, "abc");
    add(0, 81, "def");
    add(1, 81, "def");
    assert_string_equal(settle("+++ +++ +++"), "add");
    assert_string_equal(settle("+++ +++ --+"), "cff");
}

static void contradicting_names_come_to_rest(void **state)
{
    (void)state;
    add(0, 80, "abc");
    add(0, 81, "def");
    add(1, 80, "abc");
    add(1, 81, "efd");
    settle("+++ +++ +++ +++");
    settle("-++ +++ +++ +++");
}

static void an_added_port_moves_no_other(void **state)
{
    (void)state;
    for (uint8_t record = 0; record < 2; record++) {
        add(1, 81, "abc");
        assert_string_equal(settle("+++"), "a");
        add(record, 80, "abc");
        assert_string_equal(settle("+++ -++"), "AB");
        restart();
        assert_string_equal(settle("+++ -++"), "AB");
        assert_string_equal(settle("+++ +++"), "aa");
        assert_string_equal(settle("+++ -++"), "bb");
        tear_down(NULL);
    }
}

static void an_added_port_takes_the_server_of_the_others(void **state)
{
    (void)state;
    add(1, 80, "abc");
    assert_string_equal(settle("--+"), "c");
    add(0, 80, "abc");
    assert_string_equal(settle("+++ +++"), "cc");
    assert_int_equal(ports[1].single.choice.generation, 1);
}

static void ports_that_begin_together_find_a_server_for_all(void **state)
{
    (void)state;
    add(0, 80, "abc");
    add(0, 81, "abc");
    assert_string_equal(settle("+++ -++"), "bb");
}

/* Leaves the first port on a, and the second, which has served longer, on b. */
static void add_ports_that_are_apart(void)
{
    add(0, 80, "abc");
    add(1, 80, "abc");
    assert_string_equal(settle("+++ +++"), "aa");
    assert_string_equal(settle("--- -++"), "ab");
}

static void a_port_that_returns_moves_no_other(void **state)
{
    (void)state;
    add_ports_that_are_apart();
    assert_string_equal(settle("+++ +++"), "bb");
}

static void a_pending_probe_moves_no_port_that_has_served_longer(void **state)
{
    (void)state;
    add_ports_that_are_apart();
    unprobed = &ports[0].targets[1];
    assert_string_equal(settle("+++ +++"), "AB");
    unprobed = NULL;
    assert_string_equal(settle("+++ +++"), "bb");
}

static void a_failed_probe_ends_the_wait(void **state)
{
    (void)state;
    add_ports_that_are_apart();
    unprobed = &ports[0].targets[1];
    assert_string_equal(settle("+++ +++"), "AB");
    silent = unprobed;
    unprobed = NULL;
    assert_string_equal(settle("+++ +++"), "aa");
}

static void draining_the_unprobed_target_ends_the_wait(void **state)
{
    (void)state;
    add_ports_that_are_apart();
    unprobed = &ports[0].targets[1];
    assert_string_equal(settle("+++ +++"), "AB");
    ports[0].targets[1].state = TARGET_DRAIN;
    assert_string_equal(settle("+++ +++"), "aa");
}

static void a_group_waits_only_for_probes_of_the_server_that_it_takes(void **state)
{
    (void)state;
    add_ports_that_are_apart();
    unprobed = &ports[1].targets[0];
    assert_string_equal(settle("+++ +++"), "bb");
}

static void ports_without_a_common_server_stay_apart(void **state)
{
    (void)state;
    add(0, 80, "abc");
    add(1, 80, "abc");
    assert_string_equal(settle("+++ +++"), "aa");
    assert_string_equal(settle("+-- -+-"), "AB");
    assert_string_equal(settle("++- -+-"), "bb");
}

static void a_role_is_shared_only_with_the_same_listen_port(void **state)
{
    (void)state;
    settings[0].asks_role = settings[1].asks_role = true;
    add(0, 80, "abc");
    add(0, 81, "abc");
    add(1, 80, "abc");
    add(2, 80, "abc");
    assert_string_equal(settle("+++ +++ +++ +++"), "aaaa");
    assert_string_equal(settle("-++ +++ +++ +++"), "baba");
}

static void too_large_a_group_ends_at_the_record(void **state)
{
    struct single_group group;

    (void)state;
    for (int i = 0; i < N_PORTS; i++) {
        add((uint8_t)(i / 2), (uint16_t)(80 + i % 2), "abc");
    }
    single_group_find(members, SINGLE_GROUP_MAX, members, &group);
    assert_int_equal(group.n, 128);
    single_group_find(members, N_PORTS, members, &group);
    assert_int_equal(group.n, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(tied_ports_follow_by_name, tear_down),
        cmocka_unit_test_teardown(ports_with_other_names_choose_alone, tear_down),
        cmocka_unit_test_teardown(hosts_and_names_make_one_group, tear_down),
        cmocka_unit_test_teardown(contradicting_names_come_to_rest, tear_down),
        cmocka_unit_test_teardown(an_added_port_moves_no_other, tear_down),
        cmocka_unit_test_teardown(an_added_port_takes_the_server_of_the_others, tear_down),
        cmocka_unit_test_teardown(ports_that_begin_together_find_a_server_for_all, tear_down),
        cmocka_unit_test_teardown(a_port_that_returns_moves_no_other, tear_down),
        cmocka_unit_test_teardown(a_pending_probe_moves_no_port_that_has_served_longer, tear_down),
        cmocka_unit_test_teardown(a_failed_probe_ends_the_wait, tear_down),
        cmocka_unit_test_teardown(draining_the_unprobed_target_ends_the_wait, tear_down),
        cmocka_unit_test_teardown(a_group_waits_only_for_probes_of_the_server_that_it_takes,
                                  tear_down),
        cmocka_unit_test_teardown(ports_without_a_common_server_stay_apart, tear_down),
        cmocka_unit_test_teardown(a_role_is_shared_only_with_the_same_listen_port, tear_down),
        cmocka_unit_test_teardown(too_large_a_group_ends_at_the_record, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
