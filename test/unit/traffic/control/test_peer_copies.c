/* A standby's copies follow a holder's table. */
#include "base/clock.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/flow_records.h"
#include "traffic/control/copies/peer_copies.h"

#include <stdlib.h>

#define MS        UINT64_C(1000)
#define HOLDER_ID 1
#define OWN_ID    2
#define REVISION  50

#define N_HISTORIES 300
#define N_STEPS     500
#define N_ADDRESSES 3
#define N_FLOWS     60

struct world {
    unsigned seed;
    uint64_t now_us;

    /* The holder, and a model of its table. A flow that it lacks has the source port 0. */
    struct lasting_table table;
    struct exchange_state state;
    uint16_t source_ports[N_FLOWS];
    bool is_private[N_ADDRESSES];

    struct peer_list list;
    struct peer_copies *peer;
    bool has_answer; /* ANSWER is on its way to the standby. */
    struct exchange_answer answer;
};

static unsigned draw(struct world *w, unsigned n)
{
    return (unsigned)rand_r(&w->seed) % n;
}

static uint32_t get_now_s(const struct world *w)
{
    return (uint32_t)(w->now_us / (1000 * MS));
}

static void start_holder(struct world *w)
{
    const uint64_t seeds[] = {draw(w, RAND_MAX), (uint64_t)(draw(w, RAND_MAX) + 1) << 32};

    lasting_table_init(&w->table, seeds, get_now_s(w));
}

static void start_standby(struct world *w)
{
    peer_list_init(&w->list, draw(w, RAND_MAX));
    w->peer = peer_list_get(&w->list, HOLDER_ID);
}

static struct world *make_world(unsigned seed)
{
    struct world *w = malloc(sizeof *w);

    assert_non_null(w);
    *w = (struct world){.seed = seed, .now_us = 1000000 * MS, .state.settled_revision = REVISION};
    start_holder(w);
    start_standby(w);
    return w;
}

static void lose_answer(struct world *w)
{
    buffer_close(&w->answer.records);
    w->has_answer = false;
}

static void free_world(struct world *w)
{
    lose_answer(w);
    lasting_table_close(&w->table);
    peer_list_close(&w->list);
    free(w);
}

/* The last of the addresses has IPv6. */
static struct flow_record make_flow(uint32_t number, uint16_t source_port)
{
    struct flow_record record = make_record(number);

    record.key.address[3] = (uint8_t)(number % N_ADDRESSES);
    record.key.family = number % N_ADDRESSES == N_ADDRESSES - 1 ? 6 : 4;
    record.source_port = source_port;
    return record;
}

static struct ip get_address(uint32_t number)
{
    const struct flow_record record = make_flow(number, 0);

    return flow_from_key(&record.key).address;
}

static void put(struct world *w, uint32_t number, uint16_t source_port)
{
    const struct flow_record record = make_flow(number, source_port);
    const struct lasting_facts facts = {.is_published = !w->is_private[number % N_ADDRESSES]};
    struct lasting *lasting;
    struct error error;

    assert_int_equal(lasting_table_put(&w->table, &record, facts, &lasting, &error), ERROR_NONE);
}

static size_t count_copies(const struct world *w)
{
    return w->peer->flows.entries.n_entries;
}

/* -- The exchange ------------------------------------------------------------- */

static struct lasting_cursor ask(struct world *w)
{
    struct exchange_question question = peer_copies_ask(w->peer, OWN_ID, w->now_us);
    char text[RPC_COPIES_QUESTION_SIZE];

    exchange_write_question(&question, text);
    assert_true(exchange_read_question(text, &question));
    w->has_answer = true;
    return question.cursor;
}

static void ask_for_page(struct world *w)
{
    struct buffer text = {0};
    struct json_writer writer;
    struct error error;
    json_t *json;
    bool is_whole;

    json_writer_init(&writer, &text, false);
    json_write_object_begin(&writer);
    is_whole = exchange_write_answer(&w->table, ask(w), w->state, &writer);
    json_write_object_end(&writer);
    json = json_loadb(text.data, text.size, 0, NULL);
    assert_int_equal(exchange_read_answer(json_object_get(json, "copies"), &w->answer, &error),
                     ERROR_NONE);
    assert_int_equal(is_whole, !w->answer.has_more);
    json_decref(json);
    buffer_close(&text);
}

static bool add_to_small_page(void *data, const struct flow_record *record)
{
    struct world *w = data;

    if (w->answer.records.size > 0 && draw(w, 4) == 0) {
        return false;
    }
    buffer_append(&w->answer.records, record, sizeof *record);
    return true;
}

/* With real pages, a history would need tens of thousands of flows. */
static void ask_for_small_page(struct world *w)
{
    w->answer = (struct exchange_answer){.state = w->state, .cursor = ask(w)};
    w->answer.is_first = lasting_table_check_cursor(&w->table, &w->answer.cursor);
    w->answer.has_more = lasting_table_read(&w->table, &w->answer.cursor, add_to_small_page, w);
}

static void deliver(struct world *w)
{
    struct error error;

    assert_int_equal(peer_copies_take(w->peer, &w->answer, w->now_us, &error), ERROR_NONE);
    lose_answer(w);
}

