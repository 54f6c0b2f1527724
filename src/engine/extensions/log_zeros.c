#include "engine/extensions/log_zeros.h"

#include <errno.h>
#include <sys/param.h>
#include <sys/vfs.h>

/* Direct I/O needs addresses and sizes that are multiples of the engine's block size, which is a
 * divisor of this one. */
#define BLOCK_SIZE_MAX 4096

/* Types of file systems. linux/magic.h lacks the last two. */
#define TYPE_BTRFS    0x9123683eU
#define TYPE_BCACHEFS 0xca451a4eU
#define TYPE_ZFS      0x2fc12fc1U

/* These take a new block for each write. So zeros would spare them nothing, and would use up the
 * space that was reserved for the entries. */
static bool copies_on_write(int fd)
{
    struct statfs status;
    uint32_t type;

    if (fstatfs(fd, &status) != 0) {
        return false;
    }
    type = (uint32_t)status.f_type;
    return type == TYPE_BTRFS || type == TYPE_BCACHEFS || type == TYPE_ZFS;
}

/* Counts REQUEST, and returns the number of zeros that are to follow it. */
static size_t plan_zeros(struct log_zeros *zeros, const struct segment_write *request)
{
    const uint64_t end = request->offset + request->data.iov_len;
    const bool is_small = request->data.iov_len <= LOG_ZEROS_SMALL_SIZE;
    size_t size = 0;

    zeros->n_small = is_small ? MIN(zeros->n_small + 1, LOG_ZEROS_SMALL_RUN) : 0;
    if (end < zeros->written_end) {
        return 0;
    }
    if (zeros->n_small == LOG_ZEROS_SMALL_RUN && end < request->file_size) {
        zeros->is_off = zeros->is_off || copies_on_write(request->fd);
        size = zeros->is_off ? 0 : (size_t)MIN(LOG_ZEROS_SIZE, request->file_size - end);
        size -= size % BLOCK_SIZE_MAX;
    }
    zeros->written_end = end + size;
    return size;
}

/* One call writes both parts, so that they share a flush. */
static ssize_t write_with_zeros(const struct segment_write *request, size_t zeros_size)
{
    /* Without const it takes no space in the program's file. */
    static _Alignas(BLOCK_SIZE_MAX) char blank[LOG_ZEROS_SIZE];
    const struct iovec parts[] = {request->data, {.iov_base = blank, .iov_len = zeros_size}};
    ssize_t n;

    do {
        n = pwritev2(request->fd, parts, zeros_size > 0 ? 2 : 1, (off_t)request->offset,
                     request->flags);
    } while (n < 0 && errno == EINTR);
    return n < 0 ? -errno : n;
}

ssize_t log_zeros_write(struct log_zeros *zeros, const struct segment_write *request)
{
    const ssize_t data_size = (ssize_t)request->data.iov_len;
    const size_t zeros_size = plan_zeros(zeros, request);
    const ssize_t n = write_with_zeros(request, zeros_size);

    /* The kernel reports a failed flush only once, so a second attempt could hide lost data. */
    if (zeros_size == 0 || n == -EIO) {
        return n;
    }
    if (n < data_size + (ssize_t)zeros_size) {
        zeros->is_off = true;
    }
    /* The entries may fit where the zeros don't. */
    return n >= data_size ? data_size : write_with_zeros(request, 0);
}
