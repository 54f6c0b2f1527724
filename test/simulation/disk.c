#include "test/simulation/disk.h"

#include "test/simulation/memory.h"

#include <assert.h>
#include <string.h>

#define FAILED_READS_PERCENT 3

/* A write that isn't flushed yet. */
struct write {
    struct write *next;
    enum { WRITE_ENTRIES, WRITE_TRUNCATION, WRITE_SNAPSHOT } kind;
    void *request;
    raft_io_append_cb appended;
    raft_io_snapshot_put_cb stored;
    raft_index index; /* The first entry that is written or removed. */
    struct snapshot snapshot;
    unsigned trailing; /* Entries that stay before the snapshot; 0: it replaces the whole log. */
    unsigned n_entries;
    struct entry entries[];
};

struct read {
    struct raft_io_snapshot_get *request;
    raft_io_snapshot_get_cb done;
};

static struct disk {
    /* What is flushed. */
    raft_term term;
    raft_id vote;
    struct snapshot snapshot;
    raft_index begin, end; /* The log has the entries from BEGIN to END - 1. */

    struct write *writes;  /* The oldest first. */
    raft_index next_index; /* END after these writes. */
    uint64_t busy_until_ms;
    unsigned flush_ms_max;
} disks[NODES_MAX];

static struct entry logs[NODES_MAX][ENTRIES_MAX]; /* By index. */

static struct disk *disk_of(const struct node *node)
{
    return &disks[node->slot];
}

void disk_format(const struct node *node, const struct entry *first)
{
    struct disk *disk = disk_of(node);

    *disk = (struct disk){.begin = 1, .end = 1, .flush_ms_max = RANDOM_OF(2, 2, 8, 40)};
    if (first != NULL) {
        disk->term = first->term;
        logs[node->slot][disk->end++] = *first;
    }
}

static void flush(const struct node *node, const struct write *write)
{
    struct disk *disk = disk_of(node);

    switch (write->kind) {
    case WRITE_ENTRIES:
        assert(write->index == disk->end && disk->end + write->n_entries <= ENTRIES_MAX);
        memcpy(&logs[node->slot][disk->end], write->entries,
               write->n_entries * sizeof *write->entries);
        disk->end += write->n_entries;
        TRACE(node, "flushes entries up to %llu", disk->end - 1);
        break;
    case WRITE_TRUNCATION:
        disk->end = write->index;
        world.counts[COUNT_TRUNCATIONS]++;
        TRACE(node, "removes entries from %llu", disk->end);
        break;
    case WRITE_SNAPSHOT:
        disk->snapshot = write->snapshot;
        if (write->trailing == 0) {
            disk->begin = disk->end = disk->snapshot.index + 1;
        } else if (disk->begin + write->trailing <= disk->snapshot.index) {
            disk->begin = disk->snapshot.index + 1 - write->trailing;
        }
        world.counts[write->trailing == 0 ? COUNT_INSTALLS : COUNT_SNAPSHOTS]++;
        TRACE(node, "%s snapshot %llu^%llu", write->trailing == 0 ? "installs" : "takes",
              disk->snapshot.index, disk->snapshot.term);
        break;
    }
}

static void on_written(struct node *node, void *data)
{
    struct write *write = data;

    (void)node;
    if (write->kind == WRITE_ENTRIES) {
        write->appended(write->request, 0);
    } else if (write->kind == WRITE_SNAPSHOT) {
        write->stored(write->request, 0);
    }
    raft_free(write);
}

static void on_flush(struct node *node, void *data)
{
    struct disk *disk = disk_of(node);
    struct write *write = data;

    assert(write == disk->writes);
    disk->writes = write->next;
    flush(node, write);
    if (write->trailing > 0) {
        /* The engine removes old files now, and later entries overtake the snapshot. */
        world_schedule(random_below(8 * disk->flush_ms_max), node, on_written, write);
    } else {
        on_written(node, write);
    }
}

void disk_stall(const struct node *node, unsigned ms)
{
    struct disk *disk = disk_of(node);

    if (disk->busy_until_ms < world.now_ms + ms) {
        disk->busy_until_ms = world.now_ms + ms;
    }
}

/* Queues a copy of HEAD, and returns it. The caller fills in the entries. */
static struct write *submit(struct node *node, const struct write *head)
{
    struct write *write =
        memory_allocate(node, sizeof *write + head->n_entries * sizeof *head->entries);
    struct disk *disk = disk_of(node);
    struct write **last = &disk->writes;

    while (*last != NULL) {
        last = &(*last)->next;
    }
    *write = *head;
    *last = write;
    disk_stall(node, 1 + random_below(disk->flush_ms_max));
    world_schedule(disk->busy_until_ms - world.now_ms, node, on_flush, write);
    return write;
}

void disk_crash(const struct node *node)
{
    struct disk *disk = disk_of(node);
    struct write *write = disk->writes;

    for (; write != NULL && random_percent(30); write = write->next) {
        flush(node, write);
    }
    world.counts[COUNT_UNFLUSHED] += write != NULL && !world.is_healed;
    disk->writes = NULL;
    disk->busy_until_ms = 0;
}

bool disk_has(const struct node *node, raft_index index, const struct entry *entry)
{
    const struct disk *disk = disk_of(node);

    return index <= disk->snapshot.index ||
           (index < disk->end && entry_equals(&logs[node->slot][index], entry));
}

