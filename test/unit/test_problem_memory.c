/* The start times of problems, and when their begins and ends are stored. Each reading takes a second. */
#include "test/lib/cmocka_all.h"

#include "status/problem_memory.h"

#include <stdlib.h>
#include <string.h>

#define START_S 1000

static struct arena arena;
static struct problem_memory memory;
static struct traffic_problems problems;
static struct problem_row rows[PROBLEM_SUBJECTS_MAX];
static struct problem_reading reading;
static struct problem_write writes[PROBLEM_WRITES_MAX];
static size_t n_begins;
static size_t n_ends;

static int set_up(void **state)
{
    (void)state;
    problem_memory_init(&memory);
    problems = (struct traffic_problems){0};
    reading = (struct problem_reading){
        .problems = &problems, .rows.all = rows, .will_store = true, .now_s = START_S - 1};
    n_begins = 0;
    n_ends = 0;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    problem_memory_clear(&memory);
    arena_close(&arena);
    return 0;
}

/* Makes this the only problem of the status. */
static struct traffic_problem *show(enum problem_severity severity, const char *code,
                                    const char *cause, int n_addresses)
{
    const struct problem_text text = {
        .code = code, .topic = "passage", .cause = cause, .remedy = "Mend it"};
    struct traffic_problem *problem = NULL;

    problems = (struct traffic_problems){0};
    assert_true(problem_list_add(&problems.lists[severity], text, &arena, &problem));
    problem_add_member(problem, "n1");
    for (int i = 0; i < n_addresses; i++) {
        const struct held_address place = {"default", "lan", arena_printf(&arena, "a%d", i)};

        assert_true(problem_add_place(problem, &place, &arena));
    }
    problem->n_addresses = n_addresses;
    return problem;
}

static struct traffic_problem *show_error(void)
{
    return show(PROBLEM_ERROR, "forwarding_off", "It is broken", 1);
}

static void show_nothing(void)
{
    problems = (struct traffic_problems){0};
}

static int compare_rows(const void *a, const void *b)
{
    return strcmp(((const struct problem_row *)a)->subject,
                  ((const struct problem_row *)b)->subject);
}

static void store(const struct problem_write *write)
{
    size_t i = 0;

    while (i < reading.rows.n && strcmp(rows[i].subject, write->row.subject) != 0) {
        i++;
    }
    if (write->record != NULL) {
        assert_int_equal(i, reading.rows.n);
        assert_true(i < PROBLEM_SUBJECTS_MAX);
        rows[reading.rows.n++] = write->row;
        n_begins++;
    }
    if (write->until_s != 0) {
        assert_true(i < reading.rows.n);
        rows[i] = rows[--reading.rows.n];
        n_ends++;
    }
}

static void read_status(void)
{
    reading.now_us += 1000000;
    reading.now_s++;
    problem_memory_update(&memory, &reading);
}

static size_t take_writes(void)
{
    return problem_memory_take_writes(&memory, reading.now_us, &arena, writes);
}

/* Returns the number of writes in these seconds. */
static size_t run(int seconds)
{
    size_t n_all = 0;

    for (int i = 0; i < seconds; i++) {
        size_t n;

        read_status();
        n = take_writes();
        for (size_t j = 0; j < n; j++) {
            store(&writes[j]);
        }
        qsort(rows, reading.rows.n, sizeof *rows, compare_rows);
        n_all += n;
    }
    return n_all;
}

static int64_t since_of(const struct traffic_problem *problem)
{
    problem_memory_date(&memory, &reading);
    return problem->since_s;
}

