#include "node/scratch.h"

#include "base/log.h"
#include "node/engine_log.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

/* The log in this directory will be deleted, so it must not be that of a node. */
static int open_directory(const char *path, struct state_dir *ret_scratch, struct error *error)
{
    int rv = state_dir_open(path, ret_scratch, error);

    if (rv == ERROR_NONE && state_dir_has(ret_scratch, IDENTITY_FILE)) {
        state_dir_close(ret_scratch);
        rv = error_set(error, ERROR_CONFLICT, "%s is the state directory of a node", path);
    }
    return rv;
}

int scratch_open(const struct state_dir *original, const char *path, struct state_dir *ret_scratch,
                 struct error *error)
{
    struct state_dir scratch;
    struct engine_log log;
    int rv = engine_log_read(original->fd, ENGINE_FOLDER, ENGINE_LOG_START, &log, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (log.damaged || log.last_index == 0 || log.floor.term != 0) {
        rv = error_set(error, ERROR_NOT_FOUND, "%s has no complete copy of the database",
                       original->path);
        goto out;
    }
    rv = open_directory(path, &scratch, error);
    if (rv != ERROR_NONE) {
        goto out;
    }
    rv = state_dir_clear_folder(&scratch, ENGINE_FOLDER, error);
    rv = rv != ERROR_NONE ? rv : state_dir_make_folder(&scratch, ENGINE_FOLDER, error);
    rv = rv != ERROR_NONE ? rv : engine_log_mirror(&log, original, &scratch, error);
    if (rv == ERROR_NONE) {
        *ret_scratch = scratch;
    } else {
        scratch_close(&scratch);
    }

out:
    engine_log_close(&log);
    return rv;
}

static void log_failure(const struct error *error)
{
    log_event(LOG_LEVEL_WARNING, "node", "Failed removing the scratch directory",
              LOG_TEXT("reason", error->message));
}

void scratch_close(struct state_dir *scratch)
{
    struct error error;
    int rv = state_dir_clear_folder(scratch, ENGINE_FOLDER, &error);

    /* If one of these stays, rmdir() fails. */
    (void)unlinkat(scratch->fd, ENGINE_FOLDER, AT_REMOVEDIR);
    (void)unlinkat(scratch->fd, LOCK_FILE, 0);
    if (rv == ERROR_NONE && rmdir(scratch->path) != 0) {
        rv = error_errno(&error, ERROR_IO, errno, "%s", scratch->path);
    }
    if (rv != ERROR_NONE) {
        log_failure(&error);
    }
    state_dir_close(scratch);
}

void scratch_remove(const char *path)
{
    struct state_dir scratch;
    struct error error;

    if (access(path, F_OK) != 0) {
        return;
    }
    if (open_directory(path, &scratch, &error) == ERROR_NONE) {
        scratch_close(&scratch);
    } else {
        log_failure(&error);
    }
}
