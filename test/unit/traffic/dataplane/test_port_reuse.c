#include "test/lib/cmocka_all.h"
#include "traffic/dataplane/nat/timeouts.h"
#include "traffic/dataplane/nat/nat.h"
#include "traffic/dataplane/nat/port_reuse.h"

#include <linux/netfilter/nf_conntrack_tcp.h>

#define SOME_DAY_S 1800000000

static uint32_t draw(uint64_t *state)
{
    *state = *state * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(*state >> 32);
}

/* The test of a TIME_WAIT in RFC 1122, 4.2.2.13. */
static bool is_newer(uint32_t sequence, uint32_t closed)
{
    return sequence != closed && sequence - closed < UINT32_C(1) << 31;
}

static void a_later_syn_in_the_same_block_is_newer(void **state)
{
    uint64_t seed = 1;
    unsigned n_meetings = 0;

    (void)state;
    for (unsigned i = 0; i < 1000000; i++) {
        const uint64_t closed_s = SOME_DAY_S + draw(&seed) % 100000;
        const uint64_t later_s =
            closed_s + PORT_REUSE_WAIT_S + draw(&seed) % (PORT_ORDER_S - PORT_REUSE_WAIT_S + 1);
        const uint32_t closed = draw(&seed);
        const uint32_t later = draw(&seed);
        const uint32_t block = port_reuse_get_block(closed, port_reuse_get_tick(closed_s));

        assert_in_range(block, 0, PORT_BLOCKS - 1);
        if (block == port_reuse_get_block(later, port_reuse_get_tick(later_s))) {
            assert_true(is_newer(later, closed));
            n_meetings++;
        }
    }
    assert_in_range(n_meetings, 15000, 16250); /* Each block gets the same share. */
}

static void lost_data_and_long_connections_keep_their_ports(void **state)
{
    static const struct {
        uint8_t tcp_state;
        uint32_t left_s;
        bool has_unacknowledged;
        bool is_closed_by_target;
        uint32_t age_s;
        bool is_too_early;
    } rows[] = {
        {TCP_CONNTRACK_TIME_WAIT, 5, false, true, 60, false},
        {TCP_CONNTRACK_TIME_WAIT, 5, false, true, 61, true},
        {TCP_CONNTRACK_TIME_WAIT, 5, false, false, 1000, false}, /* The target isn't waiting. */
        {TCP_CONNTRACK_TIME_WAIT, 5, true, false, 0, true},
        {TCP_CONNTRACK_TIME_WAIT, 62, true, true, 1000, false}, /* It has the usual timeout. */
        {TCP_CONNTRACK_CLOSE, 5, true, true, 1000, false},
        {TCP_CONNTRACK_ESTABLISHED, 2, true, false, 1000, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct flow flow = {.tcp_state = rows[i].tcp_state,
                                  .left_s = rows[i].left_s,
                                  .has_unacknowledged = rows[i].has_unacknowledged,
                                  .is_closed_by_target = rows[i].is_closed_by_target};

        assert_int_equal(timeouts_is_reuse_too_early(&flow, rows[i].age_s), rows[i].is_too_early);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_later_syn_in_the_same_block_is_newer),
        cmocka_unit_test(lost_data_and_long_connections_keep_their_ports),
    };

    return cmocka_run_group_tests_name("port_reuse", tests, NULL, NULL);
}
