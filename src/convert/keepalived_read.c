/* The syntax of keepalived.conf: blocks, comments, quotes, conditions, variables and includes. */
#include "convert/keepalived.h"

#include "base/xalloc.h"
#include "convert/options.h"
#include "convert/verdict.h"
#include "convert/ascii.h"
#include "convert/name_list.h"

#include <fnmatch.h>
#include <string.h>

struct reader {
    struct conversion *c;
    struct directive *block; /* The innermost open one. */
    unsigned n_blocks;       /* Open ones. */
    unsigned n_texts;        /* Open includes, and variables of several lines. */
    const char *config_id;   /* NULL: unknown. */
    const char *named_file;  /* The one of the command, whose includes are read. */
    const void *variables;   /* Their scope in the index. */
};

static int read_text(struct reader *r, struct input_file *file, const struct place *use,
                     struct error *error);

/* Returns LINE without its comment and its outer blanks. */
static char *strip(char *line)
{
    char quote = '\0';
    char *end;

    line += strspn(line, " ");
    for (end = line; *end != '\0' && (quote != '\0' || strchr("#!", *end) == NULL); end++) {
        if (*end == '\\' && end[1] != '\0') {
            end++;
        } else if (*end == quote) {
            quote = '\0';
        } else if (quote == '\0' && strchr("\"'", *end) != NULL) {
            quote = *end;
        }
    }
    while (end > line && end[-1] == ' ') {
        end--;
    }
    *end = '\0';
    return line;
}

/* Returns the value of the $NAME or ${NAME} at *TEXT, and advances *TEXT. NULL: there is none. Files
 * that pass a shell also have ${NAME:-DEFAULT}, ${NAME-DEFAULT}, and $NAME before any character. */
static const char *take_variable(struct reader *r, const char **text)
{
    const char *name = *text + 1;
    const char *value = NULL;
    const char *after;
    const char *end;
    const char *key;
    bool has_braces;

    if (**text != '$') {
        return NULL;
    }
    has_braces = *name == '{';
    name += name_in_list(name, "{_ENV *") ? strlen("{_ENV ") : has_braces;
    after = name + ascii_identifier_size(name);
    end = has_braces ? strchr(after, '}') : after;
    if (end == NULL || (end != after && !name_in_list(after, "-*, :-*"))) {
        return NULL;
    }
    key = conversion_copy(r->c, name, (size_t)(after - name));
    if (has_braces || *after == ' ' || *after == '\0') {
        value = conversion_get(r->c, r->variables, key);
    }
    if (value == NULL) {
        value = strcmp(key, "_INSTANCE") == 0
                    ? r->config_id
                    : convert_option_named(&r->c->options->variables, key);
    }
    if (end != after && (value == NULL || (*after == ':' && value[0] == '\0'))) {
        after += *after == ':' ? 2 : 1;
        value = conversion_copy(r->c, after, (size_t)(end - after));
    }
    if (value != NULL) {
        *text = end + has_braces;
    }
    return value;
}

static int expand(struct reader *r, const char *text, struct place place, unsigned depth,
                  struct buffer *out, struct error *error)
{
    int rv = ERROR_NONE;

    if (depth > CONVERT_DEPTH_MAX) {
        return place_error(place, error, "Variables are nested more than %d deep",
                           CONVERT_DEPTH_MAX);
    }
    while (rv == ERROR_NONE && *text != '\0') {
        const char *value = take_variable(r, &text);

        if (value == NULL) {
            buffer_append_char(out, *text++);
        } else {
            rv = input_count_value(r->c, strlen(value), place, error);
            rv = rv != ERROR_NONE ? rv : expand(r, value, place, depth + 1, out, error);
        }
    }
    if (rv == ERROR_NONE && out->size > CONVERT_LINE_MAX) {
        return place_error(place, error, "The line is longer than %d bytes", CONVERT_LINE_MAX);
    }
    return rv;
}

/* Returns the word at *TEXT without its quotes, and advances *TEXT. NULL: a quote isn't closed. */
static const char *take_word(struct conversion *c, const char **text)
{
    struct buffer word = {0};
    const char *at = *text;
    bool in_variable = false;
    char quote = '\0';

    for (; *at != '\0'; at++) {
        if (quote == '\0' &&
            (*at == ' ' || (at > *text && !in_variable && strchr("{}", *at) != NULL))) {
            break;
        }
        in_variable = name_in_list(at, "${*, {{*") || (in_variable && *at != '}');
        if (*at == quote) {
            quote = '\0';
        } else if (quote == '\0' && strchr("\"'", *at) != NULL) {
            quote = *at;
        } else {
            at += quote != '\0' && at[0] == '\\' && (at[1] == quote || at[1] == '\\');
            buffer_append_char(&word, *at);
        }
    }
    *text = at;
    at = conversion_take(c, &word);
    return quote == '\0' ? at : NULL;
}

