#include "records/projects/project_clear.h"

#include "entity/network.mapper.h"
#include "entity/project.mapper.h"
#include "records/frontends/frontend_record.h"
#include "records/frontends/frontends.h"
#include "records/networks/networks.h"
#include "records/owners.h"
#include "records/traffic/traffic_records.h"
#include "records/users.h"
#include "rules/records/project.h"
#include "store/tx_steps.h"

#include <string.h>

static int delete_frontend(struct store_tx *tx, const struct network *network,
                           const struct store_user *user, struct error *error)
{
    struct frontend_record record = {.kind = user->kind};
    int rv = frontend_record_get(tx, network->id, user->listen_address, &record, error);

    if (rv == ERROR_NONE) {
        rv = owner_get(tx, record.kind, record.frontend.id, tx->arena,
                       frontend_record_owner(&record), error);
    }
    if (rv == ERROR_NONE) {
        rv = frontend_record_delete(tx, &record, error);
    }
    if (rv == ERROR_NONE) {
        rv = store_frontend_log(tx, network, &record, NULL, error);
    }
    return rv != ERROR_NONE ? rv : traffic_records_delete(tx, network, user->listen_address, error);
}

static int delete_frontends(struct store_tx *tx, const struct network *network,
                            const struct store_steps *steps, struct error *error)
{
    struct arena *arena = tx->arena;
    struct store_user *users = NULL;
    size_t n_users = 0;
    int rv = store_find_network_users(tx, network, &users, &n_users, error);

    for (size_t i = 0; rv == ERROR_NONE && i < n_users; i++) {
        struct arena scratch = {0}; /* Only one record at a time is in memory. */

        tx->arena = &scratch;
        rv = delete_frontend(tx, network, &users[i], error);
        tx->arena = arena;
        arena_close(&scratch);
        if (rv == ERROR_NONE) {
            rv = store_steps_check(steps, tx, error);
        }
    }
    return rv;
}

/* Only "default" has uplinks, so no other network depends on NETWORK. */
static int delete_network(struct store_tx *tx, struct network *network, struct store_steps *steps,
                          struct error *error)
{
    int rv = delete_frontends(tx, network, steps, error);

    steps->n_config_keys += network->config.n_pairs;
    if (rv == ERROR_NONE) {
        rv = owner_get(tx, RECORD_NETWORK, network->id, tx->arena, &network->owner, error);
    }
    if (rv == ERROR_NONE) {
        rv = network_delete_by_id(tx->db, network->id, error);
    }
    if (rv == ERROR_NONE) {
        rv = store_network_log(tx, network, NULL, error);
    }
    return rv != ERROR_NONE ? rv : store_steps_check(steps, tx, error);
}

int store_project_clear(struct store_tx *tx, const char *name, struct error *error)
{
    struct store_steps steps = store_steps_begin(tx);
    struct network_selector selector;
    struct network_list networks;
    struct project project;
    int rv;

    if (strcmp(name, PROJECT_DEFAULT) == 0) {
        return ERROR_NONE;
    }
    rv = project_get_one(tx->db, name, tx->arena, &project, error);
    if (rv == ERROR_NOT_FOUND) {
        error_clear(error);
        return ERROR_NONE;
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    selector = network_by_project_id(project.id);
    rv = network_get_many(tx->db, &selector, 1, tx->arena, &networks, error);
    for (size_t i = 0; rv == ERROR_NONE && i < networks.n_objects; i++) {
        rv = delete_network(tx, &networks.objects[i], &steps, error);
    }
    return rv;
}
