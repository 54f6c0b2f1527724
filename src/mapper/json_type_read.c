#include "base/json_read.h"
#include "base/string_map.h"
#include "mapper/json_plain.h"
#include "mapper/json_type.h"
#include "mapper/number.h"

#include <assert.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* Bytes. A longer path is truncated, so that the message has room for the reason. */
#define PATH_TEXT_SIZE 512

struct reader {
    enum json_mode mode;
    unsigned depth; /* Number of enclosing objects. */
    struct arena *arena;
    struct error *error;
};

/* A position in the document, for messages; a list on the stack. NULL is the document itself. */
struct path {
    const struct path *parent;
    const char *name; /* A member, or NULL for an item of an array. */
    size_t index;
};

static bool is_request(const struct reader *r)
{
    return r->mode == JSON_MODE_STRICT || r->mode == JSON_MODE_LENIENT;
}

static bool accepts_unknown(const struct reader *r)
{
    return r->mode == JSON_MODE_LENIENT || r->mode == JSON_MODE_MESSAGE;
}

/* -- Errors ---------------------------------------------------------------- */

/* Returns the length of the text. */
static size_t format_path(const struct path *path, char out[PATH_TEXT_SIZE])
{
    size_t used = path->parent == NULL ? 0 : format_path(path->parent, out);
    int size = path->name == NULL
                   ? snprintf(out + used, PATH_TEXT_SIZE - used, "[%zu]", path->index)
                   : snprintf(out + used, PATH_TEXT_SIZE - used, "%s%s",
                              path->parent == NULL ? "" : ".", path->name);

    used += (size_t)size;
    return used < PATH_TEXT_SIZE ? used : PATH_TEXT_SIZE - 1;
}

__attribute__((format(printf, 3, 4))) static int
refuse(const struct reader *r, const struct path *path, const char *format, ...)
{
    char where[PATH_TEXT_SIZE] = "body";
    va_list args;

    va_start(args, format);
    error_setv(r->error, ERROR_INVALID, format, args);
    va_end(args);
    if (path != NULL) {
        format_path(path, where);
    }
    if (path != NULL && is_request(r)) {
        error_in_field(r->error, "%s", where);
    }
    return error_prefix(r->error, "%s: ", where);
}

static int wrong_type(const struct reader *r, const struct path *path, const char *expected,
                      const json_t *json)
{
    static const char *const names[] = {
        [JSON_OBJECT] = "an object", [JSON_ARRAY] = "an array", [JSON_STRING] = "a string",
        [JSON_INTEGER] = "a number", [JSON_REAL] = "a number",  [JSON_TRUE] = "a boolean",
        [JSON_FALSE] = "a boolean",  [JSON_NULL] = "null",
    };

    return refuse(r, path, "expected %s, found %s", expected, names[json_typeof(json)]);
}

/* Checks the limit of a field. SIZE is a number of UNITS. */
static int check_max(const struct reader *r, const struct field *field, size_t size,
                     const char *units, const struct path *path)
{
    if (field->max == 0 || size <= field->max || !is_request(r)) {
        return ERROR_NONE;
    }
    return refuse(r, path, "more than %zu %s", field->max, units);
}

/* Checks the number of items of an array or a map. */
static int check_count(const struct reader *r, const struct field *field, size_t n,
                       const struct path *path)
{
    bool is_map = field->kind == FIELD_MAP;

    if (n > JSON_ITEMS_MAX && is_request(r)) {
        return refuse(r, path, "too many %s: %zu, at most %d", is_map ? "keys" : "items", n,
                      JSON_ITEMS_MAX);
    }
    return check_max(r, field, n, is_map ? "pairs" : "items", path);
}

/* -- Scalars --------------------------------------------------------------- */

static int check_string(const struct reader *r, const json_t *json, const struct path *path)
{
    if (!json_is_string(json)) {
        return wrong_type(r, path, "a string", json);
    }
    if (strlen(json_string_value(json)) != json_string_length(json)) {
        return refuse(r, path, "a string can't hold the character \\u0000");
    }
    return ERROR_NONE;
}

