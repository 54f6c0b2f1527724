#include "mapper/json_type.h"

#include "base/string_map.h"

#include <assert.h>
#include <string.h>

const struct field *json_type_find(const struct json_type *type, const char *name)
{
    for (size_t i = 0; i < type->n_fields; i++) {
        if (strcmp(type->fields[i].name, name) == 0) {
            return &type->fields[i];
        }
    }
    return NULL;
}

bool json_type_has(const struct json_type *type, uint64_t given, const char *name)
{
    const struct field *field = json_type_find(type, name);

    assert(field != NULL);
    return (given >> (field - type->fields) & 1) != 0;
}

bool json_type_equal(const struct json_type *type, const void *a, const void *b)
{
    for (size_t i = 0; i < type->n_fields; i++) {
        if (!type->fields[i].is_read_only && !field_equal(&type->fields[i], a, b)) {
            return false;
        }
    }
    return true;
}

const struct field *json_type_find_newer(const struct json_type *type, const void *object,
                                         int64_t schema)
{
    const struct field *found = NULL;

    for (size_t i = 0; found == NULL && i < type->n_fields; i++) {
        const struct field *field = &type->fields[i];
        const size_t n_items = field->kind == FIELD_OBJECTS ? field_count(field, object) : 0;

        if (field->schema > schema && !field_is_default(field, object)) {
            return field;
        }
        for (size_t j = 0; found == NULL && j < n_items; j++) {
            const char *items = *(const char *const *)field_of(field, object);

            found = json_type_find_newer(field->items, items + j * field->items->size, schema);
        }
    }
    return found;
}

void json_type_init_added(const struct json_type *type, const void *from, void *object)
{
    for (size_t i = 0; i < type->n_fields; i++) {
        if (type->fields[i].schema != 0 && from != NULL) {
            field_copy(&type->fields[i], object, from);
        } else if (type->fields[i].schema != 0) {
            field_set_default(&type->fields[i], object);
        }
    }
}

/* False also if TYPE has no key. */
static bool same_key(const struct json_type *type, const void *a, const void *b)
{
    bool has_key = false;

    for (size_t i = 0; i < type->n_fields; i++) {
        if (type->fields[i].is_key && !field_equal(&type->fields[i], a, b)) {
            return false;
        }
        has_key |= type->fields[i].is_key;
    }
    return has_key;
}

/* Returns the item of the array FIELD in OBJECT that has the key of ITEM, or NULL. The search begins
 * at *NEXT, the index after the last match, because most changes keep the order. */
static const void *find_item(const struct field *field, const void *object, const void *item,
                             size_t *next)
{
    const char *items = *(const char *const *)field_of(field, object);
    size_t n = field_count(field, object);

    for (size_t i = 0; i < n; i++) {
        size_t index = (*next + i) % n;

        if (same_key(field->items, items + index * field->items->size, item)) {
            *next = index + 1;
            return items + index * field->items->size;
        }
    }
    return NULL;
}

/* True: an item of the array FIELD in OBJECT has a MEMBER that differs from its default. */
static bool is_used(const struct field *field, const void *object, const struct field *member)
{
    const char *items = *(const char *const *)field_of(field, object);

    for (size_t i = 0; i < field_count(field, object); i++) {
        if (!field_is_default(member, items + i * field->items->size)) {
            return true;
        }
    }
    return false;
}

static bool is_unknown(const struct json_change *change, const struct field *member)
{
    return change->client_schema != 0 && member->schema > change->client_schema;
}

/* Sets the members that the version SENT or the client lacks in the N new ITEMS of the array STORED in
 * OBJECT. */
static void keep_members(const struct field *stored, const struct json_type *sent,
                         const struct json_change *change, const void *object, char *items,
                         size_t n)
{
    for (size_t i = 0; i < stored->items->n_fields; i++) {
        const struct field *member = &stored->items->fields[i];
        const bool is_in_version = json_type_find(sent, member->name) != NULL;
        size_t next = 0;
        bool must_search;

        if (is_in_version && !is_unknown(change, member)) {
            continue;
        }
        must_search = is_used(stored, object, member);
        for (size_t j = 0; j < n; j++) {
            char *item = items + j * sent->size;
            const void *old = must_search ? find_item(stored, object, item, &next) : NULL;

            if (is_in_version && !field_is_default(member, item)) {
                continue;
            }
            if (old == NULL) {
                field_set_default(member, item);
            } else {
                field_copy(member, item, old);
            }
        }
    }
}

static bool merge_array(const struct field *stored, const struct field *sent,
                        const struct json_change *change, struct arena *arena, void *object)
{
    const void *body = change->object;
    size_t size = sent->kind == FIELD_OBJECTS ? sent->items->size : sizeof(const char *);
    size_t n = field_count(sent, body);
    char *items = arena_calloc(arena, n, size);

    if (items == NULL) {
        return false;
    }
    if (n > 0) {
        memcpy(items, *(const void *const *)field_of(sent, body), n * size);
    }
    if (sent->kind == FIELD_OBJECTS) {
        keep_members(stored, sent->items, change, object, items, n);
    }
    *(void **)field_in(stored, object) = items;
    field_set_count(stored, object, n);
    return true;
}

static bool merge_map(const struct string_map *sent, bool is_patch, struct arena *arena,
                      struct string_map *map)
{
    struct string_map merged = {0};

    if (is_patch && !string_map_copy(&merged, arena, map)) {
        return false;
    }
    for (size_t i = 0; i < sent->n_pairs; i++) {
        if (!string_map_set(&merged, arena, sent->pairs[i].key, sent->pairs[i].value)) {
            return false;
        }
    }
    *map = merged;
    return true;
}

int json_type_merge(const struct json_type *stored, const struct json_change *change,
                    struct arena *arena, void *object, struct error *error)
{
    bool ok = true;

    assert(stored->size == change->type->size);
    for (size_t i = 0; ok && i < change->type->n_fields; i++) {
        const struct field *sent = &change->type->fields[i];
        const bool is_given = (change->given >> i & 1) != 0;

        if (sent->is_key || sent->is_read_only || (!is_given && is_unknown(change, sent)) ||
            (change->is_only_added && sent->schema == 0)) {
            continue;
        }
        if (sent->kind == FIELD_MAP) {
            ok = merge_map(field_of(sent, change->object), change->is_patch, arena,
                           field_in(sent, object));
        } else if (change->is_patch && !is_given) {
            continue;
        } else if (sent->kind == FIELD_OBJECTS || sent->kind == FIELD_STRINGS) {
            ok = merge_array(json_type_find(stored, sent->name), sent, change, arena, object);
        } else {
            field_copy(sent, object, change->object);
        }
    }
    return ok ? ERROR_NONE : error_no_memory(error);
}
