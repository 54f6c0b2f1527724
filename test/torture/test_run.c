/* What torture tells of a run: how long writes paused, and which daemons died by themselves. */
#include "test/lib/cmocka_all.h"
#include "test/torture/deaths.h"
#include "test/torture/history_text.h"
#include "test/torture/report.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* -- How much was checked ----------------------------------------------------- */

static void a_run_that_checked_too_little_proves_nothing(void **state)
{
    static const enum check_count needed[] = {COUNT_CHANGES, COUNT_WATCHED_WRITES, COUNT_RESUMED,
                                              COUNT_APPLIED, COUNT_REFUSED,        COUNT_DRY_RUNS,
                                              COUNT_REPEATED};
    const struct options options = {
        .min_ops = 1000, .watchers = 4, .transaction_percent = 20, .keyed_percent = 50};
    const struct options plain = {.min_ops = 1000};
    struct report report = {.n_operations = 1000};
    size_t counts[CHECK_COUNTS];
    FILE *file = tmpfile();

    (void)state;
    assert_non_null(file);
    assert_true(report_is_enough(file, &report, &plain));
    for (size_t i = 0; i < CHECK_COUNTS; i++) {
        counts[i] = 100;
    }
    report_add_counts(&report, counts);
    assert_true(report_is_enough(file, &report, &options));
    assert_int_equal(ftell(file), 0);
    for (size_t i = 0; i < sizeof needed / sizeof *needed; i++) {
        struct report lacking = report;

        lacking.checked[needed[i]] = 0;
        assert_false(report_is_enough(file, &lacking, &options));
    }
    report.n_operations--;
    assert_false(report_is_enough(file, &report, &plain));
    fclose(file);
}

static void a_run_without_a_fault_or_an_operation_fails(void **state)
{
    const struct options with_faults = {.faults = "evacuate"};
    const struct options with_kills = {.faults = "none", .leader_kills = 1};
    const struct options without_faults = {.faults = "none"};
    const struct report whole = {.n_operations = 1, .n_pauses = 1};
    const struct report calm = {.n_operations = 1};
    const struct report idle = {.n_pauses = 1};
    FILE *file = tmpfile();

    (void)state;
    assert_non_null(file);
    assert_true(report_has_steps(file, &whole, &with_faults, 0));
    assert_true(report_has_steps(file, &calm, &without_faults, 0));
    assert_int_equal(ftell(file), 0);
    assert_false(report_has_steps(file, &whole, &with_faults, 1));
    assert_false(report_has_steps(file, &calm, &with_faults, 0));
    assert_false(report_has_steps(file, &calm, &with_kills, 0));
    assert_false(report_has_steps(file, &idle, &with_faults, 0));
    assert_false(report_has_steps(file, &idle, &without_faults, 0));
    fclose(file);
}

/* -- Pauses ------------------------------------------------------------------- */

/* Writes were acknowledged at 1, 10, 11, 50 and 52 ms. */
#define WRITES                                                                                     \
    "create 1 0-1000 r1 | update 2 0-10000 r2 | update 3 0-11000 r3 | update 4 0-50000 r4 | "      \
    "delete 0-52000 r5 | get absent 0-20000 | update 5 0-30000 ! | create 6 0-31000 ?"

static void a_pause_is_the_longest_time_without_an_acknowledged_write(void **state)
{
    const struct faults_span spans[] = {
        {"kill9", true, false, 5000, 12000},  /* 5 to 10. */
        {"kill9", true, false, 11000, 51000}, /* 11 to 50. */
        {"stop", false, false, 40000, 45000}, /* There is none in it. */
        {"stop", false, false, 51000, 80000}, /* None comes any more. */
    };
    struct report report = {0};
    struct history history;

    (void)state;
    history_init(&history);
    history_from_text(&history, WRITES);
    report_add(&report, &history, 0, 80000, spans, 4);
    assert_int_equal(report.n_pauses, 4);
    assert_int_equal(report.pauses[0].longest_us, 5000);
    assert_int_equal(report.pauses[1].longest_us, 39000);
    assert_int_equal(report.pauses[2].longest_us, 5000);
    assert_int_equal(report.pauses[3].longest_us, 28000);
    report_close(&report);
    history_close(&history);
}

