/* external_address.h - the addresses that networks hold on their uplinks: their own, and those on
 * which their load balancers and forwards listen. entity/external_address.sql has further functions. */
#ifndef LBSTATE_RECORDS_EXTERNAL_ADDRESS_H
#define LBSTATE_RECORDS_EXTERNAL_ADDRESS_H

#include "entity/external_address.queries.h"
#include "entity/network.h"
#include "store/store.h"

bool external_address_is_own(const struct external_address *address);

/* Gets the holder of ADDRESS on the uplink. ERROR_NOT_FOUND: the address is free. */
MUST_CHECK int external_address_get(struct store_tx *tx, int64_t uplink_id, const char *address,
                                    struct external_address *ret_address, struct error *error);

/* ERROR_CONFLICT: the address is taken. */
MUST_CHECK int external_address_create(struct store_tx *tx, const struct external_address *address,
                                       struct error *error);

#endif
