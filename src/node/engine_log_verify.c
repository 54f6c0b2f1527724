/* Reads the files of a running engine as a start would.
 *
 * Each state of these files is one that a crash could leave, so a start accepts it. But a reading
 * takes time, and may see parts of several states. So damage counts only if the next reading finds it
 * at the same place. */
#include "node/engine_log.h"
#include "node/state_file.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define N_READINGS_MAX 10

/* Makes the next reading come from the disk. A failure only leaves bytes in the cache. */
static void drop_cache(const struct state_dir *dir, const char *folder)
{
    int folder_fd = openat(dir->fd, folder, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *files = folder_fd < 0 ? NULL : fdopendir(folder_fd);
    const struct dirent *entry;

    if (files == NULL) {
        if (folder_fd >= 0) {
            close(folder_fd);
        }
        return;
    }
    while ((entry = readdir(files)) != NULL) {
        int fd = openat(folder_fd, entry->d_name, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);

        if (fd >= 0) {
            (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
            close(fd);
        }
    }
    closedir(files);
}

/* ERROR_CORRUPT also for a file that can't be read. RET_PLACE then gets a text that stays the same
 * while the log grows. */
static int read_once(const struct state_dir *dir, const char *folder, enum engine_log_depth depth,
                     char ret_place[ERROR_MESSAGE_SIZE], struct error *error)
{
    struct engine_log log;
    int rv = engine_log_read(dir->fd, folder, depth, &log, error);

    if (rv != ERROR_NONE && !state_file_is_unusable(error)) {
        return rv;
    }
    if (rv != ERROR_NONE) {
        memcpy(ret_place, error->message, ERROR_MESSAGE_SIZE);
        return error_set(error, ERROR_CORRUPT, "%s: %s", folder, ret_place);
    }
    for (size_t i = 0; i < log.n_findings && rv == ERROR_NONE; i++) {
        const struct engine_log_finding *finding = &log.findings[i];

        if (finding->level == LOG_LEVEL_ERROR) {
            snprintf(ret_place, ERROR_MESSAGE_SIZE, "%s %" PRIu64, finding->file,
                     strcmp(finding->file, ENGINE_COMMITTED_FILE) == 0 ? log.last_index
                                                                       : finding->entry);
            rv = error_set(error, ERROR_CORRUPT, "%s/%s: %s", folder, finding->file, finding->text);
        }
    }
    engine_log_close(&log);
    return rv;
}

static int read_until_sure(const struct state_dir *dir, const char *folder,
                           enum engine_log_depth depth, struct error *error)
{
    char before[ERROR_MESSAGE_SIZE] = "";

    for (int i = 0; i < N_READINGS_MAX; i++) {
        char place[ERROR_MESSAGE_SIZE];
        int rv = read_once(dir, folder, depth, place, error);

        if (rv != ERROR_CORRUPT || strcmp(place, before) == 0) {
            return rv;
        }
        error_clear(error);
        memcpy(before, place, sizeof before);
        drop_cache(dir, folder); /* The engine writes past the cache. */
    }
    return error_set(error, ERROR_BUSY, "the files changed too fast to be checked");
}

/* A large snapshot takes so long that the list of segments would be outdated afterwards. */
int engine_log_verify(const struct state_dir *dir, const char *folder, bool reads_disk,
                      struct error *error)
{
    int rv;

    if (reads_disk) {
        drop_cache(dir, folder);
    }
    rv = read_until_sure(dir, folder, ENGINE_LOG_SNAPSHOT, error);
    return rv == ERROR_NONE ? read_until_sure(dir, folder, ENGINE_LOG_SUMS, error) : rv;
}
