#include "api/cluster/cluster_call.h"

#include "api/lifecycle.h"
#include "api/relay/relay.h"
#include "api/requestor.h"
#include "api/response.h"
#include "api/url.h"
#include "base/log.h"
#include "rules/records/cluster_member.h"
#include "rules/records/project.h"

bool cluster_call_check(struct api_call *call, const char *message)
{
    struct error error;

    if (api_is_clustered(call->api)) {
        return true;
    }
    error_set(&error, ERROR_INVALID, "%s", message);
    response_error(call, &error);
    return false;
}

bool cluster_call_check_clustered(struct api_call *call)
{
    return cluster_call_check(call, "Server is not clustered");
}

void cluster_call_raft_roles(const struct cluster_status *status,
                             struct cluster_raft_roles *ret_roles)
{
    *ret_roles = (struct cluster_raft_roles){0};
    if (status->leads) {
        ret_roles->names[ret_roles->n_names++] = CLUSTER_ROLE_LEADER;
    }
    if (status->in_raft && status->role == RAFT_VOTER) {
        ret_roles->names[ret_roles->n_names++] = CLUSTER_ROLE_VOTER;
    }
    if (status->in_raft && status->role == RAFT_STANDBY) {
        ret_roles->names[ret_roles->n_names++] = CLUSTER_ROLE_STANDBY;
    }
}

uint64_t cluster_call_deadline_us(const struct api_call *call)
{
    return call->http->received_us +
           ((uint64_t)call->api->timeout_ms + call->extra_ms) * UINT64_C(1000);
}

static void submit(struct api_call *call, struct cluster_call_task *task);

bool cluster_call_has_begun(const struct api_call *call)
{
    return call->is_repeated || relay_is_repeated(call->http);
}

bool cluster_call_handle_failure(struct api_call *call, struct cluster_task *task)
{
    if (task->error.code == ERROR_NOT_LEADER && call->type != NULL && call->type->changes_cluster) {
        if (relay_is_relayed(call->http)) {
            response_not_leader(call, task->has_begun);
            return false;
        }
        call->is_repeated = task->has_begun;
        return true;
    }
    if (task->has_begun && error_http_status(task->error.code) > 500) {
        /* These statuses promise that nothing was changed. */
        error_prefix(&task->error, "The change was begun, but may be incomplete: ");
        task->error.code = ERROR_UNKNOWN_OUTCOME;
    }
    log_event(LOG_LEVEL_WARNING, "api", "A change of the cluster failed",
              LOG_TEXT("path", call->http->path), LOG_TEXT("error", error_name(task->error.code)),
              LOG_TEXT("detail", task->error.message));
    response_error(call, &task->error);
    return false;
}

static void on_done(struct cluster_task *done)
{
    struct cluster_call_task *task = done->data;

    if (done->error.code == ERROR_NONE ||
        (task->ends_absent && done->error.code == ERROR_NOT_FOUND && done->has_begun)) {
        task->finish(task->call);
    } else if (cluster_call_handle_failure(task->call, done)) {
        submit(task->call, task);
    }
}

void cluster_call_run(struct api_call *call, struct cluster_call_task *task,
                      void (*start)(struct cluster *cluster, struct cluster_task *task),
                      void (*finish)(struct api_call *call))
{
    task->call = call;
    task->finish = finish;
    task->task.data = task;
    task->task.done = on_done;
    task->task.deadline_us = cluster_call_deadline_us(call);
    start(call->api->cluster, &task->task);
}

static void start_on_leader(struct api_call *call, struct store_request *done)
{
    struct cluster_call_task *task = (struct cluster_call_task *)done;

    task->task.has_begun = cluster_call_has_begun(call);
    cluster_call_run(call, task, task->start, task->finish);
}

static void submit(struct api_call *call, struct cluster_call_task *task)
{
    static const struct request_type type = {
        .changes_cluster = true, .run = store_member_get_all, .finish = start_on_leader};

    task->members = (struct store_member_request){0};
    api_submit(call, &task->members.base, task->name, &type);
}

void cluster_call_run_on_leader(struct api_call *call, struct cluster_call_task *task,
                                const char *name,
                                void (*start)(struct cluster *cluster, struct cluster_task *task),
                                void (*finish)(struct api_call *call))
{
    task->start = start;
    task->finish = finish;
    task->name = name;
    submit(call, task);
}

void cluster_call_describe_member(struct lifecycle_change *change, const char *action,
                                  const char *name)
{
    change->action = action;
    change->project = PROJECT_DEFAULT;
    url_append(&change->source, NULL, "/1.0/cluster/members/{}", name);
}

void cluster_call_report(struct api_call *call, struct lifecycle_change *change)
{
    struct requestor requestor;

    requestor_get(call->http, &requestor);
    cluster_refresh(call->api->cluster);
    log_event(
        LOG_LEVEL_INFO, "api", "Changed the cluster", LOG_TEXT("action", change->action),
        LOG_TEXT("user", requestor.username),
        LOG_TEXT("source", buffer_failed(&change->source) ? "" : buffer_string(&change->source)),
        LOG_TEXT("old_name", change->old_name == NULL ? "" : change->old_name));
}

void cluster_call_changed(struct api_call *call, const struct store_request *done)
{
    struct lifecycle_change change = {0};

    call->type->describe(call, done, &change);
    cluster_call_report(call, &change);
    buffer_close(&change.source);
}

void cluster_call_operation(struct api_call *call, const char *description, int64_t revision)
{
    const struct operation *operation;
    struct error error;

    if (operations_add(&call->api->operations, description, clock_monotonic_us(), &operation,
                       &error) != ERROR_NONE) {
        response_error(call, &error);
    } else {
        operation_publish(operation, api_location(call->api), &call->api->events);
        operation_respond(call, operation, revision);
    }
}
