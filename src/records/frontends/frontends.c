#include "records/frontends/frontends.h"

#include "entity/network.mapper.h"
#include "records/frontends/floating_targets.h"
#include "records/addresses/frontend_address.h"
#include "records/frontends/frontend_record.h"
#include "records/addresses/source_pool_reservation.h"
#include "records/kind.h"
#include "records/owners.h"
#include "records/traffic/traffic_records.h"
#include "records/addresses/uplink.h"
#include "rules/keys/config_key.h"
#include "rules/keys/holder_keys.h"
#include "rules/records/leased_backends.h"
#include "rules/records/network.h"
#include "rules/keys/source_pool.h"
#include "rules/keys/staged.h"
#include "rules/records/tenant.h"
#include "rules/text.h"

#include <string.h>

static struct store_frontend_request *from_base(struct store_request *base)
{
    return (struct store_frontend_request *)base;
}

static const struct frontend_rules *rules_of(const struct store_frontend_request *r)
{
    return record_describe(r->kind)->frontend;
}

static bool is_supported(const struct store_frontend_request *r, const struct network *network)
{
    return network_type_has_frontends(network->type) &&
           (network->type == NETWORK_LAN || rules_of(r)->uplink_offset != 0);
}

/* Puts Incus' prefix before the message, such as `Failed creating forward: `. */
static int fail(const struct store_frontend_request *r, const char *doing, struct error *error)
{
    return error_prefix(error, "Failed %s %s: ", doing, record_entity(r->kind)->noun);
}

static int read_network(const struct store_frontend_request *r, struct store_tx *tx,
                        struct store_projects *ret_projects, struct network *ret_network,
                        struct error *error)
{
    int rv;

    rv = store_find_projects(tx, r->project, ret_projects, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = r->is_exact ? network_get_one(tx->db, ret_projects->effective.id, r->network, tx->arena,
                                       ret_network, error)
                     : store_load_network(tx, ret_projects, r->network, ret_network, error);
    if (rv == ERROR_NONE && !is_supported(r, ret_network)) {
        rv = error_set(error, ERROR_INVALID, "Network driver \"%s\" does not support %s",
                       network_type_name(ret_network->type), record_entity(r->kind)->plural);
    }
    return store_blame(rv, "network", error);
}

int store_frontend_find_network(const struct store_frontend_request *r, struct store_tx *tx,
                                struct store_projects *ret_projects, struct network *ret_network,
                                struct error *error)
{
    struct network_cache *cache = r->networks;

    if (cache == NULL) {
        return read_network(r, tx, ret_projects, ret_network, error);
    }
    if (!cache->has_network || cache->is_exact != r->is_exact ||
        !is_supported(r, &cache->network) || strcmp(cache->network.name, r->network) != 0 ||
        strcmp(cache->projects.requested.name, r->project) != 0) {
        struct arena *arena = tx->arena;
        int rv;

        network_cache_close(cache);
        tx->arena = &cache->arena;
        rv = read_network(r, tx, &cache->projects, &cache->network, error);
        tx->arena = arena;
        if (rv != ERROR_NONE) {
            return rv;
        }
        cache->has_network = true;
        cache->is_exact = r->is_exact;
    }
    *ret_projects = cache->projects;
    *ret_network = cache->network;
    return ERROR_NONE;
}

static int not_found(const struct store_frontend_request *r, struct error *error)
{
    error_set(error, ERROR_NOT_FOUND, "Network %s not found", record_entity(r->kind)->noun);
    return ERROR_NOT_FOUND;
}

/* Finds the record by its address in any spelling. */
static int find_record(const struct store_frontend_request *r, struct store_tx *tx,
                       const struct network *network, struct frontend_record *ret_record,
                       struct error *error)
{
    char address[IP_TEXT_SIZE];
    struct ip ip;

