/* frontend_index.h - finds and counts the frontends of a network in their index, without reading
 * the records. The statements are written by hand, because generated ones have no limit. Errors are
 * those of db/tx.h, and ERROR_CORRUPT. */
#ifndef LBSTATE_STORE_FRONTEND_INDEX_H
#define LBSTATE_STORE_FRONTEND_INDEX_H

#include "rules/frontend.h"
#include "store/store.h"

struct frontend_ids {
    int64_t *ids;
    size_t n_ids;
};

/* Returns the ids of a network's frontends of KIND, in the order of their addresses, in the arena of
 * TX. ADDRESS is NULL for all, or the canonical address of the only one. Calls store_tx_count() and
 * returns its error. */
MUST_CHECK int frontend_index_find(struct store_tx *tx, enum frontend_kind kind, int64_t network_id,
                                   const char *address, struct frontend_ids *ret_ids,
                                   struct error *error);

/* Counts a network's frontends of both kinds, but at most MAX of them. */
MUST_CHECK int frontend_index_count(struct store_tx *tx, int64_t network_id, size_t max,
                                    size_t *ret_count, struct error *error);

#endif