raft_index disk_last_index(const struct node *node)
{
    const struct disk *disk = disk_of(node);

    return disk->end > disk->snapshot.index ? disk->end - 1 : disk->snapshot.index;
}

int disk_append(struct raft_io *io, struct raft_io_append *request,
                const struct raft_entry *entries, unsigned n, raft_io_append_cb done)
{
    struct disk *disk = disk_of(io->impl);
    const struct write write = {.kind = WRITE_ENTRIES,
                                .request = request,
                                .appended = done,
                                .index = disk->next_index,
                                .n_entries = n};

    entry_pack(entries, n, submit(io->impl, &write)->entries);
    disk->next_index += n;
    return 0;
}

static int io_truncate(struct raft_io *io, raft_index index)
{
    struct disk *disk = disk_of(io->impl);

    if (index < disk->next_index) {
        submit(io->impl, &(struct write){.kind = WRITE_TRUNCATION, .index = index});
        disk->next_index = index;
    }
    return 0;
}

int disk_put_snapshot(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *request,
                      const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb done)
{
    const struct write write = {
        .kind = WRITE_SNAPSHOT,
        .request = request,
        .stored = done,
        .trailing = trailing,
        .snapshot.index = snapshot->index,
        .snapshot.term = snapshot->term,
        .snapshot.configuration = entry_pack_configuration(&snapshot->configuration),
        .snapshot.configuration_index = snapshot->configuration_index,
        .snapshot.state = entry_pack_word(snapshot->bufs),
    };

    submit(io->impl, &write);
    if (trailing == 0) {
        disk_of(io->impl)->next_index = snapshot->index + 1;
    }
    return 0;
}

static struct raft_snapshot *load_snapshot(const struct snapshot *stored)
{
    struct raft_snapshot *snapshot = raft_malloc(sizeof *snapshot);

    assert(stored->index > 0);
    snapshot->index = stored->index;
    snapshot->term = stored->term;
    snapshot->configuration = entry_unpack_configuration(stored->configuration);
    snapshot->configuration_index = stored->configuration_index;
    snapshot->bufs = raft_malloc(sizeof *snapshot->bufs);
    snapshot->bufs[0] = entry_unpack_word(stored->state);
    snapshot->n_bufs = 1;
    return snapshot;
}

static void on_read(struct node *node, void *data)
{
    struct read *read = data;

    if (!world.is_healed && random_percent(FAILED_READS_PERCENT)) {
        TRACE(node, "fails to read its snapshot");
        world.counts[COUNT_FAILED_READS]++;
        read->done(read->request, raft_malloc(sizeof(struct raft_snapshot)), RAFT_IOERR);
    } else {
        read->done(read->request, load_snapshot(&disk_of(node)->snapshot), 0);
    }
    raft_free(read);
}

int disk_get_snapshot(struct raft_io *io, struct raft_io_snapshot_get *request,
                      raft_io_snapshot_get_cb done)
{
    struct read *read = raft_malloc(sizeof *read);

    *read = (struct read){.request = request, .done = done};
    world_schedule(1 + random_below(2 * disk_of(io->impl)->flush_ms_max), io->impl, on_read, read);
    return 0;
}

static int io_load(struct raft_io *io, raft_term *ret_term, raft_id *ret_vote,
                   struct raft_snapshot **ret_snapshot, raft_index *ret_begin,
                   struct raft_entry **ret_entries, size_t *ret_n_entries)
{
    const struct node *node = io->impl;
    struct disk *disk = disk_of(node);

    if (disk->end <= disk->snapshot.index) {
        disk->begin = disk->end = disk->snapshot.index + 1;
    }
    disk->next_index = disk->end;
    *ret_term = disk->term;
    *ret_vote = disk->vote;
    *ret_snapshot = disk->snapshot.index == 0 ? NULL : load_snapshot(&disk->snapshot);
    *ret_begin = disk->begin;
    *ret_n_entries = (size_t)(disk->end - disk->begin);
    *ret_entries = entry_unpack(&logs[node->slot][disk->begin], *ret_n_entries);
    return 0;
}

static int io_set_vote(struct raft_io *io, raft_id vote)
{
    disk_of(io->impl)->vote = vote;
    return 0;
}

static int io_set_term(struct raft_io *io, raft_term term)
{
    disk_of(io->impl)->term = term;
    return io_set_vote(io, 0);
}

#if !defined(LBSTATE_ENGINE_COWSQL)
/* dqlite uses REQUEST after the call. It stays in the node's heap until the next crash. */
static int io_truncate_request(struct raft_io *io, struct raft_io_truncate *request,
                               raft_index index)
{
    (void)request;
    return io_truncate(io, index);
}
#endif

void disk_attach(struct raft_io *io)
{
    io->load = io_load;
    io->set_term = io_set_term;
    io->set_vote = io_set_vote;
    io->append = IO_FUNCTION(__wrap_UvAppend);
    io->snapshot_put = IO_FUNCTION(__wrap_UvSnapshotPut);
    io->snapshot_get = IO_FUNCTION(__wrap_UvSnapshotGet);
#if defined(LBSTATE_ENGINE_COWSQL)
    io->capacity = UINT16_MAX;
    io->truncate = io_truncate;
#else
    io->truncate = IO_FUNCTION(io_truncate_request);
#endif
}
