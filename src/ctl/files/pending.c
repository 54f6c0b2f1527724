#include "ctl/files/pending.h"

#include "client/call.h"
#include "ctl/files/step.h"
#include "ctl/io/format.h"
#include "ctl/io/xjson.h"

#include <stdlib.h>
#include <string.h>

/* A step sees so many other pending records with its listen address. */
#define RIVALS_MAX 4

/* The longest name of a network that is looked up. */
#define NAME_SIZE_MAX 255

struct pending_change {
    struct hash_entry entry;
    struct pending_change *older; /* With the same listen address. */
    uint64_t batch;               /* The last dry run that had it. */
    struct step step;             /* A restore or a delete. */
    char key[];
};

static void free_changes(struct pending_change *change)
{
    while (change != NULL) {
        struct pending_change *older = change->older;

        step_close(&change->step);
        free(change);
        change = older;
    }
}

static struct pending_change *change_of(struct hash_entry *entry)
{
    return hash_table_object(entry, struct pending_change, entry);
}

void pending_close(struct pending *pending)
{
    struct hash_entry *next;

    for (struct hash_entry *e = hash_table_next(&pending->changes, NULL); e != NULL; e = next) {
        next = hash_table_next(&pending->changes, e);
        free_changes(change_of(e));
    }
    hash_table_close(&pending->changes);
    json_decref(pending->stored_uplinks);
    buffer_close(&pending->key);
}

/* Sets pending->key, and returns its change or NULL. Load balancers and forwards share their keys,
 * which have only the address. */
static struct pending_change *find(struct pending *pending, enum file_kind_id kind,
                                   const char *project, const char *name)
{
    struct buffer *key = &pending->key;

    key->size = 0;
    if (kind == FILE_KIND_NETWORK) {
        buffer_append_string(key, project);
    }
    buffer_append_char(key, file_kinds[kind].is_in_network ? '@' : '/');
    buffer_append_string(key, name);
    return change_of(hash_table_find(&pending->changes, xalloc_string(key), key->size));
}

static const char *config_text(const json_t *record, const char *key)
{
    return member_text(json_object_get(record, "config"), key);
}

static bool is_uplink(const json_t *network)
{
    const char *type = member_text(network, "type");

    return strcmp(type, "physical") == 0 || strcmp(type, "bridge") == 0;
}

static bool has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* No rule reads the keys of users, which can fill a request. Separate dry runs allocate the same
 * addresses, which would collide in a later one. */
static bool is_needed(const struct step *step, const char *key)
{
    if (has_prefix(key, "volatile.")) {
        const char *value = config_text(step->after, key);

        return strcmp(value, config_text(step->input.json, key)) == 0 ||
               strcmp(value, config_text(step->before, key)) == 0;
    }
    return !has_prefix(key, "user.");
}

/* Returns the part of the project or network of STEP that other records depend on. */
static json_t *new_record(const struct step *step)
{
    json_t *config = json_object_get(step->after, "config");
    json_t *record = xalloc_check(
        json_pack("{s:s, s:{}}", file_kinds[step->kind].name_field, step->name, "config"));

    if (step->kind == FILE_KIND_NETWORK) {
        xjson_set(record, "type", json_incref(json_object_get(step->after, "type")));
    }
    for (void *i = json_object_iter(config); i != NULL; i = json_object_iter_next(config, i)) {
        if (is_needed(step, json_object_iter_key(i))) {
            xjson_set(json_object_get(record, "config"), json_object_iter_key(i),
                      json_incref(json_object_iter_value(i)));
        }
    }
    return record;
}

static struct pending_change *new_change(const struct step *step, const struct buffer *key)
{
    /* Of a load balancer or forward, only the name matters. */
    const bool has_record = step->op != STEP_DELETE && !file_kinds[step->kind].is_in_network;
    struct pending_change *change = xcalloc(1, sizeof *change + key->size);

    memcpy(change->key, key->data, key->size);
    change->step = (struct step){.op = step->op == STEP_DELETE ? STEP_DELETE : STEP_RESTORE,
                                 .kind = step->kind,
                                 .revision = step->revision,
                                 .input.json = has_record ? new_record(step) : NULL};
    step_set_names(&change->step, step_project(step), step->network, step->name);
    return change;
}

