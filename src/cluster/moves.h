/* moves.h - finds members whose addresses changed while they were down.
 *
 * The leader can't reach such a member at the address in its record, and if too many members
 * have moved there is no leader. So the member sends its new address to all others. Each stores
 * it beside the member directory (tunnel/directory.h), and the leader, or the next one, writes
 * it to the record. The member's key proves its identity. The answers hold the moves that other
 * members know of, so two moved members find each other through any member that both can reach. */
#ifndef LBSTATE_CLUSTER_MOVES_H
#define LBSTATE_CLUSTER_MOVES_H

#include "cluster/cluster.h"
#include "records/cluster/members.h"

/* Sends this member's address to the others as long as its record holds another one. DONE is
 * called when the cluster closes. */
void cluster_announce_address(struct cluster *cluster, struct cluster_task *task);

/* Connects to task->address and stores it as the address of the member that answers.
 * ERROR_INVALID: the address is malformed, or no other member answers there. ERROR_UNAVAILABLE:
 * no answer. ERROR_FORBIDDEN: the member there doesn't know this member's key. */
void cluster_meet(struct cluster *cluster, struct cluster_task *task);

/* -- Requests of other members, called by the handlers ------------------------------- */

/* Stores ADDRESS, which member ID has sent, as its current address. Doesn't wait for the disk.
 * Errors: those of directory_with_move(). */
MUST_CHECK int cluster_receive_address(struct cluster *cluster, uint64_t id, const char *address,
                                       struct error *error);

/* On the leader: notes that member ID asks for change->address. Sets change->claims, in ARENA, to
 * what the members have asked for lately, so that they can exchange addresses. ERROR_NO_MEMORY. */
MUST_CHECK int cluster_claim_address(struct cluster *cluster, uint64_t id, struct arena *arena,
                                     struct store_member_change *change, struct error *error);

/* Writes the answer of a member that doesn't lead. It includes the member directory:
 * {"error": ..., "directory": ...}. */
void cluster_encode_not_leader(struct cluster *cluster, struct buffer *out);

#endif
