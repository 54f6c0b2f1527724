/* Scripts that fail over by stopping keepalived. The node then gives up all VIPs, until it reboots or
 * an administrator acts. A marker file and a local check do the same. */
#include "convert/keepalived.h"

#include "base/xalloc.h"
#include "convert/name_list.h"
#include "convert/shell_reader.h"
#include "convert/verdict.h"
#include "rules/keys/local_checks.h"

#include <string.h>

/* Programs that run one of their arguments, and programs that are no scripts. */
#define SHELLS  "sh, bash, dash, ksh, zsh"
#define RUNNERS SHELLS ", perl, python, python2*, python3*, env, sudo, timeout"
#define TOOLS   "killall, pkill, pidof, pgrep, systemctl, service, curl, wget, nc, ping, test, [, <*"

#define PROGRAM_FOLDERS "{/usr/local,/usr,}/{s,}bin/"
#define SEPARATORS      " \t\r\"'`;&|()[]{}<>,"

#define CREATE_MARKER "touch " KEEPALIVED_STOP_MARKER
#define REMOVE_MARKER "rm -f " KEEPALIVED_STOP_MARKER

/* The commands that a copy replaces, without the folders of programs and without DECORATIONS. */
#define COMMANDS(verb)                                                                             \
    "systemctl " verb " keepalived, systemctl " verb                                               \
    " keepalived.service, service keepalived " verb ", /etc/init.d/keepalived " verb               \
    ", /etc/rc.d/init.d/keepalived " verb
#define KILLS                                                                                      \
    "killall keepalived, pkill keepalived, kill $(pidof keepalived), kill `pidof keepalived`, "    \
    "kill $(cat /run/keepalived.pid), kill $(cat /var/run/keepalived.pid)"
#define DECORATIONS                                                                                \
    "sudo, -q, --quiet, --no-block, -f, -x, -s, -9, -15, -KILL, -TERM, -SIGKILL, -SIGTERM, KILL, " \
    "TERM, SIGKILL, SIGTERM"

/* Of several in a pipeline, the last of this list counts. */
enum action {
    ACTION_NONE,
    ACTION_EXCLUDE, /* `grep -v keepalived` hides the script itself, but wouldn't hide a copy. */
    ACTION_TEST,
    ACTION_STOP,
    ACTION_START,
    /* These don't concern keepalived, and so hinder no copy. */
    ACTION_START_HAPROXY,
    ACTION_USE_LOOPBACK,
    ACTION_MAX
};

struct script {
    const char *path;           /* Where it was read. NULL: it can't be read. */
    unsigned lines[ACTION_MAX]; /* One with each action, or 0. */
    bool has_marker;            /* Its author has followed the advice. */
    const char *copy;           /* With the marker in place of keepalived, or NULL. */
    const char *obstacle;       /* Why there is no copy. */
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

static enum action read_word(const char *word)
{
    return name_in_list(word, "start, restart")              ? ACTION_START
           : name_in_list(word, "stop, kill*, pkill, --now") ? ACTION_STOP
           : name_in_list(word, "pidof, pgrep, ps, status, is-active, keepalived.pid")
               ? ACTION_TEST
               : ACTION_NONE;
}

/* What a pipeline passes to the program haproxy itself. */
struct haproxy_call {
    bool has_options; /* The present word belongs to such a call. */
    bool runs;
    bool only_checks;
};

static void read_haproxy_option(struct haproxy_call *call, const char *previous, const char *word,
                                char separator)
{
    call->has_options |= strcmp(previous, "haproxy") == 0 && word[0] == '-';
    call->runs |= call->has_options && name_in_list(word, "-f, -D");
    call->only_checks |= call->has_options && strcmp(word, "-c") == 0;
    call->has_options &= separator != '|';
}

/* Reads the pipeline at *REST, changes it, and advances *REST. It only looks at the words, so that it
 * also fits other languages than the shell. */
static enum action read_pipeline(char **rest)
{
    enum action action = ACTION_NONE;
    const char *previous = "";
    bool names_keepalived = false;
    bool names_haproxy = false;
    struct haproxy_call call = {.has_options = false};
    bool starts = false;
    bool only_tests = false;
    bool is_output = false;
    bool has_ended = false;
    bool excludes = false;
    bool names_loopback = false;

