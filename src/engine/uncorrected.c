/* Implements control.h for an engine that is linked without corrections. The follower (pages.c) and
 * the SQL function (writes.c) work. Calls that change the timing or watch the leader do nothing. */
#include "engine/raft_types.h"
#include "engine/state.h"

#include <pthread.h>
#include <stdlib.h>

static pthread_mutex_t start_mutex = PTHREAD_MUTEX_INITIALIZER;
static struct engine_control *starting; /* The node that is being started. Set under start_mutex. */
static __thread struct engine_control *own; /* The node that this thread runs. May be NULL. */

struct engine_control *engine_state(void)
{
    return own;
}

struct engine_control *engine_control_new(int folder_fd, const struct engine_follower *follower)
{
    struct engine_control *control = calloc(1, sizeof *control);

    (void)folder_fd;
    if (control != NULL) {
        control->follower = *follower;
    }
    return control;
}

void engine_control_watch_leader(struct engine_control *control, struct engine_leader *leader)
{
    (void)control;
    (void)leader;
}

void engine_control_note_gone(struct engine_leader *leader, uint64_t id)
{
    (void)leader;
    (void)id;
}

struct engine_flushes engine_control_flushes(void)
{
    return (struct engine_flushes){0};
}

void engine_control_free(struct engine_control *control)
{
    if (control != NULL) {
        free(control->expanded);
    }
    free(control);
}

void engine_control_start_begin(struct engine_control *control)
{
    pthread_mutex_lock(&start_mutex);
    starting = control;
}

void engine_control_start_end(void)
{
    starting = NULL;
    pthread_mutex_unlock(&start_mutex);
}

void engine_control_set_latency(struct engine_control *control, unsigned latency_ms)
{
    (void)control;
    (void)latency_ms;
}

void engine_control_set_heartbeat(struct engine_control *control, unsigned ms)
{
    (void)control;
    (void)ms;
}

void engine_control_on_rewrite(struct engine_control *control, engine_rewrite_cb *rewrite,
                               void *data)
{
    (void)control;
    (void)rewrite;
    (void)data;
}

void engine_control_request_rewrite(struct engine_control *control)
{
    atomic_store(&control->has_failed_rewrite, true);
}

bool engine_control_files_are_gone(const struct engine_control *control)
{
    (void)control;
    return false;
}

bool engine_control_uses_file(const struct engine_control *control, int folder_fd, const char *path)
{
    (void)control;
    (void)folder_fd;
    (void)path;
    return true;
}

bool engine_control_has_failed_rewrite(const struct engine_control *control)
{
    return atomic_load(&control->has_failed_rewrite);
}

uint64_t engine_control_source(const struct engine_control *control)
{
    (void)control;
    return 0;
}

void engine_control_forget_source(struct engine_control *control, uint64_t id)
{
    (void)control;
    (void)id;
}

void engine_control_request_snapshot(struct engine_control *control)
{
    (void)control;
}

void engine_control_withhold_snapshot(struct engine_control *control, bool is_withheld)
{
    (void)control;
    (void)is_withheld;
}

bool engine_control_started_unchecked(const struct engine_control *control)
{
    (void)control;
    return false;
}

void engine_control_announce_commits(struct engine_control *control)
{
    (void)control;
}

/* The engine calls this function on its own thread. raft_start() loads the last snapshot, so the
 * thread must have its control before. */
int __wrap_raft_start(struct raft *raft)
{
    own = starting;
    return __real_raft_start(raft);
}

int __wrap_VfsApply(sqlite3_vfs *vfs, const char *filename, unsigned n, unsigned long *pages,
                    void *frames)
{
    int rv = __real_VfsApply(vfs, filename, n, pages, frames);

    if (rv == 0) {
        engine_pages_changed(own, vfs, filename, n, pages, frames);
    }
    return rv;
}

int __wrap_sqlite3_open_v2(const char *filename, sqlite3 **ret_db, int flags, const char *vfs)
{
    int rv = __real_sqlite3_open_v2(filename, ret_db, flags, vfs);

    return rv == SQLITE_OK ? engine_add_functions(*ret_db) : rv;
}

/* writes.c calls __real_sqlite3_step(), which only exists if the function is wrapped. */
int __wrap_sqlite3_step(sqlite3_stmt *statement)
{
    return __real_sqlite3_step(statement);
}
