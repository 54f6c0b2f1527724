/* Lets the database shrink, by the steps of db/vacuum.h.
 *
 * The engine takes the highest page that it has ever got for the size of the database. After a step,
 * page 1 states a smaller size. SQLite and the follower go by that, but the engine would make a
 * snapshot that no node can load, or none at all. So each checkpoint cuts the engine's file to the
 * stated size, and a checkpoint precedes the next snapshot.
 *
 * An engine without this file must not apply a step. Its entry has a flag in the format, which makes
 * that engine refuse it. */
#include "db/vacuum_format.h"
#include "engine/extensions/delta.h"
#include "engine/raft_types.h"
#include "engine/state.h"

#include <endian.h>
#include <malloc.h>
#include <stdlib.h>
#include <string.h>

/* Positions of big-endian words in page 1, and in the header of the write-ahead log. */
#define HEADER_N_PAGES      28
#define HEADER_N_FREE_PAGES 36
#define HEADER_SIZE         100
#define WAL_PAGE_SIZE       8

#define WAL_HEADER_SIZE   32
#define FRAME_HEADER_SIZE 24
#define FRAME_SIZE        (FRAME_HEADER_SIZE + DELTA_PAGE_SIZE)

/* The index of that log has its header twice. */
#define WAL_INDEX_HEADER_SIZE 48

#define STEP_PAGE_SIZE (sizeof(uint32_t) + DELTA_PAGE_SIZE)

/* The position of the database's name in an entry. */
#define ENTRY_NAME 8

/* Longer than the store's readers keep an image that they don't use. */
#define RELEASE_DELAY_NS UINT64_C(1000000000)

static __thread struct raft_fsm real_fsm;

static __thread struct {
    bool is_applying;   /* The entry that is being applied is a step. */
    bool has_cut_pages; /* The engine has pages beyond the stated size. */
    uint64_t end_index; /* The last step of a vacuum whose memory isn't released yet; 0: none. */
    uint64_t release_ns;
} vacuum;

static uint32_t word_at(const void *data, size_t offset)
{
    uint32_t word;

    memcpy(&word, (const char *)data + offset, sizeof word);
    return be32toh(word);
}

static sqlite3_file *file_of(sqlite3 *db, int which)
{
    sqlite3_file *file = NULL;

    sqlite3_file_control(db, "main", which, &file);
    return file;
}

/* -- The leader writes a step ---------------------------------------------------- */

/* The engine reads only the page's number and the mark of the last frame. It makes the rest of the
 * header when it applies the entry. */
static int append_frames(sqlite3_file *wal, const char *step, size_t n_pages)
{
    sqlite3_int64 offset = 0;
    int rv = wal->pMethods->xFileSize(wal, &offset);

    offset = offset == 0 ? WAL_HEADER_SIZE : offset;
    for (size_t i = 0; rv == SQLITE_OK && i < n_pages; i++, offset += FRAME_SIZE) {
        const char *page = step + i * STEP_PAGE_SIZE;
        uint32_t header[FRAME_HEADER_SIZE / sizeof(uint32_t)] = {0, i + 1 == n_pages};

        memcpy(header, page, sizeof header[0]);
        header[0] = htobe32(header[0]);
        rv = wal->pMethods->xWrite(wal, header, sizeof header, offset);
        if (rv == SQLITE_OK) {
            rv = wal->pMethods->xWrite(wal, page + sizeof header[0], DELTA_PAGE_SIZE,
                                       offset + FRAME_HEADER_SIZE);
        }
    }
    return rv;
}

/* SQLite has no call that writes a page. So the pages go into the write-ahead log, where the engine
 * looks for the result of each statement. It drops them if the last one is missing. */
static int write_frames(sqlite3_file *wal, const char *step, size_t n_pages)
{
    /* After a snapshot was loaded, the log may lack the header that tells the size of a frame. */
    const uint32_t stand_in[WAL_HEADER_SIZE / sizeof(uint32_t)] = {
        [WAL_PAGE_SIZE / sizeof(uint32_t)] = htobe32(DELTA_PAGE_SIZE)};
    char header[WAL_HEADER_SIZE];
    int rv;

    /* The engine only copies the header, which can't fail. */
    (void)wal->pMethods->xRead(wal, header, WAL_HEADER_SIZE, 0);
    (void)wal->pMethods->xWrite(wal, stand_in, WAL_HEADER_SIZE, 0);
    rv = append_frames(wal, step, n_pages);
    (void)wal->pMethods->xWrite(wal, header, WAL_HEADER_SIZE, 0);
    return rv;
}

