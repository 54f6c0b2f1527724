/* cluster_admin.c - /internal/cluster for lbctl: the state of the cluster, and commands that Incus'
 * API lacks. */
#include "api/handlers.h"

#include "api/cluster/cluster_call.h"
#include "api/response.h"
#include "cluster/moves.h"
#include "rules/records/cluster_body.h"
#include "store/schema.h"
#include "store/upgrade.h"

#include <stdio.h>
#include <sys/utsname.h>

#include "config.h"
#include "api/relay/relay.h"

#define NOT_CLUSTERED "Server is not clustered"

static const char *role_name(const struct cluster_status *status)
{
    if (!status->in_raft) {
        return "";
    }
    switch (status->role) {
    case RAFT_VOTER:
        return "voter";
    case RAFT_STANDBY:
        return "stand-by";
    case RAFT_SPARE:
        break;
    }
    return "spare";
}

/* Gets the status of member ID. This member is the leader and gets no heartbeats from itself, so
 * its own status is completed here, with REVISION, which was just read. */
static void get_status(const struct api *api, uint64_t id, int64_t revision,
                       struct cluster_status *ret_status)
{
    struct utsname name;

    cluster_get_status(api->cluster, id, ret_status);
    if (id != cluster_own_id(api->cluster)) {
        return;
    }
    ret_status->revision = revision;
    ret_status->schema_version = schema_of_program.version;
    snprintf(ret_status->version, sizeof ret_status->version, "%s", PACKAGE_VERSION);
    snprintf(ret_status->engine, sizeof ret_status->engine, "%s", api->engine);
    if (uname(&name) == 0) {
        snprintf(ret_status->architecture, sizeof ret_status->architecture, "%.15s", name.machine);
    }
}

static void write_member(struct json_writer *w, const struct api *api,
                         const struct directory_member *member, int64_t revision, int64_t newest)
{
    struct cluster_status status;

    get_status(api, member->id, revision, &status);
    json_write_object_begin(w);
    json_write_member(w, "server_name", member->name);
    json_write_integer_member(w, "id", (int64_t)member->id);
    json_write_member(w, "address", member->address);
    json_write_bool_member(w, "known", status.known);
    json_write_bool_member(w, "online", status.online);
    json_write_bool_member(w, "leads", status.leads);
    json_write_member(w, "raft_role", role_name(&status));
    json_write_integer_member(w, "silent_ms", (int64_t)status.silent_ms);
    json_write_integer_member(w, "clock_skew_ms", status.clock_skew_ms);
    json_write_integer_member(w, "rtt_us", (int64_t)status.rtt_us);
    json_write_integer_member(w, "revision", status.revision);
    json_write_integer_member(w, "lag", status.revision < 0 ? -1 : newest - status.revision);
    json_write_integer_member(w, "schema_version", status.schema_version);
    json_write_member(w, "version", status.version);
    json_write_member(w, "engine", status.engine);
    json_write_member(w, "architecture", status.architecture);
    json_write_member(w, "failure", status.failure);
    json_write_object_end(w);
}

static void write_health(struct json_writer *w, struct cluster *cluster)
{
    struct roles_health health;
    char line[256];

    cluster_get_health(cluster, &health, line, sizeof line);
    json_write_object_begin(w);
    json_write_integer_member(w, "voters", health.n_voters);
    json_write_integer_member(w, "voters_online", health.n_voters_online);
    json_write_integer_member(w, "majority", health.majority);
    json_write_integer_member(w, "survives", health.survives);
    json_write_bool_member(w, "has_majority", health.has_majority);
    json_write_member(w, "message", line);
    json_write_object_end(w);
}

/* Returns the newest revision of all members' databases. REVISION is that of this member. */
static int64_t newest_revision(struct cluster *cluster, const struct directory *directory,
                               int64_t revision)
{
    int64_t newest = revision;

    for (size_t i = 0; i < directory->n_members; i++) {
        struct cluster_status status;

        cluster_get_status(cluster, directory->members[i].id, &status);
        newest = status.revision > newest ? status.revision : newest;
    }
    return newest;
}

struct status_call {
    struct store_member_request request;
    struct api_call *call;
    struct cluster_task poll;
};

