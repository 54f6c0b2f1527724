#include "ctl/io/reader.h"

#include "base/confusable.h"
#include "ctl/io/reader_lines.h"
#include "ctl/io/reader_token.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* YAML can begin like JSON. A file is JSON if this much of it is, or all of it. */
#define PROBE_SIZE ((size_t)4 * 1024 * 1024)

/* Of an integer that json_int_t holds for sure. */
#define INTEGER_DIGITS_MAX 18

#define MERGE_KEY "<<"

enum syntax { SYNTAX_UNKNOWN, SYNTAX_JSON, SYNTAX_YAML };

struct reader {
    const struct ctl *ctl;
    struct source source;
    enum syntax syntax;
    struct json_tokens json;
    struct yaml_tokens yaml;

    /* Why a file that began like JSON is read as YAML, and the line; else 0. */
    struct lbstate_error json_error;
    size_t json_error_line;

    struct token token; /* The last one. */
    size_t depth;       /* Lists and mappings that are open after TOKEN. */
    bool has_item;      /* TOKEN begins an item that was neither entered nor taken. */
    struct buffer key;  /* Of that item. */

    /* For each entered mapping the set of its keys so far; NULL for a list. */
    json_t *entered[READER_DEPTH_MAX];
    size_t n_entered;

    /* The value that is being taken. */
    struct buffer parts; /* Of struct input_part. */
    struct buffer keys;
    size_t value_size;
    bool needs_lines; /* Its first line isn't all there is to say. */
};

int reader_new(struct ctl *ctl, const char *file, struct reader **ret_reader,
               struct lbstate_error *error)
{
    struct reader *reader = xcalloc(1, sizeof *reader);
    int rv;

    reader->ctl = ctl;
    if (strcmp(file, "-") == 0) {
        ctl_warn_if_waiting(ctl);
    }
    rv = source_open(&reader->source, file, ctl->in, error);
    if (rv != LBSTATE_OK) {
        reader_free(reader);
        return rv;
    }
    *ret_reader = reader;
    return LBSTATE_OK;
}

static void forget_position(struct reader *reader)
{
    while (reader->n_entered > 0) {
        json_decref(reader->entered[--reader->n_entered]);
    }
    json_tokens_close(&reader->json);
    yaml_tokens_close(&reader->yaml);
    reader->depth = 0;
    reader->has_item = false;
}

void reader_free(struct reader *reader)
{
    if (reader == NULL) {
        return;
    }
    forget_position(reader);
    source_close(&reader->source);
    buffer_close(&reader->key);
    buffer_close(&reader->parts);
    buffer_close(&reader->keys);
    free(reader);
}

int reader_rewind(struct reader *reader, struct lbstate_error *error)
{
    forget_position(reader);
    return source_rewind(&reader->source, error);
}

static bool is_collection(const struct token *token)
{
    return token->type == TOKEN_LIST || token->type == TOKEN_MAPPING;
}

/* Reads the next token. */
static int pull(struct reader *reader, struct lbstate_error *error)
{
    struct token *token = &reader->token;
    int rv;

    reader->source.run_size = 0;
    rv = reader->syntax == SYNTAX_YAML
             ? yaml_tokens_next(&reader->yaml, &reader->source, token, error)
             : json_tokens_next(&reader->json, &reader->source, token, error);
    if (rv != LBSTATE_OK) {
        /* If both parsers fail, the one that got further knows what the user meant. */
        if (reader->yaml.problem_line > 0 && reader->yaml.problem_line <= reader->json_error_line) {
            *error = reader->json_error;
        }
        return rv;
    }
    if (is_collection(token) && ++reader->depth > READER_DEPTH_MAX) {
        return source_fail(&reader->source, token->line, error,
                           "Lists and mappings are nested more than %d deep", READER_DEPTH_MAX);
    }
    if (token->type == TOKEN_END && reader->depth > 0) {
        reader->depth--;
    }
    return LBSTATE_OK;
}

