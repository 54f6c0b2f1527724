/* cluster_groups.c - /1.0/cluster/groups, and groups in transactions. */
#include "api/handlers.h"

#include "api/cluster/cluster_call.h"
#include "api/records/record_op.h"
#include "api/url.h"
#include "records/cluster/groups.h"
#include "rules/records/body.h"
#include "rules/records/cluster_body.h"
#include "rules/records/project.h"

static struct store_request *new_request(const struct record_op *op, struct arena *arena)
{
    struct store_group_request *r = arena_calloc(arena, 1, sizeof *r);

    if (r == NULL) {
        return NULL;
    }
    r->name = op->ref.name;
    r->patch = op->type == RECORD_OP_PATCH;
    r->checks_empty_keys = op->type == RECORD_OP_APPLY;
    return &r->base;
}

static int read_body(struct store_request *request, struct http_request *http, struct error *error)
{
    return body_cluster_object(http->body, http->body_size, &http->arena,
                               &((struct store_group_request *)request)->body, error);
}

static const char *body_name(const struct store_request *request)
{
    return ((const struct store_group_request *)request)->body.name;
}

static int finish_body(const struct record_op *op, struct error *error)
{
    return record_op_gives_name(op) ? store_group_check_name(body_name(op->request), error)
                                    : ERROR_NONE;
}

static const struct store_group *groups(const struct store_request *done)
{
    return ((const struct store_group_request *)done)->groups;
}

static size_t count(const struct store_request *done)
{
    return ((const struct store_group_request *)done)->n_groups;
}

/* Writes the JSON of a group. In lists config and used_by are null, as in Incus. */
static void write_group(struct json_writer *w, const struct store_group *group, bool whole)
{
    json_write_object_begin(w);
    json_write_member(w, "description", group->group.description);
    json_write_key(w, "members");
    json_write_strings(w, group->record.members, group->record.n_members);
    json_write_key(w, "config");
    whole ? json_write_map(w, &group->group.config) : json_write_null(w);
    json_write_member(w, "name", group->group.name);
    json_write_key(w, "used_by");
    whole ? json_write_strings(w, NULL, 0) : json_write_null(w);
    json_write_object_end(w);
}

static void write_record(struct json_writer *w, const struct store_request *done, size_t i)
{
    write_group(w, &groups(done)[i], false);
}

static void write_whole(struct json_writer *w, const struct store_request *done)
{
    write_group(w, groups(done), true);
}

static void append_record_url(struct buffer *url, const struct store_request *done, size_t i)
{
    url_append(url, NULL, "/1.0/cluster/groups/{}", groups(done)[i].group.name);
}

static const struct filter_field fields[] = {
    {.name = "description", .type = FILTER_STRING},
    {.name = "members", .type = FILTER_STRINGS},
    {.name = "name", .type = FILTER_STRING},
    {0},
};

/* Computes the ETag of the fields that a client may change. */
static int tag(const struct store_group *group, char out[ETAG_SIZE], struct error *error)
{
    struct buffer text = {0};
    struct json_writer w;
    int rv;

    json_writer_init(&w, &text, true);
    json_write_object_begin(&w);
    json_write_member(&w, "description", group->group.description);
    json_write_key(&w, "members");
    json_write_strings(&w, group->record.members, group->record.n_members);
    json_write_key(&w, "config");
    json_write_map(&w, &group->group.config);
    json_write_object_end(&w);
    rv = etag_text(&text, out, error);
    buffer_close(&text);
    return rv;
}

static int etag(const struct store_request *done, char out[ETAG_SIZE], struct error *error)
{
    return tag(groups(done), out, error);
}

/* -- In transactions, which also a server that isn't clustered takes ------- */

static int read_record(struct store_request *request, json_t *record, struct arena *arena,
                       struct error *error)
{
    struct cluster_group_body body;
    int rv = body_v2(record_entity(RECORD_CLUSTER_GROUP), record, arena, &body, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    ((struct store_group_request *)request)->body = (struct cluster_object_body){
        .name = body.name,
        .description = body.description,
        .config = body.config,
        .members = body.members,
        .n_members = body.n_members,
        .has_members = json_object_get(record, "members") != NULL,
    };
    return ERROR_NONE;
}

static struct record_view view(const struct store_request *done)
{
    const struct store_group *group = groups(done);

    return (struct record_view){.object = &group->record,
                                .project = PROJECT_DEFAULT,
                                .revision = group->group.revision,
                                .n_config_rows = group->record.config.n_pairs};
}

const struct collection api_cluster_groups = {
    .kind = RECORD_CLUSTER_GROUP,
    .list = {"cluster_group_list", store_group_list, NULL},
    .get = {"cluster_group_get", store_group_get, NULL},
    .create = {"cluster_group_create", store_group_create, "cluster-group-created"},
    .rename = {"cluster_group_rename", store_group_rename, "cluster-group-renamed"},
    .update = {"cluster_group_update", store_group_update, "cluster-group-updated"},
    .delete = {"cluster_group_delete", store_group_delete, "cluster-group-deleted"},
    .apply = store_group_apply,
    .restore = store_group_restore,
    .new_request = new_request,
    .read_record = read_record,
    .finish_body = finish_body,
    .body_name = body_name,
    .view = view,
    .v1 = {.needs_cluster = true,
           .read_body = read_body,
           .count = count,
           .format = {fields, write_record, append_record_url},
           .write_whole = write_whole,
           .etag = etag,
           .changed = cluster_call_report},
};
