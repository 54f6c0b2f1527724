/* For how long a target is diverted, and when an address moves for its failing clients. */
#include "test/lib/cmocka_all.h"
#include "traffic/model/judge/reaction_rules.h"
#include "traffic/link/frame.h"

#define S      UINT64_C(1000000)
#define MINUTE (60 * S)

enum { A = 1, B, C };

static void only_a_fault_of_several_known_clients_gets_a_reaction(void **state)
{
    static const struct {
        struct verdict verdict;
        enum reaction_kind kind;
    } cases[] = {
        {{.level = VERDICT_FAULT, .n_known = 2, .backend.family = 4}, REACTION_DIVERSION},
        {{.level = VERDICT_FAULT, .n_known = 2, .is_alike = true}, REACTION_MOVE},
        {{.level = VERDICT_FAULT, .n_known = 2}, REACTION_NONE},
        {{.level = VERDICT_FAULT, .n_known = 1, .backend.family = 4}, REACTION_NONE},
        {{.level = VERDICT_FAULT, .n_known = 1, .is_alike = true}, REACTION_NONE},
        {{.level = VERDICT_FAULT, .n_known = 0, .is_alike = true}, REACTION_NONE},
        {{.level = VERDICT_DOUBT, .n_known = 9, .backend.family = 4}, REACTION_NONE},
        {{.level = VERDICT_DOUBT, .n_known = 9, .is_alike = true}, REACTION_NONE},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(reaction_choose(&cases[i].verdict, true), cases[i].kind);
    }
}

static void failures_at_one_backend_move_the_address_only_without_another(void **state)
{
    struct verdict verdict = {.level = VERDICT_FAULT,
                              .kind = OUTCOME_REPLY_LOST,
                              .only_backend.family = 4,
                              .n_known = 2,
                              .since_us = MINUTE,
                              .last_us = MINUTE + JUDGE_BACKEND_SPAN_US - 1};

    (void)state;
    assert_int_equal(reaction_choose(&verdict, false), REACTION_MOVE);
    assert_int_equal(reaction_choose(&verdict, true), REACTION_NONE);
    verdict.last_us++;
    assert_int_equal(reaction_choose(&verdict, true), REACTION_DIVERSION);
    verdict.kind = OUTCOME_UNFINISHED;
    assert_int_equal(reaction_choose(&verdict, true), REACTION_NONE);
    assert_int_equal(reaction_choose(&verdict, false), REACTION_MOVE);
}

static void a_failing_service_diverts_a_backend_but_moves_nothing(void **state)
{
    static const enum outcome_kind kinds[] = {OUTCOME_ABANDONED, OUTCOME_CLOSED,
                                              OUTCOME_NO_DATAGRAM};

    (void)state;
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        struct verdict verdict = {.level = VERDICT_FAULT,
                                  .kind = kinds[i],
                                  .is_alike = true,
                                  .n_known = 9,
                                  .last_us = MINUTE};

        assert_int_equal(reaction_choose(&verdict, true), REACTION_NONE);
        verdict.only_backend.family = 4;
        assert_int_equal(reaction_choose(&verdict, false), REACTION_NONE);
        assert_int_equal(reaction_choose(&verdict, true), REACTION_DIVERSION);
    }
}

static uint64_t measure_diversion(struct diversion_timer *timer, uint64_t *now_us)
{
    const struct verdict first = {.kind = OUTCOME_CLOSED, .tally = {.n_served = 2, .n_failed = 9}};
    const struct verdict late = {.kind = OUTCOME_WAITING};
    const uint64_t start_us = *now_us;

    diversion_timer_start(timer, &first, *now_us);
    for (; diversion_timer_runs(timer, *now_us); *now_us += S) {
        diversion_timer_start(timer, &late, *now_us); /* Late failures change nothing. */
    }
    return *now_us - start_us;
}

