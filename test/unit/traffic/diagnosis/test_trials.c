/* The packets of tries, and when failed tries are a fault. */
#include "test/unit/traffic/plan_fixture.h"
#include "traffic/net/checksum.h"
#include "traffic/net/trial_mark.h"
#include "traffic/net/tcp_segment.h"
#include "traffic/diagnosis/selftest/failure_level.h"
#include "traffic/diagnosis/selftest/router_way.h"
#include "traffic/diagnosis/selftest/trial_excuse.h"

#include <netinet/tcp.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

struct family {
    const char *own;
    const char *listen;
    const char *other;
    uint8_t icmp;
    uint8_t unreachable, no_port, exceeded, too_big;
};

static const struct family families[] = {
    {"192.0.2.1", "192.0.2.80", "192.0.2.4", IPPROTO_ICMP, 3, 3, 11, 12},
    {"2001:db8::1", "2001:db8::80", "2001:db8::4", IPPROTO_ICMPV6, 1, 4, 3, 2},
};

static struct probe_target end_of(const char *text, uint32_t port)
{
    struct probe_target end = {.port = port};

    assert_true(ip_parse(text, &end.address));
    return end;
}

static struct trial_ends ends_of(const struct family *family, uint8_t protocol)
{
    return (struct trial_ends){end_of(family->own, TRIAL_PORT_FIRST), end_of(family->listen, 80),
                               protocol, UINT32_MAX};
}

/* Also judges each beginning of the packet from a copy of that size, for the sanitizers. */
static enum trial_outcome judge(const struct trial_ends *ends, const uint8_t *data, size_t size)
{
    struct trial_result result = {0};

    for (size_t n = 1; n <= size; n++) {
        uint8_t *copy = malloc(n);
        struct ip_packet packet;

        assert_non_null(copy);
        memcpy(copy, data, n);
        result = ip_packet_parse(copy, n, &packet) ? trial_packet_judge(ends, &packet)
                                                   : (struct trial_result){0};
        free(copy);
    }
    assert_int_equal(result.sender.family != 0, result.outcome != TRIAL_SILENT);
    return result.outcome;
}

static enum trial_outcome answer(const struct trial_ends *ends, struct probe_target from,
                                 uint8_t flags, uint32_t acknowledged)
{
    const struct tcp_segment segment = {
        .from = from, .to = ends->from, .flags = flags, .acknowledged = acknowledged};
    uint8_t data[TCP_SEGMENT_SIZE_MAX];

    return judge(ends, data, tcp_segment_write(&segment, data));
}

static void test_segments(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        const struct trial_ends ends = ends_of(&families[i], IPPROTO_TCP);
        const struct probe_target other = end_of(families[i].other, 8080);
        struct trial_ends translated = ends;
        uint8_t data[TRIAL_PACKET_SIZE_MAX];

        assert_int_equal(answer(&ends, ends.to, TH_SYN | TH_ACK, 0), TRIAL_ANSWERED);
        assert_int_equal(answer(&ends, ends.to, TH_RST | TH_ACK, 0), TRIAL_REFUSED);
        assert_int_equal(answer(&ends, other, TH_SYN | TH_ACK, 0), TRIAL_WRONG_SOURCE);
        /* These belong to earlier tries, or are forged. */
        assert_int_equal(answer(&ends, ends.to, TH_SYN | TH_ACK, 1), TRIAL_SILENT);
        assert_int_equal(answer(&ends, ends.to, TH_RST, 0), TRIAL_SILENT);
        assert_int_equal(answer(&ends, ends.to, TH_ACK, 0), TRIAL_SILENT);

        translated.to = other;
        assert_int_equal(judge(&ends, data, trial_packet_write_request(&translated, NULL, 0, data)),
                         TRIAL_RETURNED);
        assert_int_equal(judge(&ends, data, trial_packet_write_reset(&ends, data)), TRIAL_SILENT);
    }
}

