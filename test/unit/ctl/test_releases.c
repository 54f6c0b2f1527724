/* Each command line that a release of lbctl accepted has the same meaning today.
 *
 * test/data/lbctl has a list for each release. Its first line has the options of all commands. Each
 * other line is a command with its aliases, the number of its words, and its own options:
 *
 *     network,net list,ls: 0- --all-projects --columns,-c=
 *
 * An option that ends in "=" has a value. With --print, this program prints today's list. */
#include "ctl/args.h"
#include "test/lib/cmocka_all.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define LINE_SIZE 400
#define WORDS_MAX 32

static const char *const releases[] = {"6851fe7",  "7c8247d",  "91ce0af9", "7136f579",
                                       "4be8da33", "5f4f4c23", "57d47cc5"};

struct released_option {
    char name[32];
    char letter; /* '\0': it had none in this command. */
    bool has_value;
};

struct released_command {
    const char *release;
    char *path[ARGS_DEPTH_MAX]; /* Each is a name and its aliases, with commas. */
    size_t n_path;
    size_t n_words_min;
    size_t n_words_max; /* Of a wide range: a few more than the least. */
    struct released_option options[OPTION_MAX];
    size_t n_options;
};

/* Parses LINE, whose words are separated by blanks. The result is valid until the next call. */
static const struct arguments *parse(const char *line, struct lbstate_error *error)
{
    static struct arguments arguments;
    static char *argv[WORDS_MAX];
    static char text[LINE_SIZE];
    int argc = 0;

    snprintf(text, sizeof text, "lbctl %s", line);
    for (char *rest = text, *word; (word = strtok_r(rest, " ", &rest)) != NULL;) {
        assert_true(argc < WORDS_MAX - 1);
        argv[argc++] = word;
    }
    argv[argc] = NULL;
    return arguments_parse(&verb_root, argc, argv, &arguments, error) == LBSTATE_OK ? &arguments
                                                                                    : NULL;
}

static void append(char line[LINE_SIZE], const char *word, size_t size)
{
    size_t used = strlen(line);

    assert_true(used + size + 2 <= LINE_SIZE);
    snprintf(line + used, LINE_SIZE - used, " %.*s", (int)size, word);
}

/* Writes COMMAND with N_WORDS words. At the place AT of its path it has the alias ALIAS, unless
 * that is NULL. */
static void write_line(const struct released_command *command, size_t at, const char *alias,
                       size_t n_words, char line[LINE_SIZE])
{
    line[0] = '\0';
    for (size_t i = 0; i < command->n_path; i++) {
        const char *name = alias != NULL && i == at ? alias : command->path[i];

        append(line, name, strcspn(name, ","));
    }
    for (size_t i = 0; i < n_words; i++) {
        append(line, "w", 1);
    }
}

/* LINE has N_WORDS words, and sets no option but OPTION, which may be NULL, to VALUE. */
static const struct verb *check_line(const struct released_command *command, const char *line,
                                     size_t n_words, const char *option, const char *value)
{
    struct lbstate_error error;
    const struct arguments *arguments = parse(line, &error);
    bool is_set = option == NULL;

    if (arguments == NULL) {
        fail_msg("%s accepted `lbctl%s`: %s", command->release, line, error.message);
        return NULL;
    }
    for (size_t i = 0; i < OPTION_MAX; i++) {
        if (arguments->values[i] == NULL) {
            continue;
        }
        if (option == NULL || strcmp(option_table[i].name, option) != 0) {
            fail_msg("`lbctl%s` of %s now sets --%s", line, command->release, option_table[i].name);
        }
        assert_string_equal(arguments->values[i], value);
        is_set = true;
    }
    if (!is_set || arguments->n_words != n_words || arguments->verb->run == NULL) {
        fail_msg("`lbctl%s` of %s now has another meaning", line, command->release);
    }
    return arguments->verb;
}

