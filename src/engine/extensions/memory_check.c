/* Keeps a bit that has flipped in the engine's memory from reaching a file or another member.
 *
 * The engine's pages have no checksums. A write rewrites a whole page, and a snapshot all of them, so
 * the damage would get a valid checksum there. The follower (control.h) has a checksum of each page
 * from the moment it was committed. Entries stay in memory for members that lag, and get checksums
 * here. After a mismatch the process ends, and the next start loads the files. */
#include "base/crc32.h"
#include "engine/extensions/delta.h"
#include "engine/raft_types.h"
#include "engine/state.h"

#include <endian.h>
#include <pthread.h>
#include <string.h>

/* SQLite's write-ahead log: a header, then for each page a header that begins with its number. */
#define WAL_HEADER_SIZE   32
#define FRAME_HEADER_SIZE 24
#define FRAME_SIZE        (FRAME_HEADER_SIZE + DELTA_PAGE_SIZE)

/* The position of the number of valid frames in the index of that log. */
#define WAL_INDEX_N_FRAMES 16

static bool can_check(const struct engine_control *control)
{
    return control != NULL && control->is_followed && control->follower.has_page != NULL;
}

/* WHICH is SQLITE_FCNTL_FILE_POINTER or SQLITE_FCNTL_JOURNAL_POINTER. NULL: the file isn't open. */
static sqlite3_file *find_file(sqlite3 *db, int which)
{
    sqlite3_file *file = NULL;

    sqlite3_file_control(db, "main", which, &file);
    return file == NULL || file->pMethods == NULL ? NULL : file;
}

static bool is_followed(sqlite3 *db)
{
    const char *name = sqlite3_db_filename(db, "main");

    return can_check(engine_state()) && name != NULL && strcmp(name, ENGINE_DATABASE) == 0;
}

/* Leaves out the frames of an open transaction. */
static sqlite3_int64 size_of(sqlite3_file *file)
{
    sqlite3_int64 size = 0;

    file->pMethods->xFileSize(file, &size);
    return size;
}

/* -- Pages that a write reads --------------------------------------------------- */

static __thread struct {
    bool is_checked;
    sqlite3_file *wal; /* NULL: the statement's connection has none. */
} step;

/* Returns the number of the committed page that begins at OFFSET of FILE; 0: there is none. */
static uint64_t find_number(const struct engine_control *control, sqlite3_file *file,
                            sqlite3_int64 offset)
{
    uint32_t header[FRAME_HEADER_SIZE / sizeof(uint32_t)];

    if (file != step.wal) {
        return offset % DELTA_PAGE_SIZE == 0 ? (uint64_t)offset / DELTA_PAGE_SIZE + 1 : 0;
    }
    if (offset % FRAME_SIZE != WAL_HEADER_SIZE + FRAME_HEADER_SIZE || offset >= size_of(file) ||
        control->methods->xRead(file, header, FRAME_HEADER_SIZE, offset - FRAME_HEADER_SIZE) !=
            SQLITE_OK) {
        return 0;
    }
    return be32toh(header[0]);
}

static int read_checked(sqlite3_file *file, void *out, int size, sqlite3_int64 offset)
{
    const struct engine_control *control = engine_state();
    const uint64_t number = step.is_checked ? find_number(control, file, offset) : 0;
    char whole[DELTA_PAGE_SIZE];
    /* SQLite reads only the beginning of a page at the end of a long row. */
    void *page = size == DELTA_PAGE_SIZE ? out : whole;
    int rv;

    if (number == 0 || size > DELTA_PAGE_SIZE) {
        return control->methods->xRead(file, out, size, offset);
    }
    rv = control->methods->xRead(file, page, DELTA_PAGE_SIZE, offset);
    if (rv != SQLITE_OK || !control->follower.has_page(control->follower.data, number, page)) {
        engine_fail_damaged("a page of the engine");
    }
    if (page != out) {
        memcpy(out, page, (size_t)size);
    }
    return SQLITE_OK;
}

static sqlite3_file *intercept(struct engine_control *control, sqlite3_file *file)
{
    if (file != NULL && control->methods == NULL) {
        control->methods = file->pMethods;
        control->checked_methods = *file->pMethods;
        control->checked_methods.xRead = read_checked;
    }
    if (file != NULL && file->pMethods == control->methods) {
        file->pMethods = &control->checked_methods;
    }
    return file;
}

/* An open transaction that only reads may see older pages than the follower has. */
int engine_step_checked(sqlite3_stmt *statement)
{
    sqlite3 *db = sqlite3_db_handle(statement);
    const int state = sqlite3_txn_state(db, "main");
    int rv;

    if (state == SQLITE_TXN_READ || !is_followed(db)) {
        return __real_sqlite3_step(statement);
    }
    if (state == SQLITE_TXN_NONE) {
        sqlite3_db_release_memory(db); /* SQLite's own copies of pages may have changed, too. */
    }
    intercept(engine_state(), find_file(db, SQLITE_FCNTL_FILE_POINTER));
    step.wal = intercept(engine_state(), find_file(db, SQLITE_FCNTL_JOURNAL_POINTER));
    step.is_checked = step.wal != NULL;
    rv = __real_sqlite3_step(statement);
    step.is_checked = false;
    return rv;
}

