#include "base/buffer.h"
#include "base/xalloc.h"
#include "ctl/verbs.h"
#include "rules/keys/keys.h"

#include <stdbool.h>
#include <string.h>

/* The width of a line, and the column of the second part of a row. */
#define WIDTH     80
#define LEFT_SIZE 26

/* For the second line of a long usage. */
#define USAGE_INDENT 7

/* Prints the words in SIZE bytes of TEXT, on lines of at most WIDTH columns. The cursor is at
 * COLUMN; new lines begin at INDENT. Returns the new column of the cursor. */
static size_t print_words(FILE *out, const char *text, size_t size, size_t column, size_t indent)
{
    const char *end = text + size;

    while (text < end) {
        size_t length = strcspn(text, " \n");

        length = length < (size_t)(end - text) ? length : (size_t)(end - text);
        if (column > indent && column + 1 + length > WIDTH) {
            fprintf(out, "\n%*s", (int)indent, "");
            column = indent;
        }
        column += (size_t)fprintf(out, "%s%.*s", column > indent ? " " : "", (int)length, text);
        text += length;
        text += text < end;
    }
    return column;
}

static void print_row(FILE *out, const char *left, const char *text)
{
    fprintf(out, "  %-*s", LEFT_SIZE - 2, left);
    if (strlen(left) >= LEFT_SIZE - 2) {
        fprintf(out, "\n%*s", LEFT_SIZE, "");
    }
    print_words(out, text, strlen(text), LEFT_SIZE, LEFT_SIZE);
    fputc('\n', out);
}

/* Prints paragraphs. A paragraph ends before an empty line, and before a line that begins with a
 * blank, which is printed as it is. */
static void print_notes(FILE *out, const char *notes)
{
    size_t column = 0;

    for (const char *line = notes; *line != '\0'; line += *line == '\n') {
        size_t size = strcspn(line, "\n");

        if (size > 0 && line[0] != ' ') {
            column = print_words(out, line, size, column, 0);
        } else {
            fprintf(out, "%s%.*s\n", column > 0 ? "\n" : "", (int)size, line);
            column = 0;
        }
        line += size;
    }
    fputs(column > 0 ? "\n" : "", out);
}

/* A verb without an example has that of a verb below it. */
static const char *find_example(const struct verb *verb)
{
    while (verb->example == NULL && verb->verbs != NULL) {
        verb = verb->verbs;
    }
    return verb->example;
}

static void print_example(FILE *out, const char *example)
{
    fputs("\nExample:\n", out);
    while (*example != '\0') {
        size_t size = strcspn(example, "\n");

        fprintf(out, "  %.*s\n", (int)size, example);
        example += size;
        example += *example == '\n';
    }
}

/* Leaves out the letters of the options in TAKEN, which may be NULL. */
static void print_options(FILE *out, const struct verb *verb, const bool *options,
                          const bool *taken)
{
    for (unsigned i = 0; i < OPTION_MAX; i++) {
        const struct option_info *info = &option_table[i];
        char letter[5] = "    ";
        char left[64];
        bool shadowed = false;

        if (!options[i]) {
            continue;
        }
        for (unsigned j = 0; taken != NULL && j < OPTION_MAX; j++) {
            shadowed = shadowed || (taken[j] && option_table[j].letter == info->letter);
        }
        if (info->letter != '\0' && !shadowed) {
            snprintf(letter, sizeof letter, "-%c, ", info->letter);
        }
        snprintf(left, sizeof left, "%s--%s%s%s", letter, info->name,
                 info->value != NULL ? " " : "", info->value != NULL ? info->value : "");
        print_row(out, left,
                  i == OPTION_FORCE && verb->force_help != NULL ? verb->force_help : info->help);
    }
}

static void print_verbs(FILE *out, const struct verb *verbs)
{
    for (const struct verb *verb = verbs; verb->name != NULL; verb++) {
        struct buffer left = {0};

        if (verb->heading != NULL) {
            fprintf(out, "\nCommands for %s:\n", verb->heading);
        } else if (verb == verbs) {
            fputs("\nCommands:\n", out);
        }
        buffer_append_string(&left, verb->name);
        buffer_append_string(&left, verb->alias != NULL ? ", " : "");
        for (const char *p = verb->alias; p != NULL && *p != '\0'; p++) {
            buffer_append_char(&left, *p);
            buffer_append_string(&left, *p == ',' ? " " : "");
        }
        print_row(out, buffer_string(&left) != NULL ? left.data : verb->name, verb->summary);
        buffer_close(&left);
    }
}

