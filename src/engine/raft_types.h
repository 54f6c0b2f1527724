/* raft_types.h - declares the engine's functions that the corrections replace or call.
 *
 * __real_NAME is the engine's own function. __wrap_NAME is the correction, which the rest of the
 * engine calls instead (the linker's option --wrap). wrapped-cowsql and wrapped-dqlite list the
 * replaced functions. For cowsql the types come from Raft's public header. dqlite has no such
 * header, so this file declares the parts of the types that the corrections need. */
#ifndef LBSTATE_ENGINE_RAFT_TYPES_H
#define LBSTATE_ENGINE_RAFT_TYPES_H

#include "config.h"

#include <linux/aio_abi.h>
#include <sqlite3.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#if defined(LBSTATE_ENGINE_COWSQL)

#include <raft.h>

/* The parameters of logAppend(), which differ between the engines. */
#define ENTRY_PARAMETERS                                                                           \
    struct raft_log *log, raft_term term, enum raft_entry_type type,                               \
        const struct raft_buffer *buffer, void *batch
#define ENTRY_ARGUMENTS(BUFFER, BATCH) log, term, type, &(BUFFER), BATCH
#define ENTRY_BUFFER                   (*buffer)

int VfsDatabaseNumPages(sqlite3_vfs *vfs, const char *filename, uint32_t *n);
#define DATABASE_PAGES(VFS, FILENAME, N) VfsDatabaseNumPages(VFS, FILENAME, N)

int __real_raft_step(struct raft *raft, struct raft_event *event, struct raft_update *update);
int __wrap_raft_step(struct raft *raft, struct raft_event *event, struct raft_update *update);
int __real_recvInstallSnapshot(struct raft *raft, raft_id id, const char *address,
                               struct raft_install_snapshot *message);
int __wrap_recvInstallSnapshot(struct raft *raft, raft_id id, const char *address,
                               struct raft_install_snapshot *message);
int __real_UvSnapshotGet(struct raft_io *io, struct raft_io_snapshot_get *request,
                         raft_io_snapshot_get_cb done);
int __wrap_UvSnapshotGet(struct raft_io *io, struct raft_io_snapshot_get *request,
                         raft_io_snapshot_get_cb done);
bool __real_progressMaybeDecrement(struct raft *raft, unsigned i, raft_index rejected,
                                   raft_index last_index);
bool __wrap_progressMaybeDecrement(struct raft *raft, unsigned i, raft_index rejected,
                                   raft_index last_index);
void __real_progressToProbe(struct raft *raft, unsigned i);
void __wrap_progressToProbe(struct raft *raft, unsigned i);
void __real_progressAbortSnapshot(struct raft *raft, unsigned i);
void __wrap_progressAbortSnapshot(struct raft *raft, unsigned i);
int __real_replicationAppend(struct raft *raft, const struct raft_append_entries *message,
                             raft_index *ret_rejected, bool *ret_async);
int __wrap_replicationAppend(struct raft *raft, const struct raft_append_entries *message,
                             raft_index *ret_rejected, bool *ret_async);
int __real_raft_assign(struct raft *raft, struct raft_change *request, raft_id id, int role,
                       raft_change_cb done);
int __wrap_raft_assign(struct raft *raft, struct raft_change *request, raft_id id, int role,
                       raft_change_cb done);

struct uv;
struct uvPrepare;

void __real_UvPrepareStart(struct uv *uv);
void __wrap_UvPrepareStart(struct uv *uv);
int __real_UvPrepare(struct uv *uv, uv_file *ret_fd, unsigned long long *ret_counter,
                     struct uvPrepare *request, void (*done)(struct uvPrepare *, int));
int __wrap_UvPrepare(struct uv *uv, uv_file *ret_fd, unsigned long long *ret_counter,
                     struct uvPrepare *request, void (*done)(struct uvPrepare *, int));
unsigned UvPrepareCount(struct uv *uv);
int progressState(struct raft *raft, unsigned i);
bool progressIsOnline(struct raft *raft, unsigned i);
raft_index progressMatchIndex(const struct raft *raft, unsigned i);
int MessageEnqueue(struct raft *raft, struct raft_message *message);

static inline bool engine_layout_is_known(struct raft *raft)
{
    (void)raft; /* struct raft is declared in the library's own header. */
    return true;
}

#else

typedef unsigned long long raft_term;
typedef unsigned long long raft_id;
typedef unsigned long long raft_index;

struct raft_buffer {
    void *base;
    size_t len;
};

/* Only the first member. */
struct raft_io {
    void *data;
};

/* Only the first members, as in dqlite 1.18. engine_layout_is_known() checks whether the linked
 * version has the same layout. */