static int read_string(const struct reader *r, const json_t *json, const struct path *path,
                       const char **ret_text)
{
    int rv;

    if (r->mode == JSON_MODE_LENIENT && json_is_null(json)) {
        *ret_text = "";
        return ERROR_NONE;
    }
    rv = check_string(r, json, path);
    if (rv != ERROR_NONE) {
        return rv;
    }
    *ret_text = arena_memdup(r->arena, json_string_value(json), json_string_length(json));
    return *ret_text == NULL ? error_no_memory(r->error) : ERROR_NONE;
}

static int read_integer(const struct reader *r, const struct field *field, const json_t *json,
                        const struct path *path, int64_t *ret_value)
{
    int64_t value = json_integer_value(json);

    if (json_is_real(json)) {
        return refuse(r, path, "expected an integer, found a number with a fraction");
    }
    if (!json_is_integer(json)) {
        return wrong_type(r, path, "an integer", json);
    }
    if (field->has_range && is_request(r) && (value < field->minimum || value > field->maximum)) {
        return refuse(r, path, "expected %" PRId64 " to %" PRId64 ", found %" PRId64,
                      field->minimum, field->maximum, value);
    }
    *ret_value = value;
    return ERROR_NONE;
}

static int read_enum_number(const struct reader *r, const struct field *field, const json_t *json,
                            const struct path *path, int *ret_value)
{
    int64_t value = 0;
    int rv = read_integer(r, field, json, path, &value);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (!field_enum_has(field->enumeration, value)) {
        return refuse(r, path, "%" PRId64 " is not a value of %s", value, field->enumeration->name);
    }
    *ret_value = (int)value;
    return ERROR_NONE;
}

static int read_enum_name(const struct reader *r, const struct field *field, const json_t *json,
                          const struct path *path, int *ret_value)
{
    size_t n = field->enumeration->n_values;
    char names[ERROR_MESSAGE_SIZE];
    size_t used = 0;
    int rv = check_string(r, json, path);

    if (rv != ERROR_NONE ||
        field_enum_parse(field, json_string_value(json), json_string_length(json), ret_value)) {
        return rv;
    }
    if (accepts_unknown(r)) {
        *ret_value = JSON_ENUM_UNKNOWN;
        return ERROR_NONE;
    }
    names[0] = '\0';
    for (size_t i = 0; i < n && used < sizeof names; i++) {
        const char *separator = i + 1 == n ? " or " : ", ";

        used += (size_t)snprintf(names + used, sizeof names - used, "%s\"%s\"",
                                 i == 0 ? "" : separator, field->names[i]);
    }
    return refuse(r, path, "expected %s", names);
}

/* -- Maps and arrays ------------------------------------------------------- */

static int read_map_value(const struct reader *r, const json_t *json, const struct path *path,
                          const char **ret_text)
{
    char number[NUMBER_TEXT_SIZE];

    if (json_is_null(json) && r->mode != JSON_MODE_STORED) {
        *ret_text = "";
        return ERROR_NONE;
    }
    if (json_is_string(json) || r->mode != JSON_MODE_LENIENT) {
        return read_string(r, json, path, ret_text);
    }
    if (json_is_boolean(json)) {
        *ret_text = json_is_true(json) ? "true" : "false";
        return ERROR_NONE;
    }
    if (!json_is_number(json)) {
        return wrong_type(r, path, "a string, a number or a boolean", json);
    }
    number_format(json_number_value(json), number);
    *ret_text = arena_strdup(r->arena, number);
    return *ret_text == NULL ? error_no_memory(r->error) : ERROR_NONE;
}