/* The SQL function. A leader has applied all earlier entries before it runs a statement. */
static void write_step(sqlite3_context *context, int n_args, sqlite3_value **args)
{
    struct engine_control *control = engine_state();
    sqlite3 *db = sqlite3_context_db_handle(context);
    const char *step = sqlite3_value_blob(args[0]);
    const size_t size = (size_t)sqlite3_value_bytes(args[0]);
    int rv;

    (void)n_args;
    if (control == NULL || control->follower.digest == NULL || size == 0 ||
        size % STEP_PAGE_SIZE != 0 || !sqlite3_get_autocommit(db) ||
        sqlite3_txn_state(db, "main") != SQLITE_TXN_WRITE) {
        rv = SQLITE_MISUSE;
    } else if (!control->is_followed || control->follower.digest(control->follower.data) !=
                                            (uint64_t)sqlite3_value_int64(args[1])) {
        rv = SQLITE_BUSY;
    } else {
        rv = write_frames(file_of(db, SQLITE_FCNTL_JOURNAL_POINTER), step, size / STEP_PAGE_SIZE);
        control->has_vacuum_step = rv == SQLITE_OK;
    }
    if (rv == SQLITE_OK) {
        sqlite3_result_int(context, 0);
    } else {
        sqlite3_result_error_code(context, rv);
    }
}

int engine_add_vacuum(sqlite3 *db)
{
    return sqlite3_create_function(db, VACUUM_FUNCTION, 2, SQLITE_UTF8 | SQLITE_DIRECTONLY, NULL,
                                   write_step, NULL, NULL);
}

/* -- Each node applies it -------------------------------------------------------- */

/* Makes SQLite rebuild the index of the write-ahead log, as the engine does on a follower. */
static void invalidate_index(sqlite3_file *file)
{
    volatile void *index = NULL;

    if (file->pMethods->xShmMap(file, 0, 0, 0, &index) == SQLITE_OK && index != NULL) {
        ((volatile char *)index)[0] = 1;
        ((volatile char *)index)[WAL_INDEX_HEADER_SIZE] = 0;
        file->pMethods->xShmUnmap(file, 0);
    }
}