struct raft {
    void *data;
    void *tracer;
    struct raft_io *io;
    void *fsm;
    raft_id id;
    char *address;
    raft_term current_term;
    raft_id voted_for;
    struct raft_log *log;
    struct {
        void *servers;
        unsigned n;
    } configuration, configuration_last_snapshot;
    raft_index configuration_committed_index;
    raft_index configuration_uncommitted_index;
    unsigned election_timeout;
    unsigned heartbeat_timeout;
    unsigned install_snapshot_timeout;
    raft_index commit_index;
    raft_index last_applied;
    raft_index last_stored;
};

#define RAFT_FOLLOWER  1
#define RAFT_CANDIDATE 2
int raft_state(struct raft *raft);

#define ENTRY_PARAMETERS                                                                           \
    struct raft_log *log, raft_term term, unsigned short type, struct raft_buffer buffer,          \
        bool is_local, void *batch
#define ENTRY_ARGUMENTS(BUFFER, BATCH)   log, term, type, BUFFER, is_local, BATCH
#define ENTRY_BUFFER                     buffer

int VfsDatabaseNumPages(sqlite3_vfs *vfs, const char *filename, bool use_wal, uint32_t *n);
#define DATABASE_PAGES(VFS, FILENAME, N) VfsDatabaseNumPages(VFS, FILENAME, true, N)

void *raft_malloc(size_t size);
void raft_free(void *memory);
raft_index raft_last_applied(struct raft *raft);
void raft_leader(struct raft *raft, raft_id *id, const char **address);
void raft_set_election_timeout(struct raft *raft, unsigned ms);
void raft_set_snapshot_threshold(struct raft *raft, unsigned n);
void raft_set_snapshot_trailing(struct raft *raft, unsigned n);
int replicationApply(struct raft *raft);

/* True: the members of struct raft that the corrections use have the declared positions. dqlite
 * doesn't publish the struct, so this changes members and checks the effect with dqlite's
 * functions. */
bool engine_layout_is_known(struct raft *raft);

void __real_tickCb(struct raft_io *io);
void __wrap_tickCb(struct raft_io *io);

#endif

#define ENGINE_NO_MEMORY 1 /* RAFT_NOMEM */

struct db;

raft_index logLastIndex(struct raft_log *log);
raft_index logSnapshotIndex(struct raft_log *log);
raft_term logTermOf(struct raft_log *log, raft_index index);

bool __real_membershipUpdateCatchUpRound(struct raft *raft);
bool __wrap_membershipUpdateCatchUpRound(struct raft *raft);
int __real_raft_start(struct raft *raft);
int __wrap_raft_start(struct raft *raft);
int __real_logAppend(ENTRY_PARAMETERS);
int __wrap_logAppend(ENTRY_PARAMETERS);
int __real_db__open_follower(struct db *db);
int __wrap_db__open_follower(struct db *db);
int __real_VfsApply(sqlite3_vfs *vfs, const char *filename, unsigned n, unsigned long *pages,
                    void *frames);
int __wrap_VfsApply(sqlite3_vfs *vfs, const char *filename, unsigned n, unsigned long *pages,
                    void *frames);
unsigned __wrap_byteCrc32(const void *data, size_t size, unsigned before);
int __real_VfsRestore(sqlite3_vfs *vfs, const char *filename, const void *data, size_t size);
int __wrap_VfsRestore(sqlite3_vfs *vfs, const char *filename, const void *data, size_t size);
int VfsSnapshot(sqlite3_vfs *vfs, const char *filename, void **ret_data, size_t *ret_size);
int __real_sqlite3_wal_checkpoint_v2(sqlite3 *db, const char *name, int mode, int *ret_log,
                                     int *ret_checkpointed);
int __wrap_sqlite3_wal_checkpoint_v2(sqlite3 *db, const char *name, int mode, int *ret_log,
                                     int *ret_checkpointed);
int __real_sqlite3_open_v2(const char *filename, sqlite3 **ret_db, int flags, const char *vfs);
int __wrap_sqlite3_open_v2(const char *filename, sqlite3 **ret_db, int flags, const char *vfs);
int __real_uv_timer_start(uv_timer_t *timer, uv_timer_cb tick, uint64_t timeout, uint64_t repeat);
int __wrap_uv_timer_start(uv_timer_t *timer, uv_timer_cb tick, uint64_t timeout, uint64_t repeat);
int __real_UvOsWrite(uv_file fd, const uv_buf_t buffers[], unsigned n_buffers, int64_t offset);
int __wrap_UvOsWrite(uv_file fd, const uv_buf_t buffers[], unsigned n_buffers, int64_t offset);
int __real_UvOsUnlink(const char *path);
int __wrap_UvOsUnlink(const char *path);
int __real_UvOsIoDestroy(aio_context_t context);
int __wrap_UvOsIoDestroy(aio_context_t context);
int __real_sqlite3_step(sqlite3_stmt *statement);
int __wrap_sqlite3_step(sqlite3_stmt *statement);

#endif
