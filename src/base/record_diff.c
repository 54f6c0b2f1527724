#include "base/record_diff.h"

#include "base/buffer.h"

#include <string.h>

struct diff {
    json_t *changes;
    struct buffer path; /* Of the field that is being compared. */
    bool is_plan;       /* There is a wanted record. */
    bool has_failed;    /* There was no memory. */
};

static const char *text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));

    return text != NULL ? text : "";
}

static json_int_t integer_of(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

static bool is_empty(const json_t *value)
{
    return value == NULL || (json_is_string(value) && json_string_length(value) == 0) ||
           (json_is_array(value) && json_array_size(value) == 0);
}

static void add(struct diff *diff, const json_t *before, const json_t *after, bool is_by_daemon)
{
    before = is_empty(before) ? NULL : before;
    after = is_empty(after) ? NULL : after;
    if (before == after || json_equal(before, after)) {
        return;
    }
    is_by_daemon = is_by_daemon && after != NULL;
    diff->has_failed |=
        buffer_string(&diff->path) == NULL ||
        json_array_append_new(diff->changes,
                              json_pack("{s:s, s:O*, s:O*, s:O*}", "field", diff->path.data,
                                        "before", before, "after", is_by_daemon ? NULL : after,
                                        "set_by_daemon", is_by_daemon ? json_true() : NULL)) != 0;
}

/* WANTED is the map in the file. */
static void compare_maps(struct diff *diff, json_t *before, json_t *after, const json_t *wanted)
{
    const size_t size = diff->path.size;
    const char *key;
    json_t *value;

    json_object_foreach(before, key, value)
    {
        if (json_object_get(after, key) == NULL) {
            buffer_printf(&diff->path, ".%s", key);
            add(diff, value, NULL, false);
            diff->path.size = size;
        }
    }
    json_object_foreach(after, key, value)
    {
        const char *text = text_of(wanted, key);

        buffer_printf(&diff->path, ".%s", key);
        add(diff, json_object_get(before, key), value,
            diff->is_plan && (text[0] == '\0' || (strcmp(text, "auto") == 0 &&
                                                  strcmp(text_of(after, key), "auto") != 0)));
        diff->path.size = size;
    }
}

/* "tcp:192.0.2.4:8080", "udp:[2001:db8::4]:80-89", or "tcp:192.0.2.4:8443 for 443" */
static void append_target(struct buffer *key, const json_t *target)
{
    const char *address = text_of(target, "address");
    const bool is_ipv6 = strchr(address, ':') != NULL;

    buffer_printf(key, "%s:%s%s%s:%lld", text_of(target, "protocol"), is_ipv6 ? "[" : "", address,
                  is_ipv6 ? "]" : "", integer_of(target, "port"));
    if (integer_of(target, "last_port") != integer_of(target, "port")) {
        buffer_printf(key, "-%lld", integer_of(target, "last_port"));
    }
    if (integer_of(target, "listen_port") != 0) {
        buffer_printf(key, " for %lld", integer_of(target, "listen_port"));
    }
}

/* Returns an object with the items of LIST: backends by their names, ports as "tcp:80", the targets
 * of a health, and their choices by the listen port. */
static json_t *index_items(struct diff *diff, const json_t *list)
{
    json_t *items = json_object();
    struct buffer key = {0};

    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *item = json_array_get(list, i);

        buffer_reset(&key);
        if (json_object_get(item, "name") != NULL) {
            buffer_append_string(&key, text_of(item, "name"));
        } else if (json_object_get(item, "address") != NULL) {
            append_target(&key, item);
        } else if (json_is_integer(json_object_get(item, "listen_port"))) {
            buffer_printf(&key, "%lld", integer_of(item, "listen_port"));
        } else {
            buffer_printf(&key, "%s:%s", text_of(item, "protocol"), text_of(item, "listen_port"));
        }
        diff->has_failed |= json_object_set(items, buffer_string(&key), item) != 0;
    }
    buffer_close(&key);
    return items;
}

/* Returns an array of the keys of ITEMS that OTHERS has, too. */
static json_t *list_common(struct diff *diff, json_t *items, const json_t *others)
{
    json_t *keys = json_array();

    for (void *i = json_object_iter(items); i != NULL; i = json_object_iter_next(items, i)) {
        const char *key = json_object_iter_key(i);

        if (json_object_get(others, key) != NULL) {
            diff->has_failed |= json_array_append_new(keys, json_string(key)) != 0;
        }
    }
    return keys;
}

static void compare_records(struct diff *diff, json_t *before, json_t *after, const json_t *wanted);