static int read_map(const struct reader *r, const struct field *field, json_t *json,
                    const struct path *path, struct string_map *ret_map)
{
    struct string_map map = {0};
    const char *key;
    json_t *item;
    int rv = json_is_object(json) ? check_count(r, field, json_object_size(json), path)
                                  : wrong_type(r, path, "an object", json);

    if (rv != ERROR_NONE) {
        return rv;
    }
    json_object_foreach(json, key, item)
    {
        const struct path at = {.parent = path, .name = key};
        const char *value = "";
        const char *copy;

        rv = read_map_value(r, item, &at, &value);
        if (rv != ERROR_NONE) {
            return rv;
        }
        copy = arena_strdup(r->arena, key);
        if (copy == NULL || !string_map_set(&map, r->arena, copy, value)) {
            return error_no_memory(r->error);
        }
    }
    *ret_map = map;
    return ERROR_NONE;
}

static int read_object(struct reader *r, const struct json_type *type, json_t *json,
                       const struct path *path, void *object, uint64_t *given);

static int read_array(struct reader *r, const struct field *field, json_t *json,
                      const struct path *path, void *object)
{
    size_t size = field->kind == FIELD_OBJECTS ? field->items->size : sizeof(const char *);
    size_t n = json_array_size(json);
    char *items;
    int rv = json_is_array(json) ? check_count(r, field, n, path)
                                 : wrong_type(r, path, "an array", json);

    if (rv != ERROR_NONE) {
        return rv;
    }
    items = arena_calloc(r->arena, n, size);
    if (items == NULL) {
        return error_no_memory(r->error);
    }
    for (size_t i = 0; i < n; i++) {
        const struct path at = {.parent = path, .index = i};
        void *item = items + i * size;

        rv = field->kind == FIELD_OBJECTS
                 ? read_object(r, field->items, json_array_get(json, i), &at, item, NULL)
                 : read_string(r, json_array_get(json, i), &at, item);
        if (rv != ERROR_NONE) {
            return rv;
        }
    }
    *(void **)field_in(field, object) = items;
    field_set_count(field, object, n);
    return ERROR_NONE;
}

/* -- Objects --------------------------------------------------------------- */

static int read_nested(struct reader *r, const struct field *field, json_t *json,
                       const struct path *path, const void **ret_object)
{
    void *object;

    if (json_is_null(json)) {
        *ret_object = NULL;
        return ERROR_NONE;
    }
    object = arena_calloc(r->arena, 1, field->items->size);
    *ret_object = object;
    return object == NULL ? error_no_memory(r->error)
                          : read_object(r, field->items, json, path, object, NULL);
}

static int read_field(struct reader *r, const struct field *field, json_t *json,
                      const struct path *path, void *object)
{
    void *value = (char *)object + field_value_offset(field);
    int rv;

    if (field->optional) {
        /* Each opt_ type begins with the flag. */
        *(bool *)field_in(field, object) = !json_is_null(json);
        if (json_is_null(json)) {
            return ERROR_NONE;
        }
    }
    switch (field->kind) {
    case FIELD_INTEGER:
        return read_integer(r, field, json, path, value);
    case FIELD_BOOL:
        *(bool *)value = json_is_true(json);
        return json_is_boolean(json) ? ERROR_NONE : wrong_type(r, path, "a boolean", json);
    case FIELD_DOUBLE:
        *(double *)value = json_number_value(json);
        return json_is_number(json) ? ERROR_NONE : wrong_type(r, path, "a number", json);
    case FIELD_TEXT:
        rv = check_max(r, field, json_string_length(json), "bytes", path);
        return rv != ERROR_NONE ? rv : read_string(r, json, path, value);
    case FIELD_ENUM:
        return field->names == NULL ? read_enum_number(r, field, json, path, value)
                                    : read_enum_name(r, field, json, path, value);
    case FIELD_OBJECT:
        return read_nested(r, field, json, path, value);
    case FIELD_OBJECTS:
    case FIELD_STRINGS:
        return read_array(r, field, json, path, object);
    case FIELD_MAP:
        return read_map(r, field, json, path, value);
    case FIELD_BYTES: /* generate-database refuses both. */
    case FIELD_CUSTOM:
        break;
    }
    return wrong_type(r, path, "nothing", json);
}

