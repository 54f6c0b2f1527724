/* traffic_ties.h - reads traffic.with, traffic.prefer and traffic.staged of the served records (rules/keys/ties.h). An
 * invalid value, which only SQL can store, counts as none. Errors are those of db/tx.h. */
#ifndef LBSTATE_RECORDS_TRAFFIC_TIES_H
#define LBSTATE_RECORDS_TRAFFIC_TIES_H

#include "rules/keys/ties.h"
#include "store/store.h"

/* No index finds the keys, so this reads the config of every frontend. The result is in tx->arena. */
MUST_CHECK int traffic_ties_read(struct store_tx *tx, struct ties *ret_ties, struct error *error);

/* Reads the keys of the record with the canonical ADDRESS. A missing record has neither. */
MUST_CHECK int traffic_ties_read_one(struct store_tx *tx, int64_t network_id, const char *address,
                                     struct tie *ret_tie, struct error *error);

/* Gets the id of each network that may be served and has a record with ADDRESS. */
MUST_CHECK int traffic_ties_find_networks(struct store_tx *tx, const struct ip *address,
                                          int64_t **ret_ids, size_t *ret_n_ids,
                                          struct error *error);

/* True: CHANGE, of a frontend, concerns an address of TIES, or may add one. A delete counts only if
 * the address has a group with others. */
bool traffic_ties_are_concerned(const struct ties *ties, const struct change *change);

#endif
