/* Changes a part of a record: gets the record, changes it, and puts it back. */
#include "base/xalloc.h"
#include "ctl/commands/record.h"

#include "base/clock.h"
#include "ctl/advice.h"
#include "ctl/commands/added_fields.h"
#include "ctl/commands/record_input.h"
#include "ctl/io/xjson.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The longest pause between two attempts. */
#define PAUSE_MAX_MS 1000

static const char *const writable_members[] = {"roles",  "failure_domain", "description", "config",
                                               "groups", "members",        "backends",    "ports"};
#define N_WRITABLE_MEMBERS (sizeof writable_members / sizeof writable_members[0])

/* Returns the members of RECORD that a PUT may change. */
static json_t *record_writable(json_t *record)
{
    json_t *writable = xalloc_check(json_object());

    for (size_t i = 0; i < N_WRITABLE_MEMBERS; i++) {
        json_t *value = json_object_get(record, writable_members[i]);

        if (value != NULL) {
            xjson_set(writable, writable_members[i], json_incref(value));
        }
    }
    for (void *i = json_object_iter(record); i != NULL; i = json_object_iter_next(record, i)) {
        if (added_fields_have(json_object_iter_key(i))) {
            xjson_set(writable, json_object_iter_key(i), json_incref(json_object_iter_value(i)));
        }
    }
    return writable;
}

static bool is_changed_by_others(int code, const struct lbstate_error *error)
{
    return code == LBSTATE_REFUSED && error->http_status == 412;
}

/* Returns the kind of RECORD if it has a listen address; else NULL. */
static const struct file_kind *frontend_kind_of(const json_t *record)
{
    if (json_object_get(record, "listen_address") == NULL) {
        return NULL;
    }
    if (json_object_get(record, "backends") != NULL) {
        return &file_kinds[FILE_KIND_LOAD_BALANCER];
    }
    return &file_kinds[json_object_get(record, "ports") != NULL ? FILE_KIND_FORWARD
                                                                : FILE_KIND_ADDRESS];
}

/* Puts RECORD, which was BEFORE until it was changed. */
static int put(struct ctl *ctl, const char *path, const json_t *before, json_t *record,
               const char *etag, struct lbstate_error *error)
{
    const struct file_kind *kind = frontend_kind_of(record);
    json_t *advice = advice_new(before, record, ADVICE_OF_COMMAND);
    json_t *writable = record_writable(record);
    int rv = record_send(ctl, "PUT", path, writable, etag, error);

    if (rv == LBSTATE_OK) {
        advice_print(ctl, advice);
    } else if (kind != NULL) {
        record_input_locate(ctl, &(const struct input){0}, kind, "update", writable, error);
    }
    json_decref(writable);
    json_decref(advice);
    return rv;
}

struct modification {
    char *path;
    record_change change;
};

