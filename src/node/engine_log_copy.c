/* Copies the usable part of the engine's files to another folder. */
#include "node/engine_log.h"
#include "node/engine_log_internal.h"
#include "node/engine_segment.h"
#include "node/engine_snapshot.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define CHUNK_SIZE ((size_t)256 * 1024)

/* Copies the first SIZE bytes; UINT64_MAX: all. */
static int copy_bytes(int from_fd, int to_fd, uint64_t size, const char *name, struct error *error)
{
    char *chunk = malloc(CHUNK_SIZE);
    int rv = chunk == NULL ? error_no_memory(error) : ERROR_NONE;

    while (rv == ERROR_NONE && size > 0) {
        ssize_t n = read(from_fd, chunk, size < CHUNK_SIZE ? (size_t)size : CHUNK_SIZE);

        if (n == 0) {
            break;
        }
        if (n < 0 && errno != EINTR) {
            rv = error_errno(error, ERROR_IO, errno, "Failed reading %s", name);
        }
        if (n > 0) {
            rv = engine_file_write(to_fd, chunk, (size_t)n, name, error);
            size -= (uint64_t)n;
        }
    }
    free(chunk);
    return rv;
}

static int copy_file(int from, const char *name, int to, const char *new_name, uint64_t size,
                     struct error *error)
{
    int to_fd;
    int rv;
    int from_fd = openat(from, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);

    if (from_fd < 0) {
        return error_errno(error, ERROR_IO, errno, "Failed opening %s", name);
    }
    rv = engine_file_create(to, new_name, &to_fd, error);
    if (rv == ERROR_NONE) {
        rv = engine_file_finish(to_fd, copy_bytes(from_fd, to_fd, size, name, error), new_name,
                                error);
    }
    close(from_fd);
    return rv;
}

/* Makes a hard link to a file, or copies it if the file system has no hard links. Only for files
 * that the engine never changes after it has written them. With FROM_PATH, the path of FROM, the link is symbolic. */
static int link_file(int from, const char *from_path, const char *name, int to, struct error *error)
{
    if (from_path != NULL) {
        char target[PATH_MAX + NAME_MAX + 1];

        snprintf(target, sizeof target, "%s/%s", from_path, name);
        return symlinkat(target, to, name) == 0
                   ? ERROR_NONE
                   : error_errno(error, ERROR_IO, errno, "Failed linking %s", name);
    }
    if (linkat(from, name, to, name, 0) == 0) {
        return ERROR_NONE;
    }
    return copy_file(from, name, to, name, UINT64_MAX, error);
}

/* Appends the entries that engine_log_cut() has kept of a batch to the copy NAME. */
static int append_split(const struct engine_log_file *file, int from, int to, const char *name,
                        struct error *error)
{
    struct buffer batch = {0};
    int rv = engine_segment_split(from, file->name, file->size_kept, file->n_split, &batch, error);

    if (rv == ERROR_NONE) {
        int fd = openat(to, name, O_WRONLY | O_APPEND | O_CLOEXEC);

        rv = fd < 0 ? error_errno(error, ERROR_IO, errno, "Failed opening %s", name)
                    : engine_file_finish(fd,
                                         engine_file_write(fd, batch.data, batch.size, name, error),
                                         name, error);
    }
    buffer_close(&batch);
    return rv;
}

static int copy_usable(const struct engine_log_file *file, int from, const char *from_path, int to,
                       struct error *error)
{
    char name[NAME_MAX + 1];
    int rv;

    if (file->n_kept == 0) {
        return ERROR_NONE;
    }
    if (file->kind == ENGINE_SNAPSHOT) {
        snprintf(name, sizeof name, "%s" ENGINE_SNAPSHOT_SUFFIX, file->name);
        rv = link_file(from, from_path, file->name, to, error);
        return rv == ERROR_NONE ? link_file(from, from_path, name, to, error) : rv;
    }
    if (file->kind == ENGINE_CLOSED && file->n_kept == file->numbers[1] - file->numbers[0] + 1) {
        return link_file(from, from_path, file->name, to, error);
    }
    snprintf(name, sizeof name, "%016" PRIu64 "-%016" PRIu64, file->first,
             file->first + file->n_kept - 1);
    rv = copy_file(from, file->name, to, name, file->size_kept, error);
    return rv == ERROR_NONE && file->n_split > 0 ? append_split(file, from, to, name, error) : rv;
}

static int copy_log(const struct engine_log *log, int state_dir_fd, const char *from,
                    const char *to, bool is_mirror, struct error *error)
{
    int from_fd = openat(state_dir_fd, from, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    int to_fd = openat(state_dir_fd, to, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    int rv = from_fd < 0 || to_fd < 0
                 ? error_errno(error, ERROR_IO, errno, "Failed opening %s and %s", from, to)
                 : ERROR_NONE;

    for (size_t i = 0; i < log->n_files && rv == ERROR_NONE; i++) {
        rv = copy_usable(&log->files[i], from_fd, is_mirror ? from : NULL, to_fd, error);
    }
    if (rv == ERROR_NONE && is_mirror && faccessat(from_fd, ENGINE_COMMITTED_FILE, F_OK, 0) == 0) {
        rv = copy_file(from_fd, ENGINE_COMMITTED_FILE, to_fd, ENGINE_COMMITTED_FILE, UINT64_MAX,
                       error);
    }
    if (rv == ERROR_NONE) {
        rv = engine_file_write_metadata(log->term > log->last_term ? log->term : log->last_term, 0,
                                        to_fd, error);
    }
    if (rv == ERROR_NONE && fsync(to_fd) != 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed writing %s", to);
    }
    if (from_fd >= 0) {
        close(from_fd);
    }
    if (to_fd >= 0) {
        close(to_fd);
    }
    return rv;
}

int engine_log_copy(const struct engine_log *log, int state_dir_fd, const char *from,
                    const char *to, struct error *error)
{
    return copy_log(log, state_dir_fd, from, to, false, error);
}

int engine_log_mirror(const struct engine_log *log, const struct state_dir *from,
                      const struct state_dir *to, struct error *error)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/" ENGINE_FOLDER, from->path);
    return copy_log(log, to->fd, path, ENGINE_FOLDER, true, error);
}

int engine_log_cut(struct engine_log *log, int state_dir_fd, const char *folder, uint64_t index,
                   struct error *error)
{
    int fd = openat(state_dir_fd, folder, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    int rv = fd < 0 ? error_errno(error, ERROR_IO, errno, "Failed opening %s", folder) : ERROR_NONE;

    assert(log->snapshot_index < index && index <= log->last_index);
    log->last_index = index - 1;
    for (size_t i = 0; i < log->n_files && rv == ERROR_NONE; i++) {
        struct engine_log_file *file = &log->files[i];
        struct engine_segment whole = {0}; /* The batches that stay as they are. */

        if (file->kind == ENGINE_SNAPSHOT || file->first + file->n_kept <= index) {
            continue;
        }
        file->n_kept = file->first < index ? index - file->first : 0;
        if (file->n_kept > 0) {
            rv = engine_segment_read_first(fd, file->name, file->n_kept, &whole, error);
        }
        file->size_kept = whole.size;
        file->n_split = file->n_kept - whole.n_entries;
    }
    if (fd >= 0) {
        close(fd);
    }
    return rv;
}
