/* status_read.h - reads the facts of the status from the store, and has src/status judge them. */
#ifndef LBSTATE_API_TRAFFIC_STATUS_READ_H
#define LBSTATE_API_TRAFFIC_STATUS_READ_H

#include "api/traffic/roster.h"
#include "records/backends/overdue_leases.h"
#include "records/traffic/traffic_summary.h"
#include "status/problems.h"

struct problems_request {
    struct store_summary_request summary; /* First, for store_traffic_summarize(). */

    /* Inputs. */
    struct roster roster;
    struct store_size size;
    struct overdue_leases overdue;
    size_t n_wanted_places; /* See struct status_facts. */
    bool is_own_view;       /* No leader has answered. */
    bool
        omits_cluster; /* No warnings about lbstated, its copies, the database and ties are wanted. */

    /* Output, in the order of the summary. It points into the request, its arena, and the roster. */
    struct status_result result;
};

/* For store_request.run of a read. It also fills the summary. Errors are those of the store. */
MUST_CHECK int status_read(struct store_request *request, struct store_tx *tx, struct error *error);

#endif
