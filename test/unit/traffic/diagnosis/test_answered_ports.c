#include "test/lib/cmocka_all.h"
#include "test/lib/temp_dir.h"
#include "traffic/diagnosis/ports/answered_ports.h"

#include <netinet/in.h>
#include <stdio.h>
#include <sys/param.h>

#define SECOND_US UINT64_C(1000000)
#define START_US  (7200 * SECOND_US)

static const struct ip vip = {4, {192, 0, 2, 80}};
static const struct ip client = {4, {10, 1, 0, 1}};

static struct target targets[ANSWERED_TARGETS_MAX + 1];
static struct service_port entry = {
    .protocol = IPPROTO_TCP, .first = 1, .last = 5000, .targets = targets};
static struct service service = {.ports = &entry, .n_ports = 1};
static const struct catalog_record record = {.service = &service};

static struct answered_ports here;
static struct answered_ports there;

/* Replaces the catalog by one record. */
const struct catalog_record *catalog_find(const struct catalog *catalog, const struct ip *address,
                                          const struct route **ret_route)
{
    (void)catalog;
    (void)ret_route;
    return ip_compare(address, &vip) == 0 ? &record : NULL;
}

#define KEY(NUMBER) (&(struct answered_port_key){vip, entry.protocol, (uint16_t)(NUMBER)})

static int begin(void **state)
{
    (void)state;
    service.address = vip;
    entry.protocol = IPPROTO_TCP;
    entry.n_targets = sizeof targets / sizeof targets[0];
    for (size_t i = 0; i < entry.n_targets; i++) {
        targets[i] = (struct target){.address = {4, {10, 0, 0, (uint8_t)i}}, .port = 8080};
    }
    answered_ports_init(&here, NULL);
    answered_ports_init(&there, NULL);
    return 0;
}

static int end(void **state)
{
    (void)state;
    answered_ports_close(&here);
    answered_ports_close(&there);
    return 0;
}

static struct answered_port *add_answered(uint16_t number)
{
    const struct outcome result = {
        .kind = OUTCOME_SERVED, .is_routed = true, .client = client, .begun_us = START_US};
    struct answered_port *port =
        answered_ports_get_history(&here, KEY(number), 0, ANSWERED_PORTS_MAX);

    assert_non_null(port);
    port_history_add(port->history, &result, START_US);
    answered_port_note_target(
        port, answered_target_find(&record, entry.protocol, number, &targets[0].address));
    return port;
}

static void read_text(const char *text, size_t size)
{
    json_t *told = json_loadb(text, size, 0, NULL);

    assert_non_null(told);
    answered_ports_hear(&there, told, SECOND_US); /* That node has just booted. */
    json_decref(told);
}

static void tell(uint64_t now_us)
{
    struct buffer text = {0};
    struct json_writer w;

    json_writer_init(&w, &text, false);
    json_write_object_begin(&w);
    answered_ports_tell(&here, now_us, &w);
    json_write_object_end(&w);
    read_text(text.data, text.size);
    buffer_close(&text);
}

static void a_port_is_told_with_the_rest_of_its_hour(void **state)
{
    struct port_summary summary;

    (void)state;
    add_answered(80);
    tell(START_US + HISTORY_US);
    assert_null(answered_ports_find(&there, KEY(80)));
    tell(START_US + 600 * SECOND_US);
    summary = port_history_summarize(answered_ports_find(&there, KEY(80))->history);
    assert_int_equal(summary.expected_until_us, 3001 * SECOND_US);
    assert_int_equal(summary.usual.n_served, 1);
    assert_int_equal(summary.clients.n, 1);
    assert_int_equal(ip_compare(&summary.clients.all[0].address, &client), 0);
    assert_true(summary.clients.all[0].is_routed);
    assert_int_equal(summary.clients.all[0].recent_until_us, 3001 * SECOND_US);
}

