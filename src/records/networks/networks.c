#include "records/networks/networks.h"

#include "entity/cluster_member.mapper.h"
#include "entity/network.mapper.h"
#include "entity/network.queries.h"
#include "entity/project.mapper.h"
#include "records/addresses/served.h"
#include "records/addresses/uplink.h"
#include "records/addresses/whole_routes.h"
#include "records/dependents.h"
#include "records/kind.h"
#include "records/lookup.h"
#include "records/owners.h"
#include "rules/keys/config_key.h"
#include "rules/records/network.h"
#include "rules/records/network_state.h"
#include "rules/records/project.h"
#include "rules/records/tenant.h"
#include "store/schema.h"
#include "store/upgrade.h"

#include <stdlib.h>
#include <string.h>

int store_network_log(struct store_tx *tx, const struct network *former,
                      const struct network *network, struct error *error)
{
    const struct network *named = network != NULL ? network : former;
    const struct change change = {.type = change_type_between(former, network),
                                  .kind = RECORD_NETWORK,
                                  .project = named->project_name,
                                  .network = named->name,
                                  .name = named->name,
                                  .object = network,
                                  .former = former};

    return record_log(tx, change, error);
}

static struct store_network_request *from_base(struct store_request *base)
{
    return (struct store_network_request *)base;
}

/* The routes of a lan network grant addresses, so those whom they bound don't change them. */
static int check_may_change(struct store_tx *tx, const struct store_projects *projects,
                            const struct network *network, struct error *error)
{
    const struct project *project = &projects->requested;
    int rv = tenant_check_network(tx->rights, network, error);

    if (rv != ERROR_NONE || network->type != NETWORK_LAN || !project_is_restricted(project) ||
        strcmp(project->name, PROJECT_DEFAULT) == 0) {
        return rv;
    }
    if (!project_has_networks(project)) {
        return error_set(error, ERROR_FORBIDDEN,
                         "A restricted project can't create or change networks of type \"lan\" "
                         "unless it has features.networks");
    }
    return store_tx_require_schema(tx, SCHEMA_WITH_RIGHTS, error);
}

static int find_owner(struct store_tx *tx, struct network *network, struct error *error)
{
    return owner_get(tx, RECORD_NETWORK, network->id, tx->arena, &network->owner, error);
}

/* Finds the network that the request changes. */
static int find_network(struct store_network_request *r, struct store_tx *tx,
                        struct store_projects *ret_projects, struct network *ret_network,
                        struct error *error)
{
    int rv = store_find_projects(tx, r->project, ret_projects, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = store_load_network(tx, ret_projects, r->network, ret_network, error);
    if (rv == ERROR_NONE) {
        rv = find_owner(tx, ret_network, error);
    }
    return rv != ERROR_NONE ? rv : check_may_change(tx, ret_projects, ret_network, error);
}

int store_network_compare(const void *a, const void *b)
{
    const struct store_network *x = a;
    const struct store_network *y = b;
    int order = strcmp(x->network.project_name, y->network.project_name);

    return order != 0 ? order : strcmp(x->network.name, y->network.name);
}

/* The users of an uplink may be in any project. */
static void hide_users(const struct rights *rights, struct store_network *network)
{
    size_t n = 0;

    for (size_t i = 0; i < network->n_used_by; i++) {
        if (rights_have_project(rights, network->used_by[i].project)) {
            network->used_by[n++] = network->used_by[i];
        }
    }
    network->n_used_by = n;
}

/* Sets the request's outputs to RESULT. */
static int return_networks(struct store_network_request *r, struct store_tx *tx,
                           struct store_network *result, size_t n_networks, struct error *error)
{
    if (n_networks > 1) {
        qsort(result, n_networks, sizeof *result, store_network_compare);
    }
    for (size_t i = 0; r->with_users && i < n_networks; i++) {
        int rv = store_find_network_users(tx, &result[i].network, &result[i].used_by,
                                          &result[i].n_used_by, error);

        if (rv != ERROR_NONE) {
            return rv;
        }
        hide_users(tx->rights, &result[i]);
    }
    r->networks = result;
    r->n_networks = n_networks;
    return ERROR_NONE;
}

static int return_network(struct store_network_request *r, struct store_tx *tx,
                          const struct network *network, struct error *error)
{
    struct store_network *result = arena_calloc(tx->arena, 1, sizeof *result);

    if (result == NULL) {
        return error_no_memory(error);
    }
    result->network = *network;
    return return_networks(r, tx, result, 1, error);
}

/* Reads the networks of "default" that the requested project shares. LIST is empty if it shares
 * none. */
static int find_shared(struct store_tx *tx, const struct store_projects *projects,
                       struct network_list *list, struct error *error)
{
    const char *access =
        string_map_get_or_empty(&projects->requested.config, "restricted.networks.access");
    struct network_selector selector;
    struct project owner;
    int rv;

