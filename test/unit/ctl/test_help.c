/* What lbctl says of itself: every --help, and what somebody may have meant who made a typing
 * error. That the examples work is checked by test/integration/examples.sh. */
#include "base/guess.h"
#include "ctl/verbs.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/ctl_run.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NOWHERE   "/nonexistent/lbstate.socket"
#define WIDTH     80
#define DEPTH_MAX 6

/* Checks VERBS[N - 1] and all below it; returns how many there are. */
static size_t check_help(const struct verb **verbs, size_t n)
{
    const struct verb *verb = verbs[n - 1];
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    size_t n_verbs = 1;

    assert_non_null(out);
    assert_true((verb->force_help != NULL) == verb->options[OPTION_FORCE]);
    verb_help(out, verbs, n);
    assert_int_equal(fclose(out), 0);
    for (const char *line = text; *line != '\0'; line += strcspn(line, "\n") + 1) {
        if (strcspn(line, "\n") > WIDTH) {
            fail_msg("%s: too wide: %.*s", verb->name, (int)strcspn(line, "\n"), line);
        }
    }
    if (strstr(text, "\nExample:\n  lbctl ") == NULL) {
        fail_msg("no example: %s", text);
    }
    free(text);
    for (const struct verb *below = verb->verbs; below != NULL && below->name != NULL; below++) {
        assert_true(n < DEPTH_MAX);
        verbs[n] = below;
        n_verbs += strcmp(below->name, HELP_VERB) != 0 ? check_help(verbs, n + 1) : 0;
        verbs[n] = NULL;
    }
    return n_verbs;
}

static void every_help_is_narrow_and_has_an_example(void **state)
{
    const struct verb *verbs[DEPTH_MAX] = {&verb_root};

    (void)state;
    assert_true(check_help(verbs, 1) > 100);
}

static void help_begins_with_a_lan_and_groups_the_commands(void **state)
{
    static const char *const parts[] = {
        "\nExample:\n  lbctl network create lan --type lan ",
        "\nUsage: ", "\nCommands for load balancing:\n  network, net ",
        "\nCommands for the cluster:\n  cluster ", "\nOptions:\n"};
    const char *text;

    (void)state;
    assert_int_equal(ctl_run(NULL, (const char *const[]){"lbctl", "--help", NULL}), 0);
    text = ctl_printed.out;
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        text = strstr(text, parts[i]);
        assert_non_null(text);
    }
    ctl_run_end();
}

static void help_has_the_keys_with_their_defaults(void **state)
{
    (void)state;
    assert_int_equal(lbctl(NOWHERE, "config", "set", "--help"), 0);
    assert_non_null(strstr(ctl_printed.out, "\n  cluster.max_voters      The number of members "));
    assert_non_null(strstr(ctl_printed.out, "Default: 3H.\n"));
    assert_null(strstr(ctl_printed.out, "network.ovn"));
    ctl_run_end();
}

