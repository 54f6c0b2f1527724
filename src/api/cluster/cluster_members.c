/* cluster_members.c - /1.0/cluster/members. Runs on the leader, which knows the state of all
 * members. */
#include "api/handlers.h"

#include "api/cluster/cluster_call.h"
#include "api/lifecycle.h"
#include "api/records/list.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "api/traffic/assigner.h"
#include "api/url.h"
#include "base/clock.h"
#include "cluster/names.h"
#include "records/cluster/members.h"
#include "rules/name.h"
#include "rules/records/cluster_body.h"
#include "rules/records/cluster_member.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <time.h>

#define NOT_CLUSTERED "Server is not clustered"

/* A request to the store, and the data that its answer needs. */
struct members_call {
    struct store_member_request request;
    struct api_call *call;
    const char *action; /* Of the event of a write. */
    struct store_member_change change;
    struct cluster_raft_roles raft_roles;
    struct cluster_task task; /* evacuate: runs before and after the transaction. */
    int64_t revision;
    bool is_recorded; /* evacuate: the transaction has succeeded. */
};

static struct members_call *new_call(struct api_call *call)
{
    struct members_call *m;

    if (!cluster_call_check(call, NOT_CLUSTERED)) {
        return NULL;
    }
    m = api_alloc(call, sizeof *m);
    if (m != NULL) {
        m->call = call;
        m->request.name = call->params[0];
    }
    return m;
}

/* -- The JSON of a member -------------------------------------------------- */

/* Writes why a member is offline, in Incus' words. */
static void explain_silence(const struct cluster_status *status, char *out, size_t size)
{
    time_t since = (time_t)(clock_wall_s() - (int64_t)(status->silent_ms / 1000));
    struct tm date;
    char text[40];

    if (!status->known || localtime_r(&since, &date) == NULL ||
        strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S %z", &date) == 0) {
        snprintf(out, size, "No heartbeat since the present leader was elected");
        return;
    }
    snprintf(out, size, "No heartbeat for %llus (%s)",
             (unsigned long long)((status->silent_ms + 500) / 1000), text);
}

static const char *judge(const struct cluster_member *member, const struct cluster_status *status,
                         char *message, size_t size)
{
    if (strcmp(member->state, CLUSTER_MEMBER_EVACUATED) == 0) {
        snprintf(message, size, "Unavailable due to maintenance");
        return "Evacuated";
    }
    if (!status->in_raft) {
        snprintf(message, size, "Not a part of the database yet");
        return "Joining";
    }
    if (!status->online) {
        explain_silence(status, message, size);
        return "Offline";
    }
    if (status->outdated) {
        snprintf(message, size, "Needs updating to newer version");
        return "Blocked";
    }
    if (status->disk_full) {
        snprintf(message, size, "%s",
                 status->faults.disk == DISK_FAULT_READ_ONLY ? "Read-only disk: can't store changes"
                                                             : CLUSTER_DISK_FULL);
        return "Blocked";
    }
    if (status->stall[0] != '\0') {
        snprintf(message, size, "%s", status->stall);
        return "Blocked";
    }
    if (status->copy_trouble != COPY_TROUBLE_NONE) {
        snprintf(message, size, "%s", copy_trouble_describe(status->copy_trouble));
        return copy_trouble_blocks(status->copy_trouble) ? "Blocked" : "Online";
    }
    snprintf(message, size, "Fully operational");
    return "Online";
}

/* Adds the architecture to the leader's own status, because the leader gets no heartbeats from
 * itself. */
static void complete_own(struct cluster_status *status)
{
    struct utsname name;

    if (status->architecture[0] == '\0' && uname(&name) == 0) {
        snprintf(status->architecture, sizeof status->architecture, "%.15s", name.machine);
    }
}

static void write_member(struct json_writer *w, struct cluster *cluster,
                         const struct cluster_member *member)
{
    struct cluster_raft_roles roles;
    struct cluster_status status;
    char url[sizeof "https://" + MEMBER_ADDRESS_MAX];
    char message[128];
    const char *state;

    cluster_get_status(cluster, (uint64_t)member->id, &status);
    if ((uint64_t)member->id == cluster_own_id(cluster)) {
        complete_own(&status);
    }
    cluster_call_raft_roles(&status, &roles);
    state = judge(member, &status, message, sizeof message);
    snprintf(url, sizeof url, "https://%s", member->address);
    json_write_object_begin(w);
    cluster_member_write_changeable(w, member, roles.names, roles.n_names);
    json_write_member(w, "server_name", member->name);
    json_write_member(w, "url", url);
    json_write_bool_member(w, "database", roles.n_names > 0);
    json_write_member(w, "status", state);
    json_write_member(w, "message", message);
    json_write_member(w, "architecture", status.architecture);
    json_write_object_end(w);
}