    if (!ip_parse(r->listen_address, &ip)) {
        return not_found(r, error);
    }
    ip_format(&ip, address);
    ret_record->kind = r->kind;
    return frontend_record_get(tx, network->id, address, ret_record, error);
}

/* As find_record(), for a record that the request changes or deletes. */
static int find_own_record(const struct store_frontend_request *r, struct store_tx *tx,
                           const struct store_projects *projects, const struct network *network,
                           struct frontend_record *ret_record, struct error *error)
{
    struct ip ip;
    int rv = ERROR_NONE;

    if (ip_parse(r->listen_address, &ip)) {
        rv = frontend_address_check_lan(&ip, network, projects, error);
    }
    return rv != ERROR_NONE ? rv : find_record(r, tx, network, ret_record, error);
}

int store_frontend_list(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_frontend_request *r = from_base(request);
    struct store_projects projects;
    struct network network;
    int rv = store_frontend_find_network(r, tx, &projects, &network, error);

    if (rv == ERROR_NONE) {
        r->network_id = network.id;
    }
    return rv;
}

int store_frontend_get(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_frontend_request *r = from_base(request);
    struct store_projects projects;
    struct frontend_record *record;
    struct network network;
    int rv;

    rv = store_frontend_find_network(r, tx, &projects, &network, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    record = arena_calloc(tx->arena, 1, sizeof *record);
    if (record == NULL) {
        return error_no_memory(error);
    }
    rv = find_record(r, tx, &network, record, error);
    if (rv == ERROR_NONE) {
        rv = owner_get(tx, r->kind, record->frontend.id, tx->arena, frontend_record_owner(record),
                       error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    r->own_project = network.project_name;
    r->record = &record->frontend;
    r->id = record->frontend.id;
    return ERROR_NONE;
}

int store_frontend_log(struct store_tx *tx, const struct network *network,
                       const struct frontend_record *former, const struct frontend_record *record,
                       struct error *error)
{
    const struct frontend_record *named = record != NULL ? record : former;
    const struct change change = {
        .type = change_type_between(former, record),
        .kind = named->kind,
        .project = network->project_name,
        .network = network->name,
        .name = named->frontend.listen_address,
        .object = record != NULL ? &record->frontend : NULL,
        .former = former != NULL ? &former->frontend : NULL,
    };

    return record_log(tx, change, error);
}

static int already_exists(const struct store_frontend_request *r, struct error *error)
{
    error_set(error, ERROR_CONFLICT, "A %s for that listen address already exists",
              record_entity(r->kind)->noun);
    return error_in_field(error, "listen_address");
}

/* Rejects an IPv4 address in IPv6 spelling ("::ffff:198.51.100.23") for a kind that refuses it. */
static int check_spelling(const struct store_frontend_request *r, const struct ip *ip,
                          struct error *error)
{
    char text[IP_TEXT_SIZE];

    if (!rules_of(r)->refuses_mapped_ipv4 || ip->family != 4 ||
        strchr(r->body->frontend.listen_address, ':') == NULL) {
        return ERROR_NONE;
    }
    ip_format(ip, text);
    return error_set(error, ERROR_INVALID,
                     "Listen address \"%s\" is an IPv4 address in the notation of IPv6: use \"%s\"",
                     r->body->frontend.listen_address, text);
}

/* The body's own source pool isn't stored yet. Each search gives another address while there is one. An
 * invalid pool is refused later. */
static int find_free_address(const struct store_frontend_request *r, struct store_tx *tx,
                             const struct store_projects *projects,
                             struct frontend_address *address, struct error *error)
{
    struct source_pool pool = {.n = 0};
    struct error invalid;
    size_t n_skipped = 0;
    int rv;

    if (source_pool_parse(string_map_get_or_empty(&r->body->frontend.config, SOURCE_POOL_KEY), NULL,
                          &pool, &invalid) == ERROR_NO_MEMORY) {
        return error_no_memory(error);
    }
    do {
        rv = frontend_address_find_free(tx, address, projects, r->addresses, error);
    } while (rv == ERROR_NONE && source_pool_has(&pool, &address->ip) && n_skipped++ < pool.n);
    return rv;
}

/* Sets the ip and the text of ADDRESS to the body's address, or to a free one. */
static int choose_address(const struct store_frontend_request *r, struct store_tx *tx,
                          const struct store_projects *projects, struct frontend_address *address,
                          struct error *error)
{
    static const uint8_t unspecified[sizeof address->ip.bytes];
    int rv = frontend_parse_listen_address(record_entity(r->kind)->noun,
                                           r->body->frontend.listen_address, &address->ip, error);

    if (rv == ERROR_NONE && r->addresses != NULL &&
        memcmp(address->ip.bytes, unspecified, sizeof unspecified) == 0) {
        rv = find_free_address(r, tx, projects, address, error);
    }
    if (rv == ERROR_NONE) {
        ip_format(&address->ip, address->text);
    }
    return rv;
}

int store_frontend_check_empty_keys(const struct store_frontend_request *r, struct error *error)
{
    const struct string_map *config = &r->body->frontend.config;

    for (size_t i = 0; i < config->n_pairs; i++) {
        const char *key = config->pairs[i].key;

        if (config->pairs[i].value[0] == '\0' && !config_is_user_key(key) &&
            !rules_of(r)->knows_key(key)) {
            error_set(error, ERROR_INVALID, "Invalid option %s", TEXT_QUOTED(key));
            return error_in_field(error, "config.%s", key);
        }
    }
    return ERROR_NONE;
}

/* CURRENT is NULL for a new RECORD. */
static int pass_over_leased(const struct store_frontend_request *r, struct store_tx *tx,
                            const struct frontend_record *current, struct frontend_record *record,
                            struct error *error)
{
    const char *name = NULL;
    int rv = ERROR_NONE;

    if (r->is_from_file && r->kind == RECORD_LOAD_BALANCER) {
        rv = leased_backends_pass_over(current == NULL ? NULL : &current->lb, &record->lb,
                                       tx->arena, &name, error);
    }
    if (name != NULL) {
        const char *text = arena_printf(
            tx->arena,
            "Backends with a lease are left alone, such as %s. Remove them from the file",
            TEXT_QUOTED(name));

        if (text == NULL) {
            return error_no_memory(error);
        }
        warnings_add(r->warnings, text);
    }
    return rv;
}

/* The checks have Incus' order, because the client gets the message of the first that fails. */
static int create(struct store_frontend_request *r, struct store_tx *tx,
                  const struct store_projects *projects, const struct network *network,
                  struct error *error)
{
    struct frontend_address address = {.kind = r->kind, .network = network, .cache = r->networks};
    struct frontend_record record = {.kind = r->kind};
    bool exists;
    int64_t id;
    int rv;

    json_type_init_added(record_entity(r->kind)->stored, NULL, &record.frontend);
    rv = frontend_address_check_network(&address, error);
    if (rv == ERROR_NONE && r->is_from_file) {
        rv = store_frontend_check_empty_keys(r, error);
    }
    if (rv == ERROR_NONE) {
        rv = frontend_record_merge(r->body, false, tx->arena, &record, error);
    }
    if (rv == ERROR_NONE) {
        rv = pass_over_leased(r, tx, NULL, &record, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    address.leads_to_node = floating_targets_concern(r->kind, &record.frontend.config);
    rv = choose_address(r, tx, projects, &address, error);
    if (rv != ERROR_NONE) {
        return store_blame(rv, "listen_address", error);
    }
    record.frontend.listen_address = address.text;
    record.frontend.network_id = network->id;
    *frontend_record_owner(&record) = r->owner;
    rv = frontend_record_exists(tx, r->kind, network->id, address.text, &exists, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (exists) {
        return already_exists(r, error);
    }
    rv = frontend_address_check_own(tx, &address, error);
    if (rv != ERROR_NONE) {
        return store_blame(rv, "listen_address", error);
    }
    rv = frontend_record_validate(NULL, &record, &address.ip, network, error);
    if (rv == ERROR_NONE) {
        rv = tenant_check_frontend(tx->rights, r->kind, NULL, &record.frontend, network, error);
    }
    if (rv == ERROR_NONE && address.leads_to_node) {
        rv = store_blame(floating_targets_check_address(tx, r->targets, &address.ip, error),
                         "listen_address", error);
    } else if (rv == ERROR_NONE && rights_are_restricted(tx->rights)) {
        rv = floating_targets_check_record(tx, r->kind, &record.frontend, network, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = network->type == NETWORK_OVN ? check_spelling(r, &address.ip, error) : ERROR_NONE;
    if (rv == ERROR_NONE) {
        rv = frontend_address_check_uplink(tx, &address, projects, error);
    }
    if (rv == ERROR_NONE) {
        rv = frontend_address_check_others(tx, &address, error);
    }
    if (rv != ERROR_NONE) {
        return store_blame(rv, "listen_address", error);
    }
    rv = source_pool_reservation_check(NULL, &record.frontend, network, projects, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    config_drop_empty(&record.frontend.config);
    target_cache_add(r->targets, r->kind, &record.frontend);
    rv = frontend_record_create(tx, &record, &id, error);
    if (rv == ERROR_CONFLICT) {
        return already_exists(r, error);
    }
    if (rv == ERROR_NONE) {
        rv = store_blame(frontend_address_hold(tx, &address, id, error), "listen_address", error);
    }
    if (rv == ERROR_NONE) {
        rv = source_pool_reservation_hold(tx, NULL, &record.frontend, network, id, error);
    }
    return rv != ERROR_NONE ? rv : store_frontend_log(tx, network, NULL, &record, error);
}

int store_frontend_create(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_frontend_request *r = from_base(request);
    struct store_projects projects;
    struct network network;
    int rv = store_frontend_find_network(r, tx, &projects, &network, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    request->result = projects.effective.name;
    rv = create(r, tx, &projects, &network, error);
    return rv != ERROR_NONE ? fail(r, "creating", error) : ERROR_NONE;
}

/* A tenant may drain the backends of a record that has a floating target already. Any other change
 * could reach further ports of a node. */
static int check_floating_targets(struct store_tx *tx, const struct network *network,
                                  const struct frontend_record *current,
                                  const struct frontend_record *record, struct error *error)
{
    struct frontend_record restated = *current;

    if (record->kind == RECORD_LOAD_BALANCER && record->lb.n_backends == current->lb.n_backends) {
        restated.lb.backends =
            arena_calloc(tx->arena, current->lb.n_backends, sizeof *restated.lb.backends);
        if (restated.lb.backends == NULL) {
            return error_no_memory(error);
        }
        for (size_t i = 0; i < current->lb.n_backends; i++) {
            restated.lb.backends[i] = current->lb.backends[i];
            restated.lb.backends[i].state = record->lb.backends[i].state;
        }
    }
    return frontend_record_equal(&restated, record)
               ? ERROR_NONE
               : floating_targets_check_record(tx, record->kind, &record->frontend, network, error);
}

/* The file of a migration still says "staged" after the take-over. Applying it again must not take
 * the VIP from its clients, and a file without the key must not take it from the other program. */
static int keep_stage(const struct frontend_record *current, struct frontend_record *record,
                      struct warnings *warnings, struct arena *arena, struct error *error)
{
    const char *stage = string_map_get_or_empty(&current->frontend.config, STAGED_KEY);
    struct string_map *config = &record->frontend.config;
    const struct string_map given = *config; /* It may be the request's, which must not change. */

    if (strcmp(stage, string_map_get_or_empty(config, STAGED_KEY)) == 0) {
        return ERROR_NONE;
    }
    warnings_add(warnings, stage[0] == '\0'
                               ? "It stays in service, because only a new record gets " STAGED_KEY
                                 ". Remove that key from the file, or use `lbctl give-back`"
                               : "It keeps its " STAGED_KEY ". Use `lbctl take-over` to serve it");
    if (!string_map_copy(config, arena, &given)) {
        return error_no_memory(error);
    }
    string_map_remove(config, STAGED_KEY);
    return stage[0] == '\0' || string_map_set(config, arena, STAGED_KEY, stage)
               ? ERROR_NONE
               : error_no_memory(error);
}

static int keep_leased(const struct store_frontend_request *r, struct store_tx *tx,
                       const struct frontend_record *current, struct frontend_record *record,
                       struct error *error)
{
    const struct network_load_balancer_port *port;
    const char *text;
    int rv = leased_backends_keep(&current->lb, &record->lb, tx->arena, &port, error);

    if (rv != ERROR_NONE || port == NULL) {
        return rv;
    }
    text = arena_printf(tx->arena,
                        "The new port %s gets none of the backends with a lease. Add them with "
                        "`lbctl lb port set`",
                        TEXT_QUOTED(port->listen_port));
    if (text == NULL) {
        return error_no_memory(error);
    }
    warnings_add(r->warnings, text);
    return ERROR_NONE;
}

/* Makes RECORD from CURRENT and the body of R. */
static int merge_update(const struct store_frontend_request *r, struct store_tx *tx,
                        const struct frontend_record *current, struct frontend_record *record,
                        struct error *error)
{
    const unsigned kept = (r->is_from_file ? BACKEND_FIELD_STATE : 0U) |
                          (r->keeps_backups ? BACKEND_FIELD_BACKUP : 0U);
    const bool knows_leases = r->body->version == BODY_V2 && r->body->client_schema == 0;
    int rv = r->is_from_file ? store_frontend_check_empty_keys(r, error) : ERROR_NONE;

    *record = *current;
    if (rv == ERROR_NONE) {
        rv = frontend_record_merge(r->body, r->patch, tx->arena, record, error);
    }
    if (rv == ERROR_NONE && r->is_from_file) {
        rv = keep_stage(current, record, r->warnings, tx->arena, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (kept != 0 && rules_of(r)->keep != NULL) {
        rules_of(r)->keep(&current->frontend, &record->frontend, r->body, kept);
    }
    rv = pass_over_leased(r, tx, current, record, error);
    if (rv == ERROR_NONE && r->kind == RECORD_LOAD_BALANCER && (r->is_from_file || !knows_leases)) {
        rv = keep_leased(r, tx, current, record, error);
    }
    return rv;
}

int store_frontend_check_update(const struct store_frontend_request *r, struct store_tx *tx,
                                const struct stored_frontend *stored,
                                struct frontend_record *record, struct error *error)
{
    const struct frontend_record *current = &stored->record;
    const struct network *network = &stored->network;
    struct ip listen;
    int rv = frontend_parse_listen_address(record_entity(r->kind)->noun,
                                           current->frontend.listen_address, &listen, error);

    if (rv == ERROR_NONE) {
        rv = frontend_record_validate(current, record, &listen, network, error);
    }
    if (rv == ERROR_NONE) {
        rv = tenant_check_frontend(tx->rights, r->kind, &current->frontend, &record->frontend,
                                   network, error);
    }
    if (rv == ERROR_NONE) {
        rv = source_pool_reservation_check(&current->frontend, &record->frontend, network,
                                           &stored->projects, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    config_drop_empty(&record->frontend.config);
    if (rights_are_restricted(tx->rights)) {
        rv = check_floating_targets(tx, network, current, record, error);
    }
    if (rv == ERROR_NONE && floating_targets_concern(r->kind, &record->frontend.config) &&
        !floating_targets_concern(r->kind, &current->frontend.config)) {
        rv = store_blame(floating_targets_check_address(tx, r->targets, &listen, error),
                         "config." OTHER_PORTS_KEY, error);
    }
    return rv;
}

int store_frontend_replace(struct store_tx *tx, const struct network *network,
                           const struct frontend_record *current, struct frontend_record *record,
                           bool is_adopted, struct error *error)
{
    struct frontend_record former = *current;
    int rv = frontend_record_update(tx, current, record, error);

    if (rv == ERROR_NONE) {
        rv = source_pool_reservation_hold(tx, &current->frontend, &record->frontend, network,
                                          record->frontend.id, error);
    }
    if (rv == ERROR_NONE) {
        rv = owner_get(tx, record->kind, record->frontend.id, tx->arena,
                       frontend_record_owner(record), error);
    }
    *frontend_record_owner(&former) = is_adopted ? NULL : *frontend_record_owner(record);
    return rv != ERROR_NONE ? rv : store_frontend_log(tx, network, &former, record, error);
}

static int update(const struct store_frontend_request *r, struct store_tx *tx,
                  const struct stored_frontend *stored, struct error *error)
{
    const struct frontend_record *current = &stored->record;
    struct frontend_record record;
    bool is_adopted = false;
    int rv = merge_update(r, tx, current, &record, error);

    if (rv == ERROR_NONE) {
        rv = store_frontend_check_update(r, tx, stored, &record, error);
    }
    if (rv == ERROR_NONE && r->adopts) {
        rv = owner_adopt(tx, current->kind, current->frontend.id, r->owner, &is_adopted, error);
    }
    if (rv != ERROR_NONE || (!is_adopted && frontend_record_equal(current, &record))) {
        return rv;
    }
    target_cache_add(r->targets, r->kind, &record.frontend);
    return store_frontend_replace(tx, &stored->network, current, &record, is_adopted, error);
}

int store_frontend_find_own(struct store_frontend_request *r, struct store_tx *tx,
                            struct stored_frontend *ret_stored, struct error *error)
{
    int rv = store_frontend_find_network(r, tx, &ret_stored->projects, &ret_stored->network, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    r->base.result = ret_stored->projects.effective.name;
    return find_own_record(r, tx, &ret_stored->projects, &ret_stored->network, &ret_stored->record,
                           error);
}

int store_frontend_update(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_frontend_request *r = from_base(request);
    struct stored_frontend stored;
    int rv = store_frontend_find_network(r, tx, &stored.projects, &stored.network, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = find_own_record(r, tx, &stored.projects, &stored.network, &stored.record, error);
    if (rv != ERROR_NONE) {
        return r->patch ? rv : fail(r, "updating", error);
    }
    request->result = stored.projects.effective.name;
    rv = update(r, tx, &stored, error);
    return rv != ERROR_NONE ? fail(r, "updating", error) : ERROR_NONE;
}

int store_frontend_delete(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_frontend_request *r = from_base(request);
    struct store_projects projects;
    struct frontend_record record;
    struct network network;
    int rv;

    rv = store_frontend_find_network(r, tx, &projects, &network, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = find_own_record(r, tx, &projects, &network, &record, error);
    if (rv != ERROR_NONE) {
        return fail(r, "deleting", error);
    }
    request->result = projects.effective.name;
    rv = owner_get(tx, r->kind, record.frontend.id, tx->arena, frontend_record_owner(&record),
                   error);
    if (rv == ERROR_NONE) {
        /* A trigger of the schema frees the address on the uplink. */
        rv = frontend_record_delete(tx, &record, error);
    }
    if (rv == ERROR_NONE) {
        rv = store_uplink_take_back(tx, &network, record.frontend.listen_address, error);
    }
    if (rv != ERROR_NONE) {
        return fail(r, "deleting", error);
    }
    /* The response of /2.0 is made from the first change. */
    rv = store_frontend_log(tx, &network, &record, NULL, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    return traffic_records_delete(tx, &network, record.frontend.listen_address, error);
}
