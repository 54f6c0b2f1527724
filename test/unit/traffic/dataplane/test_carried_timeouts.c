/* The timeouts of flows from other nodes, against a model of the kernel. */
#include "test/lib/cmocka_all.h"
#include "traffic/dataplane/lasting/carried_timeouts.h"

#include <linux/netfilter/nf_conntrack_tcp.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/param.h>

#define COUNT(ARRAY) (sizeof(ARRAY) / sizeof(ARRAY)[0])
#define S            UINT64_C(1000)
#define NEVER        UINT64_MAX
#define LATE_MAX_MS  (3 * S)
#define N_HISTORIES  3000

/* The kernel's defaults, and a host that its operator has tuned. */
static const struct timeouts usual = {
    .host_s = {120, 60, 432000, 120, 60, 30, 120, 10, 300, 300, 30, 120}};
static const struct timeouts tuned = {
    .host_s = {30, 30, 1000, 45, 15, 30, 30, 10, 100, 240, 8, 180}};

struct packet {
    uint64_t at_ms;
    enum timeout_state state; /* The flow's state after the packet. */
    bool is_unacknowledged;
};

/* One flow in the kernel, and the daemon that checks it. */
struct model {
    const struct timeouts *timeouts;
    struct service service;
    uint16_t port;
    uint32_t object_s; /* The time of the flow's timeout object. 0: it has none. */
    bool is_offloaded;
    enum timeout_state state;
    unsigned seed;

    struct carried_timeout known;
    uint64_t now_ms;
    uint64_t check_ms;
    uint64_t expiry_ms;
    uint64_t packet_ms;
    uint32_t limit_s; /* The kernel itself may end the flow this long after the packet. */
    unsigned n_checks;
    unsigned n_extensions;
};

static unsigned draw(struct model *m, unsigned n)
{
    return (unsigned)rand_r(&m->seed) % n;
}

static uint32_t wanted_s(const struct model *m)
{
    return timeouts_of_port(m->timeouts, &m->service, m->port, m->state);
}

static struct flow look_up(const struct model *m)
{
    static const uint8_t tcp_states[TIMEOUTS_N_STATES] = {
        [TIMEOUT_SYN_SENT] = TCP_CONNTRACK_SYN_SENT,
        [TIMEOUT_ESTABLISHED] = TCP_CONNTRACK_ESTABLISHED,
        [TIMEOUT_FIN_WAIT] = TCP_CONNTRACK_FIN_WAIT,
        [TIMEOUT_CLOSE_WAIT] = TCP_CONNTRACK_CLOSE_WAIT};

    return (struct flow){.protocol = m->state >= TIMEOUT_UNREPLIED ? IPPROTO_UDP : IPPROTO_TCP,
                         .port = m->port,
                         .tcp_state = tcp_states[m->state],
                         .is_assured = m->state != TIMEOUT_UNREPLIED,
                         .is_offloaded = m->is_offloaded,
                         .left_s = (uint32_t)((m->expiry_ms - m->now_ms) / S)};
}

/* The flow comes at a time near the overflow of 32 bits. */
static void insert(struct model *m)
{
    struct flow flow;

    m->expiry_ms = m->check_ms = m->packet_ms = m->now_ms = UINT32_MAX - 5 * S;
    flow = look_up(m);
    m->limit_s = carried_timeout_first_s(m->timeouts, &m->service, &flow);
    m->expiry_ms += m->limit_s * S;
}

static void receive(struct model *m, const struct packet *packet)
{
    uint32_t timeout_s = m->object_s != 0 ? m->object_s : m->timeouts->host_s[packet->state];

    m->limit_s = m->object_s != 0 ? m->object_s : UINT32_MAX;
    if (packet->is_unacknowledged && packet->state < TIMEOUT_UNREPLIED) {
        timeout_s = MIN(timeout_s, m->timeouts->host_s[TIMEOUT_UNACK]);
        m->limit_s = MIN(m->limit_s, m->timeouts->host_s[TIMEOUT_UNACK]);
    }
    m->state = packet->state;
    m->packet_ms = m->now_ms;
    m->expiry_ms = m->now_ms + timeout_s * S;
}