static void a_diversion_doubles_until_the_target_has_served(void **state)
{
    static const uint64_t minutes[] = {1, 2, 4, 8, 16, 32, 32};
    struct diversion_timer timer = {0};
    uint64_t now_us = S;

    (void)state;
    assert_false(diversion_timer_runs(&timer, now_us));
    for (size_t i = 0; i < sizeof minutes / sizeof minutes[0]; i++) {
        assert_int_equal(measure_diversion(&timer, &now_us), minutes[i] * MINUTE);
        assert_int_equal(diversion_timer_get_minutes(&timer), minutes[i]);
        assert_int_equal(timer.failure, OUTCOME_CLOSED);
        assert_int_equal(timer.n_failed, 9);
        assert_int_equal(timer.n_sampled, 11);
        now_us += 31 * MINUTE;
    }
    now_us += MINUTE;
    assert_int_equal(measure_diversion(&timer, &now_us), MINUTE);
}

/* Advances MOVE once a second. While the clients fail, their last connection is 3 s old. */
static struct move run(struct move move, struct move_facts *facts, uint64_t for_us)
{
    for (const uint64_t end_us = facts->now_us + for_us; facts->now_us < end_us;) {
        facts->now_us += S;
        facts->failed_us = facts->clients_fail ? facts->now_us - 3 * S : facts->failed_us;
        move = move_advance(move, facts);
    }
    return move;
}

static struct move_facts fail_at(uint64_t id)
{
    return (struct move_facts){
        .own_id = id, .holder_id = id, .clients_fail = true, .can_move = true, .now_us = 100 * S};
}

/* Returns the state of A after the address has moved to B. */
static struct move leave(struct move_facts *facts)
{
    struct move move;

    *facts = fail_at(A);
    move = run((struct move){0}, facts, 7 * S);
    facts->holder_id = B;
    facts->clients_fail = false;
    return run(move, facts, S);
}

static void a_request_needs_failures_after_the_verdict(void **state)
{
    struct move_facts facts = fail_at(A);
    const struct move waiting = run((struct move){0}, &facts, 6 * S);
    struct move_facts stale = facts;

    (void)state;
    assert_int_equal(waiting.state, MOVE_WAITING);
    assert_int_equal(run(waiting, &facts, S).state, MOVE_REQUESTED);
    stale.now_us += 30 * S;
    assert_int_equal(move_advance(waiting, &stale).state, MOVE_WAITING);
}

static void each_obstacle_prevents_a_request(void **state)
{
    struct move_facts cases[] = {fail_at(A), fail_at(A), fail_at(A), fail_at(A)};

    (void)state;
    cases[0].clients_fail = false;
    cases[1].probes_fail = true;
    cases[2].can_move = false;
    cases[3].holder_id = B; /* A stands in. */
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(run((struct move){0}, &cases[i], MINUTE).state, MOVE_NONE);
    }
}

static void a_move_just_after_the_request_is_remembered(void **state)
{
    struct move_facts facts = fail_at(A);
    struct move move = run((struct move){0}, &facts, 7 * S);
    struct move_facts moved;

    (void)state;
    facts.probes_fail = true;
    assert_int_equal(run(move, &facts, MINUTE).state, MOVE_REQUESTED);
    facts.clients_fail = false;
    move = run(move, &facts, S);
    assert_int_equal(move.state, MOVE_WITHDRAWN);
    moved = facts;
    moved.holder_id = B;
    assert_int_equal(run(move, &moved, S).state, MOVE_UNCONFIRMED);
    assert_int_equal(run(move, &facts, 5 * S).state, MOVE_NONE);
}

static void a_move_is_forgotten_unless_the_address_would_return(void **state)
{
    struct move_facts facts;
    struct move move = leave(&facts);

    (void)state;
    assert_int_equal(move.former_id, A);
    move = run(move, &facts, 10 * MINUTE - S);
    assert_int_equal(move.state, MOVE_DONE);
    assert_int_equal(run(move, &facts, S).state, MOVE_NONE);

    move = leave(&facts);
    facts.has_preference = true;
    move = run(move, &facts, 600 * MINUTE);
    assert_int_equal(move.state, MOVE_DONE);
    facts.holder_id = A;
    assert_int_equal(run(move, &facts, S).state, MOVE_NONE);
}

