/* external_address.h - the addresses that networks hold on their uplinks: their own, and those on
 * which their load balancers and forwards listen.
 *
 * The statements are written by hand, because the table has no id and only a network's own
 * addresses are found by their network. Triggers of the schema delete the address of a load
 * balancer or forward with its record, and a network's own addresses with the network. */
#ifndef LBSTATE_RECORDS_EXTERNAL_ADDRESS_H
#define LBSTATE_RECORDS_EXTERNAL_ADDRESS_H

#include "entity/network.h"
#include "store/store.h"

struct external_address {
    int64_t uplink_id;
    const char *address; /* Canonical. */
    int64_t network_id;
    struct opt_i64 network_load_balancer_id; /* At most one is set: the record that listens on the
                                              * address. */
    struct opt_i64 network_forward_id;       /* Neither is set: the network's own address. */
};

struct external_address_list {
    struct external_address *objects;
    size_t n_objects;
};

bool external_address_is_own(const struct external_address *address);

/* Gets the holder of ADDRESS on the uplink. ERROR_NOT_FOUND: the address is free. */
MUST_CHECK int external_address_get(struct store_tx *tx, int64_t uplink_id, const char *address,
                                    struct external_address *ret_address, struct error *error);

/* The addresses on an uplink whose text begins with PREFIX; a network's own addresses. Ordered by
 * uplink and address. */
MUST_CHECK int external_address_of_uplink(struct store_tx *tx, int64_t uplink_id,
                                          const char *prefix,
                                          struct external_address_list *ret_list,
                                          struct error *error);
MUST_CHECK int external_address_own(struct store_tx *tx, int64_t network_id,
                                    struct external_address_list *ret_list, struct error *error);

/* ERROR_CONFLICT: the address is taken. */
MUST_CHECK int external_address_create(struct store_tx *tx, const struct external_address *address,
                                       struct error *error);

/* Deferred: an error comes with the next call that waits (db/tx.h). */
MUST_CHECK int external_address_delete(struct store_tx *tx, int64_t uplink_id, const char *address,
                                       struct error *error);

#endif
