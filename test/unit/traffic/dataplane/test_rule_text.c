/* The language of the .nft files, and that the files have no unknown name. */
#include "test/lib/cmocka_all.h"
#include "traffic/dataplane/netlink/rule_text.h"
#include "traffic/dataplane/ruleset/tables.h"

#include <string.h>

#define IP                                                                                         \
    {                                                                                              \
        0, RULE_DEFINE, "ip", "ip", "ip6"                                                          \
    }
#define END                                                                                        \
    {                                                                                              \
        .depth = -1                                                                                \
    }

/* EXPECTED is the text, or the error's message. */
static void expect(const struct rule_line *lines, int code, const char *expected)
{
    struct error error = ERROR_INIT;
    struct buffer values = {0};
    struct buffer text = {0};

    rule_text_define(&values, "empty", "");
    rule_text_define(&values, "interfaces", "$ip yes");
    buffer_append_string(&values, " eth0  ");
    assert_int_equal(rule_text_expand(lines, &values, 0, &text, &error), code);
    assert_string_equal(code == ERROR_NONE ? buffer_string(&text) : error.message, expected);
    buffer_close(&values);
    buffer_close(&text);
}

static void a_line_is_repeated_unless_an_outer_one_has_the_family(void **state)
{
    static const struct rule_line lines[] = {IP,
                                             {0, RULE_TEXT, "", "chain a_$ip {", NULL},
                                             {4, RULE_TEXT, "", "$ip x", NULL},
                                             {1, RULE_TEXT, "", "}", NULL},
                                             {0, RULE_TEXT, "", "chain b {", NULL},
                                             {4, RULE_TEXT, "", "${ip}_y", NULL},
                                             {4, RULE_TEXT, "", "z $TRIAL_HOPS", NULL},
                                             {1, RULE_TEXT, "", "}", NULL},
                                             END};

    (void)state;
    expect(lines, ERROR_NONE,
           "chain a_ip {\nip x\n}\nchain a_ip6 {\nip6 x\n}\nchain b {\nip_y\nip6_y\nz 64\n}\n");
}

static void nothing_is_written_for_a_family_that_the_table_lacks(void **state)
{
    static const struct rule_line lines[] = {
        IP, {0, RULE_TEXT, "", "a_$ip", NULL}, {0, RULE_TEXT, "", "b", NULL}, END};

    (void)state;
    for (int family = 4; family <= 6; family += 2) {
        struct error error = ERROR_INIT;
        struct buffer values = {0};
        struct buffer text = {0};

        assert_int_equal(rule_text_expand(lines, &values, family, &text, &error), ERROR_NONE);
        assert_string_equal(buffer_string(&text), family == 4 ? "a_ip\nb\n" : "a_ip6\nb\n");
        buffer_close(&values);
        buffer_close(&text);
    }
}

static void a_body_sees_the_names_of_its_includer(void **state)
{
    static const struct rule_line lines[] = {
        {0, RULE_DEFINE, "body", "", NULL},   {4, RULE_TEXT, "", "$a", NULL},
        {4, RULE_DEFINE, "a", "inner", NULL}, {4, RULE_TEXT, "", "$a", NULL},
        {0, RULE_DEFINE, "a", "outer", NULL}, {0, RULE_INCLUDE, "", "body", NULL},
        {0, RULE_TEXT, "", "$a", NULL},       END};

    (void)state;
    expect(lines, ERROR_NONE, "outer\ninner\nouter\n");
}

static void words_from_c_are_not_expanded_and_may_be_empty(void **state)
{
    static const struct rule_line lines[] = {IP,
                                             {0, RULE_FOR, "name is_bridge", "$interfaces", NULL},
                                             {4, RULE_IF, "", "$is_bridge", NULL},
                                             {8, RULE_TEXT, "", "bridge $name", NULL},
                                             {4, RULE_IF_NOT, "", "$is_bridge", NULL},
                                             {8, RULE_TEXT, "", "other $name", NULL},
                                             {0, RULE_FOR, "name", "$empty", NULL},
                                             {4, RULE_TEXT, "", "never $name", NULL},
                                             END};

    (void)state;
    expect(lines, ERROR_NONE, "bridge $ip\nother eth0\n");
}

static void an_unknown_name_fails_also_where_nothing_is_written(void **state)
{
    static const struct rule_line unwritten[] = {{0, RULE_IF, "", "$empty", NULL},
                                                 {0, RULE_FOR, "name", "$empty", NULL}};
    static const struct rule_line wrong[] = {{4, RULE_TEXT, "", "a $typo b", NULL},
                                             {4, RULE_IF, "", "$typo", NULL},
                                             {4, RULE_FOR, "a", "$typo", NULL},
                                             {4, RULE_INCLUDE, "", "typo", NULL}};

    (void)state;
    for (size_t i = 0; i < sizeof unwritten / sizeof *unwritten; i++) {
        for (size_t k = 0; k < sizeof wrong / sizeof *wrong; k++) {
            expect((const struct rule_line[]){unwritten[i], wrong[k], END}, ERROR_NOT_FOUND,
                   "The rules have the unknown name typo");
        }
    }
}

static void no_table_has_an_unknown_name_or_a_comment(void **state)
{
    (void)state;
    for (enum table_kind table = TABLE_INET; table <= TABLE_FEATURES; table++) {
        struct error error = ERROR_INIT;
        struct buffer text = {0};

        if (tables_write(table, &(struct table_variant){0}, &text, &error) != ERROR_NONE) {
            fail_msg("%s", error.message);
        }
        assert_non_null(strstr(buffer_string(&text), "\nchain "));
        buffer_close(&text);
    }
    for (const struct rule_line *line = rule_lines; line->depth >= 0; line++) {
        assert_null(strchr(line->text, '#'));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_line_is_repeated_unless_an_outer_one_has_the_family),
        cmocka_unit_test(nothing_is_written_for_a_family_that_the_table_lacks),
        cmocka_unit_test(a_body_sees_the_names_of_its_includer),
        cmocka_unit_test(words_from_c_are_not_expanded_and_may_be_empty),
        cmocka_unit_test(an_unknown_name_fails_also_where_nothing_is_written),
        cmocka_unit_test(no_table_has_an_unknown_name_or_a_comment),
    };

    return cmocka_run_group_tests_name("rule_text", tests, NULL, NULL);
}
