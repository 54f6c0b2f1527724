#include "records/backup/restore.h"

#include "entity/project.mapper.h"
#include "records/dependents.h"
#include "records/owners.h"
#include "records/projects/projects.h"
#include "rules/keys/config_key.h"
#include "rules/records/project.h"

#include <string.h>

/* Without features.networks, no request would find the project's networks. */
static int check_networks_stay(const struct store_project *current, const struct project *project,
                               struct error *error)
{
    if (current->n_used_by > 0 && project_has_networks(&current->project) &&
        !project_has_networks(project) && strcmp(project->name, PROJECT_DEFAULT) != 0) {
        error_set(error, ERROR_INVALID,
                  "Project \"%s\" has networks of its own, so it needs features.networks: delete "
                  "them first",
                  project->name);
        return error_in_field(error, "config.features.networks");
    }
    return ERROR_NONE;
}

/* CURRENT is NULL for a new project. */
static int warn(struct store_tx *tx, const struct store_project *current,
                const struct project *project, struct warnings *warnings, struct error *error)
{
    int rv = warnings_tolerate(warnings, project_validate(project, error), error);

    if (rv == ERROR_NONE) {
        rv = warnings_tolerate(warnings, store_project_check_subnets(tx, project, error), error);
    }
    if (rv != ERROR_NONE || current == NULL) {
        return rv;
    }
    rv = warnings_tolerate(warnings, store_project_check_features(current, project, error), error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    return warnings_tolerate(warnings, store_dependents_check_project(tx, current, project, error),
                             error);
}

static int put(struct store_tx *tx, const struct store_project *current, struct project *project,
               struct warnings *warnings, struct error *error)
{
    int rv = project_check_syntax(project, error);

    if (rv == ERROR_NONE && warnings != NULL) {
        rv = warn(tx, current, project, warnings, error);
    }
    if (rv == ERROR_NONE) {
        rv = store_tx_revision(tx, &project->revision, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = current == NULL ? project_create(tx->db, project, &project->id, error)
                         : project_update(tx->db, project->name, project, error);
    if (rv == ERROR_NONE) {
        rv = owner_set(tx, RECORD_PROJECT, project->id,
                       current == NULL ? NULL : current->project.owner, project->owner, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    return store_project_log(tx, current == NULL ? NULL : &current->project, project, error);
}

static int replace(struct store_tx *tx, struct store_project *current, struct project *project,
                   struct warnings *warnings, struct error *error)
{
    int rv = owner_get(tx, RECORD_PROJECT, current->project.id, tx->arena, &current->project.owner,
                       error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (owner_equal(current->project.owner, project->owner) &&
        json_type_equal(&project_json, &current->project, project)) {
        return ERROR_NONE;
    }
    project->id = current->project.id;
    rv = store_find_project_users(tx, &current->project, &current->used_by, &current->n_used_by,
                                  error);
    if (rv == ERROR_NONE) {
        rv = check_networks_stay(current, project, error);
    }
    return rv != ERROR_NONE ? rv : put(tx, current, project, warnings, error);
}

int store_project_restore(struct store_request *request, struct store_tx *tx,
                          struct warnings *warnings, struct error *error)
{
    const struct store_project_request *r = (const struct store_project_request *)request;
    struct project project = {
        .name = r->name,
        .description = r->body->description == NULL ? "" : r->body->description,
        .owner = r->owner,
    };
    struct store_project current = {0};
    bool is_new;
    int rv = warnings_tolerate(warnings, project_check_empty_keys(&r->body->config, error), error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (!string_map_copy(&project.config, tx->arena, &r->body->config)) {
        return error_no_memory(error);
    }
    config_drop_empty(&project.config);
    rv = project_get_one(tx->db, project.name, tx->arena, &current.project, error);
    is_new = rv == ERROR_NOT_FOUND;
    if (is_new) {
        error_clear(error);
        rv = project_validate_name(project.name, error);
    }
    if (rv == ERROR_NONE) {
        rv = body_fill_added(&project_kind, &r->body->sent, is_new ? NULL : &current.project,
                             tx->arena, &project, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    return is_new ? put(tx, NULL, &project, warnings, error)
                  : replace(tx, &current, &project, warnings, error);
}
