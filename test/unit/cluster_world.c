/* The clock, the machine, and the world as a whole. */
#include "test/unit/cluster_world_parts.h"

#include "base/clock.h"
#include "base/log.h"
#include "cluster/cluster_internal.h"
#include "cluster/latency.h"
#include "node/state_dir.h"
#include "node/state_file.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/temp_dir.h"
#include "tunnel/certificate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#define STEP_MS    10
#define TIMERS_MAX 8
#define LOGGED_MAX 256

struct timer {
    uv_timer_t *handle;
    uv_timer_cb fire;
    uint64_t due_us;
    uint64_t repeat_us;
};

struct world *world;
static struct timer timers[TIMERS_MAX];
static size_t n_timers;
static const char *logged[LOGGED_MAX];
static size_t n_logged;

/* -- The clock ------------------------------------------------------------------- */

uint64_t __wrap_clock_monotonic_us(void);
uint64_t __wrap_clock_monotonic_us(void)
{
    return world->now_us;
}

__attribute__((visibility("default"))) int __wrap_clock_gettime(clockid_t clock,
                                                                struct timespec *ret_now);
int __wrap_clock_gettime(clockid_t clock, struct timespec *ret_now)
{
    uint64_t now_us = clock == CLOCK_REALTIME ? world->wall_ms * 1000 : world->now_us;

    ret_now->tv_sec = (time_t)(now_us / 1000000);
    ret_now->tv_nsec = (long)(now_us % 1000000) * 1000;
    return 0;
}

/* Visible, because the linker finds the name in shared libraries, too; they call the real one. */
__attribute__((visibility("default"))) int __wrap_uv_timer_stop(uv_timer_t *handle);
int __wrap_uv_timer_stop(uv_timer_t *handle)
{
    for (size_t i = 0; i < n_timers; i++) {
        if (timers[i].handle == handle) {
            timers[i] = timers[--n_timers];
            break;
        }
    }
    return 0;
}

__attribute__((visibility("default"))) int __wrap_uv_timer_start(uv_timer_t *handle,
                                                                 uv_timer_cb fire,
                                                                 uint64_t timeout_ms,
                                                                 uint64_t repeat_ms);
int __wrap_uv_timer_start(uv_timer_t *handle, uv_timer_cb fire, uint64_t timeout_ms,
                          uint64_t repeat_ms)
{
    __wrap_uv_timer_stop(handle);
    assert_true(n_timers < TIMERS_MAX);
    timers[n_timers++] = (struct timer){.handle = handle,
                                        .fire = fire,
                                        .due_us = world->now_us + timeout_ms * 1000,
                                        .repeat_us = repeat_ms * 1000};
    return 0;
}

static bool fire_one(void)
{
    for (size_t i = 0; i < n_timers; i++) {
        struct timer timer = timers[i];

        if (timer.due_us <= world->now_us) {
            if (timer.repeat_us > 0) {
                timers[i].due_us += timer.repeat_us;
            } else {
                __wrap_uv_timer_stop(timer.handle);
            }
            timer.fire(timer.handle);
            return true;
        }
    }
    return false;
}

void world_leap(struct world *w, uint64_t ms)
{
    w->now_us += ms * 1000;
    w->wall_ms += ms;
    for (size_t i = 0; i < n_timers; i++) {
        timers[i].due_us += ms * 1000;
    }
}

/* -- The machine ------------------------------------------------------------------- */

__attribute__((visibility("default"))) int __wrap_fstatvfs(int fd, struct statvfs *ret_status);
int __wrap_fstatvfs(int fd, struct statvfs *ret_status)
{
    (void)fd;
    memset(ret_status, 0, sizeof *ret_status);
    ret_status->f_frsize = 4096;
    ret_status->f_bfree = world->free_size / 4096;
    ret_status->f_bavail = world->free_size / 4096;
    return 0;
}

