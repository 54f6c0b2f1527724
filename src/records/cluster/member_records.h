/* member_records.h - reads and writes the records of cluster members, for members.h. There are few,
 * so each function reads all of them. */
#ifndef LBSTATE_RECORDS_MEMBER_RECORDS_H
#define LBSTATE_RECORDS_MEMBER_RECORDS_H

#include "records/cluster/members.h"

/* Ordered by id. This and the next two functions allocate in the transaction's arena. */
MUST_CHECK int member_records_load(struct store_tx *tx, struct cluster_member **ret_members,
                                   size_t *ret_n_members, struct error *error);

/* Ordered by time of creation. */
MUST_CHECK int member_records_load_tokens(struct store_tx *tx, struct cluster_token **ret_tokens,
                                          size_t *ret_n_tokens, struct error *error);

/* "" while there is no cluster. */
MUST_CHECK int member_records_load_fingerprint(struct store_tx *tx, const char **ret_fingerprint,
                                               struct error *error);

/* ERROR_CONFLICT: one of MEMBERS, other than the one with the id EXCEPT (0: none), has the name, an
 * address or the key of MEMBER. */
MUST_CHECK int member_records_check_unique(const struct cluster_member *members, size_t n_members,
                                           const struct cluster_member *member, int64_t except,
                                           struct error *error);

/* Sets the defaults of a new member and writes its record. *MEMBER becomes the written record, with
 * its id. */
MUST_CHECK int member_records_create(struct store_tx *tx, struct cluster_member *member,
                                     struct error *error);

#endif
