#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/flow_records.h"
#include "traffic/flows/reset_queue.h"

#define START_MS 1000000
#define STEP_MS  100
#define PER_STEP (RESET_QUEUE_RATE / (1000 / STEP_MS))

static void add(struct reset_queue *queue, uint32_t n, enum reset_ends ends)
{
    for (uint32_t i = 0; i < n; i++) {
        const struct flow_record record = make_record(i);

        reset_queue_add(queue, &record, ends);
    }
}

/* Returns how many connections are due. All must have ENDS, and the numbers from FIRST on. */
static size_t take(struct reset_queue *queue, uint64_t now_ms, enum reset_ends ends, size_t first)
{
    struct buffer out[N_RESET_ENDS] = {{0}};
    const struct flow *flows;
    size_t n;

    reset_queue_take(queue, now_ms, out);
    flows = (const void *)out[ends].data;
    n = out[ends].size / sizeof *flows;
    for (size_t i = 0; i < n; i++) {
        assert_int_equal(get_number(flows[i].client.bytes), first + i);
        assert_int_equal(flows[i].source_port, 50000);
    }
    for (enum reset_ends each = 0; each < N_RESET_ENDS; each++) {
        assert_true(each == ends || out[each].size == 0);
        buffer_close(&out[each]);
    }
    return n;
}

static void each_reset_is_repeated_once(void **state)
{
    (void)state;
    for (enum reset_ends ends = 0; ends < N_RESET_ENDS; ends++) {
        const enum reset_ends repeated = ends == RESET_BOTH ? RESET_UNLESS_ALIVE : ends;
        struct reset_queue queue = {0};

        assert_true(reset_queue_is_empty(&queue));
        add(&queue, 3, ends);
        assert_int_equal(take(&queue, START_MS, ends, 0), 3);
        assert_int_equal(take(&queue, START_MS + RESET_QUEUE_REPEAT_MS - 1, ends, 0), 0);
        assert_false(reset_queue_is_empty(&queue));
        assert_int_equal(take(&queue, START_MS + RESET_QUEUE_REPEAT_MS, repeated, 0), 3);
        assert_true(reset_queue_is_empty(&queue));
        reset_queue_close(&queue);
    }
}

static void a_delayed_reset_is_repeated_and_delays_no_other(void **state)
{
    const struct flow_record record = make_record(7);
    const uint64_t due_ms = START_MS + RESET_QUEUE_REPEAT_MS;
    struct reset_queue queue = {0};

    (void)state;
    reset_queue_add_delayed(&queue, &record, RESET_CLIENT, START_MS);
    assert_false(reset_queue_is_empty(&queue));
    add(&queue, 3, RESET_BOTH);
    assert_int_equal(take(&queue, due_ms - 1, RESET_BOTH, 0), 3);
    assert_int_equal(take(&queue, due_ms, RESET_CLIENT, 7), 1);
    assert_int_equal(take(&queue, due_ms + RESET_QUEUE_REPEAT_MS - 1, RESET_UNLESS_ALIVE, 0), 3);
    assert_int_equal(take(&queue, due_ms + RESET_QUEUE_REPEAT_MS, RESET_CLIENT, 7), 1);
    assert_true(reset_queue_is_empty(&queue));
    reset_queue_close(&queue);
}

static void a_held_queue_loses_nothing(void **state)
{
    struct reset_queue queue = {.held_until_ms = START_MS + 1};

    (void)state;
    add(&queue, 3, RESET_UNLESS_ALIVE);
    assert_int_equal(take(&queue, START_MS, RESET_UNLESS_ALIVE, 0), 0);
    assert_int_equal(take(&queue, START_MS + 1, RESET_UNLESS_ALIVE, 0), 3);
    queue.held_until_ms = 2 * START_MS;
    assert_int_equal(take(&queue, 2 * START_MS - 1, RESET_UNLESS_ALIVE, 0), 0);
    assert_int_equal(take(&queue, 2 * START_MS, RESET_UNLESS_ALIVE, 0), 3);
    reset_queue_close(&queue);
}

static void a_pause_allows_only_a_short_burst(void **state)
{
    const size_t per_ms = RESET_QUEUE_RATE / 1000;
    struct reset_queue queue = {0};

    (void)state;
    add(&queue, RESET_QUEUE_RATE, RESET_CLIENT);
    assert_int_equal(take(&queue, START_MS, RESET_CLIENT, 0), PER_STEP);
    assert_int_equal(take(&queue, START_MS, RESET_CLIENT, 0), 0);
    assert_int_equal(take(&queue, START_MS + 1, RESET_CLIENT, PER_STEP), per_ms);
    /* A first reset goes before a repetition. */
    assert_int_equal(take(&queue, 2 * START_MS, RESET_CLIENT, PER_STEP + per_ms), PER_STEP);
    reset_queue_close(&queue);
}

static void a_full_queue_takes_no_more(void **state)
{
    const struct flow_record record = make_record(0);
    struct reset_queue queue = {0};
    size_t n_taken = 0;

    (void)state;
    add(&queue, FLOW_TABLE_MAX, RESET_UNLESS_ALIVE);
    add(&queue, 1, RESET_CLIENT);
    reset_queue_add_delayed(&queue, &record, RESET_CLIENT, START_MS);
    for (uint64_t now_ms = START_MS; !reset_queue_is_empty(&queue); now_ms += STEP_MS) {
        struct buffer out[N_RESET_ENDS] = {{0}};

        reset_queue_take(&queue, now_ms, out);
        assert_int_equal(out[RESET_CLIENT].size, 0);
        n_taken += out[RESET_UNLESS_ALIVE].size / sizeof(struct flow);
        buffer_close(&out[RESET_UNLESS_ALIVE]);
    }
    assert_int_equal(n_taken, 2 * FLOW_TABLE_MAX);
    reset_queue_close(&queue);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_reset_is_repeated_once),
        cmocka_unit_test(a_delayed_reset_is_repeated_and_delays_no_other),
        cmocka_unit_test(a_held_queue_loses_nothing),
        cmocka_unit_test(a_pause_allows_only_a_short_burst),
        cmocka_unit_test(a_full_queue_takes_no_more),
    };

    return cmocka_run_group_tests_name("traffic_reset_queue", tests, NULL, NULL);
}
