#include "test/lib/cmocka_all.h"
#include "traffic/diagnosis/host/capacity.h"
#include "traffic/dataplane/nat/source_ports.h"

#include <netinet/in.h>
#include <sys/param.h>

#define TIME_WAIT_S 63
#define NEVER       UINT64_MAX

struct outcome {
    uint64_t warned_s;
    unsigned n_changes; /* Beginnings and ends of the warning. */
    unsigned n_counts;
};

/* Runs ten minutes of RATE connections a second, whose flows last LIFETIME_S, beside N_OPEN long ones.
 * The counters are read every two seconds. */
static struct outcome run(uint64_t rate, uint64_t lifetime_s, uint64_t n_open)
{
    const uint64_t lasting_s = lifetime_s - MIN(lifetime_s, SOURCE_PORTS_BRIEF_S);
    struct capacity_sample sample = {.limit = SOURCE_PORTS, .n_used = n_open, .rate = rate};
    struct outcome outcome = {.warned_s = NEVER};
    struct capacity capacity = {0};
    uint64_t n_before = n_open;
    uint64_t counted_s = 0;

    for (uint64_t now_s = 2; now_s <= 600; now_s += 2) {
        const uint64_t n_new = rate * (now_s - counted_s);
        const uint64_t n_lasting = MIN(n_open + rate * MIN(now_s, lasting_s), SOURCE_PORTS);
        const bool warned = capacity.warns;

        if (!capacity_needs_count(SOURCE_PORTS, sample.n_used, n_new)) {
            continue;
        }
        sample.n_used = MIN(n_open + rate * MIN(now_s, lifetime_s), SOURCE_PORTS);
        sample.growth = capacity_estimate_growth(n_before, n_lasting, n_new, rate);
        capacity_add_sample(&capacity, &sample, now_s * 1000);
        n_before = n_lasting;
        counted_s = now_s;
        outcome.n_counts++;
        outcome.n_changes += capacity.warns != warned;
        outcome.warned_s = capacity.warns ? MIN(outcome.warned_s, now_s) : outcome.warned_s;
    }
    return outcome;
}

static void a_high_rate_warns_before_half_of_the_ports_are_gone(void **state)
{
    const struct outcome outcome = run(2000, TIME_WAIT_S, 0);

    (void)state;
    assert_int_equal(outcome.warned_s, 10);
    assert_int_equal(outcome.n_changes, 1);
}

static void a_rate_that_fits_causes_no_warning_and_few_counts(void **state)
{
    (void)state;
    assert_int_equal(run(500, TIME_WAIT_S, 0).n_changes, 0);
    assert_in_range(run(500, TIME_WAIT_S, 0).n_counts, 30, 40);
    assert_int_equal(run(5000, 5, 0).n_changes, 0);
    assert_int_equal(run(3000, SOURCE_PORTS_BRIEF_S, 0).n_changes, 0);
    assert_int_equal(run(0, TIME_WAIT_S, 50000).n_counts, 0);
}

static void long_connections_and_brief_flows_count(void **state)
{
    (void)state;
    assert_in_range(run(500, TIME_WAIT_S, 30000).warned_s, 1, 50);
    assert_in_range(run(100, 1000000, 0).warned_s, 517, 570);
    assert_in_range(run(11000, 5, 0).warned_s, 1, 6);
}

static void no_steady_rate_makes_the_warning_return(void **state)
{
    (void)state;
    for (uint64_t rate = 10; rate < 3000; rate += 10) {
        const struct outcome outcome = run(rate, TIME_WAIT_S, 0);

        assert_in_range(outcome.n_changes, 0, 2);
        assert_true(rate * TIME_WAIT_S < SOURCE_PORTS || outcome.warned_s * rate < 45000);
    }
}

static bool warns(struct capacity *capacity, uint64_t n_used, uint64_t rate, uint64_t now_s)
{
    const struct capacity_sample sample = {.limit = 10000, .n_used = n_used, .rate = rate};

    capacity_add_sample(capacity, &sample, now_s * 1000);
    return capacity->warns;
}

