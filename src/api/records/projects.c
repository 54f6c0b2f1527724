/* projects.c - /1.0/projects and /2.0/projects. */
#include "api/handlers.h"

#include "api/records/record_op.h"
#include "api/records/used_by.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "api/url.h"
#include "base/json_writer.h"
#include "entity/project.h"
#include "entity/project.mapper.h"
#include "records/backup/restore.h"
#include "records/projects/project_clear.h"
#include "records/projects/projects.h"
#include "rules/keys/config_key.h"
#include "rules/records/body.h"
#include "rules/records/etag.h"
#include "rules/records/project.h"
#include "rules/records/record_json.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

/* Returns the limit KEY, or -1 if there is none. A stored limit is valid. */
static int64_t limit_of(const struct project *project, const char *key)
{
    const char *value = string_map_get_or_empty(&project->config, key);
    uint64_t limit;

    return config_parse_size(value, &limit) ? (int64_t)limit : -1;
}

/* Writes {"resources": ...}, as in Incus; -1 means no limit. Only networks are counted, because
 * lbstate has no other objects with a limit. */
static void project_state_to_json(struct json_writer *w, const struct project *project,
                                  size_t n_networks)
{
    /* The order is that of a Go map in JSON. */
    static const char *const keys[] = {
        "limits.containers", "limits.cpu",      "limits.disk",      "limits.instances",
        "limits.memory",     "limits.networks", "limits.processes", "limits.virtual-machines",
    };

    json_write_object_begin(w);
    json_write_key(w, "resources");
    json_write_object_begin(w);
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        const char *resource = keys[i] + strlen("limits.");
        bool counts = strcmp(resource, "networks") == 0;

        json_write_key(w, resource);
        json_write_object_begin(w);
        json_write_integer_member(w, "Limit", limit_of(project, keys[i]));
        json_write_integer_member(w, "Usage", counts ? (int64_t)n_networks : 0);
        json_write_object_end(w);
    }
    json_write_object_end(w);
    json_write_object_end(w);
}

struct project_call {
    struct store_project_request request;
    struct project_body body;
    const struct lifecycle_origin *forced_by; /* As in struct record_op. */
};

static struct store_request *new_request(const struct record_op *op, struct arena *arena)
{
    struct project_call *p = arena_calloc(arena, 1, sizeof *p);

    if (p == NULL) {
        return NULL;
    }
    p->request = (struct store_project_request){.name = op->ref.name,
                                                .owner = op->ref.owner,
                                                .adopts = op->ref.adopts,
                                                .checks_empty_keys = op->type == RECORD_OP_APPLY,
                                                .body = &p->body,
                                                .patch = op->type == RECORD_OP_PATCH,
                                                .without_users = !op->with_users};
    p->forced_by = op->forced_by;
    return &p->request.base;
}

static int read_body(struct store_request *request, struct http_request *http, struct error *error)
{
    return body_project(http->body, http->body_size, &http->arena,
                        &((struct project_call *)request)->body, error);
}

static const char *body_name(const struct store_request *request)
{
    return ((const struct project_call *)request)->body.name;
}

static int finish_body(const struct record_op *op, struct error *error)
{
    const char *name = body_name(op->request);

    return record_op_gives_name(op) ? project_validate_name(name == NULL ? "" : name, error)
                                    : ERROR_NONE;
}

static const struct store_project *projects(const struct store_request *done)
{
    return ((const struct store_project_request *)done)->projects;
}

static size_t count(const struct store_request *done)
{
    return ((const struct store_project_request *)done)->n_projects;
}

static void write_record(struct json_writer *w, const struct store_request *done, size_t i)
{
    const struct store_project *p = &projects(done)[i];

    json_write_object_begin(w);
    json_write_key(w, "config");
    json_write_map(w, &p->project.config);
    json_write_member(w, "description", p->project.description);
    json_write_member(w, "name", p->project.name);
    json_write_key(w, "used_by");
    used_by_to_json(w, p->used_by, p->n_used_by);
    json_write_object_end(w);
}

