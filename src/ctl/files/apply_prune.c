/* lbctl apply --set: compares a set with its files. --prune deletes the records that the files lack.
 * The daemon refuses to delete a network or project that has records, so those of others are safe. */
#include "ctl/files/apply.h"

#include "client/call.h"
#include "client/path.h"
#include "ctl/io/format.h"
#include "ctl/io/xjson.h"

#include <stdlib.h>
#include <string.h>

/* So many records are named in the warning of those that aren't in the set. */
#define OUTSIDERS_NAMED_MAX 5

/* GETs /VERSION/COLLECTION/NAME. PROJECT and CURSOR may be NULL. */
static int fetch(struct apply *apply, const char *version, const char *collection, const char *name,
                 const char *project, const char *cursor, json_t **ret_json,
                 struct lbstate_error *error)
{
    struct lbstate_request request = {.method = "GET", .project = project};
    struct lbstate_response response = {0};
    struct lbstate_problem problem;
    struct buffer target = {0};
    char *path;
    int rv = lbstate_path(&path, error, version, collection, name, NULL);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    buffer_append_string(&target, path);
    free(path);
    path_add_query(&target, "cursor", cursor);
    request.path = xalloc_string(&target);
    rv = client_call(apply->ctl->client, &request, false, &response, &problem);
    buffer_close(&target);
    if (rv != LBSTATE_OK) {
        *error = problem.error;
        return rv;
    }
    rv = client_parse(response.metadata, response.metadata_size, ret_json, error);
    lbstate_response_close(&response);
    return rv;
}

int apply_check_set(struct apply *apply, struct lbstate_error *error)
{
    json_t *page = NULL;
    int rv = fetch(apply, "2.0", "owners", apply->set, NULL, NULL, &page, error);

    json_decref(page);
    if (rv == LBSTATE_REFUSED && error->http_status == 400) {
        const struct lbstate_error cause = *error;
        const char *colon = strstr(cause.message, ": ");

        return client_fail(error, LBSTATE_INVALID, "--set: %s",
                           colon != NULL ? colon + 2 : cause.message);
    }
    return rv;
}

/* Returns the project that has the networks of --project; NULL without that option. */
static int find_scope(struct apply *apply, const char **ret_scope, struct lbstate_error *error)
{
    json_t *project;
    int rv;

    *ret_scope = apply->is_one_project ? apply->project : NULL;
    if (!apply->is_one_project) {
        return LBSTATE_OK;
    }
    rv = fetch(apply, "2.0", "projects", apply->project, NULL, NULL, &project, error);
    if (rv != LBSTATE_OK) {
        return rv == LBSTATE_REFUSED && error->http_status == 404 ? LBSTATE_OK : rv;
    }
    if (!member_is_true(json_object_get(project, "config"), "features.networks")) {
        *ret_scope = "default";
    }
    json_decref(project);
    return LBSTATE_OK;
}

/* ITEM is a record in the list of the set. If the files have it, its key is added to MEMBERS.
 * Otherwise --prune deletes it, if it is in the project SCOPE or that is NULL. */
static int compare_item(struct apply *apply, const json_t *item, const char *scope, json_t *members,
                        struct buffer *key, struct lbstate_error *error)
{
    struct step step = {
        .op = STEP_DELETE, .owner = apply->set, .revision = member_integer(item, "revision")};

    while (step.kind < N_FILE_KINDS &&
           strcmp(file_kinds[step.kind].name, member_text(item, "kind")) != 0) {
        step.kind++;
    }
    /* This version can't have a later version's kinds in its files, so it leaves them alone. */
    if (step.kind == N_FILE_KINDS) {
        return LBSTATE_OK;
    }
    step_copy_names(&step, item);
    if (json_object_get(apply->places,
                        apply_key(key, step.kind, step.project, step.network, step.name)) != NULL) {
        xjson_set_nocheck(members, key->data, json_null());
    } else if (apply->prunes &&
               (scope == NULL || (step.project != NULL && strcmp(step.project, scope) == 0))) {
        xjson_set_nocheck(apply->places, key->data, json_null());
        return apply_add_step(apply, &step, error);
    }
    step_close(&step);
    return LBSTATE_OK;
}

/* Reports it if STEP needs a record that is to be pruned. Its FIELD names that record. */
static int check_parent(struct apply *apply, struct step *step, const char *field, const char *key,
                        struct lbstate_error *error)
{
    int rv;

    if (!json_is_null(json_object_get(apply->places, key))) {
        return LBSTATE_OK;
    }
    apply->may_lack_parents = true;
    xjson_set_nocheck(apply->places, key, json_false()); /* Once is enough. */
    rv = step_load(step, error);
    if (rv == LBSTATE_OK) {
        apply_fault_in(apply, &step->input, field,
                       "--prune would delete %s, because the files lack it", key);
        step_unload(step);
    }
    return rv;
}

