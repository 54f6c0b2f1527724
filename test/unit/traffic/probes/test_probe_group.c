/* The pure parts of the probes of direct return: how often a probe group is probed, and the packets. */
#include "traffic/probes/probe_group.h"
#include "traffic/net/tcp_segment.h"

#include <netinet/tcp.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#define INTERVAL_MS 10000

static void only_a_large_probe_group_is_probed_less_often(void **state)
{
    struct probe_group probe_group = {
        .n_members = {[CHECK_ONLINE] = 1000, [CHECK_OFFLINE] = 10000}};

    (void)state;
    assert_int_equal(
        probe_group_interval_ms(&probe_group, &(struct probe_count){CHECK_ONLINE, 0}, INTERVAL_MS),
        INTERVAL_MS);
    assert_int_equal(
        probe_group_interval_ms(&probe_group, &(struct probe_count){CHECK_OFFLINE, 0}, INTERVAL_MS),
        100000);
    assert_int_equal(
        probe_group_interval_ms(&probe_group, &(struct probe_count){CHECK_OFFLINE, 1}, INTERVAL_MS),
        INTERVAL_MS);
}

/* N members with BEFORE contradict it, and the last one changes. */
static enum probe_group_effect contradict(struct probe_group *probe_group, enum check_status before,
                                          unsigned n, uint64_t now_ms)
{
    bool has_passed = before == CHECK_OFFLINE;

    while (--n > 0) {
        assert_int_equal(
            probe_group_count(probe_group, before, before, has_passed, INTERVAL_MS, now_ms),
            PROBE_GROUP_NONE);
    }
    return probe_group_count(probe_group, before, has_passed ? CHECK_ONLINE : CHECK_OFFLINE,
                             has_passed, INTERVAL_MS, now_ms);
}

static void only_a_quorum_speaks_for_a_large_probe_group(void **state)
{
    struct probe_group small = {.n_members[CHECK_ONLINE] = 1000};
    struct probe_group probe_group = {.n_members = {[CHECK_ONLINE] = 5000, [CHECK_OFFLINE] = 5000}};

    (void)state;
    assert_int_equal(contradict(&small, CHECK_ONLINE, 2 * PROBE_GROUP_QUORUM, 0), PROBE_GROUP_NONE);
    assert_int_equal(small.n_members[CHECK_OFFLINE], 1);

    assert_int_equal(contradict(&probe_group, CHECK_ONLINE, PROBE_GROUP_QUORUM - 1, 0),
                     PROBE_GROUP_NONE);
    assert_int_equal(
        probe_group_count(&probe_group, CHECK_ONLINE, CHECK_ONLINE, true, INTERVAL_MS, 0),
        PROBE_GROUP_NONE);
    assert_int_equal(contradict(&probe_group, CHECK_ONLINE, PROBE_GROUP_QUORUM - 1, 0),
                     PROBE_GROUP_NONE);
    assert_int_equal(contradict(&probe_group, CHECK_ONLINE, 1, 0), PROBE_GROUP_FAILS);

    assert_int_equal(contradict(&probe_group, CHECK_OFFLINE, PROBE_GROUP_QUORUM, 0),
                     PROBE_GROUP_RECOVERS);
    assert_int_equal(contradict(&probe_group, CHECK_OFFLINE, PROBE_GROUP_QUORUM, INTERVAL_MS - 1),
                     PROBE_GROUP_NONE);
    assert_int_equal(contradict(&probe_group, CHECK_OFFLINE, PROBE_GROUP_QUORUM, INTERVAL_MS),
                     PROBE_GROUP_RECOVERS);
}

/* The copy has no byte to spare, for AddressSanitizer. */
static bool parses(const uint8_t *packet, size_t size)
{
    uint8_t *copy = malloc(size);
    struct tcp_segment segment;
    bool is_valid;

    assert_non_null(copy);
    memcpy(copy, packet, size);
    is_valid = tcp_segment_parse(copy, size, &segment);
    assert_true(!is_valid ||
                (segment.size <= size && segment.data + segment.size <= (const char *)copy + size));
    free(copy);
    return is_valid;
}

static void a_damaged_segment_is_refused_or_stays_in_its_packet(void **state)
{
    (void)state;
    for (int family = 4; family <= 6; family += 2) {
        const struct tcp_segment sent = {.from = {{family, {1, 2, 3, 4}}, 50000},
                                         .to = {{family, {5, 6, 7, 8}}, 80},
                                         .sequence = 0xfffffffe,
                                         .acknowledged = 7,
                                         .flags = TH_ACK,
                                         .data = "odd",
                                         .size = 3};
        uint8_t packet[TCP_SEGMENT_SIZE_MAX];
        size_t size = tcp_segment_write(&sent, packet);
        struct tcp_segment got;

        assert_true(tcp_segment_parse(packet, size + 2, &got)); /* Ethernet pads short frames. */
        assert_memory_equal(&got, &sent, offsetof(struct tcp_segment, flags) + 1);
        assert_int_equal(got.size, 3);
        assert_memory_equal(got.data, "odd", 3);
        for (size_t at = 0; at < size; at++) {
            uint8_t byte = packet[at];

            assert_true(at == 0 || !parses(packet, at));
            for (unsigned value = 0; value <= UINT8_MAX; value++) {
                packet[at] = (uint8_t)value;
                parses(packet, size);
            }
            packet[at] = byte;
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_large_probe_group_is_probed_less_often),
        cmocka_unit_test(only_a_quorum_speaks_for_a_large_probe_group),
        cmocka_unit_test(a_damaged_segment_is_refused_or_stays_in_its_packet),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
