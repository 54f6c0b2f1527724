/* The file of a local check, its limits, and the reason that a program's output gives. */
#include "checks/check_run.h"
#include "test/lib/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#define REQUIRED "PROGRAM=true\nUSER=u\n"

static struct check_file file;
static struct error error;

static void accept_file(const char *text)
{
    assert_int_equal(check_file_parse(text, &file, &error), ERROR_NONE);
}

static void refuse_file(const char *text, const char *message)
{
    assert_int_equal(check_file_parse(text, &file, &error), ERROR_INVALID);
    assert_string_equal(error.message, message);
}

static void test_the_defaults_are_those_of_keepalived(void **state)
{
    (void)state;
    accept_file(REQUIRED);
    assert_string_equal(file.user, "u");
    assert_null(file.group);
    assert_int_equal(file.interval_ms, 1000);
    assert_int_equal(file.timeout_ms, 1000);
    assert_int_equal(file.fall, 1);
    assert_int_equal(file.rise, 1);
    accept_file(REQUIRED "INTERVAL=2.5\nGROUP=");
    assert_int_equal(file.timeout_ms, 2500);
    assert_null(file.group);
}

static void test_each_key_is_read(void **state)
{
    (void)state;
    accept_file("# USER=x\n\n  RISE=2147483647\r\nFALL=3\nTIMEOUT=86400\nINTERVAL=0.001\n"
                "GROUP=g\n" REQUIRED);
    assert_string_equal(file.group, "g");
    assert_int_equal(file.interval_ms, 1);
    assert_int_equal(file.timeout_ms, 86400000);
    assert_int_equal(file.fall, 3);
    assert_int_equal(file.rise, INT32_MAX);
}

static void test_a_file_may_be_as_an_editor_saves_it(void **state)
{
    (void)state;
    accept_file("\xef\xbb\xbfUSER=u \r\nFALL= 3\t\r\nFAILURE=rank \r\nGROUP= \r\nPROGRAM=a\\ \r\n");
    assert_string_equal(file.user, "u");
    assert_int_equal(file.fall, 3);
    assert_int_equal(file.failure, REPORT_RANK);
    assert_null(file.group);
    assert_string_equal(file.words[0], "a ");
}

static void test_words_are_split_as_by_keepalived(void **state)
{
    static const char *const rows[][2] = {
        {" killall \t-0  haproxy ", "killall|-0|haproxy|"},
        {"sh -c 'a \"b c\" | d' \"it's\"", "sh|-c|a \"b c\" | d|it's|"},
        {"a'b c'd '' \"\"", "ab cd|||"},
        {"a $HOME `b` # ; * x=y", "a|$HOME|`b`|#|;|*|x=y|"},
        {"a '|' \\&& b|c |& &", "a|||&&|b|c||&|&|"},
        {"a\\ b \\\" '\\'' \\\\ \\q", "a b|\"|'|\\|q|"},
        {"a \\x41\\x4a7 \\xg \\101\\608 '\\n\\t\\E' \\ca \\c", "a|AJ7|xg|A08|\n\t\033|\001|c|"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char text[100];
        int size = 0;

        snprintf(text, sizeof text, "PROGRAM=%s\nUSER=u", rows[i][0]);
        accept_file(text);
        for (char **word = file.words; *word != NULL; word++) {
            size += snprintf(text + size, sizeof text - (size_t)size, "%s|", *word);
        }
        assert_string_equal(text, rows[i][1]);
    }
}

static void test_wrong_lines_are_refused(void **state)
{
    (void)state;
    refuse_file("", "The line PROGRAM= is missing");
    refuse_file("PROGRAM=true", "The line USER= is missing");
    refuse_file("PROGRAM= \nUSER=u", "PROGRAM is empty");
    refuse_file("PROGRAM=a 'b\nUSER=u", "PROGRAM lacks a closing '");
    refuse_file("PROGRAM=a \\\nUSER=u", "PROGRAM ends with a backslash");
    refuse_file("PROGRAM=| a\nUSER=u", "PROGRAM needs a command on both sides of |");
    refuse_file("PROGRAM=a &&\nUSER=u", "PROGRAM needs a command on both sides of &&");
    refuse_file("PROGRAM=a | || b\nUSER=u", "PROGRAM needs a command on both sides of ||");
    refuse_file(REQUIRED "USER=root", "Line 3 sets USER again");
    refuse_file(REQUIRED "\nFALL =1", "Line 4 doesn't begin with PROGRAM=, USER=, GROUP=, "
                                      "INTERVAL=, TIMEOUT=, FALL=, RISE= or FAILURE=");
    refuse_file(REQUIRED "FAILURE=", "FAILURE must be fault, rank or role");
}

static void test_numbers_have_limits(void **state)
{
    static const char *const times[] = {"",   "0",   "0.0001", "86400.001", "-1",
                                        "1s", "1e3", "1.2.3",  ".",         "18446744073709551617"};
    static const char *const counts[] = {"", "0", "1.0", "2147483648", "4294967297", "1 1"};
    char text[100];

    (void)state;
    for (size_t i = 0; i < sizeof times / sizeof times[0]; i++) {
        snprintf(text, sizeof text, REQUIRED "TIMEOUT=%s", times[i]);
        refuse_file(text, "TIMEOUT must be 0.001 to 86400 seconds");
    }
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        snprintf(text, sizeof text, REQUIRED "FALL=%s", counts[i]);
        refuse_file(text, "FALL must be 1 to 2147483647");
    }
    refuse_file(REQUIRED "INTERVAL=0", "INTERVAL must be 0.001 to 86400 seconds");
    refuse_file(REQUIRED "RISE=0", "RISE must be 1 to 2147483647");
}

