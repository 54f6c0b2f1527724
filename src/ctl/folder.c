#include "ctl/folder.h"

#include "client/fail.h"
#include "client/saved.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

int folder_path(const char *name, struct buffer *ret_path, struct lbstate_error *error)
{
    if (!saved_append_folder(ret_path)) {
        return client_fail(error, LBSTATE_INVALID,
                           "lbctl has no folder for its settings, because none of $LBSTATE_CONF, "
                           "$XDG_CONFIG_HOME and $HOME is set");
    }
    buffer_printf(ret_path, "/%s", name);
    return buffer_string(ret_path) != NULL ? LBSTATE_OK : client_no_memory(error);
}

bool folder_has(const char *name)
{
    struct buffer path = {0};
    struct lbstate_error error;
    int rv = folder_path(name, &path, &error);

    /* Without memory, the attempt to read the file reports the error. */
    const bool has = rv == LBSTATE_OK ? access(path.data, F_OK) == 0 : rv == LBSTATE_NO_MEMORY;

    buffer_close(&path);
    return has;
}

static int fail_at(const char *path, struct lbstate_error *error)
{
    return client_fail(error, LBSTATE_REFUSED, "%s: %s", path, strerror(errno));
}

/* Creates the missing folders above the file PATH. */
static bool make_folders(char *path)
{
    bool ok = true;

    for (char *p = strchr(path + 1, '/'); ok && p != NULL; p = strchr(p + 1, '/')) {
        *p = '\0';
        ok = mkdir(path, 0700) == 0 || errno == EEXIST;
        *p = '/';
    }
    return ok;
}

/* NEW_PATH is a template for mkostemp(), which creates the file with the mode 0600. */
static int replace(const char *path, char *new_path, const char *text, struct lbstate_error *error)
{
    int fd = mkostemp(new_path, O_CLOEXEC);
    int rv = LBSTATE_OK;

    if (fd < 0) {
        return fail_at(path, error);
    }
    if (dprintf(fd, "%s\n", text) < 0 || fsync(fd) != 0 || rename(new_path, path) != 0) {
        rv = fail_at(path, error);
        unlink(new_path);
    }
    close(fd);
    return rv;
}

int folder_write(const char *name, const char *text, struct lbstate_error *error)
{
    struct buffer path = {0};
    struct buffer new_path = {0};
    int rv = folder_path(name, &path, error);

    if (rv == LBSTATE_OK) {
        buffer_printf(&new_path, "%s.XXXXXX", path.data);
        rv = buffer_string(&new_path) != NULL ? LBSTATE_OK : client_no_memory(error);
    }
    if (rv == LBSTATE_OK) {
        rv = make_folders(path.data) ? replace(path.data, new_path.data, text, error)
                                     : fail_at(path.data, error);
    }
    buffer_close(&new_path);
    buffer_close(&path);
    return rv;
}

int folder_remove(const char *name, struct lbstate_error *error)
{
    struct buffer path = {0};
    int rv = folder_path(name, &path, error);

    if (rv == LBSTATE_OK && unlink(path.data) != 0 && errno != ENOENT) {
        rv = fail_at(path.data, error);
    }
    buffer_close(&path);
    return rv;
}

int folder_lock(int *ret_fd, struct lbstate_error *error)
{
    struct buffer path = {0};
    int rv = folder_path("", &path, error);

    if (rv == LBSTATE_OK) {
        int fd = make_folders(path.data) ? open(path.data, O_RDONLY | O_CLOEXEC) : -1;

        if (fd >= 0 && flock(fd, LOCK_EX) == 0) {
            *ret_fd = fd;
        } else {
            rv = fail_at(path.data, error);
            if (fd >= 0) {
                close(fd);
            }
        }
    }
    buffer_close(&path);
    return rv;
}
