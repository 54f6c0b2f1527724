#include "records/backup/restore.h"

#include "entity/external_address.mapper.h"
#include "entity/network.mapper.h"
#include "records/addresses/served.h"
#include "records/addresses/uplink.h"
#include "records/addresses/whole_routes.h"
#include "records/dependents.h"
#include "records/lookup.h"
#include "records/networks/networks.h"
#include "records/owners.h"
#include "rules/keys/config_key.h"
#include "rules/records/network.h"
#include "rules/records/project.h"
#include "rules/text.h"

#include <string.h>

struct restore {
    struct store_tx *tx;
    bool is_checked;
    struct store_projects projects;
    const struct network *current; /* NULL: the network is new. */
    struct network network;
    struct network uplink; /* If NETWORK has an uplink_id. */
};

static int find_project(struct restore *restore, const char *name, struct error *error)
{
    const struct store_projects *projects = &restore->projects;
    int rv = store_find_projects(restore->tx, name, &restore->projects, error);

    if (rv == ERROR_NONE && projects->effective.id != projects->requested.id) {
        error_set(error, ERROR_INVALID,
                  "Project \"%s\" has no networks of its own: it lacks features.networks", name);
        return error_in_field(error, "project");
    }
    return rv;
}

/* TYPE is NULL if the record names none. */
static int set_type(struct restore *restore, const char *type, struct error *error)
{
    struct network *network = &restore->network;
    const struct network *current = restore->current;

    if (type == NULL || !network_type_parse(type, &network->type)) {
        error_set(error, ERROR_INVALID, "type: expected bridge, ovn, physical or lan");
    } else if (current != NULL && current->type != network->type) {
        error_set(error, ERROR_INVALID,
                  "type: the network exists with the type \"%s\": delete it first",
                  network_type_name(current->type));
    } else if (network_type_is_uplink(network->type) &&
               strcmp(network->project_name, PROJECT_DEFAULT) != 0) {
        error_set(error, ERROR_INVALID, "Network type does not support non-default projects");
    } else {
        return ERROR_NONE;
    }
    return error_in_field(error, "type");
}

/* Finds the uplink, whatever the project allows. */
static int find_uplink(struct restore *restore, struct error *error)
{
    const struct project unrestricted = {.name = PROJECT_DEFAULT};
    int rv = store_uplink_find(restore->tx, restore->current, &restore->network, &unrestricted,
                               &restore->uplink, error);

    if (rv == ERROR_INVALID) {
        error_set(error, ERROR_INVALID,
                  "The default project has no bridge or physical network %s: restore it first",
                  TEXT_QUOTED(string_map_get_or_empty(&restore->network.config, "network")));
        return error_in_field(error, "config.network");
    }
    return rv;
}

/* -- Warnings -------------------------------------------------------------- */

static int check_rules(const struct restore *restore, struct error *error)
{
    return network_validate(&restore->network, error);
}

static int check_project(const struct restore *restore, struct error *error)
{
    const struct project *project = &restore->projects.effective;
    const struct network *network = &restore->network;

    if (network->uplink_id.set && !project_allows_uplink(project, restore->uplink.name)) {
        return error_set(error, ERROR_FORBIDDEN,
                         "Project doesn't have %s in restricted.networks.uplinks",
                         TEXT_QUOTED(restore->uplink.name));
    }
    return ERROR_NONE;
}

static int check_name(const struct restore *restore, struct error *error)
{
    return store_check_not_shared(restore->tx, &restore->projects.effective, restore->network.name,
                                  error);
}

static int check_limit(const struct restore *restore, struct error *error)
{
    return restore->current != NULL
               ? ERROR_NONE
               : store_network_check_limit(restore->tx, &restore->projects.effective, error);
}

static int check_subnets(const struct restore *restore, struct error *error)
{
    return !restore->network.uplink_id.set
               ? ERROR_NONE
               : store_uplink_check_subnets(NULL, &restore->network, &restore->uplink,
                                            &restore->projects.effective, error);
}

static int check_addresses(const struct restore *restore, struct error *error)
{
    return !restore->network.uplink_id.set
               ? ERROR_NONE
               : store_uplink_check_addresses(&restore->network, &restore->uplink, error);
}

static int check_overlaps(const struct restore *restore, struct error *error)
{
    return store_uplink_check_overlaps(restore->tx, &restore->network, error);
}

static int check_dependents(const struct restore *restore, struct error *error)
{
    return restore->current == NULL ? ERROR_NONE
                                    : store_dependents_check_network(restore->tx, restore->current,
                                                                     &restore->network, error);
}

/* Release 0.3.0 has stored such routes, and the nodes refuse to offer them. */
static int check_whole_routes(const struct restore *restore, struct error *error)
{
    return whole_routes_check_network(restore->tx, restore->current, &restore->network, error);
}

static int warn(const struct restore *restore, struct warnings *warnings, struct error *error)
{
    static int (*const checks[])(const struct restore *restore, struct error *error) = {
        check_rules,     check_project,  check_name,       check_limit,        check_subnets,
        check_addresses, check_overlaps, check_dependents, check_whole_routes,
    };
    int rv = ERROR_NONE;

    for (size_t i = 0; rv == ERROR_NONE && i < sizeof checks / sizeof checks[0]; i++) {
        rv = warnings_tolerate(warnings, checks[i](restore, error), error);
    }
    return rv;
}

/* -- Writing --------------------------------------------------------------- */

