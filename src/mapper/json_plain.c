#include "mapper/json_plain.h"

#include "base/string_map.h"
#include "base/utf8.h"
#include "mapper/json_type.h"

#include <assert.h>
#include <string.h>

/* Bytes. An item takes at least three with its comma, so a request of this size can't have too many. */
#define REQUEST_SIZE_MAX (3 * JSON_ITEMS_MAX)

/* Parses a copy of the text. Strings stay in the copy; each closing quote is replaced by a NUL. */
struct reader {
    char *at;
    const char *end; /* A NUL is there. */
    unsigned depth;
    bool is_request; /* Of /1.0. Else the text is a column. */
    struct arena *arena;
};

static bool read_value(struct reader *r, const struct field *field, void *object);

static bool take(struct reader *r, char c)
{
    if (*r->at != c) {
        return false;
    }
    r->at++;
    return true;
}

static bool take_word(struct reader *r, const char *word, size_t size)
{
    if (strncmp(r->at, word, size) != 0) {
        return false;
    }
    r->at += size;
    return true;
}

/* Returns NULL if there is no string, or if the string has an escape. */
static const char *read_string(struct reader *r)
{
    char *start = r->at + 1;
    char *at = start;

    if (*r->at != '"') {
        return NULL;
    }
    while (*at != '"') {
        unsigned char byte = (unsigned char)*at;
        uint32_t character;
        size_t size = byte < 0x80 ? 1 : utf8_decode(at, (size_t)(r->end - at), &character);

        if (byte < 0x20 || byte == '\\' || size == 0) {
            return NULL;
        }
        at += size;
    }
    *at = '\0';
    r->at = at + 1;
    return start;
}

/* Passes `"NAME":`. Passes nothing if that isn't there. */
static bool take_key(struct reader *r, const char *name)
{
    char *start = r->at;

    if (take(r, '"') && take_word(r, name, strlen(name)) && take(r, '"') && take(r, ':')) {
        return true;
    }
    r->at = start;
    return false;
}

/* Passes the name of a member of TYPE, and sets *PLACE to its index. The search begins at *PLACE,
 * because members mostly have the table's order. */
static bool take_member(struct reader *r, const struct json_type *type, size_t *place)
{
    for (size_t n = 0; n < type->n_fields; n++, ++*place) {
        *place = *place == type->n_fields ? 0 : *place;
        if (take_key(r, type->fields[*place].name)) {
            return true;
        }
    }
    return false;
}

/* Sets bit I of *RET_GIVEN for each member I that the text has. */
static bool read_object(struct reader *r, const struct json_type *type, void *object,
                        uint64_t *ret_given)
{
    uint64_t given = 0;

    assert(type->n_fields <= 64);
    if (!take(r, '{') || ++r->depth > JSON_TYPE_DEPTH_MAX) {
        return false;
    }
    for (size_t i = 0; !take(r, '}'); i++) {
        if ((given != 0 && !take(r, ',')) || !take_member(r, type, &i) || (given >> i & 1) != 0 ||
            !read_value(r, &type->fields[i], object)) {
            return false;
        }
        given |= UINT64_C(1) << i;
    }
    for (size_t i = 0; i < type->n_fields; i++) {
        if ((given >> i & 1) == 0) {
            field_set_default(&type->fields[i], object);
        }
    }
    r->depth--;
    *ret_given = given;
    return true;
}

/* Reads up to 18 digits, which can't overflow. The caller refuses what follows, if it is more. */
static bool read_digits(struct reader *r, int64_t *ret_value)
{
    size_t n = strspn(r->at, "0123456789");

    if (n == 0 || n > 18 || (n > 1 && *r->at == '0')) {
        return false;
    }
    for (*ret_value = 0; n > 0; n--) {
        *ret_value = *ret_value * 10 + (*r->at++ - '0');
    }
    return true;
}

