#include "test/lib/cmocka_all.h"
#include "traffic/diagnosis/host/losses.h"

#include <netinet/in.h>

#define ARRIVED   (1U << TRACE_ARRIVED)
#define UNROUTED  (1U << TRACE_UNROUTED)
#define PASSED    (ARRIVED | 1U << TRACE_PASSED)
#define ANSWERED  (PASSED | 1U << TRACE_ANSWERED)
#define DELIVERED (ANSWERED | 1U << TRACE_DELIVERED)
#define REFUSED   (PASSED | 1U << TRACE_REFUSED)

#define SECOND_US UINT64_C(1000000)
#define MINUTE_US (60 * SECOND_US)

/* SAMPLES end with 0, and are a second apart. */
static void expect(uint8_t protocol, const unsigned *samples, enum loss_kind kind, unsigned n)
{
    struct loss loss = {0};

    for (uint64_t i = 0; samples[i] != 0; i++) {
        loss_add_sample(&loss, protocol, samples[i], MINUTE_US + i * SECOND_US);
    }
    assert_int_equal(loss.kind, kind);
    assert_int_equal(loss.n_samples, n);
}

#define SAMPLES(...) ((const unsigned[]){__VA_ARGS__, 0})

static void the_last_stage_names_the_loss(void **state)
{
    (void)state;
    expect(IPPROTO_TCP, SAMPLES(ARRIVED, ARRIVED), LOSS_REQUESTS, 2);
    expect(IPPROTO_TCP, SAMPLES(ARRIVED, ANSWERED), LOSS_ANSWERS, 1);
    expect(IPPROTO_TCP, SAMPLES(ARRIVED, ARRIVED, PASSED), LOSS_NONE, 0);
    expect(IPPROTO_TCP, SAMPLES(ANSWERED, ANSWERED, REFUSED), LOSS_NONE, 0);
    expect(IPPROTO_TCP, SAMPLES(ARRIVED, ARRIVED | 1U << TRACE_DENIED), LOSS_REQUESTS, 1);
    expect(IPPROTO_TCP, SAMPLES(ARRIVED, ARRIVED, DELIVERED), LOSS_NONE, 0);
    expect(IPPROTO_TCP, SAMPLES(ANSWERED & ~ARRIVED), LOSS_NONE, 0);
    expect(IPPROTO_TCP, SAMPLES(UNROUTED, UNROUTED), LOSS_UNROUTED, 2);
    expect(IPPROTO_TCP, SAMPLES(UNROUTED, UNROUTED | DELIVERED), LOSS_NONE, 0);
    /* A flood with forged sources doesn't hide a failure of real clients. */
    expect(IPPROTO_TCP, SAMPLES(UNROUTED, ARRIVED, UNROUTED, ARRIVED), LOSS_REQUESTS, 2);
    expect(IPPROTO_TCP, SAMPLES(PASSED, UNROUTED, UNROUTED, UNROUTED), LOSS_NONE, 0);
}

static void udp_needs_no_answer(void **state)
{
    (void)state;
    expect(IPPROTO_UDP, SAMPLES(ARRIVED, PASSED), LOSS_NONE, 0);
    expect(IPPROTO_UDP, SAMPLES(UNROUTED | 1U << TRACE_PASSED), LOSS_NONE, 0);
    expect(IPPROTO_UDP, SAMPLES(ANSWERED, PASSED, PASSED, ANSWERED), LOSS_ANSWERS, 2);
    expect(IPPROTO_UDP, SAMPLES(ANSWERED, PASSED, PASSED, PASSED), LOSS_NONE, 0);
}

/* SAMPLES end with 0, and are a second apart. */
static bool are_stranded(const unsigned *samples, uint64_t later_us)
{
    struct unrouted_clients unrouted = {0};
    uint64_t now_us = MINUTE_US;

    for (size_t i = 0; samples[i] != 0; i++) {
        now_us += SECOND_US;
        unrouted_clients_add_sample(&unrouted, samples[i], now_us);
        unrouted_clients_add_sample(&unrouted, samples[i], now_us); /* A second port. */
    }
    return unrouted_clients_is_certain(&unrouted, now_us + later_us);
}

static void served_clients_dont_hide_those_without_a_route(void **state)
{
    const unsigned both = UNROUTED | DELIVERED;

    (void)state;
    assert_false(are_stranded(SAMPLES(both, both, DELIVERED), 0));
    assert_true(are_stranded(SAMPLES(both, both, DELIVERED, both), UNROUTED_MEMORY_US));
    assert_false(are_stranded(SAMPLES(both, both, both), UNROUTED_MEMORY_US + 1));
    /* Policy routing serves them. */
    assert_false(are_stranded(SAMPLES(both & ~ARRIVED, both & ~ARRIVED, both, both, both), 0));
    assert_true(are_stranded(SAMPLES(both & ~ARRIVED, both, both, both), 0));
}

static void old_failures_dont_count(void **state)
{
    struct loss loss = {0};

    (void)state;
    loss_add_sample(&loss, IPPROTO_TCP, ARRIVED, MINUTE_US);
    loss_add_sample(&loss, IPPROTO_TCP, ARRIVED, MINUTE_US + LOSS_MEMORY_US + 1);
    assert_int_equal(loss.n_samples, 1);
}

static bool is_full(struct conntrack_pressure *conntrack_pressure, long n_flows, uint32_t n_dropped,
                    uint32_t n_evicted)
{
    conntrack_pressure_add_sample(conntrack_pressure,
                                  &(struct tracking_sample){n_flows, 1000, n_dropped, n_evicted});
    return conntrack_pressure->is_full;
}

static void a_table_is_full_while_it_drops(void **state)
{
    struct conntrack_pressure conntrack_pressure = {0};

    (void)state;
    for (uint32_t i = 1; i < 5; i++) {
        assert_false(is_full(&conntrack_pressure, 1000, i, 1000 * i));
    }
    assert_false(is_full(&conntrack_pressure, 1000, 10, 4000));
    assert_true(is_full(&conntrack_pressure, 1000, 20, 4000));
    assert_true(is_full(&conntrack_pressure, 950, 20, 4000));
    assert_false(is_full(&conntrack_pressure, 949, 0, 0));
}

static void tries_become_rare(void **state)
{
    static const uint64_t pauses_min[] = {10, 20, 40, 80, 160, 160};
    struct backoff backoff = {0};
    uint64_t now_us = MINUTE_US;

    (void)state;
    for (size_t i = 0; i < sizeof(pauses_min) / sizeof(pauses_min[0]); i++) {
        backoff_add_fault(&backoff, now_us);
        assert_int_equal(backoff_has_ended(&backoff, true, now_us), i < 3);
        now_us += pauses_min[i] * MINUTE_US;
        assert_false(backoff_has_ended(&backoff, false, now_us - 1));
        assert_true(backoff_has_ended(&backoff, false, now_us));
    }
    now_us += 161 * MINUTE_US;
    backoff_add_fault(&backoff, now_us);
    assert_true(backoff_has_ended(&backoff, false, now_us + 10 * MINUTE_US));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_stage_names_the_loss),
        cmocka_unit_test(udp_needs_no_answer),
        cmocka_unit_test(served_clients_dont_hide_those_without_a_route),
        cmocka_unit_test(old_failures_dont_count),
        cmocka_unit_test(a_table_is_full_while_it_drops),
        cmocka_unit_test(tries_become_rare),
    };

    return cmocka_run_group_tests_name("losses", tests, NULL, NULL);
}
