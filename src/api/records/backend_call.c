/* backend_call.c - the handlers of /2.0/networks/NETWORK/load-balancers/ADDRESS/backends/NAME. */
#include "api/handlers.h"

#include "api/query.h"
#include "api/records/backends.h"
#include "api/records/record_call.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "api/url.h"
#include "base/utf8.h"
#include "entity/network_frontend.mapper.h"
#include "rules/records/body.h"
#include "store/schema.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* A larger backend isn't stored with the result, so a replayed write can't answer with it. */
#define STORED_BACKEND_SIZE_MAX (STORE_RESULT_SIZE_MAX - 1024)

struct backend_call {
    /* The result of a write is the operation's note. After a put there follow 1 if the backend is new or
     * else 0, a blank, its revision, a blank, and the backend. */
    struct store_request base;
    struct record_op op;
    struct lifecycle_origin origin;
    struct lease_table *leases;
};

/* -- On the store's thread ------------------------------------------------- */

static int find(struct store_request *request, struct store_tx *tx, struct error *error)
{
    return store_backend_get(((struct backend_call *)request)->op.request, tx, error);
}

static int write_found(struct api_call *call, struct store_request *done, struct store_tx *tx,
                       struct error *error)
{
    const struct backend_resource *found =
        backend_op_request(&((struct backend_call *)done)->op)->found;

    (void)tx;
    (void)error;
    call_v2_format_etag(found->revision, call->etag);
    backend_resource_v2_0_to_json(&call->response.json, found);
    return ERROR_NONE;
}

static int get_etag(const struct api_call *call, struct store_request *request, struct store_tx *tx,
                    char ret_etag[ETAG_SIZE], struct error *error)
{
    int rv = find(request, tx, error);

    (void)call;
    if (rv == ERROR_NONE) {
        call_v2_format_etag(
            backend_op_request(&((struct backend_call *)request)->op)->found->revision, ret_etag);
    }
    return rv;
}

static void add_backend(struct buffer *result, const struct store_backend_request *r)
{
    struct json_writer w;
    size_t size;

    buffer_printf(result, "%d %" PRId64 " ", r->is_new, r->found->revision);
    size = result->size;
    json_writer_init(&w, result, false);
    backend_resource_v2_0_to_json(&w, r->found);
    if (result->size > STORED_BACKEND_SIZE_MAX) {
        result->size = size;
    }
}

static int run_write(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct backend_call *b = (struct backend_call *)request;
    struct record_run run = {.origin = &b->origin};
    int rv = record_op_run(&b->op, NULL, &run, tx, error);

    if (rv == ERROR_NONE && b->op.type != RECORD_OP_DELETE) {
        add_backend(&run.notes, backend_op_request(&b->op));
        rv = backend_op_renew(&b->op, b->leases, error);
    }
    return record_run_end(&run, request, tx, rv, error);
}

/* -- On the loop ----------------------------------------------------------- */

/* REST follows the note in the result. */
static void send_backend(struct api_call *call, const struct backend_call *b,
                         const struct record_result *result, const char *rest)
{
    struct json_writer *w = &call->response.json;
    struct buffer location = {0};
    char *text;
    const bool is_new = strtol(rest, &text, 10) != 0;
    const int64_t revision = strtoll(text, &text, 10);

    text += *text == ' ';
    response_begin_call(call);
    if (*text != '\0') {
        json_write_raw(w, text, strlen(text));
    } else if (!b->base.replayed) {
        backend_resource_v2_0_to_json(w, backend_op_request(&b->op)->found);
    } else {
        json_write_object_begin(w);
        json_write_member(w, "name", b->op.ref.backend);
        json_write_integer_member(w, "revision", revision);
        json_write_object_end(w);
    }
    call_v2_format_etag(revision, call->etag);
    if (!is_new) {
        response_send(&call->response, call, call->etag, b->base.revision);
        return;
    }
    url_append(&location, result->project, "/2.0/networks/{}/load-balancers/{}/backends/{}",
               b->op.ref.network, result->name, b->op.ref.backend);
    response_send_created(call, &location, b->base.revision);
}

static void finish_write(struct api_call *call, struct store_request *done)
{
    const struct backend_call *b = (const struct backend_call *)done;
    struct record_result result;
    const char *rest = call_v2_read_result(call, &b->op, done, &result);

    if (rest != NULL) {
        send_backend(call, b, &result, rest);
    }
}

static int decode(struct http_request *http, struct record_op *op, struct error *error)
{
    json_t *record = NULL;
    int rv =
        query_check(http, op->type == RECORD_OP_CHECK ? "project consistency" : "project", error);

    /* Other names come from JSON, which has no other encoding. */
    if (rv == ERROR_NONE && !utf8_valid(op->ref.backend, strlen(op->ref.backend))) {
        error_set(error, ERROR_INVALID, "name: expected UTF-8");
        return error_in_field(error, "name");
    }
    if (rv == ERROR_NONE && record_op_has_body(op)) {
        rv = body_v2_parse(http->body, http->body_size, &record, error);
    }
    if (rv == ERROR_NONE) {
        rv = record_op_prepare(op, record, &http->arena, error);
    }
    json_decref(record);
    return rv;
}

static int prepare_write(struct api_call *call, struct backend_call *b, struct error *error)
{
    const char *if_match = http_header_get(call->http, "If-Match");
    struct store_backend_request *r = backend_op_request(&b->op);

    r->must_exist = if_match != NULL && if_match[0] != '\0';
    r->fingerprint = call->fingerprint;
    b->leases = call->api->backend_leases;
    record_op_require_schema(&b->op, call);
    lifecycle_get_origin(call, &b->origin);
    return renewal_limit_admit(call, backend_op_renews(&b->op) ? 1 : 0, error);
}

static void submit(struct api_call *call, enum record_op_type op_type,
                   const struct request_type *type)
{
    struct backend_call *b = api_alloc(call, sizeof *b);
    struct error error;

    if (b == NULL) {
        return;
    }
    b->op = (struct record_op){.type = op_type,
                               .collection = &api_backends,
                               .ref = {.project = call->project,
                                       .network = call->params[0],
                                       .name = call->params[1],
                                       .backend = call->params[2]}};
    if (decode(call->http, &b->op, &error) != ERROR_NONE ||
        (type->is_write && prepare_write(call, b, &error) != ERROR_NONE)) {
        response_error(call, &error);
        return;
    }
    api_submit(call, &b->base, record_op_step(&b->op)->name, type);
}

static const struct request_type read_type = {.reads_records = true,
                                              .leader_schema = SCHEMA_WITH_BACKEND_LEASES,
                                              .run = find,
                                              .write = write_found,
                                              .finish = response_send_written};
static const struct request_type write_type = {.is_write = true,
                                               .rarely_changes = true,
                                               .get_etag = get_etag,
                                               .run = run_write,
                                               .finish = finish_write};

void handle_backend_get(struct api_call *call)
{
    submit(call, RECORD_OP_CHECK, &read_type);
}

void handle_backend_put(struct api_call *call)
{
    submit(call, api_is_patch(call) ? RECORD_OP_PATCH : RECORD_OP_UPDATE, &write_type);
}

void handle_backend_delete(struct api_call *call)
{
    submit(call, RECORD_OP_DELETE, &write_type);
}
