/* traffic_problems.h - the table of the problems that last, and their begins and ends in the change log.
 * The functions need SCHEMA_WITH_LEASES. Errors are those of the store. */
#ifndef LBSTATE_RECORDS_TRAFFIC_PROBLEMS_H
#define LBSTATE_RECORDS_TRAFFIC_PROBLEMS_H

#include "rules/traffic/problem_rows.h"
#include "store/store.h"

/* The result is in tx->arena. */
MUST_CHECK int traffic_problems_read(struct store_tx *tx, struct problem_rows *ret_rows,
                                     struct error *error);

struct store_problems_request {
    struct store_request base;
    const struct problem_write *writes;
    size_t n_writes;
};

/* For store_request.run of a write. Passes over a begin that is stored, and an end that has no row. */
MUST_CHECK int store_traffic_problems(struct store_request *request, struct store_tx *tx,
                                      struct error *error);

#endif
