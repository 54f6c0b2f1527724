#include "base/json_writer.h"
#include "base/string_map.h"
#include "mapper/json_type.h"

static void write_enum(struct json_writer *w, const struct field *field, int value)
{
    if (field->names == NULL) {
        json_write_integer(w, value);
    } else {
        json_write_string(w, field_enum_name(field, value));
    }
}

void json_field_write(struct json_writer *w, const struct field *field, const void *object)
{
    const void *value = (const char *)object + field_value_offset(field);

    if (!field_is_set(field, object)) {
        json_write_null(w);
        return;
    }
    switch (field->kind) {
    case FIELD_INTEGER:
        json_write_integer(w, *(const int64_t *)value);
        break;
    case FIELD_BOOL:
        json_write_bool(w, *(const bool *)value);
        break;
    case FIELD_DOUBLE:
        json_write_double(w, *(const double *)value);
        break;
    case FIELD_TEXT:
        json_write_string(w, *(const char *const *)value);
        break;
    case FIELD_ENUM:
        write_enum(w, field, *(const int *)value);
        break;
    case FIELD_OBJECT:
        if (*(const void *const *)value == NULL) {
            json_write_null(w);
        } else {
            json_type_write(w, field->items, *(const void *const *)value);
        }
        break;
    case FIELD_OBJECTS: {
        const char *items = *(const char *const *)value;

        json_write_array_begin(w);
        for (size_t i = 0; i < field_count(field, object); i++) {
            json_type_write(w, field->items, items + i * field->items->size);
        }
        json_write_array_end(w);
        break;
    }
    case FIELD_STRINGS: {
        const char *const *items = *(const char *const *const *)value;

        json_write_strings(w, items, field_count(field, object));
        break;
    }
    case FIELD_MAP:
        json_write_map(w, value);
        break;
    case FIELD_BYTES: /* generate-database refuses both. */
    case FIELD_CUSTOM:
        json_write_null(w);
        break;
    }
}

static bool is_written(const struct field *field, const void *object)
{
    if (field->has_flag) {
        return *(const bool *)((const char *)object + field->flag_offset);
    }
    if (field->is_added && field->is_read_only) {
        return false;
    }
    return !(field->is_added || field->omits_empty) || !field_is_default(field, object);
}

static void write_members(struct json_writer *w, const struct json_type *type, const void *object,
                          bool is_only_added)
{
    for (size_t i = 0; i < type->n_fields; i++) {
        const struct field *field = &type->fields[i];

        if (is_written(field, object) && (!is_only_added || field->schema != 0)) {
            json_write_key(w, field->name);
            json_field_write(w, field, object);
        }
    }
}

void json_type_write_members(struct json_writer *w, const struct json_type *type,
                             const void *object)
{
    write_members(w, type, object, false);
}

void json_type_write_added(struct json_writer *w, const struct json_type *type, const void *object)
{
    write_members(w, type, object, true);
}

void json_type_write(struct json_writer *w, const struct json_type *type, const void *object)
{
    json_write_object_begin(w);
    json_type_write_members(w, type, object);
    json_write_object_end(w);
}

const char *json_field_print(const struct field *field, const void *object, struct arena *arena)
{
    struct buffer buffer = {0};
    struct json_writer w;
    const char *text = NULL;

    json_writer_init(&w, &buffer, false);
    json_field_write(&w, field, object);
    if (!buffer_failed(&buffer)) {
        text = arena_memdup(arena, buffer.data, buffer.size);
    }
    buffer_close(&buffer);
    return text;
}
