#include "convert/local_files.h"

#include "convert/argument.h"
#include "convert/ascii.h"
#include "convert/name_list.h"
#include "convert/verdict.h"

#include <string.h>

#define LETTERS_AND_DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

/* Words that only a shell understands. */
#define SHELL_WORDS "|*, &&, &, >*, 2>*, &>*, <, `*, $(*"

struct local_path {
    const char *path;
    const char *texts[1 + CONVERT_NODES_MAX]; /* By node. */
    bool is_private;
    struct local_path *next;
};

static bool is_plain(const char *word, const char *characters)
{
    return word[0] != '\0' && word[strspn(word, characters)] == '\0';
}

/* Returns what the escape after a backslash stands for, and advances *TEXT. */
static char take_escape(const char **text)
{
    static const char letters[] = "abEfnrtv";
    static const char meanings[] = "\a\b\033\f\n\r\t\v";
    const char *letter = strchr(letters, **text);
    const char *at = *text;
    unsigned value = 0;

    if (at[0] == 'x' && ascii_hex_value(at[1]) >= 0) {
        for (at++; at < *text + 3 && ascii_hex_value(*at) >= 0; at++) {
            value = value * 16 + (unsigned)ascii_hex_value(*at);
        }
    } else if (at[0] == 'c' && at[1] != '\0') {
        value = (unsigned)at[1] & 0x1f;
        at += 2;
    } else if (*at >= '0' && *at <= '7') {
        for (; at < *text + 3 && *at >= '0' && *at <= '7'; at++) {
            value = value * 8 + (unsigned)(*at - '0');
        }
    } else {
        value = (unsigned char)(letter != NULL ? meanings[letter - letters] : *at);
        at++;
    }
    *text = at;
    return (char)value;
}

/* Returns the word at *TEXT, and advances *TEXT. NULL: a quote or an escape doesn't end. */
static const char *take_word(struct conversion *c, const char **text)
{
    struct buffer word = {0};
    const char *at = *text;
    bool is_cut = false;
    char quote = '\0';

    while (*at != '\0' && (quote != '\0' || *at != ' ')) {
        const char character = *at++;

        if (character == '\\' && *at == '\0') {
            is_cut = true;
        } else if (character == '\\') {
            buffer_append_char(&word, take_escape(&at));
        } else if (character == quote) {
            quote = '\0';
        } else if (quote == '\0' && strchr("\"'", character) != NULL) {
            quote = character;
        } else {
            buffer_append_char(&word, character);
        }
    }
    *text = at;
    at = conversion_take(c, &word);
    return is_cut || quote != '\0' ? NULL : at;
}

const char *local_command_split(struct conversion *c, const struct directive *d,
                                struct line_words *ret_words)
{
    const char *line = directive_arg(d, 0);
    const char *rest = line + strspn(line, " ");

    /* keepalived gives this one form to a shell. Only bash opens /dev/tcp. */
    if (name_in_list(rest, "</*, < /*")) {
        *ret_words = (struct line_words){{"bash", "-c", rest}, 3};
        return NULL;
    }
    ret_words->n_items = 0;
    for (; *rest != '\0'; rest += strspn(rest, " ")) {
        const bool is_bare = strchr("\"'\\", *rest) == NULL;
        const char *word = take_word(c, &rest);

        if (word == NULL) {
            return "A quote or an escape in the command doesn't end.";
        }
        if (is_bare && (name_in_list(word, SHELL_WORDS) ||
                        (ret_words->n_items == 0 && name_in_list(word, "if, [[, exit")))) {
            return "The command needs a shell, which only keepalived 1 has used. Write it as "
                   "\"/bin/sh -c 'COMMAND'\".";
        }
        if (ret_words->n_items == CONVERT_WORDS_MAX) {
            return "The command has too many words.";
        }
        ret_words->items[ret_words->n_items++] = word;
    }
    if (ret_words->n_items == 0 || ret_words->items[0][0] == '\0') {
        return "The command is empty.";
    }
    if (d->n_args > (directive_is(d, "script") ? 1U : 3U)) {
        return "keepalived only runs the first word. Put the whole command in quotes.";
    }
    return NULL;
}

static void set_user(struct conversion *c, struct local_command *command, struct directive *user,
                     size_t first)
{
    command->user = directive_arg(verdict_carry(user), first);
    command->group = directive_arg(user, first + 1);
    for (size_t i = first; i == first || (i == first + 1 && i < user->n_args); i++) {
        const char *name = directive_arg(user, i);

        if (!is_plain(name, LETTERS_AND_DIGITS "_.-@") || name[0] == '-') {
            verdict_give(c, user, CONVERT_ERROR,
                         "Expected the name of a user, and perhaps of a group. A command with "
                         "arguments needs quotes.");
        }
    }
}

bool local_command_read(struct conversion *c, struct directive *d, struct directive *user,
                        size_t first, enum loss loss, struct local_command *ret_command)
{
    const struct directive *globals = directive_named(c, d, "global_defs", "");
    struct directive *fallback = directive_find(c, globals, "script_user");
    struct directive *security = directive_find(c, globals, "enable_script_security");
    const char *fault = local_command_split(c, d, &ret_command->words);

    ret_command->user = "root";
    ret_command->group = "";
    if (fault != NULL) {
        verdict_unsafe(c, d, loss, "The program won't run. %s", fault);
        return false;
    }
    if (strchr(directive_arg(verdict_carry(d), 0), '\\') != NULL) {
        verdict_give(c, d, CONVERT_LOST,
                     "The releases of keepalived differ in how they read a backslash. Review the "
                     "command in the local file.");
    }
    if (user != NULL && user->n_args > first) {
        set_user(c, ret_command, user, first);
    } else if (fallback != NULL) {
        set_user(c, ret_command, fallback, 0);
    } else if (argument_is_on(security)) {
        ret_command->user = "keepalived_script"; /* keepalived then refuses to take root instead. */
    } else {
        c->assumes_root = true;
    }
    if (argument_is_on(security) && strcmp(ret_command->user, "root") == 0) {
        verdict_give(c, security, CONVERT_LOST,
                     "lbstate runs a script as root even if another user can change it. Make sure "
                     "that only root can write each such script and its folders.");
    }
    return true;
}