static void an_error_has_a_begin_and_an_end(void **state)
{
    (void)state;
    show_error()->text.backend = "10.0.0.4";
    reading.revision = 7;
    assert_int_equal(run(1), 0);
    assert_int_equal(run(1), 1);
    assert_string_equal(
        writes[0].record,
        "{\"project\":\"default\",\"network\":\"lan\",\"name\":\"a0\",\"revision\":7,\"problem\":{"
        "\"severity\":\"error\",\"code\":\"forwarding_off\",\"topic\":\"passage\","
        "\"members\":[\"n1\"],\"backend\":\"10.0.0.4\",\"cause\":\"It is "
        "broken\",\"since\":1000}}");
    assert_int_equal(run(98), 0);
    show_nothing();
    assert_int_equal(run(PROBLEM_HOLD_MIN_S), 0);
    assert_int_equal(run(1), 1);
    assert_null(writes[0].record);
    assert_int_equal(writes[0].until_s, START_S + 100);
    assert_int_equal(writes[0].n_times, 1);
    assert_int_equal(run(PROBLEM_FORGET_S), 0);
    assert_int_equal(memory.by_subject.n_entries, 0);
}

static void a_moment_isnt_stored(void **state)
{
    (void)state;
    show_error();
    run(1);
    show_nothing();
    assert_int_equal(run(3), 0);
    show(PROBLEM_WARNING, "forwarding_off", "It is odd", 1);
    assert_int_equal(run(5), 0);
    show_nothing();
    assert_int_equal(run(3), 0);
    assert_int_equal(memory.by_subject.n_entries, 0);
}

static void the_history_shows_a_diversion_but_not_each_warning(void **state)
{
    (void)state;
    show(PROBLEM_WARNING, "forwarding_off", "It is odd", 1);
    assert_int_equal(run(6), 1);
    assert_string_equal(writes[0].record, "");
    show(PROBLEM_WARNING, "backend_silent", "It gets no new clients", 1);
    assert_int_equal(run(2), 1);
    assert_non_null(strstr(writes[0].record, "It gets no new clients"));
}

static void the_history_shows_a_dead_member_but_no_restart(void **state)
{
    (void)state;
    show(PROBLEM_WARNING, "lbstated_silent", "It restarts", 0);
    assert_int_equal(run(4), 0);
    show_nothing();
    assert_int_equal(run(3), 0);
    show(PROBLEM_WARNING, "lbstated_silent", "It is dead", 0);
    assert_int_equal(run(6), 1);
    assert_non_null(strstr(writes[0].record, "It is dead"));
}

static void other_words_are_the_same_problem_and_another_backend_isnt(void **state)
{
    struct traffic_problem *problem;

    (void)state;
    show_error();
    run(10);
    problem = show(PROBLEM_ERROR, "forwarding_off", "It is broken for another client", 2);
    assert_int_equal(since_of(problem), START_S);
    assert_int_equal(run(10), 1);
    problem->text.backend = "10.0.0.4";
    assert_int_equal(since_of(problem), START_S + 19);
    run(10);
    assert_int_equal(since_of(problem), START_S + 19);
    assert_int_equal(n_begins, 4);
    assert_int_equal(n_ends, 2);
}

static void members_and_unnamed_addresses_are_subjects(void **state)
{
    (void)state;
    problem_add_member(show(PROBLEM_UNKNOWN, "holder_unknown", "It is silent", 0), "n2");
    assert_int_equal(run(2), 2);
    assert_non_null(strstr(writes[0].record, "\"members\":[\"n1\"],\"addresses\":0"));
    assert_non_null(strstr(writes[1].record, "\"members\":[\"n2\"],\"addresses\":0"));
    show(PROBLEM_ERROR, "holder_lost", "It is lost", 10)->n_addresses = 300;
    assert_int_equal(run(2), 11);
    assert_non_null(strstr(writes[10].record, "\"members\":[\"n1\"],\"addresses\":290"));
}

/* The worst problem returns just after its end was stored. */
static void a_flapping_problem_writes_at_a_bounded_rate(void **state)
{
    (void)state;
    while (reading.now_s < START_S + 3600) {
        show_error();
        run(2);
        show_nothing();
        while (n_ends < n_begins && reading.now_s < START_S + 3600) {
            run(1);
        }
    }
    assert_int_equal(n_begins, 14);
    run(PROBLEM_HOLD_MAX_S + PROBLEM_FORGET_S);
    show_error();
    run(2);
    show_nothing();
    assert_int_equal(run(PROBLEM_HOLD_MIN_S + 1), 1);
}

