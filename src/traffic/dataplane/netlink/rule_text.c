#include "traffic/dataplane/netlink/rule_text.h"

#include "base/xalloc.h"

#include <ctype.h>
#include <string.h>

struct word {
    const char *start;
    size_t size;
};

/* A name from `define` or `for`. The name hides an equal name in the OUTER scopes. */
struct scope {
    const struct scope *outer;
    struct word name;
    const struct rule_line *definition; /* NULL: the name stands for VALUE. */
    struct word value;
};

struct expansion {
    const struct buffer *values;
    struct buffer *out;
    int only_family;
    int family;          /* The IP family being written, 4 or 6. 0: no enclosing line has set it. */
    bool needs_family;   /* The current line depends on the family, and FAMILY is 0. */
    bool is_discarding;  /* Inside a false `if`: the text is dropped, so a `for` runs only once. */
    struct word unknown; /* An undefined name. START is NULL if there is none. */
};

static void write_lines(struct expansion *expansion, const struct scope *scope,
                        const struct rule_line *line, int outer_depth);

void rule_text_define(struct buffer *values, const char *name, const char *text)
{
    buffer_printf(values, "%c%s%c%s", '\0', name, '\0', text);
}

static struct word to_word(const char *text)
{
    return (struct word){text, strlen(text)};
}

/* Exactly one space ends a word, so two spaces enclose an empty word. */
static struct word take_word(const char **text)
{
    const struct word word = {*text, strcspn(*text, " ")};

    *text += word.size + ((*text)[word.size] == ' ');
    return word;
}

/* Reads the name of a placeholder. *TEXT points just behind the dollar sign. */
static struct word take_name(const char **text)
{
    struct word name = {*text, 0};

    if (**text == '{') {
        name = (struct word){*text + 1, strcspn(*text + 1, "}")};
        *text = name.start + name.size + (name.start[name.size] == '}');
        return name;
    }
    for (; isalnum((unsigned char)**text) || **text == '_'; ++*text) {
        name.size++;
    }
    return name;
}

static bool are_equal(struct word a, struct word b)
{
    return a.size == b.size && *a.start == *b.start && memcmp(a.start, b.start, a.size) == 0;
}

static const struct scope *find_scope(const struct scope *scope, struct word name)
{
    while (scope != NULL && !are_equal(scope->name, name)) {
        scope = scope->outer;
    }
    return scope;
}

/* Returns the text that rule_text_define() gave NAME. Without one, sets UNKNOWN and returns "". */
static const char *find_value(struct expansion *expansion, struct word name)
{
    for (size_t at = 1; at < expansion->values->size;) {
        const struct word found = to_word(expansion->values->data + at);
        const char *text = found.start + found.size + 1;

        if (are_equal(found, name)) {
            return text;
        }
        at += found.size + strlen(text) + 2;
    }
    expansion->unknown = name;
    return "";
}

static void write_constant(struct expansion *expansion, struct word name)
{
    for (const struct rule_number *number = rule_numbers; number->expression != NULL; number++) {
        if (*number->expression == *name.start && are_equal(to_word(number->expression), name)) {
            buffer_printf(expansion->out, "%lld", number->value);
            return;
        }
    }
    buffer_append_string(expansion->out, find_value(expansion, name));
}

static void substitute(struct expansion *expansion, const struct scope *scope, const char *text)
{
    for (const char *dollar; (dollar = strchr(text, '$')) != NULL;) {
        const char *rest = dollar + 1;
        const struct word name = take_name(&rest);
        const struct scope *found = find_scope(scope, name);
        const struct rule_line *line = found == NULL ? NULL : found->definition;

        buffer_append(expansion->out, text, (size_t)(dollar - text));
        text = rest;
        if (found == NULL) {
            write_constant(expansion, name);
        } else if (line == NULL) {
            buffer_append(expansion->out, found->value.start, found->value.size);
        } else if (line->ipv6_text == NULL || expansion->family == 4) {
            substitute(expansion, scope, line->text);
        } else if (expansion->family == 6) {
            substitute(expansion, scope, line->ipv6_text);
        } else {
            expansion->needs_family = true;
        }
    }
    buffer_append_string(expansion->out, text);
}