static void a_udp_port_is_told_as_such_and_for_five_minutes(void **state)
{
    (void)state;
    entry.protocol = IPPROTO_UDP;
    add_answered(53);
    tell(START_US + 300 * SECOND_US);
    assert_true(queue_empty(&there.turns));
    tell(START_US + 299 * SECOND_US);
    assert_int_equal(there.table.n_entries, 1);
    assert_true(answered_ports_find(&there, KEY(53))->history->is_udp);
}

static void a_full_table_is_told_in_turns_and_leaves_room(void **state)
{
    (void)state;
    for (uint16_t i = 1; i <= ANSWERED_PORTS_MAX; i++) {
        add_answered(i);
    }
    assert_null(answered_ports_get_history(&here, KEY(3000), 0, ANSWERED_PORTS_MAX));
    for (uint16_t n = 0; n < ANSWERED_PORTS_MAX; n += ANSWERED_PORTS_TOLD_MAX) {
        assert_int_equal(there.table.n_entries, MIN(n, ANSWERED_PORTS_HEARD_MAX));
        tell(START_US);
    }

    /* What other nodes serve leaves room for a node's own ports. */
    for (uint16_t i = 1; i <= 1024; i++) {
        assert_non_null(answered_ports_get_history(&there, KEY(3000 + i), 0, ANSWERED_PORTS_MAX));
    }
    assert_int_equal(there.n_histories, ANSWERED_PORTS_MAX);
}

static void a_port_counts_while_a_target_that_has_answered_is_active(void **state)
{
    struct answered_port *port = add_answered(80);

    (void)state;
    assert_true(answered_port_fits(port, &record));
    assert_false(answered_port_fits(port, &(struct catalog_record){.is_floating = true}));
    targets[0].port = 9;
    assert_false(answered_port_fits(port, &record));
    tell(START_US);
    assert_null(answered_ports_find(&there, KEY(80)));

    for (size_t i = 0; i < entry.n_targets; i++) {
        answered_port_note_target(
            port, answered_target_find(&record, entry.protocol, 80, &targets[i].address));
    }
    for (size_t i = entry.n_targets - 1; i > 0; i--) {
        assert_true(answered_port_fits(port, &record));
        targets[i].state = TARGET_DRAIN;
    }
    assert_false(answered_port_fits(port, &record));
}

static void what_is_malformed_is_left_out(void **state)
{
    static const char *const changes[] = {
        "{\"address\": 1}",        "{\"address\": \"192.0.2.81\"}", "{\"port\": 65616}",
        "{\"expected_ms\": -1}",   "{\"expected_ms\": 3600001}",    "{\"targets\": \"all\"}",
        "{\"clients\": [1, [2]]}", /* Only this one leaves the port. */
    };
    const size_t n = sizeof changes / sizeof changes[0];

    (void)state;
    answered_ports_hear(&there, NULL, SECOND_US);
    for (size_t i = 0; i < n; i++) {
        json_t *told = json_pack(
            "{s[{sssisis[I]}]}", "answered", "address", "192.0.2.80", "port", 80, "expected_ms",
            5000, "targets",
            (json_int_t)answered_target_find(&record, entry.protocol, 80, &targets[0].address));

        json_object_update_new(json_array_get(json_object_get(told, "answered"), 0),
                               json_loads(changes[i], 0, NULL));
        answered_ports_hear(&there, told, SECOND_US);
        json_decref(told);
        assert_int_equal(!queue_empty(&there.turns), i == n - 1);
    }
}

static enum openness openness(const struct answered_ports *ports, uint16_t number)
{
    return answered_ports_get_openness(ports, KEY(number));
}

/* As a node of any release tells it: the TCP port NUMBER has served AGE_S before NOW_S. */
static void hear_open(uint16_t number, int age_s, uint64_t now_s)
{
    json_t *told =
        json_pack("{s{s[[iii]]}}", "ports", "192.0.2.80", IPPROTO_TCP, (int)number, age_s);

    answered_ports_hear(&here, told, now_s * SECOND_US);
    json_decref(told);
}

