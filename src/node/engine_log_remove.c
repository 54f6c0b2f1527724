/* Removes the closed segments that are no part of the log.
 *
 * The engine leaves them if it is interrupted while it replaces its log by the leader's snapshot, or
 * shortens a segment. It would number later entries from their end. */
#include "node/engine_log_internal.h"

#include <errno.h>
#include <unistd.h>

/* The newest goes first, and each deletion is flushed. So what an interruption leaves is still
 * obsolete: a segment after the snapshot shows that only by the one before it. A killed process may
 * not have flushed the snapshot's name, so a flush also precedes each deletion. */
int engine_log_remove_obsolete(const struct engine_log *log, int folder_fd, struct error *error)
{
    for (size_t i = log->n_files; i > 0; i--) {
        const struct engine_log_file *file = &log->files[i - 1];

        if (!file->is_obsolete) {
            continue;
        }
        if (fsync(folder_fd) != 0 || unlinkat(folder_fd, file->name, 0) != 0 ||
            fsync(folder_fd) != 0) {
            return error_errno(error, ERROR_IO, errno, "Failed removing %s", file->name);
        }
        log_event(LOG_LEVEL_INFO, "node", "Removed an obsolete segment of the log",
                  LOG_TEXT("file", file->name));
    }
    return ERROR_NONE;
}