static void test_words_have_a_limit(void **state)
{
    char text[1000] = "USER=u\nPROGRAM=";
    char *end = text + strlen(text);

    (void)state;
    for (size_t i = 0; i < CHECK_WORDS_MAX; i++) {
        end = stpcpy(end, "a ");
    }
    accept_file(text);
    assert_string_equal(file.words[CHECK_WORDS_MAX - 1], "a");
    assert_null(file.words[CHECK_WORDS_MAX]);
    end[-4] = '|';
    accept_file(text);
    assert_non_null(strstr(file.words[2], "\"${254}\" | \"${256}\""));
    assert_null(file.words[CHECK_SHELL_WORDS + CHECK_WORDS_MAX]);
    *end = 'a';
    refuse_file(text, "PROGRAM has more than 256 words");
}

/* Passes OUTPUT byte by byte, because a pipe may split it anywhere. */
static void assert_reason(const char *output, const char *expected)
{
    struct last_line line = {.size = 0};
    struct check_result result;

    for (; *output != '\0'; output++) {
        last_line_add(&line, output, 1);
    }
    check_result_set(&result, REPORT_FAILED, line.text);
    assert_string_equal(result.reason, expected);
}

static void test_the_reason_is_the_last_line(void **state)
{
    char output[1000] = "";
    char expected[REPORT_REASON_SIZE] = "";

    (void)state;
    assert_reason("first\n  last\tline \r\n \n\n", "last line");
    assert_reason("10%\r20%", "20%");
    assert_reason("caf\xc3\xa9 \xff \xc2\x9b \x7f\033.", "caf\xc3\xa9 ? ?? ? .");
    memset(output, 'x', sizeof output - 1);
    memcpy(output + 255, "\xc3\xa9", 2);
    memset(expected, 'x', 255);
    expected[255] = '?';
    assert_reason(output, expected);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_defaults_are_those_of_keepalived),
        cmocka_unit_test(test_each_key_is_read),
        cmocka_unit_test(test_a_file_may_be_as_an_editor_saves_it),
        cmocka_unit_test(test_words_are_split_as_by_keepalived),
        cmocka_unit_test(test_wrong_lines_are_refused),
        cmocka_unit_test(test_numbers_have_limits),
        cmocka_unit_test(test_words_have_a_limit),
        cmocka_unit_test(test_the_reason_is_the_last_line),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
