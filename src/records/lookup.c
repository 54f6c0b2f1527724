#include "records/lookup.h"

#include "entity/network.mapper.h"
#include "entity/project.mapper.h"
#include "rules/records/project.h"
#include "rules/records/rights.h"

#include <string.h>

int store_blame(int rv, const char *field, struct error *error)
{
    bool is_refusal = rv == ERROR_INVALID || rv == ERROR_FORBIDDEN || rv == ERROR_NOT_FOUND ||
                      rv == ERROR_CONFLICT;

    return is_refusal && error->field[0] == '\0' ? error_in_field(error, "%s", field) : rv;
}

int store_find_projects(struct store_tx *tx, const char *project,
                        struct store_projects *ret_projects, struct error *error)
{
    struct store_projects projects;
    int rv = rights_check_project(tx->rights, project, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = project_get_one(tx->db, project, tx->arena, &projects.requested, error);
    if (rv != ERROR_NONE) {
        error_prefix(error, "Failed to load project \"%s\": ", project);
        return store_blame(rv, "project", error);
    }
    projects.effective = projects.requested;
    if (!project_has_networks(&projects.requested)) {
        rv = rights_check_project(tx->rights, PROJECT_DEFAULT, error);
        if (rv != ERROR_NONE) {
            return rv;
        }
        rv = project_get_one(tx->db, PROJECT_DEFAULT, tx->arena, &projects.effective, error);
        if (rv != ERROR_NONE) {
            return error_prefix(error, "Failed to load project \"%s\": ", PROJECT_DEFAULT);
        }
    }
    *ret_projects = projects;
    return ERROR_NONE;
}

int store_find_in_default(struct store_tx *tx, const char *network, struct network *ret_network,
                          struct error *error)
{
    int64_t id;
    int rv = project_id(tx->db, PROJECT_DEFAULT, &id, error);

    return rv != ERROR_NONE ? rv
                            : network_get_one(tx->db, id, network, tx->arena, ret_network, error);
}

int store_find_network(struct store_tx *tx, const struct store_projects *projects,
                       const char *network, struct network *ret_network, struct error *error)
{
    int rv =
        network_get_one(tx->db, projects->effective.id, network, tx->arena, ret_network, error);

    if (rv != ERROR_NOT_FOUND || !project_shares_network(&projects->requested, network) ||
        !rights_have_project(tx->rights, PROJECT_DEFAULT)) {
        return rv;
    }
    error_clear(error);
    return store_find_in_default(tx, network, ret_network, error);
}

int store_check_not_shared(struct store_tx *tx, const struct project *project, const char *network,
                           struct error *error)
{
    struct network shared;
    int rv = project_shares_network(project, network)
                 ? store_find_in_default(tx, network, &shared, error)
                 : ERROR_NOT_FOUND;

    if (rv == ERROR_NOT_FOUND) {
        error_clear(error);
        return ERROR_NONE;
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    return error_set(error, ERROR_INVALID,
                     "Network name \"%s\" is reserved for a network shared from the default "
                     "project",
                     network);
}

int store_check_network_allowed(const struct store_projects *projects, const char *network,
                                struct error *error)
{
    if (!project_allows_network(&projects->requested, network)) {
        return error_set(error, ERROR_NOT_FOUND, "Network not found");
    }
    return ERROR_NONE;
}

int store_load_network(struct store_tx *tx, const struct store_projects *projects,
                       const char *network, struct network *ret_network, struct error *error)
{
    int rv =
        network_get_one(tx->db, projects->effective.id, network, tx->arena, ret_network, error);

    if (rv != ERROR_NONE) {
        return error_prefix(error, "Failed loading network: ");
    }
    return store_check_network_allowed(projects, network, error);
}

int store_follow_network(struct store_tx *tx, int64_t id, struct arena *arena,
                         struct network *ret_network, struct error *error)
{
    struct network_selector selector = network_by_id(id);
    struct network_list list;
    int rv = network_get_many(tx->db, &selector, 1, arena, &list, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (list.n_objects != 1) {
        return error_set(error, ERROR_CORRUPT, "A record refers to a network that doesn't exist");
    }
    *ret_network = list.objects[0];
    return ERROR_NONE;
}
