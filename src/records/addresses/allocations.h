/* allocations.h - finds the networks and frontends whose addresses a list of allocations shows. */
#ifndef LBSTATE_RECORDS_ALLOCATIONS_H
#define LBSTATE_RECORDS_ALLOCATIONS_H

#include "records/networks/networks.h"

struct store_allocations_request {
    struct store_request base;

    /* Inputs; borrowed until DONE. */
    const char *project;
    bool all_projects; /* Those that tx->rights have. */

    /* Outputs, in base.arena. Ordered by project and name. USED_BY has only frontends. */
    struct store_network *networks;
    size_t n_networks;
};

/* For store_request.run; a read. It reads no network of another project, and of a frontend only the
 * addresses. As in Incus, it leaves out the networks that a project shares with "default".
 * Returns the errors of store_find_projects() and store_tx_count(). */
MUST_CHECK int store_allocations_find(struct store_request *request, struct store_tx *tx,
                                      struct error *error);

#endif
