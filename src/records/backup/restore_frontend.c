#include "records/backup/restore.h"

#include "records/frontends/floating_targets.h"
#include "records/addresses/frontend_address.h"
#include "records/frontends/frontend_record.h"
#include "records/addresses/source_pool_reservation.h"
#include "records/frontends/frontends.h"
#include "records/owners.h"
#include "records/addresses/served.h"
#include "rules/records/network.h"
#include "rules/records/tenant.h"

struct restore {
    struct store_tx *tx;
    struct target_cache *targets; /* May be NULL. */
    struct store_projects projects;
    struct network network;
    struct frontend_address address;
    struct frontend_record record;
    const char *stored_owner; /* NULL for a new record. */
};

/* Makes the record from BODY. As it is its own predecessor, its ports keep their spelling. */
static int read_record(struct restore *restore, const struct frontend_body *body,
                       struct error *error)
{
    struct frontend_record *record = &restore->record;
    struct arena *arena = restore->tx->arena;
    int rv = body_apply(record_entity(record->kind), body, false, arena, &record->frontend, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    record->frontend.listen_address = restore->address.text;
    record->frontend.network_id = restore->network.id;
    return record_describe(record->kind)
        ->frontend->normalise(&record->frontend, &record->frontend, arena, error);
}

/* Checks the record as an update that keeps all its targets, in a network that accepts any. */
static int check_syntax(const struct restore *restore, struct error *error)
{
    const struct network any = {.type = NETWORK_LAN};

    return frontend_record_validate(&restore->record, &restore->record, &restore->address.ip, &any,
                                    error);
}

static int warn(const struct restore *restore, struct warnings *warnings, struct error *error)
{
    const struct frontend_address *address = &restore->address;
    int rv =
        frontend_record_validate(NULL, &restore->record, &address->ip, &restore->network, error);

    if (warnings_tolerate(warnings, rv, error) != ERROR_NONE) {
        return rv;
    }
    rv = tenant_check_frontend(NULL, restore->record.kind, NULL, &restore->record.frontend,
                               &restore->network, error);
    if (rv == ERROR_NONE &&
        floating_targets_concern(address->kind, &restore->record.frontend.config)) {
        rv = floating_targets_check_address(restore->tx, restore->targets, &address->ip, error);
    }
    if (rv == ERROR_NONE && address->kind != RECORD_ADDRESS) {
        rv = floating_targets_check_record(restore->tx, address->kind, &restore->record.frontend,
                                           &restore->network, error);
    }
    if (warnings_tolerate(warnings, rv, error) != ERROR_NONE) {
        return rv;
    }
    rv = frontend_address_check_uplink(restore->tx, address, &restore->projects, error);
    if (warnings_tolerate(warnings, rv, error) != ERROR_NONE) {
        return rv;
    }
    rv = source_pool_reservation_check(NULL, &restore->record.frontend, &restore->network,
                                       &restore->projects, error);
    if (warnings_tolerate(warnings, rv, error) != ERROR_NONE) {
        return rv;
    }
    rv = frontend_address_check_subnets(restore->tx, address, error);
    return warnings_tolerate(warnings, rv, error);
}

static int create(struct restore *restore, struct error *error)
{
    struct store_tx *tx = restore->tx;
    int64_t id = 0;
    int rv = frontend_address_check_own(tx, &restore->address, error);

    if (rv == ERROR_NONE && network_is_served(&restore->network)) {
        rv = served_check_address(tx, restore->address.text, error);
    }
    if (rv == ERROR_NONE) {
        rv = frontend_record_create(tx, &restore->record, &id, error);
    }
    if (rv == ERROR_NONE) {
        rv = frontend_address_hold(tx, &restore->address, id, error);
    }
    if (rv != ERROR_NONE) {
        return store_blame(rv, "listen_address", error);
    }
    return source_pool_reservation_hold(tx, NULL, &restore->record.frontend, &restore->network, id,
                                        error);
}

static int replace(struct restore *restore, const struct frontend_record *current,
                   struct error *error)
{
    struct frontend_record *record = &restore->record;
    int rv = frontend_record_update(restore->tx, current, record, error);

    if (rv == ERROR_NONE) {
        rv = source_pool_reservation_hold(restore->tx, &current->frontend, &record->frontend,
                                          &restore->network, record->frontend.id, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    return owner_set(restore->tx, record->kind, record->frontend.id, restore->stored_owner,
                     *frontend_record_owner(record), error);
}

/* CURRENT is NULL for a new record. */
static int put(struct restore *restore, const struct frontend_record *current,
               struct warnings *warnings, struct error *error)
{
    int rv = check_syntax(restore, error);

    if (rv == ERROR_NONE && warnings != NULL) {
        rv = warn(restore, warnings, error);
    }
    if (rv == ERROR_NONE) {
        target_cache_add(restore->targets, restore->record.kind, &restore->record.frontend);
        rv = current == NULL ? create(restore, error) : replace(restore, current, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    return store_frontend_log(restore->tx, &restore->network, current, &restore->record, error);
}

int store_frontend_restore(struct store_request *request, struct store_tx *tx,
                           struct warnings *warnings, struct error *error)
{
    const struct store_frontend_request *r = (const struct store_frontend_request *)request;
    struct restore restore = {.tx = tx, .targets = r->targets};
    struct frontend_address *address = &restore.address;
    struct frontend_record current = {.kind = r->kind};
    bool is_new;
    int rv = store_frontend_find_network(r, tx, &restore.projects, &restore.network, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    request->result = restore.projects.effective.name;
    *address = (struct frontend_address){
        .kind = r->kind, .network = &restore.network, .cache = r->networks};
    rv = frontend_address_check_network(address, error);
    if (rv == ERROR_NONE) {
        rv = frontend_parse_listen_address(record_entity(r->kind)->noun, r->listen_address,
                                           &address->ip, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    ip_format(&address->ip, address->text);
    rv = frontend_record_get(tx, restore.network.id, address->text, &current, error);
    is_new = rv == ERROR_NOT_FOUND;
    if (rv == ERROR_NONE) {
        rv = owner_get(tx, current.kind, current.frontend.id, tx->arena, &restore.stored_owner,
                       error);
    }
    if (rv != ERROR_NONE && !is_new) {
        return rv;
    }
    error_clear(error);
    restore.record = current;
    if (is_new) {
        json_type_init_added(record_entity(r->kind)->stored, NULL, &restore.record.frontend);
    }
    *frontend_record_owner(&restore.record) = r->owner;
    rv = read_record(&restore, r->body, error);
    if (rv == ERROR_NONE) {
        rv = warnings_tolerate(warnings, store_frontend_check_empty_keys(r, error), error);
    }
    if (rv != ERROR_NONE || (!is_new && owner_equal(restore.stored_owner, r->owner) &&
                             frontend_record_equal(&current, &restore.record))) {
        return rv;
    }
    *frontend_record_owner(&current) = restore.stored_owner;
    return put(&restore, is_new ? NULL : &current, warnings, error);
}
