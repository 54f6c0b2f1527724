#include "test/lib/cmocka_all.h"
#include "traffic/model/judge/transfer_progress.h"

#include <netinet/tcp.h>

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

static enum outcome_kind judge(const struct step *steps, bool sees_server, unsigned ms)
{
    const struct transfer_progress transfer = play(steps, sees_server);

    return transfer_progress_judge(&transfer, START_US + ms * MS_US);
}

/* The outcomes at MS, with both directions and under direct return. */
#define EXPECT(MS, BOTH, DIRECT, ...)                                                              \
    do {                                                                                           \
        assert_int_equal(judge(STEPS(__VA_ARGS__), true, MS), OUTCOME_##BOTH);                     \
        assert_int_equal(judge(STEPS(__VA_ARGS__), false, MS), OUTCOME_##DIRECT);                  \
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
    assert_int_equal(judge(steps, true, 9000), OUTCOME_SERVED);
    steps[TRANSFER_SEGMENTS_MAX - 2].side = 0;
    assert_int_equal(judge(steps, true, 9000), OUTCOME_LARGE_REPLY_LOST);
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
    };

    return cmocka_run_group_tests_name("transfers", tests, NULL, NULL);
}