/* -- Reading --------------------------------------------------------------- */

static void write_record(struct json_writer *w, const struct store_request *done, size_t i)
{
    const struct members_call *m = (const struct members_call *)done;
    struct cluster *cluster = m->call->api->cluster;

    write_member(w, cluster, &m->request.members[i]);
}

static void append_url(struct buffer *url, const struct store_request *done, size_t i)
{
    url_append(url, NULL, "/1.0/cluster/members/{}",
               ((const struct store_member_request *)done)->members[i].name);
}

static const struct filter_field fields[] = {
    {.name = "roles", .type = FILTER_STRINGS},
    {.name = "failure_domain", .type = FILTER_STRING},
    {.name = "description", .type = FILTER_STRING},
    {.name = "config", .type = FILTER_MAP},
    {.name = "groups", .type = FILTER_STRINGS},
    {.name = "server_name", .type = FILTER_STRING},
    {.name = "url", .type = FILTER_STRING},
    {.name = "database", .type = FILTER_BOOL},
    {.name = "status", .type = FILTER_STRING},
    {.name = "message", .type = FILTER_STRING},
    {.name = "architecture", .type = FILTER_STRING},
    {0},
};

static const struct list list = {
    .fields = fields,
    .write_record = write_record,
    .append_url = append_url,
};

static void finish_list(struct api_call *call, struct store_request *done)
{
    list_send(call, &list, done, ((const struct store_member_request *)done)->n_members);
}

void handle_cluster_members_get(struct api_call *call)
{
    static const struct request_type type = {.run = store_member_get_all, .finish = finish_list};
    struct members_call *m = new_call(call);

    if (m != NULL) {
        api_submit(call, &m->request.base, "cluster_member_list", &type);
    }
}

static const struct cluster_member *find(const struct store_member_request *r, const char *name)
{
    for (size_t i = 0; i < r->n_members; i++) {
        if (strcmp(r->members[i].name, name) == 0) {
            return &r->members[i];
        }
    }
    return NULL;
}

