#include "ctl/commands/frontends/backend_state.h"

#include "base/json_read.h"
#include "base/record_diff.h"
#include "base/xalloc.h"
#include "ctl/commands/frontends/load_balancer.h"
#include "ctl/commands/record.h"
#include "ctl/commands/traffic/drain_progress.h"
#include "ctl/io/fields.h"
#include "ctl/io/json_text.h"
#include "ctl/io/xjson.h"

#include <stdlib.h>
#include <string.h>

/* For the status the daemon scans all load balancers. A shorter list is cheaper to read twice. */
#define SURVEY_SIZE_MIN ((size_t)128 * 1024)

static const struct field state_fields[] = {
    {.name = "weight"}, {.name = "state"}, {.name = "backup"}, {0}};

const char *backend_state_word(const json_t *backend)
{
    const char *state = member_text(backend, "state");

    if (strcmp(state, "drain") == 0) {
        return json_object_get(backend, "draining") != NULL ? "draining" : "drained";
    }
    return strcmp(state, "off") == 0 ? "disabled" : NULL;
}

static json_int_t weight_of(const json_t *backend)
{
    return member_integer(backend, "weight");
}

bool backend_state_is_marked(const json_t *backend)
{
    return backend_state_word(backend) != NULL || weight_of(backend) > 1 ||
           member_flag(backend, "backup");
}

void backend_state_append(struct buffer *out, const char *before, const json_t *backend,
                          const char *after)
{
    const char *state = backend_state_word(backend);
    const char *separator = before;

    if (!backend_state_is_marked(backend)) {
        return;
    }
    if (member_flag(backend, "backup")) {
        buffer_printf(out, "%sbackup", separator);
        separator = ", ";
    }
    if (state != NULL) {
        buffer_printf(out, "%s%s", separator, state);
        separator = ", ";
    }
    if (member_integer(backend, "draining") > 0) {
        buffer_printf(out, " (%" JSON_INTEGER_FORMAT " open)", member_integer(backend, "draining"));
    }
    if (weight_of(backend) > 1) {
        buffer_printf(out, "%sweight %" JSON_INTEGER_FORMAT, separator, weight_of(backend));
    }
    buffer_append_string(out, after);
}

bool backend_state_has_field(const json_t *backend)
{
    const struct field *field = state_fields;

    while (field->name != NULL && json_object_get(backend, field->name) == NULL) {
        field++;
    }
    return field->name != NULL;
}

void backend_state_copy(json_t *lb, const json_t *others)
{
    const json_t *backends = json_object_get(lb, "backends");

    for (size_t i = 0; others != NULL && i < json_array_size(backends); i++) {
        json_t *backend = json_array_get(backends, i);
        const json_t *other = json_object_get(others, member_text(backend, "name"));

        for (const struct field *field = state_fields; field->name != NULL; field++) {
            json_t *value = json_object_get(other, field->name);

            if (json_object_get(backend, field->name) == NULL &&
                !record_diff_is_default(field->name, value)) {
                xjson_set(backend, field->name, json_incref(value));
            }
        }
    }
}

/* Also moves the field NAME to the end, so that all backends have their fields in one order. */
static void complete(json_t *backend, const char *name, json_t *default_value)
{
    json_t *value = json_object_get(backend, name);

    value = json_incref(value != NULL ? value : default_value);
    json_decref(default_value);
    json_object_del(backend, name);
    xjson_set(backend, name, value);
}

void backend_state_add_defaults(json_t *lb)
{
    const json_t *backends = json_object_get(lb, "backends");

    for (size_t i = 0; i < json_array_size(backends); i++) {
        json_t *backend = json_array_get(backends, i);

        if (json_is_object(backend)) {
            complete(backend, "weight", xalloc_check(json_integer(1)));
            complete(backend, "state", xalloc_check(json_string("active")));
            complete(backend, "backup", json_false());
        }
    }
}

json_t *backend_state_new_marked(const json_t *lb)
{
    const json_t *backends = json_object_get(lb, "backends");
    json_t *marked = xalloc_check(json_object());

    for (size_t i = 0; i < json_array_size(backends); i++) {
        json_t *backend = json_array_get(backends, i);

        if (backend_state_is_marked(backend)) {
            xjson_set(marked, member_text(backend, "name"), json_incref(backend));
        }
    }
    return marked;
}

int backend_state_get(struct ctl *ctl, json_t **ret_lb, char **ret_etag,
                      struct lbstate_error *error)
{
    char *path;
    int rv = load_balancer_path_v2(ctl, &path, error);

    if (rv == LBSTATE_OK) {
        rv = record_get_v2(ctl, NULL, path, ret_lb, ret_etag, error);
        free(path);
    }
    return rv;
}

