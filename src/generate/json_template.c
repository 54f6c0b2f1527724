#include "generate/json_template.h"

#include "base/json_read.h"
#include "generate/member.h"
#include "generate/memory.h"
#include "generate/output.h"

#include <errno.h>
#include <string.h>

#define EACH "x-each"
#define ROWS "x-rows"

struct expansion {
    struct generator *generator;
    struct location at;
    json_t *rows;
    json_t *row; /* NULL outside of an EACH. */
};

json_t *json_made(json_t *value)
{
    if (value == NULL) {
        memory_exhausted();
    }
    return value;
}

void json_put(json_t *object, const char *key, json_t *value)
{
    if (json_object_set_new(object, key, value) != 0) {
        memory_exhausted();
    }
}

void json_push(json_t *array, json_t *value)
{
    if (json_array_append_new(array, value) != 0) {
        memory_exhausted();
    }
}

/* Returns the row's value for the ${NAME} at the start of TEXT, and sets *RET_REST to the text after
 * it. NULL: there is none. */
static json_t *look_up(const struct expansion *e, const char *text, const char **ret_rest)
{
    const char *end = strncmp(text, "${", 2) == 0 ? strchr(text, '}') : NULL;

    if (end == NULL) {
        return NULL;
    }
    *ret_rest = end + 1;
    return json_object_getn(e->row, text + 2, (size_t)(end - text) - 2);
}

static const char *expand_text(const struct expansion *e, const char *text)
{
    struct buffer out = {0};
    const char *rest = text;
    const char *variable;

    while ((variable = strstr(rest, "${")) != NULL) {
        const char *value;

        buffer_append(&out, rest, (size_t)(variable - rest));
        value = json_string_value(look_up(e, variable, &rest));
        if (value == NULL) {
            report(&e->generator->diagnostics, e->at, "`%s` names no string of a row", text);
            report_note(&e->generator->diagnostics,
                        "add it to each of " ROWS ", and use it within " EACH);
            buffer_close(&out);
            return text;
        }
        buffer_append_string(&out, value);
    }
    buffer_append_string(&out, rest);
    return memory_from_buffer(&e->generator->arena, &out);
}

static json_t *expand(const struct expansion *e, json_t *value);

static struct expansion for_row(const struct expansion *e, size_t i)
{
    struct expansion inner = *e;

    inner.row = json_array_get(e->rows, i);
    return inner;
}

static void add_item(const struct expansion *e, json_t *item, json_t *array)
{
    const char *rest = "";
    json_t *part = json_object_get(item, EACH);
    json_t *items = json_is_string(item) ? look_up(e, json_string_value(item), &rest) : NULL;

    if (part != NULL) {
        for (size_t i = 0; i < json_array_size(e->rows); i++) {
            const struct expansion inner = for_row(e, i);

            json_push(array, expand(&inner, part));
        }
    } else if (json_is_array(items) && rest[0] == '\0') {
        for (size_t i = 0; i < json_array_size(items); i++) {
            json_push(array, json_incref(json_array_get(items, i)));
        }
    } else {
        json_push(array, expand(e, item));
    }
}

static void add_members(const struct expansion *e, json_t *from, json_t *object)
{
    for (void *it = json_object_iter(from); it != NULL; it = json_object_iter_next(from, it)) {
        const char *key = expand_text(e, json_object_iter_key(it));

        if (strcmp(key, EACH) == 0) {
            for (size_t i = 0; i < json_array_size(e->rows); i++) {
                const struct expansion inner = for_row(e, i);

                add_members(&inner, json_object_iter_value(it), object);
            }
        } else if (json_object_get(object, key) != NULL) {
            report(&e->generator->diagnostics, e->at, "duplicate member `%s`", key);
            report_note(&e->generator->diagnostics, "give each row's member its own name");
        } else if (strcmp(key, ROWS) != 0) {
            json_put(object, key, expand(e, json_object_iter_value(it)));
        }
    }
}

/* json_read() bounds the depth of the recursion. */
static json_t *expand(const struct expansion *e, json_t *value)
{
    json_t *result;

    if (json_is_object(value)) {
        result = json_made(json_object());
        add_members(e, value, result);
    } else if (json_is_array(value)) {
        result = json_made(json_array());
        for (size_t i = 0; i < json_array_size(value); i++) {
            add_item(e, json_array_get(value, i), result);
        }
    } else if (json_is_string(value)) {
        result = json_made(json_string(expand_text(e, json_string_value(value))));
    } else {
        result = json_incref(value);
    }
    return result;
}

static json_t *make_rows(const struct client *client, json_t *by_parents)
{
    json_t *rows = json_made(json_array());

    for (size_t i = 0; i < client->n_kinds; i++) {
        const struct client_type *type = client->kinds[i];

        if (!type->is_only_watched && !client_type_is_part(type)) {
            json_t *row = json_made(json_pack("{ss ss ss ss}", "kind", type->api_name, "collection",
                                              type->collection, "id", type->entity->name, "key",
                                              member_json_name(type->key)));

            /* If this fails, expand_text() reports the members that are missing. */
            json_object_update(row, json_array_get(by_parents, type->n_parents));
            json_push(rows, row);
        }
    }
    return rows;
}

json_t *json_template_expand(struct generator *generator, const struct client *client,
                             const char *path)
{
    struct expansion e = {.generator = generator,
                          .at = {.file = path, .file_index = (unsigned)generator->n_sources}};
    size_t n_errors = generator->diagnostics.n_items;
    struct buffer text = {0};
    json_t *template = NULL;
    json_t *document = NULL;
    json_error_t error;

    if (!output_read(path, &text)) {
        report(&generator->diagnostics, e.at, "%s", strerror(errno));
    } else {
        template = json_read(text.data == NULL ? "" : text.data, text.size, JSON_REJECT_DUPLICATES,
                             &error);
        if (template == NULL) {
            report(&generator->diagnostics, e.at, "line %d: %s", error.line, error.text);
        }
    }
    if (template != NULL) {
        e.rows = make_rows(client, json_object_get(template, ROWS));
        document = expand(&e, template);
        json_decref(e.rows);
    }
    json_decref(template);
    buffer_close(&text);
    if (generator->diagnostics.n_items > n_errors) {
        json_decref(document);
        return NULL;
    }
    return document;
}
