/* call_v1.c - decodes a request of /1.0 into an operation, and encodes its result as Incus does. */
#include "api/records/record_call.h"

#include "api/cluster/cluster_call.h"
#include "api/https.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "rules/keys/config_key.h"

#include <string.h>

static const struct record_op *op_of(const struct store_request *request)
{
    return &((const struct record_call *)request)->op;
}

/* A list of URLs needs the users only for a filter on them. */
static bool list_needs_users(const struct api_call *call)
{
    const char *filter = http_query_get(call->http, "filter");

    return api_is_recursive(call) || (filter != NULL && strstr(filter, "used_by") != NULL);
}

static int decode(struct api_call *call, struct store_request *request, struct error *error)
{
    struct record_call *r = (struct record_call *)request;
    struct record_op *op = &r->op;
    const char *target = http_query_get(call->http, "target");
    int rv;

    op->is_v1 = true;
    if (op->type == RECORD_OP_LIST) {
        op->all_projects = config_is_true(http_query_get(call->http, "all-projects"));
        op->with_users = list_needs_users(call);
    } else if (op->type == RECORD_OP_CHECK) {
        op->with_users = true;
    } else {
        lifecycle_get_origin(call, &r->origin);
        op->target = target != NULL && target[0] != '\0' ? target : NULL;
        op->forced_by = config_is_true(http_query_get(call->http, "force")) ? &r->origin : NULL;
    }
    rv = record_op_prepare_v1(op, call->http, error);
    if (rv == ERROR_NONE) {
        record_op_require_schema(op, call);
    }
    return rv;
}

/* -- Reads ----------------------------------------------------------------- */

static int run_list(struct store_request *request, struct store_tx *tx, struct error *error)
{
    const struct record_op *op = op_of(request);

    return op->collection->list.run(op->request, tx, error);
}

static int write_list(struct api_call *call, struct store_request *done, struct store_tx *tx,
                      struct error *error)
{
    const struct collection_v1 *v1 = &call->collection->v1;
    const struct store_request *list = op_of(done)->request;

    (void)tx;
    return list_write(call, &v1->format, list, v1->count(list), error);
}

static int write_found(struct api_call *call, struct store_request *done, struct store_tx *tx,
                       struct error *error)
{
    const struct collection_v1 *v1 = &call->collection->v1;
    const struct store_request *get = op_of(done)->request;

    (void)tx;
    if (v1->write_whole != NULL) {
        v1->write_whole(&call->response.json, get);
    } else {
        v1->format.write_record(&call->response.json, get, 0);
    }
    return v1->etag(get, call->etag, error);
}

/* -- Writes ---------------------------------------------------------------- */

static int get_etag(const struct api_call *call, struct store_request *request, struct store_tx *tx,
                    char ret_etag[ETAG_SIZE], struct error *error)
{
    int rv = record_call_find(request, tx, error);

    return rv != ERROR_NONE ? rv
                            : call->collection->v1.etag(op_of(request)->request, ret_etag, error);
}

/* The result is the record's own project; there is none if the record isn't in a project. */
static int run_write(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct record_call *r = (struct record_call *)request;
    struct record_run run = {.origin = &r->origin};
    int rv = record_op_run(&r->op, NULL, &run, tx, error);

    record_run_close(&run);
    request->result = rv == ERROR_NONE ? r->op.request->result : NULL;
    return rv;
}

static struct buffer locate(const struct store_request *done)
{
    return record_op_describe(op_of(done), done->result).source;
}

/* A member that has relayed a rename answers with an operation of its own, because the client asks
 * that member about it. */
static void finish_relayed(struct api_call *call, const struct peer_request *answer)
{
    cluster_call_operation(call, call->collection->v1.rename_operation, relay_revision(answer));
}

static void finish_relayed_settings(struct api_call *call, const struct peer_request *answer)
{
    https_respond_when_applied(call, relay_revision(answer));
}

static void finish_write(struct api_call *call, struct store_request *done)
{
    const struct collection_v1 *v1 = &call->collection->v1;

    if (v1->changed != NULL) {
        struct lifecycle_change change = record_op_describe(op_of(done), done->result);

        v1->changed(call, &change);
        buffer_close(&change.source);
    }
    if (call->type->status == 201) {
        struct buffer url = locate(done);

        response_created(call, &url, done->revision);
    } else if (call->type->status == 202) {
        cluster_call_operation(call, v1->rename_operation, done->revision);
    } else if (call->collection->kind == RECORD_SERVER) {
        https_respond_when_applied(call, done->revision);
    } else {
        response_empty(call, done->revision);
    }
}

/* -- The types of requests ------------------------------------------------- */

#define READ  .reads_records = true, .is_cached = true, .finish = response_send_written
#define WRITE .is_write = true, .run = run_write, .finish = finish_write

/* A request without PREPARE is decoded at once, so a bad body is reported before a bad header. */
static const struct request_type types[] = {
    [RECORD_OP_LIST] = {READ, .run = run_list, .write = write_list},
    [RECORD_OP_CHECK] = {READ, .run = record_call_find, .write = write_found},
    [RECORD_OP_CREATE] = {WRITE, .prepare = decode, .get_etag = relay_get_no_etag, .status = 201,
                          .locate = locate},
    [RECORD_OP_RENAME] = {WRITE, .get_etag = get_etag, .status = 201, .locate = locate},
    [RECORD_OP_UPDATE] = {WRITE, .prepare = decode, .get_etag = get_etag},
    [RECORD_OP_PATCH] = {WRITE, .prepare = decode, .get_etag = get_etag},
    [RECORD_OP_DELETE] = {WRITE, .prepare = decode, .get_etag = get_etag},
};

/* Incus answers before it checks such a rename, and reports errors in the operation. lbstate answers
 * with the error. */
static const struct request_type rename_as_operation = {WRITE, .get_etag = get_etag, .status = 202,
                                                        .finish_relayed = finish_relayed};

static const struct request_type change_settings = {WRITE, .get_etag = get_etag,
                                                    .finish_relayed = finish_relayed_settings};

static const struct request_type *type_of(const struct record_op *op)
{
    if (op->type == RECORD_OP_RENAME && op->collection->v1.rename_operation != NULL) {
        return &rename_as_operation;
    }
    return op->collection->kind == RECORD_SERVER ? &change_settings : &types[op->type];
}

void call_v1_submit(struct api_call *call, struct record_call *r)
{
    const struct collection_v1 *v1 = &call->collection->v1;
    const struct request_type *type = type_of(&r->op);
    struct error error;

    if (v1->needs_cluster && !api_is_clustered(call->api)) {
        api_fail(call, ERROR_INVALID, "This server is not clustered");
    } else if (type->prepare == NULL && decode(call, &r->base, &error) != ERROR_NONE) {
        response_error(call, &error);
    } else {
        api_submit(call, &r->base, record_op_step(&r->op)->name, type);
    }
}
