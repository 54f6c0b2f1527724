#include "test/lib/cmocka_all.h"
#include "traffic/clients/transfer_history.h"

#include <netinet/tcp.h>
#include <stdio.h>

#define MS_US     UINT64_C(1000)
#define SECOND_US UINT64_C(1000000)
#define START_US  (7200 * SECOND_US)

/* -- One connection -------------------------------------------------------- */

/* Both wrap. */
#define CLIENT_START UINT32_C(0xfffffff0)
#define SERVER_START UINT32_C(0xffffff00)

/* A segment at a time after the handshake. Its numbers count from the first byte. */
struct step {
    unsigned ms;
    char side;
    uint8_t flags;
    uint32_t offset;
    uint32_t size;
    uint32_t n_acknowledged;
    uint32_t sack_end;
    bool is_full; /* Its window is zero. */
};

#define C(MS, FLAGS, ...)                                                                          \
    {                                                                                              \
        .ms = MS, .side = 'c', .flags = FLAGS, .offset = __VA_ARGS__                               \
    }
#define S(MS, FLAGS, ...)                                                                          \
    {                                                                                              \
        .ms = MS, .side = 's', .flags = FLAGS, .offset = __VA_ARGS__                               \
    }
#define ACK(N)     .n_acknowledged = (N)
#define STEPS(...) ((const struct step[]){__VA_ARGS__, {0}})

#define REQUEST C(1, 0, 0, .size = 20), S(2, 0, 0, ACK(20))
#define NOTHING C(0, 0, 0)

static struct transfer_progress play(const struct step *steps, bool sees_server)
{
    const struct transfer_segment first = {.is_from_client = true,
                                           .flags = TH_ACK,
                                           .window = 100,
                                           .sequence = CLIENT_START,
                                           .acknowledgement = SERVER_START,
                                           .sack_end = SERVER_START};
    struct transfer_progress transfer;

    transfer_progress_begin(&transfer, &first, sees_server, START_US);
    for (const struct step *step = steps; step->side != 0; step++) {
        bool is_client = step->side == 'c';
        uint32_t other_start = is_client ? SERVER_START : CLIENT_START;
        const struct transfer_segment segment = {
            .is_from_client = is_client,
            .flags = (uint8_t)(step->flags | TH_ACK),
            .window = step->is_full ? 0 : 100,
            .sequence = (is_client ? CLIENT_START : SERVER_START) + step->offset,
            .acknowledgement = other_start + step->n_acknowledged,
            .size = step->size,
            .sack_end =
                other_start + (step->sack_end != 0 ? step->sack_end : step->n_acknowledged)};

        if (is_client || sees_server) {
            transfer_progress_add(&transfer, &segment, START_US + step->ms * MS_US);
        }
    }
    return transfer;
}

static enum transfer_outcome judge(const struct step *steps, bool sees_server, unsigned ms)
{
    const struct transfer_progress transfer = play(steps, sees_server);

    return transfer_progress_judge(&transfer, START_US + ms * MS_US);
}

