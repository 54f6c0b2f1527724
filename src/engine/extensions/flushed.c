#include "engine/extensions/flushed.h"

#include "engine/fixes/truncation.h"
#include "engine/raft_types.h"
#include "engine/state.h"

#include <fcntl.h>

/* The index in the file. It must not fall while a start applies the log again. */
static __thread uint64_t recorded;

/* After a failure the older record stays until the next call. */
void engine_keep_flushed(struct engine_control *control, uint64_t applied)
{
    uint64_t index = applied < control->raft->last_stored ? applied : control->raft->last_stored;

    if (recorded == 0 && index > 0) {
        recorded = engine_read_flushed(control->committed_fd, ENGINE_FLUSHED_OFFSET);
    }
    if (index > recorded &&
        engine_write_flushed(control->committed_fd, ENGINE_FLUSHED_OFFSET, index)) {
        recorded = index;
    }
}

void engine_keep_loaded(const struct engine_control *control)
{
    engine_write_flushed(control->committed_fd, ENGINE_CLOSED_OFFSET, control->raft->last_stored);
}

void engine_keep_closed(const char *folder, const char *segment)
{
    int folder_fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int fd;

    if (folder_fd < 0) {
        return;
    }
    fd = openat(folder_fd, ENGINE_COMMITTED_FILE, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd >= 0) {
        engine_write_flushed(fd, ENGINE_CLOSED_OFFSET, engine_closed_segment_end(segment));
        close(fd);
    }
    close(folder_fd);
}