static void only_the_ports_that_served_last_are_open(void **state)
{
    (void)state;
    for (uint16_t number = 1; number <= OPEN_PORTS_MAX + 1; number++) {
        assert_int_equal(openness(&here, number), number == 1 ? PORT_UNKNOWN : PORT_CLOSED);
        answered_ports_note_open(&here, KEY(number), number * SECOND_US);
        assert_int_equal(openness(&here, number), PORT_OPEN);
    }
    assert_int_equal(openness(&here, 1), PORT_CLOSED);
    assert_int_equal(openness(&here, 2), PORT_OPEN);
    assert_int_equal(here.table.n_entries, OPEN_PORTS_MAX);
}

static void ports_of_other_nodes_are_open_for_a_day(void **state)
{
    const uint64_t end_us = (OPEN_PORT_MEMORY_S - 100) * SECOND_US;

    (void)state;
    answered_ports_follow(&here, &service, true, 0);
    answered_ports_note_open(&here, KEY(80), 0);
    assert_int_equal(openness(&here, 443), PORT_CLOSED);
    hear_open(443, 100, 0); /* Before this node's boot. */
    answered_ports_note_open(&here, KEY(80), end_us - SECOND_US);
    assert_int_equal(openness(&here, 443), PORT_OPEN);
    answered_ports_note_open(&here, KEY(80), end_us);
    assert_int_equal(openness(&here, 443), PORT_CLOSED);

    /* The same time comes back with a delay, and then a later one comes. */
    hear_open(443, 100, OPEN_PORT_NEWS_S - 1);
    assert_int_equal(openness(&here, 443), PORT_CLOSED);
    hear_open(443, 100, OPEN_PORT_NEWS_S);
    assert_int_equal(openness(&here, 443), PORT_OPEN);
}

static void an_edit_closes_the_ports_that_dont_serve_again(void **state)
{
    (void)state;
    answered_ports_note_open(&here, KEY(80), 100 * SECOND_US);
    answered_ports_note_open(&here, KEY(443), 110 * SECOND_US);
    answered_ports_follow(&here, &service, true, 120 * SECOND_US);
    assert_int_equal(openness(&here, 80), PORT_OPEN);
    answered_ports_note_open(&here, KEY(443), 120 * SECOND_US);
    assert_int_equal(openness(&here, 80), PORT_CLOSED);

    /* A node without the edit tells the former time, and then a later one. */
    hear_open(80, 22, 122);
    assert_int_equal(openness(&here, 80), PORT_CLOSED);
    hear_open(80, 1, 122);
    assert_int_equal(openness(&here, 80), PORT_OPEN);
}

static void another_node_learns_an_open_port_of_a_range(void **state)
{
    struct service single = service;

    (void)state;
    answered_ports_follow(&here, &service, true, START_US);
    answered_ports_note_open(&here, KEY(80), START_US);
    tell(START_US);
    assert_int_equal(openness(&there, 80), PORT_UNKNOWN);
    answered_ports_follow(&there, &service, true, 0);
    tell(START_US);
    assert_int_equal(openness(&there, 80), PORT_OPEN);
    assert_int_equal(openness(&there, 81), PORT_CLOSED);

    assert_true(answered_ports_are_shared(&here));
    single.n_ports = 0;
    answered_ports_follow(&here, &single, true, START_US);
    assert_false(answered_ports_are_shared(&here));
}