static void windows_add_up(void **state)
{
    const struct faults_span span = {"kill9", true, true, 0, 80000};
    struct report report = {0};
    struct history history;
    char *text = NULL;
    size_t size;
    FILE *file;

    (void)state;
    history_init(&history);
    history_from_text(&history, WRITES);
    report_add(&report, &history, 0, 80000, &span, 1);
    /* All but one began before this window: they counted already. */
    history_from_text(&history, "create 7 90000-91000 r7");
    report_add(&report, &history, 80000, 100000, &span, 0);
    assert_int_equal(report.n_operations, 9);
    assert_int_equal(report.duration_us, 100000);
    assert_int_equal(report.counts[HISTORY_CREATE][HISTORY_OK], 2);
    assert_int_equal(report.n_unseen, 1);
    file = open_memstream(&text, &size);
    assert_non_null(file);
    report_print(file, &report);
    fclose(file);
    assert_non_null(strstr(text, "9 operations in 0.1 s, 90 a second\n"));
    assert_non_null(
        strstr(text, "  kill9      leader 1 down      1      39      39      39      39\n"));
    free(text);
    report_close(&report);
    history_close(&history);
}

/* -- Deaths ------------------------------------------------------------------- */

static void append(const struct nodes *nodes, const char *name, const char *text)
{
    char path[NODES_PATH_SIZE + 32];
    FILE *file;

    snprintf(path, sizeof path, "%s/node1/%s", nodes->dir, name);
    file = fopen(path, "a");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
}

/* What deaths_look() writes, as a new string. */
static char *look(struct deaths *deaths)
{
    char *text = NULL;
    size_t size;
    FILE *file = open_memstream(&text, &size);

    assert_non_null(file);
    deaths_look(deaths, file);
    fclose(file);
    return text;
}

static void remove_node(const struct nodes *nodes)
{
    static const char *const names[] = {"/node1/ends", "/node1/log", "/node1", ""};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char path[NODES_PATH_SIZE + 32];

        snprintf(path, sizeof path, "%s%s", nodes->dir, names[i]);
        assert_int_equal(remove(path), 0);
    }
}

static void a_death_that_nobody_caused_is_told(void **state)
{
    struct nodes nodes = {.dir = "/tmp/lbstate-run-XXXXXX", .n_nodes = 1};
    char path[NODES_PATH_SIZE + 32];
    struct deaths deaths;
    char *text;

    (void)state;
    assert_non_null(mkdtemp(nodes.dir));
    snprintf(path, sizeof path, "%s/node1", nodes.dir);
    assert_int_equal(mkdir(path, 0700), 0);
    append(&nodes, "ends", "1 139 0\n");
    deaths_init(&deaths, &nodes);

    /* What was before, a clean end, SIGTERM, a refusal to start, and a kill of ours. */
    nodes.n_kills[1] = 1;
    append(&nodes, "ends", "2 0 0\n3 143 0\n4 1 0\n5 137 0\n");
    text = look(&deaths);
    assert_string_equal(text, "node1 exited with 1 at 4 us. Its log ends with:\n");
    free(text);
    assert_int_equal(deaths.n_died, 0);
    assert_int_equal(deaths.n_failed, 1);

    /* A second kill, which is none of ours, and a crash with a backtrace. */
    append(&nodes, "log", "first\nsecond\nthird\n");
    append(&nodes, "backtrace", "#0 abort\n");
    append(&nodes, "ends", "6 137 6\n7 134 13\n");
    text = look(&deaths);
    assert_string_equal(text, "node1 died at 6 us: Killed. Its log ends with:\nfirst\n#0 abort\n"
                              "node1 died at 7 us: Aborted. Its log ends with:\nfirst\nsecond\n");
    free(text);
    assert_int_equal(deaths.n_died, 2);

    /* A line that isn't whole yet is read later. */
    append(&nodes, "ends", "8 139");
    text = look(&deaths);
    assert_string_equal(text, "");
    free(text);
    append(&nodes, "ends", " 6\n");
    text = look(&deaths);
    assert_string_equal(text,
                        "node1 died at 8 us: Segmentation fault. Its log ends with:\nfirst\n");
    free(text);
    assert_int_equal(deaths.n_died, 3);
    remove_node(&nodes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_run_that_checked_too_little_proves_nothing),
        cmocka_unit_test(a_run_without_a_fault_or_an_operation_fails),
        cmocka_unit_test(a_pause_is_the_longest_time_without_an_acknowledged_write),
        cmocka_unit_test(windows_add_up),
        cmocka_unit_test(a_death_that_nobody_caused_is_told),
    };

    return cmocka_run_group_tests_name("run", tests, NULL, NULL);
}
