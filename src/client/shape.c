#include "client/shape.h"

#include "base/utf8.h"
#include "client/fail.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* The unused part of a block. Structs and arrays fill it from its start, and text from its end, so
 * nothing needs padding. */
struct room {
    char *start;
    char *end;
};

int shape_enum_value(const char *const *words, const char *word)
{
    for (int i = 0; words[i] != NULL; i++) {
        if (strcmp(words[i], word) == 0) {
            return i + 1;
        }
    }
    return -1;
}

const char *shape_enum_word(const char *const *words, int value)
{
    for (int i = 0; words[i] != NULL; i++) {
        if (i + 1 == value) {
            return words[i];
        }
    }
    return NULL;
}

/* Returns the bytes of the field's array, as a multiple of a slot. */
static size_t array_size(const struct shape_field *field, size_t n)
{
    size_t item_size = field->type == SHAPE_OBJECTS ? field->items->size
                       : field->type == SHAPE_MAP   ? sizeof(struct lbstate_pair)
                                                    : sizeof(const char *);

    return (n * item_size + 7) / 8 * 8;
}

static json_t *member_of(json_t *object, const struct shape_field *field)
{
    json_t *value = json_object_get(object, field->name);

    return json_is_null(value) ? NULL : value;
}

static bool measure_text(const json_t *value, size_t *size)
{
    *size += json_string_length(value) + 1;
    return json_is_string(value);
}

static const char *measure_object(const struct shape *shape, json_t *object, size_t *size);

/* Adds the bytes that VALUE needs outside of its struct to *SIZE. False: it has the wrong type. */
static bool measure_value(const struct shape_field *field, json_t *value, size_t *size)
{
    const char *key;
    json_t *item;

    switch (field->type) {
    case SHAPE_INTEGER:
        return json_is_integer(value);
    case SHAPE_BOOL:
        return json_is_boolean(value);
    case SHAPE_ENUM:
        return json_is_string(value);
    case SHAPE_TEXT:
        return measure_text(value, size);
    case SHAPE_MAP:
        *size += array_size(field, json_object_size(value));
        json_object_foreach(value, key, item)
        {
            *size += strlen(key) + 1;
            if (!measure_text(item, size)) {
                return false;
            }
        }
        return json_is_object(value);
    case SHAPE_OBJECTS:
    case SHAPE_STRINGS:
        break;
    }
    *size += array_size(field, json_array_size(value));
    for (size_t i = 0; i < json_array_size(value); i++) {
        item = json_array_get(value, i);
        if (field->type == SHAPE_STRINGS ? !measure_text(item, size)
                                         : measure_object(field->items, item, size) != NULL) {
            return false;
        }
    }
    return json_is_array(value);
}

/* Returns the name of the member that has the wrong type, or NULL. */
static const char *measure_object(const struct shape *shape, json_t *object, size_t *size)
{
    if (!json_is_object(object)) {
        return "record";
    }
    for (const struct shape_field *field = shape->fields; field->name != NULL; field++) {
        json_t *value = member_of(object, field);

        if (value != NULL && !measure_value(field, value, size)) {
            return field->name;
        }
    }
    return NULL;
}

static const char *place_text(struct room *room, const char *text)
{
    size_t size = strlen(text) + 1;

    assert(size <= (size_t)(room->end - room->start));
    room->end -= size;
    return memcpy(room->end, text, size);
}

static void fill_object(const struct shape *shape, json_t *json, char *object, struct room *room);

static void fill_array(const struct shape_field *field, json_t *value, char *object,
                       struct room *room)
{
    size_t n = field->type == SHAPE_MAP ? json_object_size(value) : json_array_size(value);
    void *items = room->start;
    struct lbstate_pair *pair = items;
    const char *key;
    json_t *item;

    if (n == 0 && (value == NULL || !field->is_optional)) {
        return;
    }
    room->start += array_size(field, n);
    assert(room->start <= room->end);
    memcpy(object + field->offset, &items, sizeof items);
    memcpy(object + field->count_offset, &n, sizeof n);
    if (field->type == SHAPE_MAP) {
        json_object_foreach(value, key, item)
        {
            pair->key = place_text(room, key);
            pair->value = place_text(room, json_string_value(item));
            pair++;
        }
        return;
    }
    for (size_t i = 0; i < n; i++) {
        item = json_array_get(value, i);
        if (field->type == SHAPE_STRINGS) {
            ((const char **)items)[i] = place_text(room, json_string_value(item));
        } else {
            fill_object(field->items, item, (char *)items + i * field->items->size, room);
        }
    }
}

/* JSON must have passed measure_object(), and OBJECT must be zeroed. */
static void fill_object(const struct shape *shape, json_t *json, char *object, struct room *room)
{
    for (const struct shape_field *field = shape->fields; field->name != NULL; field++) {
        json_t *value = member_of(json, field);
        void *to = object + field->offset;

        switch (field->type) {
        case SHAPE_INTEGER:
            *(int64_t *)to = json_integer_value(value);
            break;
        case SHAPE_BOOL:
            *(bool *)to = json_is_true(value);
            break;
        case SHAPE_TEXT:
            *(const char **)to = value != NULL ? place_text(room, json_string_value(value)) : "";
            break;
        case SHAPE_ENUM:
            *(int *)to =
                value != NULL ? shape_enum_value(field->words, json_string_value(value)) : 0;
            break;
        case SHAPE_OBJECTS:
        case SHAPE_STRINGS:
        case SHAPE_MAP:
            fill_array(field, value, object, room);
            break;
        }
    }
}