static void append_record_url(struct buffer *url, const struct store_request *done, size_t i)
{
    url_append(url, NULL, "/1.0/projects/{}", projects(done)[i].project.name);
}

static const struct filter_field fields[] = {
    {.members = &project_v1_0_json},
    {.name = "used_by", .type = FILTER_STRINGS},
    {0},
};

static int etag(const struct store_request *done, char out[ETAG_SIZE], struct error *error)
{
    return etag_project(&projects(done)->project, out, error);
}

/* Logs an event for each record that TX has deleted so far. */
static int log_deletions(const struct lifecycle_origin *origin, struct store_tx *tx,
                         struct error *error)
{
    struct changes changes = store_tx_changes(tx);
    struct change change;
    int rv = ERROR_NONE;

    while (rv == ERROR_NONE && change_next(&changes, &change)) {
        const bool is_frontend = record_kind_is_frontend(change.kind);
        char action[64];
        struct lifecycle_change event = {.action = action, .project = change.project};

        if (change.type == CHANGE_DELETE && (is_frontend || change.kind == RECORD_NETWORK)) {
            snprintf(action, sizeof action, "%s%s-deleted", is_frontend ? "network-" : "",
                     record_kind_name(change.kind));
            url_append_record(&event.source, "/1.0", change.kind, change.project, change.network,
                              change.name);
            rv = lifecycle_log(origin, &event, tx, error);
            buffer_close(&event.source);
        }
    }
    return rv;
}

static int run_delete(struct store_request *request, struct store_tx *tx, struct error *error)
{
    const struct project_call *p = (const struct project_call *)request;
    int rv = ERROR_NONE;

    if (p->forced_by != NULL) {
        rv = store_project_clear(tx, p->request.name, error);
        if (rv == ERROR_NONE) {
            rv = log_deletions(p->forced_by, tx, error);
        }
    }
    if (rv == ERROR_TOO_LARGE) {
        return error_set(error, ERROR_TOO_LARGE,
                         "The project is too large to be deleted at once: first delete some of its "
                         "load balancers, forwards, floating addresses or networks");
    }
    return rv != ERROR_NONE ? rv : store_project_delete(request, tx, error);
}

static struct record_view view(const struct store_request *done)
{
    const struct project *project = &projects(done)->project;

    return (struct record_view){project, project->name, project->revision, project->config.n_pairs,
                                project->owner};
}

const struct collection api_projects = {
    .kind = RECORD_PROJECT,
    .list = {"project_list", store_project_list, NULL},
    .get = {"project_get", store_project_get, NULL},
    .create = {"project_create", store_project_create, "project-created"},
    .rename = {"project_rename", store_project_rename, "project-renamed"},
    .update = {"project_update", store_project_update, "project-updated"},
    .delete = {"project_delete", run_delete, "project-deleted"},
    .apply = store_project_apply,
    .restore = store_project_restore,
    .new_request = new_request,
    .body_offset = offsetof(struct project_call, body),
    .finish_body = finish_body,
    .body_name = body_name,
    .view = view,
    .v1 = {.read_body = read_body,
           .count = count,
           .format = {fields, write_record, append_record_url},
           .etag = etag,
           .rename_operation = "Renaming project"},
};

static void finish_state(struct api_call *call, struct store_request *done)
{
    const struct store_project *project = projects(done);
    struct response response;

    response_begin(&response);
    project_state_to_json(&response.json, &project->project, project->n_used_by);
    response_send(&response, call, NULL, done->revision);
}

void handle_project_state_get(struct api_call *call)
{
    static const struct request_type type = {.run = store_project_get, .finish = finish_state};
    struct store_project_request *r = api_alloc(call, sizeof *r);

    if (r != NULL) {
        r->name = call->params[0];
        api_submit(call, &r->base, "project_state", &type);
    }
}