/* Adds a statement for a line that only the reader understands. */
static int add_own(struct reader *r, const char *keyword, struct place place, struct error *error)
{
    return directive_add(r->c, r->block, DIALECT_KEEPALIVED, place, &keyword, 1, error);
}

/* Adds the statement of WORDS if there are any, and empties them. */
static int end_statement(struct reader *r, struct line_words *words, struct place place,
                         struct error *error)
{
    size_t n_words = words->n_items;

    words->n_items = 0;
    if (n_words == 0) {
        return ERROR_NONE;
    }
    if (r->n_blocks > 0 && n_words > 1 &&
        name_in_list(words->items[0], "vrrp_instance, virtual_server")) {
        return place_error(place, error, "%s is inside the block of line %u, which lacks its }",
                           words->items[0], r->block->place.line);
    }
    return directive_add(r->c, r->block, DIALECT_KEEPALIVED, place, words->items, n_words, error);
}

static int open_block(struct reader *r, struct place place, struct error *error)
{
    struct directive *owner = r->block->last_child;

    if (owner == NULL || owner->children != NULL || owner->verdict != CONVERT_UNJUDGED) {
        return place_error(place, error, "The { follows no keyword");
    }
    if (++r->n_blocks > CONVERT_DEPTH_MAX) {
        return place_error(place, error, "Blocks are nested more than %d deep", CONVERT_DEPTH_MAX);
    }
    r->block = owner;
    return ERROR_NONE;
}

static int close_block(struct reader *r, struct place place, struct error *error)
{
    int rv;

    if (r->n_blocks > 0) {
        r->n_blocks--;
        r->block = r->block->parent;
        return ERROR_NONE;
    }
    rv = add_own(r, "}", place, error);
    if (rv == ERROR_NONE) {
        verdict_unsafe(r->c, r->block->last_child, LOSS_SYNTAX,
                       "It closes no block, so a block above may end too early. Check the braces.");
    }
    return rv;
}

static int read_statements(struct reader *r, const char *text, struct place place,
                           struct error *error)
{
    struct line_words words = {0};
    int rv = ERROR_NONE;

    while (rv == ERROR_NONE && *text != '\0') {
        if (*text == ' ') {
            text++;
        } else if (strchr("{}", *text) != NULL && !name_in_list(text, "{{*, {%*")) {
            rv = end_statement(r, &words, place, error);
            if (rv == ERROR_NONE) {
                rv = *text++ == '{' ? open_block(r, place, error) : close_block(r, place, error);
            }
        } else if (words.n_items == 1 && name_in_list(words.items[0], "auth_pass, password") &&
                   strchr("\"'", *text) == NULL) {
            text += strcspn(text, " "); /* It may have braces and quotes. */
        } else {
            const char *word = take_word(r->c, &text);

            rv = word == NULL ? place_error(place, error, "A quote isn't closed")
                              : line_words_add(&words, word, place, error);
        }
    }
    return rv != ERROR_NONE ? rv : end_statement(r, &words, place, error);
}

/* An include that matches no file here. */
struct missing_include {
    struct missing_include *next;
    struct directive *directive;
    const char *pattern;
    const char *named_file; /* As in struct reader. */
};

/* Returns a further file of keepalived that the command names for the node of MISSING, whose last
 * name fits, and that stands for no other pattern; or NULL. Such files are read at the top level. */
static const char *take_named_file(struct conversion *c, struct missing_include *missing)
{
    const struct convert_options *options = c->options;
    const struct directive *d = missing->directive;
    const char *own = c->nodes[d->node];

    for (size_t i = 0; d->parent == c->keepalived && i < options->files.n_items; i++) {
        const char *node = i < options->nodes.n_items ? options->nodes.items[i] : NULL;
        const char *file = options->files.items[i];
        const struct missing_include *taker = conversion_get(c, &c->missing_includes, file);

        if ((node == NULL || own == NULL || strcmp(node, own) == 0) &&
            strcmp(file, missing->named_file) != 0 &&
            conversion_get(c, &options->files, file) != NULL &&
            (taker == NULL || strcmp(taker->pattern, missing->pattern) == 0) &&
            fnmatch(input_base_name(missing->pattern), input_base_name(file), 0) == 0) {
            conversion_put(c, &c->missing_includes, file, missing);
            return file;
        }
    }
    return NULL;
}

