/* Makes dqlite's follower apply committed entries while its disk stores new ones, as cowsql's does.
 *
 * Each message with new entries also reports the commit of earlier ones. dqlite applies those only
 * after the flush, and before it acknowledges the new ones, so the leader waits for both.
 *
 * The effect is that of a heartbeat which follows the message at once, with the same previous entry
 * and commit index. So Raft's rules hold as they do for such a heartbeat:
 *
 * - The accepted message proves that the logs are equal up to its previous entry. No later entry is
 *   committed here, and the message replaces only later ones.
 * - Only stored entries are applied. dqlite adopts a configuration when it has stored it, and must do
 *   so before it applies it.
 * - While the engine installs the leader's snapshot, it accepts no entries. A snapshot of its own may
 *   begin or go on, as after any applied entry. */
#include "engine/raft_types.h"
#include "engine/state.h"

#include <sys/param.h>

#if !defined(LBSTATE_ENGINE_COWSQL)

void engine_apply_early(struct raft *raft, const struct raft_append_entries *message)
{
    const raft_index committed = MIN(message->leader_commit, message->prev_log_index);

    /* While an earlier flush runs, some of those entries aren't stored, and mustn't be applied. */
    if (raft->last_stored < message->prev_log_index || committed <= raft->commit_index) {
        return;
    }
    raft->commit_index = committed;
    /* storage.c ends the process if an entry fails. A failed snapshot is tried again after the next
     * entry. */
    (void)replicationApply(raft);
}

#endif
