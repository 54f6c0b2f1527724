/* lease_index.h - a table of the load balancers that have backends with a lease.
 *
 * The leader finds the leases through it, without reading other records. A write of a load balancer
 * without leases doesn't touch it. Further errors are those of db/tx.h. */
#ifndef LBSTATE_RECORDS_LEASE_INDEX_H
#define LBSTATE_RECORDS_LEASE_INDEX_H

#include "entity/network_frontend.h"
#include "store/store.h"

#define LEASES_MAX            20000
#define LEASES_OF_PROJECT_MAX 2000 /* For the writes of restricted clients. */

/* To be called after LB was stored, with its id and its new revision. FORMER is NULL for a new record.
 * ERROR_INVALID: LB has more leases than before, and than the limits allow. ERROR_NO_MEMORY. */
MUST_CHECK int lease_index_update(struct store_tx *tx, const struct network_load_balancer *former,
                                  const struct network_load_balancer *lb, struct error *error);

/* *RET_IS_SAME: only leased backends of LB have changed since it had REVISION. */
MUST_CHECK int lease_index_is_same_since(struct store_tx *tx,
                                         const struct network_load_balancer *lb, int64_t revision,
                                         bool *ret_is_same, struct error *error);

#endif
