#include "records/frontends/frontend_record.h"

#include "records/frontends/lease_index.h"
#include "records/owners.h"
#include "rules/keys/mode.h"
#include "rules/keys/staged.h"

#include <assert.h>

/* Returns the entity of RECORD, whose struct must fit into the union. */
static const struct mapper_kind *entity_of(const struct frontend_record *record)
{
    const struct mapper_kind *entity = record_entity(record->kind);

    assert(record_kind_is_frontend(record->kind));
    assert(entity->stored->size <= sizeof *record - offsetof(struct frontend_record, frontend));
    return entity;
}

const char **frontend_record_owner(struct frontend_record *record)
{
    return record_owner(record->kind, &record->frontend);
}

int frontend_record_get(struct store_tx *tx, int64_t network_id, const char *address,
                        struct frontend_record *record, struct error *error)
{
    const struct mapper_kind *entity = entity_of(record);
    const struct mapper_selector key = {entity->by_key, {db_integer(network_id), db_text(address)}};

    return mapper_get_one(tx->db, entity->mapper, &key, tx->arena, &record->frontend, error);
}

int frontend_record_exists(struct store_tx *tx, enum record_kind kind, int64_t network_id,
                           const char *address, bool *ret_exists, struct error *error)
{
    const struct db_value key[] = {db_integer(network_id), db_text(address)};

    return mapper_exists(tx->db, record_entity(kind)->mapper, key, ret_exists, error);
}

int frontend_record_delete(struct store_tx *tx, const struct frontend_record *record,
                           struct error *error)
{
    const struct mapper_kind *entity = entity_of(record);
    const struct db_value key[] = {db_integer(record->frontend.network_id),
                                   db_text(record->frontend.listen_address)};

    return mapper_delete_one(tx->db, entity->mapper, entity->delete_by_key, key, error);
}

int frontend_record_create(struct store_tx *tx, struct frontend_record *record, int64_t *ret_id,
                           struct error *error)
{
    const struct frontend_rules *rules = record_describe(record->kind)->frontend;
    int rv = rules->check_room != NULL ? rules->check_room(tx, error) : ERROR_NONE;

    if (rv == ERROR_NONE) {
        rv = store_tx_revision(tx, record_revision(record->kind, &record->frontend), error);
    }
    if (rv == ERROR_NONE) {
        rv = mapper_create(tx->db, entity_of(record)->mapper, &record->frontend, ret_id, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    record->frontend.id = *ret_id;
    if (record->kind == RECORD_LOAD_BALANCER) {
        rv = lease_index_update(tx, NULL, &record->lb, error);
    }
    return rv != ERROR_NONE
               ? rv
               : owner_set(tx, record->kind, *ret_id, NULL, *frontend_record_owner(record), error);
}

int frontend_record_update(struct store_tx *tx, const struct frontend_record *former,
                           struct frontend_record *record, struct error *error)
{
    const struct db_value key[] = {db_integer(record->frontend.network_id),
                                   db_text(record->frontend.listen_address)};
    int rv = store_tx_revision(tx, record_revision(record->kind, &record->frontend), error);

    if (rv == ERROR_NONE) {
        rv = mapper_update(tx->db, entity_of(record)->mapper, key, &record->frontend, error);
    }
    if (rv == ERROR_NONE && record->kind == RECORD_LOAD_BALANCER) {
        rv = lease_index_update(tx, &former->lb, &record->lb, error);
    }
    return rv;
}

int frontend_record_merge(const struct frontend_body *body, bool patch, struct arena *arena,
                          struct frontend_record *record, struct error *error)
{
    const struct frontend_record current = *record;
    int rv = body_apply(entity_of(record), body, patch, arena, &record->frontend, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    return record_describe(record->kind)
        ->frontend->normalise(&current.frontend, &record->frontend, arena, error);
}

int frontend_record_validate(const struct frontend_record *current,
                             const struct frontend_record *record, const struct ip *listen,
                             const struct network *network, struct error *error)
{
    const struct frontend_rules *rules = record_describe(record->kind)->frontend;

    if (network_has_bgp(network) &&
        stage_parse(string_map_get(&record->frontend.config, STAGED_KEY)) != STAGE_NONE) {
        error_set(error, ERROR_INVALID, STAGED_NO_BGP);
        return error_in_field(error, "config." STAGED_KEY);
    }
    return rules->validate(current == NULL ? NULL : &current->frontend, &record->frontend, listen,
                           network, error);
}

bool frontend_record_equal(const struct frontend_record *a, const struct frontend_record *b)
{
    return json_type_equal(entity_of(a)->stored, &a->frontend, &b->frontend);
}
