/* The zeros that are written ahead of small writes to the log: first with writes that the test
 * submits as the engine does, then with the engine itself. */
#include "base/crc32.h"
#include "engine/extensions/log_zeros.h"
#include "engine/state.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/temp_dir.h"
#include "test/unit/raft_rig.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sysexits.h>
#include <unistd.h>

#define BLOCK        ((size_t)4096)
#define SEGMENT_SIZE (128 * BLOCK)
#define ZEROS_BLOCKS (LOG_ZEROS_SIZE / BLOCK)
#define RUN          ((size_t)LOG_ZEROS_SMALL_RUN)

static struct disk {
    /* Set by the test. */
    atomic_int zeros_error; /* Of each write with zeros. */
    atomic_int data_error;  /* Of each write without. */
    atomic_size_t cut_size; /* A write with zeros ends after so many bytes; 0: it is whole. */
    atomic_bool is_btrfs;

    atomic_uint n_writes;
    atomic_uint n_with_zeros;
    atomic_size_t zeros_size; /* Of the last write that had some. */
} disk;

WRAPPED(ssize_t, pwritev2, int fd, const struct iovec *parts, int n_parts, off_t offset, int flags);
WRAPPED(int, fstatfs, int fd, struct statfs *ret_status);

ssize_t __wrap_pwritev2(int fd, const struct iovec *parts, int n_parts, off_t offset, int flags)
{
    const int error = n_parts == 2 ? disk.zeros_error : disk.data_error;
    struct iovec cut[2] = {parts[0]};

    disk.n_writes++;
    if (n_parts == 2) {
        /* Not each file system refuses what direct I/O can't do. */
        assert_int_equal((uintptr_t)parts[1].iov_base % BLOCK, 0);
        assert_int_equal(parts[1].iov_len % BLOCK, 0);
        disk.n_with_zeros++;
        disk.zeros_size = parts[1].iov_len;
        cut[1] = parts[1];
    }
    if (error != 0) {
        errno = error;
        return -1;
    }
    if (n_parts == 2 && disk.cut_size > 0) {
        cut[0].iov_len = disk.cut_size < cut[0].iov_len ? disk.cut_size : cut[0].iov_len;
        cut[1].iov_len = disk.cut_size - cut[0].iov_len;
    }
    return __real_pwritev2(fd, cut, n_parts, offset, flags);
}

/* The results mustn't depend on the file system of the temporary folder. */
int __wrap_fstatfs(int fd, struct statfs *ret_status)
{
    const int rv = __real_fstatfs(fd, ret_status);

    ret_status->f_type = disk.is_btrfs ? (__fsword_t)BTRFS_SUPER_MAGIC : TMPFS_MAGIC;
    return rv;
}

static int reset_disk(void **state)
{
    (void)state;
    memset(&disk, 0, sizeof disk);
    return 0;
}

/* -- Single writes -------------------------------------------------------------- */

/* Each write has the bytes of its offset. None of them is 0. */
static _Alignas(BLOCK) char entries[SEGMENT_SIZE + BLOCK];

struct segment {
    char *folder;
    char path[PATH_MAX];
    int fd;
    aio_context_t context;
    size_t end; /* Of the entries. */
};

