/* call_v2.c - decodes a request of /2.0 for one record into an operation, and encodes its result. */
#include "api/records/record_call.h"

#include "api/query.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "api/url.h"
#include "rules/name.h"
#include "rules/records/body.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A write that changes nothing logs no record. Its stored result has the record, up to this size. */
#define STORED_RECORD_SIZE_MAX (STORE_RESULT_SIZE_MAX - 1024)

void call_v2_format_etag(int64_t revision, char out[ETAG_SIZE])
{
    snprintf(out, ETAG_SIZE, "%" PRId64, revision);
}

static int decode(struct http_request *http, struct record_op *op, struct error *error)
{
    const char *parameters = op->type == RECORD_OP_CREATE  ? "project owner"
                             : op->type == RECORD_OP_CHECK ? "project consistency"
                                                           : "project";
    json_t *record = NULL;
    int rv = query_check(http, parameters, error);

    /* Not from the body, so that a copy of a record doesn't join the set of the original. */
    op->ref.owner = http_query_get(http, "owner");
    if (rv == ERROR_NONE && op->ref.owner != NULL) {
        rv = name_validate_owner(op->ref.owner, error);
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

/* -- Get ------------------------------------------------------------------- */

static int write_found(struct api_call *call, struct store_request *done, struct store_tx *tx,
                       struct error *error)
{
    const struct record_call *r = (const struct record_call *)done;

    (void)tx;
    (void)error;
    call_v2_format_etag(r->view.revision, call->etag);
    record_v2_write(&call->response.json, call->collection->kind, r->view.object);
    return ERROR_NONE;
}

/* -- Writes ---------------------------------------------------------------- */

static int get_etag(const struct api_call *call, struct store_request *request, struct store_tx *tx,
                    char ret_etag[ETAG_SIZE], struct error *error)
{
    int rv = record_call_find(request, tx, error);

    (void)call;
    if (rv == ERROR_NONE) {
        call_v2_format_etag(((struct record_call *)request)->view.revision, ret_etag);
    }
    return rv;
}

/* Reads the record that the write left as it was, and appends it to RESULT. */
static int add_unchanged(struct record_call *r, struct store_tx *tx, struct buffer *result,
                         struct error *error)
{
    struct buffer text = {0};
    struct json_writer w;
    int rv = record_call_find(&r->base, tx, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    json_writer_init(&w, &text, false);
    record_v2_write(&w, r->op.collection->kind, r->view.object);
    r->unchanged = buffer_failed(&text) ? NULL : arena_memdup(tx->arena, text.data, text.size);
    buffer_printf(result, "%" PRId64 " ", r->view.revision);
    buffer_append(result, text.data, text.size <= STORED_RECORD_SIZE_MAX ? text.size : 0);
    buffer_close(&text);
    return r->unchanged == NULL ? error_no_memory(error) : ERROR_NONE;
}

/* The result is the operation's note. If nothing was changed, the record's revision follows, then a
 * blank, and the record unless it is too large. */
static int run_write(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct record_call *r = (struct record_call *)request;
    struct record_run run = {.origin = &r->origin};
    int rv = record_op_run(&r->op, NULL, &run, tx, error);

    if (rv == ERROR_NONE && store_tx_changes(tx).size == 0) {
        rv = add_unchanged(r, tx, &run.notes, error);
    }
    return record_run_end(&run, request, tx, rv, error);
}

/* Finds the record as the write left it, and its revision. REST follows the note in the result.
 * Returns "" if the record is no longer known. */
static const char *find_text(const struct record_call *r, const struct record_result *result,
                             const char *rest, int64_t *ret_revision)
{
    struct changes changes = r->base.changes;
    struct change change;
    char *end;

    if (result->is_changed) {
        *ret_revision = r->base.revision;
        return changes.data != NULL && change_next(&changes, &change) ? change.record : "";
    }
    *ret_revision = strtoll(rest, &end, 10);
    return r->base.replayed ? end + (*end == ' ') : r->unchanged;
}

static void send_record(struct api_call *call, const struct record_call *r,
                        const struct record_result *result, const char *rest)
{
    const struct collection *collection = call->collection;
    struct json_writer *w = &call->response.json;
    struct buffer location = {0};
    int64_t revision;
    const char *text = find_text(r, result, rest, &revision);

    response_begin_call(call);
    if (text[0] != '\0') {
        json_write_raw(w, text, strlen(text));
    } else {
        json_write_object_begin(w);
        json_write_member(w, record_entity(collection->kind)->name_field, result->name);
        json_write_integer_member(w, "revision", revision);
        json_write_object_end(w);
    }
    call_v2_format_etag(revision, call->etag);
    if (r->op.type != RECORD_OP_CREATE) {
        response_send(&call->response, call, call->etag, r->base.revision);
        return;
    }
    url_append_record(&location, "/2.0", collection->kind, result->project, r->op.ref.network,
                      result->name);
    response_send_created(call, &location, r->base.revision);
}

const char *call_v2_read_result(struct api_call *call, const struct record_op *op,
                                const struct store_request *done, struct record_result *ret_result)
{
    const char *notes = done->result;
    struct error error;

    if (record_op_read_note(op, &notes, ret_result, &error) != ERROR_NONE) {
        response_error(call, &error);
        return NULL;
    }
    if (op->type == RECORD_OP_DELETE) {
        response_no_content(call, done->revision);
        return NULL;
    }
    return notes;
}

static void finish_write(struct api_call *call, struct store_request *done)
{
    const struct record_call *r = (const struct record_call *)done;
    struct record_result result;
    const char *rest = call_v2_read_result(call, &r->op, done, &result);

    if (rest != NULL) {
        send_record(call, r, &result, rest);
    }
}

/* -- The types of requests ------------------------------------------------- */

#define WRITE .is_write = true, .run = run_write, .finish = finish_write

static const struct request_type types[] = {
    [RECORD_OP_CHECK] = {.reads_records = true,
                         .is_cached = true,
                         .run = record_call_find,
                         .write = write_found,
                         .finish = response_send_written},
    [RECORD_OP_CREATE] = {WRITE, .get_etag = relay_get_no_etag},
    [RECORD_OP_UPDATE] = {WRITE, .get_etag = get_etag},
    [RECORD_OP_PATCH] = {WRITE, .get_etag = get_etag},
    [RECORD_OP_DELETE] = {WRITE, .get_etag = get_etag},
};

void call_v2_submit(struct api_call *call, struct record_call *r)
{
    const struct request_type *type = &types[r->op.type];
    struct error error;

    assert((size_t)r->op.type < sizeof types / sizeof types[0]);
    if (decode(call->http, &r->op, &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    if (type->is_write) {
        record_op_require_schema(&r->op, call);
        record_op_suit_client(&r->op, call->http);
        lifecycle_get_origin(call, &r->origin);
    }
    api_submit(call, &r->base, record_op_step(&r->op)->name, type);
}
