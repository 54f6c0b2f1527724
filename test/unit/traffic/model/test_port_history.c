/* The limits of a port's history, and what changes it besides outcomes. test_judge.c has the
 * verdicts. */
#include "test/lib/cmocka_all.h"
#include "traffic/model/judge/judge.h"

#define SECOND_US UINT64_C(1000000)

static struct port_history history;
static uint64_t now_us;

static int begin(void **state)
{
    (void)state;
    port_history_close(&history);
    history = (struct port_history){0};
    now_us = 100000 * SECOND_US;
    return 0;
}

static struct ip make_ip(unsigned number)
{
    return (struct ip){4, {10, (uint8_t)(number >> 16), (uint8_t)(number >> 8), (uint8_t)number}};
}

static void add(enum outcome_kind kind, unsigned client, unsigned backend, uint64_t begun_us)
{
    port_history_add(&history,
                     &(struct outcome){.kind = kind,
                                       .client = make_ip(client),
                                       .backend = make_ip(backend),
                                       .is_live = true,
                                       .begun_us = begun_us},
                     now_us);
}

/* Three clients open four connections a second. The first of two backends gives them FIRST, and
 * the other one SECOND. */
static struct verdict run(enum outcome_kind first, enum outcome_kind second, unsigned n_seconds)
{
    struct verdict verdict = {.level = VERDICT_NONE};

    for (unsigned i = 0; i < 4 * n_seconds; i++) {
        now_us += SECOND_US / 4;
        add(i % 2 == 0 ? first : second, 1 + i % 3, 1 + i % 2, now_us);
        verdict = judge_port(&history, PHASE_ANSWER, now_us);
    }
    return verdict;
}

static void the_memory_is_bounded(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 20 * HISTORY_OUTCOMES_MAX; i++) {
        now_us += 1000;
        add(OUTCOME_CONNECTED + i % (OUTCOME_KINDS - OUTCOME_CONNECTED), i, i, now_us);
    }
    for (enum phase phase = 0; phase < PHASES; phase++) {
        const struct phase_history *kept = &history.phases[phase];

        assert_int_equal(kept->n_outcomes, HISTORY_OUTCOMES_MAX);
        assert_int_equal(kept->clients.n, HISTORY_CLIENTS_MAX);
        assert_in_range(kept->usual.n_served + kept->usual.n_failed, 128, 255);
        assert_int_equal(judge_port(&history, phase, now_us).backend.family, 0);
    }
    now_us += 91 * SECOND_US; /* A port that has become quiet needs less. */
    add(OUTCOME_SERVED, 1, 1, now_us);
    assert_int_equal(history.phases[PHASE_ANSWER].n_outcomes, 32);
}

static void a_backend_is_found_among_ever_new_ones(void **state)
{
    struct verdict verdict;

    (void)state;
    for (unsigned i = 0; i < 100; i++) {
        now_us += SECOND_US;
        add(OUTCOME_SERVED, 1 + i % 2, 100 + i, now_us - SECOND_US / 2);
        if (i >= 20) {
            add(OUTCOME_CLOSED, 1 + i % 2, 7, now_us);
        }
    }
    verdict = judge_port(&history, PHASE_ANSWER, now_us);
    assert_int_equal(verdict.level, VERDICT_FAULT);
    assert_int_equal(verdict.backend.bytes[3], 7);
}

static void a_later_outcome_replaces_that_of_its_connection(void **state)
{
    const struct phase_history *answers = &history.phases[PHASE_ANSWER];
    const uint64_t begun_us = now_us - 12 * SECOND_US;

    (void)state;
    add(OUTCOME_WAITING, 1, 1, begun_us);
    add(OUTCOME_WAITING, 2, 1, begun_us - 1);
    add(OUTCOME_ABANDONED, 1, 1, begun_us);
    assert_int_equal(answers->n_outcomes, 2);
    assert_int_equal(answers->outcomes[0].outcome.kind, OUTCOME_WAITING);
    assert_int_equal(answers->outcomes[1].outcome.kind, OUTCOME_ABANDONED);
    add(OUTCOME_UNCLEAR, 2, 1, begun_us - 1);
    assert_int_equal(answers->n_outcomes, 1);
}

static void a_verdict_tells_its_clients_and_last_failure(void **state)
{
    struct verdict verdict;

    (void)state;
    run(OUTCOME_SERVED, OUTCOME_SERVED, 10);
    verdict = run(OUTCOME_CLOSED, OUTCOME_CLOSED, 200);
    assert_int_equal(verdict.client.bytes[3], 1);
    assert_int_equal(verdict.n_known, 3);
    assert_int_equal(verdict.last_us, now_us);
}

/* A verdict with known clients may move the address, which strangers mustn't cause. */
static void strangers_that_lose_large_replies_dont_count_as_known(void **state)
{
    struct verdict verdict;

    (void)state;
    add(OUTCOME_SERVED, 9, 1, now_us);
    verdict = run(OUTCOME_LARGE_REPLY_LOST, OUTCOME_LARGE_REPLY_LOST, 10);
    assert_int_equal(verdict.level, VERDICT_FAULT);
    assert_int_equal(verdict.n_known, 0);

    run(OUTCOME_SERVED, OUTCOME_SERVED, 10);
    assert_int_equal(run(OUTCOME_LARGE_REPLY_LOST, OUTCOME_LARGE_REPLY_LOST, 10).n_known, 3);
}

