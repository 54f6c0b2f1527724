/* Lets the daemon store the node's state anew if the files are damaged or gone (control.h).
 *
 * The memory then has the only good copy, perhaps of the whole cluster. It is passed on between two
 * steps of Raft, and the node takes no further step. So the new files have each entry that the node
 * has acknowledged, whatever it wrote to the old ones. */
#include "engine/raft_types.h"
#include "engine/state.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <sysexits.h>

/* Time for a deletion of many files to end, and for the answer to `lbctl cluster verify`. */
#define DELAY_MS 1000
#define RETRY_MS 10000

/* The threads that write the log don't know their node. */
static atomic_uint n_lost_writes;

void engine_note_lost_write(void)
{
    atomic_fetch_add(&n_lost_writes, 1);
}

void engine_control_on_rewrite(struct engine_control *control, engine_rewrite_cb *rewrite,
                               void *data)
{
    control->rewrite = rewrite;
    control->rewrite_data = data;
    control->n_lost_before = atomic_load(&n_lost_writes);
}

void engine_control_request_rewrite(struct engine_control *control)
{
    atomic_store(&control->wants_rewrite, true);
}

bool engine_control_files_are_gone(const struct engine_control *control)
{
    struct stat status;

    return atomic_load(&n_lost_writes) != control->n_lost_before ||
           (fstat(control->committed_fd, &status) == 0 && status.st_nlink == 0);
}

bool engine_control_uses_file(const struct engine_control *control, int folder_fd, const char *path)
{
    struct stat named;
    struct stat opened;

    return fstatat(folder_fd, path, &named, 0) == 0 && fstat(control->committed_fd, &opened) == 0 &&
           named.st_dev == opened.st_dev && named.st_ino == opened.st_ino;
}

bool engine_control_has_failed_rewrite(const struct engine_control *control)
{
    return atomic_load(&control->has_failed_rewrite);
}

static bool is_wanted(const struct engine_control *control)
{
    return control->rewrite != NULL &&
           (atomic_load(&control->wants_rewrite) || engine_control_files_are_gone(control));
}

/* False: the memory lacks a part of the state, as while a new copy arrives. */
static bool has_whole_state(struct engine_control *control)
{
    struct raft *raft = control->raft;

    return control->is_followed && control->misfit_index == 0 && !engine_is_below_floor(control) &&
           logTermOf(engine_log_of(raft), raft->last_applied) != 0 &&
           raft->configuration_committed_index <= raft->last_applied &&
           (raft->configuration_uncommitted_index == 0 ||
            raft->configuration_uncommitted_index > raft->last_applied);
}

/* The caller frees RET_ENCODED with raft_free(). False: out of memory. */
static bool encode_configuration(struct raft *raft, struct raft_buffer *ret_encoded)
{
    struct raft_configuration configuration;
    int rv;

#if defined(LBSTATE_ENGINE_COWSQL)
    rv = configurationCopy(&raft->configuration_committed, &configuration);
#else
    rv = membershipFetchLastCommittedConfiguration(raft, &configuration);
#endif
    if (rv == 0) {
        rv = configurationEncode(&configuration, ret_encoded);
        raft_configuration_close(&configuration);
    }
    return rv == 0;
}

/* The caller frees the result. NULL: out of memory. */
static struct engine_entry *list_entries(const struct engine_control *control, uint64_t after,
                                         size_t n_entries)
{
    struct engine_entry *entries = calloc(n_entries + 1, sizeof *entries);

    for (size_t i = 0; entries != NULL && i < n_entries; i++) {
        const struct raft_entry *entry = logGet(engine_log_of(control->raft), after + 1 + i);

        engine_check_entry(control, after + 1 + i, entry);
        entries[i] = (struct engine_entry){
            .term = entry->term,
            .type = (uint8_t)entry->type,
            .data = {.iov_base = entry->buf.base, .iov_len = entry->buf.len},
        };
    }
    return entries;
}

static bool pass_contents(struct engine_control *control)
{
    struct raft *raft = control->raft;
    const size_t n_entries = (size_t)(logLastIndex(engine_log_of(raft)) - raft->last_applied);
    struct engine_entry *entries = list_entries(control, raft->last_applied, n_entries);
    struct raft_buffer configuration;
    bool is_stored = false;

    engine_report_applied(control, raft->last_applied);
    if (entries != NULL && encode_configuration(raft, &configuration)) {
        const struct engine_contents contents = {
            .term = raft->current_term,
            .index = raft->last_applied,
            .index_term = logTermOf(engine_log_of(raft), raft->last_applied),
            .configuration_index = raft->configuration_committed_index,
            .configuration = {.iov_base = configuration.base, .iov_len = configuration.len},
            .entries = entries,
            .n_entries = n_entries,
            .source_id = atomic_load(&control->source_id),
        };

        is_stored = control->rewrite(control->rewrite_data, &contents);
        raft_free(configuration.base);
    }
    free(entries);
    return is_stored;
}

static bool rewrite(struct engine_control *control)
{
    const bool is_stored = has_whole_state(control) ? pass_contents(control)
                                                    : control->rewrite(control->rewrite_data, NULL);

    atomic_store(&control->has_failed_rewrite, !is_stored);
    return is_stored;
}

void engine_watch_files(struct engine_control *control)
{
    const uint64_t now_ms = uv_now(control->loop);

    if (control->rewrite_due_ms == 0) {
        control->rewrite_due_ms = is_wanted(control) ? now_ms + DELAY_MS : 0;
    } else if (now_ms >= control->rewrite_due_ms) {
        if (rewrite(control)) {
            _exit(EX_TEMPFAIL);
        }
        control->rewrite_due_ms = now_ms + RETRY_MS;
    }
}

void engine_rewrite_at_end(struct engine_control *control)
{
    if (control != NULL && !control->is_closing && is_wanted(control)) {
        (void)rewrite(control); /* The next start reports the damage. */
    }
}

static __thread void (*real_close)(struct raft_io *io, raft_io_close_cb closed);

static void close_io(struct raft_io *io, raft_io_close_cb closed)
{
    engine_rewrite_at_end(engine_state());
    engine_state()->is_closing = true;
    real_close(io, closed);
}

void engine_guard_files(struct raft *raft)
{
    real_close = raft->io->close;
    raft->io->close = close_io;
}