/* SQLite takes a damaged frame for the end of the log, and a checkpoint would drop the rest. */
void engine_check_wal(sqlite3 *db)
{
    sqlite3_file *file = find_file(db, SQLITE_FCNTL_FILE_POINTER);
    sqlite3_file *wal = find_file(db, SQLITE_FCNTL_JOURNAL_POINTER);
    volatile void *index = NULL;
    uint32_t n_frames;

    if (!is_followed(db) || file == NULL || wal == NULL ||
        file->pMethods->xShmMap(file, 0, 0, 0, &index) != SQLITE_OK || index == NULL) {
        return;
    }
    n_frames = ((volatile uint32_t *)index)[WAL_INDEX_N_FRAMES / sizeof n_frames];
    file->pMethods->xShmUnmap(file, 0);
    if (n_frames < size_of(wal) / FRAME_SIZE) {
        engine_fail_damaged("the engine's write-ahead log");
    }
}

/* -- Entries -------------------------------------------------------------------- */

void engine_note_entry(struct engine_control *control, uint64_t term,
                       const struct raft_buffer *entry)
{
    const uint64_t index = logLastIndex(control->log);

    control->entry_sums[index % LOG_SIZE_ENTRIES] = (struct entry_sum){
        .index = index, .term = (uint32_t)term, .crc = crc32_add(0, entry->base, entry->len)};
}

/* A leader appends its configurations without engine_note_entry(). */
void engine_check_entry(const struct engine_control *control, uint64_t index,
                        const struct raft_entry *entry)
{
    const struct entry_sum *sum = &control->entry_sums[index % LOG_SIZE_ENTRIES];

    if (sum->index == index && sum->term == (uint32_t)entry->term &&
        sum->crc != crc32_add(0, entry->buf.base, entry->buf.len)) {
        engine_fail_damaged("an entry of the log");
    }
}

static __thread int (*real_send)(struct raft_io *io, struct raft_io_send *request,
                                 const struct raft_message *message, raft_io_send_cb done);

static int send_checked(struct raft_io *io, struct raft_io_send *request,
                        const struct raft_message *message, raft_io_send_cb done)
{
    const struct raft_append_entries *entries = &message->append_entries;

    for (unsigned i = 0; message->type == RAFT_APPEND_ENTRIES && i < entries->n_entries; i++) {
        engine_check_entry(engine_state(), entries->prev_log_index + 1 + i, &entries->entries[i]);
    }
    return real_send(io, request, message, done);
}

void engine_guard_entries(struct raft *raft)
{
    real_send = raft->io->send;
    raft->io->send = send_checked;
}

/* -- The end of the log --------------------------------------------------------- */

/* The engine writes whole blocks of at most this size. So it keeps the last one in memory, and writes
 * its acknowledged entries again with the next ones. */
#define BLOCK_SIZE_MAX 4096

/* The end of the last write in this process, without the zeros that fill its block. */
static struct {
    pthread_mutex_t mutex;
    uint64_t inode;
    uint64_t offset;
    size_t size;
    char bytes[BLOCK_SIZE_MAX];
} written = {.mutex = PTHREAD_MUTEX_INITIALIZER};

void engine_check_log_write(uint64_t inode, uint64_t offset, const struct iovec *data)
{
    static const char zeros[32];
    const char *bytes = data->iov_base;
    const size_t begin = data->iov_len > BLOCK_SIZE_MAX ? data->iov_len - BLOCK_SIZE_MAX : 0;
    size_t end = data->iov_len;

    pthread_mutex_lock(&written.mutex);
    if (inode == written.inode && offset >= written.offset &&
        offset < written.offset + written.size) {
        const size_t skipped = (size_t)(offset - written.offset);

        if (written.size - skipped <= data->iov_len &&
            memcmp(bytes, written.bytes + skipped, written.size - skipped) != 0) {
            engine_fail_damaged("the last block of the log");
        }
    }
    while (end - begin >= sizeof zeros &&
           memcmp(bytes + end - sizeof zeros, zeros, sizeof zeros) == 0) {
        end -= sizeof zeros;
    }
    while (end > begin && bytes[end - 1] == 0) {
        end--;
    }
    written.inode = inode;
    written.offset = offset + begin;
    written.size = end - begin;
    memcpy(written.bytes, bytes + begin, written.size);
    pthread_mutex_unlock(&written.mutex);
}

/* The segment may be deleted next, and a new one get its inode. */
void engine_forget_log_write(void)
{
    pthread_mutex_lock(&written.mutex);
    written.size = 0;
    pthread_mutex_unlock(&written.mutex);
}

/* -- Snapshots ------------------------------------------------------------------ */

/* The second buffer of a snapshot. One buffer for each page follows, and then one for the log, unless
 * that is empty. The numbers are little-endian. */
struct database_head {
    char name[8];
    uint64_t size;
    uint64_t wal_size;
};

struct snapshot_check engine_expect_snapshot(void)
{
    const struct engine_control *control = engine_state();

    if (!can_check(control)) {
        return (struct snapshot_check){0};
    }
    return (struct snapshot_check){.follower = &control->follower,
                                   .digest = control->follower.digest(control->follower.data)};
}

void engine_check_snapshot(const struct snapshot_check *check, const uv_buf_t buffers[],
                           unsigned n_buffers)
{
    const struct iovec *pages = (const struct iovec *)buffers + 2; /* libuv allows this cast. */
    struct database_head head;
    size_t n_pages;

    if (check->follower == NULL || n_buffers < 3 || buffers[1].len != sizeof head) {
        return;
    }
    memcpy(&head, buffers[1].base, sizeof head);
    if (strncmp(head.name, ENGINE_DATABASE, sizeof head.name) != 0) {
        return;
    }
    n_pages = (size_t)(le64toh(head.size) / DELTA_PAGE_SIZE);
    if (n_pages + (head.wal_size != 0) > n_buffers - 2 ||
        !check->follower->has_digest(pages, n_pages,
                                     head.wal_size == 0 ? (struct iovec){0} : pages[n_pages],
                                     check->digest)) {
        engine_fail_damaged("the engine's database");
    }
}
