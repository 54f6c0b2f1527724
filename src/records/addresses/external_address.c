#include "records/addresses/external_address.h"

bool external_address_is_own(const struct external_address *address)
{
    return !address->network_load_balancer_id.set && !address->network_forward_id.set;
}

int external_address_get(struct store_tx *tx, int64_t uplink_id, const char *address,
                         struct external_address *ret_address, struct error *error)
{
    bool found = false;
    int rv = query_networks_external_addresses_get(tx->db, uplink_id, address, tx->arena,
                                                   ret_address, &found, error);

    return rv != ERROR_NONE || found
               ? rv
               : error_set(error, ERROR_NOT_FOUND, "Network external address not found");
}

int external_address_create(struct store_tx *tx, const struct external_address *address,
                            struct error *error)
{
    return query_networks_external_addresses_create(
        tx->db, address->uplink_id, address->address, address->network_id,
        address->network_load_balancer_id, address->network_forward_id, NULL, error);
}
