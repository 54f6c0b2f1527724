#include "node/state_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* Converts an errno value. ERROR_INVALID: the chosen path is unusable. ERROR_IO: the disk
 * failed. */
static enum error_code code_of(int reason)
{
    return reason == EACCES || reason == EPERM || reason == EROFS || reason == ENOTDIR ||
                   reason == ELOOP || reason == ENAMETOOLONG
               ? ERROR_INVALID
               : ERROR_IO;
}

/* Syncs the parent of the directory FD, because a new directory survives a power failure only then.
 * A parent that isn't readable is skipped; the kernel writes it later. */
static int sync_parent(int fd, const char *path, struct error *error)
{
    int parent = openat(fd, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rv = ERROR_NONE;

    if (parent < 0) {
        return ERROR_NONE;
    }
    if (fsync(parent) != 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed syncing the parent of %s", path);
    }
    close(parent);
    return rv;
}

static int check_owner_and_mode(int fd, const char *path, struct error *error)
{
    struct stat st;

    if (fstat(fd, &st) != 0) {
        return error_errno(error, ERROR_IO, errno, "Failed reading the mode of %s", path);
    }
    if (st.st_uid != geteuid()) {
        return error_set(error, ERROR_INVALID,
                         "State directory %s belongs to user %u, but this process runs as user %u",
                         path, (unsigned)st.st_uid, (unsigned)geteuid());
    }
    if ((st.st_mode & 0077) != 0) {
        return error_set(
            error, ERROR_INVALID,
            "State directory %s has mode %04o, so other users have access: run chmod 0700 %s", path,
            (unsigned)(st.st_mode & 07777), path);
    }
    return ERROR_NONE;
}

/* Sets ERROR_CONFLICT with the id of the process that holds the lock. That process writes its id to
 * the lock file only after it has locked it, so the id may be missing. */
static int report_holder(int lock_fd, const char *path, struct error *error)
{
    char holder[32];
    ssize_t size = pread(lock_fd, holder, sizeof holder - 1, 0);

    if (size <= 0) {
        return error_set(error, ERROR_CONFLICT, "State directory %s is in use by another process",
                         path);
    }
    holder[size] = '\0';
    holder[strcspn(holder, "\n")] = '\0';
    return error_set(error, ERROR_CONFLICT, "State directory %s is in use by process %s", path,
                     holder);
}

static int lock(int fd, const char *path, int *ret_lock_fd, struct error *error)
{
    char holder[32];
    int size;
    int rv;
    int lock_fd = openat(fd, LOCK_FILE, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    const int reason = lock_fd < 0 ? errno : 0;

    if (reason == EROFS) {
        lock_fd = openat(fd, LOCK_FILE, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    }
    if (lock_fd < 0) {
        return error_errno(error, code_of(reason), reason, "Failed opening %s/" LOCK_FILE, path);
    }
    if (flock(lock_fd, LOCK_EX | LOCK_NB) != 0) {
        rv = errno == EWOULDBLOCK
                 ? report_holder(lock_fd, path, error)
                 : error_errno(error, ERROR_IO, errno, "Failed locking %s/" LOCK_FILE, path);
        goto err_after_open;
    }
    /* The process id is only information, for users and for report_holder(). An outdated id does no
     * harm, because only the kernel's lock excludes other processes. So a full or read-only disk is no error. */
    size = snprintf(holder, sizeof holder, "%ld\n", (long)getpid());
    if (reason != EROFS &&
        (ftruncate(lock_fd, 0) != 0 || pwrite(lock_fd, holder, (size_t)size, 0) < 0) &&
        errno != ENOSPC) {
        rv = error_errno(error, ERROR_IO, errno, "Failed writing %s/" LOCK_FILE, path);
        goto err_after_open;
    }
    *ret_lock_fd = lock_fd;
    return ERROR_NONE;

err_after_open:
    close(lock_fd);
    return rv;
}

static int open_directory(const char *path, int *ret_fd, struct error *error)
{
    *ret_fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return *ret_fd >= 0 ? ERROR_NONE
                        : error_errno(error, code_of(errno), errno,
                                      "Failed opening state directory %s", path);
}

/* Creates the directory PATH unless it exists, and missing parents with default modes. The new
 * directories are on disk when this returns. PATH has no trailing slash, and is modified
 * temporarily. */
static int make(char *path, mode_t mode, struct error *error)
{
    char *slash = strrchr(path, '/');
    bool made = mkdir(path, mode) == 0;
    int rv = ERROR_NONE;
    int fd;

    if (!made && errno == ENOENT && slash != NULL && slash != path) {
        *slash = '\0';
        rv = make(path, 0777, error);
        *slash = '/';
        made = rv == ERROR_NONE && mkdir(path, mode) == 0;
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (!made) {
        return errno == EEXIST ? ERROR_NONE
                               : error_errno(error, code_of(errno), errno,
                                             "Failed making state directory %s", path);
    }
    rv = open_directory(path, &fd, error);
    if (rv == ERROR_NONE) {
        rv = sync_parent(fd, path, error);
        close(fd);
    }
    return rv;
}

/* Creates PATH like make(), with mode 0700. PATH may have trailing slashes. */
static int make_all(const char *path, struct error *error)
{
    char *copy = strdup(path);
    size_t size;
    int rv;

    if (copy == NULL) {
        return error_no_memory(error);
    }
    size = strlen(copy);
    while (size > 1 && copy[size - 1] == '/') {
        copy[--size] = '\0';
    }
    rv = make(copy, 0700, error);
    free(copy);
    return rv;
}

int state_dir_open(const char *path, struct state_dir *ret_dir, struct error *error)
{
    struct state_dir dir = {.path = NULL, .fd = -1, .lock_fd = -1};
    int rv = make_all(path, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = open_directory(path, &dir.fd, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = check_owner_and_mode(dir.fd, path, error);
    if (rv != ERROR_NONE) {
        goto err_after_open;
    }
    dir.path = realpath(path, NULL);
    if (dir.path == NULL) {
        rv = error_errno(error, ERROR_IO, errno, "Failed resolving state directory %s", path);
        goto err_after_open;
    }
    rv = lock(dir.fd, dir.path, &dir.lock_fd, error);
    if (rv != ERROR_NONE) {
        goto err_after_path;
    }
    *ret_dir = dir;
    return ERROR_NONE;

err_after_path:
    free(dir.path);
err_after_open:
    close(dir.fd);
    return rv;
}

void state_dir_close(struct state_dir *dir)
{
    close(dir->lock_fd);
    close(dir->fd);
    free(dir->path);
}

int state_dir_check_path(const struct state_dir *dir, struct error *error)
{
    struct stat named;
    struct stat opened;

    if (stat(dir->path, &named) != 0 || fstat(dir->fd, &opened) != 0 ||
        named.st_dev != opened.st_dev || named.st_ino != opened.st_ino) {
        return error_set(error, ERROR_CORRUPT, "%s was deleted, moved or unmounted", dir->path);
    }
    return ERROR_NONE;
}

bool state_dir_has(const struct state_dir *dir, const char *name)
{
    return faccessat(dir->fd, name, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
}

int state_dir_make_folder(const struct state_dir *dir, const char *name, struct error *error)
{
    if (mkdirat(dir->fd, name, 0700) != 0) {
        return errno == EEXIST
                   ? ERROR_NONE
                   : error_errno(error, ERROR_IO, errno, "Failed making %s/%s", dir->path, name);
    }
    if (fsync(dir->fd) != 0) {
        return error_errno(error, ERROR_IO, errno, "Failed syncing %s", dir->path);
    }
    return ERROR_NONE;
}

/* Opens the folder NAME for readdir(). RET_FOLDER is NULL if the folder is missing. */
static int open_folder(const struct state_dir *dir, const char *name, DIR **ret_folder,
                       struct error *error)
{
    int fd = openat(dir->fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *folder = NULL;

    if (fd < 0 && errno != ENOENT) {
        return error_errno(error, ERROR_IO, errno, "Failed opening %s/%s", dir->path, name);
    }
    if (fd >= 0) {
        folder = fdopendir(fd);
        if (folder == NULL) {
            int reason = errno;

            close(fd);
            return error_errno(error, ERROR_IO, reason, "Failed reading %s/%s", dir->path, name);
        }
    }
    *ret_folder = folder;
    return ERROR_NONE;
}

/* Returns the name of the next entry except "." and "..". NULL: there is none (errno is 0), or
 * reading failed (errno is set). */
static const char *next_entry(DIR *folder)
{
    struct dirent *entry;

    do {
        errno = 0;
        entry = readdir(folder);
    } while (entry != NULL &&
             (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0));
    return entry == NULL ? NULL : entry->d_name;
}

int state_dir_folder_is_empty(const struct state_dir *dir, const char *name, bool *ret_empty,
                              struct error *error)
{
    DIR *folder = NULL;
    const char *entry = NULL;
    int rv = open_folder(dir, name, &folder, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (folder != NULL) {
        entry = next_entry(folder);
        if (entry == NULL && errno != 0) {
            rv = error_errno(error, ERROR_IO, errno, "Failed reading %s/%s", dir->path, name);
        }
        closedir(folder);
    }
    if (rv == ERROR_NONE) {
        *ret_empty = entry == NULL;
    }
    return rv;
}

int state_dir_clear_folder(const struct state_dir *dir, const char *name, struct error *error)
{
    DIR *folder = NULL;
    const char *entry;
    int rv = open_folder(dir, name, &folder, error);

    if (rv != ERROR_NONE || folder == NULL) {
        return rv;
    }
    while ((entry = next_entry(folder)) != NULL) {
        if (unlinkat(dirfd(folder), entry, 0) != 0) {
            break;
        }
    }
    if (errno != 0 || fsync(dirfd(folder)) != 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed clearing %s/%s", dir->path, name);
    }
    closedir(folder);
    return rv;
}
