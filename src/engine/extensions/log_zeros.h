/* log_zeros.h - writes zeros ahead of small writes to a segment, so that later flushes are shorter.
 *
 * The engine only reserves a segment's blocks. The first write to a block therefore also changes the
 * file system's own records, and waits for their flush. After a run of small writes, one of them takes
 * zeros along for the blocks behind it. A large write shares that wait among many requests, and would
 * lose more by writing each block twice.
 *
 * The zeros stay within the file, and behind all that was written to it. Those blocks read as zeros
 * already. But a power failure may leave any of the blocks of a later write over them, where ext4 and
 * XFS would have shown all or none. doc/development/engine.md says when a start refuses that. */
#ifndef LBSTATE_ENGINE_LOG_ZEROS_H
#define LBSTATE_ENGINE_LOG_ZEROS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

#define LOG_ZEROS_SIZE       ((size_t)128 * 1024)
#define LOG_ZEROS_SMALL_SIZE ((size_t)12 * 1024) /* The largest write that counts as small. */
#define LOG_ZEROS_SMALL_RUN  16

/* The state of one segment. All members are 0 for a new file. */
struct log_zeros {
    uint64_t written_end; /* No write has reached beyond it, of entries or of zeros. */
    unsigned n_small;     /* Small writes in a row, up to LOG_ZEROS_SMALL_RUN. */
    bool is_off;          /* The segment gets no further zeros. */
};

/* A write of the engine. */
struct segment_write {
    int fd;
    uint64_t file_size; /* 0: it is unknown. */
    uint64_t offset;
    struct iovec data;
    int flags; /* Those of pwritev2(). */
};

/* Returns how many bytes of the data were written, or a negative errno value. Each write to the
 * segment must pass through here, one at a time, on any thread. */
ssize_t log_zeros_write(struct log_zeros *zeros, const struct segment_write *request);

#endif