static void finish_polled(struct api_call *call, const struct store_request *done)
{
    struct cluster *cluster = call->api->cluster;
    const struct directory *directory = cluster_directory(cluster);
    int64_t newest = newest_revision(cluster, directory, done->revision);
    struct store_upgrade_state upgrade;
    struct response response;

    response_begin(&response);
    json_write_object_begin(&response.json);
    json_write_key(&response.json, "members");
    json_write_array_begin(&response.json);
    for (size_t i = 0; i < directory->n_members; i++) {
        write_member(&response.json, call->api, &directory->members[i], done->revision, newest);
    }
    json_write_array_end(&response.json);
    json_write_key(&response.json, "health");
    write_health(&response.json, cluster);
    store_get_upgrade_state(call->api->store, &upgrade);
    json_write_member(&response.json, "schema_update", upgrade.text);
    json_write_object_end(&response.json);
    directory_free(directory);
    response_send(&response, call, NULL, done->revision);
}

static void on_polled(struct cluster_task *done)
{
    struct status_call *s = done->data;

    /* Values that couldn't be fetched, for lack of time or memory, are sent as unknown. */
    finish_polled(s->call, &s->request.base);
}

static void finish_status(struct api_call *call, struct store_request *done)
{
    struct status_call *s = (struct status_call *)done;

    s->call = call;
    s->poll.data = s;
    s->poll.done = on_polled;
    s->poll.deadline_us = cluster_call_deadline_us(call);
    cluster_poll_copies(call->api->cluster, &s->poll);
}

/* The request is relayed to the leader as a read, because only the leader knows the state of all
 * members. */
void handle_internal_cluster_status_get(struct api_call *call)
{
    static const struct request_type type = {.run = store_member_get_all, .finish = finish_status};
    struct status_call *s;

    if (cluster_call_check(call, NOT_CLUSTERED) && (s = api_alloc(call, sizeof *s)) != NULL) {
        api_submit(call, &s->request.base, "cluster_status", &type);
    }
}

/* -- Commands -------------------------------------------------------------- */

static void finish(struct api_call *call)
{
    response_empty(call, 0);
}

/* Reads the body {"server_name": NAME} or {"server_address": ADDRESS}; each may be absent.
 * RET_OTHER may be NULL, else it gets "cluster_address", or "". Returns NULL if the call has been
 * answered. */
static struct cluster_call_task *read_command(struct api_call *call, const char **ret_other)
{
    struct cluster_call_task *task;
    struct cluster_body body = {.server_name = "", .server_address = "", .cluster_address = ""};
    struct error error;

    if (!cluster_call_check(call, NOT_CLUSTERED) ||
        (task = api_alloc(call, sizeof *task)) == NULL) {
        return NULL;
    }
    if (call->http->body_size > 0 &&
        body_cluster(call->http->body, call->http->body_size, &call->http->arena, &body, &error) !=
            ERROR_NONE) {
        response_error(call, &error);
        return NULL;
    }
    task->task.name = body.server_name;
    task->task.address = body.server_address;
    if (ret_other != NULL) {
        *ret_other = body.cluster_address;
    }
    return task;
}

void handle_internal_cluster_transfer(struct api_call *call)
{
    struct cluster_call_task *task = read_command(call, NULL);

    if (task != NULL) {
        cluster_call_run_on_leader(call, task, "cluster_transfer", cluster_transfer, finish);
    }
}

/* This command and the next run on the member that gets the request. */
void handle_internal_cluster_rotate_key(struct api_call *call)
{
    struct cluster_call_task *task = read_command(call, NULL);

    if (task != NULL) {
        cluster_call_run(call, task, cluster_rotate_key, finish);
    }
}

/* "server_address": this member's new address. "cluster_address": the address of another member. */
void handle_internal_cluster_move(struct api_call *call)
{
    const char *other;
    struct cluster_call_task *task = read_command(call, &other);

    if (task != NULL && other[0] != '\0') {
        task->task.address = other;
        cluster_call_run(call, task, cluster_meet, finish);
    } else if (task != NULL) {
        cluster_call_run(call, task, cluster_move, finish);
    }
}