static int check_parents(struct apply *apply, struct step *step, struct buffer *key,
                         struct lbstate_error *error)
{
    const char *uplink = member_text(json_object_get(step->input.json, "config"), "network");
    int rv = check_parent(apply, step, "project",
                          apply_key(key, FILE_KIND_PROJECT, NULL, NULL, step->project), error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (step->network == NULL) {
        return check_parent(apply, step, "config.network",
                            apply_key(key, FILE_KIND_NETWORK, "default", NULL, uplink), error);
    }
    return check_parent(apply, step, "network",
                        apply_key(key, FILE_KIND_NETWORK, step_project(step), NULL, step->network),
                        error);
}

/* True: the record of the checked STEP exists, and can be in a set. The default project can't be
 * deleted, so it is in none. */
static bool could_be_member(const struct step *step)
{
    if (step->kind < FILE_KIND_PROJECT ||
        (step->kind == FILE_KIND_PROJECT && strcmp(step->name, "default") == 0)) {
        return false;
    }
    return step->action == STEP_KEEPS || step->action == STEP_UPDATES ||
           (step->action == STEP_REFUSED && step->revision != 0);
}

/* Sets apply->outsiders. The daemon refuses the records of other sets, so these are in none. */
static void find_outsiders(struct apply *apply, const json_t *members, struct buffer *key)
{
    struct buffer *text = &apply->outsiders;
    size_t n = 0;

    for (size_t i = 0; i < apply->n_steps; i++) {
        const struct step *step = &apply->steps[i];

        if (step->op != STEP_APPLY || !could_be_member(step) ||
            apply_is_of_other_project(apply, step)) {
            continue;
        }
        apply_key(key, step->kind, step_project(step), step->network, step->name);
        if (json_object_get(members, key->data) == NULL && ++n <= OUTSIDERS_NAMED_MAX) {
            buffer_printf(text, "%s%s", n > 1 ? ", " : "", key->data);
        }
    }
    if (n > OUTSIDERS_NAMED_MAX) {
        buffer_printf(text, " and %zu more", n - OUTSIDERS_NAMED_MAX);
    }
    if (n > 0) {
        const char *them = n == 1 ? "it" : "them";

        buffer_printf(
            text,
            " existed before and %s in the set \"%s\", so --prune won't delete %s. To add "
            "%s to the set, use --adopt",
            n == 1 ? "isn't" : "aren't", apply->set, them, them);
    }
    xalloc_check_buffer(text);
}

int apply_compare_set(struct apply *apply, struct lbstate_error *error)
{
    const size_t n_records = apply->n_steps;
    json_t *members = xalloc_check(json_object());
    struct buffer key = {0};
    json_t *page = NULL;
    const char *scope = NULL;
    int rv = apply->prunes ? find_scope(apply, &scope, error) : LBSTATE_OK;

    while (rv == LBSTATE_OK && (page == NULL || member_text(page, "next")[0] != '\0')) {
        json_t *previous = page;
        const json_t *items;

        page = NULL;
        rv = fetch(apply, "2.0", "owners", apply->set, NULL,
                   json_string_value(json_object_get(previous, "next")), &page, error);
        json_decref(previous);
        items = json_object_get(page, "items");
        for (size_t i = 0; rv == LBSTATE_OK && i < json_array_size(items); i++) {
            rv = compare_item(apply, json_array_get(items, i), scope, members, &key, error);
        }
    }
    if (rv == LBSTATE_OK && !apply->adopts) {
        find_outsiders(apply, members, &key);
    }
    for (size_t i = 0; rv == LBSTATE_OK && apply->n_steps > n_records && i < n_records; i++) {
        if (apply->steps[i].project != NULL) {
            rv = check_parents(apply, &apply->steps[i], &key, error);
        }
    }
    json_decref(members);
    json_decref(page);
    buffer_close(&key);
    return rv;
}

/* Adds 1 to the number of KEY in COUNTS. */
static void count(json_t *counts, const char *key)
{
    xjson_set_nocheck(counts, key, json_integer(member_integer(counts, key) + 1));
}

/* Counts the deleted record of STEP for each record that it used. */
static void count_user(json_t *n_deleted, const struct step *step, struct buffer *key)
{
    const char *uplink = member_text(json_object_get(step->before, "config"), "network");

    if (step->network != NULL) {
        count(n_deleted, apply_key(key, FILE_KIND_NETWORK, step->project, NULL, step->network));
    } else if (step->project != NULL) {
        count(n_deleted, apply_key(key, FILE_KIND_PROJECT, NULL, NULL, step->project));
        count(n_deleted, apply_key(key, FILE_KIND_NETWORK, "default", NULL, uplink));
    }
}

/* RECORD is one of /1.0, which has more. */
static void keep_stored_fields(json_t *record, const struct field *fields)
{
    fields_keep(record, fields);
    for (const struct field *field = fields; field->name != NULL; field++) {
        if (field->type == FIELD_IGNORED) {
            json_object_del(record, field->name);
        }
    }
}

/* Accepts the delete of STEP if its record has no more than N_DELETED users. */
static int accept_if_emptied(struct apply *apply, struct step *step, size_t n_deleted,
                             struct lbstate_error *error)
{
    json_t *record;
    int rv = fetch(apply, "1.0", file_kinds[step->kind].member, step->name, step->project, NULL,
                   &record, error);

    if (rv != LBSTATE_OK) {
        return rv == LBSTATE_REFUSED && error->http_status == 404 ? LBSTATE_OK : rv;
    }
    if (json_array_size(json_object_get(record, "used_by")) <= n_deleted) {
        step->action = STEP_DELETES;
        step->before = json_incref(record);
        keep_stored_fields(record, file_kinds[step->kind].fields);
    }
    json_decref(record);
    return LBSTATE_OK;
}

int apply_accept_emptied(struct apply *apply, struct lbstate_error *error)
{
    /* Of the users of each record, by its key. */
    json_t *n_deleted = xalloc_check(json_object());
    struct buffer key = {0};
    int rv = LBSTATE_OK;

    for (size_t i = 0; rv == LBSTATE_OK && i < apply->n_steps; i++) {
        struct step *step = &apply->steps[i];

        if (step->op == STEP_DELETE && step->action == STEP_REFUSED) {
            const json_t *n = json_object_get(
                n_deleted, apply_key(&key, step->kind, step->project, step->network, step->name));

            if (n != NULL) {
                rv = accept_if_emptied(apply, step, (size_t)json_integer_value(n), error);
            }
        }
        if (step->action == STEP_DELETES) {
            count_user(n_deleted, step, &key);
        }
    }
    json_decref(n_deleted);
    buffer_close(&key);
    return rv;
}