int __real_state_file_replace(const struct state_dir *dir, const char *name, const char *data,
                              size_t size, struct error *error);
int __wrap_state_file_replace(const struct state_dir *dir, const char *name, const char *data,
                              size_t size, struct error *error);
int __wrap_state_file_replace(const struct state_dir *dir, const char *name, const char *data,
                              size_t size, struct error *error)
{
    if (world->free_size == 0) {
        return error_set(error, ERROR_NO_SPACE, "No space left on device");
    }
    return __real_state_file_replace(dir, name, data, size, error);
}

void __wrap_log_write(enum log_level level, const char *component, const char *message,
                      const struct log_field *fields);
void __wrap_log_write(enum log_level level, const char *component, const char *message,
                      const struct log_field *fields)
{
    (void)level;
    (void)component;
    (void)fields;
    assert_true(n_logged < LOGGED_MAX);
    logged[n_logged++] = message;
}

unsigned world_count_logged(const char *message)
{
    unsigned n = 0;

    for (size_t i = 0; i < n_logged; i++) {
        n += strcmp(logged[i], message) == 0;
    }
    return n;
}

/* -- The whole ----------------------------------------------------------------------------------- */

/* File work runs on real threads, but takes no simulated time. */
static bool await_file_job(void)
{
    if (world->cluster == NULL || world->cluster->n_file_jobs == 0) {
        return false;
    }
    uv_run(&world->loop, UV_RUN_ONCE);
    return true;
}

static bool work(void)
{
    return await_file_job() || world_store_answer() || world_engine_answer() ||
           world_members_answer() || fire_one() || world_members_close() || world_engine_close();
}

void world_settle(struct world *w)
{
    do {
        /* Twice: what a turn begins may be due in the next one. */
        uv_run(&w->loop, UV_RUN_NOWAIT);
        uv_run(&w->loop, UV_RUN_NOWAIT);
    } while (work() ||
             (w->cluster != NULL && uv_is_active((uv_handle_t *)&w->cluster->tasks.next_turn)));
}

void world_pass(struct world *w, unsigned ms)
{
    for (unsigned i = 0; i < ms; i += STEP_MS) {
        w->now_us += STEP_MS * 1000;
        w->wall_ms += STEP_MS;
        world_settle(w);
    }
}

void world_set_leader(struct world *w, uint64_t leader_id)
{
    w->leader_id = leader_id;
    for (size_t id = 2; id <= WORLD_MEMBERS_MAX; id++) {
        w->peers[id].follows = leader_id;
    }
    world_engine_tell_leader(leader_id);
    world_settle(w);
}

void world_change_records(struct world *w)
{
    w->revision++;
    cluster_refresh(w->cluster);
    world_settle(w);
}

const char *world_roles(const struct world *w)
{
    static char roles[WORLD_MEMBERS_MAX + 1];
    size_t n = 0;

    for (uint64_t id = 1; id <= WORLD_MEMBERS_MAX; id++) {
        const struct raft_server *server = world_find_server(id);

        if (server != NULL) {
            roles[n++] = "VBS"[server->role];
        }
    }
    roles[n] = '\0';
    (void)w;
    return roles;
}

static void on_task(struct cluster_task *task)
{
    ((struct world_task *)task->data)->n_done++;
}

void world_begin(struct world *w, struct world_task *task,
                 void (*start)(struct cluster *cluster, struct cluster_task *task),
                 const char *name)
{
    task->n_done = 0;
    task->task.data = task;
    task->task.name = name;
    task->task.deadline_us = w->now_us + 30 * UINT64_C(1000000);
    task->task.done = on_task;
    start(w->cluster, &task->task);
    world_settle(w);
}

static void set_latency(void *data, unsigned latency_ms)
{
    struct world *w = data;

    w->latency_ms = latency_ms;
}

static void set_heartbeat(void *data, unsigned ms)
{
    ((struct world *)data)->heartbeat_ms = ms;
}

