#include "daemon/bring_up.h"

#include "base/log.h"
#include "cluster/cluster.h"
#include "cluster/join.h"
#include "cluster/latency.h"
#include "cluster/names.h"
#include "cluster/switch_over.h"
#include "cluster/upgrade_age.h"
#include "daemon/damaged_start.h"
#include "daemon/removed.h"
#include "daemon/lost_files.h"
#include "daemon/own_files.h"
#include "node/disk_space.h"
#include "node/engine_log.h"
#include "node/scratch.h"
#include "node/set_aside.h"
#include "node/state_stamp.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SCRATCH_SUFFIX ".scratch"

/* -- This member's key -------------------------------------------------------- */

static int load_certificate(struct bring_up *parts, struct error *error)
{
    const struct state_dir *dir = node_state_dir(parts->node);
    int rv = certificate_load(dir, MEMBER_KEY_FILE, &parts->certificate, error);

    if (rv != ERROR_NOT_FOUND) {
        return rv;
    }
    rv = certificate_new("lbstate", &parts->certificate, error);
    if (rv == ERROR_NONE) {
        rv = certificate_save(dir, MEMBER_KEY_FILE, parts->certificate, error);
    }
    return rv;
}

/* -- Joining -------------------------------------------------------------------- */

/* Returns this node's id if the member directory has its key. That is so after a join that was
 * interrupted once the directory was stored. */
static uint64_t find_own_id(const struct bring_up *parts)
{
    const struct directory *directory = directory_get(parts->directory);
    const struct directory_member *member = NULL;
    const struct directory_token *token = NULL;
    uint8_t pin[PIN_SIZE];
    uint64_t id = 0;

    certificate_pin(parts->certificate, pin);
    if (directory_by_pin(directory, pin, &member, &token) && member != NULL) {
        id = member->id;
    }
    directory_free((struct directory *)directory);
    return id;
}

