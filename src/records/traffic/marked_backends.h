/* marked_backends.h - the backends that are drained, disabled, weighted or backups, for the status. */
#ifndef LBSTATE_RECORDS_MARKED_BACKENDS_H
#define LBSTATE_RECORDS_MARKED_BACKENDS_H

#include "records/traffic/traffic_summary.h"

enum backend_mark { MARK_INACTIVE, MARK_WEIGHTED, MARK_BACKUP, N_MARKS };

struct marked_backend {
    struct held_address place;
    const char *name;
    const char *state;
    int64_t weight;
    bool is_backup;
};

struct marked_backends {
    int64_t n_all;
    struct marked_backend listed[TRAFFIC_LISTED_MAX];
    size_t n_listed;
};

/* Finds the backends with each mark, in all networks. The texts are in tx->arena. Errors are those of
 * the store. */
MUST_CHECK int store_marked_backends(struct store_tx *tx,
                                     struct marked_backends ret_backends[N_MARKS],
                                     struct error *error);

#endif
