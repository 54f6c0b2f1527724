/* state.h - the state of the corrections for one node. For src/engine and its tests only.
 *
 * The engine runs each node on a thread of its own, and all corrected functions run there. So each
 * thread has its own state, which needs no lock. */
#ifndef LBSTATE_ENGINE_STATE_H
#define LBSTATE_ENGINE_STATE_H

#include "engine/control.h"
#include "engine/extensions/failover.h"
#include "engine/extensions/floor.h"
#include "engine/extensions/log_size.h"

#include <sqlite3.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

struct raft;
struct raft_buffer;
struct raft_entry;
struct raft_append_entries;
struct raft_event;
struct raft_log;
struct raft_snapshot;
struct raft_update;

/* Why entries.c has refused an entry. */
enum entry_fault { ENTRY_FAULT_NONE, ENTRY_FAULT_MISFIT, ENTRY_FAULT_UNKNOWN_FORMAT };

/* The checksum of an entry of the log, from the moment it was appended. */
struct entry_sum {
    uint64_t index;
    uint32_t term; /* Its low bits. */
    uint32_t crc;
};

struct engine_control {
    /* Set by any thread. */
    atomic_uint latency_ms;     /* The latency set last; 0: none was set. */
    atomic_uint heartbeat_ms;   /* The interval set last; 0: none was set. */
    atomic_uint announce_ms;    /* For how much longer commits are announced. */
    atomic_bool wants_snapshot; /* See engine_control_request_snapshot(). */
    atomic_bool withholds_snapshot;
    atomic_bool started_unchecked;
    atomic_bool wants_rewrite;
    atomic_bool has_failed_rewrite;
    atomic_uint_least64_t source_id; /* See source.h. */

    struct engine_follower follower; /* changed is NULL if there is no follower. */

    /* Used by the engine's thread only. */
    unsigned latency_ms_used; /* The latency that determines the current election timeout. */
    struct raft *raft;        /* NULL until the engine starts. */
    struct raft_log *log;     /* NULL until the log has an entry. */
    struct uv_loop_s *loop;   /* NULL until the engine starts. */
    struct log_size log_size;
    unsigned snapshot_threshold;  /* Number of entries after which Raft makes a snapshot. */
    bool has_started;             /* cowsql only: the engine can write snapshots. */
    int committed_fd;             /* The file of committed.c. */
    struct engine_leader *leader; /* See engine_control_watch_leader(); NULL: nobody watches. */
    struct failover failover;
    struct engine_floor floor;
    enum entry_fault entry_fault; /* Of the entry that was decoded last. */
    uint64_t misfit_index;        /* The entry that doesn't fit (misfit.c); 0: none. */

    /* Used by pages.c and entries.c only. */
    sqlite3_vfs *vfs; /* Has the database; NULL until that exists. */
    bool is_followed; /* The follower has the database as it is now. */
    char *expanded;   /* The entry of deltas that was applied last, with whole pages. */

    bool has_vacuum_step; /* Set by vacuum.c for entries.c: the next entry is a step. */

    /* Used by memory_check.c only. */
    sqlite3_io_methods checked_methods; /* The engine's, but for xRead. */
    const sqlite3_io_methods *methods;  /* The engine's; NULL: none was replaced yet. */
    struct entry_sum entry_sums[LOG_SIZE_ENTRIES];

    /* Used by rewrite.c only. The first three are set before the engine starts. */
    engine_rewrite_cb *rewrite; /* May be NULL. */
    void *rewrite_data;
    unsigned n_lost_before;  /* Writes to deleted files in this process. */
    uint64_t rewrite_due_ms; /* By the loop's clock; 0: none is planned. */
    bool is_closing;

    uint64_t stored_source_id; /* Used by source.c only. */

    /* Used by committed.c only. */
    uint64_t
        shown_index; /* Applied before the start, but missing in the log; 0: nothing is hidden. */
    unsigned hidden_ms;

    /* Used by commit_notice.c only: what each server of the configuration was told last. */
    uint64_t announced[ENGINE_SERVERS_MAX];

    /* Used by clock.c only. */
    struct uv_timer_s *clock; /* The timer of Raft's clock; NULL until the engine starts. */
    void (*tick)(struct uv_timer_s *clock);
    uv_async_t wake;   /* Open while the clock is, if LEADER is set. */
    unsigned quick_ms; /* The short interval, which the engine chose. */
    unsigned pace_ms;  /* The current interval. */
    bool has_applied;  /* An entry was applied since the last tick. */
};

/* snapshot.c, for cowsql only. True: the engine may make a snapshot now. */
bool engine_may_snapshot(const struct raft *raft, bool has_started);

/* configuration.c, for cowsql only. To be called when a follower has accepted entries. */
void engine_index_configurations(struct raft *raft);

/* configuration.c, for cowsql only. To be called when Raft has refused ENTRY with STATUS. If it is
 * the promotion of a member that has caught up, frees its data, ends its request, and returns true. */
bool engine_answer_refused_promotion(struct raft *raft, const struct raft_entry *entry, int status);

