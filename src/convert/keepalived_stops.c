/* Finds the check and notify scripts that fail over by stopping keepalived. */
#include "convert/keepalived.h"

#include "base/xalloc.h"
#include "convert/name_list.h"
#include "convert/verdict.h"

#include <string.h>

/* Programs that run one of their arguments, and programs that are no scripts. */
#define RUNNERS "sh, bash, dash, ksh, zsh, perl, python, python2*, python3*, env, sudo, timeout"
#define TOOLS   "killall, pkill, pidof, pgrep, systemctl, service, curl, wget, nc, ping, test, [, <*"

#define PROGRAM_FOLDERS "{/usr/local,/usr,}/{s,}bin/"
#define SEPARATORS      " \t\r\"'`;&|()[]{}<>,"

enum action { ACTION_NONE, ACTION_STOP, ACTION_START, ACTION_UNKNOWN };

/* The first line of a script that acts on keepalived. */
struct finding {
    enum action action;
    const char *path;
    unsigned line;
};

/* Returns the first word that may name a script, or NULL. */
static const char *find_script(struct conversion *c, const struct line_words *words)
{
    for (size_t i = 0; i < words->n_items; i++) {
        const char *word = words->items[i];
        const char *name;

        if (i > 0 && strcmp(words->items[i - 1], "-c") == 0) {
            word = conversion_copy(c, word, strcspn(word, " ;|&"));
        }
        name = word[0] != '<' ? input_base_name(word) : word;
        if (!name_in_list(name, RUNNERS ", -*") && word[strspn(word, "0123456789.s")] != '\0' &&
            strchr(word, '=') == NULL) {
            return name_in_list(name, TOOLS) ? NULL : word;
        }
    }
    return NULL;
}

/* It only looks at the words, so that it also fits other languages than the shell. Changes LINE. */
static enum action read_line(char *line)
{
    enum action action = ACTION_NONE;
    bool names_keepalived = false;
    bool is_output = false;

    while (*line != '\0' && *line != '#') {
        const size_t size = strcspn(line, SEPARATORS);
        const char separator = line[size];
        const char *word;

        line[size] = '\0';
        word = is_output ? "" : input_base_name(line);
        if (name_in_list(word, "-0, lbtrafficd, lbtrafficd.service")) {
            return ACTION_NONE;
        }
        if (name_in_list(word, "start, restart")) {
            action = ACTION_START;
        } else if (action == ACTION_NONE && name_in_list(word, "stop, kill*, pkill, --now")) {
            action = ACTION_STOP;
        }
        names_keepalived |= name_in_list(word, "keepalived, keepalived.service, keepalived.pid");
        is_output = (is_output || name_in_list(word, "echo, printf, logger")) &&
                    strchr(";&|", separator) == NULL;
        line += size + (separator != '\0');
    }
    return names_keepalived ? action : ACTION_NONE;
}

static void read_text(struct buffer *text, struct finding *finding)
{
    /* A compiled program has NUL bytes. */
    char *rest = strlen(xalloc_string(text)) == text->size ? text->data : NULL;

    finding->action = ACTION_NONE;
    while (rest != NULL && finding->action == ACTION_NONE) {
        finding->line++;
        finding->action = read_line(strsep(&rest, "\n"));
    }
}

/* Reads a copy of SCRIPT beside the configuration FILE, or else SCRIPT itself. */
static const struct finding *read_script(struct conversion *c, const char *file, const char *script)
{
    const char *key = conversion_printf(c, "%s\n%s", file, script);
    struct finding *finding = conversion_get(c, &c->runs_check_scripts, key);
    const char *name = input_base_name(script);
    struct error ignored = ERROR_INIT; /* The verdict says that the script can't be read. */
    struct buffer identity = {0};
    struct buffer pattern = {0};
    struct buffer paths = {0};
    struct buffer text = {0};

    if (finding != NULL) {
        return finding;
    }
    finding = conversion_alloc(c, sizeof *finding);
    finding->action = ACTION_UNKNOWN;
    conversion_put(c, &c->runs_check_scripts, key, finding);
    input_append_to_pattern(&pattern, file, (size_t)(input_base_name(file) - file));
    input_append_to_pattern(&pattern, name, strlen(name));
    c->io->match(c->io->data, conversion_take(c, &pattern), &paths);
    buffer_append_string(&pattern, name == script ? PROGRAM_FOLDERS : "");
    input_append_to_pattern(&pattern, script, strlen(script));
    c->io->match(c->io->data, conversion_take(c, &pattern), &paths);
    finding->path = conversion_take(c, &paths); /* The first of them. */
    if (finding->path[0] != '\0' &&
        c->io->read(c->io->data, finding->path, &text, &identity, &ignored) == ERROR_NONE) {
        read_text(&text, finding);
    }
    buffer_close(&identity);
    buffer_close(&text);
    return finding;
}

static void judge(struct conversion *c, struct directive *d, enum action action, const char *place)
{
    if (action == ACTION_STOP) {
        verdict_give(c, d, CONVERT_LOST,
                     "%s stops keepalived, which no longer moves the VIP. Replace each such stop "
                     "with \"systemctl stop keepalived lbtrafficd\".",
                     place);
    } else if (action == ACTION_START) {
        verdict_give(c, d, CONVERT_LOST,
                     "%s starts keepalived, which would then take the VIP, too. Remove each such "
                     "start before the take-over.",
                     place);
    }
}

void keepalived_judge_stops(struct conversion *c, struct directive *d,
                            const struct line_words *command)
{
    const char *script = find_script(c, command);
    const struct finding *finding;
    struct buffer line = {0};

    for (size_t i = 0; i < command->n_items; i++) {
        buffer_printf(&line, "%s ", command->items[i]);
    }
    judge(c, d, read_line(conversion_take(c, &line)), "The command");
    if (script == NULL) {
        return;
    }
    finding = read_script(c, d->place.file, script);
    if (finding->action == ACTION_UNKNOWN) {
        verdict_give(c, d, CONVERT_LOST,
                     "Can't read %s. If it stops keepalived, that no longer moves the VIP. To find "
                     "out, copy it into the folder of %s, and convert again.",
                     script, d->place.file);
    }
    judge(c, d, finding->action,
          conversion_printf(c, "Line %u of %s", finding->line, finding->path));
}
