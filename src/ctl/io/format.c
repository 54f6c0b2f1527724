#include "ctl/io/format.h"

#include "base/utf8.h"
#include "ctl/io/json_text.h"
#include "ctl/io/text.h"
#include "ctl/io/yaml.h"

#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>

static int print(FILE *out, struct buffer *text, struct lbstate_error *error)
{
    int rv = LBSTATE_OK;

    if (buffer_failed(text)) {
        rv = client_no_memory(error);
    } else if (text->size > 0) {
        /* ctl_check_output() checks the result at the end, by ferror(). */
        (void)fwrite(text->data, 1, text->size, out);
    }
    buffer_close(text);
    return rv;
}

/* In JSON, characters that act on a terminal only occur in strings, so they can be escaped. */
static void append_harmless(struct buffer *out, const char *json)
{
    size_t size = strlen(json);

    while (size > 0) {
        uint32_t c;
        size_t n = utf8_decode(json, size, &c);

        if (n == 0) {
            n = 1; /* Can't happen: jansson writes valid UTF-8. */
        } else if (c == '\n') {
            buffer_append_char(out, '\n'); /* Between values; in strings jansson escapes it. */
        } else if (text_acts(c) && c < 0x10000) {
            buffer_printf(out, "\\u%04X", c);
        } else if (text_acts(c)) {
            c -= 0x10000;
            buffer_printf(out, "\\u%04X\\u%04X", 0xd800 + (c >> 10), 0xdc00 + (c & 0x3ff));
        } else {
            buffer_append(out, json, n);
        }
        json += n;
        size -= n;
    }
}

/* Prints END after the value. */
static int print_json(FILE *out, const json_t *value, size_t flags, const char *end,
                      struct lbstate_error *error)
{
    char *json = json_text(value, flags | JSON_ENCODE_ANY);
    struct buffer text = {0};

    if (json == NULL) {
        return client_no_memory(error);
    }
    append_harmless(&text, json);
    buffer_append_string(&text, end);
    free(json);
    return print(out, &text, error);
}

int format_json(FILE *out, const json_t *value, struct lbstate_error *error)
{
    return print_json(out, value, JSON_COMPACT, "\n", error);
}

int format_json_lines(FILE *out, const json_t *value, struct lbstate_error *error)
{
    return print_json(out, value, JSON_INDENT(4), "\n", error);
}

int format_yaml(FILE *out, const json_t *value, struct lbstate_error *error)
{
    struct buffer text = {0};

    yaml_write(&text, value);
    return print(out, &text, error);
}

int format_record_check(const struct arguments *arguments, struct lbstate_error *error)
{
    if (arguments->format != FORMAT_DEFAULT && arguments->format != FORMAT_JSON &&
        arguments->format != FORMAT_YAML) {
        return client_fail(error, LBSTATE_INVALID,
                           "--format must be yaml or json for a single record");
    }
    return LBSTATE_OK;
}

int format_record(struct ctl *ctl, const json_t *record, struct lbstate_error *error)
{
    return ctl->arguments->format == FORMAT_JSON ? format_json(ctl->out, record, error)
                                                 : format_yaml(ctl->out, record, error);
}

/* Prints the list without a line feed after JSON. In YAML, KEY precedes it, unless it is NULL. */
static int print_items(struct ctl *ctl, const char *key, format_next next, void *data,
                       struct lbstate_error *error)
{
    const bool is_json = ctl->arguments->format == FORMAT_JSON;
    json_t *item;
    size_t n = 0;
    int rv;

    while ((rv = next(data, &item, error)) == LBSTATE_OK && item != NULL) {
        if (is_json) {
            fputc(n == 0 ? '[' : ',', ctl->out);
            rv = print_json(ctl->out, item, JSON_COMPACT, "", error);
        } else {
            json_t *list = json_pack("[O]", item);

            if (n == 0 && key != NULL) {
                fprintf(ctl->out, "%s:\n", key);
            }
            rv = list != NULL ? format_yaml(ctl->out, list, error) : client_no_memory(error);
            json_decref(list);
        }
        json_decref(item);
        if (rv != LBSTATE_OK) {
            return rv;
        }
        n++;
    }
    if (rv == LBSTATE_OK && is_json) {
        fputs(n == 0 ? "[]" : "]", ctl->out);
    } else if (rv == LBSTATE_OK && n == 0) {
        fprintf(ctl->out, "%s%s[]\n", key != NULL ? key : "", key != NULL ? ": " : "");
    }
    return rv;
}

