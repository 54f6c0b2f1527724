/* Lets a member that lags catch up while clients write. For cowsql only.
 *
 * The leader takes a member for unreachable if it hasn't answered since the last tick, 15 ms ago.
 * It then repeats the same entries at each tick. The copies delay the member's answers, so that
 * this never ends. The correction waits for an election timeout.
 *
 * The leader reads a snapshot from its disk before it sends it. Heartbeats overtake it meanwhile.
 * The member rejects them, the leader takes each rejection for that of the snapshot, and reads and
 * sends another copy. With 100,000 records the copies take gigabytes of memory, and the member
 * never gets the entries that wait behind them. The correction ignores such rejections. If the
 * snapshot is really lost, the member also rejects later heartbeats.
 *
 * The leader also cuts entries off its log that a member is about to get, which then needs another
 * snapshot. engine_entries_lacking() tells how many to keep. */
#include "engine/raft_types.h"
#include "engine/state.h"

#if defined(LBSTATE_ENGINE_COWSQL)

#define PROGRESS_SNAPSHOT 2 /* A result of progressState(): the member is being sent a snapshot. */

/* These two replace the calls for a silent member. The calls after a rejection are within one
 * object of the engine, so they stay. */
void __wrap_progressToProbe(struct raft *raft, unsigned i)
{
    if (!progressIsOnline(raft, i)) {
        __real_progressToProbe(raft, i);
    }
}

void __wrap_progressAbortSnapshot(struct raft *raft, unsigned i)
{
    if (!progressIsOnline(raft, i)) {
        __real_progressAbortSnapshot(raft, i);
    }
}

static __thread struct {
    unsigned n_running;
    raft_io_snapshot_get_cb done; /* The engine's callback, which is always the same. */
    raft_time ended_ms;           /* Of the last one, by Raft's clock. */
} reads;

static void on_read(struct raft_io_snapshot_get *request, struct raft_snapshot *snapshot,
                    int status)
{
    reads.n_running--;
    reads.ended_ms = engine_state()->raft->now;
    reads.done(request, snapshot, status);
}

int __wrap_UvSnapshotGet(struct raft_io *io, struct raft_io_snapshot_get *request,
                         raft_io_snapshot_get_cb done)
{
    int rv;

    if (engine_state() == NULL) {
        return __real_UvSnapshotGet(io, request, done);
    }
    reads.done = done;
    rv = __real_UvSnapshotGet(io, request, on_read);
    reads.n_running += rv == 0;
    return rv;
}

/* Handles a rejection by server I. True: the engine sends again. The answer to a heartbeat takes
 * less than an election timeout. */
bool __wrap_progressMaybeDecrement(struct raft *raft, unsigned i, raft_index rejected,
                                   raft_index last_index)
{
    bool awaits_snapshot = progressState(raft, i) == PROGRESS_SNAPSHOT;

    if (awaits_snapshot &&
        (reads.n_running > 0 || raft->now - reads.ended_ms < raft->election_timeout)) {
        return false;
    }
    if (awaits_snapshot && logTermOf(raft->legacy.log, last_index + 1) == 0) {
        /* The member still needs one. If the leader has made a newer snapshot meanwhile, the engine
         * would take the rejection for an old one, and wait for 30 s. */
        __real_progressAbortSnapshot(raft, i);
        return true;
    }
    return __real_progressMaybeDecrement(raft, i, rejected, last_index);
}

uint64_t engine_entries_lacking(struct raft *raft)
{
    raft_index lowest = raft->last_applied;

    for (unsigned i = 0; raft->state == RAFT_LEADER && i < raft->configuration.n; i++) {
        if (progressIsOnline(raft, i) && progressMatchIndex(raft, i) < lowest) {
            lowest = progressMatchIndex(raft, i);
        }
    }
    return raft->last_applied - lowest;
}

#else

uint64_t engine_entries_lacking(struct raft *raft)
{
    (void)raft;
    return 0;
}

#endif
