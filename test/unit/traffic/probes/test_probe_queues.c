/* The shares of tenants in a node's probes, on simulated time. */
#include "test/lib/cmocka_all.h"

#include "traffic/probes/probe_queues.h"

#define N_CONNECTIONS 4096
#define N_PROBES      5000

enum { ORDINARY, LOUD, QUIET, N_TENANTS };

static struct probe_queues queues;
static struct queue links[N_TENANTS][N_PROBES];

static struct check_settings settings_of(uint64_t tenant)
{
    return (struct check_settings){
        .interval_ms = 2000, .has_default_interval = true, .tenant = tenant};
}

static void join(uint64_t tenant, size_t n)
{
    const struct check_settings settings = settings_of(tenant);

    for (size_t i = 0; i < n; i++) {
        probe_queues_join(&queues, &settings);
        queue_init(&links[tenant][i]);
    }
}

static void leave(uint64_t tenant, size_t n)
{
    const struct check_settings settings = settings_of(tenant);

    for (size_t i = 0; i < n; i++) {
        queue_remove(&links[tenant][i]);
        probe_queues_leave(&queues, &settings);
    }
}

static int set_up(void **state)
{
    (void)state;
    probe_queues_init(&queues, N_CONNECTIONS);
    join(ORDINARY, 1);
    join(LOUD, N_PROBES);
    join(QUIET, 1);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    leave(ORDINARY, 1);
    leave(LOUD, N_PROBES);
    leave(QUIET, 1);
    probe_queues_close(&queues);
    return 0;
}

static void push_all(enum queue_kind kind)
{
    for (size_t i = 0; i < N_PROBES; i++) {
        probe_queues_push(&queues, LOUD, kind, &links[LOUD][i], 0);
    }
}

static void expect_others_start(enum queue_kind kind, uint64_t now_ms)
{
    bool is_paced;

    probe_queues_push(&queues, ORDINARY, kind, links[ORDINARY], now_ms);
    probe_queues_push(&queues, QUIET, kind, links[QUIET], now_ms);
    assert_ptr_equal(probe_queues_pop(&queues, now_ms, &is_paced), links[ORDINARY]);
    assert_ptr_equal(probe_queues_pop(&queues, now_ms, &is_paced), links[QUIET]);
}

static void expect_behind(uint64_t now_ms, size_t n)
{
    struct usage_counts behind = {0};

    probe_queues_find_behind(&queues, now_ms, &behind);
    assert_int_equal(behind.table.n_entries, n);
    assert_int_equal(usage_counts_get(&behind, LOUD), n);
    usage_counts_close(&behind);
}

/* Returns how many places TENANT has got. */
static size_t occupy_all(uint64_t tenant)
{
    size_t n = 0;

    for (; probe_queues_have_room(&queues, tenant, QUEUE_SLOW); n++) {
        probe_queues_occupy(&queues, tenant, QUEUE_SLOW);
    }
    return n;
}

static void a_tenant_has_a_sixteenth_and_the_spare_places(void **state)
{
    bool is_paced;

    (void)state;
    assert_int_equal(occupy_all(LOUD), 1024);
    push_all(QUEUE_SLOW);
    assert_null(probe_queues_pop(&queues, 0, &is_paced));
    assert_false(is_paced);
    expect_others_start(QUEUE_SLOW, 0);
    expect_behind(PROBE_QUEUES_BEHIND_MS - 1, 0);
    expect_behind(PROBE_QUEUES_BEHIND_MS, 1);

    assert_int_equal(occupy_all(QUIET), 128);
    for (size_t i = 0; i < 1024; i++) {
        /* The last of these makes a spare place. */
        assert_int_equal(probe_queues_vacate(&queues, LOUD, QUEUE_SLOW), i <= 128);
    }
    assert_int_equal(occupy_all(ORDINARY), 2048 - 128);
    for (size_t i = 0; i < 2048; i++) {
        /* Only the tenant may wait for the place that leaves half of them free. */
        assert_int_equal(
            probe_queues_vacate(&queues, i < 2048 - 128 ? ORDINARY : QUIET, QUEUE_SLOW),
            i == 0 || i == 1024);
    }
}

static void a_tenant_has_a_pace(void **state)
{
    size_t n_started[2] = {0}; /* Light ones in the first second, and heavy ones in the next. */

    (void)state;
    push_all(QUEUE_UDP);
    for (uint64_t now_ms = 0; now_ms < 2000; now_ms += 4) {
        bool is_paced;

        for (; probe_queues_pop(&queues, now_ms, &is_paced) != NULL; n_started[now_ms / 1000]++) {
            probe_queues_charge(&queues, LOUD, now_ms >= 1000, now_ms);
        }
        assert_true(is_paced);
        expect_others_start(QUEUE_UDP, now_ms);
    }
    assert_in_range(n_started[0], 2000, 2064);
    assert_in_range(n_started[1], 399, 401);
}

static void a_tenant_stretches_only_its_own_interval(void **state)
{
    (void)state;
    for (uint64_t tenant = 0; tenant <= N_TENANTS; tenant++) {
        const struct check_settings settings = settings_of(tenant);

        assert_int_equal(probe_queues_interval_ms(&queues, &settings),
                         tenant == LOUD ? 5000 : 2000);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_tenant_has_a_sixteenth_and_the_spare_places, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_tenant_has_a_pace, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_tenant_stretches_only_its_own_interval, set_up,
                                        tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