/* True: the daemon ends the flow. Its timer and its write are a little late. */
static bool check(struct model *m)
{
    const struct flow flow = look_up(m);
    const struct carried_verdict verdict =
        carried_timeout_check(&m->known, m->timeouts, &m->service, &flow, m->now_ms);

    assert_true(verdict.check_in_s >= 1);
    m->n_checks++;
    m->check_ms = m->now_ms + verdict.check_in_s * S + draw(m, 100);
    if (verdict.new_left_s != 0) {
        assert_true(verdict.new_left_s <= INT32_MAX / S);
        m->n_extensions++;
        m->expiry_ms = m->now_ms + verdict.new_left_s * S + draw(m, 20);
    }
    return verdict.has_expired;
}

/* Runs until PACKET has arrived, and returns true, or until the flow has ended. */
static bool run(struct model *m, const struct packet *packet)
{
    for (;;) {
        m->now_ms = MIN(packet->at_ms, MIN(m->check_ms, m->expiry_ms));
        if (m->now_ms == m->expiry_ms) {
            return false;
        }
        if (m->now_ms == packet->at_ms) {
            receive(m, packet);
            return true;
        }
        if (check(m)) {
            return false;
        }
    }
}

/* Returns how long the flow lasts after its last packet. */
static uint64_t run_to_end(struct model *m)
{
    assert_false(run(m, &(struct packet){.at_ms = NEVER}));
    return m->now_ms - m->packet_ms;
}

static void send_after(struct model *m, uint64_t pause_ms, enum timeout_state state)
{
    assert_true(run(m, &(struct packet){.at_ms = m->packet_ms + pause_ms, .state = state}));
}

static void flows_get_the_timeouts_of_their_record(void **state)
{
    static const struct {
        uint32_t idle_s;
        uint16_t port;
        enum timeout_state state;
        uint32_t expected_s;
    } cases[] = {
        {0, 80, TIMEOUT_ESTABLISHED, 432000},
        {45, 80, TIMEOUT_ESTABLISHED, 50},
        {1000000, 80, TIMEOUT_ESTABLISHED, 1000000},
        {0, 80, TIMEOUT_CLOSE_WAIT, 60},
        {3600, 80, TIMEOUT_CLOSE_WAIT, 3600},
        {3600, 80, TIMEOUT_FIN_WAIT, 3600},
        {10, 80, TIMEOUT_CLOSE_WAIT, 10},
        {10, 80, TIMEOUT_SYN_SENT, 120},
        {0, 53, TIMEOUT_REPLIED, 6},
        {0, 80, TIMEOUT_REPLIED, 120},
        {900, 53, TIMEOUT_REPLIED, 900},
        {60, 80, TIMEOUT_REPLIED, 60},
        {900, 80, TIMEOUT_UNREPLIED, 30},
        {5, 80, TIMEOUT_UNREPLIED, 5},
    };

    (void)state;
    for (size_t i = 0; i < 2 * COUNT(cases); i++) {
        const uint64_t expected_ms = cases[i / 2].expected_s * S;
        struct model m = {.timeouts = &usual,
                          .service.idle_timeout_s = cases[i / 2].idle_s,
                          .port = cases[i / 2].port,
                          .state = cases[i / 2].state};

        insert(&m);
        assert_int_equal(m.expiry_ms - m.now_ms, expected_ms);
        if (i % 2 == 1) {
            send_after(&m, expected_ms - 1, m.state);
        }
        assert_in_range(run_to_end(&m), expected_ms, expected_ms + LATE_MAX_MS);
    }
}

static void the_udp_timeout_of_a_port_comes_first(void **state)
{
    static const struct service_port ports[] = {
        {.protocol = IPPROTO_UDP, .first = 53, .last = 53},
        {.protocol = IPPROTO_UDP, .first = 5060, .last = 5061, .udp_timeout_s = 3000}};
    static const uint32_t cases[][2] = {{5061, 3600}, {53, 50}, {9, 50}};

    (void)state;
    for (size_t i = 0; i < 2 * COUNT(cases); i++) {
        struct model m = {
            .timeouts = &usual,
            .service = {.idle_timeout_s = 5, .udp_timeout_s = 50, .ports = ports, .n_ports = 2},
            .port = (uint16_t)cases[i / 2][0],
            .state = i % 2 == 0 ? TIMEOUT_UNREPLIED : TIMEOUT_REPLIED};

        insert(&m);
        send_after(&m, 40 * S, m.state);
        assert_in_range(run_to_end(&m), cases[i / 2][1] * S, cases[i / 2][1] * S + LATE_MAX_MS);
    }
}