static void check_names(const struct released_command *command)
{
    const size_t n_words = command->n_words_min;
    const struct verb *verb;
    char line[LINE_SIZE];

    write_line(command, 0, NULL, command->n_words_max, line);
    verb = check_line(command, line, command->n_words_max, NULL, NULL);
    for (size_t i = 0; i < command->n_path; i++) {
        for (const char *alias = command->path[i]; alias != NULL; alias = strchr(alias, ',')) {
            alias += *alias == ',';
            write_line(command, i, alias, n_words, line);
            assert_ptr_equal(check_line(command, line, n_words, NULL, NULL), verb);
        }
    }
}

/* Checks SPELLING of OPTION before the words, and after them. */
static void check_spelling(const struct released_command *command,
                           const struct released_option *option, const char *spelling,
                           const char *value)
{
    const size_t n_words = command->n_words_min;
    char line[LINE_SIZE];

    write_line(command, 0, NULL, n_words, line);
    append(line, spelling, strlen(spelling));
    check_line(command, line, n_words, option->name, value);
    write_line(command, 0, NULL, 0, line);
    append(line, spelling, strlen(spelling));
    for (size_t i = 0; i < n_words; i++) {
        append(line, "w", 1);
    }
    check_line(command, line, n_words, option->name, value);
}

/* True: the first SIZE letters of OPTION were its name or an abbreviation. */
static bool is_unique(const struct released_command *command, const struct released_option *option,
                      size_t size)
{
    for (size_t i = 0; i < command->n_options && option->name[size] != '\0'; i++) {
        if (&command->options[i] != option &&
            strncmp(command->options[i].name, option->name, size) == 0) {
            return false;
        }
    }
    return true;
}

static void check_option(const struct released_command *command,
                         const struct released_option *option)
{
    const char *value = !option->has_value                    ? ""
                        : strcmp(option->name, "format") == 0 ? "json"
                                                              : "7";
    char spelling[64];

    for (size_t size = 1; size <= strlen(option->name); size++) {
        if (is_unique(command, option, size)) {
            snprintf(spelling, sizeof spelling, "--%.*s %s", (int)size, option->name, value);
            check_spelling(command, option, spelling, value);
        }
    }
    if (option->letter != '\0') {
        snprintf(spelling, sizeof spelling, "-%c %s", option->letter, value);
        check_spelling(command, option, spelling, value);
        snprintf(spelling, sizeof spelling, "-%c%s", option->letter, value);
        check_spelling(command, option, spelling, value);
    }
}

/* Adds the options in TEXT, which is changed. A letter belongs to the first option that has it. */
static void add_options(struct released_command *command, char *text)
{
    for (char *word; (word = strtok_r(text, " \n", &text)) != NULL;) {
        struct released_option option = {.has_value = strchr(word, '=') != NULL};
        const char *comma = strchr(word, ',');

        snprintf(option.name, sizeof option.name, "%.*s", (int)strcspn(word + 2, ",="), word + 2);
        if (comma != NULL) {
            option.letter = comma[2];
        }
        for (size_t i = 0; i < command->n_options; i++) {
            if (command->options[i].letter == option.letter) {
                option.letter = '\0';
            }
        }
        assert_true(command->n_options < OPTION_MAX);
        command->options[command->n_options++] = option;
    }
}

/* LINE is changed. EVERYWHERE is the first line of the list. */
static void check_command(const char *release, char *line, const char *everywhere)
{
    struct released_command command = {.release = release};
    char *rest = line + strcspn(line, ":");
    char common[LINE_SIZE];

    assert_int_equal(*rest, ':');
    *rest = '\0';
    for (char *name; (name = strtok_r(line, " ", &line)) != NULL;) {
        assert_true(command.n_path < ARGS_DEPTH_MAX);
        command.path[command.n_path++] = name;
    }
    command.n_words_min = strtoul(rest + 1, &rest, 10);
    assert_int_equal(*rest, '-');
    rest++;
    command.n_words_max = *rest == ' ' || *rest == '\n' ? SIZE_MAX : strtoul(rest, &rest, 10);
    command.n_words_max = MIN(command.n_words_max, command.n_words_min + 9);
    add_options(&command, rest);
    snprintf(common, sizeof common, "%s", everywhere);
    add_options(&command, common + strlen("*:"));

    check_names(&command);
    for (size_t i = 0; i < command.n_options; i++) {
        check_option(&command, &command.options[i]);
    }
}

