#include "engine/extensions/source.h"

#include "engine/extensions/flushed.h"
#include "engine/raft_types.h"
#include "engine/state.h"

uint64_t engine_control_source(const struct engine_control *control)
{
    return atomic_load(&control->source_id);
}

void engine_control_forget_source(struct engine_control *control, uint64_t id)
{
    uint_least64_t expected = id;

    atomic_compare_exchange_strong(&control->source_id, &expected, 0);
}

void engine_load_source(struct engine_control *control)
{
    control->stored_source_id = engine_read_flushed(control->committed_fd, ENGINE_SOURCE_OFFSET);
    atomic_store(&control->source_id, control->stored_source_id);
}

/* After a failure the next tick tries again. */
void engine_keep_source(struct engine_control *control)
{
    const uint64_t id = atomic_load(&control->source_id);

    if (id != control->stored_source_id &&
        engine_write_flushed(control->committed_fd, ENGINE_SOURCE_OFFSET, id) &&
        (id == 0 || fdatasync(control->committed_fd) == 0)) {
        control->stored_source_id = id;
    }
}

void engine_begin_source(struct engine_control *control)
{
    const char *address;
    raft_id leader_id = 0;

    raft_leader(control->raft, &leader_id, &address);
    atomic_store(&control->source_id, leader_id);
    engine_keep_source(control);
}
