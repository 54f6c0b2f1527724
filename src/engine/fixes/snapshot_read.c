/* Corrects how a leader reads its snapshot for a member that lags.
 *
 * cowsql prepares the message first, and then reads the newest snapshot in the background. If that
 * is a newer one by then, it is sent with the older one's term. If the configuration has changed,
 * the member's address is freed memory.
 *
 * After a failed read, cowsql frees pointers that it never set, and dqlite waits for 30 s. If the
 * files are gone, both report success, or send an older snapshot. */
#include "engine/extensions/events.h"
#include "engine/raft_types.h"
#include "engine/state.h"

static __thread struct {
    struct raft *raft;
    raft_io_snapshot_get_cb done; /* The engine's callback, which is always the same. */
    unsigned n_running;
    raft_time ended_ms; /* Of the last one, by Raft's clock. */
    bool has_failed;    /* The last one. */
    raft_index newest;  /* The node's snapshot when the last one began. */
} reads;

bool engine_snapshot_is_recent(const struct raft *raft)
{
#if defined(LBSTATE_ENGINE_COWSQL)
    raft_time now_ms = raft->now;
#else
    raft_time now_ms = raft->io->time(raft->io);
#endif

    return reads.n_running > 0 || now_ms - reads.ended_ms < raft->election_timeout;
}

#if defined(LBSTATE_ENGINE_COWSQL)

/* The engine's private struct legacySendMessage. */
struct sending {
    struct raft_io_send send;
    struct raft_io_snapshot_get get;
    struct raft *raft;
    struct raft_message message;
};

/* Prepares the engine's callback, and returns the status for it. After a failure, a later rejection
 * by the member causes the next read (catch_up.c). */
static int prepare(struct raft *raft, struct raft_io_snapshot_get *request,
                   const struct raft_snapshot *snapshot, int status)
{
    struct raft_message *message = &((struct sending *)request->data)->message;
    unsigned i = configurationIndexOf(&raft->configuration, message->server_id);

    raft_configuration_init(&message->install_snapshot.conf);
    message->install_snapshot.data.base = NULL;
    if (raft->legacy.closing || raft->current_term != message->install_snapshot.term ||
        i == raft->configuration.n) {
        return RAFT_CANCELED;
    }
    message->server_address = raft->configuration.servers[i].address;
    message->install_snapshot.last_term = snapshot->term;
    return status;
}

#else

/* After a failure, the next heartbeat causes the next read. */
static int prepare(struct raft *raft, struct raft_io_snapshot_get *request,
                   const struct raft_snapshot *snapshot, int status)
{
    (void)request;
    (void)snapshot;
    if (status == 0 || raft->state != RAFT_LEADER) {
        return status;
    }
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        if (progressState(raft, i) == PROGRESS_SNAPSHOT) {
            progressAbortSnapshot(raft, i);
        }
    }
    return status;
}

#endif

/* The parts of SNAPSHOT that weren't read are zero (memory.c). */
static void on_read(struct raft_io_snapshot_get *request, struct raft_snapshot *snapshot,
                    int status)
{
    if (status == 0 && (snapshot->n_bufs == 0 || snapshot->index < reads.newest)) {
        status = RAFT_NOTFOUND;
    }
    if (status != 0 && !reads.has_failed) {
        engine_event(LOG_LEVEL_WARNING,
                     "Failed reading the snapshot for a member that lags: trying again",
                     LOG_TEXT("reason", raft_strerror(status)));
    }
    if ((status == RAFT_CORRUPT || status == RAFT_MALFORMED || status == RAFT_NOTFOUND) &&
        engine_state() != NULL) {
        engine_control_request_snapshot(engine_state()); /* Only the file is damaged. */
    }
    reads.has_failed = status != 0;
    reads.n_running--;
    reads.ended_ms = reads.raft->io->time(reads.raft->io);
    if (status == 0 && engine_state() != NULL && atomic_load(&engine_state()->withholds_snapshot)) {
        status = RAFT_BUSY; /* The engine tries again, as after a failed read. */
    }
    status = prepare(reads.raft, request, snapshot, status);
    if (status != 0) {
        snapshotDestroy(snapshot);
        snapshot = NULL;
    }
    reads.done(request, snapshot, status);
}

int __wrap_UvSnapshotGet(struct raft_io *io, struct raft_io_snapshot_get *request,
                         raft_io_snapshot_get_cb done)
{
    int rv;

    reads.raft = io->data;
    reads.done = done;
    reads.newest = logSnapshotIndex(engine_log_of(reads.raft));
    rv = __real_UvSnapshotGet(io, request, on_read);
    reads.n_running += rv == 0;
    return rv;
}
