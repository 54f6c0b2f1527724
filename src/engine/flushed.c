#include "engine/flushed.h"

#include "engine/raft_types.h"
#include "engine/state.h"

/* The index in the file. It must not fall while a start applies the log again. */
static __thread uint64_t recorded;

void engine_keep_flushed(struct engine_control *control, uint64_t applied)
{
    uint64_t index = applied < control->raft->last_stored ? applied : control->raft->last_stored;
    const struct engine_flushed record = {.index = index, .inverted = ~index};

    if (recorded == 0 && index > 0) {
        recorded = engine_read_flushed(control->committed_fd);
    }
    /* After a failure the older record stays, and the next call tries again. */
    if (index > recorded && pwrite(control->committed_fd, &record, sizeof record,
                                   ENGINE_FLUSHED_OFFSET) == (ssize_t)sizeof record) {
        recorded = index;
    }
}
