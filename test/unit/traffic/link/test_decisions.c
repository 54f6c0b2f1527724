/* The pure parts of the link and the prober, and the table in which both find things. */
#include "base/clock.h"
#include "base/hash_table.h"
#include "test/lib/cmocka_all.h"
#include "traffic/link/claims.h"
#include "traffic/link/segments.h"
#include "traffic/probes/exchange.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define N_CLAIMS 3300

static const struct mac low = {{2, 0, 0, 0, 0, 1}};
static const struct mac own = {{2, 0, 0, 0, 0, 2}};
static const struct mac high = {{2, 0, 0, 0, 0, 3}};

static struct claims claims;
static struct claim held[N_CLAIMS];
static uint64_t now_us;
static bool can_send;
static unsigned n_sent;
/* Of the first claim: A or C for the kind, in lower case if it is private, and the millisecond. */
static char transcript[256];

static bool record(void *data, struct claim *claim, enum frame_kind kind, bool is_private)
{
    size_t used = strlen(transcript);

    (void)data;
    n_sent += can_send && !is_private;
    if (can_send && claim == held) {
        snprintf(transcript + used, sizeof transcript - used, "%s%c%u", used == 0 ? "" : " ",
                 (is_private ? "ac" : "AC")[kind != FRAME_CLAIM], (unsigned)(now_us / 1000));
    }
    return can_send;
}

static void begin(bool is_confirmed)
{
    now_us = 0;
    n_sent = 0;
    can_send = true;
    transcript[0] = '\0';
    claims = (struct claims){.send = record};
    claims_init(&claims);
    claims_confirm(&claims, is_confirmed ? CLOCK_NEVER_US : 0, now_us);
    /* An unconfirmed one was adopted. */
    claims_add(&claims, held, (struct claim_terms){.is_announced = !is_confirmed}, now_us);
}

/* Runs until END_MS, and checks what was sent since the last call. */
static void expect_until(uint64_t end_ms, const char *expected)
{
    for (; now_us < end_ms * 1000; now_us += 1000) {
        if (claims_due_us(&claims) <= now_us) {
            claims_run(&claims, now_us);
        }
    }
    assert_string_equal(transcript, expected);
    transcript[0] = '\0';
}

static bool contest(enum frame_kind kind, struct mac sender)
{
    return claims_contest(&claims, held, &(struct frame){.kind = kind, .sender = sender},
                          &(struct contest){.own = own}, now_us);
}

static bool ask(enum frame_kind kind, bool is_unicast)
{
    const struct frame frame = {.kind = kind, .is_unicast = is_unicast};

    if (!claims_may_answer(&claims, held, &frame, now_us)) {
        return false;
    }
    claims_answered(&claims, held, &frame, now_us);
    return true;
}

static void a_confirmed_holder_announces_and_defends(void **state)
{
    (void)state;
    begin(true);
    assert_true(ask(FRAME_REQUEST, false));
    expect_until(40000, "A0 A200 A1200 A2200 A32200");
    for (unsigned i = 0; i < 100; i++) {
        assert_true(contest(i % 2 == 0 ? FRAME_CLAIM : FRAME_CHALLENGE, low));
    }
    expect_until(45000, "A40000 A41000");

    assert_true(ask(FRAME_PING, true));
    claims_verify_again(&claims, now_us);
    claims_confirm(&claims, now_us + 5000000, now_us);
    expect_until(46000, "");
    claims_refresh(&claims);
    expect_until(51000, "A46000 A47000");
    claims_confirm(&claims, now_us, now_us); /* A response that came too late. */
    expect_until(52000, "");
    claims_confirm(&claims, now_us + 800000, now_us);
    expect_until(60000, "A52000 A53000");
}

static void an_unconfirmed_holder_asks_first(void **state)
{
    (void)state;
    begin(false);
    expect_until(250, "C0 C100");
    assert_false(ask(FRAME_REQUEST, false));
    assert_true(ask(FRAME_PING, false));
    assert_true(contest(FRAME_CHALLENGE, high));
    expect_until(2000, "A250 A1250");
    assert_true(ask(FRAME_REQUEST, false));
    assert_true(ask(FRAME_REQUEST, false));
    expect_until(33000, "C2000 A31250");
    claims_refresh(&claims);
    expect_until(35000, "c33000 A34000");
    claims_verify_again(&claims, now_us);
    assert_false(ask(FRAME_REQUEST, true));
    expect_until(35050, "C35000");
    assert_false(contest(FRAME_CLAIM, high));
}

