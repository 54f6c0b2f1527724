/* flushed.h - the record that says how far the log must reach at the next start.
 *
 * Nothing in the engine's own files shows that the newest ones are missing. This record holds the
 * last entry that is both committed and on this node's disk. Raft never removes such an entry,
 * except for a snapshot that includes it. So an outdated record is still true, and it needs no flush.
 *
 * A second record holds the last entry of the closed segments. If entries are missing, it shows
 * whether they precede the open segments. It proves no loss, because a truncation doesn't lower it.
 *
 * The records follow that of committed.c in the same file. Release 0.1.0 leaves them unchanged. */
#ifndef LBSTATE_ENGINE_FLUSHED_H
#define LBSTATE_ENGINE_FLUSHED_H

#include <stdbool.h>
#include <stdint.h>
#include <unistd.h>

#define ENGINE_COMMITTED_FILE "committed" /* In the engine's folder. */
#define ENGINE_FLUSHED_OFFSET 32
#define ENGINE_CLOSED_OFFSET  48

struct engine_flushed {
    uint64_t index;
    uint64_t inverted; /* ~INDEX, to detect a partly written record. */
};

/* Returns the index at OFFSET in the file FD; 0: there is no readable, valid record. Any thread. */
static inline uint64_t engine_read_flushed(int fd, off_t offset)
{
    struct engine_flushed record;
    ssize_t size = pread(fd, &record, sizeof record, offset);

    return size == (ssize_t)sizeof record && record.inverted == ~record.index ? record.index : 0;
}

/* Doesn't flush the file. False: see errno. Any thread. */
static inline bool engine_write_flushed(int fd, off_t offset, uint64_t index)
{
    const struct engine_flushed record = {.index = index, .inverted = ~index};

    return pwrite(fd, &record, sizeof record, offset) == (ssize_t)sizeof record;
}

#endif