static void a_record_without_keys_costs_no_check(void **state)
{
    struct model m = {.timeouts = &usual, .port = 80, .state = TIMEOUT_ESTABLISHED};

    (void)state;
    insert(&m);
    assert_int_equal(run_to_end(&m), 432000 * S);
    assert_int_equal(m.n_checks, 1);
    assert_int_equal(m.n_extensions, 0);
}

static void a_silent_flow_is_seldom_extended(void **state)
{
    struct model m = {
        .timeouts = &usual, .service.idle_timeout_s = 3600, .port = 80, .state = TIMEOUT_REPLIED};

    (void)state;
    insert(&m);
    run_to_end(&m);
    assert_in_range(m.n_checks, 40, 42);
    assert_in_range(m.n_extensions, 1, m.n_checks / 2);
}

/* At one instant, the host's timeout ends just when the extended one does. */
static void no_packet_hides_behind_an_unchanged_expiry(void **state)
{
    (void)state;
    for (uint64_t pause_ms = 1; pause_ms < 300 * S; pause_ms += 250) {
        struct model m = {.timeouts = &usual,
                          .service.idle_timeout_s = 300,
                          .port = 80,
                          .state = TIMEOUT_REPLIED};

        insert(&m);
        send_after(&m, pause_ms, m.state);
        assert_in_range(run_to_end(&m), 300 * S, 300 * S + LATE_MAX_MS);
    }
}

static void an_offloaded_flow_is_left_alone(void **state)
{
    (void)state;
    for (uint32_t idle_s = 10; idle_s <= 1000; idle_s *= 100) {
        struct model m = {.timeouts = &usual,
                          .service.idle_timeout_s = idle_s,
                          .port = 80,
                          .state = TIMEOUT_REPLIED,
                          .is_offloaded = true};

        insert(&m);
        m.expiry_ms = m.now_ms + 86400 * S;
        assert_true(run(&m, &(struct packet){m.now_ms + 5000 * S, m.state, false}));
        assert_int_equal(m.n_extensions, 0);
        m.is_offloaded = false;
        assert_true(run_to_end(&m) >= wanted_s(&m) * S);
    }
}

static void other_protocols_are_left_to_the_kernel(void **state)
{
    const struct service service = {.idle_timeout_s = 2};
    const struct flow flow = {.protocol = IPPROTO_GRE, .left_s = 100};
    struct carried_timeout known = {0};

    (void)state;
    for (uint64_t now_ms = 0; now_ms <= 10 * S; now_ms += 10 * S) {
        const struct carried_verdict verdict =
            carried_timeout_check(&known, &usual, &service, &flow, now_ms);

        assert_false(verdict.has_expired);
        assert_int_equal(verdict.new_left_s, 0);
        assert_int_equal(verdict.check_in_s, 101);
    }
    assert_int_equal(carried_timeout_first_s(&usual, &service, &flow), 600);
}

/* Half of the pauses are those after which a timeout gives the flow its present expiry again. */
static struct packet draw_packet(struct model *m)
{
    const bool is_last = m->state == TIMEOUT_CLOSE_WAIT || m->state == TIMEOUT_REPLIED;
    const uint64_t span_ms = draw(m, 3) == 0 ? 3 * S : MIN(wanted_s(m), 20000) * S;
    struct packet packet = {.at_ms = m->now_ms + 1 + draw(m, (unsigned)span_ms),
                            .state = m->state + (!is_last && draw(m, 4) == 0),
                            .is_unacknowledged = draw(m, 4) == 0};
    struct model after = *m;

