/* raft_types.h - declares the engine's functions that the corrections replace or call.
 *
 * __real_NAME is the engine's own function. __wrap_NAME is the correction, which the rest of the
 * engine calls instead (the linker's option --wrap). wrapped-cowsql and wrapped-dqlite list the
 * replaced functions. For cowsql the types come from Raft's public header. dqlite has no such
 * header, so dqlite_types.h declares the parts of the types that the corrections need. */
#ifndef LBSTATE_ENGINE_RAFT_TYPES_H
#define LBSTATE_ENGINE_RAFT_TYPES_H

#include "config.h"

#include <linux/aio_abi.h>
#include <sqlite3.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

/* Declares __real_NAME and __wrap_NAME. */
#define WRAPPED(RESULT, NAME, ...)                                                                 \
    RESULT __real_##NAME(__VA_ARGS__);                                                             \
    RESULT __wrap_##NAME(__VA_ARGS__)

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
void __real_progressAbortSnapshot(struct raft *raft, unsigned i);
void __wrap_progressAbortSnapshot(struct raft *raft, unsigned i);
int __real_raft_assign(struct raft *raft, struct raft_change *request, raft_id id, int role,
                       raft_change_cb done);
int __wrap_raft_assign(struct raft *raft, struct raft_change *request, raft_id id, int role,
                       raft_change_cb done);

struct uv;
struct UvWriter;
struct UvWriterReq;
struct uvPrepare;

void __real_UvPrepareStart(struct uv *uv);
void __wrap_UvPrepareStart(struct uv *uv);
int __real_UvPrepare(struct uv *uv, uv_file *ret_fd, unsigned long long *ret_counter,
                     struct uvPrepare *request, void (*done)(struct uvPrepare *, int));
int __wrap_UvPrepare(struct uv *uv, uv_file *ret_fd, unsigned long long *ret_counter,
                     struct uvPrepare *request, void (*done)(struct uvPrepare *, int));
unsigned UvPrepareCount(struct uv *uv);
bool progressIsOnline(struct raft *raft, unsigned i);
int ClientSubmit(struct raft *raft, struct raft_entry *entries, unsigned n);
int configurationCopy(const struct raft_configuration *from, struct raft_configuration *to);
raft_term TrailTermOf(const struct raft_trail *trail, raft_index index);
WRAPPED(int, UvSend, struct raft_io *io, struct raft_io_send *request,
        const struct raft_message *message, raft_io_send_cb done);
WRAPPED(void, UvUnblock, struct uv *uv);
WRAPPED(int, UvWriterSubmit, struct UvWriter *writer, struct UvWriterReq *request,
        const uv_buf_t buffers[], unsigned n_buffers, size_t offset,
        void (*done)(struct UvWriterReq *, int));
WRAPPED(int, membershipUncommittedChange, struct raft *raft, raft_index index,
        const struct raft_entry *entry);
WRAPPED(int, recvRequestVoteResult, struct raft *raft, raft_id id, const char *address,
        const struct raft_request_vote_result *message);
int LegacyForwardToRaftIo(struct raft *raft, struct raft_event *event);
WRAPPED(void, LegacyFireCompletedRequests, struct raft *raft);
int MessageEnqueue(struct raft *raft, struct raft_message *message);

static inline bool engine_layout_is_known(struct raft *raft)
{
    (void)raft; /* struct raft is declared in the library's own header. */
    return true;
}

#else

#include "engine/dqlite_types.h"

int raft_state(struct raft *raft);

#define ENTRY_PARAMETERS                                                                           \
    struct raft_log *log, raft_term term, unsigned short type, struct raft_buffer buffer,          \
        bool is_local, void *batch
#define ENTRY_ARGUMENTS(BUFFER, BATCH)   log, term, type, BUFFER, is_local, BATCH
#define ENTRY_BUFFER                     buffer

int VfsDatabaseNumPages(sqlite3_vfs *vfs, const char *filename, bool use_wal, uint32_t *n);
#define DATABASE_PAGES(VFS, FILENAME, N) VfsDatabaseNumPages(VFS, FILENAME, true, N)

void *raft_malloc(size_t size);
void *raft_calloc(size_t n, size_t size);
raft_index raft_last_index(struct raft *raft);
int raft_barrier(struct raft *raft, struct raft_barrier *request,
                 void (*done)(struct raft_barrier *, int));