static void forgiven_failures_dont_count(void **state)
{
    const struct ip first = make_ip(1);

    (void)state;
    run(OUTCOME_SERVED, OUTCOME_SERVED, 10);
    assert_int_equal(run(OUTCOME_CLOSED, OUTCOME_CLOSED, 5).level, VERDICT_FAULT);
    port_history_forgive(&history, PHASE_ANSWER, now_us);
    for (unsigned i = 1; i <= 20; i++) { /* The outcomes of older connections come late. */
        add(OUTCOME_ABANDONED, 1 + i % 3, 1, now_us - i * SECOND_US / 3);
    }
    assert_int_equal(run(OUTCOME_CLOSED, OUTCOME_CLOSED, 3).level, VERDICT_NONE);
    assert_int_equal(run(OUTCOME_CLOSED, OUTCOME_CLOSED, 2).level, VERDICT_FAULT);

    run(OUTCOME_SERVED, OUTCOME_SERVED, 10);
    assert_int_equal(run(OUTCOME_CLOSED, OUTCOME_SERVED, 10).backend.bytes[3], 1);
    port_history_forgive_backend(&history, &first);
    assert_int_equal(judge_port(&history, PHASE_ANSWER, now_us).level, VERDICT_NONE);
}

static void a_port_is_expected_to_answer_for_an_hour(void **state)
{
    (void)state;
    run(OUTCOME_SERVED, OUTCOME_SERVED, 10);
    now_us += HISTORY_US - 10 * SECOND_US;
    assert_int_equal(run(OUTCOME_CLOSED, OUTCOME_CLOSED, 9).level, VERDICT_FAULT);
    assert_int_equal(run(OUTCOME_CLOSED, OUTCOME_CLOSED, 1).level, VERDICT_NONE);
}

static void a_summary_passes_through_several_nodes(void **state)
{
    (void)state;
    run(OUTCOME_SERVED, OUTCOME_SERVED, 10);
    for (unsigned i = 0; i < 2; i++) {
        const struct port_summary summary = port_history_summarize(&history);

        assert_int_equal(summary.usual.n_served, 40);
        port_history_close(&history);
        history = (struct port_history){0};
        assert_true(port_history_adopt(&history, &summary));
        assert_false(port_history_adopt(&history, &summary));
    }
    assert_int_equal(run(OUTCOME_ABANDONED, OUTCOME_ABANDONED, 5).level, VERDICT_FAULT);
    assert_int_equal(port_history_summarize(&history).usual.n_failed, 0);
}

static void a_node_that_serves_too_keeps_its_clients_and_faults(void **state)
{
    struct port_summary other;

    (void)state;
    run(OUTCOME_SERVED, OUTCOME_SERVED, 10);
    other = port_history_summarize(&history);
    other.clients.n = 0;
    other.expected_until_us += 30 * SECOND_US;
    assert_false(port_history_adopt(&history, &other));
    run(OUTCOME_ABANDONED, OUTCOME_ABANDONED, 100);
    other.expected_until_us = now_us + HISTORY_US;
    assert_false(port_history_adopt(&history, &other));
    assert_int_equal(judge_port(&history, PHASE_ANSWER, now_us).level, VERDICT_FAULT);
}

/* One backend accepts nobody for two hours, while the other one serves a new client each second. */
static void a_fault_beside_new_clients_prolongs_no_summary(void **state)
{
    struct port_summary summary;

    (void)state;
    for (unsigned i = 0; i < 7200; i++) {
        now_us += SECOND_US;
        add(OUTCOME_CONNECTED, 1 + i % 3, 2, now_us);
        add(i < 10 ? OUTCOME_CONNECTED : OUTCOME_NOT_ACCEPTED, 1 + i % 3, 1, now_us);
        add(OUTCOME_SERVED, 100 + i, 2, now_us);
        (void)judge_port(&history, PHASE_HANDSHAKE, now_us);
    }
    assert_in_range(history.phases[PHASE_HANDSHAKE].fault_us, 1, now_us - HISTORY_US);
    summary = port_history_summarize(&history);
    assert_in_range(summary.clients.all[0].new_until_us, now_us, now_us + 60 * SECOND_US);
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, begin, begin)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_memory_is_bounded),
        TEST(a_backend_is_found_among_ever_new_ones),
        TEST(a_later_outcome_replaces_that_of_its_connection),
        TEST(a_verdict_tells_its_clients_and_last_failure),
        TEST(strangers_that_lose_large_replies_dont_count_as_known),
        TEST(forgiven_failures_dont_count),
        TEST(a_port_is_expected_to_answer_for_an_hour),
        TEST(a_summary_passes_through_several_nodes),
        TEST(a_node_that_serves_too_keeps_its_clients_and_faults),
        TEST(a_fault_beside_new_clients_prolongs_no_summary),
    };

    return cmocka_run_group_tests_name("port_history", tests, NULL, NULL);
}