static void one_of_two_unconfirmed_holders_defends(void **state)
{
    (void)state;
    begin(false);
    expect_until(2000, "C0 C100 A250 A1250");
    assert_true(contest(FRAME_CHALLENGE, low));
    expect_until(4000, "A2000");
    assert_true(ask(FRAME_REQUEST, false));
    assert_true(contest(FRAME_CHALLENGE, low));
    expect_until(4010, "C4000");
    assert_true(contest(FRAME_CHALLENGE, high));
    expect_until(4020, "A4010");
}

static void begin_with(struct claim_terms terms, bool is_confirmed)
{
    begin(is_confirmed);
    claims_remove(&claims, held);
    claims_add(&claims, held, terms, now_us);
}

static void a_stand_in_announces_without_the_store(void **state)
{
    (void)state;
    begin_with((struct claim_terms){.is_stand_in = true, .is_urgent = true}, false);
    expect_until(100, "A0");
    claims_confirm(&claims, CLOCK_NEVER_US,
                   now_us); /* That concerns only the node's own addresses. */
    assert_int_equal(claims_get_priority(&claims, held, false, now_us), PRIORITY_STAND_IN);
    assert_true(ask(FRAME_PROBE, false));
    expect_until(33000, "C100 A200 A1200 A2200 A32200");
    claims_set_stand_in(held, false);
    assert_int_equal(claims_get_priority(&claims, held, false, now_us), PRIORITY_CONFIRMED);

    begin_with((struct claim_terms){.is_stand_in = true}, true);
    assert_false(ask(FRAME_PROBE, false));
    expect_until(500, "C0 C100 A251 A451");
}

static void an_announcer_that_tells_no_priority_loses(void **state)
{
    const struct frame announcement = {.kind = FRAME_CLAIM, .sender = high};
    const struct contest contest = {.own = own, .tells_priority = true};

    (void)state;
    begin(false);
    expect_until(2000, "C0 C100 A250 A1250");
    assert_true(claims_contest(&claims, held, &announcement, &contest, now_us));
    expect_until(2500, "c2000 A2200");
    assert_true(claims_contest(&claims, held, &announcement, &contest, now_us));
    expect_until(2800, "c2500 A2700");
}

static void announcements_are_paced_and_not_lost(void **state)
{
    (void)state;
    begin(true);
    can_send = false;
    expect_until(10, "");
    can_send = true;
    expect_until(11, "A10");
    for (size_t i = 1; i < N_CLAIMS; i++) {
        claims_add(&claims, &held[i], (struct claim_terms){0}, now_us);
    }
    expect_until(12, "");
    assert_int_equal(n_sent, 1 + CLAIMS_BURST);
    expect_until(5000, "A210 A1210 A2210");
    assert_int_equal(n_sent, 4 * N_CLAIMS);

    /* After a lapse, an address that has just moved here comes before the others. */
    claims_confirm(&claims, 0, now_us);
    claims_remove(&claims, held);
    claims_add(&claims, held, (struct claim_terms){0}, now_us);
    claims_confirm(&claims, CLOCK_NEVER_US, now_us);
    expect_until(5001, "A5000");

    /* Strangers can cause one refresh of all of them in 13 s. */
    expect_until(10000, "A5200 A6200 A7200");
    n_sent = 0;
    for (; now_us < 20000000; now_us += 1000) {
        claims_refresh(&claims);
        claims_run(&claims, now_us);
    }
    assert_int_equal(n_sent, 2 * N_CLAIMS);
}

static void frequent_requests_hold_up_no_announcement(void **state)
{
    const struct frame request = {.kind = FRAME_REQUEST};

    (void)state;
    begin(false);
    for (size_t i = 1; i <= 10; i++) {
        claims_add(&claims, &held[i], (struct claim_terms){.is_announced = true}, now_us);
    }
    claims.is_paced = true;
    for (; now_us < 15000000; now_us += 1000) {
        for (size_t i = 1; i <= 10 && now_us > 1000000; i++) {
            claims_answered(&claims, &held[i], &request, now_us);
        }
        claims_run(&claims, now_us);
    }
    assert_non_null(strchr(transcript, 'A'));
    assert_int_equal(held->step, CLAIM_REST);
}