/* Returns the number of questions. */
static unsigned catch_up(struct world *w, void (*ask_holder)(struct world *w))
{
    unsigned n = 0;

    do {
        ask_holder(w);
        deliver(w);
        assert_in_range(++n, 1, N_STEPS);
    } while (peer_copies_get_due_us(w->peer, w->now_us) == 0);
    return n;
}

/* -- Random histories ---------------------------------------------------------- */

static void change_flow(struct world *w)
{
    const uint32_t number = draw(w, N_FLOWS);
    const struct flow_key key = make_flow(number, 0).key;
    const uint16_t source_port = (uint16_t)draw(w, 3);

    if (source_port != 0) {
        put(w, number, source_port);
    } else if (w->source_ports[number] != 0) {
        lasting_table_end(&w->table, lasting_table_find(&w->table, &key), get_now_s(w));
    }
    w->source_ports[number] = source_port;
}

/* The new daemon finds most of the flows again. Until it says so, its lag is unknown. */
static void restart_holder(struct world *w)
{
    lasting_table_close(&w->table);
    start_holder(w);
    w->state.lag_ms = UINT64_MAX;
    for (uint32_t i = 0; i < N_FLOWS; i++) {
        w->source_ports[i] = draw(w, 4) == 0 ? 0 : w->source_ports[i];
        if (w->source_ports[i] != 0) {
            put(w, i, w->source_ports[i]);
        }
    }
}

static void cause_rare_event(struct world *w)
{
    const uint32_t number = draw(w, N_ADDRESSES);
    const struct ip address = get_address(number);
    struct flow_group *group = flow_table_find_group(&w->peer->flows, &address);

    switch (draw(w, 6)) {
    case 0:
        restart_holder(w);
        break;
    case 1:
        lose_answer(w);
        peer_list_close(&w->list);
        start_standby(w);
        break;
    case 2:
        w->is_private[number] = !w->is_private[number];
        lasting_table_set_published(&w->table, &address, !w->is_private[number]);
        break;
    case 3:
        if (group != NULL) {
            peer_copies_drop(w->peer, group);
        }
        break;
    default:
        w->now_us += draw(w, 2 * LASTING_TABLE_ENDED_S) * 1000 * MS;
        lasting_table_expire(&w->table, get_now_s(w));
    }
}

static void take_step(struct world *w)
{
    const unsigned kind = draw(w, 20);

    w->now_us += MS;
    if (kind < 12) {
        change_flow(w);
    } else if (kind == 12) {
        cause_rare_event(w);
    } else if (!w->has_answer) {
        (kind == 13 ? ask_for_page : ask_for_small_page)(w);
    } else if (kind == 13) {
        lose_answer(w);
        peer_copies_note_failure(w->peer);
    } else {
        deliver(w);
    }
}

static void compare_copies(struct world *w, unsigned seed)
{
    size_t n_expected = 0;

    if (w->has_answer) {
        deliver(w);
    }
    w->state.lag_ms = 0;
    catch_up(w, ask_for_small_page);
    for (uint32_t i = 0; i < N_FLOWS; i++) {
        const struct flow_record record = make_flow(i, w->source_ports[i]);
        const struct flow_entry *copy = flow_table_find(&w->peer->flows, &record.key);
        const bool is_expected = w->source_ports[i] != 0 && !w->is_private[i % N_ADDRESSES];

        if (is_expected && (copy == NULL || memcmp(&copy->record, &record, sizeof record) != 0)) {
            fail_msg("Seed %u: the copy of flow %u is missing or outdated", seed, i);
        }
        n_expected += is_expected;
    }
    if (count_copies(w) != n_expected) {
        fail_msg("Seed %u: %zu copies of %zu flows", seed, count_copies(w), n_expected);
    }
}

static void after_any_history_the_copies_equal_the_table(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= N_HISTORIES; seed++) {
        struct world *w = make_world(seed);

        for (unsigned step = 0; step < N_STEPS; step++) {
            take_step(w);
            if (draw(w, 50) == 0) {
                compare_copies(w, seed);
            }
        }
        compare_copies(w, seed);
        free_world(w);
    }
}

/* -- Single cases -------------------------------------------------------------- */

static void a_large_table_comes_in_pages(void **state)
{
    const uint32_t n_flows = 12000; /* They have 516,000 bytes. */
    struct world *w = *state;

    peer_copies_add_address(w->peer, w->now_us);
    for (uint32_t i = 0; i < n_flows; i++) {
        put(w, i, 1);
    }
    ask_for_page(w);
    deliver(w);
    assert_true(peer_copies_are_missing(w->peer));
    assert_int_equal(catch_up(w, ask_for_page), 2);
    assert_false(peer_copies_are_missing(w->peer));
    assert_int_equal(count_copies(w), n_flows);
}

static void copies_stay_until_a_restarted_holder_has_read_its_flows(void **state)
{
    struct world *w = *state;

    put(w, 1, 1);
    catch_up(w, ask_for_page);
    restart_holder(w);
    catch_up(w, ask_for_page);
    assert_int_equal(count_copies(w), 1);
    w->state.lag_ms = 0;
    catch_up(w, ask_for_page);
    assert_int_equal(count_copies(w), 0);
}