/* The caller closes *RET_DB, also after an error. */
static int open_database(sqlite3_vfs *vfs, sqlite3 **ret_db)
{
    int rv = __real_sqlite3_open_v2(ENGINE_DATABASE, ret_db, SQLITE_OPEN_READWRITE, vfs->zName);

    return rv != SQLITE_OK ? rv
                           : sqlite3_db_config(*ret_db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
}

void engine_vacuum_applied(struct engine_control *control, sqlite3_vfs *vfs, const void *pages)
{
    sqlite3 *db = NULL;

    if (!vacuum.is_applying) {
        return;
    }
    /* The leader's engine believes that SQLite has written the pages, and has indexed them. */
    if (open_database(vfs, &db) != SQLITE_OK) {
        engine_fail("applying an entry", "out of memory");
    }
    invalidate_index(file_of(db, SQLITE_FCNTL_FILE_POINTER));
    sqlite3_close(db);
    vacuum.has_cut_pages = true;
    if (word_at(pages, HEADER_N_FREE_PAGES) == 0) {
        vacuum.end_index = raft_last_applied(control->raft) + 1;
        vacuum.release_ns = uv_hrtime() + RELEASE_DELAY_NS;
        engine_control_request_snapshot(control);
    }
}

static bool is_step(const struct raft_buffer *entry)
{
    const char *bytes = entry->base;

    return entry->len >= ENTRY_NAME + sizeof ENGINE_DATABASE &&
           (bytes[0] & ENGINE_FORMAT_VACUUM) != 0 &&
           memcmp(bytes + ENTRY_NAME, ENGINE_DATABASE, sizeof ENGINE_DATABASE) == 0;
}

static int apply(struct raft_fsm *fsm, const struct raft_buffer *entry, void **ret_result)
{
    char *plain;
    int rv;

    if (!is_step(entry)) {
        return real_fsm.apply(fsm, entry, ret_result);
    }
    plain = malloc(entry->len);
    if (plain == NULL) {
        engine_fail("applying an entry", "out of memory");
    }
    memcpy(plain, entry->base, entry->len);
    plain[0] ^= ENGINE_FORMAT_VACUUM;
    vacuum.is_applying = true;
    rv = real_fsm.apply(fsm, &(struct raft_buffer){.base = plain, .len = entry->len}, ret_result);
    vacuum.is_applying = false;
    free(plain);
    return rv;
}

/* -- The engine drops the pages -------------------------------------------------- */

void engine_vacuum_cut(sqlite3 *db)
{
    sqlite3_file *file = file_of(db, SQLITE_FCNTL_FILE_POINTER);
    char header[HEADER_SIZE];

    if (!vacuum.has_cut_pages) {
        return;
    }
    if (file->pMethods->xRead(file, header, HEADER_SIZE, 0) != SQLITE_OK ||
        file->pMethods->xTruncate(file, (sqlite3_int64)word_at(header, HEADER_N_PAGES) *
                                            DELTA_PAGE_SIZE) != SQLITE_OK) {
        engine_fail("shortening the database", "the engine refuses it");
    }
    invalidate_index(file); /* It has the former size. */
    vacuum.has_cut_pages = false;
}

/* With a reader or a pending commit, SQLite would checkpoint a part of the log. */
static bool is_unused(sqlite3_file *file)
{
    for (int i = 0; i < SQLITE_SHM_NLOCK; i++) {
        if (file->pMethods->xShmLock(file, i, 1, SQLITE_SHM_LOCK | SQLITE_SHM_EXCLUSIVE) !=
            SQLITE_OK) {
            return false;
        }
        file->pMethods->xShmLock(file, i, 1, SQLITE_SHM_UNLOCK | SQLITE_SHM_EXCLUSIVE);
    }
    return true;
}

/* Raft asks for a snapshot only when the last one no longer refers to the pages. After a failure it
 * asks again. */
static int take(struct raft_fsm *fsm, struct raft_buffer *ret_buffers[], unsigned *ret_n_buffers)
{
    sqlite3 *db = NULL;

    if (vacuum.has_cut_pages && open_database(engine_state()->vfs, &db) == SQLITE_OK &&
        is_unused(file_of(db, SQLITE_FCNTL_FILE_POINTER)) &&
        sqlite3_exec(db, "PRAGMA synchronous = OFF; PRAGMA journal_mode = WAL", NULL, NULL, NULL) ==
            SQLITE_OK) {
        /* This calls engine_vacuum_cut() if it succeeds. */
        (void)__wrap_sqlite3_wal_checkpoint_v2(db, "main", SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL);
    }
    sqlite3_close(db);
    return vacuum.has_cut_pages ? RAFT_BUSY : real_fsm.snapshot(fsm, ret_buffers, ret_n_buffers);
}

static int restore(struct raft_fsm *fsm, struct raft_buffer *snapshot)
{
    vacuum.has_cut_pages = false;
    return real_fsm.restore(fsm, snapshot);
}

void engine_guard_vacuum(struct raft *raft)
{
    real_fsm = *raft->fsm;
    raft->fsm->apply = apply;
    raft->fsm->snapshot = take;
    raft->fsm->restore = restore;
}

void engine_vacuum_tick(struct engine_control *control)
{
    if (vacuum.end_index == 0 || uv_hrtime() < vacuum.release_ns) {
        return;
    }
    vacuum.release_ns = uv_hrtime() + RELEASE_DELAY_NS;
    if (logSnapshotIndex(control->log) >= vacuum.end_index) {
        vacuum.end_index = 0;
        malloc_trim(0);
    } else if (atomic_load(&control->wants_snapshot) && control->leader != NULL &&
               (int)raft_state(control->raft) == RAFT_LEADER) {
        /* dqlite begins a snapshot only after an entry, and an idle single server gets none. */
        atomic_fetch_add(&control->leader->n_probes_requested, 1);
    }
}
