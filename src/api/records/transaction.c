/* transaction.c - POST /2.0/transactions: many operations in one request to the store. */
#include "api/handlers.h"

#include "api/query.h"
#include "api/records/transaction_body.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "store/tx_steps.h"

#include <inttypes.h>
#include <string.h>

_Static_assert(TRANSACTION_OPS_MAX <= STORE_RESULT_SIZE_MAX / RECORD_OP_NOTE_SIZE_MAX,
               "a replayed transaction needs all its notes");

struct transaction {
    struct store_request base; /* Its result is the notes of the operations. */
    struct transaction_body body;
    struct lifecycle_origin origin;
};

/* -- On the store's thread ------------------------------------------------- */

/* A step names the fields of the record, and the project and network that it doesn't find. Makes the
 * field of its ERROR one of the operation. */
static int locate_error(struct error *error)
{
    if (error->field[0] == '\0') {
        return error->code == ERROR_NOT_FOUND ? error_in_field(error, "name") : (int)error->code;
    }
    return strcmp(error->field, "project") == 0 || strcmp(error->field, "network") == 0
               ? (int)error->code
               : transaction_error_in(error, "record");
}

/* VIEW is NULL if the record doesn't exist. */
static int check_precondition(const struct transaction_op *t, const struct record_view *view,
                              struct error *error)
{
    if (view == NULL) {
        /* The step of a change reports the missing record. */
        if (t->op.type != RECORD_OP_CHECK || t->if_revision == IF_REVISION_ABSENT) {
            return ERROR_NONE;
        }
        error_set(error, ERROR_PRECONDITION, "The record doesn't exist");
        return error_in_field(error, "%s",
                              t->if_revision == IF_REVISION_NONE ? "name" : "if_revision");
    }
    if (t->if_revision == IF_REVISION_NONE || t->if_revision == view->revision) {
        return ERROR_NONE;
    }
    error_set(error, ERROR_PRECONDITION, "The record has revision %" PRId64, view->revision);
    return error_in_field(error, "if_revision");
}

/* Reads the record as it is before the operation, for the precondition and the limits. */
static int inspect(const struct transaction_op *t, struct store_steps *steps, struct store_tx *tx,
                   struct error *error)
{
    const struct record_op *op = &t->op;
    const bool is_check = op->type == RECORD_OP_CHECK;
    struct record_view view;
    int rv;

    if (op->type == RECORD_OP_CREATE ||
        (op->collection->v2.is_frontend && !is_check && t->if_revision == IF_REVISION_NONE)) {
        return ERROR_NONE;
    }
    rv = record_op_find(op, tx, &view, error);
    if (rv == ERROR_NOT_FOUND) {
        error_clear(error);
        return check_precondition(t, NULL, error);
    }
    if (rv != ERROR_NONE) {
        return locate_error(error);
    }
    steps->n_config_keys += is_check ? 0 : view.n_config_rows;
    return check_precondition(t, &view, error);
}

/* What an operation reads is freed at its end, so that memory doesn't grow with their number. */
static int run_op(const struct transaction_op *t, struct record_run *run, struct store_steps *steps,
                  struct store_tx *tx, struct error *error)
{
    struct arena *arena = tx->arena;
    struct arena scratch = {0};
    int rv;

    tx->arena = &scratch;
    rv = inspect(t, steps, tx, error);
    if (rv == ERROR_NONE && record_op_run(&t->op, run, tx, error) != ERROR_NONE) {
        rv = locate_error(error);
    }
    tx->arena = arena;
    arena_close(&scratch);
    return rv != ERROR_NONE ? rv : store_steps_check(steps, tx, error);
}

static int run_transaction(struct store_request *request, struct store_tx *tx, struct error *error)
{
    const struct transaction *t = (const struct transaction *)request;
    struct store_steps steps = store_steps_begin(tx);
    struct record_run run = {.origin = &t->origin};
    int rv = ERROR_NONE;

    for (size_t i = 0; rv == ERROR_NONE && i < t->body.n_ops; i++) {
        rv = run_op(&t->body.ops[i], &run, &steps, tx, error);
        /* No operation is the cause of an error of the server. */
        if (rv != ERROR_NONE && error_http_status(error->code) < 499) {
            transaction_error_in_op(error, i);
        }
    }
    if (rv == ERROR_NONE && t->body.is_dry_run) {
        rv = store_steps_undo(&steps, tx, error);
    }
    return record_run_end(&run, request, tx, rv, error);
}

/* -- On the loop ----------------------------------------------------------- */

static void write_result(struct json_writer *w, const struct record_op *op,
                         const struct record_result *result)
{
    enum record_kind kind = op->collection->v2.kind;

    json_write_object_begin(w);
    json_write_member(w, "kind", record_kind_name(kind));
    json_write_member(w, "project", result->project);
    json_write_member(w, "network", kind == RECORD_NETWORK ? result->name : op->ref.network);
    json_write_member(w, "name", result->name);
    json_write_key(w, "changed");
    json_write_bool(w, result->is_changed);
    json_write_object_end(w);
}

static void finish(struct api_call *call, struct store_request *done)
{
    const struct transaction_body *body = &((const struct transaction *)done)->body;
    struct json_writer *w = &call->response.json;
    const char *notes = done->result;

    response_begin_call(call);
    json_write_object_begin(w);
    json_write_key(w, "revision");
    json_write_integer(w, done->revision);
    json_write_key(w, "dry_run");
    json_write_bool(w, body->is_dry_run);
    json_write_key(w, "results");
    json_write_array_begin(w);
    for (size_t i = 0; i < body->n_ops; i++) {
        struct record_result result;
        struct error error;

        if (record_op_read_note(&body->ops[i].op, &notes, &result, &error) != ERROR_NONE) {
            response_discard(&call->response);
            response_error(call, &error);
            return;
        }
        write_result(w, &body->ops[i].op, &result);
    }
    json_write_array_end(w);
    json_write_object_end(w);
    response_send(&call->response, call, NULL, done->revision);
}

void handle_transactions_post(struct api_call *call)
{
    struct transaction *t = api_alloc(call, sizeof *t);
    struct http_request *http = call->http;
    struct error error;

    if (t == NULL) {
        return;
    }
    if (query_check(http, "project", &error) != ERROR_NONE ||
        transaction_body_read(http->body, http->body_size, call->project, &http->arena, &t->body,
                              &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    lifecycle_get_origin(call, &t->origin);
    call->is_dry_run = t->body.is_dry_run;
    call->get_etag = relay_get_no_etag;
    api_submit(call, &t->base, STORE_WRITE, "transaction", run_transaction, finish);
}
