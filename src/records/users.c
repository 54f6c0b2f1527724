#include "records/users.h"

#include "entity/network.mapper.h"
#include "records/frontends/frontend_index.h"
#include "rules/records/network.h"

/* Returns the networks that SELECTOR finds as users. */
static int find_networks(struct store_tx *tx, const struct network_selector *selector,
                         struct store_user **ret_users, size_t *ret_n_users, struct error *error)
{
    struct network_list list;
    struct store_user *users;
    int rv;

    rv = network_get_many(tx->db, selector, 1, tx->arena, &list, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    users = arena_calloc(tx->arena, list.n_objects, sizeof *users);
    if (users == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < list.n_objects; i++) {
        users[i].project = list.objects[i].project_name;
        users[i].network = list.objects[i].name;
    }
    *ret_users = users;
    *ret_n_users = list.n_objects;
    return ERROR_NONE;
}

int store_find_project_users(struct store_tx *tx, const struct project *project,
                             struct store_user **ret_users, size_t *ret_n_users,
                             struct error *error)
{
    struct network_selector selector = network_by_project_id(project->id);

    return find_networks(tx, &selector, ret_users, ret_n_users, error);
}

static int find_frontends(struct store_tx *tx, const struct network *network,
                          struct store_user **ret_users, size_t *ret_n_users, struct error *error)
{
    const struct db_value id = db_integer(network->id);
    const char **names[RECORD_N_KINDS] = {NULL};
    size_t n_names[RECORD_N_KINDS] = {0};
    struct store_user *users;
    size_t n = 0;

    for (enum record_kind kind = 0; kind < RECORD_N_KINDS; kind++) {
        if (record_kind_is_stored_frontend(tx, kind)) {
            const struct mapper_kind *entity = record_entity(kind);
            int rv = mapper_get_names(tx->db, entity->mapper, entity->names, &id, tx->arena,
                                      &names[kind], &n_names[kind], error);

            if (rv != ERROR_NONE) {
                return rv;
            }
            n += n_names[kind];
        }
    }
    users = arena_calloc(tx->arena, n, sizeof *users);
    if (users == NULL) {
        return error_no_memory(error);
    }
    *ret_users = users;
    *ret_n_users = n;
    /* Backwards, because Incus names forwards before load balancers. */
    for (unsigned kind = RECORD_N_KINDS; kind-- > 0;) {
        for (size_t i = 0; i < n_names[kind]; i++) {
            *users++ = (struct store_user){.project = network->project_name,
                                           .network = network->name,
                                           .listen_address = names[kind][i],
                                           .kind = kind};
        }
    }
    return ERROR_NONE;
}

int store_find_network_users(struct store_tx *tx, const struct network *network,
                             struct store_user **ret_users, size_t *ret_n_users,
                             struct error *error)
{
    struct network_selector selector = network_by_uplink_id(network->id);
    size_t n;
    int rv;

    if (!network_type_has_frontends(network->type)) {
        return find_networks(tx, &selector, ret_users, ret_n_users, error);
    }
    rv = frontend_index_count(tx, network->id, STORE_SHORT_RECORDS + 1, &n, error);
    if (rv == ERROR_NONE) {
        rv = store_tx_count(tx, n, error);
    }
    return rv != ERROR_NONE ? rv : find_frontends(tx, network, ret_users, ret_n_users, error);
}

int store_network_is_used(struct store_tx *tx, const struct network *network, bool *ret_used,
                          struct error *error)
{
    struct store_user *users;
    size_t n = 0;
    int rv = network_type_has_frontends(network->type)
                 ? frontend_index_count(tx, network->id, 1, &n, error)
                 : store_find_network_users(tx, network, &users, &n, error);

    *ret_used = n > 0;
    return rv;
}
