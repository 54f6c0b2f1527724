/* expiry.h - the transaction that removes backends whose leases have ended.
 *
 * A run changes at most one load balancer, and reads few, so that other writes don't wait for it. */
#ifndef LBSTATE_RECORDS_EXPIRY_H
#define LBSTATE_RECORDS_EXPIRY_H

#include "records/backends/lease_table.h"
#include "records/backends/overdue_leases.h"

struct store_expiry_request {
    struct store_request base;

    /* Inputs. */
    struct lease_table *leases; /* Borrowed until DONE. */
    uint64_t leads_since_us;    /* Monotonic. */
    bool is_sequel;             /* The run before had more to do, and has just read the index. */

    /* Outputs. */
    struct held_address changed; /* In base.arena. Its address is NULL if no backend was removed. */
    bool has_more;               /* Another run should follow at once. */
    bool has_leases;             /* This and the next are set only without HAS_MORE. */
    struct overdue_leases overdue;
};

/* For store_request.run of a write, on SCHEMA_WITH_BACKEND_LEASES. It logs the change with its reason, but
 * no event. ERROR_CORRUPT: a record is damaged; runs pass over it for some seconds. ERROR_NO_MEMORY. */
MUST_CHECK int store_expiry_run(struct store_request *request, struct store_tx *tx,
                                struct error *error);

#endif
