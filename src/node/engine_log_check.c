/* Prepares the engine's files for a start: checks them, logs the findings, and removes leftovers. */
#include "node/engine_log.h"
#include "node/engine_log_internal.h"
#include "node/state_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

static const struct engine_log_finding *log_findings(const struct state_dir *dir,
                                                     const struct engine_log *log)
{
    const struct engine_log_finding *worst = NULL;

    for (size_t i = 0; i < log->n_findings; i++) {
        const struct engine_log_finding *finding = &log->findings[i];

        log_event(finding->level, "node",
                  finding->level == LOG_LEVEL_INFO
                      ? "Dropped an incomplete write at the end of the log"
                      : "The log is damaged",
                  LOG_TEXT("state_dir", dir->path), LOG_TEXT("file", finding->file),
                  LOG_INTEGER("entry", finding->entry), LOG_TEXT("reason", finding->text));
        if (worst == NULL && finding->level == LOG_LEVEL_ERROR) {
            worst = finding;
        }
    }
    return worst;
}

/* Cuts off the end of an open segment. The engine allocates 8 MiB for each, and has several of them
 * after a crash. It would look at each byte, which takes a third of a second. It would also refuse
 * a segment whose first write is incomplete. */
static int cut(int folder_fd, const struct engine_log_file *file, struct error *error)
{
    int fd = openat(folder_fd, file->name, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
    struct stat status;
    int rv = ERROR_NONE;

    if (fd < 0 || fstat(fd, &status) != 0 ||
        ((uint64_t)status.st_size > file->size_kept &&
         ftruncate(fd, (off_t)file->size_kept) != 0)) {
        rv = error_errno(error, ERROR_IO, errno, "Failed shortening %s", file->name);
    }
    if (fd >= 0) {
        close(fd);
    }
    return rv;
}

/* The lost one of the two metadata files may have held a vote in the term of the other one, NAME. */
static int abstain(int folder_fd, const char *name, struct error *error)
{
    const uint64_t nobody = ENGINE_NOBODY;
    int fd = openat(folder_fd, name, O_WRONLY | O_DSYNC | O_NOFOLLOW | O_CLOEXEC);
    int rv = ERROR_NONE;

    if (fd < 0 ||
        pwrite(fd, &nobody, sizeof nobody, (ENGINE_METADATA_WORDS - 1) * sizeof nobody) < 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed writing %s", name);
    } else {
        log_event(LOG_LEVEL_WARNING, "node",
                  "One of the files metadata1 and metadata2 is lost: continuing with the other "
                  "one. No records are affected",
                  LOG_TEXT("intact", name));
    }
    if (fd >= 0) {
        close(fd);
    }
    return rv;
}

static int repair(const struct state_dir *dir, const char *folder, const struct engine_log *log,
                  struct error *error)
{
    int rv = ERROR_NONE;
    int fd;

    if (log->n_files == 0) {
        return ERROR_NONE;
    }
    fd = openat(dir->fd, folder, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) {
        return error_errno(error, ERROR_IO, errno, "Failed opening the folder %s", folder);
    }
    for (size_t i = 0; rv == ERROR_NONE && i < log->n_files; i++) {
        if (log->files[i].has_unused_end) {
            rv = cut(fd, &log->files[i], error);
        }
    }
    if (rv == ERROR_NONE) {
        rv = engine_log_remove_obsolete(log, fd, error);
    }
    if (rv == ERROR_NONE && log->sole_metadata != NULL) {
        rv = abstain(fd, log->sole_metadata, error);
    }
    close(fd);
    return rv;
}

int engine_log_check(const struct state_dir *dir, const char *folder, enum engine_log_depth depth,
                     struct error *error)
{
    const struct engine_log_finding *worst;
    struct engine_log log;
    int rv = engine_log_read(dir->fd, folder, depth, &log, error);

    if (rv != ERROR_NONE) {
        return error_prefix(error, "%s: ", folder);
    }
    worst = log_findings(dir, &log);
    if (worst != NULL) {
        rv = error_set(
            error, ERROR_CORRUPT,
            "The log is damaged: %s/%s, entry %" PRIu64
            ": %s. If this node is a member of a cluster, run `lbstated --replace-copy` as its "
            "user. "
            "Otherwise restore a backup%s. See \"Damaged "
            "log\" in "
            "doc/how-to/recovery.md",
            folder, worst->file, worst->entry, worst->text,
            log.last_index == 0 ? ": too little is left for lbstated --recover"
            : log.lost ? ", or continue without the later writes (lbstated --recover --accept-loss)"
                       : ", or continue without the damaged part (lbstated --recover)");
    } else {
        rv = repair(dir, folder, &log, error);
    }
    engine_log_close(&log);
    return rv;
}