    while (!has_ended && **rest != '\0' && **rest != '#') {
        char *text = *rest;
        const size_t size = strcspn(text, SEPARATORS);
        const char separator = text[size];
        const char *word;

        has_ended = name_in_list(text + size, ";*, &&*, ||*");
        text[size] = '\0';
        word = is_output ? "" : input_base_name(text);
        action = read_word(word) > action ? read_word(word) : action;
        starts |= name_in_list(word, "start, restart, reload-or-restart, enable");
        read_haproxy_option(&call, previous, word, separator);
        only_tests |= strcmp(word, "-0") == 0;
        names_loopback |=
            !is_output && (strstr(text, "localhost") != NULL || strstr(text, "127.0.0.") != NULL ||
                           strcmp(text, "::1") == 0);
        if (strcmp(previous, "-v") == 0 && action <= ACTION_TEST) {
            excludes |= strstr(text, "keepalived") != NULL;
        } else {
            names_keepalived |=
                name_in_list(word, "keepalived, keepalived.service, keepalived.pid");
            names_haproxy |= name_in_list(word, "haproxy, haproxy.service");
        }
        is_output = (is_output || name_in_list(word, "echo, printf, logger")) && separator != '|';
        previous = size > 0 ? word : previous;
        *rest += size + (separator != '\0');
        /* No comment begins in ${#name}, or right after a quote. */
        *rest += strchr("{\"'", separator) != NULL ? strspn(*rest, "#") : 0;
    }
    if (!names_keepalived && names_haproxy && (starts || (call.runs && !call.only_checks))) {
        return ACTION_START_HAPROXY;
    }
    if (!names_keepalived) {
        return excludes ? ACTION_EXCLUDE : names_loopback ? ACTION_USE_LOOPBACK : ACTION_NONE;
    }
    return only_tests ? ACTION_TEST : action;
}

/* Sets LINES as in struct script. Returns the first line that concerns keepalived, or 0. */
static unsigned search(struct conversion *c, const char *text, unsigned *lines)
{
    char *rest = conversion_copy(c, text, strlen(text));
    unsigned first = 0;

    for (unsigned number = 1; rest != NULL; number++) {
        for (char *line = strsep(&rest, "\n"); *line != '\0' && *line != '#';) {
            const enum action action = read_pipeline(&line);

            lines[action] = lines[action] != 0 ? lines[action] : number;
            if (first == 0 && action != ACTION_NONE && action < ACTION_START_HAPROXY) {
                first = number;
            }
        }
    }
    return first;
}

/* Returns what the simple command with WORDS certainly does. */
static enum action read_command(struct conversion *c, const struct line_words *words)
{
    struct buffer plain = {0};
    const char *text;

