/* Loaded into a daemon by LD_PRELOAD: appends each of its changes of files to a journal.
 *
 * RECORD_ROOT=FOLDER: the changes below it count. RECORD_JOURNAL=FILE: several processes may share it.
 *
 * A record is a line of fields between tabs, and then SIZE bytes of data:
 *
 *     MACHINE KIND INODE NUMBER SIZE PATH NEW_PATH
 *
 * MACHINE is the root's last name, and the paths are relative to the root. disk.py explains the kinds.
 * A flush is only recorded, because no real power fails. Whoever holds an exclusive flock() on the
 * journal can kill the daemon without losing a record. */
#undef _FORTIFY_SOURCE   /* It would define some of these functions itself. */
#undef _FILE_OFFSET_BITS /* It would give two of them one name. */

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <uv.h>

/* Held from a change to its record, so that the journal has the real order. */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static __thread bool holds_mutex; /* libuv's calls of libc are then no changes of their own. */

static const char *root;
static int journal_fd;

/* A change in progress. */
struct change {
    char path[PATH_MAX];
    uint64_t inode;
};

__attribute__((constructor)) static void open_journal(void)
{
    const char *journal = getenv("RECORD_JOURNAL");

    if (journal == NULL || getenv("RECORD_ROOT") == NULL) {
        abort();
    }
    journal_fd = (int)syscall(SYS_openat, AT_FDCWD, journal, O_WRONLY | O_APPEND | O_CLOEXEC);
    root = getenv("RECORD_ROOT");
}

static void *next(const char *name)
{
    void *function = dlsym(RTLD_NEXT, name);

    if (function == NULL) {
        abort();
    }
    return function;
}

/* -- The journal ---------------------------------------------------------------- */

/* NAME is relative to the folder FD. If it is "", the result is the path of FD itself. */
static void find_path(int fd, const char *name, char ret_path[PATH_MAX])
{
    char link[32];
    ssize_t size = 0;

    if (name[0] != '/') {
        snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
        size = readlink(fd == AT_FDCWD ? "/proc/self/cwd" : link, ret_path, PATH_MAX - 1);
        size = size < 0 ? 0 : size;
    }
    snprintf(ret_path + size, PATH_MAX - (size_t)size, "%s%s",
             size > 0 && name[0] != '\0' ? "/" : "", name);
}

/* False: the file isn't below the root. Otherwise the caller calls end(). */
static bool begin(struct change *change, int fd, const char *name)
{
    struct stat status;

    if (root == NULL || holds_mutex) {
        return false;
    }
    find_path(fd, name, change->path);
    if (strncmp(change->path, root, strlen(root)) != 0 ||
        strchr("/", change->path[strlen(root)]) == NULL) {
        return false;
    }
    pthread_mutex_lock(&mutex);
    holds_mutex = true;
    flock(journal_fd, LOCK_SH);
    change->inode =
        fstatat(fd, name, &status, AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW) == 0 ? status.st_ino : 0;
    return true;
}

static void end(void)
{
    flock(journal_fd, LOCK_UN);
    holds_mutex = false;
    pthread_mutex_unlock(&mutex);
}

static void record_all(const struct change *change, const char *kind, int64_t number,
                       const char *new_path, struct iovec data)
{
    char line[3 * PATH_MAX];
    const int size =
        snprintf(line, sizeof line, "%s\t%s\t%ju\t%jd\t%zu\t%s\t%s\n", strrchr(root, '/') + 1, kind,
                 (uintmax_t)change->inode, (intmax_t)number, data.iov_len,
                 change->path + strlen(root), new_path);
    const struct iovec parts[] = {{line, (size_t)size}, data};

    if (writev(journal_fd, parts, 2) != size + (ssize_t)data.iov_len) {
        abort();
    }
}

static void record(const struct change *change, const char *kind, int64_t number)
{
    record_all(change, kind, number, "", (struct iovec){0});
}

/* Records the file NAME of FD, which has just got this name. */
static void record_new(struct change *change, const char *kind, int fd, const char *name)
{
    struct stat status;

    if (fstatat(fd, name, &status, AT_EMPTY_PATH) != 0) {
        abort();
    }
    change->inode = status.st_ino;
    record(change, kind, 0);
}