    *list = (struct network_list){0};
    if (access[0] == '\0' || !project_has_networks(&projects->requested) ||
        !rights_have_project(tx->rights, PROJECT_DEFAULT)) {
        return ERROR_NONE;
    }
    rv = project_get_one(tx->db, PROJECT_DEFAULT, tx->arena, &owner, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    selector = network_by_project_id(owner.id);
    return network_get_many(tx->db, &selector, 1, tx->arena, list, error);
}

static bool has_network(const struct network_list *list, const char *name)
{
    for (size_t i = 0; i < list->n_objects; i++) {
        if (strcmp(list->objects[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* Lists the networks of all projects that tx->rights have. */
static int list_granted(struct store_network_request *r, struct store_tx *tx, struct error *error)
{
    struct store_network *result;
    struct network_list list;
    size_t n = 0;
    int rv = network_get_many(tx->db, NULL, 0, tx->arena, &list, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    result = arena_calloc(tx->arena, list.n_objects, sizeof *result);
    if (result == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < list.n_objects; i++) {
        if (rights_have_project(tx->rights, list.objects[i].project_name)) {
            result[n++].network = list.objects[i];
        }
    }
    return return_networks(r, tx, result, n, error);
}

int store_network_list(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_network_request *r = from_base(request);
    struct network_list shared = {0};
    struct network_selector selector;
    struct store_projects projects;
    struct store_network *result;
    struct network_list list;
    size_t n = 0;
    int rv;

    if (r->all_projects && rights_are_restricted(tx->rights)) {
        return list_granted(r, tx, error);
    }
    rv = store_find_projects(tx, r->project, &projects, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    selector = network_by_project_id(projects.effective.id);
    rv = network_get_many(tx->db, &selector, r->all_projects ? 0 : 1, tx->arena, &list, error);
    if (rv == ERROR_NONE && !r->all_projects) {
        rv = find_shared(tx, &projects, &shared, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    result = arena_calloc(tx->arena, list.n_objects + shared.n_objects, sizeof *result);
    if (result == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < list.n_objects; i++) {
        if (project_allows_network(&projects.requested, list.objects[i].name)) {
            result[n++].network = list.objects[i];
        }
    }
    for (size_t i = 0; i < shared.n_objects; i++) {
        const char *name = shared.objects[i].name;

        if (project_shares_network(&projects.requested, name) &&
            project_allows_network(&projects.requested, name) && !has_network(&list, name)) {
            result[n++].network = shared.objects[i];
        }
    }
    return return_networks(r, tx, result, n, error);
}

int store_network_get(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_network_request *r = from_base(request);
    struct store_projects projects;
    struct network network;
    int rv;

    rv = store_find_projects(tx, r->project, &projects, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = r->is_exact ? network_get_one(tx->db, projects.requested.id, r->network, tx->arena,
                                       &network, error)
                     : store_find_network(tx, &projects, r->network, &network, error);
    if (rv == ERROR_NONE && !r->is_exact) {
        rv = store_check_network_allowed(&projects, r->network, error);
    }
    if (rv == ERROR_NONE) {
        rv = find_owner(tx, &network, error);
    }
    return rv != ERROR_NONE ? rv : return_network(r, tx, &network, error);
}

int store_network_leases(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_network_request *r = from_base(request);
    struct store_projects projects;
    struct network network;
    int rv;

    rv = store_find_projects(tx, r->project, &projects, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = store_find_network(tx, &projects, r->network, &network, error);
    if (rv != ERROR_NONE) {
        return error_prefix(error, "Failed loading network: ");
    }
    rv = store_check_network_allowed(&projects, r->network, error);
    return rv != ERROR_NONE ? rv : return_network(r, tx, &network, error);
}

int store_network_check_limit(struct store_tx *tx, const struct project *project,
                              struct error *error)
{
    int64_t count;
    int rv;

    if (project_allows_networks(project, SIZE_MAX)) {
        return ERROR_NONE;
    }
    rv = query_networks_count_by_project(tx->db, project->id, &count, error);
    if (rv == ERROR_NONE && !project_allows_networks(project, (size_t)count + 1)) {
        return error_set(error, ERROR_INVALID, "Networks limit has been reached for project");
    }
    return rv;
}

/* Checks that the requested project may have a network with this name. */
static int check_name_allowed(struct store_tx *tx, const struct store_projects *projects,
                              const char *name, struct error *error)
{
    if (!project_allows_network(&projects->requested, name)) {
        return error_set(error, ERROR_FORBIDDEN, "Network not allowed in project");
    }
    return store_check_not_shared(tx, &projects->requested, name, error);
}

/* Returns the error for a request with ?target=. Incus has some config keys per member, but here
 * the whole config belongs to the cluster. */
static int refuse_target(struct store_network_request *r, struct store_tx *tx,
                         const struct network *network, struct error *error)
{
    struct cluster_member member;
    struct error no_member;
    int rv;

    rv = network_refuse_target(network->type, &r->body->config, network->description, error);
    if (rv != ERROR_NOT_FOUND) {
        return rv;
    }
    rv = cluster_member_get_one(tx->db, r->target, tx->arena, &member, &no_member);
    if (rv == ERROR_NOT_FOUND) {
        return rv;
    }
    if (rv != ERROR_NONE) {
        *error = no_member;
        return rv;
    }
    return error_set(error, ERROR_INVALID,
                     "A network has the same config on all members: create it without a target");
}

static int prepare(struct store_network_request *r, struct store_tx *tx,
                   const struct store_projects *projects, struct network *network,
                   struct error *error)
{
    bool in_default = strcmp(projects->effective.name, PROJECT_DEFAULT) == 0;
    const char *type = r->body->type;
    struct network uplink;
    bool exists;
    int rv;

    rv = check_name_allowed(tx, projects, network->name, error);
    if (rv != ERROR_NONE) {
        return store_blame(rv, "name", error);
    }
    if (type == NULL || type[0] == '\0') {
        type = in_default ? "bridge" : "ovn";
    }
    if (!network_type_parse(type, &network->type)) {
        error_set(error, ERROR_INVALID, "Unknown driver");
        return error_in_field(error, "type");
    }
    if (!in_default && network_type_is_uplink(network->type)) {
        error_set(error, ERROR_INVALID, "Network type does not support non-default projects");
        return error_in_field(error, "type");
    }
    rv = store_blame(check_may_change(tx, projects, network, error), "type", error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (r->target != NULL) {
        return refuse_target(r, tx, network, error);
    }
    rv = network_exists(tx->db, projects->effective.id, network->name, &exists, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (exists) {
        error_set(error, ERROR_CONFLICT, "Network \"%s\" already exists", network->name);
        return error_in_field(error, "name");
    }
    rv = store_network_check_limit(tx, &projects->effective, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv =
        config_merge(&network->config, &r->body->config, false, tx->arena, &network->config, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    config_drop_empty(&network->config);
    rv = tenant_check_network(tx->rights, network, error);
    if (rv == ERROR_NONE) {
        rv = network_fill_config(network, true, r->seed, tx->arena, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = store_uplink_choose(tx, network, &projects->effective, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = network_validate(network, error);
    if (rv == ERROR_NONE && r->checks_empty_keys) {
        rv = network_check_empty_keys(network, &r->body->config, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = store_uplink_find(tx, NULL, network, &projects->effective, &uplink, error);
    if (rv != ERROR_NONE || !network->uplink_id.set) {
        return rv;
    }
    rv = store_uplink_check_subnets(NULL, network, &uplink, &projects->effective, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    return store_uplink_choose_addresses(tx, NULL, network, &uplink, r->seed, error);
}

static int hold(struct store_tx *tx, const struct network *network, struct error *error)
{
    int rv = store_uplink_check_overlaps(tx, network, error);

    return rv != ERROR_NONE ? rv : store_uplink_hold(tx, network, error);
}

int store_network_create(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_network_request *r = from_base(request);
    struct network network = {
        .name = r->body->name,
        .description = r->body->description == NULL ? "" : r->body->description,
        .state = NETWORK_CREATED,
        .owner = r->owner,
    };
    struct store_projects projects;
    int rv;

    rv = store_find_projects(tx, r->project, &projects, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    network.project_id = projects.effective.id;
    network.project_name = projects.effective.name;
    rv = body_fill_added(&network_kind, &r->body->sent, NULL, tx->arena, &network, error);
    if (rv == ERROR_NONE) {
        rv = prepare(r, tx, &projects, &network, error);
    }
    if (rv == ERROR_NONE) {
        rv = whole_routes_check_network(tx, NULL, &network, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = store_tx_revision(tx, &network.revision, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    request->result = projects.effective.name;
    rv = network_create(tx->db, &network, &network.id, error);
    if (rv == ERROR_CONFLICT) {
        return error_set(error, ERROR_CONFLICT, "Network \"%s\" already exists", network.name);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = hold(tx, &network, error);
    if (rv == ERROR_NONE) {
        rv = owner_set(tx, RECORD_NETWORK, network.id, NULL, network.owner, error);
    }
    return rv != ERROR_NONE ? rv : store_network_log(tx, NULL, &network, error);
}

/* Applies BODY to a copy of CURRENT, replacing or patching it. */
static int merge(const struct network *current, const struct network_body *body, bool patch,
                 struct arena *arena, struct network *ret_network, struct error *error)
{
    struct network network = *current;
    int rv;

    if (body->has_description) {
        network.description = body->description;
    } else if (!patch) {
        network.description = "";
    }
    rv = config_merge(&current->config, &body->config, patch, arena, &network.config, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    config_drop_empty(&network.config);
    *ret_network = network;
    return body_apply_added(&network_kind, &body->sent, patch, arena, ret_network, error);
}

/* Sets the defaults of NETWORK, the new version of CURRENT, and checks it. */
static int prepare_change(struct store_network_request *r, struct store_tx *tx,
                          const struct project *project, const struct network *current,
                          struct network *network, struct error *error)
{
    struct network uplink;
    int rv;

    rv = network_fill_config(network, false, r->seed, tx->arena, error);
    if (rv == ERROR_NONE) {
        rv = store_uplink_choose(tx, network, project, error);
    }
    if (rv == ERROR_NONE) {
        rv = network_validate_change(current, network, error);
    }
    if (rv == ERROR_NONE) {
        rv = store_uplink_find(tx, current, network, project, &uplink, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = store_uplink_inherit_addresses(current, network, &uplink, tx->arena, error);
    if (rv == ERROR_NONE && network->uplink_id.set) {
        rv = store_uplink_check_subnets(current, network, &uplink, project, error);
        if (rv == ERROR_NONE) {
            rv = store_uplink_choose_addresses(tx, current, network, &uplink, r->seed, error);
        }
    }
    if (rv == ERROR_NONE && network_is_served(network) && !network_is_served(current)) {
        rv = store_blame(served_check_network(tx, network, error), "config.traffic.serve", error);
    }
    if (rv == ERROR_NONE) {
        rv = whole_routes_check_network(tx, current, network, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    return store_blame(store_dependents_check_network(tx, current, network, error), "config",
                       error);
}

static int update(struct store_network_request *r, struct store_tx *tx,
                  const struct store_projects *projects, const struct network *current,
                  bool keeps_filled, struct error *error)
{
    const char *type = network_type_name(current->type);
    bool is_adopted = false;
    struct network network;
    int rv;

    if (r->checks_type && r->body->type != NULL && strcmp(r->body->type, type) != 0) {
        error_set(error, ERROR_INVALID,
                  "type: expected \"%s\", the type of the network. To change the type, delete the "
                  "network and create it again",
                  type);
        return error_in_field(error, "type");
    }
    rv = merge(current, r->body, r->patch, tx->arena, &network, error);
    if (rv == ERROR_NONE) {
        rv = tenant_check_network(tx->rights, &network, error);
    }
    if (rv == ERROR_NONE && r->checks_empty_keys) {
        rv = network_check_empty_keys(current, &r->body->config, error);
    }
    if (rv == ERROR_NONE && keeps_filled) {
        rv = network_keep_filled(current, &network, tx->arena, error);
    }
    if (rv == ERROR_NONE) {
        rv = prepare_change(r, tx, &projects->effective, current, &network, error);
    }
    if (rv == ERROR_NONE && keeps_filled) {
        rv = network_check_volatile(&r->body->config, &network, error);
    }
    if (rv == ERROR_NONE && r->adopts) {
        rv = owner_adopt(tx, RECORD_NETWORK, current->id, r->owner, &is_adopted, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (is_adopted) {
        network.owner = r->owner;
    } else if (json_type_equal(&network_json, current, &network)) {
        return ERROR_NONE;
    }
    rv = store_tx_revision(tx, &network.revision, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = network_update(tx->db, current->project_id, current->name, &network, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = hold(tx, &network, error);
    return rv != ERROR_NONE ? rv : store_network_log(tx, current, &network, error);
}

static int find_and_update(struct store_network_request *r, struct store_tx *tx, bool keeps_filled,
                           struct error *error)
{
    struct store_projects projects;
    struct network current;
    int rv;

    rv = find_network(r, tx, &projects, &current, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    r->base.result = projects.effective.name;
    return update(r, tx, &projects, &current, keeps_filled, error);
}

int store_network_update(struct store_request *request, struct store_tx *tx, struct error *error)
{
    return find_and_update(from_base(request), tx, false, error);
}

int store_network_apply(struct store_request *request, struct store_tx *tx, struct error *error)
{
    return find_and_update(from_base(request), tx, true, error);
}

int store_network_rename(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_network_request *r = from_base(request);
    struct store_projects projects;
    struct network network;
    struct network renamed;
    int rv;

    rv = find_network(r, tx, &projects, &network, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = store_check_not_shared(tx, &projects.requested, r->body->name, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = store_dependents_check_removal(tx, &network, "Network is currently in use", error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    renamed = network;
    renamed.name = r->body->name;
    rv = network_validate_change(&network, &renamed, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    request->result = projects.effective.name;
    rv = store_tx_revision(tx, &renamed.revision, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = network_update(tx->db, network.project_id, network.name, &renamed, error);
    if (rv == ERROR_CONFLICT) {
        return error_set(error, ERROR_CONFLICT, "Network \"%s\" already exists", r->body->name);
    }
    if (rv == ERROR_NONE) {
        rv = store_network_log(tx, &network, NULL, error);
    }
    return rv != ERROR_NONE ? rv : store_network_log(tx, NULL, &renamed, error);
}

int store_network_delete(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_network_request *r = from_base(request);
    struct store_projects projects;
    struct network network;
    int rv;

    rv = find_network(r, tx, &projects, &network, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = store_dependents_check_removal(tx, &network, "The network is currently in use", error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    request->result = projects.effective.name;
    rv = network_delete_by_id(tx->db, network.id, error);
    return rv != ERROR_NONE ? rv : store_network_log(tx, &network, NULL, error);
}
