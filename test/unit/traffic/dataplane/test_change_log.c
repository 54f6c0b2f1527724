#include "test/lib/cmocka_all.h"
#include "traffic/dataplane/flows/change_log.h"

#include <stdlib.h>

#define N_LINKS 700
#define SEED    4000
#define FIRST   1000 /* The position before the first change. */

static void push(struct change_log *log, struct change_link *link)
{
    assert_true(change_log_reserve(log));
    change_log_push(log, link);
}

static struct change_link *find_after(const struct change_log *log, int64_t position)
{
    size_t index = change_log_seek(log, position);

    return change_log_next(log, &index);
}

static void a_link_has_only_its_last_position(void **state)
{
    struct change_link a = {0};
    struct change_link b = {0};
    struct change_log log;

    (void)state;
    change_log_init(&log, SEED);
    assert_null(find_after(&log, 0));
    push(&log, &a);
    push(&log, &b);
    change_log_skip(&log);
    push(&log, &a);
    assert_int_equal(change_log_get_position(&log, &b), FIRST + 2);
    assert_int_equal(change_log_get_position(&log, &a), FIRST + 4);
    assert_ptr_equal(find_after(&log, 0), &b);
    assert_ptr_equal(find_after(&log, FIRST + 2), &a);
    assert_null(find_after(&log, FIRST + 4));
    assert_ptr_equal(find_after(&log, FIRST + 5), &b); /* That is a position of another log. */

    change_log_remove(&log, &b);
    change_log_remove(&log, &b);
    assert_false(change_log_has(&b));
    assert_ptr_equal(find_after(&log, 0), &a);
    change_log_clear(&log);
}

static void positions_go_on_after_clearing(void **state)
{
    struct change_link links[2] = {{0}};
    struct change_log log;

    (void)state;
    change_log_init(&log, UINT64_MAX);
    push(&log, &links[0]);
    change_log_clear(&log);
    assert_null(find_after(&log, 0));
    push(&log, &links[1]);
    assert_int_equal(change_log_get_position(&log, &links[1]), (INT64_C(1) << 62) + 1);
    change_log_clear(&log);
}

static void check_order(const struct change_log *log, const struct change_link *links,
                        const int64_t *positions, int64_t after)
{
    size_t index = change_log_seek(log, after);
    const struct change_link *link;
    size_t n_left = 0;

    for (size_t i = 0; i < N_LINKS; i++) {
        n_left += positions[i] > after;
    }
    for (; (link = change_log_next(log, &index)) != NULL; n_left--) {
        assert_true(positions[link - links] > after);
        after = positions[link - links];
        assert_int_equal(change_log_get_position(log, link), after);
    }
    assert_int_equal(n_left, 0);
}

static void many_changes_keep_their_order_in_bounded_memory(void **state)
{
    struct change_link links[N_LINKS] = {{0}};
    int64_t positions[N_LINKS] = {0};
    int64_t last = FIRST;
    struct change_log log;
    unsigned seed = 1;

    (void)state;
    change_log_init(&log, SEED);
    for (unsigned step = 0; step < 50000; step++) {
        const int i = rand_r(&seed) % N_LINKS;

        if (rand_r(&seed) % 4 == 0) {
            change_log_remove(&log, &links[i]);
            positions[i] = 0;
        } else {
            push(&log, &links[i]);
            positions[i] = ++last;
        }
        assert_in_range(log.capacity, 0, 2 * N_LINKS);
        if (step % 100 == 0) {
            check_order(&log, links, positions, last - rand_r(&seed) % FIRST);
        }
    }
    change_log_clear(&log);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_link_has_only_its_last_position),
        cmocka_unit_test(positions_go_on_after_clearing),
        cmocka_unit_test(many_changes_keep_their_order_in_bounded_memory),
    };

    return cmocka_run_group_tests_name("traffic_change_log", tests, NULL, NULL);
}