static int join_cluster(struct bring_up *parts, const struct daemon_settings *settings,
                        const struct tunnel_patience *patience, const char *raft_address,
                        uint64_t *ret_id, struct error *error)
{
    struct join_token token;
    struct join_options options = {
        .tunnel = parts->tunnel,
        .certificate = parts->certificate,
        .address = settings->cluster_address[0] == '\0' ? NULL : settings->cluster_address,
        .raft_address = raft_address,
        .timeout_ms = patience->timeout_ms,
        .canceled = patience->canceled,
        .data = patience->data,
    };
    struct join_result result;
    int rv = daemon_settings_join_token(settings, &token, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    log_event(LOG_LEVEL_INFO, "daemon", "Joining a cluster", LOG_TEXT("name", token.name),
              LOG_TEXT("fingerprint", token.fingerprint));
    rv = join(&token, &options, &result, error);
    if (rv == ERROR_CONFLICT) {
        /* The name or the address is taken: another attempt would fail, too. */
        error->code = rv = ERROR_FORBIDDEN;
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    /* Stored before the id. After an interruption the node finds its id in the directory. */
    rv = directory_holder_set(parts->directory, result.directory, NULL, error);
    if (rv == ERROR_NONE) {
        *ret_id = result.id;
        tunnel_directory_changed(parts->tunnel);
    }
    return rv;
}

static bool is_member(const struct bring_up *parts)
{
    const struct directory *directory = directory_get(parts->directory);
    bool is = directory->fingerprint[0] != '\0';

    directory_free((struct directory *)directory);
    return is;
}

/* A join token is an error unless the node is a member. A member doesn't need its token any
 * more; its file may be gone. */
static int check_join_setting(const struct bring_up *parts, const struct daemon_settings *settings,
                              struct error *error)
{
    if (settings->join[0] != '\0' && !is_member(parts)) {
        return error_set(error, ERROR_FORBIDDEN,
                         "State directory %s already has the data of a node. To join a cluster, "
                         "start with an empty state directory",
                         settings->state_dir);
    }
    return ERROR_NONE;
}

/* Determines the id and Raft address of a node whose state directory has no identity yet. */
static int choose_identity(struct bring_up *parts, const struct daemon_settings *settings,
                           const struct tunnel_patience *patience,
                           char raft_address[IDENTITY_ADDRESS_SIZE], uint64_t *ret_id,
                           struct error *error)
{
    if (node_id(parts->node) != 0) {
        return check_join_setting(parts, settings, error);
    }
    join_make_raft_address(parts->certificate, raft_address);
    *ret_id = find_own_id(parts);
    if (*ret_id != 0) {
        return ERROR_NONE;
    }
    if (settings->join[0] != '\0') {
        return join_cluster(parts, settings, patience, raft_address, ret_id, error);
    }
    if (settings->cluster_address[0] != '\0') {
        /* The node would start a second, empty cluster that looks like the first one. */
        return error_set(
            error, ERROR_FORBIDDEN,
            "State directory %s is empty, but the setting cluster-address belongs to a member of a "
            "cluster. If the data is lost, remove the member (lbctl cluster remove --force) and "
            "join again (see doc/how-to/replace-node.md). To start a new cluster, remove the "
            "setting",
            settings->state_dir);
    }
    return ERROR_NONE;
}

/* -- Start and stop ------------------------------------------------------------- */

static void on_member_gone(uint64_t member_id, void *node)
{
    node_note_gone(node, member_id);
}

static int start_tunnel(struct bring_up *parts, const struct daemon_settings *settings,
                        struct endpoint *endpoint, struct error *error)
{
    const struct directory *directory = directory_get(parts->directory);
    struct tunnel_options options = {
        .directory = parts->directory,
        .state_dir = node_state_dir(parts->node),
        .kept_name = settings->metrics_address,
        .certificate = parts->certificate,
        .engine_address = node_address(parts->node),
        .on_accept = endpoint_accept,
        .on_revoked = endpoint_revoked,
        .data = endpoint,
        .on_gone = on_member_gone,
        .gone_data = parts->node,
    };
    struct error damage;

    if (former_load(node_state_dir(parts->node), &parts->former, &damage) != ERROR_NONE) {
        log_event(LOG_LEVEL_ERROR, "daemon", "Can't tell former members to stop",
                  LOG_TEXT("reason", damage.message));
    }
    former_drop_current(&parts->former, directory);
    directory_free(directory);
    parts->former_pins = former_pins(&parts->former);
    if (parts->former_pins == NULL) {
        return error_no_memory(error);
    }
    options.revoked_pins = parts->former_pins;
    options.n_revoked_pins = 2 * parts->former.n_members;
    return tunnel_start(&options, &parts->tunnel, error);
}

/* A node that joined a cluster while it ran gets its new identity here. */
static int open_node(struct bring_up *parts, const char *state_dir, struct error *error)
{
    bool switched = false;
    int rv = node_open(state_dir, &parts->node, error);

    if (rv == ERROR_NONE) {
        rv = switch_over_finish(node_state_dir(parts->node), &switched, error);
    }
    if (rv == ERROR_NONE) {
        rv = lost_files_check(node_state_dir(parts->node), &switched, error);
    }
    if (rv == ERROR_NONE && switched) {
        node_close(parts->node);
        parts->node = NULL;
        rv = node_open(state_dir, &parts->node, error);
    }
    return rv;
}

/* ID is this node's; 0: standalone. */
static int choose_latency(struct bring_up *parts, const struct daemon_settings *settings,
                          uint64_t id, struct error *error)
{
    uint64_t rtt_us;
    int rv;

    parts->latency_ms = settings->latency_ms;
    parts->latency_is_set = settings->latency_ms != 0;
    if (settings->latency_ms != 0) {
        return ERROR_NONE;
    }
    rv = latency_measure_disk(node_state_dir(parts->node), &parts->disk_us, error);
    if (rv == ERROR_NONE) {
        /* A corrected engine is adapted to the network a second later (cluster/timing.c), so its
         * start doesn't wait for handshakes, or for a silent member. */
        rtt_us = node_leader(parts->node) != NULL
                     ? 0
                     : latency_measure_network(parts->tunnel, parts->directory, id);
        parts->latency_ms = latency_choose(parts->disk_us, rtt_us);
        log_event(LOG_LEVEL_INFO, "daemon", "Chose the latency for the timing of elections",
                  LOG_INTEGER("disk_us", parts->disk_us), LOG_INTEGER("rtt_us", rtt_us),
                  LOG_INTEGER("latency_ms", parts->latency_ms));
    }
    return rv;
}

/* The age is stored anew at once, so that a start that fails later doesn't lose it. */
static int renew_stamp(struct bring_up *parts, struct error *error)
{
    const struct state_dir *dir = node_state_dir(parts->node);
    int rv;

    parts->upgrade_age_s = upgrade_age_load(dir);
    rv = state_stamp_check(dir, &parts->is_restored, error);
    if (rv == ERROR_NONE && parts->upgrade_age_s > 0) {
        upgrade_age_save(dir, parts->upgrade_age_s);
    }
    return rv;
}

static bool is_disk_full(const struct bring_up *parts, bool was_full, struct disk_space *space)
{
    struct error error;

    /* cluster/disk.c logs a failure. */
    return disk_space_measure(node_state_dir(parts->node), space, &error) == ERROR_NONE
               ? disk_space_is_full(space, was_full)
               : was_full;
}

/* The scratch directory is beside the socket, and so usually in memory. Without one, the start goes on as
 * far as the disk allows. */
static void check_disk(struct bring_up *parts, const struct daemon_settings *settings)
{
    const struct state_dir *dir = node_state_dir(parts->node);
    char path[sizeof settings->socket + sizeof SCRATCH_SUFFIX];
    struct disk_space space = {0};
    struct error error;

    snprintf(path, sizeof path, "%s" SCRATCH_SUFFIX, settings->socket);
    scratch_remove(path);
    if (!is_disk_full(parts, false, &space)) {
        return;
    }
    /* After a crash, this frees the segments that the engine had allocated in advance. */
    if (!space.is_read_only &&
        engine_log_check(dir, ENGINE_FOLDER, ENGINE_LOG_START, &error) == ERROR_NONE &&
        !is_disk_full(parts, false, &space)) {
        return;
    }
    if (scratch_open(dir, path, &parts->scratch, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "daemon",
                  "Can't serve the records without writing to the disk",
                  LOG_TEXT("reason", error.message));
        return;
    }
    error_set(&parts->disk_error, ERROR_NO_SPACE, "The disk of %s is %s", dir->path,
              space.is_read_only ? "read-only" : "full");
}

static bool has_new_address(const struct daemon_settings *settings,
                            const struct directory_member *own)
{
    return settings->cluster_address[0] != '\0' &&
           strcmp(settings->cluster_address, own->address) != 0;
}

/* The setting cluster-address may be outdated since this member joined. If it can't be listened on or
 * reached, the address in the member directory is used. If that fails, too, the node is isolated. */
static int listen_as(struct bring_up *parts, const struct daemon_settings *settings,
                     const struct directory_member *own, struct error *error)
{
    const char *address = settings->cluster_address;
    char numeric[MEMBER_ADDRESS_MAX + 1];
    struct error of_setting = ERROR_INIT;
    struct error of_known;

    if (has_new_address(settings, own) && parts->disk_error.code == ERROR_NONE &&
        tunnel_listen(parts->tunnel, address, numeric, &of_setting) == ERROR_NONE &&
        member_address_check_resolved(address, numeric, &of_setting) == ERROR_NONE) {
        return directory_holder_move(parts->directory, own->id, address, NULL, error);
    }
    if (tunnel_listen(parts->tunnel, own->address, NULL, &of_known) != ERROR_NONE) {
        tunnel_unlisten(parts->tunnel);
        parts->listen_error = of_setting.code != ERROR_NONE ? of_setting : of_known;
    } else if (of_setting.code != ERROR_NONE) {
        log_event(
            LOG_LEVEL_WARNING, "daemon",
            "Can't use the setting cluster-address: keeping the address that the cluster knows",
            LOG_TEXT("reason", of_setting.message), LOG_TEXT("address", own->address));
    }
    return ERROR_NONE;
}

static int listen_for_members(struct bring_up *parts, const struct daemon_settings *settings,
                              struct error *error)
{
    const struct directory *directory = directory_get(parts->directory);
    const struct directory_member *own = directory_by_id(directory, node_id(parts->node));
    int rv = ERROR_NONE;

    if (own != NULL) {
        rv = listen_as(parts, settings, own, error);
    } else if (directory->n_members > 0) {
        rv = error_set(error, ERROR_UNAVAILABLE,
                       "%s/" DIRECTORY_FILE
                       " doesn't list this member. See doc/how-to/replace-node.md",
                       settings->state_dir);
    }
    directory_free(directory);
    atomic_store(&parts->engine_may_connect, rv == ERROR_NONE &&
                                                 parts->disk_error.code == ERROR_NONE &&
                                                 parts->listen_error.code == ERROR_NONE);
    return rv;
}

static bool can_listen(struct tunnel *tunnel, const char *address, bool is_setting)
{
    char numeric[MEMBER_ADDRESS_MAX + 1];
    struct error error;

    if (tunnel_try_listen(tunnel, address, numeric, &error) != ERROR_NONE) {
        return false;
    }
    return !is_setting || member_address_check_resolved(address, numeric, &error) == ERROR_NONE;
}

bool bring_up_would_improve(const struct bring_up *parts, const struct daemon_settings *settings)
{
    const struct directory *directory = directory_get(parts->directory);
    const struct directory_member *own = directory_by_id(directory, node_id(parts->node));
    const bool lacks_disk = parts->disk_error.code != ERROR_NONE;
    struct disk_space space;
    bool would = lacks_disk && !is_disk_full(parts, true, &space);

    if (!would && parts->listen_error.code != ERROR_NONE && own != NULL) {
        would = can_listen(parts->tunnel, own->address, false) ||
                (has_new_address(settings, own) && !lacks_disk &&
                 can_listen(parts->tunnel, settings->cluster_address, true));
    }
    directory_free(directory);
    return would;
}

/* Raft sends its answers over connections of its own, too. */
static int connect_engine(void *data, const char *raft_address, int *ret_fd)
{
    struct bring_up *parts = data;

    return atomic_load(&parts->engine_may_connect)
               ? tunnel_raft_connect(parts->tunnel, raft_address, ret_fd)
               : ENETDOWN;
}

static int start_parts(struct bring_up *parts, const struct daemon_settings *settings,
                       struct endpoint *endpoint, bool (*canceled)(void *data), void *data,
                       struct error *error)
{
    const struct tunnel_patience patience = {JOIN_TIMEOUT_MS, canceled, data};
    struct node_options node_options = {.connect = connect_engine,
                                        .connect_arg = parts,
                                        .rewrite_files = own_files_rewrite,
                                        .rewrite_arg = parts};
    char raft_address[IDENTITY_ADDRESS_SIZE];
    int rv = open_node(parts, settings->state_dir, error);

    if (rv == ERROR_NONE) {
        rv = load_certificate(parts, error);
    }
    if (rv == ERROR_NONE) {
        rv = directory_holder_open(node_state_dir(parts->node), &parts->directory, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = start_tunnel(parts, settings, endpoint, error);
    if (rv == ERROR_NONE) {
        rv = removed_check(node_state_dir(parts->node), parts->directory, parts->tunnel, error);
    }
    if (rv == ERROR_NONE) {
        rv = choose_identity(parts, settings, &patience, raft_address, &node_options.id, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    check_disk(parts, settings);
    if (parts->disk_error.code != ERROR_NONE) {
        parts->latency_ms = NODE_LATENCY_MS_DEFAULT;
        parts->upgrade_age_s = upgrade_age_load(node_state_dir(parts->node));
        node_options.scratch = &parts->scratch;
        node_options.rewrite_files = NULL;
    } else {
        rv = choose_latency(parts, settings,
                            node_id(parts->node) != 0 ? node_id(parts->node) : node_options.id,
                            error);
        rv = rv != ERROR_NONE ? rv : renew_stamp(parts, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    node_options.latency_ms = parts->latency_ms;
    node_options.raft_address = node_options.id == 0 ? NULL : raft_address;
    rv = node_run(parts->node, &node_options, error);
    if (rv == ERROR_CORRUPT) {
        rv = damaged_start_repair(parts, canceled, data, error);
        if (rv == ERROR_NONE) {
            rv = node_run(parts->node, &node_options, error);
        }
    }
    parts->node_runs = rv == ERROR_NONE;
    if (!parts->node_runs) {
        return rv;
    }
    lost_files_mark_started(node_state_dir(parts->node));
    parts->former_notifier =
        former_notifier_start(node_state_dir(parts->node), parts->tunnel, &parts->former);
    return listen_for_members(parts, settings, error);
}

/* Files get another owner if root restores or repairs them. */
int bring_up(struct bring_up *parts, const struct daemon_settings *settings,
             struct endpoint *endpoint, bool (*canceled)(void *data), void *data,
             struct error *error)
{
    int rv = start_parts(parts, settings, endpoint, canceled, data, error);

    if (rv == ERROR_IO && strcasestr(error->message, strerror(EACCES)) != NULL) {
        const struct error cause = *error;

        rv = error_set(
            error, ERROR_IO,
            "%.700s. All files must belong to this service's user: run `chown -R %u:%u %s`",
            cause.message, (unsigned)geteuid(), (unsigned)getegid(), settings->state_dir);
    }
    return rv;
}

void bring_down(struct bring_up *parts, unsigned node_stop_ms, bool replaces_copy,
                struct error *error)
{
    former_notifier_stop(parts->former_notifier);
    if (parts->node_runs) {
        node_halt(parts->node, node_stop_ms);
    }
    if (parts->disk_error.code != ERROR_NONE) {
        scratch_close(&parts->scratch);
    }
    if (replaces_copy && set_aside(node_state_dir(parts->node), error) != ERROR_NONE) {
        error_prefix(error, "Failed setting this member's copy aside: ");
    }
    if (parts->tunnel != NULL) {
        tunnel_stop(parts->tunnel);
    }
    if (parts->directory != NULL) {
        directory_holder_close(parts->directory);
    }
    free(parts->former_pins);
    free(parts->former.members);
    certificate_free(parts->certificate);
    if (parts->node != NULL) {
        node_close(parts->node);
    }
}
