/* Corrects how a follower handles the leader's entries.
 *
 * A message proves that the logs are equal only up to its last entry. If the leader's commit index
 * is higher, cowsql may lower its own, and then give a snapshot the wrong index. dqlite commits the
 * entries that follow in its own log, which may be those of a former leader. */
#include "engine/raft_types.h"
#include "engine/state.h"

int __wrap_replicationAppend(struct raft *raft, const struct raft_append_entries *message,
                             raft_index *ret_rejected, bool *ret_async)
{
    struct raft_append_entries limited = *message;
    raft_index matched = message->prev_log_index + message->n_entries;
    int rv;

    if (limited.leader_commit > matched) {
        limited.leader_commit = matched;
    }
    rv = __real_replicationAppend(raft, &limited, ret_rejected, ret_async);
#if defined(LBSTATE_ENGINE_COWSQL)
    if (rv == 0) {
        engine_index_configurations(raft);
    }
#endif
    return rv;
}