/* Compares the items that KEY names in their list. BEFORE or AFTER may be NULL. */
static void compare_items(struct diff *diff, const char *key, json_t *before, json_t *after)
{
    const size_t n_changes = json_array_size(diff->changes);
    const size_t size = diff->path.size;

    buffer_printf(&diff->path, "[%s].", key);
    compare_records(diff, before, after, NULL);
    diff->path.size = size;
    /* An item that comes or goes may have no other fields than those of its key. */
    if ((before == NULL || after == NULL) && json_array_size(diff->changes) == n_changes) {
        json_t *empty = json_object();

        diff->has_failed |= empty == NULL;
        buffer_printf(&diff->path, "[%s]", key);
        add(diff, before != NULL ? empty : NULL, after != NULL ? empty : NULL, false);
        diff->path.size = size;
        json_decref(empty);
    }
}

static void compare_lists(struct diff *diff, const json_t *list_before, const json_t *list_after)
{
    json_t *before = index_items(diff, list_before);
    json_t *after = index_items(diff, list_after);
    json_t *order_before = list_common(diff, before, after);
    json_t *order_after = list_common(diff, after, before);
    const char *key;
    json_t *item;

    add(diff, order_before, order_after, false);
    json_object_foreach(before, key, item)
    {
        if (json_object_get(after, key) == NULL) {
            compare_items(diff, key, item, NULL);
        }
    }
    json_object_foreach(after, key, item)
    {
        compare_items(diff, key, json_object_get(before, key), item);
    }
    json_decref(order_before);
    json_decref(order_after);
    json_decref(before);
    json_decref(after);
}

/* True: the name of the record or the path of the item has FIELD, or no user cares for it. */
static bool is_skipped(const char *field)
{
    static const char *const fields[] = {"name",        "listen_address",  "project", "protocol",
                                         "listen_port", "address",         "port",    "last_port",
                                         "revision",    "record_revision", "since",   "member_id"};

    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        if (strcmp(field, fields[i]) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_list_of_records(const json_t *value)
{
    return json_is_object(json_array_get(value, 0));
}

static void compare_field(struct diff *diff, const char *field, json_t *before, json_t *after,
                          const json_t *wanted)
{
    const bool is_update = before != NULL && after != NULL;
    const size_t n_changes = json_array_size(diff->changes);
    const size_t size = diff->path.size;
    json_t *old = json_object_get(before, field);
    json_t *new = json_object_get(after, field);

    if (is_skipped(field) ||
        (!is_update && (strcmp(field, "owner") == 0 ||
                        record_diff_is_default(field, before != NULL ? old : new)))) {
        return;
    }
    buffer_append_string(&diff->path, field);
    if (json_is_object(old) || json_is_object(new)) {
        compare_maps(diff, old, new, json_object_get(wanted, field));
    } else if (is_list_of_records(old) || is_list_of_records(new)) {
        compare_lists(diff, old, new);
    } else {
        add(diff, old, new, false);
    }
    /* SQL can store what has no path of its own, such as a port that is there twice. */
    if (is_update && json_array_size(diff->changes) == n_changes && strcmp(field, "targets") != 0) {
        add(diff, old, new, false);
    }
    diff->path.size = size;
}

static void compare_records(struct diff *diff, json_t *before, json_t *after, const json_t *wanted)
{
    for (void *i = json_object_iter(after); i != NULL; i = json_object_iter_next(after, i)) {
        compare_field(diff, json_object_iter_key(i), before, after, wanted);
    }
    for (void *i = json_object_iter(before); i != NULL; i = json_object_iter_next(before, i)) {
        if (json_object_get(after, json_object_iter_key(i)) == NULL) {
            compare_field(diff, json_object_iter_key(i), before, after, wanted);
        }
    }
}

bool record_diff_is_default(const char *field, const json_t *value)
{
    return is_empty(value) || json_is_null(value) || json_is_false(value) ||
           (json_is_object(value) && json_object_size(value) == 0) ||
           (strcmp(field, "weight") == 0 && json_integer_value(value) == 1) ||
           (strcmp(field, "state") == 0 && json_is_string(value) &&
            strcmp(json_string_value(value), "active") == 0);
}

json_t *record_diff(json_t *before, json_t *after, const json_t *wanted)
{
    struct diff diff = {.changes = json_array(), .is_plan = wanted != NULL};

    if (diff.changes == NULL) {
        return NULL;
    }
    compare_records(&diff, before, after, wanted);
    buffer_close(&diff.path);
    if (diff.has_failed) {
        json_decref(diff.changes);
        return NULL;
    }
    return diff.changes;
}