static void words_of_other_programs_get_a_hint(void **state)
{
    static const struct {
        const char *const argv[5];
        const char *hint;
    } cases[] = {
        {{"lbctl", "rollback"}, "`lbctl revert REVISION`"},
        {{"lbctl", "undo", "812"}, "`lbctl revert REVISION`"},
        {{"lbctl", "drain", "192.0.2.4"}, "`lbctl host drain ADDRESS`"},
        {{"lbctl", "lb", "drain"}, "`lbctl lb backend drain`"},
        {{"lbctl", "cluster", "drain", "n2"}, "`lbctl cluster evacuate NAME`"},
        {{"lbctl", "undrain"}, "`lbctl host enable ADDRESS`"},
        {{"lbctl", "cluster", "uncordon"}, "`lbctl cluster restore NAME`"},
        {{"lbctl", "backup"}, "`lbctl export FILE`"},
        {{"lbctl", "snapshot", "save"}, "`lbctl export FILE`"},
        {{"lbctl", "node"}, "`lbctl cluster list`"},
        {{"lbctl", "top"}, "`lbctl host list`"},
        {{"lbctl", "stats"}, "`lbctl lb info "},
        {{"lbctl", "lb", "undelete"}, "undelete. See "},
        {{"lbctl", "project", "drain"}, "See `lbctl project --help`"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(ctl_run(NULL, cases[i].argv), 2);
        assert_non_null(strstr(ctl_printed.err, cases[i].hint));
    }
    ctl_run_end();
}

static void help_is_a_command_too(void **state)
{
    static const char *const same[][2][6] = {
        {{"lbctl", "help"}, {"lbctl", "--help"}},
        {{"lbctl", "help", "lb", "port", "add"}, {"lbctl", "lb", "port", "add", "--help"}},
        {{"lbctl", "network", "help", "list"}, {"lbctl", "network", "list", "-h"}},
        {{"lbctl", "help", "help", "config"}, {"lbctl", "config", "--help"}},
    };

    (void)state;
    for (size_t i = 0; i < sizeof same / sizeof same[0]; i++) {
        char *text;

        assert_int_equal(ctl_run(NULL, same[i][0]), 0);
        text = strdup(ctl_printed.out);
        assert_non_null(text);
        assert_int_equal(ctl_run(NULL, same[i][1]), 0);
        assert_string_equal(text, ctl_printed.out);
        free(text);
    }
    assert_int_equal(lbctl(NOWHERE, "help", "nope"), 2);
    assert_string_equal(ctl_printed.err, "Error: Unknown command: nope. See `lbctl --help`\n");
    ctl_run_end();
}

static void typing_errors_are_understood(void **state)
{
    static const struct {
        const char *const argv[5];
        const char *message;
    } cases[] = {
        {{"lbctl", "netwrok"},
         "Unknown command: netwrok. Did you mean network? See `lbctl --help`"},
        {{"lbctl", "proj"}, "Unknown command: proj. Did you mean project? See `lbctl --help`"},
        {{"lbctl", "net", "crate"},
         "Unknown command: crate. Did you mean create? See `lbctl network --help`"},
        {{"lbctl", "help", "lb", "prot"},
         "Unknown command: prot. Did you mean port? See `lbctl load-balancer --help`"},
        {{"lbctl", "net", "list", "--formt=csv"},
         "Unknown option: --formt=csv. Did you mean --format? See `lbctl network list --help`"},
        {{"lbctl", "net", "show", "--force"},
         "Unknown option: --force. See `lbctl network show --help`"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char expected[200];

        assert_int_equal(ctl_run(NULL, cases[i].argv), 2);
        snprintf(expected, sizeof expected, "Error: %s\n", cases[i].message);
        assert_string_equal(ctl_printed.err, expected);
    }
    ctl_run_end();
}

static void guesses_are_close(void **state)
{
    static const struct {
        const char *word;
        const char *best;
    } cases[] = {
        {"list", "list"},
        {"lits", "list"},
        {"lst", "list"},
        {"lisst", "list"},
        {"liszt", "list"},
        {"li", "list"},
        {"l", ""},
        {"tsil", ""},
        {"revoke-tken", "revoke-token"},
        {"", ""},
        {"rvoke-toekn", "revoke-token"},
        {"revoke-token-revoke-token-revoke-token", ""},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct guess guess = {.word = cases[i].word, .size = strlen(cases[i].word)};

        guess_try(&guess, "revoke-token", strlen("revoke-token"));
        guess_try(&guess, "list,ls", strlen("list"));
        assert_string_equal(guess.best, cases[i].best);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_help_is_narrow_and_has_an_example),
        cmocka_unit_test(help_begins_with_a_lan_and_groups_the_commands),
        cmocka_unit_test(help_has_the_keys_with_their_defaults),
        cmocka_unit_test(words_of_other_programs_get_a_hint),
        cmocka_unit_test(help_is_a_command_too),
        cmocka_unit_test(typing_errors_are_understood),
        cmocka_unit_test(guesses_are_close),
    };

    return cmocka_run_group_tests_name("ctl help", tests, NULL, NULL);
}
