/* Ends the process if the log, a snapshot or the database can't follow Raft's state in memory.
 *
 * The engine ignores these errors, or only sets a flag that nothing reads. The node would then
 * acknowledge entries that it doesn't have, or store them at the wrong index. Lack of space for a
 * new segment or for a snapshot isn't among them: those are tried again. */
#include "engine/extensions/events.h"
#include "engine/raft_types.h"
#include "engine/state.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

/* The engine cancels its requests when it stops. */
static void check(int status, const char *action)
{
    if (status != 0 && status != RAFT_CANCELED) {
        engine_fail(action, raft_strerror(status));
    }
}

/* -- The database ------------------------------------------------------------- */

static __thread struct raft_fsm real_fsm;

static int apply(struct raft_fsm *fsm, const struct raft_buffer *entry, void **ret_result)
{
    struct engine_control *control = engine_state();

    *ret_result = NULL;
    if (control->misfit_index != 0 || real_fsm.apply(fsm, entry, ret_result) == 0) {
        return 0;
    }
    if (control->entry_fault == ENTRY_FAULT_UNKNOWN_FORMAT) {
        engine_fail_unknown_format(control->raft);
    }
    if (control->entry_fault != ENTRY_FAULT_MISFIT) {
        engine_fail("applying an entry", "out of memory, or the entry is malformed");
    }
    engine_begin_misfit(control);
    return 0;
}

/* After a misfit the database lacks entries that Raft counts as applied. */
static int take(struct raft_fsm *fsm, struct raft_buffer *ret_buffers[], unsigned *ret_n_buffers)
{
    return engine_state()->misfit_index != 0 ? RAFT_BUSY
                                             : real_fsm.snapshot(fsm, ret_buffers, ret_n_buffers);
}

/* At the start the log is still empty, the file's checksum was just checked, and the engine reports
 * an error. The leader's snapshot may have been damaged in memory since the leader checked it. */
static int restore(struct raft_fsm *fsm, struct raft_buffer *snapshot)
{
    struct engine_control *control = engine_state();
    bool is_of_leader = raft_last_index(control->raft) > 0;
    int rv;

    if (is_of_leader && engine_snapshot_is_damaged(snapshot)) {
        engine_fail("loading the leader's snapshot", "its checksum doesn't match");
    }
    if (!is_of_leader && !engine_snapshot_has_sum(snapshot)) {
        atomic_store(&control->started_unchecked, true);
        engine_control_request_snapshot(control);
    }
    rv = real_fsm.restore(fsm, snapshot);
    if (rv != 0 && is_of_leader) {
        engine_fail("loading the leader's snapshot", "out of memory, or the snapshot is malformed");
    }
    engine_end_misfit(control);
    return rv;
}

void engine_guard_database(struct raft *raft)
{
    real_fsm = *raft->fsm;
    raft->fsm->apply = apply;
    raft->fsm->snapshot = take;
    raft->fsm->restore = restore;
}

/* -- Snapshots ---------------------------------------------------------------- */

/* The engine writes one snapshot at a time. */
static __thread struct {
    struct raft_io *io;
    const struct raft_snapshot *snapshot;
    raft_io_snapshot_put_cb done;
    bool replaces_log; /* It is the leader's. The log in memory is already discarded. */
} put;

static int check_put(int status)
{
    if (put.replaces_log) {
        check(status, "storing the leader's snapshot");
    }
    return status;
}

#if defined(LBSTATE_ENGINE_COWSQL)

/* cowsql has already waited for space. */
static void on_put(struct raft_io_snapshot_put *request, int status)
{
    engine_sum_end();
    put.done(request, check_put(status));
}

#else

#define RETRY_MS 5000

/* Until the leader's snapshot is stored, the node takes no entries and doesn't vote. */
static __thread struct {
    struct raft_io_snapshot_put *request; /* NULL: no attempt is planned. */
    raft_time due_ms;                     /* 0: no attempt has failed. */
} retry;

static void on_put(struct raft_io_snapshot_put *request, int status)
{
    if (status == 0 || !put.replaces_log || raft_state(put.io->data) == RAFT_UNAVAILABLE) {
        retry.request = NULL;
        retry.due_ms = 0;
        engine_sum_end();
        put.done(request, status);
        return;
    }
    if (retry.due_ms == 0) {
        engine_event(LOG_LEVEL_WARNING,
                     "Failed storing the leader's snapshot: trying again. Check the disk",
                     LOG_TEXT("reason", raft_strerror(status)));
    }
    retry.request = request;
    retry.due_ms = put.io->time(put.io) + RETRY_MS;
}

void engine_retry_snapshot(void)
{
    struct raft_io_snapshot_put *request = retry.request;

    if (request != NULL && put.io->time(put.io) >= retry.due_ms) {
        retry.request = NULL;
        check_put(__real_UvSnapshotPut(put.io, 0, request, put.snapshot, on_put));
    }
}

void engine_cancel_snapshot(void)
{
    if (retry.request != NULL) {
        on_put(retry.request, RAFT_CANCELED);
    }
}

#endif

