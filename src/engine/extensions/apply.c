/* Limits the database's write-ahead log and Raft's log after each entry that the node applies.
 *
 * The engine opens a new SQLite connection after every entry, only to check the length of the
 * write-ahead log. That takes 2 ms of CPU time on every node. This file counts the pages that were
 * written since the last checkpoint, and lets the engine open a connection only when a checkpoint
 * is due.
 *
 * The engine makes a snapshot every 1024 entries, and keeps the last 8192 entries before it in
 * Raft's log, whatever their size. This file sets limits that depend on the sizes of
 * the entries and of the database (log_size.h). After a snapshot it returns the memory of the
 * dropped entries to the system. */
#include "engine/raft_types.h"
#include "engine/state.h"

#include <malloc.h>

#define PAGE_SIZE 4096

/* Number of pages in the write-ahead log at which a checkpoint is made. The engine would make it at
 * 1,000, and open a connection for each. */
#define CHECKPOINT_PAGES 2000

/* A checkpoint fails while there are readers. It is tried again after this number of pages. */
#define RETRY_PAGES 64

static __thread struct {
    bool applied;     /* An entry was applied, and the engine will check the log's length. */
    unsigned n_pages; /* Estimated length of the write-ahead log, in pages. */
} wal = {.n_pages = CHECKPOINT_PAGES}; /* The length at the start is unknown, so it is checked. */

unsigned engine_snapshot_threshold(const struct engine_control *control)
{
    return atomic_load(&control->wants_snapshot) ? 1 : control->snapshot_threshold;
}

static void limit_log(struct engine_control *control, sqlite3_vfs *vfs, const char *filename)
{
    struct log_limits limits;
    uint32_t n_pages;

    if (DATABASE_PAGES(vfs, filename, &n_pages) != 0) {
        n_pages = 0;
    }
    limits = log_size_limits(&control->log_size, logSnapshotIndex(control->log),
                             raft_last_applied(control->raft) + 1,
                             engine_entries_lacking(control->raft), (uint64_t)n_pages * PAGE_SIZE);
    control->snapshot_threshold = limits.threshold;
#if !defined(LBSTATE_ENGINE_COWSQL)
    raft_set_snapshot_threshold(control->raft, engine_snapshot_threshold(control));
#endif
    raft_set_snapshot_trailing(control->raft, limits.trailing);
}

int __wrap_VfsApply(sqlite3_vfs *vfs, const char *filename, unsigned n, unsigned long *pages,
                    void *frames)
{
    struct engine_control *control = engine_state();
    int rv = __real_VfsApply(vfs, filename, n, pages, frames);

    if (rv == 0) {
        wal.applied = true;
        wal.n_pages += n;
        engine_vacuum_applied(control, vfs, frames);
        if (control != NULL && control->log != NULL) {
            limit_log(control, vfs, filename);
            engine_keep_committed(control, raft_last_applied(control->raft) + 1);
            engine_keep_flushed(control, raft_last_applied(control->raft) + 1);
        }
        engine_pages_changed(control, vfs, filename, n, pages, frames);
        if (control != NULL) {
            engine_report_applied(control, raft_last_applied(control->raft) + 1);
            engine_clock_hurry(control);
            engine_end_hiding(control, raft_last_applied(control->raft) + 1, 0);
#if !defined(LBSTATE_ENGINE_COWSQL)
            /* The leader's own disk may have made the majority, so no message need follow. */
            engine_announce_commits(control, raft_last_applied(control->raft) + 1);
#endif
        }
    }
    return rv;
}

int __wrap_db__open_follower(struct db *db)
{
    /* If no entry was applied before this call, the engine opens the database to create it. */
    if (wal.applied) {
        wal.applied = false;
        if (wal.n_pages < CHECKPOINT_PAGES) {
            return SQLITE_BUSY; /* The engine then makes no checkpoint. */
        }
        wal.n_pages = CHECKPOINT_PAGES - RETRY_PAGES;
    }
    return __real_db__open_follower(db);
}

/* Dropped entries lie between pages of the database, so free() keeps their memory. The same holds
 * for the write-ahead log, which grows while a snapshot is written. Both are free after the first
 * checkpoint that follows the snapshot. */
static void release_memory(const struct engine_control *control)
{
    static __thread uint64_t released_index;

    if (control != NULL && control->log != NULL &&
        logSnapshotIndex(control->log) != released_index) {
        released_index = logSnapshotIndex(control->log);
        malloc_trim(0);
    }
}

int __wrap_sqlite3_wal_checkpoint_v2(sqlite3 *db, const char *name, int mode, int *ret_log,
                                     int *ret_checkpointed)
{
    int rv;

    engine_check_wal(db);
    rv = __real_sqlite3_wal_checkpoint_v2(db, name, mode, ret_log, ret_checkpointed);
    if (rv == SQLITE_OK) {
        wal.n_pages = 0;
        engine_vacuum_cut(db);
        release_memory(engine_state());
    }
    return rv;
}