static void returns_within_the_hold_time_are_counted(void **state)
{
    (void)state;
    for (int i = 0; i < 100; i++) {
        show_error();
        run(2);
        show_nothing();
        run(2);
    }
    assert_int_equal(n_begins + n_ends, 1);
    assert_int_equal(run(1), 1);
    assert_int_equal(writes[0].n_times, 100);
    assert_int_equal(writes[0].until_s, START_S + 398);
}

static void a_new_leader_keeps_the_start_and_stores_the_end(void **state)
{
    (void)state;
    show_error();
    run(100);
    problem_memory_clear(&memory);
    assert_int_equal(since_of(show_error()), START_S);
    show_nothing();
    assert_int_equal(run(PROBLEM_HOLD_INHERITED_S), 0);
    show_error();
    assert_int_equal(run(1), 0);
    show_nothing();
    assert_int_equal(run(PROBLEM_HOLD_INHERITED_S + 1), 1);
    assert_int_equal(n_ends, 1);
}

static void a_failed_write_is_repeated(void **state)
{
    (void)state;
    show_error();
    run(1);
    read_status();
    assert_int_equal(take_writes(), 1);
    assert_int_equal(run(1), 1);
    assert_int_equal(rows[0].since_s, START_S);
    show_nothing();
    run(2);
    read_status();
    assert_int_equal(take_writes(), 1);
    assert_int_equal(run(1), 1);
    assert_int_equal(writes[0].until_s, START_S + 3);
}

static void a_past_error_waits_for_a_leader_unless_nothing_is_stored(void **state)
{
    (void)state;
    for (int will_store = 0; will_store < 2; will_store++) {
        reading.will_store = will_store;
        show_error();
        for (int i = 0; i < 100; i++) {
            read_status();
            if (i == 9) {
                show_nothing();
            }
        }
        assert_int_equal(take_writes(), will_store);
    }
    assert_non_null(writes[0].record);
    assert_int_equal(writes[0].row.since_s, START_S + 100);
    assert_int_equal(writes[0].until_s, START_S + 110);
}

static void an_own_view_has_only_start_times_that_stay(void **state)
{
    const struct traffic_problem *problem = show(PROBLEM_WARNING, "no_leader", "None answers", 0);

    (void)state;
    reading.is_own_view = true;

    /* A member that follows a leader forgets all each second. */
    for (int i = 0; i < 3; i++) {
        problem_memory_clear(&memory);
        reading.now_s++;
        assert_int_equal(since_of(problem), 0);
        assert_int_equal(since_of(problem), 0);
    }
    for (int i = 0; i < 20; i++) {
        read_status();
        assert_int_equal(since_of(problem), i < 4 ? 0 : START_S + 2);
    }
}

static void the_subjects_and_a_write_have_limits(void **state)
{
    (void)state;
    show(PROBLEM_ERROR, "forwarding_off", "It is broken", PROBLEM_SUBJECTS_MAX + 1);
    assert_int_equal(run(2), PROBLEM_WRITES_MAX);
    run(20);
    assert_int_equal(n_begins, PROBLEM_SUBJECTS_MAX);
    show(PROBLEM_ERROR, "holder_lost", "It is lost", 1);
    run(20);
    assert_int_equal(n_ends, PROBLEM_SUBJECTS_MAX);
    assert_int_equal(reading.rows.n, 1);
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_error_has_a_begin_and_an_end),
        TEST(a_moment_isnt_stored),
        TEST(the_history_shows_a_diversion_but_not_each_warning),
        TEST(the_history_shows_a_dead_member_but_no_restart),
        TEST(other_words_are_the_same_problem_and_another_backend_isnt),
        TEST(members_and_unnamed_addresses_are_subjects),
        TEST(a_flapping_problem_writes_at_a_bounded_rate),
        TEST(returns_within_the_hold_time_are_counted),
        TEST(a_new_leader_keeps_the_start_and_stores_the_end),
        TEST(a_failed_write_is_repeated),
        TEST(a_past_error_waits_for_a_leader_unless_nothing_is_stored),
        TEST(an_own_view_has_only_start_times_that_stay),
        TEST(the_subjects_and_a_write_have_limits),
    };

    return cmocka_run_group_tests_name("problem_memory", tests, NULL, NULL);
}