static void test_datagrams(void **state)
{
    static char payload[TRIAL_PAYLOAD_MAX] = "odd";

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        const struct trial_ends ends = ends_of(&families[i], IPPROTO_UDP);
        struct trial_ends back;
        uint8_t data[TRIAL_PACKET_SIZE_MAX];
        size_t size = trial_packet_write_request(&ends, payload, 3, data);
        size_t addresses_size = i == 0 ? 8 : 32;
        struct ip_packet packet;
        uint8_t rest[2];

        assert_true(ip_packet_parse(data, size, &packet));
        assert_int_equal(packet.mark, TRIAL_MARK);
        assert_memory_equal(packet.payload + 8, "odd", 3);
        checksum_put(
            checksum_add(IPPROTO_UDP + 11, packet.payload - addresses_size, addresses_size + 12),
            rest);
        assert_int_equal(ip_packet_get_16(rest), 0);
        assert_int_equal(judge(&ends, data, size), TRIAL_RETURNED);
        back = ends;
        back.to = end_of(families[i].other, 8080);
        assert_int_equal(judge(&ends, data, trial_packet_write_request(&back, NULL, 0, data)),
                         TRIAL_RETURNED);

        back = (struct trial_ends){ends.to, ends.from, IPPROTO_UDP, 0};
        size = trial_packet_write_request(&back, payload, sizeof payload, data);
        assert_int_equal(size, ip_packet_header_size(ends.to.address.family) + 8 + sizeof payload);
        assert_int_equal(judge(&ends, data, TRIAL_PACKET_READ_SIZE), TRIAL_ANSWERED);
        back.from = end_of(families[i].other, 80);
        assert_int_equal(judge(&ends, data, trial_packet_write_request(&back, NULL, 0, data)),
                         TRIAL_WRONG_SOURCE);
        back.to.port++;
        assert_int_equal(judge(&ends, data, trial_packet_write_request(&back, NULL, 0, data)),
                         TRIAL_SILENT);
    }
}

/* The error quotes only the first eight bytes of the request of QUOTED. */
static enum trial_outcome report(const struct family *family, const struct trial_ends *ends,
                                 const struct trial_ends *quoted, uint8_t type, uint8_t code)
{
    size_t header_size = ip_packet_header_size(ends->to.address.family);
    const struct ip_packet packet = {.from = end_of(family->other, 0).address,
                                     .to = ends->from.address,
                                     .protocol = family->icmp,
                                     .size = 8 + header_size + 8};
    uint8_t data[IP_PACKET_HEADER_MAX + 8 + TRIAL_PACKET_SIZE_MAX] = {0};

    data[header_size] = type;
    data[header_size + 1] = code;
    trial_packet_write_request(quoted, NULL, 0, data + header_size + 8);
    return judge(ends, data, ip_packet_finish(&packet, 2, data));
}

static void test_errors(void **state)
{
    (void)state;
    for (size_t i = 0; i < 4; i++) {
        const struct family *f = &families[i % 2];
        const struct trial_ends ends = ends_of(f, i < 2 ? IPPROTO_TCP : IPPROTO_UDP);
        struct trial_ends other = ends;

        other.from.port++;
        assert_int_equal(report(f, &ends, &ends, f->unreachable, f->no_port), TRIAL_REFUSED);
        assert_int_equal(report(f, &ends, &ends, f->unreachable, 0), TRIAL_UNREACHABLE);
        assert_int_equal(report(f, &ends, &ends, f->exceeded, 0), TRIAL_UNREACHABLE);
        assert_int_equal(report(f, &ends, &ends, f->too_big, 0), TRIAL_SILENT);
        assert_int_equal(report(f, &ends, &other, f->unreachable, 0), TRIAL_SILENT);
    }
}

/* Each digit of FAILURES is the number of failed tries in one series. Returns a letter for each
 * state that follows. */