static void open_segment(struct segment *segment, size_t size)
{
    *segment = (struct segment){.folder = temp_dir_new()};
    snprintf(segment->path, sizeof segment->path, "%s/open-1", segment->folder);
    segment->fd = open(segment->path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    assert_int_equal(posix_fallocate(segment->fd, 0, (off_t)size), 0);
    (void)fcntl(segment->fd, F_SETFL, O_DIRECT); /* Like the engine: where that is possible. */
    assert_int_equal(__wrap_UvOsIoSetup(1, &segment->context), 0);
}

/* The file must have SIZE bytes: the entries, and then zeros. */
static void close_segment(struct segment *segment, size_t size)
{
    static char found[sizeof entries + 1];
    static const char zeros[sizeof entries];
    const int fd = open(segment->path, O_RDONLY | O_CLOEXEC);

    assert_int_equal(read(fd, found, sizeof found), size);
    assert_memory_equal(found, entries, segment->end);
    assert_memory_equal(found + segment->end, zeros, size - segment->end);
    assert_int_equal(__wrap_UvOsIoDestroy(segment->context), 0);
    engine_forget_log_write();
    close(fd);
    close(segment->fd);
    temp_dir_remove(segment->folder);
}

/* Returns the result that the engine gets. */
static int64_t submit(const struct segment *segment, size_t offset, size_t size)
{
    const struct iovec data = {.iov_base = entries + offset, .iov_len = size};
    struct iocb request = {.aio_lio_opcode = IOCB_CMD_PWRITEV,
                           .aio_fildes = (uint32_t)segment->fd,
                           .aio_buf = (uintptr_t)&data,
                           .aio_nbytes = 1,
                           .aio_offset = (int64_t)offset};
    struct io_event event;

    assert_int_equal(__wrap_UvOsIoSubmit(segment->context, 1, &(struct iocb *){&request}), 0);
    assert_int_equal(__wrap_UvOsIoGetevents(segment->context, 1, 1, &event, NULL), 1);
    return event.res;
}

static void append(struct segment *segment, size_t n_writes, size_t size)
{
    for (size_t i = 0; i < n_writes; i++) {
        assert_int_equal(submit(segment, segment->end, size), size);
        segment->end += size;
    }
}

/* The next small write takes zeros along. */
static void open_before_zeros(struct segment *segment)
{
    open_segment(segment, SEGMENT_SIZE);
    append(segment, RUN - 1, BLOCK);
}

static void small_writes_take_zeros_along_when_those_are_used_up(void **state)
{
    struct segment segment;

    (void)state;
    open_before_zeros(&segment);
    assert_int_equal(disk.n_with_zeros, 0);
    append(&segment, ZEROS_BLOCKS, BLOCK);
    assert_int_equal(disk.n_with_zeros, 1);
    assert_int_equal(disk.zeros_size, LOG_ZEROS_SIZE);
    append(&segment, 1, BLOCK);
    assert_int_equal(disk.n_with_zeros, 2);
    assert_int_equal(disk.n_writes, RUN + ZEROS_BLOCKS);
    close_segment(&segment, SEGMENT_SIZE);
}

static void large_write_ends_the_run(void **state)
{
    struct segment segment;

    (void)state;
    open_before_zeros(&segment);
    append(&segment, 1, LOG_ZEROS_SMALL_SIZE + BLOCK);
    append(&segment, RUN - 1, LOG_ZEROS_SMALL_SIZE);
    assert_int_equal(disk.n_with_zeros, 0);
    append(&segment, 1, LOG_ZEROS_SMALL_SIZE);
    assert_int_equal(disk.n_with_zeros, 1);
    close_segment(&segment, SEGMENT_SIZE);
}

/* So they need no space that isn't reserved. */
static void zeros_end_with_the_last_whole_block(void **state)
{
    const size_t size = (RUN + 2) * BLOCK + 512;
    struct segment segment;

    (void)state;
    open_segment(&segment, size);
    append(&segment, RUN + 2, BLOCK);
    assert_int_equal(disk.n_with_zeros, 1);
    assert_int_equal(disk.zeros_size, 2 * BLOCK);
    close_segment(&segment, size);
}

static void write_beyond_the_end_gets_no_zeros(void **state)
{
    struct segment segment;

    (void)state;
    open_segment(&segment, (RUN - 1) * BLOCK);
    append(&segment, RUN + 1, BLOCK);
    assert_int_equal(disk.n_with_zeros, 0);
    close_segment(&segment, (RUN + 1) * BLOCK);
}

/* The engine only appends, but the entries don't depend on that. */
static void zeros_never_cover_entries(void **state)
{
    struct segment segment;

    (void)state;
    open_segment(&segment, SEGMENT_SIZE);
    append(&segment, 1, 2 * RUN * BLOCK);
    for (size_t i = 0; i < 2 * RUN - 1; i++) {
        assert_int_equal(submit(&segment, i * BLOCK, BLOCK), BLOCK);
    }
    assert_int_equal(disk.n_with_zeros, 0);
    close_segment(&segment, SEGMENT_SIZE);
}

static void segments_of_two_nodes_dont_affect_each_other(void **state)
{
    struct segment small;
    struct segment large;

    (void)state;
    open_segment(&small, SEGMENT_SIZE);
    open_segment(&large, SEGMENT_SIZE);
    for (size_t i = 1; i <= 2 * RUN; i++) {
        append(&small, 1, BLOCK);
        append(&large, 1, 4 * BLOCK);
        assert_int_equal(disk.n_with_zeros, i >= RUN);
    }
    close_segment(&small, SEGMENT_SIZE);
    close_segment(&large, SEGMENT_SIZE);
}

static void new_segment_with_the_same_inode_begins_anew(void **state)
{
    struct segment segment;

    (void)state;
    open_segment(&segment, SEGMENT_SIZE);
    append(&segment, RUN, BLOCK);
    assert_int_equal(__wrap_UvOsIoDestroy(segment.context), 0);
    assert_int_equal(ftruncate(segment.fd, 0), 0);
    assert_int_equal(ftruncate(segment.fd, SEGMENT_SIZE), 0);
    assert_int_equal(__wrap_UvOsIoSetup(1, &segment.context), 0);
    segment.end = 0;
    append(&segment, RUN - 1, BLOCK);
    assert_int_equal(disk.n_with_zeros, 1);
    append(&segment, 1, BLOCK);
    assert_int_equal(disk.n_with_zeros, 2);
    close_segment(&segment, SEGMENT_SIZE);
}

static void copy_on_write_gets_no_zeros(void **state)
{
    struct segment segment;

    (void)state;
    disk.is_btrfs = true;
    open_segment(&segment, SEGMENT_SIZE);
    append(&segment, 2 * RUN, BLOCK);
    assert_int_equal(disk.n_with_zeros, 0);
    close_segment(&segment, SEGMENT_SIZE);
}

/* The write with zeros must succeed in N_ATTEMPTS, and be the last one of its kind. */
static void check_failed_zeros(unsigned n_attempts)
{
    struct segment segment;

    open_before_zeros(&segment);
    append(&segment, 1, 2 * BLOCK);
    assert_int_equal(disk.n_writes, RUN - 1 + n_attempts);
    append(&segment, 2 * ZEROS_BLOCKS, BLOCK);
    assert_int_equal(disk.n_with_zeros, 1);
    close_segment(&segment, SEGMENT_SIZE);
}

static void write_that_ends_in_the_zeros_succeeds(void **state)
{
    (void)state;
    disk.cut_size = 3 * BLOCK;
    check_failed_zeros(1);
}

static void write_that_ends_in_the_entries_is_repeated_without_zeros(void **state)
{
    (void)state;
    disk.cut_size = BLOCK;
    check_failed_zeros(2);
}

static void entries_are_written_if_the_zeros_lack_space(void **state)
{
    (void)state;
    disk.zeros_error = ENOSPC;
    check_failed_zeros(2);
}

static void lack_of_space_for_the_entries_is_reported(void **state)
{
    struct segment segment;

    (void)state;
    open_before_zeros(&segment);
    disk.zeros_error = ENOSPC;
    disk.data_error = ENOSPC;
    assert_int_equal(submit(&segment, segment.end, BLOCK), -ENOSPC);
    close_segment(&segment, SEGMENT_SIZE);
}

static void error_of_the_disk_isnt_hidden(void **state)
{
    struct segment segment;

    (void)state;
    open_before_zeros(&segment);
    disk.zeros_error = EIO;
    assert_int_equal(submit(&segment, segment.end, BLOCK), -EIO);
    assert_int_equal(disk.n_writes, RUN);
    close_segment(&segment, SEGMENT_SIZE);
}

/* -- With the engine ------------------------------------------------------------ */

static void last_block_is_checked_after_a_write_with_zeros(void)
{
    struct segment segment = {.fd = open(rig.folder, O_WRONLY | O_TMPFILE | O_CLOEXEC, 0600)};

    assert_int_equal(ftruncate(segment.fd, SEGMENT_SIZE), 0);
    assert_int_equal(__wrap_UvOsIoSetup(1, &segment.context), 0);
    append(&segment, RUN, BLOCK);
    assert_int_equal(disk.n_with_zeros, 1);
    entries[segment.end - 1] ^= 1;
    submit(&segment, segment.end - BLOCK, BLOCK);
}

/* Sends N entries of TERM after the entry PREVIOUS, each in a message of its own. */
static void send_entries(raft_term term, raft_index previous, unsigned n)
{
    for (raft_index i = previous; i < previous + n; i++) {
        RIG_APPEND(.term = term, .previous = i, .previous_term = engine_term_of(rig.raft, i),
                   .entries = {{term, NULL}});
        assert_int_equal(rig.sent[2].acknowledged, i + 1);
    }
}

/* Returns a checksum of the names and the contents of the closed segments. */
static uint32_t sum_segments(void)
{
    static char content[SEGMENT_SIZE];
    char pattern[PATH_MAX];
    uint32_t sum = 0;
    glob_t found;

    snprintf(pattern, sizeof pattern, "%s/0*", rig.folder);
    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *name = strrchr(found.gl_pathv[i], '/');
        const int fd = open(found.gl_pathv[i], O_RDONLY | O_CLOEXEC);
        const ssize_t size = read(fd, content, sizeof content);

        assert_in_range(size, 1, BLOCK);
        sum = crc32_add(crc32_add(sum, name, strlen(name)), content, (size_t)size);
        close(fd);
    }
    globfree(&found);
    return sum;
}

