/* source_pool_table.h - the table networks_source_addresses, which finds the load balancer that has an
 * address in its traffic.source_pool. served.h keeps those addresses apart from all others.
 *
 * A row counts only while its record names the address, because an administrator's SQL may have changed
 * the key. A database of the previous schema has neither the table nor the key. Errors are those of
 * db/tx.h. */
#ifndef LBSTATE_RECORDS_SOURCE_POOL_TABLE_H
#define LBSTATE_RECORDS_SOURCE_POOL_TABLE_H

#include "rules/ip.h"
#include "store/store.h"

/* The texts are in tx->arena. */
struct source_address {
    struct ip ip;
    const char *project;
    const char *network;
    const char *listen_address; /* Of its load balancer. */
};

struct source_address_list {
    struct source_address *objects;
    size_t n_objects;
};

/* Finds the canonical ADDRESS. The list is empty if no pool has it. */
MUST_CHECK int source_pool_table_find(struct store_tx *tx, const char *address,
                                      struct source_address_list *ret_list, struct error *error);

/* Those of one network, with the addresses of each load balancer side by side; those of all networks. */
MUST_CHECK int source_pool_table_of_network(struct store_tx *tx, int64_t network_id,
                                            struct source_address_list *ret_list,
                                            struct error *error);
MUST_CHECK int source_pool_table_of_all(struct store_tx *tx, struct source_address_list *ret_list,
                                        struct error *error);

#endif