static void a_foreign_claim_is_met_every_ten_seconds(void **state)
{
    (void)state;
    begin(true);
    expect_until(3000, "A0 A200 A1200 A2200");
    for (; now_us < 25000000; now_us += 500000) {
        claims_defend(&claims, held, now_us);
        claims_run(&claims, now_us);
    }
    expect_until(40000, "A3000 A13000 A23000 A33500");
}

static void no_defence_waits_for_a_machine_that_is_a_daemon(void **state)
{
    (void)state;
    begin(true);
    expect_until(3000, "A0 A200 A1200 A2200");
    claims_defend(&claims, held, now_us);
    claims_defend(&claims, held, now_us);
    expect_until(4000, "A3000");
    claims_hurry_defences(&claims, now_us);
    expect_until(20000, "A4000 A5000");
}

static void neighbours_are_won_back_without_a_confirmation(void **state)
{
    (void)state;
    begin(false);
    expect_until(1500, "C0 C100 A250 A1250");
    claims_repeat(&claims, held, now_us); /* As against a backend that answers ARP. */
    expect_until(3000, "A2500");
    claims_defend(&claims, held, now_us);
    claims_defend(&claims, held, now_us);
    expect_until(7000, "A3000");
    claims_repeat(&claims, held, now_us);
    expect_until(20000, "A8000");
}

static bool is_always(void *data, const struct claim *claim)
{
    (void)data;
    (void)claim;
    return true;
}

static void a_node_that_nobody_answers_only_challenges(void **state)
{
    (void)state;
    begin(false);
    claims.is_unanswered = is_always;
    expect_until(62000, "C0 C100 A250 A1250 C31250 C61250");
}

static void only_a_confirmed_holder_answers_probes(void **state)
{
    (void)state;
    begin(false);
    expect_until(1000, "C0 C100 A250");
    assert_false(ask(FRAME_PROBE, false));
    claims_confirm(&claims, CLOCK_NEVER_US, now_us);
    assert_true(ask(FRAME_PROBE, false));
}

/* Runs for N_SECONDS. Returns the most public frames that one of them had. */
static unsigned most_in_a_second(unsigned n_seconds)
{
    unsigned most = 0;

    for (unsigned second = 0; second < n_seconds; second++) {
        n_sent = 0;
        for (uint64_t end_us = now_us + 1000000; now_us < end_us; now_us += 4000) {
            claims_run(&claims, now_us);
        }
        most = n_sent > most ? n_sent : most;
        transcript[0] = '\0';
    }
    return most;
}

static void arp_is_slow_unless_clients_wait(void **state)
{
    (void)state;
    begin(false);
    claims.is_paced = true;
    for (size_t i = 1; i < 1000; i++) { /* They are adopted. */
        claims_add(&claims, &held[i], (struct claim_terms){.is_announced = true}, now_us);
    }
    assert_in_range(most_in_a_second(40), 1, 7);
    assert_true(ask(FRAME_REQUEST, false));
    claims_confirm(&claims, CLOCK_NEVER_US, now_us);
    assert_in_range(most_in_a_second(600), 4, 7);

    /* Twelve addresses arrive, and a stale holder challenges one. */
    claims_remove(&claims, held);
    claims_add(&claims, held, (struct claim_terms){0}, now_us);
    for (size_t i = 1000; i < 1011; i++) {
        claims_add(&claims, &held[i], (struct claim_terms){0}, now_us);
    }
    n_sent = 0;
    claims_run(&claims, now_us);
    assert_true(contest(FRAME_CHALLENGE, low));
    assert_int_equal(n_sent, 12);
    assert_string_equal(transcript, "A640000 a640000");
    assert_in_range(most_in_a_second(1), 0, 2);

    /* A thousand are announced twice at once. */
    for (size_t i = 1011; i < 2011; i++) {
        claims_add(&claims, &held[i], (struct claim_terms){0}, now_us);
    }
    assert_in_range(most_in_a_second(1), 2000, 2020);
    assert_in_range(most_in_a_second(10), 4, 7);
}

static void a_router_says_so_in_its_advertisements(void **state)
{
    struct frame frame = {.kind = FRAME_CLAIM, .sender = own};
    const size_t at_flags = 58;
    uint8_t data[FRAME_SIZE_MAX];

    (void)state;
    assert_true(ip_parse("2001:db8::80", &frame.address));
    frame_write(&frame, data);
    assert_int_equal(data[at_flags], 0x20);
    frame.is_router = true;
    assert_true(frame_parse(data, frame_write(&frame, data), &frame));
    assert_int_equal(data[at_flags], 0xa0);
}

