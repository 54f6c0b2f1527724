#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/flow_records.h"
#include "traffic/dataplane/lasting/reset_queue.h"

#include <sys/param.h>

#define START_MS  1000000
#define STEP_MS   100
#define PER_STEP  (RESET_QUEUE_RATE / (1000 / STEP_MS))
#define REPEAT_MS RESET_QUEUE_REPEAT_MS

static void add(struct reset_queue *queue, uint32_t n, enum reset_ends ends)
{
    for (uint32_t i = 0; i < n; i++) {
        const struct flow_record record = make_record(i);

        reset_queue_add(queue, &record, ends, true);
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

struct totals {
    size_t n[N_RESET_ENDS];
    size_t most_in_step[N_RESET_ENDS];
    uint64_t last_ms;
};

/* Takes from START_MS on until QUEUE is empty, and closes it. */
static struct totals take_all(struct reset_queue *queue)
{
    struct totals totals = {.last_ms = 0};

    for (uint64_t now_ms = START_MS; !reset_queue_is_empty(queue); now_ms += STEP_MS) {
        struct buffer out[N_RESET_ENDS] = {{0}};

        reset_queue_take(queue, now_ms, out);
        for (enum reset_ends ends = 0; ends < N_RESET_ENDS; ends++) {
            const size_t n = out[ends].size / sizeof(struct flow);

            totals.n[ends] += n;
            totals.most_in_step[ends] = MAX(totals.most_in_step[ends], n);
            buffer_close(&out[ends]);
        }
        totals.last_ms = now_ms - START_MS;
    }
    reset_queue_close(queue);
    return totals;
}

static void each_kind_has_its_repetitions(void **state)
{
    static const struct {
        enum reset_ends ends;
        bool hears_target;
        size_t n[N_RESET_ENDS];
        uint64_t last_ms;
    } cases[] = {
        {RESET_PROBE, false, {[RESET_PROBE] = 2}, REPEAT_MS},
        {RESET_PROBE_TARGET, false, {[RESET_PROBE_TARGET] = 1}, 0},
        {RESET_CLIENT, false, {[RESET_CLIENT] = 2}, REPEAT_MS},
        {RESET_BOTH,
         false,
         {[RESET_BOTH] = 1, [RESET_CLIENT] = 1, [RESET_TARGET_WITHOUT_SYN] = 1},
         REPEAT_MS},
        {RESET_BOTH,
         true,
         {[RESET_BOTH] = 1, [RESET_CLIENT] = 1, [RESET_SILENT_TARGET] = 3},
         UINT64_C(3) * REPEAT_MS},
    };
    const struct flow_record record = make_record(0);

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct reset_queue queue = {0};
        struct totals totals;

        reset_queue_add(&queue, &record, cases[i].ends, cases[i].hears_target);
        totals = take_all(&queue);
        assert_memory_equal(totals.n, cases[i].n, sizeof totals.n);
        assert_int_equal(totals.last_ms, cases[i].last_ms);
    }
}

/* The connections have one target, and each its own client. */
static void repetitions_are_paced_for_each_host_within_a_bound(void **state)
{
    const size_t n_max =
        (size_t)RESET_QUEUE_HOST_RATE * (RESET_QUEUE_WAIT_MAX_MS - REPEAT_MS) / 1000;
    const uint32_t counts[] = {4000, 100000};

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        struct reset_queue queue = {0};
        struct totals totals;

        for (uint32_t k = 0; k < counts[i]; k++) {
            const struct flow_record record = make_record(k);

            reset_queue_add_sent(&queue, &record, START_MS);
        }
        totals = take_all(&queue);
        assert_int_equal(totals.n[RESET_BOTH], 0);
        if (i == 0) {
            assert_int_equal(totals.n[RESET_CLIENT], 4000);
            assert_int_equal(totals.n[RESET_SILENT_TARGET], 3 * 4000);
            assert_int_equal(totals.most_in_step[RESET_SILENT_TARGET], RESET_QUEUE_HOST_RATE / 10);
            assert_true(totals.most_in_step[RESET_CLIENT] > 1000);
        } else {
            assert_in_range(totals.n[RESET_SILENT_TARGET], n_max, 3 * n_max);
            assert_in_range(totals.last_ms, 0, 3 * RESET_QUEUE_WAIT_MAX_MS);
        }
    }
}

static void a_delayed_reset_is_repeated_and_delays_no_other(void **state)
{
    const struct flow_record record = make_record(7);
    const uint64_t due_ms = START_MS + REPEAT_MS;
    struct reset_queue queue = {0};

    (void)state;
    reset_queue_add_delayed(&queue, &record, START_MS);
    assert_false(reset_queue_is_empty(&queue));
    add(&queue, 3, RESET_PROBE_TARGET);
    assert_int_equal(take(&queue, due_ms - 1, RESET_PROBE_TARGET, 0), 3);
    assert_int_equal(take(&queue, due_ms, RESET_CLIENT, 7), 1);
    assert_int_equal(take(&queue, due_ms + REPEAT_MS - 1, RESET_CLIENT, 7), 0);
    assert_int_equal(take(&queue, due_ms + REPEAT_MS, RESET_CLIENT, 7), 1);
    assert_true(reset_queue_is_empty(&queue));
    reset_queue_close(&queue);
}

static void a_held_queue_loses_nothing(void **state)
{
    struct reset_queue queue = {.held_until_ms = START_MS + 1};

    (void)state;
    add(&queue, 3, RESET_PROBE);
    assert_int_equal(take(&queue, START_MS, RESET_PROBE, 0), 0);
    assert_true(queue.has_backlog);
    assert_int_equal(take(&queue, START_MS + 1, RESET_PROBE, 0), 3);
    assert_false(queue.has_backlog);
    queue.held_until_ms = 2 * START_MS;
    assert_int_equal(take(&queue, 2 * START_MS - 1, RESET_PROBE, 0), 0);
    assert_int_equal(take(&queue, 2 * START_MS, RESET_PROBE, 0), 3);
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
    struct totals totals;

    (void)state;
    add(&queue, FLOW_TABLE_MAX, RESET_PROBE_TARGET);
    add(&queue, 1, RESET_CLIENT);
    reset_queue_add_delayed(&queue, &record, START_MS);
    reset_queue_add_sent(&queue, &record, START_MS);
    totals = take_all(&queue);
    assert_int_equal(totals.n[RESET_CLIENT], 0);
    assert_int_equal(totals.n[RESET_PROBE_TARGET], FLOW_TABLE_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_kind_has_its_repetitions),
        cmocka_unit_test(repetitions_are_paced_for_each_host_within_a_bound),
        cmocka_unit_test(a_delayed_reset_is_repeated_and_delays_no_other),
        cmocka_unit_test(a_held_queue_loses_nothing),
        cmocka_unit_test(a_pause_allows_only_a_short_burst),
        cmocka_unit_test(a_full_queue_takes_no_more),
    };

    return cmocka_run_group_tests_name("traffic_reset_queue", tests, NULL, NULL);
}
