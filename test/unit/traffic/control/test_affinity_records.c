/* Affinity entries in the table of lasting flows, and on their way to another node. */
#include "traffic/dataplane/nat/affinity_rules.h"
#include "traffic/control/copies/affinity_records.h"
#include "traffic/control/copies/copy_text.h"
#include "traffic/dataplane/direct/direct.h"

#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define NOW_MS 5000000

static const struct ip ipv4 = {4, {192, 0, 2, 1}};
static const struct ip ipv6 = {6, {0x20, 0x01, 0x0d, 0xb8, [15] = 1}};
static const struct service service = {.affinity_timeout_s = 600};

static struct affinity_entry make_entry(const struct ip *address, uint32_t target, uint32_t left_ms)
{
    return (struct affinity_entry){.family = address->family,
                                   .key = {0xfe000000, direct_key_address(address), 0x01020304},
                                   .target = 0xfe000000 | target,
                                   .left_ms = left_ms};
}

/* The entry is read at NOW_MS, sent 10 s later, and arrives when the other clock shows OWN_MS. */
static void check_transfer(const struct ip *address, uint32_t left_ms, uint64_t own_ms,
                           uint32_t expected_ms)
{
    const struct affinity_entry sent = make_entry(address, 7, left_ms);
    const struct flow_record record = affinity_record_of(address, &sent, NOW_MS);
    struct error error = ERROR_INIT;
    struct buffer page = {0};
    struct buffer records = {0};
    struct affinity_entry got;
    char *text;

    assert_true(copy_text_add(&page, &record));
    text = copy_text_finish(&page);
    assert_int_equal(copy_text_read(text, strlen(text), &records, &error), ERROR_NONE);
    assert_int_equal(records.size, sizeof record);
    affinity_records_convert(&records, NOW_MS + 10000, own_ms);
    got = affinity_record_read((const void *)records.data, own_ms);
    assert_int_equal(got.family, sent.family);
    assert_memory_equal(&got.key, &sent.key, sizeof got.key);
    assert_int_equal(got.target, sent.target);
    assert_int_equal(got.left_ms, expected_ms);
    free(text);
    buffer_close(&page);
    buffer_close(&records);
}

static void an_entry_keeps_its_time_on_another_clock(void **state)
{
    (void)state;
    check_transfer(&ipv4, 60000, 3000, 50000);
    check_transfer(&ipv6, 60000, UINT64_C(90000000000), 50000);
    check_transfer(&ipv4, 59001, 3400, 49600);
    check_transfer(&ipv4, 1000000000, 3000, 999990000);
    check_transfer(&ipv4, 4000, 3000, 0);
}

static void the_source_of_a_flow_is_not_converted(void **state)
{
    const struct flow_record flow = {.key = {.family = 4, .protocol = IPPROTO_UDP},
                                     .source = {192, 0, 2, 1}};
    struct buffer records = {0};

    (void)state;
    buffer_append(&records, &flow, sizeof flow);
    affinity_records_convert(&records, NOW_MS, 3000);
    assert_memory_equal(records.data, &flow, sizeof flow);
    buffer_close(&records);
}

static bool count_change(void *data, const struct flow_record *record)
{
    (void)record;
    ++*(size_t *)data;
    return true;
}

/* Returns the number of changes that another node gets. */
static size_t put(struct lasting_table *table, struct lasting_cursor *cursor, uint32_t target,
                  uint32_t left_ms)
{
    const struct affinity_entry entry = make_entry(&ipv4, target, left_ms);
    const struct flow_record record = affinity_record_of(&ipv4, &entry, NOW_MS);
    size_t n = 0;

    affinity_records_put(table, &record, &service);
    lasting_table_check_cursor(table, cursor);
    assert_false(lasting_table_read(table, cursor, count_change, &n));
    return n;
}

static void only_large_renewals_are_published(void **state)
{
    const uint32_t small_ms = affinity_rules_timeout_s(&service) / 16 * 1000;
    struct lasting_table table;
    struct lasting_cursor cursor = {0};

    (void)state;
    lasting_table_init(&table, (uint64_t[]){1, 2}, NOW_MS / 1000);
    assert_int_equal(put(&table, &cursor, 7, 100000), 1);
    assert_int_equal(put(&table, &cursor, 7, 100000 + small_ms), 0);
    assert_int_equal(put(&table, &cursor, 7, 101000 + small_ms), 1);
    assert_int_equal(put(&table, &cursor, 7, 100000), 1);
    assert_int_equal(put(&table, &cursor, 8, 100000), 1);
    lasting_table_close(&table);
}

static void an_entry_ends_when_two_readings_have_missed_it(void **state)
{
    const struct flow_record flow = {.key = {4, IPPROTO_UDP, .address = {192, 0, 2, 1}}};
    struct error error = ERROR_INIT;
    struct lasting_table table;
    struct lasting_cursor cursor = {0};
    struct lasting *lasting;

    (void)state;
    lasting_table_init(&table, (uint64_t[]){1, 2}, NOW_MS / 1000);
    assert_int_equal(lasting_table_put(&table, &flow, (struct lasting_facts){0}, &lasting, &error),
                     ERROR_NONE);
    for (int i = 0; i < 2; i++) {
        put(&table, &cursor, 7, 100000);
        assert_int_equal(affinity_records_end_missed(&table, &ipv4, NOW_MS), 1);
        assert_int_equal(affinity_records_end_missed(&table, &ipv4, NOW_MS), 1);
    }
    assert_int_equal(affinity_records_end_missed(&table, &ipv4, NOW_MS), 0);
    assert_int_equal(table.flows.entries.n_entries, 1);
    assert_non_null(lasting_table_find(&table, &flow.key));
    lasting_table_close(&table);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_entry_keeps_its_time_on_another_clock),
        cmocka_unit_test(the_source_of_a_flow_is_not_converted),
        cmocka_unit_test(only_large_renewals_are_published),
        cmocka_unit_test(an_entry_ends_when_two_readings_have_missed_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