static int choose_syntax(struct reader *reader, struct lbstate_error *error)
{
    size_t n_tokens = 0;
    size_t depth;
    int rv;

    do {
        depth = reader->depth;
        rv = pull(reader, error);
        n_tokens += rv == LBSTATE_OK;
    } while (rv == LBSTATE_OK && (depth > 0 || reader->token.type != TOKEN_END) &&
             reader->source.text_size <= PROBE_SIZE + sizeof reader->source.text);
    if (rv != LBSTATE_OK && (rv != LBSTATE_INVALID || reader->json.is_not_yaml)) {
        return rv;
    }
    reader->syntax = rv == LBSTATE_OK ? SYNTAX_JSON : SYNTAX_YAML;
    if (rv != LBSTATE_OK && n_tokens > 1) { /* A bracket alone is no sign of JSON. */
        reader->json_error = *error;
        reader->json_error_line = reader->json.n_line_feeds + 1;
        /* YAML takes such a character, and the quotes around it, as a part of the text. */
        if (reader->json.is_confusable_value && reader->ctl->err != NULL) {
            text_print_line(reader->ctl->err, "Warning", error->message);
        }
    }
    return reader_rewind(reader, error);
}

/* Checks that the last token can be a key. */
static int check_key(const struct reader *reader, struct lbstate_error *error)
{
    const struct token *token = &reader->token;
    const char *confusable;

    if (is_collection(token)) {
        return source_fail(&reader->source, token->line, error, "A key must be a text");
    }
    /* This is indentation, a dash or a quote that YAML took for a part of the key. */
    confusable = token->type == TOKEN_PLAIN ? confusable_at(token->text, token->size) : NULL;
    if (confusable != NULL) {
        return source_fail(&reader->source, token->line, error, "The line has %s", confusable);
    }
    return LBSTATE_OK;
}

/* Takes ownership of VALUE. */
static int add_member(const struct reader *reader, json_t *object, const char *key, size_t line,
                      json_t *value, struct lbstate_error *error)
{
    size_t n_members = json_object_size(object);

    xjson_set_nocheck(object, key, value);
    if (json_object_size(object) == n_members) {
        return source_fail(&reader->source, line, error, "The key \"%s\" is there twice", key);
    }
    return LBSTATE_OK;
}