    for (size_t i = 0; i < words->n_items; i++) {
        const char *word = words->items[i];

        if (plain.size == 0 && word[0] == '/' && strcmp(input_base_name(word), "keepalived") != 0) {
            word = input_base_name(word);
        }
        if (!name_in_list(word, DECORATIONS)) {
            buffer_printf(&plain, "%s%s", plain.size > 0 ? " " : "", word);
        }
    }
    text = conversion_take(c, &plain);
    return name_in_list(text, COMMANDS("stop") ", " KILLS) ? ACTION_STOP
           : name_in_list(text, COMMANDS("start"))         ? ACTION_START
                                                           : ACTION_NONE;
}

/* A text without #! goes to sh. */
static bool is_for_shell(struct conversion *c, const char *text)
{
    char *rest = conversion_copy(c, text, strcspn(text, "\n"));
    bool is_shell = !name_in_list(text, "#!*");

    while (rest != NULL && !is_shell) {
        is_shell = name_in_list(input_base_name(strsep(&rest, " \t")), SHELLS);
    }
    return is_shell;
}

static unsigned find_line(const char *text, const char *at)
{
    unsigned line = 1;

    for (; text < at; text++) {
        line += *text == '\n';
    }
    return line;
}

/* Sets all of SCRIPT but its path. */
static void read_text(struct conversion *c, const char *text, struct script *script)
{
    struct shell_reader reader = {.at = text};
    struct shell_command command = {.start = text};
    unsigned lines[ACTION_MAX] = {0};
    const char *rest = text;
    struct buffer out = {0};
    const char *copy;
    unsigned line;

    script->has_marker = strstr(text, CREATE_MARKER) != NULL;
    while (shell_reader_next(c, &reader, &command)) {
        const enum action action = read_command(c, &command.words);

        if (action != ACTION_NONE) {
            buffer_printf(&out, "%.*s%s", (int)(command.start - rest), rest,
                          action == ACTION_STOP ? CREATE_MARKER : REMOVE_MARKER);
            rest = command.end;
        }
        if (script->lines[action] == 0) {
            script->lines[action] = find_line(text, command.start);
        }
    }
    search(c, text, script->lines);
    buffer_append_string(&out, rest);
    copy = conversion_take(c, &out);
    line = search(c, copy, lines);
    if (!is_for_shell(c, text)) {
        script->obstacle = "it is no shell script";
    } else if (reader.is_unclear) {
        script->obstacle = "its quotes or here-documents are too complex";
    } else if (reader.uses_own_path) {
        script->obstacle = "it uses its own path";
    } else if (line != 0) {
        script->obstacle = conversion_printf(c, "line %u isn't a plain stop or start", line);
    } else if (rest != text) {
        script->copy = copy;
    }
}

/* Reads the file with the base name of NAME beside the configuration FILE, or else NAME itself. */
static const struct script *read_script(struct conversion *c, const char *file, const char *name)
{
    const char *key = conversion_printf(c, "%s\n%s", file, name);
    struct script *script = conversion_get(c, &c->runs_check_scripts, key);
    const char *base = input_base_name(name);
    struct error ignored = ERROR_INIT; /* The verdict says that the script can't be read. */
    struct buffer identity = {0};
    struct buffer pattern = {0};
    struct buffer paths = {0};
    struct buffer text = {0};
    const char *path;

    if (script != NULL) {
        return script;
    }
    script = conversion_alloc(c, sizeof *script);
    conversion_put(c, &c->runs_check_scripts, key, script);
    input_append_to_pattern(&pattern, file, (size_t)(input_base_name(file) - file));
    input_append_to_pattern(&pattern, base, strlen(base));
    c->io->match(c->io->data, conversion_take(c, &pattern), &paths);
    buffer_append_string(&pattern, base == name ? PROGRAM_FOLDERS : "");
    input_append_to_pattern(&pattern, name, strlen(name));
    c->io->match(c->io->data, conversion_take(c, &pattern), &paths);
    path = conversion_take(c, &paths); /* The first of them. */
    if (path[0] != '\0' &&
        c->io->read(c->io->data, path, &text, &identity, &ignored) == ERROR_NONE) {
        /* A compiled program has NUL bytes. A text counts as input, because its words stay in
         * memory. */
        const bool is_text = strlen(xalloc_string(&text)) == text.size;

        script->path = is_text && c->input_size + text.size > CONVERT_SIZE_MAX ? NULL : path;
        if (is_text && script->path != NULL) {
            c->input_size += text.size;
            read_text(c, text.data, script);
        }
    }
    buffer_close(&identity);
    buffer_close(&text);
    return script;
}

static const char *name_place(struct conversion *c, const struct script *script, enum action action)
{
    return script->path == NULL
               ? "The command"
               : conversion_printf(c, "Line %u of %s", script->lines[action], script->path);
}

/* The advice leaves the stop in, because keepalived runs the same script until the take-over. */
static void name_losses(struct conversion *c, struct directive *d, const struct script *script,
                        const char *obstacle)
{
    if (script->lines[ACTION_STOP] != 0 && !script->has_marker) {
        verdict_give(
            c, d, CONVERT_LOST,
            "%s stops keepalived, which no longer moves the VIP. There is no adapted copy, "
            "because %s. Make each such stop also run \"" CREATE_MARKER "\" as root. The "
            "node then gives up its VIPs until you remove that file.",
            name_place(c, script, ACTION_STOP), obstacle);
    }
    if (script->lines[ACTION_START] != 0) {
        verdict_give(c, d, CONVERT_LOST,
                     "%s starts keepalived, which would then take the VIP, too. Before the "
                     "take-over, replace each such start with \"" REMOVE_MARKER "\".",
                     name_place(c, script, ACTION_START));
    }
    if (script->lines[ACTION_TEST] != 0) {
        verdict_give(c, d, CONVERT_LOST,
                     "%s tests keepalived, which won't run after the take-over. Replace each such "
                     "test with \"test ! -e " KEEPALIVED_STOP_MARKER "\".",
                     name_place(c, script, ACTION_TEST));
    }
}

static void name_uses_of_haproxy(struct conversion *c, struct directive *d,
                                 const struct script *script)
{
    if (c->replaces_haproxy && script->lines[ACTION_START_HAPROXY] != 0) {
        /* Without the start, a check that tests HAProxy would fail on each node. */
        verdict_give(c, d, CONVERT_LOST,
                     "%s starts HAProxy, which the load balancers replace. Before you disable "
                     "HAProxy, remove %s.",
                     name_place(c, script, ACTION_START_HAPROXY),
                     directive_is(d, KEEPALIVED_NOTIFY_KEYWORDS)
                         ? "that start"
                         : "this check from " LOCAL_CHECKS_KEY);
    }
    if (c->replaces_haproxy && c->serves_wildcard && script->lines[ACTION_USE_LOOPBACK] != 0 &&
        !directive_is(d, KEEPALIVED_NOTIFY_KEYWORDS)) {
        verdict_give(c, d, CONVERT_LOST,
                     "%s names localhost, where HAProxy's ports close. If the check needs one of "
                     "them, remove it from " LOCAL_CHECKS_KEY " before you disable HAProxy.",
                     name_place(c, script, ACTION_USE_LOOPBACK));
    }
}

/* Returns why COMMAND can't run a copy of the script NAME, or NULL. */
static const char *find_obstacle(struct conversion *c, const struct directive *d,
                                 const struct local_command *command, const char *name)
{
    const char *key = conversion_printf(c, "%u %s", d->node, input_base_name(name));
    const char *other = conversion_get(c, &c->stopping_script, key);
    const struct line_words *words = &command->words;

    if (strcmp(command->user, "root") != 0) {
        return "it doesn't run as root";
    }
    if (words->items[0] != name &&
        (words->items[1] != name || !name_in_list(input_base_name(words->items[0]), SHELLS))) {
        return "another program calls it";
    }
    if (other != NULL) {
        return strcmp(other, name) != 0 ? "another script has the same name" : NULL;
    }
    conversion_put(c, &c->stopping_script, key, conversion_copy(c, name, strlen(name)));
    return NULL;
}

static void run_copy(struct conversion *c, struct directive *d, const struct script *script,
                     const char **word)
{
    *word = conversion_printf(c, CONVERT_SCRIPT_FOLDER "%s", input_base_name(*word));
    local_file_add(c, d, d->node, *word, script->copy, true);
    if (script->lines[ACTION_STOP] != 0) {
        verdict_give(c, d, CONVERT_CARRIED,
                     "%s stops keepalived. lbstate runs the copy %s, which creates a file instead. "
                     "The node then gives up all VIPs, until it reboots or you run "
                     "\"rm " KEEPALIVED_STOP_MARKER
                     "\". A VIP only moves to a node that passes its checks.",
                     name_place(c, script, ACTION_STOP), *word);
    } else {
        verdict_give(c, d, CONVERT_CARRIED,
                     "%s starts keepalived. lbstate runs the copy %s, which has \"" REMOVE_MARKER
                     "\" instead.",
                     name_place(c, script, ACTION_START), *word);
    }
}

/* SCRIPT may be NULL. A lost stop needs the check for its advice. */
static bool needs_check(const struct script *script)
{
    return script != NULL && (script->lines[ACTION_STOP] != 0 || script->has_marker);
}

bool keepalived_adapt_stops(struct conversion *c, struct directive *d,
                            struct local_command *command)
{
    struct line_words *words = &command->words;
    const char *name = find_script(c, words);
    const struct script *script = name != NULL ? read_script(c, d->place.file, name) : NULL;
    struct script own = {.path = NULL};
    struct buffer line = {0};
    const char *obstacle;

    for (size_t i = 0; i < words->n_items; i++) {
        buffer_printf(&line, "%s ", words->items[i]);
    }
    own.has_marker = strstr(xalloc_string(&line), CREATE_MARKER) != NULL;
    search(c, conversion_take(c, &line), own.lines);
    name_losses(c, d, &own, "it is no script");
    name_uses_of_haproxy(c, d, &own);
    if (c->stopping_script == NULL && (needs_check(&own) || needs_check(script))) {
        c->stopping_script = d;
    }
    if (script == NULL) {
        return false;
    }
    if (script->path == NULL) {
        verdict_give(c, d, CONVERT_LOST,
                     "Can't read %s. If it stops keepalived, that no longer moves the VIP. To find "
                     "out, copy it into the folder of %s, and convert again.",
                     name, d->place.file);
        return false;
    }
    name_uses_of_haproxy(c, d, script);
    obstacle = script->copy != NULL ? find_obstacle(c, d, command, name) : script->obstacle;
    if (script->copy == NULL || obstacle != NULL) {
        name_losses(c, d, script, obstacle);
        return false;
    }
    run_copy(c, d, script, &words->items[words->items[0] != name]);
    return true;
}
