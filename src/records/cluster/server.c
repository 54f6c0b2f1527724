#include "records/cluster/server.h"

#include "entity/server_config.mapper.h"
#include "records/cluster/https.h"
#include "rules/cause.h"
#include "rules/records/record_size.h"
#include "rules/records/server_config.h"
#include "store/schema.h"

#include <string.h>

static struct store_server_request *from_base(struct store_request *base)
{
    return (struct store_server_request *)base;
}

int store_server_load(struct store_tx *tx, struct string_map *ret_config, struct error *error)
{
    struct server_config_list list;
    struct string_map config = {0};
    int rv;

    rv = server_config_get_many(tx->db, NULL, 0, tx->arena, &list, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    for (size_t i = 0; i < list.n_objects; i++) {
        if (!string_map_set(&config, tx->arena, list.objects[i].key, list.objects[i].value)) {
            return error_no_memory(error);
        }
    }
    *ret_config = config;
    return ERROR_NONE;
}

static bool has_own_address(const struct store_server_request *r, const struct store_tx *tx)
{
    return r->member_id != 0 && tx->db->schema >= SCHEMA_WITH_HTTPS;
}

int store_server_get(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_server_request *r = from_base(request);
    struct https_settings own = {.address = ""};
    int rv = store_server_load(tx, &r->stored.config, error);

    if (rv == ERROR_NONE && has_own_address(r, tx)) {
        rv = store_https_load(tx, r->member_id, &own, error);
    }
    if (rv == ERROR_NONE && own.address[0] != '\0' &&
        !string_map_set(&r->stored.config, tx->arena, SERVER_CONFIG_CORE_ADDRESS, own.address)) {
        return error_no_memory(error);
    }
    return rv;
}

static int set_key(struct store_tx *tx, const struct string_map *current, const char *key,
                   const char *value, struct error *error)
{
    const char *before = string_map_get_or_empty(current, key);
    struct server_config row = {.key = key, .value = value};
    int64_t id;
    int rv;

    if (strcmp(before, value) == 0) {
        return ERROR_NONE;
    }
    store_tx_limit(tx);
    rv = store_tx_unwatched(tx, NULL, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (value[0] == '\0') {
        return server_config_delete_by_key(tx->db, key, error);
    }
    if (before[0] == '\0') {
        return server_config_create(tx->db, &row, &id, error);
    }
    return server_config_update(tx->db, key, &row, error);
}

/* Sets the member's own address, and removes the shared one. Clients change any key by a PUT of all
 * that they have read, so a shared value that a PUT repeats must not open a port. */
static int set_own_address(const struct store_server_request *r, struct store_tx *tx,
                           const struct string_map *shared, struct error *error)
{
    const char *value = string_map_get_or_empty(r->changes, SERVER_CONFIG_CORE_ADDRESS);
    struct https_settings stored;
    int rv;

    if (r->patch && string_map_get(r->changes, SERVER_CONFIG_CORE_ADDRESS) == NULL) {
        return ERROR_NONE;
    }
    rv = store_https_load(tx, r->member_id, &stored, error);
    if (rv != ERROR_NONE ||
        (!r->patch && stored.address[0] == '\0' && strcmp(value, stored.shared_address) == 0)) {
        return rv;
    }
    rv = set_key(tx, shared, SERVER_CONFIG_CORE_ADDRESS, "", error);
    if (rv != ERROR_NONE || strcmp(value, stored.address) == 0) {
        return rv;
    }
    rv = store_tx_unwatched(tx, NULL, error);
    return rv != ERROR_NONE ? rv : store_https_set_address(tx, r->member_id, value, error);
}

static bool is_shared(const struct store_server_request *r, const struct store_tx *tx,
                      const char *key)
{
    return !has_own_address(r, tx) || strcmp(key, SERVER_CONFIG_CORE_ADDRESS) != 0;
}

int store_server_update(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_server_request *r = from_base(request);
    struct string_map current = {0};
    struct string_map changed;
    int rv;

    rv = store_server_load(tx, &current, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    for (size_t i = 0; i < r->changes->n_pairs; i++) {
        rv = server_config_check(r->changes->pairs[i].key, r->changes->pairs[i].value, error);
        if (rv != ERROR_NONE) {
            return cause_config(rv, r->changes->pairs[i].key, error);
        }
        if (is_shared(r, tx, r->changes->pairs[i].key)) {
            rv = set_key(tx, &current, r->changes->pairs[i].key, r->changes->pairs[i].value, error);
        }
        if (rv != ERROR_NONE) {
            return rv;
        }
    }
    for (size_t i = 0; !r->patch && i < current.n_pairs; i++) {
        if (string_map_get(r->changes, current.pairs[i].key) == NULL &&
            is_shared(r, tx, current.pairs[i].key)) {
            rv = set_key(tx, &current, current.pairs[i].key, "", error);
            if (rv != ERROR_NONE) {
                return rv;
            }
        }
    }
    rv = has_own_address(r, tx) ? set_own_address(r, tx, &current, error) : ERROR_NONE;
    if (rv == ERROR_NONE) {
        rv = store_server_load(tx, &changed, error);
    }
    return rv != ERROR_NONE ? rv : record_check_config(&current, &changed, error);
}
