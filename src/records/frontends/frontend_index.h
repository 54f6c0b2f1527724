/* frontend_index.h - finds and counts the frontends of a network without decoding the records.
 * Errors are those of db/tx.h, and ERROR_CORRUPT. */
#ifndef LBSTATE_RECORDS_FRONTEND_INDEX_H
#define LBSTATE_RECORDS_FRONTEND_INDEX_H

#include "records/kind.h"
#include "rules/records/frontend.h"
#include "store/store.h"

/* A record in one of its states. Each request that changes a record gives it a new revision, but an
 * administrator's SQL needn't. So the stamp has the low 32 bits of the revision, and a CRC-32 of
 * the other columns. */
struct frontend_version {
    int64_t id;
    uint64_t stamp;
};

struct frontend_versions {
    struct frontend_version *versions;
    size_t n_versions;
};

/* For reads only. Returns a network's frontends of KIND, in the order of their addresses, in the
 * arena of TX. ADDRESS is NULL for all, or the address of the only one. Calls store_tx_count() and
 * returns its error. */
MUST_CHECK int frontend_index_find(struct store_tx *tx, enum record_kind kind, int64_t network_id,
                                   const struct ip *address, struct frontend_versions *ret_found,
                                   struct error *error);

/* For reads only. Returns the version of the frontend with ID, which must exist in TX. */
MUST_CHECK int frontend_index_get(struct store_tx *tx, enum record_kind kind, int64_t id,
                                  struct frontend_version *ret_version, struct error *error);

/* Counts a network's frontends of all kinds, but at most MAX of them. */
MUST_CHECK int frontend_index_count(struct store_tx *tx, int64_t network_id, size_t max,
                                    size_t *ret_count, struct error *error);

#endif
