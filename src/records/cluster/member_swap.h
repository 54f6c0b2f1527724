/* member_swap.h - changes the records of members that have exchanged their addresses.
 *
 * Addresses are unique. So if two or more members have taken each other's addresses, none of the
 * records can change alone. */
#ifndef LBSTATE_RECORDS_MEMBER_SWAP_H
#define LBSTATE_RECORDS_MEMBER_SWAP_H

#include "records/cluster/members.h"

/* MOVER, one of MEMBERS, wants change->address. If that and change->claims form a cycle, gives the
 * other members of the cycle their new addresses, in the database and in MEMBERS. The caller must
 * then write the record of MOVER in the same transaction. Without a cycle nothing changes. Errors:
 * those of the store. */
MUST_CHECK int member_swap_make_way(struct store_tx *tx, struct cluster_member *members,
                                    size_t n_members, const struct cluster_member *mover,
                                    const struct store_member_change *change, struct error *error);

#endif
