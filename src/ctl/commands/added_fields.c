#include "ctl/commands/added_fields.h"

#include "ctl/io/xjson.h"

#include <stdlib.h>
#include <string.h>

bool added_fields_have(const char *name)
{
    for (size_t i = 0; i < N_FILE_KINDS; i++) {
        for (const struct field *field = file_kinds[i].fields; field->name != NULL; field++) {
            if (field->is_added && strcmp(field->name, name) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* False also if FIELDS have no key. */
static bool has_same_key(const json_t *a, const json_t *b, const struct field *fields)
{
    bool has_key = false;

    for (const struct field *field = fields; field->name != NULL; field++) {
        if (field->is_key &&
            !json_equal(json_object_get(a, field->name), json_object_get(b, field->name))) {
            return false;
        }
        has_key |= field->is_key;
    }
    return has_key;
}

/* Returns the item of OTHERS with the key of ITEM, or NULL. The search begins at ITEM's own index PLACE,
 * because most changes keep the order. */
static const json_t *find_item(const json_t *others, const json_t *item, size_t place,
                               const struct field *fields)
{
    const size_t n = json_array_size(others);

    for (size_t i = 0; i < n; i++) {
        const json_t *other = json_array_get(others, (place + i) % n);

        if (has_same_key(item, other, fields)) {
            return other;
        }
    }
    return NULL;
}

void added_fields_copy(json_t *record, const json_t *other, const struct field *fields)
{
    for (const struct field *field = fields; field->name != NULL; field++) {
        json_t *own = json_object_get(record, field->name);
        json_t *value = json_object_get(other, field->name);

        if (field->is_added && own == NULL && value != NULL) {
            xjson_set(record, field->name, json_incref(value));
        } else if (field->type == FIELD_RECORD_LIST && fields_have_added(field->fields)) {
            for (size_t i = 0; i < json_array_size(own); i++) {
                json_t *item = json_array_get(own, i);

                added_fields_copy(item, find_item(value, item, i, field->fields), field->fields);
            }
        }
    }
}

static int read_into(struct ctl *ctl, record_path make_path, const struct file_kind *kind,
                     json_t *record, struct lbstate_error *error)
{
    json_t *stored = NULL;
    char *path;
    int rv = make_path(ctl, &path, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    record_path_to_v2(path);
    rv = record_get_v2(ctl, NULL, path, &stored, NULL, error);
    added_fields_copy(record, stored, kind->fields);
    json_decref(stored);
    free(path);
    return rv;
}

int added_fields_get(struct ctl *ctl, record_path make_path, const struct file_kind *kind,
                     json_t **ret_record, struct lbstate_error *error)
{
    json_t *record = NULL;
    int rv = record_get_to_print(ctl, make_path, &record, error);

    if (rv == LBSTATE_OK && fields_have_added(kind->fields)) {
        rv = read_into(ctl, make_path, kind, record, error);
    }
    if (rv != LBSTATE_OK) {
        json_decref(record);
        return rv;
    }
    *ret_record = record;
    return LBSTATE_OK;
}

int added_fields_show(struct ctl *ctl, record_path make_path, const struct file_kind *kind,
                      struct lbstate_error *error)
{
    json_t *record = NULL;
    int rv = added_fields_get(ctl, make_path, kind, &record, error);

    if (rv == LBSTATE_OK) {
        rv = format_record(ctl, record, error);
        json_decref(record);
    }
    return rv;
}
