/* source_pool_reservation.h - checks and reserves the addresses in the traffic.source_pool of a load
 * balancer. They have the rules of the listen addresses of a lan network.
 *
 * CURRENT is the stored record, or NULL for a new one. The functions do nothing if RECORD has the same
 * value of the key, so an edit of other parts is never refused for the pool. RECORD must be valid. */
#ifndef LBSTATE_RECORDS_SOURCE_POOL_RESERVATION_H
#define LBSTATE_RECORDS_SOURCE_POOL_RESERVATION_H

#include "entity/network.h"
#include "entity/network_frontend.h"
#include "records/lookup.h"
#include "store/store.h"

/* Checks that NETWORK routes each address, and that PROJECTS may use it. ERROR_INVALID,
 * ERROR_NO_MEMORY. */
MUST_CHECK int source_pool_reservation_check(const struct network_frontend *current,
                                             const struct network_frontend *record,
                                             const struct network *network,
                                             const struct store_projects *projects,
                                             struct error *error);

/* Reserves the addresses for the record with ID, and frees its former ones. ERROR_INVALID: NETWORK is no
 * lan network. The errors of served_check_address(). */
MUST_CHECK int source_pool_reservation_hold(struct store_tx *tx,
                                            const struct network_frontend *current,
                                            const struct network_frontend *record,
                                            const struct network *network, int64_t id,
                                            struct error *error);

#endif