/* Records the first SIZE bytes of PARTS, if SIZE is positive. */
static void record_write(const struct change *change, int fd, const struct iovec *parts,
                         ssize_t size, off64_t offset, bool is_flushed)
{
    char *data;

    if (size <= 0) {
        return;
    }
    data = malloc((size_t)size);
    if (data == NULL) {
        abort();
    }
    for (size_t done = 0; done < (size_t)size; parts++) {
        const size_t left = (size_t)size - done;
        const size_t n = parts->iov_len < left ? parts->iov_len : left;

        memcpy(data + done, parts->iov_base, n);
        done += n;
    }
    record_all(change, "write", offset < 0 ? lseek64(fd, 0, SEEK_CUR) - size : offset, "",
               (struct iovec){data, (size_t)size});
    free(data);
    if (is_flushed || (fcntl(fd, F_GETFL) & O_DSYNC) != 0) {
        record(change, "flush", 0);
    }
}

/* -- Names ---------------------------------------------------------------------- */

static int open_recorded(int folder_fd, const char *name, int flags, va_list arguments)
{
    const bool is_unnamed = (flags & O_TMPFILE) == O_TMPFILE;
    const mode_t mode = is_unnamed || (flags & O_CREAT) != 0 ? va_arg(arguments, mode_t) : 0;
    struct change change;
    const bool counts =
        (is_unnamed || (flags & (O_CREAT | O_TRUNC)) != 0) && begin(&change, folder_fd, name);
    const int fd = (int)syscall(SYS_openat, folder_fd, name, flags | O_LARGEFILE, mode);

    if (counts) {
        if (fd >= 0 && (is_unnamed || change.inode == 0)) {
            record_new(&change, is_unnamed ? "create-unnamed" : "create", fd, "");
        } else if (fd >= 0 && (flags & O_TRUNC) != 0) {
            record(&change, "resize", 0);
        }
        end();
    }
    return fd;
}

int openat(int folder_fd, const char *name, int flags, ...)
{
    va_list arguments;
    int fd;

    va_start(arguments, flags);
    fd = open_recorded(folder_fd, name, flags, arguments);
    va_end(arguments);
    return fd;
}

int open(const char *path, int flags, ...)
{
    va_list arguments;
    int fd;

    va_start(arguments, flags);
    fd = open_recorded(AT_FDCWD, path, flags, arguments);
    va_end(arguments);
    return fd;
}

int open64(const char *path, int flags, ...) __attribute__((alias("open")));
int openat64(int folder_fd, const char *name, int flags, ...) __attribute__((alias("openat")));

int mkdirat(int folder_fd, const char *name, mode_t mode)
{
    struct change change;
    const bool counts = begin(&change, folder_fd, name);
    const int rv = (int)syscall(SYS_mkdirat, folder_fd, name, mode);

    if (counts) {
        if (rv == 0) {
            record_new(&change, "mkdir", folder_fd, name);
        }
        end();
    }
    return rv;
}

/* The model is no file system that copies on write, whichever has the temporary folder. */
int fstatfs(int fd, struct statfs *ret_status)
{
    const int rv = (int)syscall(SYS_fstatfs, fd, ret_status);

    ret_status->f_type = EXT4_SUPER_MAGIC;
    return rv;
}

int mkdir(const char *path, mode_t mode)
{
    return mkdirat(AT_FDCWD, path, mode);
}

int linkat(int from_fd, const char *from, int to_fd, const char *to, int flags)
{
    struct change change;
    const bool counts = begin(&change, to_fd, to);
    const int rv = (int)syscall(SYS_linkat, from_fd, from, to_fd, to, flags);

    if (counts) {
        if (rv == 0) {
            record_new(&change, "link", to_fd, to);
        }
        end();
    }
    return rv;
}

