/* Makes the engine write its log without the kernel's asynchronous I/O.
 *
 * The kernel takes 30 to 40 ms to destroy a context for such I/O. The engine waits for that at its
 * start, and on Raft's thread at the end of each segment. A killed process waits for it before its
 * sockets are closed, so the followers of a killed leader notice its end that much later.
 *
 * The engine tests at its start whether writes can be submitted without blocking. If not, a thread
 * of libuv's pool submits each write and waits for it. This file lets that test fail, and carries
 * out the thread's write directly, with the same flags. They include the flush. */
#include "engine/extensions/log_zeros.h"
#include "engine/raft_types.h"
#include "engine/state.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/uio.h>

/* Of this thread's last write: the number of bytes, or a negative errno value. */
static __thread ssize_t result;

/* The pool's threads don't know the node for which they write. */
static struct engine_flushes flushes;
static pthread_mutex_t flushes_mutex = PTHREAD_MUTEX_INITIALIZER;

struct engine_flushes engine_control_flushes(void)
{
    struct engine_flushes copy;

    pthread_mutex_lock(&flushes_mutex);
    copy = flushes;
    pthread_mutex_unlock(&flushes_mutex);
    return copy;
}

static void count_flush(uint64_t elapsed_us)
{
    unsigned bucket = 0;

    while (bucket < ENGINE_FLUSH_BUCKETS - 1 && elapsed_us >= UINT64_C(1) << bucket) {
        bucket++;
    }
    pthread_mutex_lock(&flushes_mutex);
    flushes.buckets[bucket]++;
    flushes.total_us += elapsed_us;
    pthread_mutex_unlock(&flushes_mutex);
}

/* The engine makes a context for each new segment, and submits one write to it at a time. So the
 * context can be the address of the segment's state. */
int __wrap_UvOsIoSetup(unsigned n_events, aio_context_t *ret_context)
{
    struct log_zeros *zeros = calloc(1, sizeof *zeros);

    assert(n_events == 1);
    if (zeros == NULL) {
        engine_fail("allocating memory", "out of memory");
    }
    *ret_context = (uintptr_t)zeros;
    return 0;
}

int __wrap_UvOsIoDestroy(aio_context_t context)
{
    free((struct log_zeros *)(uintptr_t)context);
    return 0;
}

int __wrap_UvOsIoSubmit(aio_context_t context, long n_requests, struct iocb **requests)
{
    const struct iocb *request = requests[0];
    const struct iovec *data = (const struct iovec *)(uintptr_t)request->aio_buf;
    const int fd = (int)request->aio_fildes;
    struct statx status = {0};
    struct segment_write segment_write;
    uint64_t begun_ns;

    if ((request->aio_rw_flags & RWF_NOWAIT) != 0) {
        errno = EOPNOTSUPP;
        return -EOPNOTSUPP;
    }
    assert(n_requests == 1 && request->aio_lio_opcode == IOCB_CMD_PWRITEV &&
           request->aio_nbytes == 1);
    /* After fstat() has read the file's times, Linux gives the write a new one, and flushes that, too. */
    if (statx(fd, "", AT_EMPTY_PATH, STATX_INO | STATX_NLINK | STATX_SIZE, &status) == 0 &&
        status.stx_nlink == 0) {
        engine_note_lost_write();
    }
    segment_write = (struct segment_write){.fd = fd,
                                           .file_size = status.stx_size,
                                           .offset = (uint64_t)request->aio_offset,
                                           .data = *data,
                                           .flags = request->aio_rw_flags};
    engine_check_log_write(status.stx_ino, segment_write.offset, data);
    begun_ns = uv_hrtime();
    result = log_zeros_write((struct log_zeros *)(uintptr_t)context, &segment_write);
    count_flush((uv_hrtime() - begun_ns) / 1000);
    return 0;
}

int __wrap_UvOsIoGetevents(aio_context_t context, long n_min, long n_max,
                           struct io_event *ret_events, struct timespec *timeout)
{
    (void)context;
    (void)timeout;
    assert(n_min == 1 && n_max == 1);
    *ret_events = (struct io_event){.res = result};
    return 1;
}
