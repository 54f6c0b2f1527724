/* Makes a leader tell its followers at once that an entry is committed.
 *
 * The engine tells them only with its next message: after a lone write, that is a heartbeat up to
 * two ticks later. Watchers and linearizable reads on a follower would wait that long. A notice
 * costs two messages, so notices are sent only for some time after a follower has asked. */
#include "engine/raft_types.h"
#include "engine/state.h"

void engine_control_announce_commits(struct engine_control *control)
{
    atomic_store(&control->announce_ms, ENGINE_ANNOUNCE_MS);
}

void engine_age_announcements(struct engine_control *control, unsigned passed_ms)
{
    unsigned left_ms = atomic_load(&control->announce_ms);

    /* If another thread has just renewed the time, that stands. */
    atomic_compare_exchange_strong(&control->announce_ms, &left_ms,
                                   left_ms > passed_ms ? left_ms - passed_ms : 0);
}

void engine_announce_commits(struct engine_control *control)
{
    struct raft *raft = control->raft;
    const unsigned heartbeat_ms = raft->heartbeat_timeout;

    if (atomic_load(&control->announce_ms) == 0 || raft->state != RAFT_LEADER) {
        return;
    }
    for (unsigned i = 0; i < raft->configuration.n && i < ENGINE_SERVERS_MAX; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];
        /* A follower commits no entry that it hasn't stored, and forgets a notice of one. */
        raft_index stored = progressMatchIndex(raft, i);
        raft_index committed = stored < raft->commit_index ? stored : raft->commit_index;

        if (server->id != raft->id &&
            (server->role == RAFT_VOTER || server->role == RAFT_STANDBY) &&
            progressState(raft, i) == PROGRESS_PIPELINE && committed != control->announced[i]) {
            control->announced[i] = committed;
            raft->heartbeat_timeout = 0; /* dqlite sends nothing unless a heartbeat is due. */
            (void)replicationProgress(raft, i); /* After a failure the next heartbeat tells it. */
            raft->heartbeat_timeout = heartbeat_ms;
        }
    }
}