void local_command_wrap(struct conversion *c, struct directive *d, struct local_command *command,
                        const char *text)
{
    struct line_words words = {{"sh", "-c", text, "sh"}, 4};

    if (words.n_items + command->words.n_items > CONVERT_WORDS_MAX) {
        verdict_give(c, d, CONVERT_ERROR, "Its command has too many words. Put it into a script.");
        return;
    }
    for (size_t i = 0; i < command->words.n_items; i++) {
        words.items[words.n_items++] = command->words.items[i];
    }
    command->words = words;
}

void convert_append_shell_word(struct buffer *out, const char *word)
{
    if (is_plain(word, LETTERS_AND_DIGITS "_.-/:,+@")) {
        buffer_printf(out, " %s", word);
        return;
    }
    buffer_append_string(out, " '");
    for (; *word != '\0'; word++) {
        if (*word == '\'') {
            buffer_append_string(out, "'\\''");
        } else {
            buffer_append_char(out, *word);
        }
    }
    buffer_append_char(out, '\'');
}

void local_command_append_shell(struct buffer *out, const struct local_command *command)
{
    if (command->group[0] != '\0') {
        buffer_printf(out, " setpriv --reuid=%s --regid=%s --init-groups --", command->user,
                      command->group);
    } else if (strcmp(command->user, "root") != 0) {
        buffer_printf(out, " setpriv --reuid=%s --regid=\"$(id -g %s)\" --init-groups --",
                      command->user, command->user);
    }
    for (size_t i = 0; i < command->words.n_items; i++) {
        convert_append_shell_word(out, command->words.items[i]);
    }
}

static void append_check_word(struct buffer *out, const char *word)
{
    if (is_plain(word, LETTERS_AND_DIGITS "_.-/:,+@=")) {
        buffer_append_string(out, word);
        return;
    }
    buffer_append_char(out, '"');
    for (; *word != '\0'; word++) {
        if ((unsigned char)*word < ' ' || *word == '\x7f') {
            buffer_printf(out, "\\x%02x", (unsigned)*word);
        } else {
            buffer_printf(out, "%s%c", strchr("\"\\", *word) != NULL ? "\\" : "", *word);
        }
    }
    buffer_append_char(out, '"');
}

void local_command_append_check(struct buffer *out, const struct local_command *command)
{
    for (size_t i = 0; i < command->words.n_items; i++) {
        buffer_append_string(out, i == 0 ? "PROGRAM=" : " ");
        append_check_word(out, command->words.items[i]);
    }
    buffer_printf(out, "\nUSER=%s\n", command->user);
    if (command->group[0] != '\0') {
        buffer_printf(out, "GROUP=%s\n", command->group);
    }
}

void local_file_add(struct conversion *c, struct directive *origin, unsigned node, const char *path,
                    const char *text, bool is_private)
{
    struct local_path *file = conversion_get(c, &c->local_paths, path);

    if (file == NULL) {
        file = conversion_alloc(c, sizeof *file);
        *file = (struct local_path){.path = path, .next = c->local_paths};
        c->local_paths = file;
        conversion_put(c, &c->local_paths, path, file);
    }
    for (unsigned other = 0; other <= c->n_nodes; other++) {
        if ((other == node || other == 0 || node == 0) && file->texts[other] != NULL &&
            strcmp(file->texts[other], text) != 0) {
            verdict_give(c, origin, CONVERT_ERROR,
                         "The files need different contents in %s. Name the node of each file, as "
                         "NODE=FILE.",
                         path);
            return;
        }
    }
    file->texts[node] = text;
    file->is_private |= is_private;
}

const char *local_file_find(const struct conversion *c, unsigned node, const char *path)
{
    const struct local_path *file = conversion_get(c, &c->local_paths, path);

    return file == NULL ? NULL : file->texts[file->texts[node] != NULL ? node : 0];
}

/* NULL: the nodes differ. */
static const char *find_common_text(const struct conversion *c, const struct local_path *file)
{
    for (unsigned node = 1; file->texts[0] == NULL && node <= c->n_nodes; node++) {
        if (file->texts[node] == NULL || strcmp(file->texts[node], file->texts[1]) != 0) {
            return NULL;
        }
    }
    return file->texts[file->texts[0] == NULL];
}

struct convert_local_file *local_files_list(struct conversion *c)
{
    struct convert_local_file *list = NULL;

    for (unsigned node = c->n_nodes + 1; node-- > 0;) {
        for (const struct local_path *file = c->local_paths; file != NULL; file = file->next) {
            const char *common = find_common_text(c, file);
            const char *text = node == 0 ? common : common == NULL ? file->texts[node] : NULL;

            if (text != NULL) {
                struct convert_local_file *item = conversion_alloc(c, sizeof *item);

                *item = (struct convert_local_file){c->nodes[node], file->path, text,
                                                    file->is_private, list};
                list = item;
            }
        }
    }
    return list;
}