/* A record_attempt. */
static int modify_once(struct ctl *ctl, void *data, struct lbstate_error *error)
{
    const struct modification *modification = data;
    const char *path = modification->path;
    json_t *before;
    json_t *record;
    char *etag;
    int rv = record_get(ctl, path, &before, &etag, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    record = xalloc_check(json_deep_copy(before));
    rv = modification->change(ctl, record, error);
    if (rv == LBSTATE_OK) {
        rv = put(ctl, path, before, record, etag, error);
    }
    json_decref(record);
    json_decref(before);
    free(etag);
    return rv;
}

/* Waits half to all of the longest pause after N_ATTEMPTS attempts, so that commands that collided
 * don't collide again. */
static void back_off(unsigned n_attempts)
{
    unsigned longest_ms = n_attempts < 6 ? 16U << n_attempts : PAUSE_MAX_MS;
    uint64_t draw = clock_monotonic_us() + (uint64_t)getpid() * 7919;

    (void)poll(NULL, 0, (int)(longest_ms / 2 + draw % (longest_ms / 2)));
}

int record_repeat(struct ctl *ctl, record_attempt attempt, void *data, struct lbstate_error *error)
{
    const uint64_t deadline_us = arguments_deadline_us(ctl->arguments);
    int rv = attempt(ctl, data, error);

    for (unsigned n_attempts = 1;
         is_changed_by_others(rv, error) && clock_monotonic_us() < deadline_us; n_attempts++) {
        back_off(n_attempts);
        rv = attempt(ctl, data, error);
    }
    if (is_changed_by_others(rv, error)) {
        return client_fail(
            error, LBSTATE_REFUSED,
            "Nothing was changed, because other clients keep changing this record. Try "
            "again, or allow more time with --timeout");
    }
    return rv;
}

int record_modify(struct ctl *ctl, record_path make_path, record_change change,
                  struct lbstate_error *error)
{
    struct modification modification = {.change = change};
    int rv = make_path(ctl, &modification.path, error);

    if (rv == LBSTATE_OK) {
        rv = record_repeat(ctl, modify_once, &modification, error);
        free(modification.path);
    }
    return rv;
}

/* Sets the property of RECORD whose NAME has SIZE bytes. It must be a text that a PUT may change;
 * other properties identify the record, or have their own verbs. */
static int set_property(json_t *record, const char *name, size_t size, const char *value,
                        struct lbstate_error *error)
{
    char names[128] = "";

    for (size_t i = 0; i < N_WRITABLE_MEMBERS; i++) {
        const char *member = writable_members[i];
        size_t used = strlen(names);

        if (!json_is_string(json_object_get(record, member))) {
            continue;
        }
        if (strlen(member) == size && memcmp(member, name, size) == 0) {
            xjson_set(record, member, json_string(value));
            return LBSTATE_OK;
        }
        snprintf(names + used, sizeof names - used, "%s%s", used == 0 ? "" : ", ", member);
    }
    return client_fail(error, LBSTATE_INVALID,
                       "The property \"%.*s\" can't be changed. These can be: %s", (int)size, name,
                       names);
}

/* Sets members of the record itself. */
static int set_properties(struct ctl *ctl, json_t *record, size_t first,
                          struct lbstate_error *error)
{
    const struct arguments *a = ctl->arguments;
    int rv = LBSTATE_OK;

    if (a->n_words == first + 2 && strchr(a->words[first], '=') == NULL) {
        return set_property(record, a->words[first], strlen(a->words[first]), a->words[first + 1],
                            error);
    }
    for (size_t i = first; i < a->n_words && rv == LBSTATE_OK; i++) {
        const char *equals = strchr(a->words[i], '=');

        rv = equals == NULL ? client_fail(error, LBSTATE_INVALID,
                                          "\"%s\" isn't of the form key=value", a->words[i])
                            : set_property(record, a->words[i], (size_t)(equals - a->words[i]),
                                           equals + 1, error);
    }
    return rv;
}

int record_set(struct ctl *ctl, json_t *record, size_t first, struct lbstate_error *error)
{
    json_t *config = json_object_get(record, "config");

    if (ctl->arguments->values[OPTION_PROPERTY] != NULL) {
        return set_properties(ctl, record, first, error);
    }
    if (!json_is_object(config)) {
        config = json_object();
        xjson_set(record, "config", config);
    }
    return arguments_apply_pairs(ctl->arguments, first, true, config, error);
}

int record_unset(struct ctl *ctl, json_t *record, size_t first, struct lbstate_error *error)
{
    json_t *config = json_object_get(record, "config");
    int rv = LBSTATE_OK;

    for (size_t i = first; i < ctl->arguments->n_words && rv == LBSTATE_OK; i++) {
        const char *key = ctl->arguments->words[i];

        if (ctl->arguments->values[OPTION_PROPERTY] != NULL) {
            rv = set_property(record, key, strlen(key), "", error);
        } else {
            advice_warn_of_absent_key(ctl, config, key);
            json_object_del(config, key); /* Fails if the key is absent, which is fine. */
        }
    }
    return rv;
}