/* Returns the value of FIELD in the object JSON; NULL: it is missing. */
static json_t *find_member(const struct reader *r, const struct field *field, json_t *json)
{
    json_t *found = NULL;
    const char *key;
    json_t *value;

    if (r->mode != JSON_MODE_LENIENT) {
        return json_object_get(json, field->name);
    }
    if (field->is_read_only) {
        return NULL;
    }
    json_object_foreach(json, key, value)
    {
        if (strcasecmp(key, field->name) == 0 && !json_is_null(value)) {
            found = value;
        }
    }
    return field->names != NULL && json_is_string(found) && json_string_length(found) == 0 ? NULL
                                                                                           : found;
}

static int check_unknown(const struct reader *r, const struct json_type *type, json_t *json,
                         const struct path *path)
{
    const char *key;
    json_t *value;

    json_object_foreach(json, key, value)
    {
        const struct path at = {.parent = path, .name = key};

        if (json_type_find(type, key) == NULL) {
            return refuse(r, &at, "unknown field");
        }
    }
    return ERROR_NONE;
}

/* Adds the bits of the members that JSON has to *GIVEN, which may be NULL. */
static int read_object(struct reader *r, const struct json_type *type, json_t *json,
                       const struct path *path, void *object, uint64_t *given)
{
    int rv;

    if (!json_is_object(json) && !(r->mode == JSON_MODE_LENIENT && json_is_null(json))) {
        return wrong_type(r, path, "an object", json);
    }
    if (r->depth == JSON_TYPE_DEPTH_MAX) {
        return refuse(r, path, "nested deeper than %d objects", JSON_TYPE_DEPTH_MAX);
    }
    rv = accepts_unknown(r) ? ERROR_NONE : check_unknown(r, type, json, path);
    r->depth++;
    for (size_t i = 0; rv == ERROR_NONE && i < type->n_fields; i++) {
        const struct field *field = &type->fields[i];
        const struct path at = {.parent = path, .name = field->name};
        json_t *member = find_member(r, field, json);

        if (field->has_flag) {
            *(bool *)((char *)object + field->flag_offset) = member != NULL;
        }
        if (member == NULL || (r->mode == JSON_MODE_MESSAGE && json_is_null(member))) {
            field_set_default(field, object);
            continue;
        }
        rv = read_field(r, field, member, &at, object);
        if (given != NULL) {
            *given |= UINT64_C(1) << i;
        }
    }
    r->depth--;
    return rv;
}

int json_type_read(const struct json_type *type, json_t *json, enum json_mode mode,
                   struct arena *arena, void *ret_object, uint64_t *ret_given, struct error *error)
{
    struct reader r = {.mode = mode, .arena = arena, .error = error};
    void *object = arena_calloc(arena, 1, type->size);
    uint64_t given = 0;
    int rv;

    assert(type->n_fields <= 64);
    if (object == NULL) {
        return error_no_memory(error);
    }
    rv = read_object(&r, type, json, NULL, object, &given);
    if (rv != ERROR_NONE) {
        return rv;
    }
    memcpy(ret_object, object, type->size);
    if (ret_given != NULL) {
        *ret_given = given;
    }
    return ERROR_NONE;
}

int json_field_parse(const struct field *field, const char *text, size_t size, struct arena *arena,
                     void *object, struct error *error)
{
    struct reader r = {.mode = JSON_MODE_STORED, .arena = arena, .error = error};
    const struct path root = {.name = field->name};
    json_error_t reason;
    json_t *json;
    int rv;

    if (json_plain_read(field, text, size, arena, object)) {
        return ERROR_NONE;
    }
    json = json_read(text, size, JSON_REJECT_DUPLICATES, &reason);
    if (json == NULL && json_error_code(&reason) == json_error_out_of_memory) {
        return error_no_memory(error);
    }
    if (json == NULL) {
        return refuse(&r, &root, "not JSON: %s at column %d", reason.text, reason.column);
    }
    rv = read_field(&r, field, json, &root, object);
    json_decref(json);
    return rv;
}