/* The outcomes at MS, with both directions and under direct return. */
#define EXPECT(MS, BOTH, DIRECT, ...)                                                              \
    do {                                                                                           \
        assert_int_equal(judge(STEPS(__VA_ARGS__), true, MS), TRANSFER_##BOTH);                    \
        assert_int_equal(judge(STEPS(__VA_ARGS__), false, MS), TRANSFER_##DIRECT);                 \
    } while (0)

static void an_acknowledged_answer_is_served_however_it_ends(void **state)
{
    (void)state;
    EXPECT(10, SERVED, SERVED, REQUEST, S(3, TH_FIN, 0, .size = 90, ACK(20)),
           C(4, TH_FIN, 20, ACK(91)));
    EXPECT(10, SERVED, SERVED, REQUEST, S(3, 0, 0, .size = 90, ACK(20)), C(4, TH_RST, 20, ACK(90)));
    EXPECT(10, SERVED, OPEN, REQUEST, S(3, 0, 0, .size = 90, ACK(20)), S(3, TH_RST, 90));
    /* It stays open. */
    EXPECT(2000, SERVED, SERVED, REQUEST, S(3, 0, 0, .size = 90, ACK(20)), C(4, 0, 20, ACK(90)));
    /* The client has ended its half, and the server is slow. */
    EXPECT(9000, SERVED, SERVED, REQUEST, C(3, TH_FIN, 20), S(8000, 0, 0, .size = 90, ACK(21)),
           C(8001, 0, 21, ACK(90)));
}

static void slow_sides_and_single_losses_are_no_failure(void **state)
{
    (void)state;
    EXPECT(11000, OPEN, OPEN, REQUEST);
    EXPECT(30500, SERVED, SERVED, REQUEST, S(30000, 0, 0, .size = 90, ACK(20)),
           C(30001, 0, 20, ACK(90)));
    EXPECT(9000, SERVED, SERVED, REQUEST, S(3, 0, 0, .size = 9000, ACK(20)),
           C(4, 0, 20, ACK(3000), .is_full = true));
    EXPECT(2000, SERVED, SERVED, REQUEST, S(3, 0, 0, .size = 9000, ACK(20)),
           C(4, 0, 20, .sack_end = 9000), C(700, 0, 20, ACK(9000)));
    /* A download, and an upload. */
    EXPECT(2200, SERVED, SERVED, REQUEST, S(3, 0, 0, .size = 9000, ACK(20)),
           C(2100, 0, 20, ACK(3000)));
    EXPECT(20000, OPEN, OPEN, REQUEST, C(15000, 0, 20, .size = 20), S(15001, 0, 0, ACK(40)));
}

static void monitors_and_senders_say_nothing(void **state)
{
    (void)state;
    EXPECT(10, UNCLEAR, UNCLEAR, C(1, TH_FIN, 0));
    EXPECT(10, UNCLEAR, UNCLEAR, S(1, 0, 0, .size = 30), C(2, TH_RST, 0));
    EXPECT(3000, UNCLEAR, UNCLEAR, REQUEST, C(3, TH_FIN, 20), S(4, TH_FIN, 0, ACK(21)),
           C(5, 0, 21, ACK(1)));
    /* The server ends an idle connection. */
    EXPECT(6000, UNCLEAR, UNCLEAR, S(5000, TH_FIN, 0), C(5001, TH_FIN, 0, ACK(1)));
    EXPECT(3000, LEFT_SILENT, LEFT_SILENT, C(2000, TH_FIN, 0));
    EXPECT(12000, SILENT, SILENT, NOTHING);
}

static void a_server_that_hangs_or_closes_fails(void **state)
{
    (void)state;
    EXPECT(2000, ABANDONED, ABANDONED, REQUEST, C(2000, TH_FIN, 20));
    EXPECT(12001, WAITING, WAITING, REQUEST);
    EXPECT(10, CLOSED, CLOSED, REQUEST, S(3, TH_FIN, 0, ACK(20)), C(4, TH_FIN, 20, ACK(1)));
    EXPECT(12001, CLOSED, WAITING, S(0, TH_RST, 0), C(1, 0, 0, .size = 20));
    EXPECT(10, RESET, RESET, REQUEST, S(3, 0, 0, .size = 90, ACK(20)), C(4, TH_RST, 20));
    /* The accept queue is full, so the server repeats its SYN-ACK. */
    EXPECT(3001, REQUEST_LOST, OPEN, C(1, 0, 0, .size = 20), S(1000, TH_SYN, UINT32_MAX));
}

static void data_that_stays_unacknowledged_is_lost(void **state)
{
    (void)state;
    EXPECT(3003, REPLY_LOST, OPEN, REQUEST, S(3, 0, 0, .size = 90, ACK(20)));
    /* A small header arrives, and so does the end of the body. */
    EXPECT(3004, LARGE_REPLY_LOST, LARGE_REPLY_LOST, REQUEST, S(3, 0, 0, .size = 8000, ACK(20)),
           C(4, 0, 20, ACK(100), .sack_end = 8000));
    EXPECT(2500, OPEN, OPEN, REQUEST, S(3, 0, 0, .size = 8000, ACK(20)),
           C(4, 0, 20, ACK(100), .sack_end = 8000));
    /* Only its end passes the node. */
    EXPECT(2000, LARGE_REPLY_LOST, LARGE_REPLY_LOST, REQUEST, S(3, 0, 7500, .size = 500, ACK(20)),
           C(4, 0, 20, .sack_end = 8000), C(2000, TH_FIN, 20));
    EXPECT(2000, REQUEST_LOST, REQUEST_LOST, C(2000, TH_FIN, 3000));
}

/* A flowtable shows only the end of a connection, and perhaps its first request. */
static void data_that_bypasses_the_rules_says_nothing(void **state)
{
    (void)state;
    EXPECT(2000, UNCLEAR, SERVED, C(2000, TH_FIN, 20, ACK(8000)));
    EXPECT(10, UNCLEAR, SERVED, S(3, TH_FIN, 8000, ACK(20)), C(4, TH_FIN, 20, ACK(8001)));
    EXPECT(10, UNCLEAR, SERVED, C(0, 0, 0, .size = 20), S(3, TH_FIN, 8000, ACK(20)),
           C(4, TH_FIN, 20, ACK(8001)));
}

static void the_last_segment_that_is_shown_decides(void **state)
{
    struct step steps[TRANSFER_SEGMENTS_MAX] = {
        C(1, 0, 0, .size = 20), S(2, 0, 0, .size = 100, ACK(20)), C(2, 0, 20, ACK(100))};

    (void)state;
    for (unsigned i = 3; i < TRANSFER_SEGMENTS_MAX - 1; i++) {
        steps[i] = (struct step)S(3, 0, i * 1000, .size = 1000, ACK(20));
    }
    assert_int_equal(judge(steps, true, 9000), TRANSFER_SERVED);
    steps[TRANSFER_SEGMENTS_MAX - 2].side = 0;
    assert_int_equal(judge(steps, true, 9000), TRANSFER_LARGE_REPLY_LOST);
}

static void a_greeting_is_noted(void **state)
{
    (void)state;
    assert_true(
        play(STEPS(S(1, 0, 0, .size = 30), C(2, 0, 0, .size = 9, ACK(30))), true).is_server_first);
    assert_false(
        play(STEPS(REQUEST, S(3, 0, 0, .size = 30), C(4, 0, 20, ACK(30))), true).is_server_first);
}

static void a_client_shows_its_tcp_stack_by_a_sack_or_its_end(void **state)
{
    const struct transfer_progress silent = play(STEPS(REQUEST), true);
    const struct transfer_progress gap = play(STEPS(REQUEST, C(4, 0, 20, .sack_end = 8000)), true);
    const struct transfer_progress ended = play(STEPS(REQUEST, C(2000, TH_FIN, 20)), true);

    (void)state;
    assert_false(transfer_progress_has_live_client(&silent));
    assert_true(transfer_progress_has_live_client(&gap));
    assert_true(transfer_progress_has_live_client(&ended));
}

static void headers_are_parsed_within_their_size(void **state)
{
    uint8_t header[32] = {[7] = 5,  [11] = 7, [12] = 8 << 4, [13] = TH_ACK, [15] = 3, [20] = 1,
                          [21] = 1, [22] = 5, [23] = 10,     [27] = 8,      [31] = 9};
    struct transfer_segment segment;

    (void)state;
    assert_true(transfer_segment_parse(header, 32, 132, &segment));
    assert_true(segment.sequence == 5 && segment.acknowledgement == 7 && segment.window == 3 &&
                segment.size == 100 && segment.sack_end == 9);
    assert_false(transfer_segment_parse(header, 31, 132, &segment));
    assert_false(transfer_segment_parse(header, 32, 31, &segment));
    assert_false(transfer_segment_parse(header, 12, 132, &segment));
    header[20] = 8;
    header[21] = 0;
    header[22] = 8;
    assert_true(transfer_segment_parse(header, 32, 32, &segment));
    assert_int_equal(segment.sack_end, 7);
}

/* -- A port ---------------------------------------------------------------- */

static struct transfer_history history;
static uint64_t now_us;

static int begin(void **state)
{
    (void)state;
    transfer_history_close(&history);
    history = (struct transfer_history){0};
    now_us = START_US;
    return 0;
}

static struct ip make_ip(unsigned number)
{
    return (struct ip){4, {10, 0, (uint8_t)(number >> 8), (uint8_t)number}};
}

/* Clients from 100 on are routed. */
static struct transfer_result make_result(enum transfer_outcome outcome, unsigned client,
                                          unsigned backend)
{
    return (struct transfer_result){.outcome = outcome,
                                    .is_routed = client >= 100,
                                    .client = make_ip(client),
                                    .backend = make_ip(backend),
                                    .begun_us = now_us};
}

/* Its connection has begun AGE_MS ago. */
static void add(enum transfer_outcome outcome, unsigned client, unsigned backend, unsigned age_ms)
{
    struct transfer_result result = make_result(outcome, client, backend);

    result.begun_us -= age_ms * MS_US;
    transfer_history_add(&history, &result, now_us);
}

/* For N_SECONDS, four connections a second come in turn from N_CLIENTS, at two backends. */
static void run(enum transfer_outcome outcome, unsigned first_client, unsigned n_clients,
                unsigned n_seconds)
{
    for (unsigned i = 0; i < 4 * n_seconds; i++) {
        now_us += SECOND_US / 4;
        add(outcome, first_client + i / 2 % n_clients, 1 + i % 2, 0);
    }
}

static const char *describe(void)
{
    static char text[32];
    struct transfer_fault fault;

    if (!transfer_history_find_fault(&history, now_us, &fault)) {
        return "clean";
    }
    if (!fault.is_certain) {
        return "warning";
    }
    snprintf(text, sizeof text, "backend %u", fault.backend.bytes[3]);
    return fault.is_routed ? "routed" : fault.backend.family != 0 ? text : "port";
}

static void a_change_is_a_fault_until_a_client_is_served(void **state)
{
    struct transfer_fault fault;

    (void)state;
    run(TRANSFER_SERVED, 1, 3, 10);
    run(TRANSFER_ABANDONED, 1, 3, 4);
    assert_string_equal(describe(), "clean");
    run(TRANSFER_CLOSED, 1, 3, 1);
    assert_string_equal(describe(), "port");
    run(TRANSFER_CLOSED, 2, 2, 60);
    assert_true(transfer_history_find_fault(&history, now_us, &fault));
    assert_true(fault.outcome == TRANSFER_ABANDONED && fault.client.bytes[3] == 1);
    add(TRANSFER_SERVED, 1, 1, 0); /* The other backend needn't serve first. */
    assert_string_equal(describe(), "clean");

    /* Neither the first fault nor its late results hide the next one. */
    add(TRANSFER_WAITING, 1, 1, 12000);
    run(TRANSFER_WAITING, 1, 3, 36);
    assert_string_equal(describe(), "port");
}

static void time_or_an_edit_ends_a_fault(void **state)
{
    (void)state;
    run(TRANSFER_SERVED, 1, 3, 10);
    run(TRANSFER_CLOSED, 1, 3, 5);
    now_us += TRANSFER_FAILURE_MEMORY_US - 1;
    assert_string_equal(describe(), "port");
    now_us++;
    assert_string_equal(describe(), "clean");
    run(TRANSFER_CLOSED, 1, 3, 5);
    assert_string_equal(describe(), "port");
    transfer_history_forgive(&history, now_us);
    assert_string_equal(describe(), "clean");
    run(TRANSFER_CLOSED, 1, 3, 3500);
    assert_string_equal(describe(), "port");
    run(TRANSFER_CLOSED, 1, 3, 100);
    assert_string_equal(describe(), "clean");
}

static void served_clients_hide_neither_a_backend_nor_routed_clients(void **state)
{
    static const char *const expected[] = {"backend 2", "backend 3", "routed"};

    for (unsigned kind = 0; kind < 3; kind++) {
        begin(state);
        run(TRANSFER_SERVED, 98, 4, 10);
        for (unsigned i = 0; i < 12; i++) {
            now_us += SECOND_US / 2;
            add(TRANSFER_SERVED, 98, 1, 0);
            add(TRANSFER_CLOSED, 100 + i % 2, kind == 2 ? 1 : 2 + kind, 0);
            now_us++;
            add(TRANSFER_SERVED, kind == 2 ? 99 : 100, 1, 0);
        }
        assert_string_equal(describe(), expected[kind]);
    }
}

static void small_replies_dont_hide_the_loss_of_large_ones(void **state)
{
    for (unsigned n_on_link = 0; n_on_link < 2; n_on_link++) {
        begin(state);
        for (unsigned i = 0; i < 40; i++) {
            struct transfer_result large;

            now_us += SECOND_US / 2;
            large = make_result(TRANSFER_SERVED, 100 - n_on_link + i % 3, 1);
            large.has_large_reply = true;
            large.outcome =
                i >= 20 && large.is_routed ? TRANSFER_LARGE_REPLY_LOST : TRANSFER_SERVED;
            transfer_history_add(&history, &large, now_us++);
            add(TRANSFER_SERVED, 100, 1, 0);
        }
        assert_string_equal(describe(), n_on_link == 0 ? "port" : "routed");
    }
}

static void lost_large_replies_need_no_history(void **state)
{
    static const struct {
        unsigned n_served_s;
        unsigned n_clients;
        bool are_live;
        const char *expected;
    } cases[] = {
        {0, 1, true, "clean"}, {0, 2, true, "port"},   {0, 3, false, "clean"},
        {0, 4, false, "port"}, {1, 9, false, "clean"}, {10, 2, true, "port"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        begin(state);
        run(TRANSFER_SERVED, 1, 2, cases[i].n_served_s); /* With small replies. */
        for (unsigned k = 0; k < 10; k++) {
            struct transfer_result lost;

            assert_string_equal(describe(), "clean");
            now_us += SECOND_US;
            lost = make_result(TRANSFER_LARGE_REPLY_LOST, 50 + k % cases[i].n_clients, 1);
            lost.backend = (struct ip){0};
            lost.has_live_client = cases[i].are_live;
            transfer_history_add(&history, &lost, now_us);
        }
        assert_string_equal(describe(), cases[i].expected);
        assert_true(transfer_history_get_age_us(&history, now_us) < TRANSFER_HISTORY_US);
    }
}

static void a_port_that_has_hardly_answered_has_no_fault(void **state)
{
    (void)state;
    run(TRANSFER_WAITING, 1, 3, 60);
    run(TRANSFER_SERVED, 1, 2, 1);
    run(TRANSFER_ABANDONED, 1, 2, 60);
    assert_string_equal(describe(), "clean");
}

static void one_client_counts_only_if_it_is_the_only_one(void **state)
{
    run(TRANSFER_SERVED, 99, 2, 10);
    run(TRANSFER_CLOSED, 100, 1, 60);
    assert_string_equal(describe(), "clean");
    run(TRANSFER_LARGE_REPLY_LOST, 99, 1, 1);
    assert_string_equal(describe(), "port");

    begin(state);
    run(TRANSFER_SERVED, 1, 1, 10);
    for (unsigned i = 0; i < 8; i++) { /* It vanishes in its downloads. */
        add(TRANSFER_LARGE_REPLY_LOST, 1, 1, 0);
    }
    assert_string_equal(describe(), "clean");
    run(TRANSFER_ABANDONED, 1, 1, 5);
    assert_string_equal(describe(), "port");
}

static void a_proxy_may_have_users_that_are_rejected(void **state)
{
    for (unsigned i = 0; i < 2; i++) {
        enum transfer_outcome outcome = i == 0 ? TRANSFER_CLOSED : TRANSFER_RESET;

        begin(state);
        run(TRANSFER_SERVED, 1, 1, 10);
        run(outcome, 1, 1, 30);
        assert_string_equal(describe(), "warning");
        add(TRANSFER_SERVED, 1, 1, 0);
        assert_string_equal(describe(), "clean");
        run(outcome, 1, 1, 60);
        assert_string_equal(describe(), "warning");
        run(outcome, 1, 1, 1);
        assert_string_equal(describe(), "port");
    }
}

/* After quick requests, N_CLIENTS begin five slow ones. Returns when the first has begun. */
static uint64_t begin_slow_requests(unsigned n_clients)
{
    run(TRANSFER_SERVED, 1, n_clients, 10);
    now_us += 12 * SECOND_US;
    for (unsigned i = 0; i < 5; i++) {
        now_us += SECOND_US;
        add(TRANSFER_WAITING, 1 + i % n_clients, 1, 12000);
    }
    return now_us - 16 * SECOND_US;
}

static void waits_are_a_fault_once_clients_give_up_or_many_wait(void **state)
{
    struct transfer_result late = make_result(TRANSFER_ABANDONED, 1, 1);

    begin_slow_requests(1);
    assert_string_equal(describe(), "warning");
    begin_slow_requests(1); /* By now they are usual. */
    assert_string_equal(describe(), "clean");

    begin(state);
    late.begun_us = begin_slow_requests(1);
    late.is_late = true;
    for (unsigned i = 0; i < 5; i++, late.begun_us += SECOND_US) {
        assert_string_equal(describe(), "warning");
        transfer_history_add(&history, &late, now_us);
    }
    assert_string_equal(describe(), "port");

    begin(state);
    begin_slow_requests(TRANSFER_MANY_CLIENTS - 1);
    now_us += 20 * SECOND_US;
    run(TRANSFER_WAITING, 1, 1, 3);
    assert_string_equal(describe(), "warning");
    run(TRANSFER_WAITING, 1, 1, 1);
    assert_string_equal(describe(), "port");

    begin(state);
    begin_slow_requests(TRANSFER_MANY_CLIENTS);
    now_us += 20 * SECOND_US;
    add(TRANSFER_WAITING, 1, 1, 12000);
    assert_string_equal(describe(), "port");
}

static void all_clients_may_begin_to_poll_for_half_a_minute(void **state)
{
    struct transfer_result late;

    (void)state;
    run(TRANSFER_SERVED, 1, TRANSFER_MANY_CLIENTS, 10);
    now_us += SECOND_US / 4;
    late = make_result(TRANSFER_SERVED, 1, 1);
    late.is_late = true;
    now_us += 12 * SECOND_US;
    for (unsigned i = 0; i < 4 * 19; i++, now_us += SECOND_US / 4) {
        add(TRANSFER_WAITING, 1 + i % TRANSFER_MANY_CLIENTS, 1, 12000);
    }
    assert_string_equal(describe(), "warning");
    transfer_history_add(&history, &late, now_us);
    assert_string_equal(describe(), "clean");
}

/* Only the summary remains of the history. */
static void move(void)
{
    const struct transfer_summary summary = transfer_history_summarize(&history);

    transfer_history_close(&history);
    history = (struct transfer_history){0};
    assert_true(transfer_history_adopt(&history, &summary));
    assert_false(transfer_history_adopt(&history, &summary));
}

static void a_summary_lets_another_node_judge_the_port(void **state)
{
    run(TRANSFER_SERVED, 1, 3, 10);
    move();
    move();
    run(TRANSFER_ABANDONED, 50, 3, 10);
    assert_string_equal(describe(), "clean");
    run(TRANSFER_ABANDONED, 1, 3, 5);
    assert_string_equal(describe(), "port");
    assert_int_equal(transfer_history_count_clients(&history, false, now_us), 3);
    run(TRANSFER_ABANDONED, 1, 3, 3600);
    assert_string_equal(describe(), "clean");
    assert_int_equal(transfer_history_count_clients(&history, false, now_us), 0);

    begin(state); /* What was usual stays so. */
    for (unsigned i = 0; i < 20; i++) {
        run(TRANSFER_SERVED, 1, 2, 1);
        run(TRANSFER_ABANDONED, 1, 2, 1);
    }
    add(TRANSFER_WAITING, 1, 1, 12000);
    move();
    run(TRANSFER_WAITING, 1, 2, 60);
    run(TRANSFER_ABANDONED, 1, 2, 6);
    assert_string_equal(describe(), "clean");
}

static void a_node_that_serves_too_keeps_its_clients_and_faults(void **state)
{
    struct transfer_summary other;

    (void)state;
    run(TRANSFER_SERVED, 1, 3, 10);
    other = transfer_history_summarize(&history);
    other.n_clients = 0;
    other.expected_until_us += 30 * SECOND_US;
    assert_false(transfer_history_adopt(&history, &other));
    run(TRANSFER_ABANDONED, 1, 3, 100);
    other.expected_until_us = now_us + TRANSFER_HISTORY_US;
    assert_false(transfer_history_adopt(&history, &other));
    assert_string_equal(describe(), "port");
}

static void strangers_count_only_at_a_public_port(void **state)
{
    run(TRANSFER_SERVED, 1, 3, 10);
    run(TRANSFER_CLOSED, 200, 50, 60);
    assert_string_equal(describe(), "clean");

    begin(state);
    run(TRANSFER_SERVED, 100, 50, 20);
    run(TRANSFER_CLOSED, 200, 50, 120);
    assert_string_equal(describe(), "port");

    begin(state);
    run(TRANSFER_SERVED, 100, 50, 20);
    now_us += 60 * SECOND_US;
    run(TRANSFER_CLOSED, 200, 50, 60);
    assert_string_equal(describe(), "clean");
}

static void usual_failures_and_short_outages_are_no_fault(void **state)
{
    static const unsigned percents[] = {2, 10, 30, 50, 70};
    uint32_t random = 1;

    for (size_t kind = 0; kind < sizeof percents / sizeof percents[0]; kind++) {
        begin(state);
        for (unsigned i = 0; i < 5000; i++) {
            random = random * 1664525 + 1013904223;
            now_us += SECOND_US;
            add((random >> 8) % 100 < percents[kind] ? TRANSFER_ABANDONED : TRANSFER_SERVED,
                1 + i % 3, 1 + i % 2, 0);
            assert_string_equal(describe(), "clean");
        }
    }
    begin(state);
    for (unsigned i = 0; i < 5; i++) {
        run(TRANSFER_SERVED, 1, 3, 10);
        run(TRANSFER_CLOSED, 1, 3, 3);
        assert_string_equal(describe(), "clean");
    }
    run(TRANSFER_CLOSED, 1, 3, 2);
    assert_string_equal(describe(), "port");
}

static void waits_that_were_seen_beside_answers_are_usual(void **state)
{
    struct transfer_result late;

    run(TRANSFER_SERVED, 1, 3, 20);
    add(TRANSFER_WAITING, 1, 1, 12000);
    add(TRANSFER_WAITING, 2, 2, 12000);
    run(TRANSFER_WAITING, 1, 3, 3000);
    assert_string_equal(describe(), "clean");

    begin(state);
    run(TRANSFER_SERVED, 1, 3, 20);
    for (unsigned backend = 1; backend <= 2; backend++) {
        late = make_result(TRANSFER_SERVED, 1, backend);
        late.is_late = true;
        transfer_history_add(&history, &late, now_us);
    }
    run(TRANSFER_WAITING, 1, 3, 60);
    assert_string_equal(describe(), "clean");
    run(TRANSFER_ABANDONED, 1, 3, 5);
    assert_string_equal(describe(), "port");
}

static void silent_clients_count_if_they_wait_for_a_greeting_or_keep_coming(void **state)
{
    struct transfer_result greeted;

    run(TRANSFER_SERVED, 1, 3, 10);
    run(TRANSFER_LEFT_SILENT, 1, 3, 60);
    run(TRANSFER_SILENT, 1, 3, 2); /* A pool is filled. */
    now_us += 20 * SECOND_US;
    add(TRANSFER_SILENT, 1, 1, 0);
    assert_string_equal(describe(), "clean");
    run(TRANSFER_SILENT, 1, 3, 1);
    assert_string_equal(describe(), "warning");
    run(TRANSFER_SILENT, 1, 3, 100);
    assert_string_equal(describe(), "warning");

    begin(state);
    run(TRANSFER_SERVED, 1, 1, 10);
    run(TRANSFER_SILENT, 1, 1, 60);
    assert_string_equal(describe(), "clean");
    greeted = make_result(TRANSFER_SERVED, 1, 1);
    greeted.is_server_first = true;
    transfer_history_add(&history, &greeted, now_us);
    run(TRANSFER_LEFT_SILENT, 1, 1, 5);
    assert_string_equal(describe(), "port");
}

static void the_backends_are_limited(void **state)
{
    (void)state;
    for (unsigned i = 1; i <= 3 * TRANSFER_BACKENDS_MAX; i++) {
        now_us += SECOND_US;
        add(TRANSFER_SERVED, 1 + i % 2, 100 + i, 0);
        add(TRANSFER_CLOSED, 1 + i % 2, 7, 0);
    }
    assert_int_equal(history.n_backends, TRANSFER_BACKENDS_MAX);
    assert_string_equal(describe(), "backend 7");
}

#define PORT_TEST(NAME) cmocka_unit_test_setup_teardown(NAME, begin, begin)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_acknowledged_answer_is_served_however_it_ends),
        cmocka_unit_test(slow_sides_and_single_losses_are_no_failure),
        cmocka_unit_test(monitors_and_senders_say_nothing),
        cmocka_unit_test(a_server_that_hangs_or_closes_fails),
        cmocka_unit_test(data_that_stays_unacknowledged_is_lost),
        cmocka_unit_test(data_that_bypasses_the_rules_says_nothing),
        cmocka_unit_test(the_last_segment_that_is_shown_decides),
        cmocka_unit_test(a_greeting_is_noted),
        cmocka_unit_test(a_client_shows_its_tcp_stack_by_a_sack_or_its_end),
        cmocka_unit_test(headers_are_parsed_within_their_size),
        PORT_TEST(a_change_is_a_fault_until_a_client_is_served),
        PORT_TEST(time_or_an_edit_ends_a_fault),
        PORT_TEST(served_clients_hide_neither_a_backend_nor_routed_clients),
        PORT_TEST(small_replies_dont_hide_the_loss_of_large_ones),
        PORT_TEST(lost_large_replies_need_no_history),
        PORT_TEST(a_port_that_has_hardly_answered_has_no_fault),
        PORT_TEST(one_client_counts_only_if_it_is_the_only_one),
        PORT_TEST(a_proxy_may_have_users_that_are_rejected),
        PORT_TEST(waits_are_a_fault_once_clients_give_up_or_many_wait),
        PORT_TEST(all_clients_may_begin_to_poll_for_half_a_minute),
        PORT_TEST(a_summary_lets_another_node_judge_the_port),
        PORT_TEST(a_node_that_serves_too_keeps_its_clients_and_faults),
        PORT_TEST(strangers_count_only_at_a_public_port),
        PORT_TEST(usual_failures_and_short_outages_are_no_fault),
        PORT_TEST(waits_that_were_seen_beside_answers_are_usual),
        PORT_TEST(silent_clients_count_if_they_wait_for_a_greeting_or_keep_coming),
        PORT_TEST(the_backends_are_limited),
    };

    return cmocka_run_group_tests_name("transfers", tests, NULL, NULL);
}