int __wrap_UvSnapshotPut(struct raft_io *io, unsigned trailing,
                         struct raft_io_snapshot_put *request, const struct raft_snapshot *snapshot,
                         raft_io_snapshot_put_cb done)
{
    struct engine_control *control = engine_state();
    int rv;

    if (control != NULL) {
        atomic_store(&control->wants_snapshot, false);
    }
    if (control != NULL && trailing == 0) {
        engine_begin_source(control);
    }
    put.io = io;
    put.snapshot = engine_sum_begin(snapshot);
    put.done = done;
    put.replaces_log = trailing == 0;
    rv = __real_UvSnapshotPut(io, trailing, request, put.snapshot, on_put);
    if (rv != 0) {
        engine_sum_end();
    }
    return check_put(rv);
}

/* -- The log ------------------------------------------------------------------ */

static bool is_deleted(const char *folder, const char *name)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/%s", folder, name);
    return access(path, F_OK) != 0 && errno == ENOENT;
}

int UvFsSyncDir(const char *folder, char *message);

/* A segment that stays open before a closed one is a gap at the next start. This runs in the worker
 * pool, except at the start. There the engine reports the error, but closes one segment after the
 * other without a flush, so a power failure could undo only the earlier rename. */
int __wrap_UvFsTruncateAndRenameFile(const char *folder, size_t size, const char *from,
                                     const char *to, char *message)
{
    int rv = __real_UvFsTruncateAndRenameFile(folder, size, from, to, message);

    engine_forget_log_write();
    if (rv == 0 && engine_state() != NULL) {
        rv = UvFsSyncDir(folder, message);
    }
    if (rv != 0 && engine_state() == NULL && is_deleted(folder, from)) {
        engine_note_lost_write(); /* The process would end with the only copy of the entries. */
        return 0;
    }
    if (rv != 0 && engine_state() == NULL) {
        engine_fail("closing a segment of the log", message);
    }
    if (rv == 0) {
        engine_keep_closed(folder, to);
    }
    return rv;
}

#if defined(LBSTATE_ENGINE_COWSQL)

/* The first members of the engine's private struct. */
struct uv {
    struct raft_io *io;
    uv_loop_t *loop;
    char dir[894];
    void *transport;
    void *tracer;
    raft_id id;
    int state;
    bool errored;
};

/* The engine calls this after a snapshot or a truncation, to let waiting entries be written. */
void __wrap_UvUnblock(struct uv *uv)
{
    if (uv->errored) {
        engine_fail("removing replaced entries from the log", "the disk is full, or an I/O error");
    }
    __real_UvUnblock(uv);
}

/* The engine's callbacks, which are always the same. */
static __thread raft_io_append_cb appended;
static __thread void (*written)(struct UvWriterReq *request, int status);

static void on_appended(struct raft_io_append *request, int status)
{
    check(status, "appending to the log");
    appended(request, status);
}

static void on_written(struct UvWriterReq *request, int status)
{
    check(status, "writing the log");
    written(request, status);
}

/* The engine would repeat a failed write with the wrong timer, and crash. */
int __wrap_UvWriterSubmit(struct UvWriter *writer, struct UvWriterReq *request,
                          const uv_buf_t buffers[], unsigned n_buffers, size_t offset,
                          void (*done)(struct UvWriterReq *, int))
{
    int rv;

    written = done;
    rv = __real_UvWriterSubmit(writer, request, buffers, n_buffers, offset, on_written);
    check(rv, "writing the log");
    return rv;
}

#else

/* A leader drops the entries that it failed to write. But it would go on counting votes by a
 * configuration among them, and may have applied those that the other members have stored. */
void __wrap_logTruncate(struct raft_log *log, raft_index index)
{
    const struct engine_control *control = engine_state();

    if (control != NULL && control->raft->state == RAFT_UNAVAILABLE) {
        return; /* A stop has canceled the write, and frees the whole log next. */
    }
    if (control != NULL && (index <= control->raft->configuration_uncommitted_index ||
                            index <= control->raft->last_applied)) {
        engine_fail("writing the log", raft_errmsg(control->raft));
    }
    __real_logTruncate(log, index);
}

/* The first members of a state machine, by which dqlite tracks an operation. */
struct sm {
    int status;
    int state;
    char name[];
};

/* After a failed truncation dqlite would abort here or go on, depending on the failed step. */
void __wrap_sm_done(struct sm *sm, int good_state, int bad_state, int status)
{
    if (status != 0 && strcmp(sm->name, "trunc") == 0) {
        check(status, "removing replaced entries from the log");
    }
    __real_sm_done(sm, good_state, bad_state, status);
}

#endif

/* dqlite handles the errors that its callback gets. */
int __wrap_UvAppend(struct raft_io *io, struct raft_io_append *request,
                    const struct raft_entry entries[], unsigned n_entries, raft_io_append_cb done)
{
#if defined(LBSTATE_ENGINE_COWSQL)
    appended = done;
    done = on_appended;
#endif
    if (__real_UvAppend(io, request, entries, n_entries, done) != 0) {
        engine_fail("appending to the log", io->errmsg);
    }
    return 0;
}
