#include "node/node.h"

#include "base/clock.h"
#include "base/log.h"
#include "engine/control.h"
#include "engine/extensions/events.h"
#include "node/connect.h"
#include "node/engine.h"
#include "node/engine_log.h"
#include "node/follower.h"
#include "node/handover.h"
#include "node/identity.h"
#include "node/recovery.h"
#include "node/set_aside.h"
#include "node/state_dir.h"
#include "node/watchdog.h"

#include <sys/un.h>
#include <sys/socket.h>
#include <stddef.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

struct node {
    struct state_dir dir;
    const struct state_dir *engine_dir; /* DIR, or the scratch directory. */
    struct identity identity;           /* id is 0 if the state directory has no identity yet. */
    char bind_address[IDENTITY_ADDRESS_SIZE];
    unsigned latency_ms;
    bool awaited_copy;
    engine_node *engine;
    struct engine_control *control;
    struct db_replica *replica;
    struct engine_leader leader;
    int (*rewrite_files)(void *arg, struct error *error);
    void *rewrite_arg;
};

const char *node_engine_version(void)
{
    return LBSTATE_ENGINE_NAME;
}

static int check_options(const struct node_options *options, struct error *error)
{
    if (options->latency_ms != 0 &&
        (options->latency_ms < NODE_LATENCY_MS_MIN || options->latency_ms > NODE_LATENCY_MS_MAX)) {
        return error_set(error, ERROR_INVALID,
                         "A network latency of %u ms is out of range: %d to %d ms",
                         options->latency_ms, NODE_LATENCY_MS_MIN, NODE_LATENCY_MS_MAX);
    }
    if (options->id == 0) {
        return ERROR_NONE;
    }
    /* With this id the engine would bootstrap a cluster of its own. */
    if (options->id == FIRST_NODE_ID) {
        return error_set(error, ERROR_INVALID,
                         "A node can't join with the id %d, which is that of the first node",
                         FIRST_NODE_ID);
    }
    if (options->raft_address == NULL || options->raft_address[0] == '\0' ||
        strlen(options->raft_address) >= IDENTITY_ADDRESS_SIZE) {
        return error_set(error, ERROR_INVALID, "The Raft address of node %llu is invalid",
                         (unsigned long long)options->id);
    }
    return ERROR_NONE;
}