/* A new leader cuts the first segment, and the stop closes the second. Returns sum_segments(). */
static uint32_t write_log(const char *name)
{
    char *const parent = rig.folder;
    char folder[PATH_MAX];
    uint32_t sum;

    snprintf(folder, sizeof folder, "%s/%s", parent, name);
    assert_int_equal(mkdir(folder, 0700), 0);
    rig.folder = folder;
    rig_start("123");
    send_entries(2, 1, 20);
    send_entries(3, 19, 20);
    rig_stop();
    sum = sum_segments();
    rig_start(NULL);
    assert_int_equal(rig.raft->last_stored, 39);
    assert_int_equal(engine_term_of(rig.raft, 19), 2);
    assert_int_equal(engine_term_of(rig.raft, 20), 3);
    rig_stop();
    rig.folder = parent;
    return sum;
}

static void closed_segments_are_the_same_without_zeros(void)
{
    const uint32_t sum = write_log("zeros");

    assert_int_equal(disk.n_with_zeros, 2);
    disk.is_btrfs = true;
    assert_int_equal(write_log("none"), sum);
    assert_int_equal(disk.n_with_zeros, 2);
    disk.is_btrfs = false;
    disk.zeros_error = ENOSPC;
    assert_int_equal(write_log("full"), sum);
    assert_int_equal(disk.n_with_zeros, 4);
}