static void a_warning_ends_late(void **state)
{
    struct capacity capacity = {0};

    (void)state;
    assert_false(warns(&capacity, 7999, 0, 1));
    assert_true(warns(&capacity, 8000, 0, 2));
    assert_true(warns(&capacity, 7000, 0, 100));
    assert_true(warns(&capacity, 0, 0, 129));
    assert_false(warns(&capacity, 6999, 0, 130));
    assert_false(warns(&capacity, 7999, 0, 131));
    capacity_add_sample(&capacity, &(struct capacity_sample){.n_used = 9000}, 132000);
    assert_false(capacity.warns);
}

static void the_figures_follow_only_large_changes(void **state)
{
    struct capacity capacity = {0};

    (void)state;
    assert_true(warns(&capacity, 8123, 2049, 1));
    assert_true(warns(&capacity, 8123, 4000, 10));
    assert_true(warns(&capacity, 9900, 2400, 20));
    assert_int_equal(capacity.n_used, 8100);
    assert_int_equal(capacity.rate, 2000);
    assert_true(warns(&capacity, 9950, 1234, 21));
    assert_int_equal(capacity.n_used, 9900);
    assert_int_equal(capacity.rate, 1200);
}

static struct ip host(unsigned number)
{
    return (struct ip){.family = 4, .bytes = {10, 0, (uint8_t)(number >> 8), (uint8_t)number}};
}

static void add_flows(struct source_ports *ports, const struct flow *flow, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        source_ports_add(ports, flow);
    }
}

static void ports_are_counted_for_each_source_and_target(void **state)
{
    struct flow flow = {.protocol = IPPROTO_TCP,
                        .is_translated = true,
                        .client = host(1),
                        .address = host(81),
                        .source = host(2),
                        .target = host(3),
                        .target_port = 80,
                        .left_s = SOURCE_PORTS_BRIEF_S};
    struct source_ports ports = {0};
    struct buffer out = {0};
    const struct port_use *uses;

    (void)state;
    add_flows(&ports, &flow, 3);
    flow.address = host(80); /* It shares the source. */
    flow.left_s++;
    add_flows(&ports, &flow, 4);
    flow.target_port = 81;
    add_flows(&ports, &flow, 6);
    flow.source = host(4);
    add_flows(&ports, &flow, 2);
    flow.protocol = IPPROTO_UDP;
    add_flows(&ports, &flow, 5);
    flow.source = flow.client;
    add_flows(&ports, &flow, 9);

    source_ports_finish(&ports, &out);
    uses = (const void *)out.data;
    assert_int_equal(out.size, 3 * sizeof *uses);
    assert_int_equal(uses[0].target_port, 80);
    assert_int_equal(uses[0].address.bytes[3], 80);
    assert_int_equal(uses[0].n_used, 7);
    assert_int_equal(uses[0].n_lasting, 4);
    assert_int_equal(uses[1].key.protocol, IPPROTO_UDP);
    assert_int_equal(uses[1].n_used, 5);
    assert_int_equal(uses[2].n_used, 2);
    buffer_close(&out);
}

static void only_the_fullest_are_listed(void **state)
{
    struct flow flow = {.protocol = IPPROTO_UDP, .is_translated = true, .source = host(2)};
    struct source_ports ports = {0};
    struct buffer out = {0};

    (void)state;
    for (unsigned i = 0; i <= SOURCE_PORTS_LISTED_MAX; i++) {
        flow.target = host(i);
        add_flows(&ports, &flow, i == SOURCE_PORTS_LISTED_MAX ? 2 : 1);
    }
    source_ports_finish(&ports, &out);
    assert_int_equal(out.size, SOURCE_PORTS_LISTED_MAX * sizeof(struct port_use));
    assert_int_equal(((const struct port_use *)(const void *)out.data)->n_used, 2);
    buffer_close(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_high_rate_warns_before_half_of_the_ports_are_gone),
        cmocka_unit_test(a_rate_that_fits_causes_no_warning_and_few_counts),
        cmocka_unit_test(long_connections_and_brief_flows_count),
        cmocka_unit_test(no_steady_rate_makes_the_warning_return),
        cmocka_unit_test(a_warning_ends_late),
        cmocka_unit_test(the_figures_follow_only_large_changes),
        cmocka_unit_test(ports_are_counted_for_each_source_and_target),
        cmocka_unit_test(only_the_fullest_are_listed),
    };

    return cmocka_run_group_tests_name("capacity", tests, NULL, NULL);
}