static void on_removed(void *data)
{
    ((struct world *)data)->was_removed = true;
}

static void open_state(struct world *w)
{
    char *path = temp_dir_new();
    struct directory *directory;
    struct error error;

    w->state_dir = calloc(1, sizeof *w->state_dir);
    assert_int_equal(state_dir_open(path, w->state_dir, &error), ERROR_NONE);
    free(path);
    assert_int_equal(directory_holder_open(w->state_dir, &w->directory, &error), ERROR_NONE);
    assert_int_equal(world_make_directory(&directory, &error), ERROR_NONE);
    assert_int_equal(directory_holder_set(w->directory, directory, NULL, &error), ERROR_NONE);
}

void world_open(struct world *w, size_t n_members)
{
    world_open_fixed(w, n_members, 0);
}

static int open_cluster(struct world *w, size_t n_members, unsigned latency_ms)
{
    struct cluster_options options = {.own_id = 1,
                                      .raft_address = "@lbstate-1",
                                      .latency_ms = latency_ms == 0 ? LATENCY_MIN_MS : latency_ms,
                                      .set_latency = latency_ms == 0 ? set_latency : NULL,
                                      .set_heartbeat = set_heartbeat,
                                      .on_removed = on_removed,
                                      .data = w};
    struct error error;
    int rv;

    memset(w, 0, sizeof *w);
    snprintf(w->listening, sizeof w->listening, "%s", n_members > 0 ? "127.0.0.1:8443" : "");
    world = w;
    n_timers = n_logged = 0;
    world_members_begin();
    world_engine_begin();
    world_store_begin();
    w->now_us = UINT64_C(1000000000);
    w->wall_ms = UINT64_C(1700000000000);
    w->free_size = UINT64_C(1) << 30;
    w->n_members = n_members;
    w->revision = 1;
    w->max_voters = "3";
    w->latency_ms = LATENCY_MIN_MS;
    w->leader_id = 1;
    w->store_leads = true;
    for (size_t i = 0; i < n_members; i++) {
        w->servers[w->n_servers++] = (struct raft_server){.id = i + 1,
                                                          .role = i < 3   ? RAFT_VOTER
                                                                  : i < 5 ? RAFT_STANDBY
                                                                          : RAFT_SPARE};
    }
    uv_loop_init(&w->loop);
    open_state(w);
    options.loop = &w->loop;
    options.state_dir = w->state_dir;
    options.directory = w->directory;
    assert_int_equal(certificate_new("n1", &options.certificate, &error), ERROR_NONE);
    rv = cluster_open(&options, &w->cluster, &error);
    certificate_free(options.certificate);
    return rv;
}

void world_open_fixed(struct world *w, size_t n_members, unsigned latency_ms)
{
    assert_int_equal(open_cluster(w, n_members, latency_ms), ERROR_NONE);
    if (n_members > 0) {
        world_set_leader(w, 1);
        world_pass(w, 1000);
    }
}

static void on_closed(void *data)
{
    ((struct world *)data)->cluster = NULL;
}

void world_close(struct world *w)
{
    char *path = strdup(w->state_dir->path);

    if (w->cluster != NULL) {
        cluster_close(w->cluster, on_closed, w);
    } else {
        world_settle(w);
    }
    if (w->hold_store) {
        world_settle(w);
        assert_non_null(w->cluster); /* It waits for what the store still has of it. */
        w->hold_store = false;
    }
    for (unsigned i = 0; i < 100 && w->cluster != NULL; i++) {
        world_settle(w);
    }
    assert_null(w->cluster);
    uv_run(&w->loop, UV_RUN_DEFAULT); /* Until the last thread has returned. */
    assert_int_equal(uv_loop_close(&w->loop), 0);
    directory_holder_close(w->directory);
    state_dir_close(w->state_dir);
    free(w->state_dir);
    temp_dir_remove(path);
}