static void private_frames_are_checked(void **state)
{
    struct frame frame = {.kind = FRAME_BLOCKED, .sender = own, .is_private = true};
    uint8_t data[FRAME_SIZE_MAX];
    struct frame parsed;

    (void)state;
    assert_true(ip_parse("2001:db8::80", &frame.address));
    frame.speaker = (struct speaker){.history = 7,
                                     .member_id = INT64_MAX,
                                     .revision = 812,
                                     .whole_revision = 790,
                                     .is_stopping = true};
    frame.priority = PRIORITY_CONFIRMED;
    assert_true(frame_parse(data, frame_write(&frame, data), &parsed));
    assert_true(parsed.speaker.history == 7 && parsed.speaker.member_id == INT64_MAX &&
                parsed.speaker.revision == 812 && parsed.speaker.is_stopping &&
                !parsed.speaker.is_willing && parsed.priority == PRIORITY_CONFIRMED);
    assert_true(parsed.is_private && parsed.kind == FRAME_BLOCKED && !parsed.is_unicast);
    assert_int_equal(ip_compare(&parsed.address, &frame.address), 0);
    assert_int_equal(parsed.speaker.whole_revision, 790);
    assert_true(frame_parse(data, 76, &parsed));
    assert_false(frame_parse(data, 75, &parsed));
    for (size_t i = 43; i < 45; i++) { /* The priority and the member's id. */
        data[i]++;
        assert_false(frame_parse(data, 76, &parsed));
        data[i]--;
    }
    for (size_t i = 12; i < 20; i++) {
        data[i] ^= 0x10;
        assert_false(frame_parse(data, 76, &parsed));
        data[i] ^= 0x10;
    }
    frame.kind = FRAME_HELLO; /* It has no address. */
    assert_false(frame_parse(data, frame_write(&frame, data), &parsed));
}

static void invalid_frames_are_refused(void **state)
{
    struct frame frame = {.kind = FRAME_CHALLENGE, .sender = own};
    uint8_t data[FRAME_SIZE_MAX];
    struct frame parsed;
    size_t size;

    (void)state;
    assert_true(ip_parse("2001:db8::80", &frame.address) && ip_parse("fe80::1", &frame.asker));
    size = frame_write(&frame, data);
    assert_true(frame_parse(data, size, &parsed));
    assert_int_equal(parsed.kind, FRAME_CHALLENGE);
    for (size_t i = 0; i < size; i++) {
        assert_false(frame_parse(data, i, &parsed));
        data[i] ^= 0x10;
        /* The MAC addresses, the traffic class and the flow label may be anything. */
        assert_int_equal(frame_parse(data, size, &parsed), i < 12 || (i >= 15 && i < 18));
        data[i] ^= 0x10;
    }
    frame.sender.bytes[0] = 1;
    assert_false(frame_parse(data, frame_write(&frame, data), &parsed));
}

static bool note_request(void *data, const struct interface *interface, const struct frame *frame,
                         bool is_paced)
{
    (void)interface;
    (void)is_paced;
    if (frame->kind == FRAME_REQUEST) {
        *(struct ip *)data = frame->address;
    }
    return true;
}

/* Without an address of its own, the node would get no answer by unicast. */
static void a_node_without_ipv6_asks_its_neighbours_by_arp(void **state)
{
    const struct interface interface = {.index = 2, .mac = own};
    const bool has_heard_all[N_FRAME_SOCKETS] = {true, true, true};
    struct frame heard = {.kind = FRAME_CLAIM, .sender = low};
    struct ip asked = {0};
    const struct outlet outlet = {&asked, note_request};
    struct segments segments = {0};
    struct ip_subnet route;

    (void)state;
    segments_init(&segments);
    assert_true(ip_subnet_parse("192.0.2.80/28", &route));
    segments_add_route(&segments, &interface, &route, "");
    assert_true(ip_parse("192.0.2.1", &heard.address));
    segments_hear(&segments, &interface, &heard, &outlet);
    assert_true(ip_parse("2001:db8::1", &heard.address));
    segments_hear(&segments, &interface, &heard, &outlet);
    segments_judge(&segments, "ipv4 192.0.2.80/28", SPLIT_ASK, NULL);
    segments_turn(&segments, has_heard_all, &outlet);
    segments_close(&segments);
    assert_int_equal(asked.family, 4);
}