static const char *advance(const char *failures, size_t n_failing_ports)
{
    static char states[16];
    enum failure_level failure_level = FAILURE_LEVEL_NONE;
    size_t n = 0;

    for (; failures[n] != '\0'; n++) {
        const struct trial_tally tally = {
            .n_trials = failure_level_count_trials(failure_level, n_failing_ports),
            .n_failed = (unsigned)(failures[n] - '0')};

        assert_true(tally.n_failed <= tally.n_trials);
        failure_level = failure_level_advance(failure_level, &tally);
        states[n] = "-rTPF"[failure_level];
    }
    states[n] = '\0';
    return states;
}

static void test_a_fault_takes_a_series(void **state)
{
    (void)state;
    assert_string_equal(advance("010", 1), "-r-");
    assert_string_equal(advance("11110", 1), "rrrr-");
    assert_string_equal(advance("18110", 1), "rTTT-");
    assert_string_equal(advance("12101800", 1), "rPPFPT--");
    assert_string_equal(advance("1300", MANY_FAILING_PORTS), "rPF-");
    assert_string_equal(advance("1301410", MANY_FAILING_PORTS + 1), "rP-rTT-");
}

static void test_only_the_first_ports_are_tried(void **state)
{
    struct check_settings settings = {0};
    struct service_check check = {0};
    struct target target = {.state = TARGET_ACTIVE};
    struct service_port ports[TRIAL_PLAN_PORTS_MAX + 1];
    const struct service service = {.ports = ports,
                                    .n_ports = TRIAL_PLAN_PORTS_MAX + 1,
                                    .checks = &check,
                                    .n_checks = 1,
                                    .settings = &settings};
    struct trial_plan plan;

    (void)state;
    for (uint16_t i = 0; i <= TRIAL_PLAN_PORTS_MAX; i++) {
        ports[i] =
            (struct service_port){.protocol = IPPROTO_TCP, .targets = &target, .n_targets = 1};
        ports[i].first = ports[i].last = (uint16_t)(80 + i);
    }
    trial_plan_make(&(struct catalog_record){0}, PLAN_OF(&service), false, &plan);
    assert_int_equal(plan.n_ports, 16);
    assert_non_null(trial_plan_find(&plan, IPPROTO_TCP, 95));
    assert_null(trial_plan_find(&plan, IPPROTO_TCP, 96));
}

static void only_the_fate_of_real_clients_excuses_failed_trials(void **state)
{
    static const struct {
        struct trial_evidence evidence;
        enum trial_excuse excuse;
    } cases[] = {
        {{.clients = CLIENTS_UNKNOWN}, EXCUSE_NONE},
        {{.clients = CLIENTS_SERVED, .is_guarded = true}, EXCUSE_SERVED},
        {{.clients = CLIENTS_SERVED, .hits_clients = true}, EXCUSE_NONE},
        {{.was_singled_out = true}, EXCUSE_SERVED},
        {{.is_guarded = true, .has_other_way = true}, EXCUSE_GUARDED},
        {{.is_unused = true}, EXCUSE_UNUSED},
        {{.is_unused = true, .has_wrong_source = true}, EXCUSE_NONE},
        {{.has_other_way = true}, EXCUSE_OTHER_WAY},
        {{.clients = CLIENTS_FAILING, .is_guarded = true, .has_other_way = true}, EXCUSE_NONE},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(trial_excuse_find(&cases[i].evidence), cases[i].excuse);
    }
}

/* EVENTS has a letter for each enum router_event, and STATES one for each result. */
static struct router_way assert_router_states(const char *events, const char *states)
{
    static const char letters[] = "pfcvr";
    struct router_way way = {0};
    char seen[32] = "";

    for (size_t i = 0; events[i] != '\0'; i++) {
        way = router_way_advance(way, (enum router_event)(strchr(letters, events[i]) - letters));
        seen[i] = "UEPSF"[way.state];
    }
    assert_string_equal(seen, states);
    return way;
}