void keepalived_judge_includes(struct conversion *c)
{
    /* A wildcard must not take the only file that fits a plain name. */
    for (struct missing_include *each = c->missing_includes; each != NULL; each = each->next) {
        if (strpbrk(input_base_name(each->pattern), "*?[") == NULL) {
            take_named_file(c, each);
        }
    }
    for (struct missing_include *each = c->missing_includes; each != NULL; each = each->next) {
        const char *named = take_named_file(c, each);

        if (c->options->has_empty_includes) {
            verdict_give(c, each->directive, CONVERT_CARRIED,
                         "No file matches %s, so keepalived reads none either.", each->pattern);
        } else if (named != NULL) {
            verdict_give(
                c, each->directive, CONVERT_CARRIED,
                "No file matches %s. The files of the command, such as %s, are taken for those.",
                each->pattern, named);
        } else {
            verdict_unsafe(c, each->directive, LOSS_INCLUDE,
                           "No file matches %s. If the nodes have such files, name them in the "
                           "command. If they have none, give --empty-includes.",
                           each->pattern);
        }
    }
}

/* Its verdict must wait until the format of each file of the command is known. */
static void note_missing(struct reader *r, const char *pattern)
{
    struct missing_include *missing = conversion_alloc(r->c, sizeof *missing);

    *missing = (struct missing_include){.next = r->c->missing_includes,
                                        .directive = r->block->last_child,
                                        .named_file = r->named_file,
                                        .pattern = conversion_copy(r->c, pattern, strlen(pattern))};
    r->c->missing_includes = missing;
}