static void write_round(struct expansion *expansion, const struct scope *scope,
                        const struct rule_line *line, const char *names, const char **words)
{
    if (*names == '\0') {
        write_lines(expansion, scope, line + 1, line->depth);
    } else {
        const struct scope inner = {scope, take_word(&names), NULL, take_word(words)};

        write_round(expansion, &inner, line, names, words);
    }
}

static void write_for_or_include(struct expansion *expansion, const struct scope *scope,
                                 const struct rule_line *line)
{
    const char *words =
        line->text[0] == '$' ? find_value(expansion, to_word(line->text + 1)) : line->text;
    const size_t size = expansion->out->size;
    const bool is_empty = *words == '\0';
    const struct scope *found = line->kind == RULE_FOR ? NULL : find_scope(scope, to_word(words));

    if (line->kind == RULE_FOR) {
        do {
            write_round(expansion, scope, line, line->names, &words);
        } while (*words != '\0' && !expansion->is_discarding);
        expansion->out->size = is_empty ? size : expansion->out->size;
    } else if (found != NULL && found->definition != NULL) {
        write_lines(expansion, scope, found->definition + 1, found->definition->depth);
    } else {
        expansion->unknown = to_word(line->text);
    }
}

static void write_text_or_if(struct expansion *expansion, const struct scope *scope,
                             const struct rule_line *line)
{
    struct buffer *out = expansion->out;
    const size_t size = out->size;
    const bool was_discarding = expansion->is_discarding;

    substitute(expansion, scope, line->text);
    if (expansion->needs_family) {
        expansion->needs_family = false;
        out->size = size;
        for (expansion->family = 4; expansion->family <= 6; expansion->family += 2) {
            if (expansion->only_family == 0 || expansion->only_family == expansion->family) {
                write_text_or_if(expansion, scope, line);
            }
        }
        expansion->family = 0;
        return;
    }
    if (line->kind == RULE_TEXT) {
        buffer_append_char(out, '\n');
    } else {
        expansion->is_discarding |= (out->size > size) != (line->kind == RULE_IF);
        out->size = size;
    }
    write_lines(expansion, scope, line + 1, line->depth);
    out->size = expansion->is_discarding ? size : out->size;
    expansion->is_discarding = was_discarding;
}

/* Writes LINE and the following lines, as long as they are indented more than OUTER_DEPTH. */
static void write_lines(struct expansion *expansion, const struct scope *scope,
                        const struct rule_line *line, int outer_depth)
{
    for (const struct rule_line *next; line->depth > outer_depth; line = next) {
        for (next = line + 1; next->depth > line->depth; next++) {
        }
        if (line->kind == RULE_DEFINE) {
            const struct scope inner = {scope, to_word(line->names), line, {0}};

            write_lines(expansion, &inner, next, outer_depth);
            return;
        }
        if (line->kind == RULE_FOR || line->kind == RULE_INCLUDE) {
            write_for_or_include(expansion, scope, line);
        } else {
            write_text_or_if(expansion, scope, line);
        }
    }
}

int rule_text_expand(const struct rule_line *lines, struct buffer *values, int only_family,
                     struct buffer *out, struct error *error)
{
    struct expansion expansion = {.values = values, .out = out, .only_family = only_family};

    (void)xalloc_string(values);
    write_lines(&expansion, NULL, lines, -1);
    if (expansion.unknown.start != NULL) {
        return error_set(error, ERROR_NOT_FOUND, "The rules have the unknown name %.*s",
                         (int)expansion.unknown.size, expansion.unknown.start);
    }
    xalloc_check_buffer(out);
    return ERROR_NONE;
}