static void released_command_lines_keep_their_meaning(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof releases / sizeof releases[0]; i++) {
        char everywhere[LINE_SIZE];
        char line[LINE_SIZE];
        size_t n_commands = 0;
        FILE *file;

        snprintf(line, sizeof line, "%s/lbctl/%s", TEST_DATA_DIR, releases[i]);
        file = fopen(line, "re");
        assert_non_null(file);
        assert_non_null(fgets(everywhere, sizeof everywhere, file));
        for (; fgets(line, sizeof line, file) != NULL; n_commands++) {
            check_command(releases[i], line, everywhere);
        }
        fclose(file);
        assert_true(n_commands > 90);
    }
}

static void f_before_a_format_forces_no_project_away(void **state)
{
    static const struct {
        const char *line;
        enum format format;
        bool forces;
        size_t n_words;
    } cases[] = {
        {"project delete p -qf yaml", FORMAT_YAML, false, 1},
        {"project rm -qfcsv,noheader p q", FORMAT_CSV, false, 2},
        {"project delete p -f json --force", FORMAT_JSON, true, 1},
        {"project delete p -fq", FORMAT_DEFAULT, true, 1},
        {"project delete -f jsonp", FORMAT_DEFAULT, true, 1},
        {"project delete --force json", FORMAT_DEFAULT, true, 1},
        {"project delete -f -- json", FORMAT_DEFAULT, true, 1},
        {"-f json project delete -f p", FORMAT_JSON, true, 1},
        /* In these commands -f always was --force. */
        {"cluster remove -f table", FORMAT_DEFAULT, true, 1},
        {"lb port remove -f json 192.0.2.1", FORMAT_DEFAULT, true, 2},
    };
    struct lbstate_error error;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct arguments *arguments = parse(cases[i].line, &error);

        assert_non_null(arguments);
        assert_int_equal(arguments->format, cases[i].format);
        assert_int_equal(arguments->values[OPTION_FORCE] != NULL, cases[i].forces);
        assert_int_equal(arguments->n_words, cases[i].n_words);
    }
    assert_null(parse("project delete p -f json,wrong", &error));
    assert_null(parse("project delete -f json", &error));
    assert_null(parse("project delete p -f json -f", &error));
}

static void print_options(const bool *options)
{
    for (size_t i = 0; i < OPTION_MAX; i++) {
        const struct option_info *info = &option_table[i];

        if (options[i]) {
            printf(" --%s", info->name);
            if (info->letter != '\0') {
                printf(",-%c", info->letter);
            }
            fputs(info->value != NULL ? "=" : "", stdout);
        }
    }
    putchar('\n');
}

static void print_verbs(const struct verb *verbs, const char *above)
{
    for (const struct verb *verb = verbs; verb->name != NULL; verb++) {
        char path[LINE_SIZE];

        snprintf(path, sizeof path, "%s%s%s%s%s", above, above[0] != '\0' ? " " : "", verb->name,
                 verb->alias != NULL ? "," : "", verb->alias != NULL ? verb->alias : "");
        if (verb->verbs != NULL) {
            print_verbs(verb->verbs, path);
        } else if (verb->run != NULL) {
            printf("%s: %zu-", path, verb->n_words_min);
            if (verb->n_words_max != SIZE_MAX) {
                printf("%zu", verb->n_words_max);
            }
            print_options(verb->options);
        }
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(released_command_lines_keep_their_meaning),
        cmocka_unit_test(f_before_a_format_forces_no_project_away),
    };

    if (argc == 2 && strcmp(argv[1], "--print") == 0) {
        fputs("*:", stdout);
        print_options(options_everywhere);
        print_verbs(verb_root.verbs, "");
        return 0;
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