static struct move tell(struct move from, struct move to, uint64_t now_us)
{
    return move_hear_report(to, move_make_report(from, now_us), B, now_us);
}

static void an_address_stays_while_its_clients_fail_at_the_next_holder(void **state)
{
    struct move_facts of_a;
    struct move a = leave(&of_a);
    struct move_facts of_b = fail_at(B);
    struct move b = tell(a, (struct move){0}, of_a.now_us);

    (void)state;
    of_b.now_us = of_a.now_us;
    of_a.has_preference = of_b.has_preference = true;
    for (unsigned minute = 0; minute < 70; minute++) {
        of_b.clients_fail = minute < 60;
        b = run(b, &of_b, MINUTE);
        a = tell(b, run(a, &of_a, MINUTE), of_b.now_us);
        assert_int_equal(b.state, minute < 69 ? MOVE_IN_VAIN : MOVE_NONE);
        assert_int_equal(a.state, minute < 68 ? MOVE_IN_VAIN : MOVE_NONE);
    }
}

static void a_move_is_unconfirmed_until_the_next_holder_serves(void **state)
{
    struct move_facts of_a;
    const struct move a = leave(&of_a);
    struct move_facts of_b = {.own_id = B, .holder_id = B, .now_us = of_a.now_us};
    struct move b = run(tell(a, (struct move){0}, of_a.now_us), &of_b, 10 * S);

    (void)state;
    assert_int_equal(tell(b, a, of_b.now_us).state, MOVE_UNCONFIRMED);
    of_b.is_confirmed = true;
    b = run(b, &of_b, S);
    assert_int_equal(tell(b, a, of_b.now_us).state, MOVE_DONE);
    assert_int_equal(tell(a, b, of_b.now_us).state, MOVE_DONE);
}

static void a_move_without_clients_is_unconfirmed_for_half_a_minute(void **state)
{
    struct move_facts facts;
    struct move move = leave(&facts);

    (void)state;
    facts.has_preference = true;
    move = run(move, &facts, 29 * S);
    assert_int_equal(move.state, MOVE_UNCONFIRMED);
    assert_int_equal(run(move, &facts, S).state, MOVE_DONE);
}

static void only_served_clients_confirm_a_move(void **state)
{
    static const struct {
        enum outcome_kind success, failure;
        unsigned n_served, n_failed, age_s;
        bool answers, is_known, confirms;
    } cases[] = {
        {OUTCOME_SERVED, OUTCOME_CLOSED, 1, 0, 5, true, true, true},
        {OUTCOME_SERVED, OUTCOME_CLOSED, 9, 0, 4, true, true, false},
        {OUTCOME_SERVED, OUTCOME_CLOSED, 9, 0, 11, true, true, false}, /* Before the move. */
        {OUTCOME_SERVED, OUTCOME_CLOSED, 0, 0, 5, true, true, false},
        {OUTCOME_SERVED, OUTCOME_CLOSED, 10, 1, 5, true, true, true},
        {OUTCOME_SERVED, OUTCOME_CLOSED, 10, 2, 5, true, true, false},
        {OUTCOME_SERVED, OUTCOME_NOT_ACCEPTED, 10, 2, 5, true, true, false},
        {OUTCOME_SERVED, OUTCOME_NOT_ACCEPTED, 10, 9, 5, true, false, true},
        {OUTCOME_CONNECTED, OUTCOME_CLOSED, 9, 0, 5, true, true, false}, /* Frozen backends. */
        {OUTCOME_CONNECTED, OUTCOME_WAITING, 9, 9, 5, false, true, true},
    };
    const uint64_t now_us = 100 * S;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct port_history history = {.expected_until_us = cases[i].answers ? now_us + S : 0};

        for (unsigned k = 0; k < cases[i].n_served + cases[i].n_failed; k++) {
            const struct outcome outcome = {.begun_us = now_us - cases[i].age_s * S,
                                            .kind = k < cases[i].n_served ? cases[i].success
                                                                          : cases[i].failure,
                                            .client = {4, {203, 0, 113, (uint8_t)k}},
                                            .is_known = cases[i].is_known,
                                            .is_live = true};

            port_history_add(&history, &outcome, now_us);
        }
        assert_int_equal(move_is_confirmed(&history, now_us - 10 * S, now_us), cases[i].confirms);
        port_history_close(&history);
    }
}