static void finish_get(struct api_call *call, struct store_request *done)
{
    const struct members_call *m = (const struct members_call *)done;
    const struct cluster_member *member = find(&m->request, call->params[0]);
    struct cluster *cluster = call->api->cluster;
    struct cluster_raft_roles roles;
    struct cluster_status status;
    struct response response;
    char etag[ETAG_SIZE];
    struct error error;

    if (member == NULL) {
        error_set(&error, ERROR_NOT_FOUND, "Cluster member not found");
        response_error(call, &error);
        return;
    }
    cluster_get_status(cluster, (uint64_t)member->id, &status);
    cluster_call_raft_roles(&status, &roles);
    if (cluster_member_etag(member, roles.names, roles.n_names, etag, &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    response_begin(&response);
    write_member(&response.json, cluster, member);
    response_send(&response, call, etag, done->revision);
}

void handle_cluster_member_get(struct api_call *call)
{
    static const struct request_type type = {.run = store_member_get_all, .finish = finish_get};
    struct members_call *m = new_call(call);

    if (m != NULL) {
        api_submit(call, &m->request.base, "cluster_member_get", &type);
    }
}

/* -- Changing -------------------------------------------------------------- */

/* Parses the body. Returns false if the call has been answered. */
static bool read_body(struct api_call *call, const struct cluster_object_body **ret_body)
{
    struct cluster_object_body *body = api_alloc(call, sizeof *body);
    struct error error;

    if (body == NULL) {
        return false;
    }
    if (body_cluster_object(call->http->body, call->http->body_size, &call->http->arena, body,
                            &error) != ERROR_NONE) {
        response_error(call, &error);
        return false;
    }
    *ret_body = body;
    return true;
}

/* Stores the member's roles in Raft, which its ETag covers. A missing member has none; the
 * transaction reports that it is missing. */
static void set_raft_roles(struct members_call *m)
{
    struct cluster *cluster = m->call->api->cluster;
    const struct directory *directory = cluster_directory(cluster);
    const struct directory_member *member = directory_by_name(directory, m->request.name);
    struct cluster_status status;

    if (member != NULL) {
        cluster_get_status(cluster, member->id, &status);
        cluster_call_raft_roles(&status, &m->raft_roles);
    }
    directory_free(directory);
    m->change.raft_roles = m->raft_roles.names;
    m->change.n_raft_roles = m->raft_roles.n_names;
}

static int get_etag(const struct api_call *call, struct store_request *request, struct store_tx *tx,
                    char ret_etag[ETAG_SIZE], struct error *error)
{
    const struct cluster_raft_roles *roles = &((struct members_call *)request)->raft_roles;
    struct store_member_request all = {.name = NULL};
    const struct cluster_member *member;
    int rv = store_member_get_all(&all.base, tx, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    member = find(&all, call->params[0]);
    return member == NULL
               ? error_set(error, ERROR_NOT_FOUND, "Cluster member not found")
               : cluster_member_etag(member, roles->names, roles->n_names, ret_etag, error);
}

static void describe(const struct api_call *call, const struct store_request *done,
                     struct lifecycle_change *change)
{
    const struct members_call *m = (const struct members_call *)done;
    const char *new_name = m->request.new_name;

    cluster_call_describe_member(change, m->action, new_name != NULL ? new_name : call->params[0]);
    change->old_name = new_name != NULL ? call->params[0] : NULL;
}

static void finish_change(struct api_call *call, struct store_request *done)
{
    cluster_call_changed(call, done);
    response_empty(call, done->revision);
}

static void change(struct api_call *call, bool patch)
{
    static const struct request_type type = {.is_write = true,
                                             .get_etag = get_etag,
                                             .run = store_member_update,
                                             .describe = describe,
                                             .finish = finish_change};
    struct members_call *m = new_call(call);
    const struct cluster_object_body *body;

    if (m == NULL || !read_body(call, &body)) {
        return;
    }
    m->change = (struct store_member_change){
        .description = body->has_description || !patch ? body->description : NULL,
        .roles = body->roles,
        .n_roles = body->n_roles,
        .has_roles = body->has_roles || !patch,
        .groups = body->groups,
        .n_groups = body->n_groups,
        .has_groups = body->has_groups || !patch,
        .config = &body->config,
        .merge_config = patch,
    };
    if (body->has_failure_domain || !patch) {
        m->change.failure_domain =
            body->failure_domain[0] == '\0' ? CLUSTER_FAILURE_DOMAIN_DEFAULT : body->failure_domain;
    }
    set_raft_roles(m);
    m->request.change = &m->change;
    m->action = "cluster-member-updated";
    api_submit(call, &m->request.base, "cluster_member_update", &type);
}

void handle_cluster_member_put(struct api_call *call)
{
    change(call, false);
}

void handle_cluster_member_patch(struct api_call *call)
{
    change(call, true);
}

void handle_cluster_member_post(struct api_call *call)
{
    static const struct request_type type = {.is_write = true,
                                             .get_etag = get_etag,
                                             .run = store_member_rename,
                                             .describe = describe,
                                             .finish = finish_change};
    struct members_call *m = new_call(call);
    const struct cluster_object_body *body;
    struct error error;

    if (m == NULL || !read_body(call, &body)) {
        return;
    }
    if (name_validate(body->server_name, &error) != ERROR_NONE ||
        member_name_check(body->server_name, &error) != ERROR_NONE) {
        error_prefix(&error, "Invalid cluster member name: ");
        response_error(call, &error);
        return;
    }
    set_raft_roles(m);
    m->action = "cluster-member-renamed";
    m->request.new_name = body->server_name;
    api_submit(call, &m->request.base, "cluster_member_rename", &type);
}

/* -- Removal --------------------------------------------------------------- */

struct removal_call {
    struct cluster_call_task base;
    struct lifecycle_origin origin;
};

static struct lifecycle_change describe_removal(const struct api_call *call)
{
    struct lifecycle_change change = {0};

    cluster_call_describe_member(&change, "cluster-member-removed", call->params[0]);
    return change;
}

static int log_removal(struct cluster_task *task, struct store_tx *tx, struct error *error)
{
    const struct removal_call *removal = queue_object(task, struct removal_call, base.task);
    struct lifecycle_change change = describe_removal(removal->base.call);
    int rv = lifecycle_log(&removal->origin, &change, tx, error);

    buffer_close(&change.source);
    return rv;
}

static void finish_delete(struct api_call *call)
{
    struct lifecycle_change change = describe_removal(call);

    lifecycle_flush(call->api, 1);
    cluster_call_report(call, &change);
    buffer_close(&change.source);
    response_empty(call, 0);
}

/* Checks the conditions, which may be NULL, against the ETag that MEMBER has with STATUS. */
static int check_etag(const char *if_match, const char *if_none_match,
                      const struct cluster_member *member, const struct cluster_status *status,
                      struct error *error)
{
    struct cluster_raft_roles roles;
    char etag[ETAG_SIZE];
    int rv;

    cluster_call_raft_roles(status, &roles);
    rv = cluster_member_etag(member, roles.names, roles.n_names, etag, error);
    return rv != ERROR_NONE ? rv : relay_check_etag(if_match, if_none_match, etag, error);
}

/* The ETag covers the roles in Raft, which an interrupted removal or its election has changed. */
static bool matches_with_any_role(const char *if_match, const struct cluster_member *member)
{
    static const struct cluster_status statuses[] = {
        {.in_raft = true, .role = RAFT_VOTER, .leads = true},
        {.in_raft = true, .role = RAFT_VOTER},
        {.in_raft = true, .role = RAFT_STANDBY},
        {.in_raft = true, .role = RAFT_SPARE},
    };
    struct error mismatch;

    for (size_t i = 0; i < sizeof statuses / sizeof statuses[0]; i++) {
        if (check_etag(if_match, NULL, member, &statuses[i], &mismatch) == ERROR_NONE) {
            return true;
        }
    }
    return false;
}

/* Checks If-Match and If-None-Match. This node leads, and has just read the record. */
static int check_removal(const struct cluster_call_task *removal, struct error *error)
{
    const struct http_request *http = removal->call->http;
    const struct cluster_member *member = find(&removal->members, removal->call->params[0]);
    const char *if_match = http_header_get(http, "If-Match");
    struct cluster_status status;

    if (member == NULL) {
        return ERROR_NONE; /* cluster_remove() reports the error. */
    }
    if (if_match != NULL && (if_match[0] == '\0' || (removal->task.has_begun &&
                                                     matches_with_any_role(if_match, member)))) {
        if_match = NULL;
    }
    cluster_get_status(removal->call->api->cluster, (uint64_t)member->id, &status);
    return check_etag(if_match, http_header_get(http, "If-None-Match"), member, &status, error);
}

static void start_removal(struct cluster *cluster, struct cluster_task *task)
{
    const struct cluster_call_task *removal = queue_object(task, struct cluster_call_task, task);

    if (check_removal(removal, &task->error) == ERROR_NONE) {
        cluster_remove(cluster, task);
    } else {
        task->done(task);
    }
}

void handle_cluster_member_delete(struct api_call *call)
{
    const char *force = http_query_get(call->http, "force");
    struct removal_call *removal;

    if (!cluster_call_check(call, NOT_CLUSTERED) ||
        (removal = api_alloc(call, sizeof *removal)) == NULL) {
        return;
    }
    lifecycle_get_origin(call, &removal->origin);
    removal->base.task.name = call->params[0];
    removal->base.task.force = force != NULL && strcmp(force, "1") == 0;
    removal->base.task.log_removal = log_removal;
    removal->base.ends_absent = true;
    cluster_call_run_on_leader(call, &removal->base, "cluster_member_remove", start_removal,
                               finish_delete);
}

/* -- Evacuation ------------------------------------------------------------ */

static void run_task(struct members_call *m,
                     void (*start)(struct cluster *cluster, struct cluster_task *task),
                     void (*done)(struct cluster_task *task))
{
    m->task = (struct cluster_task){.data = m,
                                    .name = m->call->params[0],
                                    .deadline_us = cluster_call_deadline_us(m->call),
                                    .has_begun = m->is_recorded || cluster_call_has_begun(m->call),
                                    .done = done};
    start(m->call->api->cluster, &m->task);
}

static void submit_evacuation(struct members_call *m);

/* Answers the evacuation once the member may be stopped. */
static void on_addresses_moved(struct cluster_task *task)
{
    struct members_call *m = task->data;

    if (task->error.code == ERROR_NONE) {
        cluster_call_operation(m->call, "Evacuating cluster member", m->revision);
    } else if (cluster_call_handle_failure(m->call, task)) {
        submit_evacuation(m);
    }
}

/* An evacuated leader hands over before it loses its vote, so the next leader must go on. */
static void on_settled(struct cluster_task *task)
{
    struct members_call *m = task->data;

    if (task->error.code == ERROR_NONE) {
        task->done = on_addresses_moved;
        assigner_settle(m->call->api, task, false);
    } else if (cluster_call_handle_failure(m->call, task)) {
        submit_evacuation(m);
    }
}

static void finish_evacuate(struct api_call *call, struct store_request *done)
{
    struct members_call *m = (struct members_call *)done;

    cluster_call_changed(call, done);
    m->revision = done->revision;
    m->is_recorded = true;
    run_task(m, cluster_settle, on_settled);
}

/* Answers with an operation of this member. The leader has one, too, but the client asks this
 * member about it. */
static void finish_evacuate_relayed(struct api_call *call, const struct peer_request *answer)
{
    cluster_call_operation(call, "Evacuating cluster member", relay_revision(answer));
}

static void on_majority_checked(struct cluster_task *task)
{
    static const struct request_type type = {.is_write = true,
                                             .changes_cluster = true,
                                             .status = 202,
                                             .run = store_member_update,
                                             .describe = describe,
                                             .finish = finish_evacuate,
                                             .finish_relayed = finish_evacuate_relayed};
    struct members_call *m = task->data;

    if (task->error.code == ERROR_NONE) {
        api_submit(m->call, &m->request.base, "cluster_member_evacuate", &type);
    } else if (cluster_call_handle_failure(m->call, task)) {
        submit_evacuation(m);
    }
}

/* Checks that the other members have a majority without the evacuated one. Runs on the leader. */
static void begin_evacuation(struct api_call *call, struct store_request *done)
{
    (void)call;
    run_task((struct members_call *)done, cluster_check_absence, on_majority_checked);
}

static void submit_evacuation(struct members_call *m)
{
    static const struct request_type type = {.changes_cluster = true,
                                             .run = store_member_get_all,
                                             .finish = begin_evacuation,
                                             .finish_relayed = finish_evacuate_relayed};

    api_submit(m->call, &m->request.base, "cluster_member_spare", &type);
}

static void finish_restore_relayed(struct api_call *call, const struct peer_request *answer)
{
    cluster_call_operation(call, "Restoring cluster member", relay_revision(answer));
}

static void finish_restore(struct api_call *call, struct store_request *done)
{
    cluster_call_changed(call, done);
    cluster_call_operation(call, "Restoring cluster member", done->revision);
}

/* Evacuates or restores a member. lbstate has no instances, so an evacuated member gives up its
 * roles in the database instead, and the mode, which is about instances, is ignored. */
void handle_cluster_member_state_post(struct api_call *call)
{
    static const struct request_type restore = {.is_write = true,
                                                .status = 202,
                                                .run = store_member_update,
                                                .describe = describe,
                                                .finish = finish_restore,
                                                .finish_relayed = finish_restore_relayed};
    struct members_call *m = new_call(call);
    struct cluster_action_body body;
    struct error error;
    bool evacuate;

    if (m == NULL) {
        return;
    }
    if (body_cluster_action(call->http->body, call->http->body_size, &call->http->arena, &body,
                            &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    evacuate = strcmp(body.action, "evacuate") == 0;
    if (!evacuate && strcmp(body.action, "restore") != 0) {
        error_set(&error, ERROR_INVALID, "Unknown action \"%s\"", body.action);
        response_error(call, &error);
        return;
    }
    set_raft_roles(m);
    m->change.state = evacuate ? CLUSTER_MEMBER_EVACUATED : "";
    m->request.change = &m->change;
    m->action = evacuate ? "cluster-member-evacuated" : "cluster-member-restored";
    if (evacuate) {
        submit_evacuation(m);
    } else {
        api_submit(call, &m->request.base, "cluster_member_restore", &restore);
    }
}
