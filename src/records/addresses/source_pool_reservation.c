#include "records/addresses/source_pool_reservation.h"

#include "entity/served_address.queries.h"
#include "records/addresses/frontend_address.h"
#include "records/addresses/served.h"
#include "records/addresses/source_pool_table.h"
#include "rules/keys/source_pool.h"

#include <string.h>

static const char *get_value(const struct network_frontend *record)
{
    return record == NULL ? "" : string_map_get_or_empty(&record->config, SOURCE_POOL_KEY);
}

/* The shared checks name the listen address, or the network. */
static int blame_key(int rv, struct error *error)
{
    if (rv != ERROR_INVALID && rv != ERROR_CONFLICT) {
        return rv;
    }
    error->field[0] = '\0';
    error_prefix(error, "Option \"" SOURCE_POOL_KEY "\": ");
    return error_in_field(error, "config." SOURCE_POOL_KEY);
}

int source_pool_reservation_check(const struct network_frontend *current,
                                  const struct network_frontend *record,
                                  const struct network *network,
                                  const struct store_projects *projects, struct error *error)
{
    struct source_pool pool = {.n = 0};
    int rv;

    if (network->type != NETWORK_LAN || strcmp(get_value(current), get_value(record)) == 0) {
        return ERROR_NONE;
    }
    rv = source_pool_parse(get_value(record), NULL, &pool, error);
    for (size_t i = 0; rv == ERROR_NONE && i < pool.n; i++) {
        rv = frontend_address_check_lan(&pool.addresses[i], network, projects, error);
        rv = rv != ERROR_NONE ? rv : frontend_check_uplink(&pool.addresses[i], network, error);
    }
    return blame_key(rv, error);
}

int source_pool_reservation_hold(struct store_tx *tx, const struct network_frontend *current,
                                 const struct network_frontend *record,
                                 const struct network *network, int64_t id, struct error *error)
{
    struct source_pool pool = {.n = 0};
    int rv;

    if (strcmp(get_value(current), get_value(record)) == 0) {
        return ERROR_NONE;
    }
    rv = source_pool_parse(get_value(record), NULL, &pool, error);
    if (rv == ERROR_NONE && pool.n > 0 && network->type != NETWORK_LAN) {
        rv = error_set(error, ERROR_INVALID, "It needs a network of the type lan");
    }
    rv = rv != ERROR_NONE ? rv : query_networks_source_addresses_delete(tx->db, id, NULL, error);
    for (size_t i = 0; rv == ERROR_NONE && i < pool.n; i++) {
        char address[IP_TEXT_SIZE];

        ip_format(&pool.addresses[i], address);
        rv = served_check_address(tx, address, error);
        rv = rv != ERROR_NONE
                 ? rv
                 : query_networks_source_addresses_create(tx->db, id, address, NULL, error);
    }
    return blame_key(rv, error);
}