static int move_address(const struct restore *restore, const char *address, struct error *error)
{
    const int64_t from = restore->current->uplink_id.value;
    struct external_address held;
    int rv =
        external_address_get_one(restore->tx->db, from, address, restore->tx->arena, &held, error);

    if (rv == ERROR_NONE) {
        rv = external_address_delete_many_by_uplink_id_and_address(restore->tx->db, from, address,
                                                                   NULL, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    held.uplink_id = restore->network.uplink_id.value;
    rv = external_address_create(restore->tx->db, &held, error);
    if (rv == ERROR_CONFLICT) {
        error_set(error, ERROR_CONFLICT,
                  "The network listens on \"%s\", which another network has on uplink %s", address,
                  TEXT_QUOTED(restore->uplink.name));
    }
    return rv;
}

/* If the network gets another uplink, reserves the addresses of its frontends there. */
static int move_frontends(const struct restore *restore, struct error *error)
{
    const struct network *current = restore->current;
    const struct opt_i64 *uplink_id = &restore->network.uplink_id;
    struct store_user *users;
    size_t n_users;
    int rv;

    if (!current->uplink_id.set ||
        (uplink_id->set && uplink_id->value == current->uplink_id.value)) {
        return ERROR_NONE;
    }
    rv = store_find_network_users(restore->tx, current, &users, &n_users, error);
    if (rv == ERROR_NONE && n_users > 0 && !uplink_id->set) {
        rv = error_set(error, ERROR_INVALID,
                       "The network needs an uplink for %s \"%s\": delete its load balancers and "
                       "forwards first",
                       record_entity(users[0].kind)->noun, users[0].listen_address);
    }
    for (size_t i = 0; rv == ERROR_NONE && i < n_users; i++) {
        rv = move_address(restore, users[i].listen_address, error);
    }
    return store_blame(rv, "config.network", error);
}

static int replace(struct restore *restore, struct error *error)
{
    const struct network *network = &restore->network;
    int rv = ERROR_NONE;

    if (network_is_served(network) && !network_is_served(restore->current) &&
        !restore->is_checked) {
        rv = store_blame(served_check_network(restore->tx, network, error), "config.traffic.serve",
                         error);
    }
    if (rv == ERROR_NONE) {
        rv = move_frontends(restore, error);
    }
    return rv != ERROR_NONE ? rv
                            : network_update(restore->tx->db, network->project_id, network->name,
                                             network, error);
}

static int put(struct restore *restore, struct warnings *warnings, struct error *error)
{
    const bool is_new = restore->current == NULL;
    struct network *network = &restore->network;
    struct store_tx *tx = restore->tx;
    int rv = network_check_syntax(network, error);

    if (rv == ERROR_NONE) {
        rv = find_uplink(restore, error);
    }
    if (rv == ERROR_NONE && warnings != NULL) {
        rv = warn(restore, warnings, error);
    }
    if (rv == ERROR_NONE) {
        rv = store_tx_revision(tx, &network->revision, error);
    }
    if (rv == ERROR_NONE) {
        rv =
            is_new ? network_create(tx->db, network, &network->id, error) : replace(restore, error);
    }
    if (rv == ERROR_NONE) {
        rv = store_uplink_hold(tx, network, error);
    }
    if (rv == ERROR_NONE) {
        rv = owner_set(tx, RECORD_NETWORK, network->id, is_new ? NULL : restore->current->owner,
                       network->owner, error);
    }
    return rv != ERROR_NONE ? rv : store_network_log(tx, restore->current, network, error);
}

static bool is_stored(const struct restore *restore)
{
    const struct network *current = restore->current;

    return current != NULL && owner_equal(current->owner, restore->network.owner) &&
           json_type_equal(&network_json, current, &restore->network);
}

int store_network_restore(struct store_request *request, struct store_tx *tx,
                          struct warnings *warnings, struct error *error)
{
    const struct store_network_request *r = (const struct store_network_request *)request;
    struct restore restore = {.tx = tx, .is_checked = r->is_checked};
    struct network *network = &restore.network;
    struct network current;
    int rv = find_project(&restore, r->project, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    request->result = restore.projects.effective.name;
    *network = (struct network){
        .project_id = restore.projects.effective.id,
        .project_name = restore.projects.effective.name,
        .name = r->network,
        .description = r->body->description == NULL ? "" : r->body->description,
        .state = NETWORK_CREATED,
        .owner = r->owner,
    };
    if (!string_map_copy(&network->config, tx->arena, &r->body->config)) {
        return error_no_memory(error);
    }
    config_drop_empty(&network->config);
    rv = network_get_one(tx->db, network->project_id, network->name, tx->arena, &current, error);
    if (rv == ERROR_NONE) {
        restore.current = &current;
        network->id = current.id;
        rv = owner_get(tx, RECORD_NETWORK, current.id, tx->arena, &current.owner, error);
    } else if (rv == ERROR_NOT_FOUND) {
        error_clear(error);
        rv = network_validate_name(network->name, error);
    }
    if (rv == ERROR_NONE) {
        rv = set_type(&restore, r->body->type, error);
    }
    if (rv == ERROR_NONE) {
        rv = body_fill_added(&network_kind, &r->body->sent, restore.current, tx->arena, network,
                             error);
    }
    if (rv == ERROR_NONE) {
        rv = warnings_tolerate(warnings, network_check_empty_keys(network, &r->body->config, error),
                               error);
    }
    return rv != ERROR_NONE || is_stored(&restore) ? rv : put(&restore, warnings, error);
}