static void results_count_in_a_row(void **state)
{
    const struct check_settings settings = {.n_successes = 2, .n_failures = 3};
    const char results[] = "-+-++--+---+";
    const char expected[] = "000011111100";
    struct probe_count count = {CHECK_UNKNOWN, 0};

    (void)state;
    for (size_t i = 0; results[i] != '\0'; i++) {
        assert_int_equal(probe_count(&count, results[i] == '+', &settings),
                         i == 0 || expected[i] != expected[i - 1]);
        assert_int_equal(count.status, expected[i] == '1' ? CHECK_ONLINE : CHECK_OFFLINE);
    }
    assert_int_equal(probe_result_of_errno(EMFILE).decision, PROBE_VOID);
    assert_int_equal(probe_result_of_errno(EHOSTUNREACH).decision, PROBE_FAILED);
}

static void turns_are_spread_over_the_interval(void **state)
{
    unsigned n_by_tenth[100] = {0};

    (void)state;
    for (uint32_t serial = 1; serial <= 30000; serial++) {
        uint64_t turn_ms = probe_turn_ms(serial, 10000, 123456);
        const struct probe_count steady = {CHECK_OFFLINE, 0};
        const struct probe_count changing = {CHECK_OFFLINE, 1};
        uint64_t next_ms = probe_next_ms(serial, 10000, 123456, &steady);

        assert_in_range(turn_ms, 123456, 133455);
        assert_int_equal(probe_turn_ms(serial, 10000, turn_ms + 1), turn_ms + 10000);
        assert_int_equal(probe_next_ms(serial, 10000, turn_ms + 3, &steady), turn_ms + 10000);
        assert_int_equal(probe_next_ms(serial, 10000, 123456, &changing), 133456);
        assert_in_range(next_ms, 123456 + 5000, 123456 + 10000);
        assert_int_equal(probe_next_ms(serial, 10000, next_ms, &steady) % 10000, turn_ms % 10000);
        n_by_tenth[(turn_ms - 123456) / 100]++;
    }
    for (size_t i = 0; i < 100; i++) {
        assert_in_range(n_by_tenth[i], 290, 310);
    }
    assert_int_equal(probe_turn_ms(7, 1, 5), 5);
    assert_in_range(probe_turn_ms(7, UINT32_MAX, 5), 5, UINT64_C(4) + UINT32_MAX);
}

static void the_final_http_status_decides(void **state)
{
    static const struct {
        const char *response;
        enum probe_decision decision;
    } cases[] = {
        {"", PROBE_PENDING},
        {"HTTP/1.1 200", PROBE_PENDING},
        {"HTTP/1.1 200\r", PROBE_PASSED},
        {"HTTP/1.0 399 ", PROBE_PASSED},
        {"HTTP/1.1 400 ", PROBE_FAILED},
        {"HTTP/1.1 2000 ", PROBE_FAILED},
        {"HTTP/1.1 000 ", PROBE_FAILED},
        {"2", PROBE_FAILED},
        {"HTTP/1.1 103 \r\nLink: </a>\r\n", PROBE_PENDING},
        {"HTTP/1.1 103 \r\n\r\nHTTP/1.1 204 ", PROBE_PASSED},
        {"HTTP/1.1 100 \r\n\r\nHTTP/1.1 500 ", PROBE_FAILED},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(
            exchange_judge(
                &(struct exchange){.settings = &(struct check_settings){.type = CHECK_HTTP}},
                cases[i].response, strlen(cases[i].response), NULL)
                .decision,
            cases[i].decision);
    }
}

static void a_table_finds_and_visits_its_entries(void **state)
{
    static struct item {
        unsigned key;
        struct hash_entry entry;
    } items[1000];
    struct hash_table table = {0};
    struct hash_entry *next;
    unsigned n_visited = 0;

    (void)state;
    assert_null(hash_table_next(&table, NULL));
    for (unsigned i = 0; i < 1000; i++) {
        items[i].key = i;
        hash_table_add(&table, &items[i].entry, &items[i].key, sizeof i);
    }
    for (struct hash_entry *at = hash_table_next(&table, NULL); at != NULL; at = next) {
        next = hash_table_next(&table, at);
        n_visited++;
        if (hash_table_object(at, struct item, entry)->key % 2 == 1) {
            hash_table_remove(&table, at);
        }
    }
    assert_int_equal(n_visited, 1000);
    assert_int_equal(table.n_entries, 500);
    for (unsigned i = 0; i < 1000; i++) {
        assert_ptr_equal(
            hash_table_object(hash_table_find(&table, &i, sizeof i), struct item, entry),
            i % 2 == 0 ? &items[i] : NULL);
    }
    hash_table_close(&table);
}