/* storage.c, for dqlite only: for a snapshot of the leader that couldn't be stored. To be called at
 * each tick, and when Raft has stopped. */
void engine_retry_snapshot(void);
void engine_cancel_snapshot(void);

/* first_segment.c, for cowsql only. To be called at each tick, with Raft's time. */
void engine_retry_first_segment(uint64_t now_ms);

/* catch_up.c: the number of applied entries that the slowest members lack. */
struct log_lag engine_entries_lacking(struct raft *raft);

/* catch_up.c, for dqlite only. To be called before the leader sends MESSAGE to member ID. */
void engine_shorten_probe(struct raft *raft, uint64_t id, struct raft_append_entries *message);

/* early_apply.c, for dqlite only. To be called when a follower has begun to store new entries of
 * MESSAGE. */
void engine_apply_early(struct raft *raft, const struct raft_append_entries *message);

/* Returns the state of the node that the calling thread runs; NULL: it has none. */
struct engine_control *engine_state(void);

/* pages.c: passes the pages that an entry changed in the database FILENAME to the follower. */
void engine_pages_changed(struct engine_control *control, sqlite3_vfs *vfs, const char *filename,
                          unsigned n_pages, const unsigned long *numbers, const void *pages);

/* pages.c: gives the whole database to a follower that lacks it. False: there is no database or no
 * memory. */
bool engine_make_followed(struct engine_control *control);

/* pages.c: like engine_fail(), for a PART of the node's state that has changed in memory. */
_Noreturn void engine_fail_damaged(const char *part);

/* writes.c: adds the function of db/recording_format.h to DB. Returns SQLite's error code. */
int engine_add_functions(sqlite3 *db);

/* snapshot_read.c. True: a snapshot is being read for a member, or was within an
 * election timeout. */
bool engine_snapshot_is_recent(const struct raft *raft);

/* term.c and storage.c: make errors in storing the term and in changing the database end the
 * process. To be called once, before Raft starts. */
void engine_guard_term(struct raft *raft);
void engine_guard_database(struct raft *raft);

/* apply.c: the number of entries after which Raft makes its next snapshot. */
unsigned engine_snapshot_threshold(const struct engine_control *control);

/* pages.c: tells the follower that it has the database after entry INDEX. */
void engine_report_applied(struct engine_control *control, uint64_t index);

/* -- snapshot_sum.c -- */

/* SNAPSHOT is a whole file. One without a checksum isn't damaged. May be called on any thread. */
bool engine_snapshot_has_sum(const struct raft_buffer *snapshot);
bool engine_snapshot_is_damaged(const struct raft_buffer *snapshot);

/* Returns the snapshot to store in the place of SNAPSHOT. It is valid until engine_sum_end(). */
const struct raft_snapshot *engine_sum_begin(const struct raft_snapshot *snapshot);
void engine_sum_end(void);

/* Computes the checksum, if BUFFERS are those of engine_sum_begin(). To be called before they are
 * written, on any thread. */
void engine_sum_fill(const uv_buf_t buffers[], unsigned n_buffers);

/* -- memory_check.c: each check ends the process if it fails -- */

/* Like sqlite3_step(). Checks each page that the statement reads for a write. */
int engine_step_checked(sqlite3_stmt *statement);

/* To be called before a checkpoint of DB. */
void engine_check_wal(sqlite3 *db);

/* To be called when Raft's log has got ENTRY as its last one. */
void engine_note_entry(struct engine_control *control, uint64_t term,
                       const struct raft_buffer *entry);
void engine_check_entry(const struct engine_control *control, uint64_t index,
                        const struct raft_entry *entry);

/* Checks each entry that Raft sends. To be called once, before Raft starts. */
void engine_guard_entries(struct raft *raft);

/* To be called before DATA is written at OFFSET of the segment with the number INODE, and after a
 * segment was closed. Both may be called on any thread. */
void engine_check_log_write(uint64_t inode, uint64_t offset, const struct iovec *data);
void engine_forget_log_write(void);

/* What a snapshot of the node's own database must be. Zeros: it isn't checked. */
struct snapshot_check {
    const struct engine_follower *follower;
    uint64_t digest;
};

/* To be called as soon as the engine has taken a snapshot. */
struct snapshot_check engine_expect_snapshot(void);

/* BUFFERS are those of the engine. May be called on any thread. */
void engine_check_snapshot(const struct snapshot_check *check, const uv_buf_t buffers[],
                           unsigned n_buffers);

/* -- rewrite.c -- */

/* To be called once, before Raft starts. */
void engine_guard_files(struct raft *raft);

/* To be called at each tick. Ends the process after a rewrite. */
void engine_watch_files(struct engine_control *control);

/* To be called before the process ends because of an error. CONTROL may be NULL. */
void engine_rewrite_at_end(struct engine_control *control);

/* Notes that a segment of the log was deleted while the engine wrote it. May be called on any
 * thread. */
void engine_note_lost_write(void);

/* -- vacuum.c -- */

/* The flag in the first byte of a step's entry. */
#define ENGINE_FORMAT_VACUUM 0x40