static void the_lag_counts_from_the_question_and_includes_the_holders(void **state)
{
    struct world *w = *state;

    assert_int_equal(peer_copies_get_lag_ms(w->peer, w->now_us), 0);
    peer_copies_add_address(w->peer, w->now_us);
    w->now_us += 7000 * MS;
    assert_int_equal(peer_copies_get_lag_ms(w->peer, w->now_us), 7000);
    w->state.lag_ms = 100;
    ask_for_page(w);
    w->now_us += 20 * MS;
    deliver(w);
    assert_int_equal(peer_copies_get_lag_ms(w->peer, w->now_us + 3 * MS), 123);
}

static void only_a_member_with_addresses_or_copies_is_asked(void **state)
{
    struct world *w = *state;

    assert_int_equal(peer_copies_get_due_us(w->peer, w->now_us), CLOCK_NEVER_US);
    peer_copies_hurry(w->peer, true);
    assert_int_equal(peer_copies_get_due_us(w->peer, w->now_us), 0);
    assert_true(peer_copies_ask(w->peer, OWN_ID, w->now_us).has_news);
    assert_false(peer_copies_ask(w->peer, OWN_ID, w->now_us).has_news);
    peer_copies_add_address(w->peer, w->now_us);
    assert_int_equal(peer_copies_get_due_us(w->peer, w->now_us),
                     w->now_us + PEER_COPIES_PERIOD_MS * MS);
    peer_copies_remove_address(w->peer);
    assert_int_equal(peer_copies_get_due_us(w->peer, w->now_us), CLOCK_NEVER_US);
    put(w, 1, 1);
    catch_up(w, ask_for_page);
    assert_int_equal(peer_copies_get_due_us(w->peer, w->now_us),
                     w->now_us + PEER_COPIES_PERIOD_MS * MS);
}

static void a_wait_ends_with_a_late_enough_question_and_revision(void **state)
{
    struct world *w = *state;
    const uint64_t until_us = w->now_us + 1000 * MS;

    peer_copies_await(w->peer, (struct awaited_answer){REVISION, w->now_us + MS, until_us});
    assert_false(peer_copies_are_awaited(w->peer, until_us));
    ask_for_page(w);
    w->now_us += MS;
    deliver(w);
    assert_true(peer_copies_are_awaited(w->peer, w->now_us));

    w->state.settled_revision = REVISION - 1;
    catch_up(w, ask_for_page);
    assert_true(peer_copies_are_awaited(w->peer, w->now_us));
    assert_int_equal(peer_copies_get_due_us(w->peer, w->now_us), w->now_us + 10 * MS);
    peer_copies_note_failure(w->peer);
    assert_int_equal(peer_copies_get_due_us(w->peer, w->now_us), w->now_us + 100 * MS);

    w->state.settled_revision = REVISION;
    catch_up(w, ask_for_page);
    assert_false(peer_copies_are_awaited(w->peer, w->now_us));
}

static void too_many_copies_are_dropped_and_fetched_again(void **state)
{
    struct world *w = *state;
    struct flow_record record;
    struct error error;

    for (uint32_t i = 0; i <= FLOW_TABLE_MAX; i++) {
        const struct exchange_answer answer = {
            .cursor.position = 1,
            .is_first = i == 0,
            .records = {.data = (char *)&record, .size = sizeof record}};

        record = make_record(i);
        assert_int_equal(peer_copies_take(w->peer, &answer, w->now_us, &error),
                         i < FLOW_TABLE_MAX ? ERROR_NONE : ERROR_NO_MEMORY);
    }
    assert_int_equal(count_copies(w), 0);
    put(w, 1, 1);
    catch_up(w, ask_for_page);
    assert_int_equal(count_copies(w), 1);
}

static void the_number_of_peers_is_limited(void **state)
{
    struct world *w = *state;

    for (uint64_t id = 1; id <= PEER_LIST_MAX; id++) {
        assert_non_null(peer_list_get(&w->list, id));
    }
    assert_null(peer_list_get(&w->list, PEER_LIST_MAX + 1));
    assert_ptr_equal(peer_list_get(&w->list, HOLDER_ID), w->peer);
}

static int set_up(void **state)
{
    *state = make_world(1);
    return 0;
}

static int tear_down(void **state)
{
    free_world(*state);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(after_any_history_the_copies_equal_the_table),
        TEST(a_large_table_comes_in_pages),
        TEST(copies_stay_until_a_restarted_holder_has_read_its_flows),
        TEST(the_lag_counts_from_the_question_and_includes_the_holders),
        TEST(only_a_member_with_addresses_or_copies_is_asked),
        TEST(a_wait_ends_with_a_late_enough_question_and_revision),
        TEST(too_many_copies_are_dropped_and_fetched_again),
        TEST(the_number_of_peers_is_limited),
    };

    return cmocka_run_group_tests_name("traffic_peer_copies", tests, NULL, NULL);
}