int format_list(struct ctl *ctl, format_next next, void *data, struct lbstate_error *error)
{
    int rv = print_items(ctl, NULL, next, data, error);

    if (rv == LBSTATE_OK && ctl->arguments->format == FORMAT_JSON) {
        fputc('\n', ctl->out);
    }
    return rv;
}

static int print_member(struct ctl *ctl, const char *key, json_t *value,
                        struct lbstate_error *error)
{
    json_t *member;
    int rv;

    if (ctl->arguments->format == FORMAT_JSON) {
        return print_json(ctl->out, value, JSON_COMPACT, "", error);
    }
    member = json_pack("{s:O}", key, value);
    rv = member != NULL ? format_yaml(ctl->out, member, error) : client_no_memory(error);
    json_decref(member);
    return rv;
}

int format_record_with_list(struct ctl *ctl, json_t *record, const char *list_key, format_next next,
                            void *data, struct lbstate_error *error)
{
    const bool is_json = ctl->arguments->format == FORMAT_JSON;
    char separator = '{';
    int rv = LBSTATE_OK;

    for (void *i = json_object_iter(record); rv == LBSTATE_OK && i != NULL;
         i = json_object_iter_next(record, i)) {
        const char *key = json_object_iter_key(i);

        if (is_json) {
            fprintf(ctl->out, "%c\"%s\":", separator, key);
            separator = ',';
        }
        rv = strcmp(key, list_key) == 0 ? print_items(ctl, key, next, data, error)
                                        : print_member(ctl, key, json_object_iter_value(i), error);
    }
    if (rv == LBSTATE_OK && is_json) {
        fputs("}\n", ctl->out);
    }
    return rv;
}

/* Returns the width; 0 if FILE isn't a terminal, or the width is unknown. */
static size_t terminal_width(FILE *file)
{
    struct winsize size;

    return ctl_is_terminal(file) && ioctl(fileno(file), TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

void format_table_init(const struct ctl *ctl, struct table *table, const char *const *headers,
                       size_t n_columns)
{
    const struct arguments *arguments = ctl->arguments;

    table_init(table, headers, n_columns);
    switch (arguments->format) {
    case FORMAT_CSV:
        table->style = TABLE_CSV;
        table->allows_formulas = arguments->raw;
        table->raw = !ctl_is_terminal(ctl->out);
        break;
    case FORMAT_COMPACT:
        table->style = TABLE_COMPACT;
        break;
    case FORMAT_MARKDOWN:
        table->style = TABLE_MARKDOWN;
        break;
    default:
        table->style = TABLE_GRID;
        table->width_max = terminal_width(ctl->screen != NULL ? ctl->screen : ctl->out);
        break;
    }
    table->with_headers =
        arguments->headers == HEADERS_ON ||
        (arguments->headers == HEADERS_DEFAULT && arguments->format != FORMAT_CSV);
}

int format_table(struct ctl *ctl, struct table *table, struct lbstate_error *error)
{
    struct buffer text = {0};

    table_draw(table, &text);
    table_close(table);
    return print(ctl->out, &text, error);
}

int format_text(struct ctl *ctl, const char *text, struct lbstate_error *error)
{
    struct buffer line = {0};

    if (ctl_is_terminal(ctl->out)) {
        text_escape_string(&line, text);
    } else {
        buffer_append_string(&line, text);
    }
    buffer_append_char(&line, '\n');
    return print(ctl->out, &line, error);
}

int format_lines(struct ctl *ctl, const char *text, struct lbstate_error *error)
{
    struct buffer lines = {0};

    if (ctl_is_terminal(ctl->out)) {
        append_harmless(&lines, text);
    } else {
        buffer_append_string(&lines, text);
    }
    return print(ctl->out, &lines, error);
}

int format_done(struct ctl *ctl, const char *before, const char *name, const char *after,
                struct lbstate_error *error)
{
    struct buffer text = {0};

    if (ctl->arguments->values[OPTION_QUIET] != NULL) {
        return LBSTATE_OK;
    }
    buffer_append_string(&text, before);
    text_escape_string(&text, name);
    buffer_append_string(&text, after);
    buffer_append_char(&text, '\n');
    return print(ctl->out, &text, error);
}

const char *member_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));

    return text != NULL ? text : "";
}

bool member_is_true(const json_t *config, const char *key)
{
    return text_is_true(member_text(config, key));
}

bool member_is(const json_t *object, const char *key, const char *text)
{
    return strcmp(member_text(object, key), text) == 0;
}

json_int_t member_integer(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

bool member_flag(const json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

bool list_has(const json_t *list, const json_t *item)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (json_equal(json_array_get(list, i), item)) {
            return true;
        }
    }
    return false;
}