static void repeated_reports_prolong_nothing(void **state)
{
    struct move_facts facts;
    struct move a = leave(&facts);
    const uint64_t until_us = a.until_us;
    struct move c = {0};

    (void)state;
    for (uint64_t now_us = facts.now_us; now_us < until_us + MINUTE; now_us += S / 2) {
        c = tell(a, c, now_us);
        a = tell(c, a, now_us);
    }
    assert_int_equal(a.until_us, until_us);
    assert_in_range(c.until_us, until_us - S, until_us);
    assert_int_equal(c.former_id, A);
}

static void a_report_is_checked(void **state)
{
    const struct move none = {0};
    const struct move known = {MOVE_DONE, A, 5 * MINUTE};

    (void)state;
    assert_int_equal(move_hear_report(none, (struct move_report){B, 9, false, false}, B, S).state,
                     MOVE_NONE);
    assert_int_equal(move_hear_report(none, (struct move_report){0, 9, false, false}, B, S).state,
                     MOVE_NONE);
    assert_int_equal(
        move_hear_report(none, (struct move_report){A, 65535, false, false}, B, S).until_us,
        S + 10 * MINUTE);
    assert_int_equal(
        move_hear_report(known, (struct move_report){C, 4, false, false}, B, S).former_id, A);
    assert_int_equal(
        move_hear_report(known, (struct move_report){C, 9, false, false}, B, S).former_id, C);
}

static void a_frame_carries_a_report(void **state)
{
    const struct frame frame = {.kind = FRAME_MOVE_REPORT,
                                .address = {4, {192, 0, 2, 80}},
                                .sender = {{2, 0, 0, 0, 0, 1}},
                                .is_private = true,
                                .minutes = 9,
                                .former_id = INT64_MAX,
                                .protocol = 6,
                                .port = 6379,
                                .is_in_vain = true,
                                .is_unconfirmed = true};
    uint8_t bytes[FRAME_SIZE_MAX];
    const size_t size = frame_write(&frame, bytes);
    struct frame parsed;

    (void)state;
    assert_true(frame_parse(bytes, size, &parsed));
    assert_int_equal(parsed.kind, FRAME_MOVE_REPORT);
    assert_int_equal(parsed.minutes, 9);
    assert_int_equal(parsed.former_id, INT64_MAX);
    assert_int_equal(parsed.protocol, 6);
    assert_int_equal(parsed.port, 6379);
    assert_true(parsed.is_in_vain);
    assert_true(parsed.is_unconfirmed);
    assert_true(frame_parse(bytes, size - 1, &parsed));
    assert_int_equal(parsed.minutes, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_fault_of_several_known_clients_gets_a_reaction),
        cmocka_unit_test(failures_at_one_backend_move_the_address_only_without_another),
        cmocka_unit_test(a_failing_service_diverts_a_backend_but_moves_nothing),
        cmocka_unit_test(a_diversion_doubles_until_the_target_has_served),
        cmocka_unit_test(a_request_needs_failures_after_the_verdict),
        cmocka_unit_test(each_obstacle_prevents_a_request),
        cmocka_unit_test(a_move_just_after_the_request_is_remembered),
        cmocka_unit_test(a_move_is_forgotten_unless_the_address_would_return),
        cmocka_unit_test(an_address_stays_while_its_clients_fail_at_the_next_holder),
        cmocka_unit_test(a_move_is_unconfirmed_until_the_next_holder_serves),
        cmocka_unit_test(a_move_without_clients_is_unconfirmed_for_half_a_minute),
        cmocka_unit_test(only_served_clients_confirm_a_move),
        cmocka_unit_test(repeated_reports_prolong_nothing),
        cmocka_unit_test(a_report_is_checked),
        cmocka_unit_test(a_frame_carries_a_report),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
