#include "test/lib/cmocka_all.h"
#include "traffic/clients/answered_ports.h"
#include "traffic/clients/saved_fault.h"

#include <netinet/in.h>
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
    struct answered_port *port = answered_ports_add(&here, KEY(number), 0, ANSWERED_PORTS_MAX);

    assert_non_null(port);
    port_history_add(&port->history, &result, START_US);
    answered_port_note_target(
        port, answered_target_find(&record, entry.protocol, number, &targets[0].address));
    return port;
}

static void read_text(const char *text, size_t size)
{
    json_t *told = json_loadb(text, size, 0, NULL);

    assert_non_null(told);
    answered_ports_read(&there, told, "answered", SECOND_US); /* That node has just booted. */
    json_decref(told);
}

static void tell(uint64_t now_us)
{
    struct buffer text = {0};
    struct json_writer w;

    json_writer_init(&w, &text, false);
    json_write_object_begin(&w);
    answered_ports_write(&here, "answered", ANSWERED_PORTS_TOLD_MAX, now_us, &w);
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
    summary = port_history_summarize(&answered_ports_find(&there, KEY(80))->history);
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
    assert_true(answered_ports_find(&there, KEY(53))->history.is_udp);
}

static void a_full_table_is_told_in_turns_and_leaves_room(void **state)
{
    (void)state;
    for (uint16_t i = 1; i <= ANSWERED_PORTS_MAX; i++) {
        add_answered(i);
    }
    assert_null(answered_ports_add(&here, KEY(3000), 0, ANSWERED_PORTS_MAX));
    for (uint16_t n = 0; n < ANSWERED_PORTS_MAX; n += ANSWERED_PORTS_TOLD_MAX) {
        assert_int_equal(there.table.n_entries, MIN(n, ANSWERED_PORTS_HEARD_MAX));
        tell(START_US);
    }

    /* What other nodes serve leaves room for a node's own ports. */
    for (uint16_t i = 1; i <= 1024; i++) {
        assert_non_null(answered_ports_add(&there, KEY(3000 + i), 0, ANSWERED_PORTS_MAX));
    }
    assert_true(answered_ports_are_full(&there));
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
    answered_ports_read(&there, NULL, "answered", SECOND_US);
    for (size_t i = 0; i < n; i++) {
        json_t *told = json_pack(
            "{s[{sssisis[I]}]}", "answered", "address", "192.0.2.80", "port", 80, "expected_ms",
            5000, "targets",
            (json_int_t)answered_target_find(&record, entry.protocol, 80, &targets[0].address));

        json_object_update_new(json_array_get(json_object_get(told, "answered"), 0),
                               json_loads(changes[i], 0, NULL));
        answered_ports_read(&there, told, "answered", SECOND_US);
        json_decref(told);
        assert_int_equal(!queue_empty(&there.turns), i == n - 1);
    }
}

#define SAVED_OUTCOME(NOTED_US, KIND, CLIENT)                                                      \
    "[5," #NOTED_US "," #KIND ",\"" CLIENT "\",\"\",true,true,false,false,true,true,true,false]"

static void a_malformed_saved_fault_changes_nothing(void **state)
{
    static const char *const changes[] = {
        "{\"phase\": 1}",
        "{\"fault_us\": 0}",
        "{\"fault_us\": 11}",
        "{\"usual\": [-1, 0]}",
        "{\"usual_routed\": 1}",
        "{\"clients\": [[\"b1\", true, 1, 1]]}",
        "{\"outcomes\": []}",
        "{\"outcomes\": [[5, 6]]}",
        "{\"outcomes\": [" SAVED_OUTCOME(11, 4, "10.1.0.1") "]}",
        "{\"outcomes\": [" SAVED_OUTCOME(6, 1, "10.1.0.1") "]}",
        "{\"outcomes\": [" SAVED_OUTCOME(6, 99, "10.1.0.1") "]}",
        "{\"outcomes\": [" SAVED_OUTCOME(6, 4, "") "]}",
    };
    struct port_history history = {0};
    json_t *valid =
        json_loads("{\"phase\": 0, \"fault_us\": 5, \"usual\": [1, 0], "
                   "\"usual_routed\": [0, 0], \"clients\": [[\"10.1.0.1\", true, 1, 1]], "
                   "\"outcomes\": [" SAVED_OUTCOME(6, 4, "10.1.0.1") "]}",
                   0, NULL);

    (void)state;
    assert_false(saved_fault_read(&history, NULL, 10));
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        json_t *saved = json_deep_copy(valid);

        assert_int_equal(json_object_update_new(saved, json_loads(changes[i], 0, NULL)), 0);
        assert_false(saved_fault_read(&history, saved, 10));
        assert_false(saved_fault_is_needed(&history, PHASE_HANDSHAKE));
        json_decref(saved);
    }
    for (size_t i = 0; i < 2; i++) {
        json_t *list = json_object_get(valid, i == 0 ? "clients" : "outcomes");
        const size_t n_max = i == 0 ? HISTORY_CLIENTS_MAX : HISTORY_OUTCOMES_MAX;

        while (json_array_size(list) <= n_max) {
            json_array_append(list, json_array_get(list, 0));
        }
        assert_false(saved_fault_read(&history, valid, 10));
        json_array_remove(list, n_max);
        assert_true(saved_fault_read(&history, valid, 10));
    }
    assert_true(saved_fault_is_needed(&history, PHASE_HANDSHAKE));
    json_decref(valid);
    port_history_close(&history);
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
        TEST(a_malformed_saved_fault_changes_nothing),
    };

    return cmocka_run_group_tests_name("answered_ports", tests, NULL, NULL);
}
