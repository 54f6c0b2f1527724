#include "http/socket.h"

#include "base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define SOCKET_MODE 0660

static int fill_address(const char *path, struct sockaddr_un *address, struct error *error)
{
    size_t size = strlen(path);

    if (size == 0) {
        return error_set(error, ERROR_INVALID, "The path of the API's socket is empty");
    }
    if (size >= sizeof address->sun_path) {
        return error_set(
            error, ERROR_INVALID,
            "The path of the API's socket has %zu bytes, but at most %zu are possible: %s", size,
            sizeof address->sun_path - 1, path);
    }
    *address = (struct sockaddr_un){.sun_family = AF_UNIX};
    memcpy(address->sun_path, path, size);
    return ERROR_NONE;
}

static int find_group(const char *name, gid_t *ret_gid, struct error *error)
{
    size_t size = 1024;
    struct group *found = NULL;
    struct group entry;
    char *memory = NULL;
    int rv;

    do {
        char *larger = realloc(memory, size *= 2);

        if (larger == NULL) {
            free(memory);
            return error_no_memory(error);
        }
        memory = larger;
        rv = getgrnam_r(name, &entry, memory, size, &found);
    } while (rv == ERANGE);
    if (found != NULL) {
        *ret_gid = entry.gr_gid;
    }
    free(memory);
    if (rv != 0) {
        return error_errno(error, ERROR_IO, rv, "Failed looking up the group %s", name);
    }
    if (found == NULL) {
        return error_set(error, ERROR_INVALID, "There is no group %s", name);
    }
    return ERROR_NONE;
}

/* Time between attempts to get the lock, and their number. Another daemon holds the lock only until
 * it listens. */
#define LOCK_PAUSE_MS 10
#define LOCK_ATTEMPTS 300

/* Returns false with errno set. */
static bool take_lock(int fd)
{
    const struct timespec pause = {.tv_nsec = LOCK_PAUSE_MS * 1000000L};

    for (unsigned n = 1; flock(fd, LOCK_EX | LOCK_NB) != 0; n++) {
        if (errno != EWOULDBLOCK || n == LOCK_ATTEMPTS) {
            return false;
        }
        nanosleep(&pause, NULL);
    }
    return true;
}

/* Locks the folder of the socket. If two processes started at the same time, both could find the
 * socket of a dead process, and the slower one could remove the new socket of the faster one. A
 * lock on the folder needs no file, and ends with its descriptor. */
static int lock_folder(const char *path, int *ret_fd, struct error *error)
{
    const char *slash = strrchr(path, '/');
    char folder[sizeof(((struct sockaddr_un *)NULL)->sun_path)] = ".";
    int rv;
    int fd;

    if (slash != NULL) {
        size_t size = slash == path ? 1 : (size_t)(slash - path);

        memcpy(folder, path, size);
        folder[size] = '\0';
    }
    fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return error_errno(error, ERROR_IO, errno, "Failed opening %s", folder);
    }
    if (!take_lock(fd)) {
        rv = errno == EWOULDBLOCK
                 ? error_set(error, ERROR_CONFLICT, "Another process is opening a socket in %s",
                             folder)
                 : error_errno(error, ERROR_IO, errno, "Failed locking %s", folder);
        close(fd);
        return rv;
    }
    *ret_fd = fd;
    return ERROR_NONE;
}

/* Checks that no process listens on the address. Only a refused connection proves that. */
static int check_nobody_listens(const struct sockaddr_un *address, struct error *error)
{
    int rv = ERROR_NONE;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd < 0) {
        return error_errno(error, ERROR_IO, errno, "Failed making a socket");
    }
    if (connect(fd, (const struct sockaddr *)address, sizeof *address) == 0 || errno == EAGAIN ||
        errno == EPROTOTYPE) {
        rv = error_set(error, ERROR_CONFLICT, "Another process listens on %s", address->sun_path);
    } else if (errno != ECONNREFUSED && errno != ENOENT) {
        rv = error_errno(error, ERROR_IO, errno, "Failed finding out who listens on %s",
                         address->sun_path);
    }
    close(fd);
    return rv;
}

