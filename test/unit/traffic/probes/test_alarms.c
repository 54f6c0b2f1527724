/* Alarms under seeded sets and cancellations, compared with a plain table of their times. */
#include "traffic/probes/alarms.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#define N_ALARMS  500
#define N_CHANGES 20000
#define SPAN_MS   20

static uv_loop_t loop;
static struct alarms alarms;
static struct alarm all[N_ALARMS];
static uint64_t due_ms[N_ALARMS]; /* 0: it isn't set. */
static unsigned seed = 1;
static unsigned n_changes;
static unsigned n_rung;

static void on_ring(struct alarm *alarm);

static void change_any(void)
{
    int i = rand_r(&seed) % N_ALARMS;

    n_changes++;
    if (rand_r(&seed) % 4 == 0) {
        due_ms[i] = 0;
        alarm_cancel(&all[i]);
    } else {
        due_ms[i] = uv_now(&loop) + 1 + (unsigned)rand_r(&seed) % SPAN_MS;
        alarm_set(&alarms, &all[i], due_ms[i], on_ring);
    }
}

static void on_ring(struct alarm *alarm)
{
    uint64_t own_ms = due_ms[alarm - all];

    assert_in_range(own_ms, 1, uv_now(&loop));
    for (size_t i = 0; i < N_ALARMS; i++) {
        assert_true(due_ms[i] == 0 || due_ms[i] >= own_ms);
    }
    due_ms[alarm - all] = 0;
    n_rung++;
    for (unsigned n = 0; n < 3 && n_changes < N_CHANGES; n++) {
        change_any();
    }
}

static void each_rings_once_and_in_order(void **state)
{
    (void)state;
    assert_int_equal(uv_loop_init(&loop), 0);
    alarms_init(&alarms, &loop);
    while (n_changes < 2 * N_ALARMS) {
        change_any();
    }
    assert_int_equal(n_rung, 0);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(n_changes, N_CHANGES);
    for (size_t i = 0; i < N_ALARMS; i++) {
        assert_int_equal(due_ms[i], 0);
    }
    uv_close((uv_handle_t *)&alarms.timer, NULL);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&loop), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_rings_once_and_in_order)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
