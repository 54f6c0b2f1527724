#include "ctl/files/export_file.h"

#include "base/xalloc.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int fail(const char *path, struct lbstate_error *error)
{
    return client_fail(error, LBSTATE_REFUSED, "Can't write %s: %s", path, strerror(errno));
}

int export_file_fail(const struct export_file *file, struct lbstate_error *error)
{
    return fail(file->path, error);
}

/* Returns the descriptor of a new file with the mode 0600, or -1 with errno. */
static int create_temporary(struct export_file *file)
{
    char *name;
    int fd;

    if (asprintf(&name, "%s.XXXXXX", file->path) < 0) {
        return -1;
    }
    fd = mkostemp(name, O_CLOEXEC);
    if (fd < 0) {
        free(name);
    } else {
        file->temporary = name;
    }
    return fd;
}

int export_file_open(struct export_file *file, const char *path, struct lbstate_error *error)
{
    struct stat status;
    int fd;

    *file = (struct export_file){.path = realpath(path, NULL)};
    if (file->path == NULL && lstat(path, &status) == 0) {
        return fail(path, error); /* A dangling link, for example to a disk that isn't mounted. */
    }
    if (file->path == NULL) {
        file->path = xstrdup(path);
    }
    fd = stat(file->path, &status) == 0 && !S_ISREG(status.st_mode)
             ? open(file->path, O_WRONLY | O_CLOEXEC)
             : create_temporary(file);
    if (fd < 0) {
        return export_file_fail(file, error);
    }
    file->out = fdopen(fd, "w");
    if (file->out == NULL) {
        close(fd);
        return client_no_memory(error);
    }
    return LBSTATE_OK;
}

/* After a rename the directory must be flushed, too. Returns false with errno. */
static bool sync_directory(const char *path)
{
    char *copy = strdup(path);
    int fd = copy != NULL ? open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    bool ok = fd >= 0 && fsync(fd) == 0;
    int saved = errno;

    if (fd >= 0) {
        close(fd);
    }
    free(copy);
    errno = saved;
    return ok;
}

int export_file_commit(struct export_file *file, struct lbstate_error *error)
{
    FILE *out = file->out;

    if (fflush(out) != 0 || (file->temporary != NULL && fsync(fileno(out)) != 0)) {
        return export_file_fail(file, error);
    }
    file->out = NULL;
    if (fclose(out) != 0) {
        return export_file_fail(file, error);
    }
    if (file->temporary == NULL) {
        return LBSTATE_OK;
    }
    if (rename(file->temporary, file->path) != 0) {
        return export_file_fail(file, error);
    }
    free(file->temporary);
    file->temporary = NULL;
    return sync_directory(file->path) ? LBSTATE_OK : export_file_fail(file, error);
}

void export_file_close(struct export_file *file)
{
    if (file->out != NULL) {
        (void)fclose(file->out); /* The text is given up. */
    }
    if (file->temporary != NULL) {
        unlink(file->temporary);
    }
    free(file->temporary);
    free(file->path);
    *file = (struct export_file){0};
}
