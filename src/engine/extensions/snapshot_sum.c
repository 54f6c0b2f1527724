/* Adds a checksum to each snapshot that the node stores, and checks it before a snapshot is loaded
 * or sent. Files are summed on the worker pool, because that would delay Raft. */
#include "engine/extensions/snapshot_sum.h"

#include "base/crc32.h"
#include "engine/raft_types.h"
#include "engine/state.h"

#include <assert.h>
#include <endian.h>
#include <stdio.h>
#include <string.h>

#define SNAPSHOT_PREFIX "snapshot-"

/* The snapshot that is being stored. The engine writes one at a time. */
static __thread struct stored {
    struct snapshot_sum sum; /* First, so that its buffer leads the worker to the rest. */
    struct snapshot_check check;
    struct raft_snapshot snapshot; /* Owns only the list of its buffers. */
} stored;

static bool ends_with_sum(const char *data, size_t size)
{
    return size >= sizeof(struct snapshot_sum) &&
           memcmp(data + size - sizeof(struct snapshot_sum), SNAPSHOT_SUM_MARK,
                  sizeof SNAPSHOT_SUM_MARK) == 0;
}

bool engine_snapshot_has_sum(const struct raft_buffer *snapshot)
{
    return ends_with_sum(snapshot->base, snapshot->len);
}

bool engine_snapshot_is_damaged(const struct raft_buffer *snapshot)
{
    struct snapshot_sum sum;
    size_t size;

    if (!engine_snapshot_has_sum(snapshot)) {
        return false;
    }
    size = snapshot->len - sizeof sum;
    memcpy(&sum, (const char *)snapshot->base + size, sizeof sum);
    return le64toh(sum.crc) != crc32_add(0, snapshot->base, size);
}

const struct raft_snapshot *engine_sum_begin(const struct raft_snapshot *snapshot)
{
    unsigned n_buffers = snapshot->n_bufs;
    struct raft_buffer *buffers;

    assert(stored.snapshot.bufs == NULL);
    if (n_buffers == 1 && engine_snapshot_has_sum(snapshot->bufs)) {
        return snapshot; /* The leader's, which must keep the leader's checksum. */
    }
    buffers = raft_calloc(n_buffers + 1, sizeof *buffers);
    if (buffers == NULL) {
        engine_fail("storing a snapshot", "out of memory");
    }
    memcpy(buffers, snapshot->bufs, n_buffers * sizeof *buffers);
    buffers[n_buffers] = (struct raft_buffer){.base = &stored.sum, .len = sizeof stored.sum};
    stored.sum = (struct snapshot_sum){.mark = SNAPSHOT_SUM_MARK};
    stored.check = engine_expect_snapshot();
    stored.snapshot = *snapshot;
    stored.snapshot.bufs = buffers;
    stored.snapshot.n_bufs = n_buffers + 1;
    return &stored.snapshot;
}

void engine_sum_end(void)
{
    raft_free(stored.snapshot.bufs);
    stored.snapshot.bufs = NULL;
}

void engine_sum_fill(const uv_buf_t buffers[], unsigned n_buffers)
{
    struct stored *own;
    uint32_t crc = 0;

    if (n_buffers < 2 || buffers[n_buffers - 1].len != sizeof own->sum ||
        !ends_with_sum(buffers[n_buffers - 1].base, sizeof own->sum)) {
        return;
    }
    for (unsigned i = 0; i + 1 < n_buffers; i++) {
        if (buffers[i].len > 0) {
            crc = crc32_add(crc, buffers[i].base, buffers[i].len);
        }
    }
    own = (void *)buffers[n_buffers - 1].base;
    own->sum.crc = htole64(crc);
    /* In this order a bit that flips at any time fails either this check or the checksum. */
    engine_check_snapshot(&own->check, buffers, n_buffers - 1);
}

/* Runs on the worker pool, except at the start. */
int __wrap_UvFsReadFile(const char *folder, const char *name, struct raft_buffer *ret_content,
                        char *message)
{
    int rv = __real_UvFsReadFile(folder, name, ret_content, message);

    if (rv == 0 && strncmp(name, SNAPSHOT_PREFIX, strlen(SNAPSHOT_PREFIX)) == 0 &&
        engine_snapshot_is_damaged(ret_content)) {
        raft_free(ret_content->base);
        snprintf(message, RAFT_ERRMSG_BUF_SIZE, "the checksum of the snapshot doesn't match");
        return RAFT_CORRUPT;
    }
    return rv;
}