/* Prints the keys of OWNER. Those that one of EARLIER has, too, are only named. The completion of shells
 * reads the lines that begin with two blanks and a letter. */
static void print_keys_of(FILE *out, enum key_owner owner, unsigned earlier)
{
    struct key_cursor at = {.owners = owner};
    struct buffer repeated = {0};
    struct buffer text = {0};

    fprintf(out, "\nKeys of %s %s:\n", owner == OF_SERVER ? "the" : "each", key_owner_name(owner));
    while (keys_next(&at)) {
        /* A member has no other keys. */
        if (at.group->is_for_incus && owner != OF_MEMBER) {
            continue;
        }
        if ((at.rule->owners & earlier) != 0) {
            buffer_printf(&repeated, "%s%s", repeated.size > 0 ? ", " : "", at.rule->key);
        } else {
            buffer_reset(&text);
            key_write_text(&text, at.rule);
            print_row(out, at.rule->key, xalloc_string(&text));
        }
    }
    if (repeated.size > 0) {
        print_row(out, "(as above)", xalloc_string(&repeated));
    }
    buffer_close(&repeated);
    buffer_close(&text);
}

static void print_keys(FILE *out, unsigned owners)
{
    for (unsigned owner = 1; owner <= owners; owner <<= 1) {
        if ((owners & owner) != 0) {
            print_keys_of(out, (enum key_owner)owner, owners & (owner - 1));
        }
    }
    fputs("\nKeys that begin with \"user.\" are for your own use.\n", out);
    if ((owners & (OF_FRONTENDS | OF_LAN | OF_SERVER)) != 0) {
        fputs("Seconds and milliseconds can also have a unit, as in 2000ms, 2s, 5m, 1h or 1d.\n",
              out);
    }
    if ((owners & OF_LOAD_BALANCER) != 0) {
        fputs("A key such as tcp.443.healthcheck.type or tcp.443.traffic.balance concerns only\n"
              "that listen port.\n",
              out);
    } else if ((owners & OF_FORWARD) != 0) {
        fputs("A key such as udp.5060.traffic.udp_timeout concerns only that listen port.\n", out);
    }
    if ((owners & (OF_NETWORKS | OF_PROJECT | OF_SERVER)) != 0) {
        fputs("doc/reference/keys.md also has the keys that are only stored for Incus.\n", out);
    }
}

void verb_help(FILE *out, const struct verb *const *verbs, size_t n_verbs)
{
    const struct verb *verb = verbs[n_verbs - 1];
    const char *example = find_example(verb);
    size_t column;
    char path[128];

    verb_path(verbs, n_verbs, path, sizeof path);
    fprintf(out, "%s.\n", verb->summary);
    /* A new user reads the help of lbctl itself first. */
    if (n_verbs == 1) {
        print_example(out, example);
    }
    fputc('\n', out);
    if (verb->verbs != NULL) {
        fprintf(out, "Usage: %s [OPTIONS] COMMAND ...\n", path);
        print_verbs(out, verb->verbs);
    } else {
        column = (size_t)fprintf(out, "Usage: %s", path);
        column = print_words(out, verb->words, strlen(verb->words), column, USAGE_INDENT);
        print_words(out, "[OPTIONS]", strlen("[OPTIONS]"), column, USAGE_INDENT);
        fputc('\n', out);
    }
    if (verb_takes_vip(verb)) {
        fprintf(out, "\nNETWORK can be left out if only one network has the address%s.\n",
                verb->creates_vip ? " in its routes" : "");
    }
    if (memchr(verb->options, true, sizeof verb->options) != NULL) {
        fprintf(out, "\nOptions:\n");
        print_options(out, verb, verb->options, NULL);
    }
    fprintf(out, "\nOptions of every command:\n");
    print_options(out, verb, options_everywhere, verb->options);
    if (verb->notes != NULL) {
        fputc('\n', out);
        print_notes(out, verb->notes);
    }
    if (verb->keys != 0) {
        print_keys(out, verb->keys);
    }
    if (n_verbs > 1 && example != NULL) {
        print_example(out, example);
    }
    if (verb->verbs != NULL) {
        fprintf(out,
                "\n"
                "For help on a command, run `%s COMMAND --help`.\n",
                path);
    }
}
