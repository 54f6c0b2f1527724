#include "mapper/field.h"

#include "base/string_map.h"
#include "mapper/entity.h"
#include "mapper/json_type.h"

#include <string.h>

/* Bytes of a field, without the count of an array. */
static size_t size_of(const struct field *field)
{
    switch (field->kind) {
    case FIELD_INTEGER:
        return field->optional ? sizeof(struct opt_i64) : sizeof(int64_t);
    case FIELD_BOOL:
        return field->optional ? sizeof(struct opt_bool) : sizeof(bool);
    case FIELD_DOUBLE:
        return field->optional ? sizeof(struct opt_double) : sizeof(double);
    case FIELD_TEXT:
        return field->optional ? sizeof(struct opt_str) : sizeof(const char *);
    case FIELD_ENUM:
        return sizeof(int);
    case FIELD_OBJECT:
    case FIELD_OBJECTS:
    case FIELD_STRINGS:
        return sizeof(void *);
    case FIELD_MAP:
        return sizeof(struct string_map);
    case FIELD_BYTES: /* JSON has neither. */
    case FIELD_CUSTOM:
        break;
    }
    return 0;
}

static bool is_array(const struct field *field)
{
    return field->kind == FIELD_OBJECTS || field->kind == FIELD_STRINGS;
}

const char *field_enum_name(const struct field *field, int value)
{
    for (size_t i = 0; i < field->enumeration->n_values; i++) {
        if (field->enumeration->values[i] == value) {
            return field->names[i];
        }
    }
    return NULL;
}

bool field_enum_parse(const struct field *field, const char *name, size_t size, int *ret_value)
{
    for (size_t i = 0; i < field->enumeration->n_values; i++) {
        if (strlen(field->names[i]) == size && memcmp(field->names[i], name, size) == 0) {
            *ret_value = field->enumeration->values[i];
            return true;
        }
    }
    return false;
}

size_t field_value_offset(const struct field *field)
{
    if (!field->optional) {
        return field->offset;
    }
    switch (field->kind) {
    case FIELD_INTEGER:
        return field->offset + offsetof(struct opt_i64, value);
    case FIELD_BOOL:
        return field->offset + offsetof(struct opt_bool, value);
    case FIELD_DOUBLE:
        return field->offset + offsetof(struct opt_double, value);
    default:
        return field->offset + offsetof(struct opt_str, value);
    }
}

bool field_is_set(const struct field *field, const void *object)
{
    /* Each opt_ type begins with the flag. */
    return !field->optional || *(const bool *)field_of(field, object);
}

void field_set_default(const struct field *field, void *object)
{
    void *place = field_in(field, object);

    if (field->kind == FIELD_INTEGER && !field->optional) {
        *(int64_t *)place = field->default_value;
    } else if (field->kind == FIELD_ENUM) {
        *(int *)place = (int)field->default_value;
    } else if (field->kind == FIELD_TEXT && !field->optional) {
        *(const char **)place = "";
    } else {
        memset(place, 0, size_of(field));
    }
    if (is_array(field)) {
        field_set_count(field, object, 0);
    }
}

static bool same_text(const char *a, const char *b)
{
    return strcmp(a == NULL ? "" : a, b == NULL ? "" : b) == 0;
}

bool field_is_default(const struct field *field, const void *object)
{
    const void *value = field_of(field, object);

    if (field->optional) {
        return !field_is_set(field, object);
    }
    switch (field->kind) {
    case FIELD_INTEGER:
        return *(const int64_t *)value == field->default_value;
    case FIELD_ENUM:
        return *(const int *)value == field->default_value;
    case FIELD_BOOL:
        return !*(const bool *)value;
    case FIELD_DOUBLE:
        return *(const double *)value == 0;
    case FIELD_TEXT:
        return same_text(*(const char *const *)value, "");
    case FIELD_OBJECT:
        return *(const void *const *)value == NULL;
    case FIELD_MAP:
        return ((const struct string_map *)value)->n_pairs == 0;
    default:
        return is_array(field) && field_count(field, object) == 0;
    }
}

void field_copy(const struct field *field, void *to, const void *from)
{
    memcpy(field_in(field, to), field_of(field, from), size_of(field));
    if (is_array(field)) {
        field_set_count(field, to, field_count(field, from));
    }
}

static bool same_items(const struct field *field, const void *a, const void *b, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (field->kind == FIELD_STRINGS
                ? !same_text(((const char *const *)a)[i], ((const char *const *)b)[i])
                : !json_type_equal(field->items, (const char *)a + i * field->items->size,
                                   (const char *)b + i * field->items->size)) {
            return false;
        }
    }
    return true;
}

bool field_equal(const struct field *field, const void *a, const void *b)
{
    const void *x = (const char *)a + field_value_offset(field);
    const void *y = (const char *)b + field_value_offset(field);

    if (!field_is_set(field, a) || !field_is_set(field, b)) {
        return field_is_set(field, a) == field_is_set(field, b);
    }
    switch (field->kind) {
    case FIELD_INTEGER:
        return *(const int64_t *)x == *(const int64_t *)y;
    case FIELD_ENUM:
        return *(const int *)x == *(const int *)y;
    case FIELD_BOOL:
        return *(const bool *)x == *(const bool *)y;
    case FIELD_DOUBLE:
        return *(const double *)x == *(const double *)y;
    case FIELD_TEXT:
        return same_text(*(const char *const *)x, *(const char *const *)y);
    case FIELD_MAP:
        return string_map_equal(x, y);
    default:
        return is_array(field) && field_count(field, a) == field_count(field, b) &&
               same_items(field, *(const void *const *)x, *(const void *const *)y,
                          field_count(field, a));
    }
}