int membershipFetchLastCommittedConfiguration(struct raft *raft,
                                              struct raft_configuration *ret_configuration);
void raft_configuration_close(struct raft_configuration *configuration);
const char *raft_errmsg(struct raft *raft);
const char *raft_strerror(int code);
void progressAbortSnapshot(struct raft *raft, unsigned i);
void membershipLeadershipTransferClose(struct raft *raft);
WRAPPED(int, logReinstate, struct raft_log *log, raft_term term, unsigned short type,
        bool *ret_found);
WRAPPED(void, logTruncate, struct raft_log *log, raft_index index);
WRAPPED(void, sm_done, struct sm *sm, int good_state, int bad_state, int status);
WRAPPED(void, convertToUnavailable, struct raft *raft);
WRAPPED(void, raft_close, struct raft *raft, void (*done)(struct raft *));
WRAPPED(int, membershipRollback, struct raft *raft);
void raft_free(void *memory);
raft_index raft_last_applied(struct raft *raft);
void raft_leader(struct raft *raft, raft_id *id, const char **address);
void raft_set_election_timeout(struct raft *raft, unsigned ms);
void raft_set_snapshot_threshold(struct raft *raft, unsigned n);
void raft_set_snapshot_trailing(struct raft *raft, unsigned n);
int replicationApply(struct raft *raft);
bool progressGetRecentRecv(const struct raft *raft, unsigned i);
WRAPPED(void, recvCb, struct raft_io *io, struct raft_message *message);

/* True: the members of struct raft that the corrections use have the declared positions. dqlite
 * doesn't publish the struct, so this changes members and checks the effect with dqlite's
 * functions. */
bool engine_layout_is_known(struct raft *raft);

void __real_tickCb(struct raft_io *io);
void __wrap_tickCb(struct raft_io *io);

#endif

struct db;

/* Results of progressState(). */
#define PROGRESS_PROBE    0 /* The leader looks for the last entry that the member has. */
#define PROGRESS_PIPELINE 1 /* The leader sends each new entry at once. */
#define PROGRESS_SNAPSHOT 2 /* The member is being sent a snapshot. */

void snapshotDestroy(struct raft_snapshot *snapshot);
int configurationEncode(const struct raft_configuration *configuration,
                        struct raft_buffer *ret_encoded);
const struct raft_entry *logGet(struct raft_log *log, raft_index index);
raft_index logLastIndex(struct raft_log *log);
raft_index logSnapshotIndex(struct raft_log *log);
raft_term logTermOf(struct raft_log *log, raft_index index);
int replicationProgress(struct raft *raft, unsigned i);
int progressState(struct raft *raft, unsigned i);
raft_index progressMatchIndex(const struct raft *raft, unsigned i);
unsigned configurationVoterCount(const struct raft_configuration *configuration);
unsigned configurationIndexOf(const struct raft_configuration *configuration, raft_id id);

static inline struct raft_log *engine_log_of(const struct raft *raft)
{
#if defined(LBSTATE_ENGINE_COWSQL)
    return raft->legacy.log;
#else
    return raft->log;
#endif
}

/* Returns the term of the entry at INDEX; 0: the log doesn't have it. */
static inline raft_term engine_term_of(const struct raft *raft, raft_index index)
{
#if defined(LBSTATE_ENGINE_COWSQL)
    return TrailTermOf(&raft->trail, index);
#else
    return logTermOf(raft->log, index);
#endif
}

/* Compares a candidate's log with this node's. Less than 0: it is older; 0: both end alike. */
static inline int engine_compare_log(struct raft *raft, const struct raft_request_vote *request)
{
    raft_index last_index = raft_last_index(raft);
    raft_term last_term = engine_term_of(raft, last_index);

    if (request->last_log_term != last_term) {
        return request->last_log_term < last_term ? -1 : 1;
    }
    return request->last_log_index < last_index ? -1 : request->last_log_index > last_index;
}

