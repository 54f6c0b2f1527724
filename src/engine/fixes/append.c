/* Corrects how a follower handles the leader's entries.
 *
 * A message proves that the logs are equal only up to its last entry. If the leader's commit index
 * is higher, cowsql may lower its own, and then give a snapshot the wrong index. dqlite commits and
 * acknowledges the entries that follow in its own log, which may be those of a former leader.
 *
 * A member that was restored from an old copy can elect a leader that lacks committed entries. A
 * node that has them then crashes (cowsql) or falls silent (dqlite). */
#include "engine/raft_types.h"
#include "engine/state.h"

/* dqlite acknowledges raft->last_stored, so that is lowered until the response is made. This is the
 * difference. */
static __thread raft_index n_uncompared;

/* The engine compares only entries that are still in the log. But terms rise along a log, so the
 * last committed entry also bounds the terms of those in the snapshot. */
static bool contradicts_snapshot(const struct raft *raft, const struct raft_append_entries *message)
{
    raft_term committed_term;

    if (message->prev_log_index >= raft->commit_index) {
        return false;
    }
    committed_term = engine_term_of(raft, raft->commit_index);
    if (committed_term == 0) {
        return false; /* A newer snapshot is being installed. */
    }
    if (committed_term == 1 && raft->commit_index == raft->configuration_committed_index) {
        return false; /* dqlite's recovery appends its configuration with term 1. */
    }
    for (unsigned i = 0; i < message->n_entries; i++) {
        if (message->prev_log_index + i < raft->commit_index &&
            message->entries[i].term > committed_term) {
            return true;
        }
    }
    return message->prev_log_term > committed_term;
}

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
    if (rv != 0) {
        return rv;
    }
#if defined(LBSTATE_ENGINE_COWSQL)
    engine_index_configurations(raft);
#else
    if (*ret_async) {
        engine_apply_early(raft, message);
    }
    if (*ret_rejected == 0 && raft->last_stored > matched) {
        n_uncompared = raft->last_stored - matched;
        raft->last_stored = matched;
    }
#endif
    return 0;
}

/* True: a snapshot has replaced the entry that MESSAGE follows, or entry 1 if it follows none. */
static bool begins_in_snapshot(const struct raft *raft, const struct raft_append_entries *message)
{
    raft_index previous = message->prev_log_index;

    return previous < raft->commit_index && engine_term_of(raft, previous == 0 ? 1 : previous) == 0;
}

/* The engine rejects a message that begins in the snapshot, and the leader then tries older entries
 * and its own, older snapshot without end. If the message begins with entry 1, the engine compares
 * nothing, and appends its entries at the end of the log. So MESSAGE becomes a heartbeat for the
 * last committed entry, and the leader continues from there. */
static void skip_to_committed(const struct raft *raft, struct raft_append_entries *message)
{
    raft_term committed_term = engine_term_of(raft, raft->commit_index);

    if (committed_term == 0) {
        return; /* The engine ignores entries while it installs a snapshot. */
    }
    if (message->n_entries > 0) {
        raft_free(message->entries[0].batch);
    }
    message->n_entries = 0;
    message->prev_log_index = raft->commit_index;
    message->prev_log_term = committed_term;
}

/* RAFT_SHUTDOWN: the logs contradict each other. */
static int receive(struct raft *raft, raft_id id, const char *address,
                   struct raft_append_entries message)
{
    /* A term has two leaders only if a member has forgotten its vote. */
    bool is_rival = raft->state == RAFT_LEADER && message.term == raft->current_term;

    if (message.term < raft->current_term) {
        /* The rejection repeats this index, and 0 would mean success. The sender may lead the
         * current term by now, and would count the response. */
        message.prev_log_index += message.prev_log_index == 0;
    } else if (is_rival || contradicts_snapshot(raft, &message)) {
        return RAFT_SHUTDOWN;
    } else if (begins_in_snapshot(raft, &message)) {
        skip_to_committed(raft, &message);
    }
    return __real_recvAppendEntries(raft, id, address, &message);
}

int __wrap_recvAppendEntries(struct raft *raft, raft_id id, const char *address,
                             const struct raft_append_entries *message)
{
    struct engine_control *control = engine_state();
    int rv;

    if (control != NULL && message->term >= raft->current_term) {
        failover_note_leader(&control->failover, raft, id);
    }
    rv = receive(raft, id, address, *message);
    raft->last_stored += n_uncompared;
    n_uncompared = 0;
    /* Without the engine's I/O, the caller of raft_step() gets the error. */
    if (rv == 0 || raft->io == NULL) {
        return rv;
    }
    if (rv == RAFT_SHUTDOWN) {
        engine_fail_diverged(raft, id);
    }
    engine_fail("receiving entries", raft_strerror(rv));
}
