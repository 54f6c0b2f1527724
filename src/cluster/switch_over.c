#include "cluster/switch_over.h"

#include "base/buffer.h"
#include "node/state_file.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#define PREPARED_FILE  "joining.json"
#define COMMITTED_FILE "joined.json"

int switch_over_prepare(const struct state_dir *dir, const struct directory *directory,
                        struct error *error)
{
    struct buffer json = {0};
    int rv;

    directory_encode_file(directory, &json);
    rv = buffer_failed(&json) ? error_no_memory(error)
                              : state_file_replace(dir, PREPARED_FILE, json.data, json.size, error);
    buffer_close(&json);
    return rv;
}

bool switch_over_is_prepared(const struct state_dir *dir)
{
    return state_dir_has(dir, PREPARED_FILE);
}

static int move_file(const struct state_dir *dir, const char *from, const char *to,
                     struct error *error)
{
    if (renameat(dir->fd, from, dir->fd, to) != 0 || fsync(dir->fd) != 0) {
        return error_errno(error, ERROR_IO, errno, "Failed renaming %s/%s to %s", dir->path, from,
                           to);
    }
    return ERROR_NONE;
}

int switch_over_commit(const struct state_dir *dir, struct error *error)
{
    return move_file(dir, PREPARED_FILE, COMMITTED_FILE, error);
}

static int remove_file(const struct state_dir *dir, const char *name, struct error *error)
{
    /* A read-only disk refuses to remove even a missing file. */
    if (state_dir_has(dir, name) && unlinkat(dir->fd, name, 0) != 0) {
        return error_errno(error, ERROR_IO, errno, "Failed removing %s/%s", dir->path, name);
    }
    if (fsync(dir->fd) != 0) {
        return error_errno(error, ERROR_IO, errno, "Failed syncing %s", dir->path);
    }
    return ERROR_NONE;
}

int switch_over_finish(const struct state_dir *dir, bool *ret_switched, struct error *error)
{
    bool committed = state_dir_has(dir, COMMITTED_FILE);
    int rv = ERROR_NONE;

    if (switch_over_is_prepared(dir)) {
        rv = remove_file(dir, PREPARED_FILE, error);
    }
    if (committed && rv == ERROR_NONE) {
        rv = state_dir_clear_folder(dir, ENGINE_FOLDER, error);
    }
    if (committed && rv == ERROR_NONE) {
        rv = remove_file(dir, IDENTITY_FILE, error);
    }
    if (committed && rv == ERROR_NONE) {
        rv = move_file(dir, COMMITTED_FILE, DIRECTORY_FILE, error);
    }
    if (rv == ERROR_NONE) {
        *ret_switched = committed;
    }
    return rv;
}