/* Adds the function of db/vacuum_format.h to DB. Returns SQLite's error code. */
int engine_add_vacuum(sqlite3 *db);

/* To be called once, before engine_guard_database(). */
void engine_guard_vacuum(struct raft *raft);

/* To be called when VFS has got the PAGES of an entry; after each complete checkpoint of DB; and at
 * each tick. */
void engine_vacuum_applied(struct engine_control *control, sqlite3_vfs *vfs, const void *pages);
void engine_vacuum_cut(sqlite3 *db);
void engine_vacuum_tick(struct engine_control *control);

/* -- source.c -- */

/* To be called before Raft starts; before the leader's snapshot is stored; and at each tick. */
void engine_load_source(struct engine_control *control);
void engine_begin_source(struct engine_control *control);
void engine_keep_source(struct engine_control *control);

/* -- misfit.c -- */

/* To be called when the next entry doesn't fit. Ends the process of a leader. */
void engine_begin_misfit(struct engine_control *control);

/* To be called when a snapshot has replaced the database. */
void engine_end_misfit(struct engine_control *control);

/* -- floor.c -- */

/* To be called before Raft starts. */
void engine_load_floor(struct engine_control *control);

/* True: the node has a floor (floor.h) that its log hasn't reached. To be called at each tick. */
bool engine_is_below_floor(struct engine_control *control);

/* -- failure.c -- */

/* Logs that ACTION failed, and ends the process with status 75, after which systemd starts it
 * again. May be called on any thread. */
_Noreturn void engine_fail(const char *action, const char *reason);

/* Logs that the node's log contradicts the leader's, and ends the process with status 1, after
 * which systemd doesn't start it again. */
_Noreturn void engine_fail_diverged(const struct raft *raft, uint64_t leader_id);

/* Logs that the next entry has an unknown format, and ends the process with status 1. */
_Noreturn void engine_fail_unknown_format(struct raft *raft);

/* -- committed.c -- */

/* Opens the file with the index of the last committed entry. -1: see errno. */
int engine_open_committed(int folder_fd);

/* Stores INDEX in the file. */
void engine_keep_committed(struct engine_control *control, uint64_t index);

/* Sets Raft's commit index from the file. To be called when Raft has loaded its log. False: the
 * index stays, because the file is invalid, has no higher index or doesn't match the log. The last
 * case hides the database. */
bool engine_restore_committed(struct engine_control *control);

/* A node that can't catch up shows its older state after this time, so that reads need no
 * majority. */
#define HIDDEN_MS_MAX 10000

/* Hides the database until entry INDEX is applied. */
void engine_begin_hiding(struct engine_control *control, uint64_t index);

/* Shows the database again if that is due. To be called after each entry and at each tick. APPLIED
 * is the last entry that the follower has, PASSED_MS the time since the last tick, or 0. */
void engine_end_hiding(struct engine_control *control, uint64_t applied, unsigned passed_ms);

/* flushed.c: updates the record of flushed.h. To be called after each entry and at each tick. APPLIED
 * is the last applied entry. */
void engine_keep_flushed(struct engine_control *control, uint64_t applied);

/* Record where the closed segments end: after a start, which closes all, and after SEGMENT was
 * closed. The second function runs on any thread. */
void engine_keep_loaded(const struct engine_control *control);
void engine_keep_closed(const char *folder, const char *segment);

/* -- deletion.c -- */

/* The most deleted files that still take space. With one more, the oldest is freed at once. */
#define DELETED_FILES_MAX 16

/* Frees all deleted files now. May be called on any thread. */
void engine_finish_deletions(void);

/* -- statement.c -- */

/* A statement that takes more CPU time, in milliseconds, is interrupted. Time in which the thread
 * waits for a processor doesn't count, so that a busy machine interrupts no statement. Tests lower
 * the limit before an engine starts. */
extern unsigned statement_ms_max;

/* -- commit_notice.c -- */

/* For dqlite only. To be called when the leader has applied the entries up to APPLIED, or a follower
 * may have stored entries. */
void engine_announce_commits(struct engine_control *control, uint64_t applied);

/* For cowsql only: an event type that the engine doesn't have, and the step that handles it. */
#define ENGINE_NOTICE_EVENT 0
void engine_step_notices(struct engine_control *control, const struct raft_event *event,
                         struct raft_update *update);

/* To be called at each tick, with the time since the last one. */
void engine_age_announcements(struct engine_control *control, unsigned passed_ms);

/* -- clock.c -- */

/* To be called at each tick. Chooses the interval until the next one. */
void engine_clock_ticked(struct engine_control *control);

/* To be called after an entry was applied. Switches to the short interval. */
void engine_clock_hurry(struct engine_control *control);

/* Keeps other threads from waking the engine. May be called on any thread, and again. */
void engine_clock_detach(struct engine_control *control);

/* -- log_memory.c -- */

/* To be called before and after the engine loads its log at the start. LOADED: it succeeded. */
void log_memory_load_begin(void);
void log_memory_load_end(bool loaded);

#endif