/* Writes node.json for a new node before the engine's first start. */
static int make_identity(const struct state_dir *dir, const struct node_options *options,
                         struct identity *identity, struct error *error)
{
    bool empty;
    int rv = state_dir_folder_is_empty(dir, ENGINE_FOLDER, &empty, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (!empty) {
        return error_set(
            error, ERROR_CORRUPT,
            "%s/" ENGINE_FOLDER
            " has the data of a node, but the file node.json is missing: restore it from a backup",
            dir->path);
    }
    *identity = (struct identity){.id = FIRST_NODE_ID, .bootstrapped = false};
    if (options->id != 0) {
        identity->id = options->id;
        snprintf(identity->address, sizeof identity->address, "%s", options->raft_address);
    } else {
        rv = identity_make_address(identity->address, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    return identity_save(dir, identity, error);
}

/* Checks that the identity belongs to the data in the engine's folder, or makes a new identity. */
static int check_identity(const struct state_dir *dir, const struct node_options *options,
                          struct identity *identity, struct error *error)
{
    bool empty;
    int rv;

    if (identity->id == 0) {
        return make_identity(dir, options, identity, error);
    }
    if (options->id != 0 &&
        (options->id != identity->id || strcmp(options->raft_address, identity->address) != 0)) {
        return error_set(error, ERROR_CONFLICT,
                         "%s already has the data of node %llu: node %llu needs an empty one",
                         dir->path, (unsigned long long)identity->id,
                         (unsigned long long)options->id);
    }
    if (!identity->bootstrapped) {
        /* The first start was interrupted before anything was acknowledged. The engine can't
         * continue a partial bootstrap, so its files are removed. */
        return state_dir_clear_folder(dir, ENGINE_FOLDER, error);
    }
    rv = state_dir_folder_is_empty(dir, ENGINE_FOLDER, &empty, error);
    if (rv == ERROR_NONE && empty) {
        rv = error_set(error, ERROR_CORRUPT,
                       "%s/" ENGINE_FOLDER
                       " is empty, but node.json says that node %llu keeps its data there. If the "
                       "node is a member of a cluster, run `lbstated --replace-copy` as its user. "
                       "Otherwise restore the folder "
                       "from a backup, or remove node.json to start without data",
                       dir->path, (unsigned long long)identity->id);
    }
    return rv;
}

/* Puts a mark file into the engine's folder of a new member. The engine writes nothing there until
 * a leader sends entries. The file distinguishes the folder from one that was emptied by mistake.
 * The engine ignores unknown files. */
static int mark_folder(const struct state_dir *dir, struct error *error)
{
    int rv = ERROR_NONE;
    int folder_fd = openat(dir->fd, ENGINE_FOLDER, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int fd;

    if (folder_fd < 0) {
        return error_errno(error, ERROR_IO, errno, "Failed opening %s/" ENGINE_FOLDER, dir->path);
    }
    fd = openat(folder_fd, MEMBER_MARK, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0 || fsync(folder_fd) != 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed making %s/" ENGINE_FOLDER "/" MEMBER_MARK,
                         dir->path);
    }
    if (fd >= 0) {
        close(fd);
    }
    close(folder_fd);
    return rv;
}

/* The engine's error code says little. Its message has the reason. */
static int engine_error(engine_node *engine, const char *what, struct error *error)
{
    const char *message = engine_node_errmsg(engine);
    bool full = strcasestr(message, "no space") != NULL || strcasestr(message, "ENOSPC") != NULL;

    if (message[0] == '\0') {
        message = "the engine gives no reason";
    }
    return error_set(error, full ? ERROR_NO_SPACE : ERROR_IO, "Failed %s: %s", what, message);
}

static bool is_bound_to(int fd, const char *address)
{
    struct sockaddr_un name = {0};
    socklen_t size = sizeof name;

    return getsockname(fd, (struct sockaddr *)&name, &size) == 0 && name.sun_family == AF_UNIX &&
           size == offsetof(struct sockaddr_un, sun_path) + strlen(address) &&
           memcmp(name.sun_path + 1, address + 1, strlen(address) - 1) == 0;
}

/* Returns the descriptor that is bound to the abstract ADDRESS ("@..."), because the engine doesn't
 * tell its listener; -1: there is none. */
static int find_listener(const char *address, int *ret_fd, struct error *error)
{
    struct dirent *entry;
    DIR *fds = opendir("/proc/self/fd");

    if (fds == NULL) {
        return error_errno(error, ERROR_IO, errno, "Failed listing the open descriptors");
    }
    *ret_fd = -1;
    while (*ret_fd < 0 && (entry = readdir(fds)) != NULL) {
        /* "." and ".." give 0, which does no harm. */
        int fd = (int)strtol(entry->d_name, NULL, 10);

        if (is_bound_to(fd, address)) {
            *ret_fd = fd;
        }
    }
    closedir(fds);
    return ERROR_NONE;
}

/* Sets close-on-exec on the listener, because most versions of the engine don't. A child process
 * that inherited the socket would keep the address in use. */
static int close_listener_on_exec(const char *address, struct error *error)
{
    int fd;
    int rv = find_listener(address, &fd, error);

    if (rv == ERROR_NONE && fd >= 0) {
        fcntl(fd, F_SETFD, FD_CLOEXEC);
    }
    return rv;
}

/* Frees an engine that didn't start. It leaves its listener open, so that another start would find
 * the address in use. */
static void destroy_failed(struct node *node)
{
    struct error error = ERROR_INIT;
    int fd;

    engine_node_destroy(node->engine);
    if (find_listener(node->bind_address, &fd, &error) == ERROR_NONE && fd >= 0) {
        close(fd);
    }
}

/* The highest latency that the engine gets when it starts. The engine derives the interval of a
 * busy leader's heartbeats from it, which should be short on every network. Election timeouts and
 * the heartbeats of an idle leader follow the true latency (engine/control.h). The value isn't 10,
 * because raft 0.22 mistakes timeouts of exactly 150 and 15 ms for those of its test suite on a
 * slow machine, and triples them. */
#define HEARTBEAT_LATENCY_MS 11

static unsigned latency_at_start(unsigned latency_ms)
{
#ifdef LBSTATE_ENGINE_CORRECTED
    return latency_ms < HEARTBEAT_LATENCY_MS - 1 ? latency_ms : HEARTBEAT_LATENCY_MS;
#else
    return latency_ms;
#endif
}

static void on_event(enum log_level level, const char *message, const struct log_field *fields)
{
    if (log_enabled(level)) {
        log_write(level, "engine", message, fields);
    }
}

static int store_contents(struct node *node, const struct engine_contents *contents,
                          struct error *error)
{
    struct identity identity = node->identity;
    int rv = state_dir_check_path(&node->dir, error);

    if (rv == ERROR_NONE) {
        rv = node->rewrite_files(node->rewrite_arg, error);
    }
    if (rv == ERROR_NONE) {
        identity.bootstrapped = true;
        rv = identity_save(&node->dir, &identity, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (contents == NULL || db_replica_report(node->replica, 0).last_index != contents->index) {
        return error_set(error, ERROR_UNAVAILABLE,
                         "Its memory has no complete copy of the database");
    }
    return set_aside_rewrite(&node->dir, contents, db_replica_peek(node->replica), error);
}

static bool rewrite(void *data, const struct engine_contents *contents)
{
    struct node *node = data;
    struct error error;

    if (store_contents(node, contents, &error) != ERROR_NONE) {
        log_event(node_has_failed_rewrite(node) ? LOG_LEVEL_DEBUG : LOG_LEVEL_ERROR, "node",
                  "This node's files are damaged or gone, and it failed to store them anew. See "
                  "doc/how-to/damage.md",
                  LOG_TEXT("reason", error.message));
        return false;
    }
    log_event(LOG_LEVEL_ERROR, "node",
              "This node's files were damaged or gone: stored them anew from memory, and ending "
              "the process. No write is lost. Check the disk",
              LOG_TEXT("state_dir", node->dir.path), LOG_INTEGER("entry", contents->index));
    return true;
}

static int make_control(struct node *node, const struct node_options *options, struct error *error)
{
    const struct engine_follower follower = follower_of(node->replica, options->survives_misfit);
    int folder_fd = openat(node->engine_dir->fd, ENGINE_FOLDER, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rv = ERROR_NONE;

    if (folder_fd >= 0) {
        node->control = engine_control_new(folder_fd, &follower);
    }
    if (folder_fd < 0 || node->control == NULL) {
        rv =
            error_errno(error, ERROR_IO, errno, "Failed opening %s/" ENGINE_FOLDER, node->dir.path);
    }
    if (folder_fd >= 0) {
        close(folder_fd);
    }
    if (rv == ERROR_NONE && options->rewrite_files != NULL) {
        node->rewrite_files = options->rewrite_files;
        node->rewrite_arg = options->rewrite_arg;
        engine_control_on_rewrite(node->control, rewrite, node);
    }
    return rv;
}

/* engine_node_start() starts the engine's thread, which loads the log. So the thread must have its
 * struct engine_control from the beginning. */
static int run_engine(struct node *node)
{
    int rv;

    engine_control_on_event(on_event);
    engine_control_set_latency(node->control, node->latency_ms);
    engine_control_set_heartbeat(node->control, NODE_HEARTBEAT_MS(node->latency_ms));
    engine_control_watch_leader(node->control, &node->leader);
    engine_control_start_begin(node->control);
    rv = engine_node_start(node->engine);
    engine_control_start_end();
    return rv;
}

static int start_engine(struct node *node, const struct node_options *options, struct error *error)
{
    char *path = NULL;
    int rv;

    db_replica_clear(node->replica); /* It may hold the data of an earlier start. */
    rv = make_control(node, options, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (asprintf(&path, "%s/" ENGINE_FOLDER, node->engine_dir->path) < 0) {
        rv = error_no_memory(error);
        goto err_after_control;
    }
    if (engine_node_create(node->identity.id, node->identity.address, path, &node->engine) != 0) {
        rv = engine_error(node->engine, "creating the engine's node", error);
        goto err_after_create;
    }
    if (engine_node_set_bind_address(node->engine, node->bind_address) != 0) {
        rv = engine_error(node->engine, "binding the engine's socket", error);
        goto err_after_create;
    }
    rv = close_listener_on_exec(node->bind_address, error);
    if (rv != ERROR_NONE) {
        goto err_after_create;
    }
    if (engine_node_set_connect_func(node->engine,
                                     options->connect == NULL ? connect_to_node : options->connect,
                                     options->connect_arg) != 0 ||
        engine_node_set_network_latency_ms(node->engine, latency_at_start(node->latency_ms)) != 0) {
        rv = engine_error(node->engine, "configuring the engine", error);
        goto err_after_create;
    }
#ifdef ENGINE_HAS_AUTO_RECOVERY
    /* With automatic recovery the engine would rename a damaged file of its log and start without
     * the file. A single node would silently lose acknowledged writes, and a voter would forget its
     * vote. Without automatic recovery the start fails, and the error names the file. */
    if (engine_node_set_auto_recovery(node->engine, false) != 0) {
        rv = engine_error(node->engine, "turning the engine's recovery off", error);
        goto err_after_create;
    }
#endif
#ifdef ENGINE_HAS_SNAPSHOT_COMPRESSION
    /* A compressed snapshot can't be checked before the engine starts (node/engine_snapshot.h). */
    if (engine_node_set_snapshot_compression(node->engine, false) != 0) {
        rv = engine_error(node->engine, "turning compression off", error);
        goto err_after_create;
    }
#endif
    if (run_engine(node) != 0) {
        rv = engine_error(node->engine, "starting the engine", error);
        goto err_after_create;
    }
    free(path);
    return ERROR_NONE;

err_after_create:
    destroy_failed(node);
    free(path);
err_after_control:
    engine_control_free(node->control);
    node->control = NULL;
    return rv;
}

/* Checks the engine's files and starts the engine. The engine itself reports little or nothing
 * about damaged files. */
static int start_checked(struct node *node, const struct node_options *options, struct error *error)
{
    struct error damage = ERROR_INIT;
    int rv = engine_log_check(&node->dir, ENGINE_FOLDER, ENGINE_LOG_START, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = start_engine(node, options, error);
    if (rv != ERROR_IO) {
        return rv;
    }
    if (engine_log_check(&node->dir, ENGINE_FOLDER, ENGINE_LOG_ALL, &damage) != ERROR_NONE) {
        *error = damage;
        return (int)damage.code;
    }
    return rv;
}

/* Called by the watchdog if the engine hangs while it stops. */
static void expire(void *data)
{
    const struct node *node = data;

    log_event(LOG_LEVEL_ERROR, "node", "The engine didn't stop in time: ending the process",
              LOG_TEXT("state_dir", node->dir.path));
    /* exit() would run handlers, which could wait for the hanging thread. */
    _exit(0);
}

/* Tries to move leadership to another voter, for two election timeouts at most. Within one the new
 * leader takes over, or the engine notices that it doesn't. If this leader loses its majority
 * meanwhile, the engine never answers. */
static void hand_over(const struct node *node, unsigned timeout_ms)
{
    struct error error = ERROR_INIT;
    unsigned handover_ms = 2 * 15 * node->latency_ms;

    if (handover_ms > timeout_ms / 2) {
        handover_ms = timeout_ms / 2;
    }
    /* In a cluster of one the handover always fails. */
    if (handover(node->bind_address, node->identity.id,
                 clock_monotonic_us() + handover_ms * UINT64_C(1000), &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_DEBUG, "node", "No other member took over leadership",
                  LOG_TEXT("reason", error.message));
    }
}

/* Stops and frees the engine. When this returns, the engine doesn't use the state directory any
 * more. */
static void stop_engine(struct node *node)
{
    if (engine_node_stop(node->engine) != 0) {
        log_event(LOG_LEVEL_WARNING, "node", "The engine stopped with an error",
                  LOG_TEXT("reason", engine_node_errmsg(node->engine)));
    }
    engine_node_destroy(node->engine);
    engine_control_free(node->control);
    node->control = NULL;
    atomic_store(&node->leader.id, ENGINE_LEADER_UNKNOWN);
}

void node_set_latency(struct node *node, unsigned latency_ms)
{
    node->latency_ms = latency_ms;
    engine_control_set_latency(node->control, latency_ms);
}

void node_set_heartbeat(struct node *node, unsigned ms)
{
    engine_control_set_heartbeat(node->control, ms);
}

void node_note_gone(struct node *node, uint64_t member_id)
{
    engine_control_note_gone(&node->leader, member_id);
}

void node_announce_commits(struct node *node)
{
    engine_control_announce_commits(node->control);
}

int node_check_files(const struct node *node, bool reads_disk, struct error *error)
{
    struct identity identity;
    int rv = state_dir_check_path(&node->dir, error);

    if (rv == ERROR_NONE && (engine_control_files_are_gone(node->control) ||
                             !engine_control_uses_file(node->control, node->engine_dir->fd,
                                                       ENGINE_FOLDER "/" ENGINE_COMMITTED_FILE))) {
        rv = error_set(error, ERROR_CORRUPT,
                       "files in " ENGINE_FOLDER " were deleted or moved, or have another owner");
    }
    if (rv == ERROR_NONE) {
        rv = identity_load(&node->dir, &identity, error);
    }
    if (rv == ERROR_NOT_FOUND) {
        rv = error_set(error, ERROR_CORRUPT, IDENTITY_FILE " is missing");
    }
    return rv == ERROR_NONE ? engine_log_verify(&node->dir, ENGINE_FOLDER, reads_disk, error) : rv;
}

void node_request_rewrite(struct node *node)
{
    engine_control_request_rewrite(node->control);
}

bool node_has_failed_rewrite(const struct node *node)
{
    return engine_control_has_failed_rewrite(node->control);
}

uint64_t node_source(const struct node *node)
{
    return engine_control_source(node->control);
}

void node_forget_source(struct node *node, uint64_t member_id)
{
    engine_control_forget_source(node->control, member_id);
}

void node_withhold_snapshot(struct node *node, bool is_withheld)
{
    engine_control_withhold_snapshot(node->control, is_withheld);
}

bool node_started_unchecked(const struct node *node)
{
    return engine_control_started_unchecked(node->control);
}

bool node_awaited_copy(const struct node *node)
{
    return node->awaited_copy;
}

int node_open(const char *state_dir, struct node **ret_node, struct error *error)
{
    struct node *node = calloc(1, sizeof *node);
    int rv;

    if (node == NULL) {
        return error_no_memory(error);
    }
    node->replica = db_replica_new();
    if (node->replica == NULL) {
        rv = error_no_memory(error);
        goto err_after_alloc;
    }
    atomic_init(&node->leader.id, ENGINE_LEADER_UNKNOWN);
    node->leader.mutex = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    node->leader.changed_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (node->leader.changed_fd < 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed making an eventfd");
        goto err_after_alloc;
    }
    rv = state_dir_open(state_dir, &node->dir, error);
    if (rv != ERROR_NONE) {
        goto err_after_fd;
    }
    rv = recovery_finish(&node->dir, error);
    if (rv == ERROR_NONE) {
        rv = set_aside_finish(&node->dir, error);
    }
    if (rv != ERROR_NONE) {
        goto err_after_dir;
    }
    rv = identity_load(&node->dir, &node->identity, error);
    if (rv == ERROR_NOT_FOUND) {
        node->identity = (struct identity){0};
        error_clear(error);
        rv = ERROR_NONE;
    }
    if (rv == ERROR_NONE) {
        rv = identity_make_address(node->bind_address, error);
    }
    if (rv != ERROR_NONE) {
        goto err_after_dir;
    }
    *ret_node = node;
    return ERROR_NONE;

err_after_dir:
    state_dir_close(&node->dir);
err_after_fd:
    close(node->leader.changed_fd);
err_after_alloc:
    db_replica_free(node->replica);
    free(node);
    return rv;
}

void node_close(struct node *node)
{
    state_dir_close(&node->dir);
    db_replica_free(node->replica);
    close(node->leader.changed_fd);
    free(node);
}

int node_run(struct node *node, const struct node_options *options, struct error *error)
{
    int rv = check_options(options, error);

    if (rv == ERROR_NONE) {
        rv = check_identity(&node->dir, options, &node->identity, error);
    }
    if (rv == ERROR_NONE) {
        rv = state_dir_make_folder(&node->dir, ENGINE_FOLDER, error);
    }
    if (rv == ERROR_NONE && !node->identity.bootstrapped && node->identity.id != FIRST_NODE_ID) {
        rv = mark_folder(&node->dir, error);
    }
    if (rv == ERROR_NONE) {
        rv = set_aside_resume(&node->dir, &node->awaited_copy, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    node->latency_ms = options->latency_ms == 0 ? NODE_LATENCY_MS_DEFAULT : options->latency_ms;
    /* The engine writes to sockets that the other side may have closed. */
    signal(SIGPIPE, SIG_IGN);
    node->engine_dir = options->scratch != NULL ? options->scratch : &node->dir;
    rv = options->scratch != NULL ? start_engine(node, options, error)
                                  : start_checked(node, options, error);
    if (rv != ERROR_NONE) {
        return error_prefix(error, "State directory %s: ", node->dir.path);
    }
    if (!node->identity.bootstrapped) {
        node->identity.bootstrapped = true;
        rv = identity_save(&node->dir, &node->identity, error);
        if (rv != ERROR_NONE) {
            stop_engine(node);
            return rv;
        }
    }
#ifdef LBSTATE_ENGINE_UNSOUND_RAFT
    log_event(LOG_LEVEL_WARNING, "node",
              "This version of the engine can lose acknowledged writes when the leader changes: "
              "use it for tests only",
              LOG_TEXT("engine", node_engine_version()));
#endif
    log_event(LOG_LEVEL_INFO, "node", "Started the node", LOG_INTEGER("id", node->identity.id),
              LOG_TEXT("engine", node_engine_version()), LOG_TEXT("state_dir", node->dir.path),
              LOG_INTEGER("latency_ms", node->latency_ms));
    return ERROR_NONE;
}

int node_start(const struct node_options *options, struct node **ret_node, struct error *error)
{
    struct node *node;
    int rv = check_options(options, error);

    if (rv == ERROR_NONE) {
        rv = node_open(options->state_dir, &node, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = node_run(node, options, error);
    if (rv != ERROR_NONE) {
        node_close(node);
        return rv;
    }
    *ret_node = node;
    return ERROR_NONE;
}

void node_halt(struct node *node, unsigned timeout_ms)
{
    struct error error = ERROR_INIT;
    struct watchdog *watchdog = NULL;

    if (watchdog_start(timeout_ms, expire, node, &watchdog, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "node", "Failed starting the watchdog: stopping without one",
                  LOG_TEXT("reason", error.message));
    }
    hand_over(node, timeout_ms);
    stop_engine(node);
    /* The engine may have rewritten its files, and an older release wouldn't find them. */
    if (set_aside_finish(&node->dir, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "node", "Failed putting the new files in place",
                  LOG_TEXT("reason", error.message));
    }
    watchdog_stop(watchdog);
    log_event(LOG_LEVEL_INFO, "node", "Stopped the node", LOG_INTEGER("id", node->identity.id));
}

void node_stop(struct node *node, unsigned timeout_ms)
{
    node_halt(node, timeout_ms);
    node_close(node);
}

const char *node_address(const struct node *node)
{
    return node->bind_address;
}

struct engine_leader *node_leader(struct node *node)
{
#ifdef LBSTATE_ENGINE_CORRECTED
    return &node->leader;
#else
    (void)node;
    return NULL;
#endif
}

bool node_get_metrics(struct node *node, struct node_metrics *ret_metrics)
{
    const struct engine_flushes flushes = engine_control_flushes();
    struct engine_leader *leader = node_leader(node);

    _Static_assert(sizeof flushes.buckets == sizeof ret_metrics->flush_buckets, "equal buckets");
    if (leader == NULL) {
        return false;
    }
    ret_metrics->term = atomic_load(&leader->term);
    ret_metrics->leader_changes = atomic_load(&leader->n_changes);
    memcpy(ret_metrics->flush_buckets, flushes.buckets, sizeof flushes.buckets);
    ret_metrics->flush_total_us = flushes.total_us;
    return true;
}

struct db_replica *node_replica(const struct node *node)
{
    return node->replica;
}

uint64_t node_id(const struct node *node)
{
    return node->identity.id;
}

const char *node_raft_address(const struct node *node)
{
    return node->identity.address;
}

const struct state_dir *node_state_dir(const struct node *node)
{
    return &node->dir;
}
