#include "records/projects/projects.h"

#include "entity/network.mapper.h"
#include "entity/project.mapper.h"
#include "entity/project.queries.h"
#include "records/dependents.h"
#include "records/kind.h"
#include "records/lookup.h"
#include "records/owners.h"
#include "rules/keys/config_key.h"
#include "rules/records/external_subnet.h"
#include "rules/records/project.h"
#include "rules/records/rights.h"
#include "rules/records/record_size.h"
#include "rules/keys/restricted_subnet.h"
#include "rules/text.h"

#include <string.h>

int store_project_log(struct store_tx *tx, const struct project *former,
                      const struct project *project, struct error *error)
{
    const char *name = (project != NULL ? project : former)->name;
    const struct change change = {.type = change_type_between(former, project),
                                  .kind = RECORD_PROJECT,
                                  .project = name,
                                  .name = name,
                                  .object = project,
                                  .former = former};

    return record_log(tx, change, error);
}

static struct store_project_request *from_base(struct store_request *base)
{
    return (struct store_project_request *)base;
}

static int find_owner(struct store_tx *tx, struct project *project, struct error *error)
{
    return owner_get(tx, RECORD_PROJECT, project->id, tx->arena, &project->owner, error);
}

static int find_users(struct store_tx *tx, struct store_project *project, struct error *error)
{
    return store_find_project_users(tx, &project->project, &project->used_by, &project->n_used_by,
                                    error);
}