int renameat(int from_fd, const char *from, int to_fd, const char *to)
{
    struct change change;
    const bool counts = begin(&change, from_fd, from);
    const int rv = (int)syscall(SYS_renameat2, from_fd, from, to_fd, to, 0);

    if (counts) {
        if (rv == 0) {
            char new_path[PATH_MAX];

            find_path(to_fd, to, new_path);
            record_all(&change, "rename", 0, new_path + strlen(root), (struct iovec){0});
        }
        end();
    }
    return rv;
}

int rename(const char *from, const char *to)
{
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

int unlinkat(int folder_fd, const char *name, int flags)
{
    struct change change;
    const bool counts = begin(&change, folder_fd, name);
    const int rv = (int)syscall(SYS_unlinkat, folder_fd, name, flags);

    if (counts) {
        if (rv == 0) {
            record(&change, "unlink", 0);
        }
        end();
    }
    return rv;
}

int unlink(const char *path)
{
    return unlinkat(AT_FDCWD, path, 0);
}

/* -- Contents ------------------------------------------------------------------- */

ssize_t write(int fd, const void *data, size_t size)
{
    const struct iovec part = {(void *)(uintptr_t)data, size};
    struct change change;
    const bool counts = begin(&change, fd, "");
    const ssize_t n = writev(fd, &part, 1);

    if (counts) {
        record_write(&change, fd, &part, n, -1, false);
        end();
    }
    return n;
}

ssize_t pwritev64v2(int fd, const struct iovec *parts, int n_parts, off64_t offset, int flags)
{
    struct change change;
    const bool counts = begin(&change, fd, "");
    const ssize_t n = pwritev64(fd, parts, n_parts, offset);

    if (counts) {
        record_write(&change, fd, parts, n, offset, (flags & (RWF_DSYNC | RWF_SYNC)) != 0);
        end();
    }
    return n;
}

ssize_t pwritev2(int fd, const struct iovec *parts, int n_parts, off_t offset, int flags)
{
    return pwritev64v2(fd, parts, n_parts, offset, flags);
}

ssize_t pwrite64(int fd, const void *data, size_t size, off64_t offset)
{
    return pwritev64v2(fd, &(struct iovec){(void *)(uintptr_t)data, size}, 1, offset, 0);
}

ssize_t pwrite(int fd, const void *data, size_t size, off_t offset)
{
    return pwrite64(fd, data, size, offset);
}

/* Some versions of libuv make this system call without libc. The engine passes no callback. */
int uv_fs_write(uv_loop_t *loop, uv_fs_t *request, uv_file fd, const uv_buf_t parts[],
                unsigned n_parts, int64_t offset, uv_fs_cb done)
{
    __typeof__(uv_fs_write) *real;
    struct change change;
    const bool counts = begin(&change, fd, "");
    int n;

    *(void **)&real = next("uv_fs_write");
    n = real(loop, request, fd, parts, n_parts, offset, done);
    if (counts) {
        record_write(&change, fd, (const struct iovec *)parts, n, offset, false);
        end();
    }
    return n;
}

int ftruncate64(int fd, off64_t size)
{
    __typeof__(ftruncate64) *real;
    struct change change;
    const bool counts = begin(&change, fd, "");
    int rv;

    *(void **)&real = next("ftruncate64");
    rv = real(fd, size);
    if (counts) {
        if (rv == 0) {
            record(&change, "resize", size);
        }
        end();
    }
    return rv;
}

int ftruncate(int fd, off_t size)
{
    return ftruncate64(fd, size);
}

/* To a reader, allocated blocks and a hole are the same. */
int posix_fallocate64(int fd, off64_t offset, off64_t size)
{
    struct stat64 status;

    return fstat64(fd, &status) != 0 ||
                   (status.st_size < offset + size && ftruncate64(fd, offset + size) != 0)
               ? errno
               : 0;
}

int posix_fallocate(int fd, off_t offset, off_t size)
{
    return posix_fallocate64(fd, offset, size);
}

int fsync(int fd)
{
    struct change change;

    if (begin(&change, fd, "")) {
        record(&change, "flush", 0);
        end();
    }
    return 0;
}

int fdatasync(int fd)
{
    return fsync(fd);
}