int backend_state_of_load_balancer(struct ctl *ctl, json_t **ret_backends,
                                   struct lbstate_error *error)
{
    struct traffic_reader reader = {.ctl = ctl, .collection = "load-balancers"};
    json_t *lb = NULL;
    int rv = backend_state_get(ctl, &lb, NULL, error);

    if (rv == LBSTATE_OK) {
        drain_progress_read(&reader, NULL, json_object_get(lb, "backends"),
                            drain_progress_deadline_us(ctl));
        *ret_backends = backend_state_new_marked(lb);
    }
    json_decref(lb);
    return rv;
}

/* Returns the marks of MARKED, from backend_state_new_marked(), as a string with JSON, which needs a
 * tenth of the memory. The result is for xjson_set(). */
static json_t *new_packed(json_t *marked)
{
    json_t *packed;
    char *text;

    for (void *i = json_object_iter(marked); i != NULL; i = json_object_iter_next(marked, i)) {
        fields_keep(json_object_iter_value(i), state_fields);
    }
    text = json_text(marked, JSON_COMPACT);
    packed = json_string(text);
    free(text);
    return packed;
}

static void add_page(json_t *states, const json_t *page)
{
    const json_t *items = json_object_get(page, "items");

    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *lb = json_array_get(items, i);
        json_t *marked = backend_state_new_marked(lb);

        if (json_object_size(marked) > 0) {
            xjson_set(states, member_text(lb, "listen_address"), new_packed(marked));
        }
        json_decref(marked);
    }
}

static int add_pages(struct ctl *ctl, const char *project, const char *base, json_t *states,
                     struct lbstate_error *error)
{
    struct buffer path = {0};
    bool has_more = true;
    int rv = LBSTATE_OK;

    buffer_append_string(&path, base);
    while (rv == LBSTATE_OK && has_more) {
        json_t *page = NULL;

        rv = record_get_v2(ctl, project, xalloc_string(&path), &page, NULL, error);
        add_page(states, page);
        has_more = member_text(page, "next")[0] != '\0';
        buffer_reset(&path);
        buffer_printf(&path, "%s?cursor=%s", base, member_text(page, "next"));
        json_decref(page);
    }
    buffer_close(&path);
    return rv;
}

int backend_state_of_network(struct ctl *ctl, const char *project, const char *network,
                             json_t **ret_states, struct lbstate_error *error)
{
    json_t *states;
    char *base;
    int rv = lbstate_path(&base, error, "2.0", "networks", network, "load-balancers", NULL);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    states = xalloc_check(json_object());
    rv = add_pages(ctl, project, base, states, error);
    free(base);
    if (rv != LBSTATE_OK) {
        json_decref(states);
        return rv;
    }
    *ret_states = states;
    return LBSTATE_OK;
}

bool backend_state_has_drain(json_t *states)
{
    for (void *i = json_object_iter(states); i != NULL; i = json_object_iter_next(states, i)) {
        if (strstr(json_string_value(json_object_iter_value(i)), "\"state\":\"drain\"") != NULL) {
            return true;
        }
    }
    return false;
}

int backend_survey_add(struct ctl *ctl, struct backend_survey *survey, size_t size,
                       struct lbstate_error *error)
{
    const bool was_asked = survey->listed_size >= SURVEY_SIZE_MIN;
    json_t *json = NULL;
    int rv;

    survey->listed_size += size;
    if (was_asked || survey->listed_size < SURVEY_SIZE_MIN) {
        return LBSTATE_OK;
    }
    rv = record_get_v2(ctl, NULL, "/internal/traffic/status", &json, NULL, error);
    rv = rv != LBSTATE_OK ? rv : status_reading_take(&survey->status, json, error);
    return rv == LBSTATE_REFUSED ? LBSTATE_OK : rv;
}

/* The list may be cut. */
static bool may_list(const struct status_marked *list, size_t n, int64_t n_all, const char *network)
{
    bool may = n_all != (int64_t)n;

    for (size_t i = 0; !may && i < n; i++) {
        may = strcmp(list[i].place.network, network) == 0;
    }
    return may;
}

bool backend_survey_may_have_marks(const struct backend_survey *survey, const char *network)
{
    const struct traffic_status *status = &survey->status.body;

    return !status->lists_backups ||
           may_list(status->inactive, status->n_inactive, status->inactive_backends, network) ||
           may_list(status->weighted, status->n_weighted, status->weighted_backends, network) ||
           may_list(status->backups, status->n_backups, status->backup_backends, network);
}

void backend_survey_close(struct backend_survey *survey)
{
    status_reading_close(&survey->status);
    *survey = (struct backend_survey){0};
}

void backend_state_add(json_t *lb, const json_t *states)
{
    const char *packed = member_text(states, member_text(lb, "listen_address"));
    json_t *marked = packed[0] != '\0'
                         ? xalloc_check(json_read(packed, strlen(packed), JSON_ALLOW_NUL, NULL))
                         : NULL;

    backend_state_copy(lb, marked);
    json_decref(marked);
}