int store_project_list(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_project_request *r = from_base(request);
    struct store_project *projects;
    struct project_list list;
    size_t n = 0;
    int rv;

    rv = project_get_many(tx->db, NULL, 0, tx->arena, &list, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    projects = arena_calloc(tx->arena, list.n_objects, sizeof *projects);
    if (projects == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < list.n_objects; i++) {
        if (!rights_have_project(tx->rights, list.objects[i].name)) {
            continue;
        }
        projects[n].project = list.objects[i];
        rv = find_users(tx, &projects[n++], error);
        if (rv != ERROR_NONE) {
            return rv;
        }
    }
    r->projects = projects;
    r->n_projects = n;
    return ERROR_NONE;
}

int store_project_get(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_project_request *r = from_base(request);
    struct store_project *project = arena_calloc(tx->arena, 1, sizeof *project);
    int rv;

    if (project == NULL) {
        return error_no_memory(error);
    }
    rv = rights_check_project(tx->rights, r->name, error);
    if (rv == ERROR_NONE) {
        rv = project_get_one(tx->db, r->name, tx->arena, &project->project, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = find_owner(tx, &project->project, error);
    if (rv == ERROR_NONE && !r->without_users) {
        rv = find_users(tx, project, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    r->projects = project;
    r->n_projects = 1;
    return ERROR_NONE;
}

int store_project_start(struct store_tx *tx, const char *name, int64_t *ret_revision,
                        struct error *error)
{
    *ret_revision = INT64_MAX;
    return query_project_start(tx->db, name, ret_revision, NULL, error);
}

static int check_restricted_subnet(struct store_tx *tx, int64_t default_id, const char *element,
                                   bool needs_uplink, struct error *error)
{
    struct restricted_subnet restricted;
    char text[IP_TEXT_SIZE];
    struct network uplink;
    bool routed = false;
    const char *name;
    int rv;

    rv = restricted_subnet_parse(element, &restricted, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    name = arena_memdup(tx->arena, restricted.uplink, restricted.uplink_size);
    if (name == NULL) {
        return error_no_memory(error);
    }
    rv = network_get_one(tx->db, default_id, name, tx->arena, &uplink, error);
    if (rv == ERROR_NOT_FOUND && !needs_uplink) {
        error_clear(error);
        return ERROR_NONE;
    }
    if (rv == ERROR_NOT_FOUND) {
        return error_set(error, ERROR_INVALID, "Invalid uplink network %s: Network not found",
                         TEXT_QUOTED(name));
    }
    if (rv == ERROR_NONE) {
        rv = external_subnet_is_routed(&restricted.subnet, &uplink, &routed, error);
    }
    if (rv == ERROR_NONE && !routed) {
        ip_subnet_format(&restricted.subnet, text);
        return error_set(error, ERROR_INVALID,
                         "Uplink network %s doesn't contain \"%s\" in its routes",
                         TEXT_QUOTED(name), text);
    }
    return rv;
}

/* restricted.networks.subnets may name only existing uplinks, and subnets that they route. Entries
 * that CURRENT, which may be NULL, has already are allowed. */
static int check_restricted_subnets(struct store_tx *tx, const struct project *current,
                                    const struct project *project, bool needs_uplinks,
                                    struct error *error)
{
    static const char key[] = "restricted.networks.subnets";
    const char *before = current == NULL ? "" : string_map_get_or_empty(&current->config, key);
    const char *value = string_map_get_or_empty(&project->config, key);
    struct project owner;
    struct text_list list;
    const char *element;
    int rv;

    if (value[0] == '\0') {
        return ERROR_NONE;
    }
    rv = project_get_one(tx->db, PROJECT_DEFAULT, tx->arena, &owner, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (!text_list_init(&list, value)) {
        return error_no_memory(error);
    }
    while (rv == ERROR_NONE && (element = text_list_next(&list)) != NULL) {
        if (!text_list_has(before, element)) {
            rv = check_restricted_subnet(tx, owner.id, element, needs_uplinks, error);
        }
    }
    text_list_close(&list);
    if (rv == ERROR_INVALID) {
        error_prefix(error, "Invalid project configuration key \"%s\" value: ", key);
        store_blame(rv, "config.restricted.networks.subnets", error);
    }
    return rv;
}

int store_project_check_subnets(struct store_tx *tx, const struct project *project,
                                struct error *error)
{
    return check_restricted_subnets(tx, NULL, project, false, error);
}

int store_project_create(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_project_request *r = from_base(request);
    struct project project = {
        .name = r->body->name,
        .description = r->body->description == NULL ? "" : r->body->description,
        .owner = r->owner,
    };
    int64_t id;
    int rv;

    rv = config_merge(&project.config, &r->body->config, false, tx->arena, &project.config, error);
    if (rv == ERROR_NONE) {
        rv = body_fill_added(&project_kind, &r->body->sent, NULL, tx->arena, &project, error);
    }
    if (rv == ERROR_NONE && r->checks_empty_keys) {
        rv = project_check_empty_keys(&r->body->config, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    config_drop_empty(&project.config);
    rv = project_fill_config(&project, tx->arena, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = project_validate(&project, error);
    if (rv == ERROR_NONE) {
        rv = check_restricted_subnets(tx, NULL, &project, true, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = store_tx_revision(tx, &project.revision, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = project_create(tx->db, &project, &id, error);
    if (rv != ERROR_NONE) {
        error_prefix(
            error, "Failed creating project \"%s\": Failed adding database record: ", project.name);
        return store_blame(rv, "name", error);
    }
    rv = owner_set(tx, RECORD_PROJECT, id, NULL, project.owner, error);
    return rv != ERROR_NONE ? rv : store_project_log(tx, NULL, &project, error);
}

/* Incus calls the config keys with this prefix a project's features. */
static bool is_feature(const char *key)
{
    return strncmp(key, "features.", strlen("features.")) == 0;
}

int store_project_check_features(const struct store_project *current, const struct project *changed,
                                 struct error *error)
{
    const struct string_map *maps[] = {&current->project.config, &changed->config};

    for (size_t m = 0; m < 2; m++) {
        for (size_t i = 0; i < maps[m]->n_pairs; i++) {
            const char *key = maps[m]->pairs[i].key;
            const char *before = string_map_get_or_empty(&current->project.config, key);
            const char *after = string_map_get_or_empty(&changed->config, key);

            if (!is_feature(key) || strcmp(before, after) == 0) {
                continue;
            }
            if (strcmp(current->project.name, PROJECT_DEFAULT) == 0) {
                return error_set(error, ERROR_INVALID,
                                 "You can't change the features of the default project");
            }
            /* A feature that isn't set can be set. Zones can be enabled, because until then a
             * project has none of its own. */
            if (!config_is_true(before) &&
                (!config_is_false(before) || strcmp(key, "features.networks.zones") == 0)) {
                continue;
            }
            if (current->n_used_by > 0) {
                return error_set(error, ERROR_INVALID,
                                 "Project feature \"%s\" cannot be %s on non-empty projects", key,
                                 config_is_true(before) ? "disabled" : "enabled");
            }
        }
    }
    return ERROR_NONE;
}

static int update(struct store_project_request *r, struct store_tx *tx,
                  const struct store_project *current, bool keeps_filled, struct error *error)
{
    struct project former = current->project;
    struct project changed = current->project;
    bool is_adopted = false;
    int rv;

    if (r->body->has_description) {
        changed.description = r->body->description;
    } else if (!r->patch) {
        changed.description = "";
    }
    rv = config_merge(&current->project.config, &r->body->config, r->patch, tx->arena,
                      &changed.config, error);
    if (rv == ERROR_NONE) {
        rv = body_apply_added(&project_kind, &r->body->sent, r->patch, tx->arena, &changed, error);
    }
    if (rv == ERROR_NONE && r->checks_empty_keys) {
        rv = project_check_empty_keys(&r->body->config, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    config_drop_empty(&changed.config);
    rv = keeps_filled ? project_keep_filled(&current->project, &changed, tx->arena, error)
                      : ERROR_NONE;
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = store_project_check_features(current, &changed, error);
    if (rv != ERROR_NONE) {
        return store_blame(rv, "config", error);
    }
    rv = project_validate(&changed, error);
    if (rv == ERROR_TOO_LARGE) {
        rv = record_check_size(&project_json, &current->project, &changed, error);
    }
    if (rv == ERROR_NONE) {
        rv = check_restricted_subnets(tx, &current->project, &changed, true, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = store_dependents_check_project(tx, current, &changed, error);
    if (rv != ERROR_NONE) {
        return store_blame(rv, "config", error);
    }
    /* The default project can't be deleted, so a prune of its set would always fail. */
    if (r->adopts && strcmp(changed.name, PROJECT_DEFAULT) != 0) {
        rv = owner_adopt(tx, RECORD_PROJECT, changed.id, r->owner, &is_adopted, error);
    }
    if (rv != ERROR_NONE ||
        (!is_adopted && json_type_equal(&project_json, &current->project, &changed))) {
        return rv;
    }
    rv = store_tx_revision(tx, &changed.revision, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = project_update(tx->db, current->project.name, &changed, error);
    if (rv == ERROR_NONE) {
        rv = find_owner(tx, &changed, error);
    }
    former.owner = is_adopted ? NULL : changed.owner;
    return rv != ERROR_NONE ? rv : store_project_log(tx, &former, &changed, error);
}

static int find_and_update(struct store_project_request *r, struct store_tx *tx, bool keeps_filled,
                           struct error *error)
{
    struct store_project current = {0};
    int rv;

    rv = project_get_one(tx->db, r->name, tx->arena, &current.project, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = find_users(tx, &current, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    return update(r, tx, &current, keeps_filled, error);
}

int store_project_update(struct store_request *request, struct store_tx *tx, struct error *error)
{
    return find_and_update(from_base(request), tx, false, error);
}

int store_project_apply(struct store_request *request, struct store_tx *tx, struct error *error)
{
    return find_and_update(from_base(request), tx, true, error);
}

static int name_is_taken(const char *name, struct error *error)
{
    return error_set(error, ERROR_CONFLICT, "A project named \"%s\" already exists", name);
}

int store_project_rename(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_project_request *r = from_base(request);
    struct store_project current = {0};
    struct project renamed;
    bool exists;
    int rv;

    if (strcmp(r->name, PROJECT_DEFAULT) == 0) {
        return error_set(error, ERROR_FORBIDDEN, "The 'default' project cannot be renamed");
    }
    rv = project_exists(tx->db, r->body->name, &exists, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (exists) {
        return name_is_taken(r->body->name, error);
    }
    rv = project_get_one(tx->db, r->name, tx->arena, &current.project, error);
    if (rv != ERROR_NONE) {
        return error_prefix(error, "Failed loading project \"%s\": ", r->name);
    }
    rv = find_users(tx, &current, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (current.n_used_by > 0) {
        return error_set(error, ERROR_INVALID, "Only empty projects can be renamed");
    }
    renamed = current.project;
    renamed.name = r->body->name;
    rv = store_tx_revision(tx, &renamed.revision, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = project_update(tx->db, r->name, &renamed, error);
    if (rv == ERROR_CONFLICT) {
        return name_is_taken(r->body->name, error);
    }
    if (rv == ERROR_NONE) {
        rv = find_owner(tx, &renamed, error);
    }
    if (rv == ERROR_NONE) {
        current.project.owner = renamed.owner;
        rv = store_project_log(tx, &current.project, NULL, error);
    }
    return rv != ERROR_NONE ? rv : store_project_log(tx, NULL, &renamed, error);
}

int store_project_delete(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_project_request *r = from_base(request);
    struct store_project current = {0};
    int rv;

    if (strcmp(r->name, PROJECT_DEFAULT) == 0) {
        return error_set(error, ERROR_FORBIDDEN, "The 'default' project cannot be deleted");
    }
    rv = project_get_one(tx->db, r->name, tx->arena, &current.project, error);
    if (rv != ERROR_NONE) {
        return error_prefix(error, "Fetch project \"%s\": ", r->name);
    }
    rv = find_users(tx, &current, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (current.n_used_by > 0) {
        return error_set(error, ERROR_INVALID, "Only empty projects can be removed.");
    }
    rv = find_owner(tx, &current.project, error);
    if (rv == ERROR_NONE) {
        rv = project_delete_by_name(tx->db, r->name, error);
    }
    return rv != ERROR_NONE ? rv : store_project_log(tx, &current.project, NULL, error);
}
