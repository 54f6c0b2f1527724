/* frontends.c - networks/NETWORK/load-balancers and the like, in /1.0 and /2.0. */
#include "api/handlers.h"

#include "api/records/frontend_list.h"
#include "api/records/record_op.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "entity/network_frontend.mapper.h"
#include "records/backup/restore.h"
#include "records/frontends/frontends.h"
#include "records/traffic/traffic_health.h"
#include "rules/records/body.h"
#include "rules/records/etag.h"
#include "rules/traffic/health.h"

struct frontend_call {
    struct store_frontend_request request;
    struct frontend_body body;
};

static struct store_request *new_request(const struct record_op *op, struct arena *arena)
{
    struct frontend_call *f = arena_calloc(arena, 1, sizeof *f);

    if (f == NULL) {
        return NULL;
    }
    f->request.kind = op->collection->kind;
    f->request.project = op->ref.project;
    f->request.network = op->ref.network;
    f->request.listen_address = op->ref.name;
    f->request.owner = op->ref.owner;
    f->request.adopts = op->ref.adopts;
    f->request.is_from_file = op->type == RECORD_OP_APPLY;
    f->request.body = &f->body;
    f->request.patch = op->type == RECORD_OP_PATCH;
    f->request.is_exact = op->type == RECORD_OP_RESTORE;
    return &f->request.base;
}

static int read_body(struct store_request *request, struct http_request *http, struct error *error)
{
    struct frontend_call *f = (struct frontend_call *)request;

    return body_v1(record_entity(f->request.kind), http->body, http->body_size, &http->arena,
                   &f->body, error);
}

static const char *body_name(const struct store_request *request)
{
    return ((const struct frontend_call *)request)->body.frontend.listen_address;
}

static void write_record(struct json_writer *w, const struct store_request *done)
{
    const struct store_frontend_request *r = (const struct store_frontend_request *)done;

    json_type_write(w, record_entity(r->kind)->v1, r->record);
}

static int etag(const struct store_request *done, char out[ETAG_SIZE], struct error *error)
{
    const struct store_frontend_request *r = (const struct store_frontend_request *)done;

    return etag_record(record_entity(r->kind)->v1, r->record, out, error);
}

static const struct string_map *config_of_body(const struct store_request *request)
{
    return &((const struct frontend_call *)request)->body.frontend.config;
}

static struct record_view view(const struct store_request *done)
{
    const struct store_frontend_request *r = (const struct store_frontend_request *)done;

    return (struct record_view){r->record, r->own_project, *record_revision(r->kind, r->record), 0,
                                *record_owner(r->kind, r->record)};
}

#define DEFINE_COLLECTION(NAME, word, entity, name, path)                                          \
    const struct collection api_##word = {                                                         \
        .kind = RECORD_##NAME,                                                                     \
        .list = {#word "_list", store_frontend_list, NULL},                                        \
        .get = {#word "_get", store_frontend_get, NULL},                                           \
        .create = {#word "_create", store_frontend_create, "network-" name "-created"},            \
        .update = {#word "_update", store_frontend_update, "network-" name "-updated"},            \
        .delete = {#word "_delete", store_frontend_delete, "network-" name "-deleted"},            \
        .apply = store_frontend_update,                                                            \
        .restore = store_frontend_restore,                                                         \
        .new_request = new_request,                                                                \
        .body_offset = offsetof(struct frontend_call, body),                                       \
        .body_name = body_name,                                                                    \
        .body_config = config_of_body,                                                             \
        .view = view,                                                                              \
        .v1 = {.read_body = read_body,                                                             \
               .submit_list = frontend_list_submit,                                                \
               .format.fields =                                                                    \
                   (const struct filter_field[]){{.members = &entity##_v1_0_json}, {0}},           \
               .write_whole = write_record,                                                        \
               .etag = etag}};
FRONTEND_KINDS(DEFINE_COLLECTION)

static int write_state(struct api_call *call, struct store_request *done, struct store_tx *tx,
                       struct error *error)
{
    const struct store_frontend_request *r = (const struct store_frontend_request *)done;
    const struct network_frontend *lb = r->record;
    struct traffic_health health;
    int rv = store_health_get(tx, lb->network_id, lb->listen_address, &health, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    return load_balancer_health_to_json(&call->response.json,
                                        (const struct network_load_balancer *)lb, &health, error);
}

void handle_load_balancer_state_get(struct api_call *call)
{
    static const struct request_type type = {.reads_records = true,
                                             .run = store_frontend_get,
                                             .write = write_state,
                                             .finish = response_send_written};
    struct store_frontend_request *r = api_alloc(call, sizeof *r);

    if (r != NULL) {
        r->kind = RECORD_LOAD_BALANCER;
        r->project = call->project;
        r->network = call->params[0];
        r->listen_address = call->params[1];
        api_submit(call, &r->base, "load_balancer_state", &type);
    }
}