/* An import's load balancers and forwards aren't remembered, so that its memory stays bounded. */
static bool may_be_needed(const struct step *step)
{
    if (file_kinds[step->kind].is_in_network) {
        return step->action == STEP_DELETES ||
               (step->action == STEP_CREATES && step->op == STEP_APPLY);
    }
    return (step->kind == FILE_KIND_PROJECT || step->kind == FILE_KIND_NETWORK) &&
           (step->action == STEP_CREATES || step->action == STEP_UPDATES);
}

static void unlink_change(struct pending *pending, struct pending_change *change)
{
    hash_table_remove(&pending->changes, &change->entry);
    for (size_t i = 0; i < pending->n_uplinks; i++) {
        if (pending->uplinks[i] == change) {
            pending->uplinks[i] = pending->uplinks[--pending->n_uplinks];
            break;
        }
    }
}

void pending_add(struct pending *pending, const struct step *step)
{
    struct pending_change *older;
    struct pending_change *change;

    if (!may_be_needed(step)) {
        return;
    }
    older = find(pending, step->kind, step_project(step), step->name);
    change = new_change(step, &pending->key);
    if (older != NULL) {
        unlink_change(pending, older);
    }
    if (file_kinds[step->kind].is_in_network) {
        change->older = older;
    } else {
        free_changes(older);
    }
    hash_table_add(&pending->changes, &change->entry, change->key, pending->key.size);
    if (step->kind == FILE_KIND_NETWORK && is_uplink(step->after)) {
        pending->updates_uplink |= step->action == STEP_UPDATES;
        if (pending->n_uplinks < PENDING_UPLINKS_MAX) {
            pending->uplinks[pending->n_uplinks++] = change;
        }
    }
}

void pending_remove(struct pending *pending, const struct step *step)
{
    struct pending_change *change =
        may_be_needed(step) ? find(pending, step->kind, step_project(step), step->name) : NULL;

    if (change != NULL) {
        unlink_change(pending, change);
        free_changes(change);
    }
}

void pending_begin(struct pending *pending, struct prelude *prelude)
{
    pending->batch++;
    pending->updates_uplink &= pending->changes.n_entries > 0;
    buffer_reset(&prelude->text);
    prelude->n_ops = 0;
}

static void write_needs(struct pending *pending, const struct step *step, struct prelude *prelude);

/* CHANGE may be NULL. */
static void write_change(struct pending *pending, struct pending_change *change,
                         struct prelude *prelude)
{
    if (change != NULL && change->batch != pending->batch) {
        change->batch = pending->batch;
        write_needs(pending, &change->step, prelude);
        step_write(&change->step, NULL, STEP_FORM_REPEATED, &prelude->text);
        prelude->n_ops++;
    }
}

static void write_network(struct pending *pending, const char *project, const char *name,
                          struct prelude *prelude)
{
    write_change(pending, find(pending, FILE_KIND_NETWORK, project, name), prelude);
}

/* LIST has items such as "UPLINK:192.0.2.0/24", with commas between them. */
static void write_uplinks_of_subnets(struct pending *pending, const char *list,
                                     struct prelude *prelude)
{
    while (*list != '\0') {
        char name[NAME_SIZE_MAX + 1];
        size_t size;

        list += strspn(list, ", \t\n");
        size = strcspn(list, ":,");
        if (size < sizeof name) {
            memcpy(name, list, size);
            name[size] = '\0';
            write_network(pending, "default", name, prelude);
        }
        list += strcspn(list, ",");
    }
}

/* Writes the pending records that the record of STEP names. */
static void write_needs(struct pending *pending, const struct step *step, struct prelude *prelude)
{
    const json_t *record = step->input.json;
    const json_t *projects = json_object_get(record, "projects"); /* Of a certificate. */

    if (step->project != NULL) {
        write_change(pending, find(pending, FILE_KIND_PROJECT, NULL, step->project), prelude);
    }
    if (step->network != NULL) {
        write_network(pending, step->project, step->network, prelude);
        write_network(pending, "default", step->network, prelude);
    } else if (step->kind == FILE_KIND_NETWORK) {
        write_network(pending, "default", config_text(record, "network"), prelude);
    } else if (step->kind == FILE_KIND_PROJECT) {
        write_uplinks_of_subnets(pending, config_text(record, "restricted.networks.subnets"),
                                 prelude);
    }
    for (size_t i = 0; i < json_array_size(projects); i++) {
        const char *name = json_string_value(json_array_get(projects, i));

        if (name != NULL) {
            write_change(pending, find(pending, FILE_KIND_PROJECT, NULL, name), prelude);
        }
    }
}

