#include "records/traffic/traffic_records.h"

#include "entity/network.mapper.h"
#include "entity/network.queries.h"
#include "entity/traffic.mapper.h"
#include "records/frontends/frontend_record.h"
#include "records/kind.h"
#include "rules/keys/additions.h"
#include "rules/traffic/health.h"
#include "store/schema.h"

static int log_change(struct store_tx *tx, struct change change, const struct network *network,
                      struct error *error)
{
    if (network->name == NULL) {
        return store_tx_unwatched(tx, NULL, error);
    }
    change.project = network->project_name;
    change.network = network->name;
    return record_log(tx, change, error);
}

int traffic_records_put_holder(struct store_tx *tx, const struct network *network,
                               const struct traffic_holder *former, struct traffic_holder *holder,
                               struct error *error)
{
    const struct change change = {.type = change_type_between(former, holder),
                                  .kind = RECORD_HOLDER,
                                  .name = holder->listen_address,
                                  .object = holder,
                                  .former = former};
    int rv = store_tx_revision(tx, &holder->revision, error);

    if (rv == ERROR_NONE) {
        rv = traffic_holder_create_or_replace(tx->db, holder, error);
    }
    return rv != ERROR_NONE ? rv : log_change(tx, change, network, error);
}

int traffic_records_put_health(struct store_tx *tx, const struct network *network,
                               const struct traffic_health *former, struct traffic_health *health,
                               struct error *error)
{
    const struct change change = {.type = change_type_between(former, health),
                                  .kind = RECORD_HEALTH,
                                  .name = health->listen_address,
                                  .object = health,
                                  .former = former};
    int rv = store_tx_revision(tx, &health->revision, error);

    health->n_offline = 0;
    for (size_t i = 0; i < health->n_targets; i++) {
        health->n_offline += health_target_has_failed(&health->targets[i]);
    }
    if (rv == ERROR_NONE) {
        rv = traffic_health_create_or_replace(tx->db, health, error);
    }
    return rv != ERROR_NONE ? rv : log_change(tx, change, network, error);
}

/* Looks first, because the engine would repeat even a DELETE that finds nothing. */
static int delete_record(struct store_tx *tx, enum record_kind kind, const struct network *network,
                         const char *address, struct error *error)
{
    const struct change change = {.type = CHANGE_DELETE, .kind = kind, .name = address};
    const struct mapper_kind *entity = record_entity(kind);
    const struct db_value key[] = {db_integer(network->id), db_text(address)};
    bool exists = false;
    int rv = mapper_kind_exists(tx->db, entity, network->id, address, &exists, error);

    if (!exists) {
        return rv;
    }
    rv = mapper_delete_one(tx->db, entity->mapper, entity->delete_by_key, key, error);
    return rv != ERROR_NONE ? rv : log_change(tx, change, network, error);
}

int traffic_records_delete_health(struct store_tx *tx, const struct network *network,
                                  const char *address, struct error *error)
{
    return delete_record(tx, RECORD_HEALTH, network, address, error);
}

int traffic_records_delete_holder(struct store_tx *tx, const struct network *network,
                                  const char *address, struct error *error)
{
    return delete_record(tx, RECORD_HOLDER, network, address, error);
}

int traffic_records_delete(struct store_tx *tx, const struct network *network, const char *address,
                           struct error *error)
{
    int rv = delete_record(tx, RECORD_HEALTH, network, address, error);

    return rv != ERROR_NONE ? rv : delete_record(tx, RECORD_HOLDER, network, address, error);
}

int traffic_records_get_network(struct store_tx *tx, int64_t id, struct network *ret_network,
                                struct error *error)
{
    struct network_selector selector = network_by_id(id);
    struct network_list list;
    int rv = network_get_many(tx->db, &selector, 1, tx->arena, &list, error);

    if (rv == ERROR_NONE) {
        *ret_network = list.n_objects > 0 ? list.objects[0] : (struct network){.id = id};
    }
    return rv;
}

int traffic_records_find_network(struct store_tx *tx, const char *project, const char *name,
                                 int64_t *ret_id, struct error *error)
{
    bool found = false;
    int rv = query_network_id_by_names(tx->db, project, name, ret_id, &found, error);

    return rv != ERROR_NONE || found ? rv : error_set(error, ERROR_NOT_FOUND, "Network not found");
}

int traffic_records_find_misread(const struct store_tx *tx, const struct network *network,
                                 const char *address, const char **ret_name, struct error *error)
{
    struct arena arena = {0}; /* A page of large records would fill that of TX. */
    struct store_tx inner = *tx;
    int rv = ERROR_NOT_FOUND;

    inner.arena = &arena;
    *ret_name = NULL;
    for (enum record_kind kind = 0; kind < RECORD_N_KINDS && rv == ERROR_NOT_FOUND; kind++) {
        struct frontend_record record = {.kind = kind};

        if (record_kind_is_stored_frontend(tx, kind)) {
            rv = frontend_record_get(&inner, network->id, address, &record, error);
        }
        if (rv == ERROR_NONE) {
            const struct field *field = json_type_find_newer(
                record_entity(kind)->stored, &record.frontend, SCHEMA_OF_PREVIOUS_RELEASE);

            *ret_name = field != NULL
                            ? field->name
                            : additions_find_misread(kind, &record.frontend, &network->config);
        }
    }
    arena_close(&arena);
    if (rv == ERROR_NOT_FOUND || rv == ERROR_CORRUPT) {
        error_clear(error);
        return ERROR_NONE;
    }
    return rv;
}