static int read_include(struct reader *r, char *pattern, struct place place, struct error *error)
{
    const size_t folder_size = (size_t)(input_base_name(place.file) - place.file);
    struct buffer paths = {0};
    struct buffer full = {0};
    int rv = add_own(r, "include", place, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    pattern += strspn(pattern, " \"'");
    input_append_to_pattern(&full, place.file, pattern[0] != '/' ? folder_size : 0);
    buffer_append(&full, pattern, strcspn(pattern, "\"'"));
    r->c->io->match(r->c->io->data, xalloc_string(&full), &paths);
    xalloc_check_buffer(&paths);
    verdict_carry(r->block->last_child);
    if (paths.size == 0) {
        note_missing(r, full.data);
    } else if (pattern[0] == '/' && r->c->node != 0) {
        verdict_give(r->c, r->block->last_child, CONVERT_LOST,
                     "%s gets the files of this machine. If its own differ, copy them beside this "
                     "file, and make the path relative.",
                     r->c->nodes[r->c->node]);
    }
    for (size_t at = 0; rv == ERROR_NONE && at < paths.size; at += strlen(paths.data + at) + 1) {
        struct input_file file;

        if (input_file_load(r->c, paths.data + at, &file, error) != ERROR_NONE) {
            rv = error_prefix(error, "%s:%u: ", place.file, place.line);
        } else if (!file.is_repeated || r->n_blocks > 0) {
            rv = read_text(r, &file, NULL, error);
        }
    }
    buffer_close(&paths);
    buffer_close(&full);
    return rv;
}

static bool is_definition(const char *line)
{
    return line[0] == '$' && line[1 + ascii_identifier_size(line + 1)] == '=';
}

/* Returns the value that LINE defines, with the further lines of FILE that belong to it. */
static char *take_definition(struct conversion *c, char *line, struct input_file *file)
{
    struct buffer value = {0};

    buffer_append_string(&value, line + strcspn(line, "=") + 1);
    while (value.size > 0 && value.data[value.size - 1] == '\\' && file->rest != NULL) {
        value.data[value.size - 1] = '\n';
        buffer_append_string(&value, strip(input_file_next(file)));
    }
    return conversion_take(c, &value);
}

/* Reads a LINE that has no condition, and defines no variable. */
static int read_plain_line(struct reader *r, const char *line, struct place place,
                           struct error *error)
{
    const char *rest = line;
    const char *value = take_variable(r, &rest);
    struct buffer text = {0};
    int rv;

    if (value != NULL && (strchr(value, '\n') != NULL || value[0] == '@')) {
        struct input_file lines = {.rest = conversion_printf(r->c, "%s%s", value, rest)};

        rv = input_count_value(r->c, strlen(lines.rest), place, error);
        return rv != ERROR_NONE ? rv : read_text(r, &lines, &place, error);
    }
    if (line[0] == '~') {
        return place_error(place, error, "~SEQ and ~LST aren't supported. Write their lines out");
    }
    rv = expand(r, line, place, 0, &text, error);
    if (rv == ERROR_NONE) {
        rv = name_in_list(xalloc_string(&text),
                          "include *, includea *, includeb *, includem *, includer *, includew *")
                 ? read_include(r, text.data + strcspn(text.data, " "), place, error)
                 : read_statements(r, text.data, place, error);
    }
    buffer_close(&text);
    return rv;
}

/* True if the command names nodes, but none that the condition for ID could mean. */
static bool is_unknown_node(const struct conversion *c, const char *id)
{
    const struct convert_list *nodes = &c->options->nodes;

    for (size_t i = 0; i < nodes->n_items; i++) {
        if (nodes->items[i] != NULL && strcmp(nodes->items[i], id) == 0) {
            return false;
        }
    }
    return c->options->config_id == NULL;
}

/* Names the first condition for each ID that no node has. */
static int name_unknown_node(struct reader *r, const char *id, struct place place,
                             struct error *error)
{
    int rv;

    if (!is_unknown_node(r->c, id) || conversion_get(r->c, &r->c->options->nodes, id) != NULL) {
        return ERROR_NONE;
    }
    conversion_put(r->c, &r->c->options->nodes, id, r->c);
    rv = add_own(r, "@", place, error);
    if (rv == ERROR_NONE) {
        verdict_give(r->c, r->block->last_child, CONVERT_LOST,
                     "No node of the command has the name %s, so none gets the lines for it. Name "
                     "the nodes as keepalived does, with %s=FILE.",
                     id, id);
    }
    return rv;
}

static int read_line(struct reader *r, char *line, struct input_file *file, struct place place,
                     struct error *error)
{
    const char *config_id = r->config_id;
    bool applies = true;
    char *value;
    int rv;

    if (line[0] == '@') {
        const bool is_negated = line[1] == '^';
        const char *start = line + 1 + is_negated;
        const char *id = conversion_copy(r->c, start, strcspn(start, " "));

        if (config_id == NULL) {
            return place_error(
                place, error, "The line depends on the machine. Choose one, as with --config-id %s",
                id);
        }
        applies = (strcmp(id, config_id) == 0) != is_negated;
        line = strip(line + strcspn(line, " "));
        /* A brace belongs to the statement before it. */
        if (line[0] != '{' && name_unknown_node(r, id, place, error) != ERROR_NONE) {
            return (int)error->code;
        }
    }
    value = is_definition(line) ? take_definition(r->c, line, file) : NULL;
    if (applies && value == NULL) {
        return read_plain_line(r, line, place, error);
    }
    rv = add_own(r, applies ? "$" : "@", place, error);
    if (rv == ERROR_NONE && applies) {
        verdict_carry(r->block->last_child);
        conversion_put(r->c, r->variables, strsep(&line, "=") + 1, value);
    } else if (rv == ERROR_NONE) {
        verdict_give(r->c, r->block->last_child, CONVERT_NEEDLESS, "It is for another machine.");
    }
    return rv;
}

/* Reads a file, or the value of a variable. The lines of a value have the place of its USE. */
static int read_text(struct reader *r, struct input_file *file, const struct place *use,
                     struct error *error)
{
    int rv = ERROR_NONE;

    if (r->n_texts > CONVERT_DEPTH_MAX) {
        return place_error(use != NULL ? *use : (struct place){file->place.file, 1}, error,
                           "Includes or variables are nested more than %d deep", CONVERT_DEPTH_MAX);
    }
    r->n_texts++;
    for (char *line; rv == ERROR_NONE && (line = input_file_next(file)) != NULL;) {
        rv = read_line(r, strip(line), file, use != NULL ? *use : file->place, error);
    }
    r->n_texts--;
    return rv;
}

int keepalived_read(struct conversion *c, struct input_file *file, struct error *error)
{
    struct reader r = {.c = c,
                       .block = c->keepalived,
                       .named_file = file->place.file,
                       .variables = file->rest,
                       .config_id = c->options->config_id != NULL ? c->options->config_id
                                                                  : c->nodes[c->node]};
    int rv = read_text(&r, file, NULL, error);

    conversion_put(c, &c->options->files, file->place.file, c); /* For take_named_file(). */
    if (rv == ERROR_NONE && r.n_blocks > 0) {
        verdict_unsafe(c, r.block, LOSS_SYNTAX,
                       "The block lacks its }. Check that the file is whole.");
    }
    return rv;
}
