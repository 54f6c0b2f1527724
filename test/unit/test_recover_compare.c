/* Which of the members that are left is recovered: the one whose log has all that was acknowledged. */
#include "daemon/recover.h"
#include "test/lib/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#define N_MEMBERS 5 /* n1 to n5, which all vote. This node is n1. */

static struct directory *make_directory(void)
{
    struct directory *directory;
    struct error error;

    assert_int_equal(directory_new(N_MEMBERS, 0, &directory, &error), ERROR_NONE);
    for (size_t i = 0; i < N_MEMBERS; i++) {
        directory->members[i].id = i + 1;
        snprintf(directory->members[i].name, sizeof directory->members[i].name, "n%zu", i + 1);
    }
    return directory;
}

static struct recover_answer make_answer(uint64_t term, uint64_t index)
{
    return (struct recover_answer){.known = true,
                                   .last_term = term,
                                   .last_index = index,
                                   .voters = {1, 2, 3, 4, 5},
                                   .n_voters = N_MEMBERS};
}

/* A leader that was cut off may have many entries that nobody confirmed. The later term has those that
 * a majority acknowledged. */
static void the_later_term_counts_before_the_length(void **state)
{
    static const struct {
        uint64_t term;
        uint64_t index;
        bool is_better; /* Than 100 entries up to term 7. */
    } examples[] = {{7, 99, false},  {7, 100, false}, {7, 101, true},
                    {6, 900, false}, {8, 50, true},   {8, 900, true}};
    const struct engine_log log = {.last_term = 7, .last_index = 100};
    struct directory *directory = make_directory();

    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        struct recover_answer answers[N_MEMBERS] = {
            [3] = make_answer(examples[i].term, examples[i].index)};
        struct error error = ERROR_INIT;

        assert_int_equal(recover_compare(&log, 1, directory, answers, false, &error),
                         examples[i].is_better ? ERROR_FORBIDDEN : ERROR_NONE);
        assert_int_equal(strncmp(error.message, "n4 has a longer log", 19) == 0,
                         examples[i].is_better);
        assert_int_equal(recover_compare(&log, 1, directory, answers, true, &error), ERROR_NONE);
    }
    directory_free(directory);
}

/* Of several, the best one is named. This log is damaged, so that even a majority elects nobody. */
static void the_best_of_several_is_named(void **state)
{
    const struct engine_log log = {.last_term = 7, .last_index = 100, .damaged = true};
    const struct recover_answer answers[N_MEMBERS] = {
        [1] = make_answer(8, 20), [2] = make_answer(9, 10), [3] = make_answer(8, 90)};
    struct directory *directory = make_directory();
    struct error error = ERROR_INIT;

    (void)state;
    assert_int_equal(recover_compare(&log, 1, directory, answers, false, &error), ERROR_FORBIDDEN);
    assert_memory_equal(error.message, "n3 has a longer log", 19);
    directory_free(directory);
}

static void a_cluster_that_can_go_on_is_not_given_up(void **state)
{
    const struct engine_log log = {.last_term = 7, .last_index = 100};
    struct recover_answer answers[N_MEMBERS] = {[1] = make_answer(7, 90)};
    struct directory *directory = make_directory();
    struct error error = ERROR_INIT;

    (void)state;
    assert_int_equal(recover_compare(&log, 1, directory, answers, true, &error), ERROR_NONE);
    answers[4] = make_answer(7, 90);
    assert_int_equal(recover_compare(&log, 1, directory, answers, true, &error), ERROR_FORBIDDEN);
    assert_non_null(strstr(error.message, "are a majority of the voters"));
    answers[1] = (struct recover_answer){.known = true, .leader = 3};
    assert_int_equal(recover_compare(&log, 1, directory, answers, true, &error), ERROR_FORBIDDEN);
    assert_non_null(strstr(error.message, "has a leader, as n2 reports"));
    directory_free(directory);
}

/* ANSWERS has a letter for n2 and each later voter: L leads, F follows, W waits for a new copy, and S
 * is silent. The log of member nK ends with entry 100 + K. */
static void a_log_is_replaced_only_if_the_others_have_every_write(void **state)
{
    static const struct {
        const char *answers;
        uint64_t flushed_index;
        uint64_t floor_index; /* 0: refused. */
    } examples[] = {
        {"F", 102, 102}, {"F", 103, 0},  {"S", 0, 0},      {"W", 0, 0},
        {"FF", 0, 103},  {"LS", 0, 0},   {"LW", 0, 0},     {"LFFS", 0, 104},
        {"FFFS", 0, 0},  {"LFSS", 0, 0}, {"FFFF", 0, 105}, {"LFFW", 0, 104},
    };
    struct directory *directory = make_directory();

    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        const struct engine_log log = {.flushed_index = examples[i].flushed_index};
        const char *letters = examples[i].answers;
        struct recover_answer answers[N_MEMBERS] = {0};
        struct engine_floor floor = {0};
        struct error error = ERROR_INIT;

        for (size_t k = 2; k - 2 < strlen(letters); k++) {
            if (letters[k - 2] != 'S') {
                answers[k - 1] = make_answer(7, 100 + k);
                answers[k - 1].n_voters = strlen(letters) + 1;
                answers[k - 1].leader = letters[k - 2] == 'L' ? k : 0;
                answers[k - 1].awaits_copy = letters[k - 2] == 'W';
            }
        }
        assert_int_equal(recover_find_floor(&log, 1, directory, answers, &floor, &error),
                         examples[i].floor_index == 0 ? ERROR_FORBIDDEN : ERROR_NONE);
        assert_int_equal(floor.index, examples[i].floor_index);
    }
    directory_free(directory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_log_is_replaced_only_if_the_others_have_every_write),
        cmocka_unit_test(the_later_term_counts_before_the_length),
        cmocka_unit_test(the_best_of_several_is_named),
        cmocka_unit_test(a_cluster_that_can_go_on_is_not_given_up),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