/* Notes the last token as a key of the entered mapping that has KEYS, and reads the next one. */
static int pass_key(struct reader *reader, json_t *keys, struct lbstate_error *error)
{
    const struct token *token = &reader->token;
    int rv = check_key(reader, error);

    if (rv == LBSTATE_OK) {
        rv = add_member(reader, keys, token->text, token->line, json_null(), error);
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    buffer_reset(&reader->key);
    buffer_append(&reader->key, token->text, token->size);
    xalloc_string(&reader->key);
    return pull(reader, error);
}

int reader_next(struct reader *reader, struct reader_item *ret_item, struct lbstate_error *error)
{
    json_t *keys = reader->n_entered > 0 ? reader->entered[reader->n_entered - 1] : NULL;
    const struct token *token = &reader->token;
    struct reader_item item = {.type = READER_END};
    int rv = reader->syntax == SYNTAX_UNKNOWN ? choose_syntax(reader, error) : LBSTATE_OK;

    while (rv == LBSTATE_OK && reader->depth > reader->n_entered) {
        rv = pull(reader, error);
    }
    if (rv == LBSTATE_OK) {
        rv = pull(reader, error);
    }
    item.line = token->line;
    if (rv == LBSTATE_OK && keys != NULL && token->type != TOKEN_END) {
        rv = pass_key(reader, keys, error);
        item.key = reader->key.data;
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    reader->has_item = token->type != TOKEN_END;
    if (is_collection(token)) {
        item.type = token->type == TOKEN_LIST ? READER_LIST : READER_MAPPING;
    } else if (reader->has_item) {
        item.type = READER_SCALAR;
    } else if (reader->n_entered > 0) {
        json_decref(reader->entered[--reader->n_entered]);
    }
    *ret_item = item;
    return LBSTATE_OK;
}

void reader_enter(struct reader *reader)
{

    assert(reader->has_item && is_collection(&reader->token));
    assert(reader->depth == reader->n_entered + 1);
    reader->entered[reader->n_entered++] =
        reader->token.type == TOKEN_MAPPING ? xalloc_check(json_object()) : NULL;
    reader->has_item = false;
}

static struct input_part *parts_of(const struct reader *reader)
{
    return (struct input_part *)(void *)reader->parts.data;
}

static size_t count_parts(const struct reader *reader)
{
    return reader->parts.size / sizeof(struct input_part);
}

/* Adds PART for the value that the last token begins. */
static int add_part(struct reader *reader, struct input_part part, struct lbstate_error *error)
{
    const struct token *token = &reader->token;

    if (part.confusable == NULL) {
        part.confusable = confusable_find(token->text, token->size);
    }
    buffer_append(&reader->parts, &part, sizeof part);
    xalloc_check_buffer(&reader->parts);
    xalloc_check_buffer(&reader->keys);
    reader->needs_lines |= part.line != parts_of(reader)->line || part.confusable != NULL;
    reader->value_size += token->size;
    if (reader->value_size > READER_SIZE_MAX) {
        return source_fail(&reader->source, parts_of(reader)->line, error,
                           "A record has more than %zu MiB", READER_SIZE_MAX >> 20);
    }
    if (count_parts(reader) > READER_VALUES_MAX) {
        return source_fail(&reader->source, parts_of(reader)->line, error,
                           "A record has more than %d values", READER_VALUES_MAX);
    }
    return LBSTATE_OK;
}

/* Returns the scalar or the empty collection of TOKEN, for xalloc_check(). */
static json_t *make_value(const struct token *token)
{
    switch (token->type) {
    case TOKEN_LIST:
        return json_array();
    case TOKEN_MAPPING:
        return json_object();
    case TOKEN_NULL:
        return json_null();
    case TOKEN_BOOLEAN:
        return json_boolean(token->text[0] == 't');
    case TOKEN_NUMBER:
        /* Other numbers stay text, so that 1.50 keeps its spelling in a field for text. */
        if (token->size <= INTEGER_DIGITS_MAX && strspn(token->text, "0123456789") == token->size) {
            return json_integer(strtoll(token->text, NULL, 10));
        }
        break;
    case TOKEN_END:
    case TOKEN_QUOTED:
    case TOKEN_PLAIN:
        break;
    }
    return json_stringn_nocheck(token->text, token->size);
}

static int take_value(struct reader *reader, struct input_part part, json_t **ret_value,
                      struct lbstate_error *error);

/* Adds the members of FROM that MAPPING lacks. json_object_update_missing() would hide a lack of
 * memory. */
static void add_missing(json_t *mapping, json_t *from)
{
    for (void *i = json_object_iter(from); i != NULL; i = json_object_iter_next(from, i)) {
        const char *key = json_object_iter_key(i);

        if (json_object_get(mapping, key) == NULL) {
            xjson_set_nocheck(mapping, key, json_incref(json_object_iter_value(i)));
        }
    }
}

/* Replaces the merge key of MAPPING, which is at LINE, with the members of its value. That is a
 * mapping, or a list of mappings, of which the earlier ones count. */
static int merge(const struct reader *reader, json_t *mapping, size_t line,
                 struct lbstate_error *error)
{
    json_t *value = json_incref(json_object_get(mapping, MERGE_KEY));
    const size_t n = json_is_array(value) ? json_array_size(value) : 1;
    int rv = LBSTATE_OK;

    json_object_del(mapping, MERGE_KEY);
    for (size_t i = 0; rv == LBSTATE_OK && i < n; i++) {
        json_t *from = json_is_array(value) ? json_array_get(value, i) : value;

        if (json_is_object(from)) {
            add_missing(mapping, from);
        } else {
            rv = source_fail(&reader->source, line, error,
                             "<< needs a mapping, such as *NAME, or a list of mappings");
        }
    }
    json_decref(value);
    return rv;
}

/* Adds the item that the last token begins to COLLECTION. If it is the member of a merge key,
 * *MERGE_LINE becomes its line. */
static int take_item(struct reader *reader, json_t *collection, size_t *merge_line,
                     struct lbstate_error *error)
{
    const struct token *token = &reader->token;
    struct input_part part = {.line = token->line, .key = INPUT_NO_KEY};
    json_t *value = NULL;
    int rv = LBSTATE_OK;

    if (json_is_object(collection)) {
        rv = check_key(reader, error);
        if (rv != LBSTATE_OK) {
            return rv;
        }
        if (token->type == TOKEN_PLAIN && strcmp(token->text, MERGE_KEY) == 0) {
            *merge_line = token->line;
        }
        part.key = (uint32_t)reader->keys.size;
        part.confusable = confusable_find(token->text, token->size);
        buffer_append(&reader->keys, token->text, token->size + 1);
        reader->value_size += token->size;
        rv = pull(reader, error);
    }
    if (rv == LBSTATE_OK) {
        rv = take_value(reader, part, &value, error);
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (json_is_object(collection)) {
        return add_member(reader, collection, reader->keys.data + part.key, part.line, value,
                          error);
    }
    xjson_append(collection, value);
    return LBSTATE_OK;
}

/* Reads the value that the last token begins. pull() limits the recursion. */
static int take_value(struct reader *reader, struct input_part part, json_t **ret_value,
                      struct lbstate_error *error)
{
    size_t index = count_parts(reader);
    bool has_items = is_collection(&reader->token);
    size_t merge_line = 0;
    json_t *value;
    int rv = add_part(reader, part, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    value = xalloc_check(make_value(&reader->token));
    while (has_items && rv == LBSTATE_OK) {
        rv = pull(reader, error);
        has_items = reader->token.type != TOKEN_END;
        if (has_items && rv == LBSTATE_OK) {
            rv = take_item(reader, value, &merge_line, error);
        }
    }
    /* The mapping's own members count, wherever the merge key stands. */
    if (rv == LBSTATE_OK && merge_line > 0) {
        rv = merge(reader, value, merge_line, error);
    }
    if (rv != LBSTATE_OK) {
        json_decref(value);
        return rv;
    }
    parts_of(reader)[index].end = (uint32_t)count_parts(reader);
    *ret_value = value;
    return LBSTATE_OK;
}

/* Returns NULL for lack of memory. */
static struct input_lines *copy_lines(const struct reader *reader)
{
    const size_t size = sizeof(struct input_lines) + reader->parts.size + reader->keys.size;
    struct input_lines *lines = xmalloc(size);

    lines->size = size;
    lines->n_parts = count_parts(reader);
    memcpy(lines->parts, reader->parts.data, reader->parts.size);
    if (reader->keys.size > 0) {
        memcpy(&lines->parts[lines->n_parts], reader->keys.data, reader->keys.size);
    }
    return lines;
}

int reader_take(struct reader *reader, struct input *ret_input, struct lbstate_error *error)
{
    struct input input = {.file = reader->source.name, .line = reader->token.line};
    const struct input_part whole = {.line = input.line, .key = INPUT_NO_KEY};
    int rv;

    assert(reader->has_item);
    reader->has_item = false;
    buffer_reset(&reader->parts);
    buffer_reset(&reader->keys);
    reader->value_size = 0;
    reader->needs_lines = false;
    rv = take_value(reader, whole, &input.json, error);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    assert(reader->depth == reader->n_entered);
    input.lines = reader->needs_lines ? copy_lines(reader) : NULL;
    *ret_input = input;
    return LBSTATE_OK;
}