/* Writes the latest N of the changes from CHANGE on, the oldest first. */
static void write_rivals(struct pending *pending, struct pending_change *change, size_t n,
                         struct prelude *prelude)
{
    if (change != NULL && n > 0) {
        write_rivals(pending, change->older, n - 1, prelude);
        write_change(pending, change, prelude);
    }
}

/* *RET_UPLINK is a new string; "" if there is no such network, or it has no uplink. */
static int fetch_uplink(struct ctl *ctl, const char *project, const char *network,
                        json_t **ret_uplink, struct lbstate_error *error)
{
    struct lbstate_request request = {.method = "GET", .project = project};
    struct lbstate_response response = {0};
    json_t *record = NULL;
    char *path = NULL;
    int rv = lbstate_path(&path, error, "2.0", "networks", network, NULL);

    if (rv == LBSTATE_OK) {
        request.path = path;
        rv = lbstate_call(ctl->client, &request, &response, error);
    }
    if (rv == LBSTATE_OK) {
        rv = client_parse(response.metadata, response.metadata_size, &record, error);
    }
    /* The dry run reports a wrong name. */
    if (rv == LBSTATE_OK || rv == LBSTATE_INVALID ||
        (rv == LBSTATE_REFUSED && error->http_status < 500)) {
        *ret_uplink = xalloc_check(json_string(config_text(record, "network")));
        rv = LBSTATE_OK;
    }
    json_decref(record);
    lbstate_response_close(&response);
    free(path);
    return rv;
}

/* Only the daemon knows the uplink of a network that isn't pending. */
static int write_stored_uplink(struct pending *pending, const char *project, const char *network,
                               struct prelude *prelude, struct lbstate_error *error)
{
    json_t *uplink;
    int rv;

    if (!pending->updates_uplink || find(pending, FILE_KIND_NETWORK, project, network) != NULL) {
        return LBSTATE_OK;
    }
    if (pending->stored_uplinks == NULL) {
        pending->stored_uplinks = xalloc_check(json_object());
    }
    uplink = json_object_get(pending->stored_uplinks, pending->key.data);
    if (uplink == NULL) {
        rv = fetch_uplink(pending->ctl, project, network, &uplink, error);
        if (rv != LBSTATE_OK) {
            return rv;
        }
        xjson_set(pending->stored_uplinks, pending->key.data, uplink);
    }
    write_network(pending, "default", json_string_value(uplink), prelude);
    return LBSTATE_OK;
}

/* True: the daemon may keep or choose an uplink for the network of STEP. */
static bool lacks_uplink(const struct step *step)
{
    const json_t *record = step->input.json;

    return step->kind == FILE_KIND_NETWORK && step->op == STEP_APPLY && !is_uplink(record) &&
           !member_is(record, "type", "lan") && config_text(record, "network")[0] == '\0';
}

int pending_write(struct pending *pending, const struct step *step, struct prelude *prelude,
                  struct lbstate_error *error)
{
    int rv = LBSTATE_OK;

    if (pending->changes.n_entries == 0) {
        return LBSTATE_OK;
    }
    if (step->project != NULL) {
        write_change(pending, find(pending, FILE_KIND_PROJECT, NULL, "default"), prelude);
    }
    write_needs(pending, step, prelude);
    if (step->network != NULL && step->op != STEP_DELETE) {
        write_rivals(pending, find(pending, step->kind, NULL, step->name), RIVALS_MAX, prelude);
        rv = write_stored_uplink(pending, step->project, step->network, prelude, error);
    } else if (lacks_uplink(step)) {
        for (size_t i = 0; i < pending->n_uplinks; i++) {
            write_change(pending, pending->uplinks[i], prelude);
        }
        rv = write_stored_uplink(pending, step->project, step->name, prelude, error);
    }
    return rv;
}
