/* overdue_leases.h - the load balancers that keep backends whose leases have ended. */
#ifndef LBSTATE_RECORDS_OVERDUE_LEASES_H
#define LBSTATE_RECORDS_OVERDUE_LEASES_H

#include "entity/traffic_status.h"
#include "store/store.h"

#define OVERDUE_LISTED_MAX 128

struct overdue_leases {
    int64_t ids[OVERDUE_LISTED_MAX]; /* Of the load balancers. Further ones are left out. */
    size_t n_ids;
};

/* Reads the names of those load balancers of OVERDUE that still exist, into the arena of TX.
 * ERROR_NO_MEMORY, and the errors of db/tx.h. */
MUST_CHECK int overdue_leases_find(struct store_tx *tx, const struct overdue_leases *overdue,
                                   const struct held_address **ret_places, size_t *ret_n_places,
                                   struct error *error);

#endif
