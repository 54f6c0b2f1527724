/* Passes changes of the database to the follower (control.h): the changed pages after each entry
 * that the engine applies, and the whole database when the engine restores a snapshot. */
#include "engine/extensions/events.h"
#include "engine/raft_types.h"
#include "engine/state.h"

#include <string.h>
#include <sysexits.h>
#include <unistd.h>

static bool has_follower(const struct engine_control *control, const char *filename)
{
    return control != NULL && control->follower.changed != NULL &&
           strcmp(filename, ENGINE_DATABASE) == 0;
}

bool engine_make_followed(struct engine_control *control)
{
    const struct engine_follower *follower = &control->follower;
    void *data;
    size_t size;

    if (!control->is_followed && control->vfs != NULL &&
        VfsSnapshot(control->vfs, ENGINE_DATABASE, &data, &size) == 0 && data != NULL) {
        control->is_followed = follower->loaded(follower->data, data, size);
        raft_free(data);
    }
    return control->is_followed;
}

void engine_pages_changed(struct engine_control *control, sqlite3_vfs *vfs, const char *filename,
                          unsigned n_pages, const unsigned long *numbers, const void *pages)
{
    if (has_follower(control, filename)) {
        control->vfs = vfs;
        control->is_followed =
            control->follower.changed(control->follower.data, numbers, pages, n_pages);
        /* If the copy fails, it is tried again after the next entry. */
        (void)engine_make_followed(control);
    }
}

void engine_report_applied(struct engine_control *control, uint64_t index)
{
    if (control->follower.applied != NULL && control->is_followed && control->misfit_index == 0) {
        control->follower.applied(control->follower.data, index);
    }
}

void engine_fail_damaged(const char *part)
{
    engine_event(LOG_LEVEL_ERROR,
                 "This node's copy of the database has changed in memory: ending the process, so "
                 "that the next start loads it again. Check the memory of this machine",
                 LOG_TEXT("part", part));
    _exit(EX_TEMPFAIL);
}

int __wrap_VfsRestore(sqlite3_vfs *vfs, const char *filename, const void *data, size_t size)
{
    struct engine_control *control = engine_state();
    int rv = __real_VfsRestore(vfs, filename, data, size);

    if (rv == 0 && has_follower(control, filename)) {
        control->vfs = vfs;
        control->is_followed = control->follower.loaded(control->follower.data, data, size);
    }
    return rv;
}