static void only_a_way_through_the_router_that_has_worked_can_fail(void **state)
{
    struct router_way way = assert_router_states("ffffffffffv", "UUUUUUUUUUU");

    (void)state;
    assert_false(router_way_is_due(way, true, 128));
    assert_true(router_way_is_due(way, false, 256));
    assert_router_states("pfpfffp", "PSPSFFP");
    assert_router_states("pffcffp", "PSFEEEP");
    assert_router_states("ffrfrfr", "UUPSSFF");
    assert_router_states("rfcrff", "PSEEEE");
    way = assert_router_states("pffv", "PSFP");
    assert_true(router_way_is_due(way, true, 1));
    assert_false(router_way_is_due(way, false, 0));
}

static void all_nodes_together_send_one_trial_in_an_interval(void **state)
{
    static const struct {
        struct trial_pace pace;
        uint64_t pause_ms;
    } cases[] = {
        {{.interval_ms = 30000, .n_nodes = 1}, 30000},
        {{.interval_ms = 30000, .n_nodes = 2}, 60000},
        {{.interval_ms = 2000, .n_nodes = 9}, 6000},
        {{.interval_ms = 2000, .n_nodes = 9, .is_bgp = true}, 16000},
        {{.interval_ms = 2000, .n_nodes = 1, .is_bgp = true}, 2000},
        {{.interval_ms = 0, .n_nodes = 3}, 15000},
    };
    const uint64_t duration_ms = 240000;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        unsigned n = 0;

        assert_int_equal(trial_pace_pause_ms(cases[i].pace), cases[i].pause_ms);
        assert_true(trial_pace_is_due(cases[i].pace, 0, 1));
        for (uint64_t asked_ms = 700; asked_ms < duration_ms; asked_ms += 2000) {
            n += trial_pace_is_due(cases[i].pace, asked_ms, asked_ms + 2000);
        }
        assert_int_equal(n, duration_ms / cases[i].pause_ms);
    }
}

static void the_trials_after_a_failure_back_off(void **state)
{
    const struct trial_pace usual = {.interval_ms = 2000, .n_nodes = 3};
    const struct trial_pace sparing = {.interval_ms = 30000, .n_nodes = 3};
    const uint64_t usual_ms[] = {1000, 2000, 4000, 6000, 6000};
    const uint64_t sparing_ms[] = {15000, 30000, 60000, 60000, 60000};

    (void)state;
    for (unsigned i = 0; i < sizeof usual_ms / sizeof *usual_ms; i++) {
        assert_int_equal(trial_pace_retry_ms(usual, i), usual_ms[i]);
        assert_int_equal(trial_pace_retry_ms(sparing, i), sparing_ms[i]);
    }
    assert_int_equal(trial_pace_retry_ms(
                         (struct trial_pace){.interval_ms = UINT32_MAX, .n_nodes = 9}, UINT32_MAX),
                     TRIAL_PACE_RETRY_MAX_MS);
    assert_int_equal(trial_pace_limit_series(usual, TRIALS_PER_SERIES), TRIALS_PER_SERIES);
    assert_int_equal(trial_pace_limit_series(sparing, TRIALS_PER_SERIES), 2);
    assert_int_equal(trial_pace_limit_series(sparing, 1), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_way_through_the_router_that_has_worked_can_fail),
        cmocka_unit_test(only_the_fate_of_real_clients_excuses_failed_trials),
        cmocka_unit_test(all_nodes_together_send_one_trial_in_an_interval),
        cmocka_unit_test(the_trials_after_a_failure_back_off),
        cmocka_unit_test(test_segments),
        cmocka_unit_test(test_datagrams),
        cmocka_unit_test(test_errors),
        cmocka_unit_test(test_a_fault_takes_a_series),
        cmocka_unit_test(test_only_the_first_ports_are_tried),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
