/* overdue_leases.h - the load balancers that keep backends whose leases have ended. */
#ifndef LBSTATE_RECORDS_OVERDUE_LEASES_H
#define LBSTATE_RECORDS_OVERDUE_LEASES_H

#include "entity/traffic_status.h"
#include "store/store.h"

#define OVERDUE_LISTED_MAX 128
/* Each load balancer with names is a warning of its own, and the status has room for few. */
#define OVERDUE_NAMED_MAX  10
#define OVERDUE_NAMES_SIZE 200

struct overdue_leases {
    int64_t ids[OVERDUE_LISTED_MAX]; /* Of the load balancers. Further ones are left out. */
    size_t n_ids;
    /* Of the backends of the first ones, as `: "a", "b" and 3 more`; "" if no name fits. */
    char names[OVERDUE_NAMED_MAX][OVERDUE_NAMES_SIZE];
};

/* Reads the names of those load balancers of OVERDUE that still exist, into the arena of TX.
 * *RET_BACKENDS has a text for each: one of overdue->names, or "".
 * ERROR_NO_MEMORY, and the errors of db/tx.h. */
MUST_CHECK int overdue_leases_find(struct store_tx *tx, const struct overdue_leases *overdue,
                                   const struct held_address **ret_places,
                                   const char *const **ret_backends, size_t *ret_n_places,
                                   struct error *error);

#endif