static int remove_stale(const struct sockaddr_un *address, struct error *error)
{
    const char *path = address->sun_path;
    struct stat status;
    int rv;

    if (lstat(path, &status) != 0) {
        return errno == ENOENT ? ERROR_NONE
                               : error_errno(error, ERROR_IO, errno, "Failed looking at %s", path);
    }
    if (!S_ISSOCK(status.st_mode)) {
        return error_set(error, ERROR_INVALID, "%s exists and is not a socket", path);
    }
    rv = check_nobody_listens(address, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (unlink(path) != 0 && errno != ENOENT) {
        return error_errno(error, ERROR_IO, errno, "Failed removing the stale socket %s", path);
    }
    log_event(LOG_LEVEL_INFO, "api", "Removed the socket of a process that has ended",
              LOG_TEXT("path", path));
    return ERROR_NONE;
}

/* Creates the socket's file and listens. bind() gives the file the mode of the socket, less the
 * umask. So the group has no rights to the file until the file has the right group. */
static int bind_and_listen(int fd, const struct sockaddr_un *address, bool has_group, gid_t gid,
                           struct http_socket_file *ret_file, struct error *error)
{
    const char *path = address->sun_path;
    struct stat status;
    int rv;

    if (fchmod(fd, S_IRUSR | S_IWUSR) != 0) {
        return error_errno(error, ERROR_IO, errno, "Failed setting the mode of a socket");
    }
    if (bind(fd, (const struct sockaddr *)address, sizeof *address) != 0) {
        return error_errno(error, ERROR_IO, errno, "Failed binding %s", path);
    }
    if (has_group && lchown(path, (uid_t)-1, gid) != 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed setting the group of %s", path);
        goto err_after_bind;
    }
    if (chmod(path, SOCKET_MODE) != 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed setting the mode of %s", path);
        goto err_after_bind;
    }
    if (lstat(path, &status) != 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed looking at %s", path);
        goto err_after_bind;
    }
    if (listen(fd, SOMAXCONN) != 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed listening on %s", path);
        goto err_after_bind;
    }
    *ret_file = (struct http_socket_file){.device = status.st_dev, .inode = status.st_ino};
    return ERROR_NONE;

err_after_bind:
    unlink(path);
    return rv;
}

int http_socket_listen(const char *path, const char *group, int *ret_fd,
                       struct http_socket_file *ret_file, struct error *error)
{
    struct sockaddr_un address;
    gid_t gid = 0;
    int folder_fd = -1;
    int rv;
    int fd;

    rv = fill_address(path, &address, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (group != NULL) {
        rv = find_group(group, &gid, error);
        if (rv != ERROR_NONE) {
            return rv;
        }
    }
    rv = lock_folder(path, &folder_fd, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = remove_stale(&address, error);
    if (rv != ERROR_NONE) {
        goto err_after_lock;
    }
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed making a socket");
        goto err_after_lock;
    }
    rv = bind_and_listen(fd, &address, group != NULL, gid, ret_file, error);
    if (rv != ERROR_NONE) {
        goto err_after_socket;
    }
    close(folder_fd);
    *ret_fd = fd;
    return ERROR_NONE;

err_after_socket:
    close(fd);
err_after_lock:
    close(folder_fd);
    return rv;
}

void http_socket_remove(const char *path, const struct http_socket_file *file)
{
    struct stat status;

    if (lstat(path, &status) != 0 || status.st_dev != file->device ||
        status.st_ino != file->inode) {
        return;
    }
    if (unlink(path) != 0) {
        log_event(LOG_LEVEL_WARNING, "api", "Failed removing the socket", LOG_TEXT("path", path),
                  LOG_TEXT("error", strerror(errno)));
    }
}

int http_socket_peer(const uv_pipe_t *pipe, struct http_peer *ret_peer, struct error *error)
{
    struct ucred credentials;
    socklen_t size = sizeof credentials;
    uv_os_fd_t fd;
    int rv = uv_fileno((const uv_handle_t *)pipe, &fd);

    if (rv != 0) {
        return error_errno(error, ERROR_IO, -rv, "Failed getting a client's descriptor");
    }
    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &credentials, &size) != 0) {
        return error_errno(error, ERROR_IO, errno, "Failed reading a client's credentials");
    }
    *ret_peer =
        (struct http_peer){.pid = credentials.pid, .uid = credentials.uid, .gid = credentials.gid};
    return ERROR_NONE;
}