WRAPPED(void *, RaftHeapMalloc, size_t size);
WRAPPED(void *, RaftHeapCalloc, size_t n, size_t size);
WRAPPED(void *, raft_malloc, size_t size);
WRAPPED(void *, raft_calloc, size_t n, size_t size);
WRAPPED(void *, raft_realloc, void *memory, size_t size);
WRAPPED(void *, raft_aligned_alloc, size_t alignment, size_t size);
WRAPPED(void *, sqlite3_malloc, int size);
WRAPPED(void *, sqlite3_malloc64, sqlite3_uint64 size);
WRAPPED(void *, sqlite3_realloc, void *memory, int size);
WRAPPED(void *, sqlite3_realloc64, void *memory, sqlite3_uint64 size);

WRAPPED(int, UvAppend, struct raft_io *io, struct raft_io_append *request,
        const struct raft_entry entries[], unsigned n_entries, raft_io_append_cb done);
WRAPPED(int, UvFsReadFile, const char *folder, const char *name, struct raft_buffer *ret_content,
        char *message);
WRAPPED(int, UvFsTruncateAndRenameFile, const char *folder, size_t size, const char *from,
        const char *to, char *message);
WRAPPED(int, UvSnapshotGet, struct raft_io *io, struct raft_io_snapshot_get *request,
        raft_io_snapshot_get_cb done);
WRAPPED(int, UvSnapshotPut, struct raft_io *io, unsigned trailing,
        struct raft_io_snapshot_put *request, const struct raft_snapshot *snapshot,
        raft_io_snapshot_put_cb done);

WRAPPED(void, progressToProbe, struct raft *raft, unsigned i);
WRAPPED(bool, progressMaybeDecrement, struct raft *raft, unsigned i, raft_index rejected,
        raft_index last_index);
WRAPPED(int, recvAppendEntries, struct raft *raft, raft_id id, const char *address,
        const struct raft_append_entries *message);
WRAPPED(int, convertToCandidate, struct raft *raft, bool disrupt_leader);
WRAPPED(int, convertToLeader, struct raft *raft);
WRAPPED(int, membershipCanChangeConfiguration, struct raft *raft);
WRAPPED(int, recvRequestVote, struct raft *raft, raft_id id, const char *address,
        const struct raft_request_vote *message);
WRAPPED(int, replicationAppend, struct raft *raft, const struct raft_append_entries *message,
        raft_index *ret_rejected, bool *ret_async);
WRAPPED(int, replicationHeartbeat, struct raft *raft);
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
WRAPPED(int, command__encode, int type, const void *command, struct raft_buffer *ret_entry);
WRAPPED(int, command__decode, const struct raft_buffer *entry, int *ret_type, void **ret_command);
int VfsSnapshot(sqlite3_vfs *vfs, const char *filename, void **ret_data, size_t *ret_size);
int __real_sqlite3_wal_checkpoint_v2(sqlite3 *db, const char *name, int mode, int *ret_log,
                                     int *ret_checkpointed);
int __wrap_sqlite3_wal_checkpoint_v2(sqlite3 *db, const char *name, int mode, int *ret_log,
                                     int *ret_checkpointed);
int __real_sqlite3_open_v2(const char *filename, sqlite3 **ret_db, int flags, const char *vfs);
int __wrap_sqlite3_open_v2(const char *filename, sqlite3 **ret_db, int flags, const char *vfs);
int __real_uv_timer_start(uv_timer_t *timer, uv_timer_cb tick, uint64_t timeout, uint64_t repeat);
int __wrap_uv_timer_start(uv_timer_t *timer, uv_timer_cb tick, uint64_t timeout, uint64_t repeat);
WRAPPED(void, uv_close, uv_handle_t *handle, uv_close_cb closed);
int __real_UvOsWrite(uv_file fd, const uv_buf_t buffers[], unsigned n_buffers, int64_t offset);
int __wrap_UvOsWrite(uv_file fd, const uv_buf_t buffers[], unsigned n_buffers, int64_t offset);
int __real_UvOsUnlink(const char *path);
int __wrap_UvOsUnlink(const char *path);
int __wrap_UvOsIoSetup(unsigned n_events, aio_context_t *ret_context);
int __wrap_UvOsIoSubmit(aio_context_t context, long n_requests, struct iocb **requests);
int __wrap_UvOsIoGetevents(aio_context_t context, long n_min, long n_max,
                           struct io_event *ret_events, struct timespec *timeout);
int __wrap_UvOsIoDestroy(aio_context_t context);
int __real_sqlite3_step(sqlite3_stmt *statement);
int __wrap_sqlite3_step(sqlite3_stmt *statement);

#endif
