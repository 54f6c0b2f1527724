/* The schedule and the limits. copies/test_peer_copies.c tests what other nodes get. */
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/flow_records.h"
#include "traffic/dataplane/lasting/lasting_table.h"

#include <stdlib.h>

#define START_S 1000
#define TENANT  7

static const struct lasting_facts published = {.is_published = true};

static int set_up(void **state)
{
    struct lasting_table *table = malloc(sizeof *table);

    assert_non_null(table);
    lasting_table_init(table, (const uint64_t[]){1, 4000}, START_S);
    *state = table;
    return 0;
}

static int tear_down(void **state)
{
    lasting_table_close(*state);
    free(*state);
    return 0;
}

static struct lasting *put(struct lasting_table *table, uint32_t number, struct lasting_facts facts)
{
    const struct flow_record record = make_record(number);
    struct lasting *lasting = NULL;
    struct error error;

    assert_int_equal(lasting_table_put(table, &record, facts, &lasting, &error), ERROR_NONE);
    return lasting;
}

static void end(struct lasting_table *table, uint32_t number, uint32_t now_s)
{
    const struct flow_record record = make_record(number);

    lasting_table_end(table, lasting_table_find(table, &record.key), now_s);
}

static bool count_change(void *data, const struct flow_record *record)
{
    (void)record;
    ++*(size_t *)data;
    return true;
}

static size_t count_changes(struct lasting_table *table, struct lasting_cursor *cursor)
{
    size_t n = 0;

    (void)lasting_table_check_cursor(table, cursor);
    assert_false(lasting_table_read(table, cursor, count_change, &n));
    return n;
}

static bool is_valid(const struct lasting_table *table, struct lasting_cursor cursor)
{
    return !lasting_table_check_cursor(table, &cursor);
}

static void only_news_are_published(void **state)
{
    struct lasting_cursor cursor = {0};

    put(*state, 1, published);
    put(*state, 2, published);
    put(*state, 3, (struct lasting_facts){0});
    end(*state, 2, START_S);
    assert_int_equal(count_changes(*state, &cursor), 1);
    put(*state, 1, published);
    end(*state, 3, START_S);
    assert_int_equal(count_changes(*state, &cursor), 0);
    end(*state, 1, START_S);
    assert_int_equal(count_changes(*state, &cursor), 1);
}

static void an_end_is_kept_for_a_limited_time(void **state)
{
    struct lasting_cursor slow = {0};
    struct lasting_cursor quick;

    put(*state, 1, published);
    count_changes(*state, &slow);
    quick = slow;
    end(*state, 1, START_S);
    count_changes(*state, &quick);
    lasting_table_expire(*state, START_S + LASTING_TABLE_ENDED_S);
    assert_true(is_valid(*state, slow));
    lasting_table_expire(*state, START_S + LASTING_TABLE_ENDED_S + 1);
    assert_false(is_valid(*state, slow));
    assert_true(is_valid(*state, quick));
    quick.position++;
    assert_false(is_valid(*state, quick));
}

static void only_so_many_ends_are_kept(void **state)
{
    struct lasting_cursor cursor = {0};

    count_changes(*state, &cursor);
    for (uint32_t i = 0; i <= LASTING_TABLE_ENDED_MAX; i++) {
        assert_true(is_valid(*state, cursor));
        lasting_table_end(*state, put(*state, i, published), START_S);
    }
    assert_false(is_valid(*state, cursor));
}

static void single_exchanges_leave_room_for_sessions(void **state)
{
    const struct lasting_facts brief = {.is_brief = true};
    const uint32_t n = LASTING_TABLE_BRIEF_MAX;

    for (uint32_t i = 0; i < n; i++) {
        assert_non_null(put(*state, i, brief));
    }
    assert_null(put(*state, n, brief));
    assert_non_null(put(*state, 0, brief));
    assert_non_null(put(*state, n + 1, published));

    put(*state, 0, published); /* It has become a session. */
    end(*state, 1, START_S);
    assert_non_null(put(*state, n + 2, brief));
    assert_non_null(put(*state, n + 3, brief));
    assert_null(put(*state, n + 4, brief));
}

static void a_tenant_gets_half_of_the_table_and_the_others_the_rest(void **state)
{
    const struct lasting_facts of_tenant = {.tenant = TENANT};
    const struct flow_record last = make_record(FLOW_TABLE_MAX);
    struct lasting *lasting;
    struct error error;

    for (uint32_t i = 0; i < FLOW_TABLE_MAX / 2; i++) {
        assert_non_null(put(*state, i, of_tenant));
    }
    assert_null(put(*state, FLOW_TABLE_MAX, of_tenant));
    end(*state, 0, START_S);
    assert_non_null(put(*state, 0, of_tenant));
    assert_non_null(put(*state, FLOW_TABLE_MAX / 2, (struct lasting_facts){.tenant = TENANT + 1}));

    for (uint32_t i = FLOW_TABLE_MAX / 2 + 1; i < FLOW_TABLE_MAX; i++) {
        assert_non_null(put(*state, i, (struct lasting_facts){0}));
    }
    assert_int_equal(lasting_table_put(*state, &last, published, &lasting, &error),
                     ERROR_TOO_LARGE);
    assert_non_null(put(*state, 0, of_tenant));
    end(*state, 0, START_S);
    assert_non_null(put(*state, FLOW_TABLE_MAX, published));
}

static void a_flow_is_due_once_at_its_last_time(void **state)
{
    struct lasting *soon = put(*state, 1, published);
    struct lasting *late = put(*state, 2, published);

    lasting_table_schedule(*state, soon, START_S, 1);
    lasting_table_schedule(*state, soon, START_S, 5);
    lasting_table_schedule(*state, late, START_S, UINT32_MAX);
    lasting_table_schedule(*state, put(*state, 3, published), START_S, 2);
    end(*state, 3, START_S);
    for (uint32_t after_s = 0; after_s < 3 * LASTING_TABLE_DELAY_MAX_S; after_s++) {
        if (after_s == 5 || after_s == LASTING_TABLE_DELAY_MAX_S) {
            assert_ptr_equal(lasting_table_take_due(*state, START_S + after_s),
                             after_s == 5 ? soon : late);
        }
        assert_null(lasting_table_take_due(*state, START_S + after_s));
    }
}

static void late_lookups_keep_their_order(void **state)
{
    const uint32_t now_s = START_S + 100;
    struct lasting *overdue = put(*state, 1, published);
    struct lasting *added = put(*state, 2, published);

    lasting_table_schedule(*state, overdue, START_S, 50);
    lasting_table_schedule(*state, added, now_s, 200);
    assert_ptr_equal(lasting_table_take_due(*state, now_s), overdue);
    assert_null(lasting_table_take_due(*state, now_s));
    assert_ptr_equal(lasting_table_take_due(*state, now_s + 200), added);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_news_are_published),
        TEST(an_end_is_kept_for_a_limited_time),
        TEST(only_so_many_ends_are_kept),
        TEST(single_exchanges_leave_room_for_sessions),
        TEST(a_tenant_gets_half_of_the_table_and_the_others_the_rest),
        TEST(a_flow_is_due_once_at_its_last_time),
        TEST(late_lookups_keep_their_order),
    };

    return cmocka_run_group_tests_name("traffic_lasting_table", tests, NULL, NULL);
}