#define WRITE_TEST(NAME) cmocka_unit_test_setup_teardown(NAME, reset_disk, reset_disk)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WRITE_TEST(small_writes_take_zeros_along_when_those_are_used_up),
        WRITE_TEST(large_write_ends_the_run),
        WRITE_TEST(zeros_end_with_the_last_whole_block),
        WRITE_TEST(write_beyond_the_end_gets_no_zeros),
        WRITE_TEST(zeros_never_cover_entries),
        WRITE_TEST(segments_of_two_nodes_dont_affect_each_other),
        WRITE_TEST(new_segment_with_the_same_inode_begins_anew),
        WRITE_TEST(copy_on_write_gets_no_zeros),
        WRITE_TEST(write_that_ends_in_the_zeros_succeeds),
        WRITE_TEST(write_that_ends_in_the_entries_is_repeated_without_zeros),
        WRITE_TEST(entries_are_written_if_the_zeros_lack_space),
        WRITE_TEST(lack_of_space_for_the_entries_is_reported),
        WRITE_TEST(error_of_the_disk_isnt_hidden),
        RIG_TEST(last_block_is_checked_after_a_write_with_zeros, EX_TEMPFAIL,
                 "last block of the log"),
        RIG_TEST(closed_segments_are_the_same_without_zeros, 0, ""),
    };

    for (size_t i = 0; i < sizeof entries; i++) {
        entries[i] = (char)(i % 127 + 1);
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