/* Each character of FAILURES is a reason: a digit is an answer, and a letter another cause. Returns
 * the reason that the target has after each. */
static const char *follow_reasons(bool asks_role, const char *failures)
{
    static const enum probe_cause causes[128] = {
        ['r'] = CAUSE_REFUSED, ['t'] = CAUSE_TIMEOUT, ['s'] = CAUSE_SOURCE};
    static char kept[32];
    const struct check_settings settings = {.n_failures = 3, .asks_role = asks_role};
    struct probe_streak streak = {0};

    memset(kept, 0, sizeof kept);
    kept[0] = failures[0];
    for (size_t i = 1; failures[i] != '\0'; i++) {
        const char texts[2][2] = {{kept[i - 1]}, {failures[i]}};
        struct probe_reason reasons[2];

        for (size_t k = 0; k < 2; k++) {
            reasons[k].text = texts[k];
            reasons[k].cause = texts[k][0] <= '9' ? CAUSE_ANSWER : causes[(size_t)texts[k][0]];
        }
        kept[i] = texts[probe_reason_yields(&streak, reasons[0], reasons[1], &settings)][0];
    }
    return kept;
}

static void a_reason_must_last(void **state)
{
    (void)state;
    assert_string_equal(follow_reasons(false, "1rrrr1"), "111rrr");
    assert_string_equal(follow_reasons(false, "12345666"), "11111116");
    assert_string_equal(follow_reasons(false, "r1234"), "rrr33");
    assert_string_equal(follow_reasons(false, "rtrttrt"), "rrrrrrr");
    assert_string_equal(follow_reasons(false, "tst"), "tst");
    assert_string_equal(follow_reasons(true, "1tt1s12222"), "1111111111");
    assert_string_equal(follow_reasons(true, "1trt111"), "111ttt1");
}

static void each_cause_has_a_code(void **state)
{
    (void)state;
    for (enum probe_cause cause = CAUSE_NONE; cause < N_CAUSES; cause++) {
        assert_int_equal(probe_cause_parse(probe_cause_name(cause)), cause);
    }
    assert_int_equal(probe_cause_parse("of a later release"), CAUSE_NONE);
    assert_int_equal(probe_cause_of_old_reason("Port 53: The host doesn't answer"),
                     CAUSE_DEAD_HOST);
    assert_int_equal(probe_cause_of_old_reason("Connection refused"), CAUSE_NONE);
    assert_int_equal(probe_cause_of_old_reason(
                         "Timed out, but only from the listen address: set traffic.source=node"),
                     CAUSE_SOURCE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_confirmed_holder_announces_and_defends),
        cmocka_unit_test(an_unconfirmed_holder_asks_first),
        cmocka_unit_test(one_of_two_unconfirmed_holders_defends),
        cmocka_unit_test(a_stand_in_announces_without_the_store),
        cmocka_unit_test(an_announcer_that_tells_no_priority_loses),
        cmocka_unit_test(announcements_are_paced_and_not_lost),
        cmocka_unit_test(frequent_requests_hold_up_no_announcement),
        cmocka_unit_test(a_foreign_claim_is_met_every_ten_seconds),
        cmocka_unit_test(no_defence_waits_for_a_machine_that_is_a_daemon),
        cmocka_unit_test(neighbours_are_won_back_without_a_confirmation),
        cmocka_unit_test(a_node_that_nobody_answers_only_challenges),
        cmocka_unit_test(only_a_confirmed_holder_answers_probes),
        cmocka_unit_test(arp_is_slow_unless_clients_wait),
        cmocka_unit_test(a_router_says_so_in_its_advertisements),
        cmocka_unit_test(private_frames_are_checked),
        cmocka_unit_test(invalid_frames_are_refused),
        cmocka_unit_test(a_node_without_ipv6_asks_its_neighbours_by_arp),
        cmocka_unit_test(results_count_in_a_row),
        cmocka_unit_test(turns_are_spread_over_the_interval),
        cmocka_unit_test(the_final_http_status_decides),
        cmocka_unit_test(a_table_finds_and_visits_its_entries),
        cmocka_unit_test(a_reason_must_last),
        cmocka_unit_test(each_cause_has_a_code),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
