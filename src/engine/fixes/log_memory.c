/* Gives each entry of the log its own memory.
 *
 * When the engine starts, it reads a segment of its log into one block of memory, which the
 * segment's entries share. It frees the block when the log no longer has any of them, but ignores
 * entries that are being sent to another member. So if a snapshot truncates the log meanwhile, the
 * engine sends freed memory and frees it again. */
#include "engine/extensions/entry_index.h"
#include "engine/raft_types.h"
#include "engine/state.h"

#include <stdlib.h>
#include <string.h>

/* The blocks that the engine loads its log into. It uses them until it has started. */
static __thread struct {
    bool loading;
    void **blocks;
    size_t n_blocks;
} load;

void log_memory_load_begin(void)
{
    load.loading = true;
}

void log_memory_load_end(bool loaded)
{
    /* If the start failed, the engine has already freed the blocks. */
    for (size_t i = 0; loaded && i < load.n_blocks; i++) {
        raft_free(load.blocks[i]);
    }
    free(load.blocks);
    load.blocks = NULL;
    load.n_blocks = 0;
    load.loading = false;
}

/* Records BLOCK, so that log_memory_load_end() frees it. False: out of memory. */
static bool keep_block(void *block)
{
    void **blocks;

    if (load.n_blocks > 0 && load.blocks[load.n_blocks - 1] == block) {
        return true;
    }
    blocks = realloc(load.blocks, (load.n_blocks + 1) * sizeof *blocks);
    if (blocks == NULL) {
        return false;
    }
    load.blocks = blocks;
    load.blocks[load.n_blocks++] = block;
    return true;
}

/* Appends an entry with its own copy of the data to the log. Returns the engine's error code. */
static int append_copy(ENTRY_PARAMETERS)
{
    struct raft_buffer copy = ENTRY_BUFFER;
    int rv;

    copy.base = raft_malloc(copy.len == 0 ? 1 : copy.len);
    if (copy.base == NULL || !keep_block(batch)) {
        raft_free(copy.base);
        return RAFT_NOMEM;
    }
    memcpy(copy.base, ENTRY_BUFFER.base, copy.len);
    rv = __real_logAppend(ENTRY_ARGUMENTS(copy, NULL));
    if (rv != 0) {
        raft_free(copy.base);
    }
    return rv;
}

/* A leader may send an entry that this node has dropped, but still writes or sends. cowsql then
 * counts the entry without having it. dqlite puts it in the wrong place and frees it twice. */
static _Noreturn void fail_in_use(void)
{
    engine_fail("appending to the log", "a dropped copy of the entry is still in use");
}

#if !defined(LBSTATE_ENGINE_COWSQL)

int __wrap_logReinstate(struct raft_log *log, raft_term term, unsigned short type, bool *ret_found)
{
    int rv = __real_logReinstate(log, term, type, ret_found);

    if (*ret_found) {
        fail_in_use();
    }
    return rv;
}

#endif

int __wrap_logAppend(ENTRY_PARAMETERS)
{
    struct engine_control *control = engine_state();
    size_t n_bytes = ENTRY_BUFFER.len;
    const uint64_t index = engine_entry_index(ENTRY_BUFFER.base, n_bytes);
    int rv;

    /* Each entry passes here: when it is made, received, or loaded at the start. */
    if (index != 0 && index != logLastIndex(log) + 1) {
        engine_fail("appending to the log", "the entry belongs at another index");
    }
    if (load.loading && batch != NULL) {
        rv = append_copy(ENTRY_ARGUMENTS(ENTRY_BUFFER, batch));
    } else {
        rv = __real_logAppend(ENTRY_ARGUMENTS(ENTRY_BUFFER, batch));
    }
    if (rv == RAFT_BUSY) {
        fail_in_use();
    }
    if (rv == 0 && control != NULL) {
        control->log = log;
        log_size_add(&control->log_size, logLastIndex(log), n_bytes);
        engine_note_entry(control, term, &ENTRY_BUFFER);
    }
    return rv;
}