static bool read_name(struct reader *r, const struct field *field, int *ret_value)
{
    const char *name = field->names == NULL ? NULL : read_string(r);

    return name != NULL && field_enum_parse(field, name, strlen(name), ret_value);
}

static bool read_item(struct reader *r, const struct field *field, void *item)
{
    if (field->kind == FIELD_OBJECTS) {
        return read_object(r, field->items, item, &(uint64_t){0});
    }
    *(const char **)item = read_string(r);
    return *(const char **)item != NULL;
}

static bool read_array(struct reader *r, const struct field *field, void *object)
{
    size_t size = field->kind == FIELD_OBJECTS ? field->items->size : sizeof(const char *);
    size_t capacity = 2;
    char *items = arena_calloc(r->arena, capacity, size);
    size_t n = 0;

    if (items == NULL || !take(r, '[')) {
        return false;
    }
    while (!take(r, ']')) {
        if (n == capacity) {
            char *more = arena_calloc(r->arena, 2 * capacity, size);

            if (more == NULL) {
                return false;
            }
            items = memcpy(more, items, n * size);
            capacity *= 2;
        }
        if ((n > 0 && !take(r, ',')) || !read_item(r, field, items + n * size)) {
            return false;
        }
        n++;
    }
    *(void **)field_in(field, object) = items;
    field_set_count(field, object, n);
    return true;
}

static bool read_map(struct reader *r, struct string_map *ret_map)
{
    struct string_map map = {0};
    size_t n = 0;

    if (!take(r, '{')) {
        return false;
    }
    while (!take(r, '}')) {
        const char *key = n > 0 && !take(r, ',') ? NULL : read_string(r);
        const char *value = key == NULL || !take(r, ':') ? NULL : read_string(r);

        if (value == NULL || !string_map_set(&map, r->arena, key, value) || map.n_pairs != ++n) {
            return false; /* The last condition: the key is a duplicate. */
        }
    }
    *ret_map = map;
    return true;
}

/* True: in a request, FIELD has a rule that only json_type_read() knows. */
static bool has_rule(const struct field *field)
{
    return field->max != 0 || field->is_read_only || field->kind == FIELD_INTEGER ||
           field->kind == FIELD_ENUM;
}

static bool read_value(struct reader *r, const struct field *field, void *object)
{
    void *value = field_in(field, object);

    if (field->optional || (r->is_request && has_rule(field))) {
        return false;
    }
    switch (field->kind) {
    case FIELD_TEXT:
        *(const char **)value = read_string(r);
        return *(const char **)value != NULL;
    case FIELD_INTEGER:
        return read_digits(r, value);
    case FIELD_ENUM:
        return read_name(r, field, value);
    case FIELD_BOOL:
        *(bool *)value = *r->at == 't';
        return take_word(r, "true", 4) || take_word(r, "false", 5);
    case FIELD_OBJECTS:
    case FIELD_STRINGS:
        return read_array(r, field, object);
    case FIELD_MAP:
        return read_map(r, value);
    default:
        return false;
    }
}

bool json_plain_read(const struct field *field, const char *text, size_t size, struct arena *arena,
                     void *object)
{
    struct reader r = {.at = arena_memdup(arena, text, size), .arena = arena};

    if (r.at == NULL) {
        return false;
    }
    r.end = r.at + size;
    return read_value(&r, field, object) && r.at == r.end;
}

bool json_plain_read_request(const struct json_type *type, const char *text, size_t size,
                             struct arena *arena, void *ret_object, uint64_t *ret_given)
{
    struct reader r = {.is_request = true, .arena = arena};
    void *object;

    if (size == 0 || size > REQUEST_SIZE_MAX) {
        return false;
    }
    r.at = arena_memdup(arena, text, size);
    object = arena_calloc(arena, 1, type->size);
    if (r.at == NULL || object == NULL) {
        return false;
    }
    r.end = r.at + size;
    if (!read_object(&r, type, object, ret_given)) {
        return false;
    }
    memcpy(ret_object, object, type->size);
    return true;
}