    receive(&after, &packet);
    if (draw(m, 2) == 0 && after.expiry_ms < m->expiry_ms &&
        m->expiry_ms - after.expiry_ms < 20000 * S) {
        packet.at_ms = m->now_ms + (m->expiry_ms - after.expiry_ms) + draw(m, 1000);
    }
    return packet;
}

/* Sends random packets, and returns how long the flow lasts after the last one that it gets. */
static uint64_t run_history(struct model *m, bool *ret_has_just_closed)
{
    insert(m);
    *ret_has_just_closed = false;
    for (unsigned n = draw(m, 8); n > 0; n--) {
        const struct packet packet = draw_packet(m);
        const enum timeout_state before = m->state;
        const unsigned n_checks = m->n_checks;

        if (!run(m, &packet)) {
            return m->now_ms - m->packet_ms;
        }
        *ret_has_just_closed &= m->n_checks == n_checks;
        *ret_has_just_closed |= m->state != before && m->state < TIMEOUT_UNREPLIED;
    }
    return run_to_end(m);
}

static struct model draw_model(unsigned seed)
{
    static const enum timeout_state states[] = {TIMEOUT_ESTABLISHED, TIMEOUT_ESTABLISHED,
                                                TIMEOUT_CLOSE_WAIT, TIMEOUT_UNREPLIED,
                                                TIMEOUT_REPLIED};
    struct model m = {.seed = seed};

    m.timeouts = draw(&m, 3) == 0 ? &tuned : &usual;
    m.service.idle_timeout_s = draw(&m, 8) == 0 ? 0 : idle_timeouts_s[draw(&m, 15)];
    m.service.udp_timeout_s = draw(&m, 3) == 0 ? idle_timeouts_s[draw(&m, 15)] : 0;
    m.port = draw(&m, 4) == 0 ? 53 : 80;
    m.state = states[draw(&m, COUNT(states))];
    return m;
}

static void no_flow_ends_early_or_late(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= N_HISTORIES; seed++) {
        struct model m = draw_model(seed);
        bool has_just_closed;
        const uint64_t lasted_ms = run_history(&m, &has_just_closed);
        const uint32_t max_s =
            has_just_closed ? MAX(wanted_s(&m), m.timeouts->host_s[m.state]) : wanted_s(&m);

        if (lasted_ms < MIN(wanted_s(&m), m.limit_s) * S ||
            (m.timeouts == &usual && lasted_ms > max_s * S + LATE_MAX_MS)) {
            fail_msg("Seed %u: %llu ms with a timeout of %u s in state %d", seed,
                     (unsigned long long)lasted_ms, wanted_s(&m), (int)m.state);
        }
    }
}

/* The object has the record's timeout, or that of an earlier version of the record. */
static void no_flow_with_an_object_ends_early(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= N_HISTORIES; seed++) {
        struct model m = draw_model(seed);
        bool has_just_closed;
        uint64_t lasted_ms;

        m.object_s = idle_timeouts_s[draw(&m, 16)];
        if (draw(&m, 3) == 0) {
            m.object_s = idle_timeout_round(wanted_s(&m));
        }
        lasted_ms = run_history(&m, &has_just_closed);
        if (lasted_ms < MIN(wanted_s(&m), m.limit_s) * S) {
            fail_msg("Seed %u: %llu ms with a timeout of %u s and an object of %u s in state %d",
                     seed, (unsigned long long)lasted_ms, wanted_s(&m), m.object_s, (int)m.state);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(flows_get_the_timeouts_of_their_record),
        cmocka_unit_test(the_udp_timeout_of_a_port_comes_first),
        cmocka_unit_test(a_record_without_keys_costs_no_check),
        cmocka_unit_test(a_silent_flow_is_seldom_extended),
        cmocka_unit_test(no_packet_hides_behind_an_unchanged_expiry),
        cmocka_unit_test(an_offloaded_flow_is_left_alone),
        cmocka_unit_test(other_protocols_are_left_to_the_kernel),
        cmocka_unit_test(no_flow_ends_early_or_late),
        cmocka_unit_test(no_flow_with_an_object_ends_early),
    };

    return cmocka_run_group_tests_name("traffic_carried_timeouts", tests, NULL, NULL);
}
