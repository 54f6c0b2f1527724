/* Deletes the segments at the end of the log in an order that leaves no gap.
 *
 * To remove replaced entries, the engine deletes their segments from the oldest to the newest. A
 * crash between two deletions leaves a gap, which looks like the loss of acknowledged entries.
 *
 * It does the same when the leader's snapshot replaces the log. Segments after the snapshot would then
 * pass for its continuation, once the segment that contradicts its last entry is gone. */
#include "engine/fixes/truncation.h"

#include "engine/raft_types.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SNAPSHOT_PREFIX "snapshot-"

uint64_t engine_closed_segment_end(const char *name)
{
    size_t n_digits = strspn(name, "0123456789");
    uint64_t last;
    char *end;

    if (n_digits == 0 || name[n_digits] != '-') {
        return 0;
    }
    last = strtoull(name + n_digits + 1, &end, 10);
    return *end == '\0' ? last : 0;
}

/* The name of a snapshot is snapshot-TERM-INDEX-TIME. */
static bool is_before_snapshot(struct dirent **files, int n_files, uint64_t index)
{
    for (int i = 0; i < n_files; i++) {
        if (strncmp(files[i]->d_name, SNAPSHOT_PREFIX, strlen(SNAPSHOT_PREFIX)) == 0) {
            const char *dash = strchr(files[i]->d_name + strlen(SNAPSHOT_PREFIX), '-');

            if (dash != NULL && strtoull(dash + 1, NULL, 10) > index) {
                return true;
            }
        }
    }
    return false;
}

static int delete_after(int folder_fd, uint64_t index)
{
    struct dirent **files;
    int n_files = scandirat(folder_fd, ".", &files, NULL, alphasort);
    bool leaves_gap;
    int rv = 0;

    if (n_files < 0) {
        return -errno;
    }
    leaves_gap = !is_before_snapshot(files, n_files, index);
    for (int i = n_files - 1; i >= 0; i--) {
        const char *name = files[i]->d_name;

        if (rv == 0 && leaves_gap && engine_closed_segment_end(name) > index &&
            (unlinkat(folder_fd, name, 0) != 0 || fsync(folder_fd) != 0)) {
            rv = -errno;
        }
        free(files[i]);
    }
    free(files);
    return rv;
}

int engine_unlink_without_gap(const char *path)
{
    const char *slash = strrchr(path, '/');
    uint64_t last = slash == NULL ? 0 : engine_closed_segment_end(slash + 1);
    char folder[PATH_MAX];
    int fd;
    int rv;

    if (last == 0) {
        return __real_UvOsUnlink(path);
    }
    (void)snprintf(folder, sizeof folder, "%s", path);
    fd = open(dirname(folder), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return -errno;
    }
    rv = delete_after(fd, last);
    close(fd);
    if (rv != 0) {
        return rv;
    }
    rv = __real_UvOsUnlink(path);
    return rv == UV_ENOENT ? 0 : rv; /* The call for an earlier segment has deleted it. */
}