int shape_decode(const struct shape *shape, json_t *json, void **ret_object,
                 struct lbstate_error *error)
{
    size_t head_size = (shape->size + 7) / 8 * 8;
    size_t size = head_size;
    const char *wrong = measure_object(shape, json, &size);
    char *object;

    if (wrong != NULL) {
        return client_fail(error, LBSTATE_PROTOCOL, "The daemon's \"%s\" has an unexpected type",
                           wrong);
    }
    object = calloc(1, size);
    if (object == NULL) {
        return client_no_memory(error);
    }
    fill_object(shape, json, object, &(struct room){object + head_size, object + size});
    *ret_object = object;
    return LBSTATE_OK;
}

static int invalid(struct lbstate_problem *problem, const char *reason)
{
    problem->field[0] = '\0';
    return client_fail(&problem->error, LBSTATE_INVALID, "%s", reason);
}

/* The writer would replace invalid bytes, and so store other text than the caller's. */
static int check_text(const char *text, struct lbstate_problem *problem)
{
    if (text != NULL && !utf8_valid(text, strlen(text))) {
        return invalid(problem, "the text isn't valid UTF-8");
    }
    return LBSTATE_OK;
}

static int encode_object(struct json_writer *w, const struct shape *shape, const char *object,
                         struct lbstate_problem *problem);

static int encode_item(struct json_writer *w, const struct shape_field *field, const void *items,
                       size_t i, struct lbstate_problem *problem)
{
    const char *text;

    if (field->type == SHAPE_OBJECTS) {
        return encode_object(w, field->items, (const char *)items + i * field->items->size,
                             problem);
    }
    if (field->type == SHAPE_MAP) {
        const struct lbstate_pair *pair = (const struct lbstate_pair *)items + i;

        if (pair->key == NULL || check_text(pair->key, problem) != LBSTATE_OK) {
            return invalid(problem, "the key is NULL, or isn't valid UTF-8");
        }
        json_write_key(w, pair->key);
        text = pair->value;
    } else {
        text = ((const char *const *)items)[i];
    }
    json_write_string(w, text);
    return check_text(text, problem);
}

static int encode_array(struct json_writer *w, const struct shape_field *field, const char *object,
                        struct lbstate_problem *problem)
{
    const void *items;
    size_t n;

    memcpy(&items, object + field->offset, sizeof items);
    memcpy(&n, object + field->count_offset, sizeof n);
    if (n == 0 && (items == NULL || !field->is_optional)) {
        return LBSTATE_OK;
    }
    if (items == NULL) {
        return invalid(problem, "the array is NULL, but its count isn't 0");
    }
    json_write_key(w, field->name);
    (field->type == SHAPE_MAP ? json_write_object_begin : json_write_array_begin)(w);
    for (size_t i = 0; i < n; i++) {
        if (encode_item(w, field, items, i, problem) != LBSTATE_OK) {
            return problem_in_field(problem, "[%zu]", i);
        }
    }
    (field->type == SHAPE_MAP ? json_write_object_end : json_write_array_end)(w);
    return LBSTATE_OK;
}

static int encode_field(struct json_writer *w, const struct shape_field *field, const char *object,
                        struct lbstate_problem *problem)
{
    const void *from = object + field->offset;
    const char *text = NULL;

    switch (field->type) {
    case SHAPE_INTEGER:
        if (*(const int64_t *)from != 0) {
            json_write_integer_member(w, field->name, *(const int64_t *)from);
        }
        break;
    case SHAPE_BOOL:
        if (*(const bool *)from) {
            json_write_bool_member(w, field->name, true);
        }
        break;
    case SHAPE_TEXT:
        text = *(const char *const *)from;
        break;
    case SHAPE_ENUM:
        text = shape_enum_word(field->words, *(const int *)from);
        if (text == NULL && *(const int *)from != 0) {
            return invalid(problem, "this version of liblbstate doesn't know the value");
        }
        break;
    case SHAPE_OBJECTS:
    case SHAPE_STRINGS:
    case SHAPE_MAP:
        return encode_array(w, field, object, problem);
    }
    if (text != NULL) {
        json_write_member(w, field->name, text);
    }
    return check_text(text, problem);
}

static int encode_object(struct json_writer *w, const struct shape *shape, const char *object,
                         struct lbstate_problem *problem)
{
    json_write_object_begin(w);
    for (const struct shape_field *field = shape->fields; field->name != NULL; field++) {
        if (!field->is_read_only && encode_field(w, field, object, problem) != LBSTATE_OK) {
            return problem_in_field(problem, "%s", field->name);
        }
    }
    json_write_object_end(w);
    return LBSTATE_OK;
}

int shape_encode(struct json_writer *w, const struct shape *shape, const void *object,
                 struct lbstate_problem *problem)
{
    struct lbstate_error cause;

    if (encode_object(w, shape, object, problem) == LBSTATE_OK) {
        return LBSTATE_OK;
    }
    cause = problem->error;
    return client_fail(&problem->error, cause.code, "%s: %s", problem->field, cause.message);
}