static void a_record_lasts_while_something_is_known(void **state)
{
    struct answered_port *port = add_answered(80);

    (void)state;
    answered_ports_note_open(&here, KEY(80), START_US);
    assert_true(answered_ports_add_reading(&here, KEY(80), &client, OUTCOME_REFUSED, 1, START_US));
    assert_false(answered_ports_add_reading(&here, KEY(81), &client, OUTCOME_REFUSED, 1, START_US));
    assert_false(
        answered_ports_add_reading(&here, KEY(81), &client, OUTCOME_CONNECTED, 9, START_US));
    assert_true(answered_ports_add_reading(&here, KEY(82), &client, OUTCOME_REFUSED, 2, START_US));
    answered_ports_drop_history(&here, port);
    answered_ports_drop_streaks(&here, &vip, START_US + JUDGE_MEMORY_US);
    assert_int_equal(here.table.n_entries, 2);
    answered_ports_drop_streaks(&here, &vip, START_US + JUDGE_MEMORY_US + 1);
    assert_int_equal(here.table.n_entries, 1);
    assert_ptr_equal(answered_ports_find(&here, KEY(80)), port);
    answered_ports_forget(&here, &vip);
    assert_null(answered_ports_list(&here, &vip));
}

static void few_backends_have_a_streak_at_a_time(void **state)
{
    struct streaks streaks = {0};
    struct ip backend = {4, {10, 0, 0, 0}};

    (void)state;
    for (unsigned reading = 1; reading <= STREAK_READINGS; reading++) {
        assert_int_equal(judge_streaks(&streaks, true, NULL, START_US).level, VERDICT_NONE);
        for (backend.bytes[3] = 0; backend.bytes[3] <= STREAK_BACKENDS_MAX; backend.bytes[3]++) {
            assert_int_equal(streaks_add(&streaks, &backend, OUTCOME_REFUSED, START_US),
                             backend.bytes[3] < STREAK_BACKENDS_MAX);
        }
    }
    for (backend.bytes[3] = 0; backend.bytes[3] < STREAK_BACKENDS_MAX; backend.bytes[3]++) {
        assert_int_equal(judge_streaks(&streaks, true, NULL, START_US).backend.bytes[3],
                         backend.bytes[3]);
        assert_false(streaks_add(&streaks, &backend, OUTCOME_CONNECTED, START_US));
    }
    assert_true(streaks_have_ended(&streaks, START_US));
}

static void the_file_keeps_a_history_and_may_be_of_0_6_0(void **state)
{
    struct error error = ERROR_INIT;
    char *folder = temp_dir_new();
    char path[4096];
    json_t *root;

    (void)state;
    assert_int_equal(answered_ports_load(&there, folder, START_US, &error), ERROR_NONE);
    add_answered(80);
    assert_int_equal(answered_ports_save(&here, folder, START_US, &error), ERROR_NONE);
    snprintf(path, sizeof path, "%s/answered-ports", folder);
    root = json_load_file(path, 0, NULL);
    json_object_set_new(root, "faults", json_pack("[[sbi{si}]]", "192.0.2.80", 0, 80, "phase", 1));
    assert_int_equal(json_dump_file(root, path, 0), 0);
    json_decref(root);
    assert_int_equal(answered_ports_load(&there, folder, START_US + SECOND_US, &error), ERROR_NONE);
    assert_int_equal(answered_ports_find(&there, KEY(80))->history->expected_until_us,
                     START_US + HISTORY_US);
    temp_dir_remove(folder);
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_port_is_told_with_the_rest_of_its_hour),
        TEST(a_udp_port_is_told_as_such_and_for_five_minutes),
        TEST(a_full_table_is_told_in_turns_and_leaves_room),
        TEST(a_port_counts_while_a_target_that_has_answered_is_active),
        TEST(what_is_malformed_is_left_out),
        TEST(only_the_ports_that_served_last_are_open),
        TEST(ports_of_other_nodes_are_open_for_a_day),
        TEST(an_edit_closes_the_ports_that_dont_serve_again),
        TEST(another_node_learns_an_open_port_of_a_range),
        TEST(a_record_lasts_while_something_is_known),
        TEST(few_backends_have_a_streak_at_a_time),
        TEST(the_file_keeps_a_history_and_may_be_of_0_6_0),
    };

    return cmocka_run_group_tests_name("answered_ports", tests, NULL, NULL);
}
