/* Which copies of the database are right. */
#include "cluster/copy_status.h"
#include "cluster/copy_trouble.h"
#include "test/lib/cmocka_all.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define INDEX      100
#define COPIES_MAX 9

/* A copy is a letter, a capital for a voter. A and B are digests. M: entry INDEX doesn't fit, and N:
 * a later one doesn't, although the digest is A. L lags, F has forgotten INDEX, S is silent, O is
 * outdated, X is a spare. */
static struct copy make_copy(char letter)
{
    struct copy copy = {.votes = isupper(letter) != 0, .answer = COPY_REPORTED};
    const struct db_replica_report digest_a = {
        .last_index = INDEX, .has_digest = true, .digest = 1};

    switch (toupper(letter)) {
    case 'A':
    case 'B':
        copy.report = digest_a;
        copy.report.digest += toupper(letter) == 'B';
        break;
    case 'M':
        copy.report = (struct db_replica_report){.last_index = INDEX - 1, .misfit_index = INDEX};
        break;
    case 'N':
        copy.report = digest_a;
        copy.report.misfit_index = INDEX + 1;
        break;
    case 'L':
        copy.report.last_index = INDEX - 10;
        break;
    case 'F':
        copy.report.last_index = INDEX + 50;
        break;
    case 'S':
        copy.answer = COPY_NO_ANSWER;
        break;
    default:
        copy.answer = toupper(letter) == 'O' ? COPY_NO_ROUTE : COPY_NOT_ASKED;
    }
    return copy;
}

/* Returns the number of voters. */
static size_t make_copies(const char *letters, struct copy copies[COPIES_MAX])
{
    size_t n_voters = 0;

    for (size_t i = 0; letters[i] != '\0'; i++) {
        copies[i] = make_copy(letters[i]);
        copies[i].id = i + 1;
        n_voters += copies[i].votes;
    }
    return n_voters;
}

static void only_a_majority_decides(void **state)
{
    static const char *const cases[][2] = {
        {"A", "equal"},
        {"AAA", "equal equal equal"},
        {"BAA", "differs equal equal"},
        {"AASbx", "equal equal silent differs none"},
        {"AAO", "equal equal outdated"},
        {"AAL", "equal equal behind"},
        {"AAM", "equal equal differs"},
        {"AAN", "equal equal misfit"},
        {"AAABB", "equal equal equal differs differs"},
        {"AB", "disputed disputed"},
        {"ABS", "disputed disputed silent"},
        {"ABO", "disputed disputed outdated"},
        {"AABSS", "disputed disputed disputed silent silent"},
        {"ASS", "unconfirmed silent silent"},
        {"ASSaa", "unconfirmed silent silent unconfirmed unconfirmed"},
        {"AMM", "disputed misfit misfit"},
        {"ANN", "disputed misfit misfit"},
        {"Ab", "disputed disputed"},
        {"Am", "disputed misfit"},
        {"Abb", "disputed disputed disputed"},
        {"Aab", "equal equal differs"},
        {"AABbb", "disputed disputed disputed disputed disputed"},
        {"aa", "unconfirmed unconfirmed"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct copy copies[COPIES_MAX];
        const size_t n_copies = strlen(cases[i][0]);
        const size_t n_voters = make_copies(cases[i][0], copies);
        const bool has_majority = copy_status_judge(copies, n_copies, n_voters, INDEX);
        char found[256];
        size_t size = 0;

        for (size_t j = 0; j < n_copies; j++) {
            size += (size_t)snprintf(found + size, sizeof found - size, "%s%s", j > 0 ? " " : "",
                                     copy_status_name(copies[j].verdict));
        }
        assert_string_equal(found, cases[i][1]);
        assert_int_equal(has_majority, strstr(found, "equal") != NULL);
    }
}

/* SOURCES has the number of each copy's source, from 1; 0: none. WITNESSED has a letter for each. */
static void a_copy_is_no_second_witness_for_its_source(void **state)
{
    static const struct {
        const char *letters;
        const char *sources;
        bool has_majority;
        const char *witnessed;
    } cases[] = {
        {"AAB", "000", true, "yyn"},       {"AAB", "010", false, "nnn"},
        {"AAB", "030", true, "yyn"},       {"AAM", "010", false, "nnn"},
        {"AAS", "010", true, "nnn"},       {"AAA", "011", true, "yyy"},
        {"AAx", "010", true, "yyn"},       {"AAB", "210", false, "nnn"},
        {"SAAB", "0110", false, "nnnn"},   {"AAABB", "01200", false, "nnnyy"},
        {"AAAAB", "01000", true, "yyyyn"}, {"AAASB", "09900", false, "yyynn"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct copy copies[COPIES_MAX];
        const size_t n_copies = strlen(cases[i].letters);
        const size_t n_voters = make_copies(cases[i].letters, copies);
        char witnessed[COPIES_MAX + 1] = "";

        for (size_t j = 0; j < n_copies; j++) {
            copies[j].source_id = (uint64_t)(cases[i].sources[j] - '0');
        }
        for (size_t j = 0; j < n_copies; j++) {
            witnessed[j] = copy_status_is_witnessed(copies, n_copies, &copies[j]) ? 'y' : 'n';
        }
        assert_int_equal(copy_status_judge(copies, n_copies, n_voters, INDEX),
                         cases[i].has_majority);
        assert_string_equal(witnessed, cases[i].witnessed);
    }
}

static void a_majority_is_final_if_silent_members_cant_outnumber_it(void **state)
{
    static const struct {
        const char *letters;
        bool is_final;
    } cases[] = {{"AAB", true}, {"AABas", true}, {"AABss", false}, {"AABs", false}, {"ABS", false}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct copy copies[COPIES_MAX];
        const size_t n_copies = strlen(cases[i].letters);

        copy_status_judge(copies, n_copies, make_copies(cases[i].letters, copies), INDEX);
        assert_int_equal(copy_status_is_final(copies, n_copies), cases[i].is_final);
    }
}

static void a_newer_entry_is_chosen_only_if_it_helps(void **state)
{
    static const struct {
        const char *letters;
        uint64_t index;
    } cases[] = {{"AAB", 0}, {"ALS", 0}, {"AMM", 0}, {"NNA", 0}, {"AAF", INDEX + 50}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct copy copies[COPIES_MAX];

        make_copies(cases[i].letters, copies);
        assert_int_equal(copy_status_choose_index(copies, 3, INDEX), cases[i].index);
    }
}

static void unknown_trouble_counts_as_none(void **state)
{
    (void)state;
    assert_int_equal(copy_trouble_parse(copy_trouble_name(COPY_TROUBLE_MISFIT)),
                     COPY_TROUBLE_MISFIT);
    assert_int_equal(copy_trouble_parse("of a later version"), COPY_TROUBLE_NONE);
    assert_int_equal(copy_trouble_parse(NULL), COPY_TROUBLE_NONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_majority_decides),
        cmocka_unit_test(a_copy_is_no_second_witness_for_its_source),
        cmocka_unit_test(a_majority_is_final_if_silent_members_cant_outnumber_it),
        cmocka_unit_test(a_newer_entry_is_chosen_only_if_it_helps),
        cmocka_unit_test(unknown_trouble_counts_as_none),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
