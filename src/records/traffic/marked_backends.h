/* marked_backends.h - the backends that are drained, disabled, weighted or backups, for the status. */
#ifndef LBSTATE_RECORDS_MARKED_BACKENDS_H
#define LBSTATE_RECORDS_MARKED_BACKENDS_H

#include "records/traffic/traffic_summary.h"

enum backend_mark { MARK_INACTIVE, MARK_WEIGHTED, MARK_BACKUP, N_MARKS };

struct marked_backends {
    int64_t n_all;
    struct status_marked listed[TRAFFIC_LISTED_MAX];
    struct status_backend backends[TRAFFIC_LISTED_MAX]; /* LISTED points to them. */
    size_t n_listed;
};

/* Finds the backends with each mark, in all networks. The texts are in tx->arena. Errors are those of
 * the store. */
MUST_CHECK int store_marked_backends(struct store_tx *tx,
                                     struct marked_backends ret_backends[N_MARKS],
                                     struct error *error);

#endif
