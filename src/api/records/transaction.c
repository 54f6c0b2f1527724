/* transaction.c - POST /2.0/transactions: many operations in one request to the store. */
#include "api/handlers.h"

#include "api/query.h"
#include "api/records/backends.h"
#include "api/records/explanation.h"
#include "api/records/transaction_body.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "records/frontends/lease_index.h"
#include "rules/text.h"
#include "store/tx_steps.h"

#include <inttypes.h>

_Static_assert(TRANSACTION_OPS_MAX <= STORE_RESULT_SIZE_MAX / RECORD_OP_NOTE_SIZE_MAX,
               "a replayed transaction needs all its notes");

struct transaction {
    struct store_request base; /* Its result is the notes of the operations. */
    struct transaction_body body;
    struct lifecycle_origin origin;
    struct lease_table *leases;
    struct explanation
        *explanations; /* One for each operation if the body explains; in base.arena. */
};

/* One run of a transaction. */
struct run {
    const struct transaction *transaction;
    struct store_tx *tx;
    struct record_run records;
    struct store_steps steps;
    struct explainer explainer;
};

/* -- On the store's thread ------------------------------------------------- */

/* A step names the fields of the record, and the project, network and owner that don't fit. Makes
 * the field of its ERROR one of the operation. */
static int locate_error(struct error *error)
{
    if (error->field[0] == '\0') {
        return error->code == ERROR_NOT_FOUND ? error_in_field(error, "name") : (int)error->code;
    }
    return text_in_words(error->field, "project network owner")
               ? (int)error->code
               : transaction_error_in(error, "record");
}

/* VIEW is NULL if the record doesn't exist. */
static int check_precondition(const struct transaction_op *t, const struct record_view *view,
                              struct error *error)
{
    if (view == NULL) {
        /* The step of another change reports the missing record. */
        const bool may_create = record_op_is_for_files(&t->op) ||
                                (t->op.ref.backend != NULL && t->op.type == RECORD_OP_UPDATE);
        bool must_exist = t->op.type == RECORD_OP_CHECK ? t->if_revision != IF_REVISION_ABSENT
                                                        : may_create && t->if_revision > 0;

        if (!must_exist) {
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

/* As check_precondition() for a record that exists. An apply leaves leased backends alone, so their
 * changes don't count for it. */
static int check_revision(struct store_tx *tx, const struct transaction_op *t,
                          const struct record_view *view, struct error *error)
{
    bool is_same = false;
    int rv = ERROR_NONE;

    if (t->op.type == RECORD_OP_APPLY && t->op.collection->kind == RECORD_LOAD_BALANCER &&
        t->if_revision > 0 && t->if_revision != view->revision) {
        rv = lease_index_is_same_since(tx, view->object, t->if_revision, &is_same, error);
    }
    return rv != ERROR_NONE || is_same ? rv : check_precondition(t, view, error);
}

/* Reads the record as it is before the operation, if the operation, its precondition, the limits or
 * the explanation need it. The object of VIEW stays NULL otherwise, and if there is none. */
static int inspect(struct run *run, const struct transaction_op *t, struct record_view *view,
                   struct error *error)
{
    const struct record_op *op = &t->op;
    const bool is_check = op->type == RECORD_OP_CHECK;
    const bool is_needed =
        is_check || record_op_is_for_files(op) || t->if_revision != IF_REVISION_NONE ||
        !record_kind_is_frontend(op->collection->kind) || run->transaction->body.explains;
    int rv;

    if (op->type == RECORD_OP_CREATE || !is_needed) {
        return ERROR_NONE;
    }
    rv = record_op_find(op, run->tx, view, error);
    if (rv == ERROR_NOT_FOUND) {
        error_clear(error);
        return check_precondition(t, NULL, error);
    }
    if (rv != ERROR_NONE) {
        return locate_error(error);
    }
    run->steps.n_config_keys += is_check ? 0 : view->n_config_rows;
    return check_revision(run->tx, t, view, error);
}

static const struct record_view *if_found(const struct record_view *view)
{
    return view->object != NULL ? view : NULL;
}

/* Sets BEFORE, which is zeroed, as inspect() does. */
static int run_op(struct run *run, const struct transaction_op *t, struct record_view *before,
                  struct error *error)
{
    int rv = record_op_check_rights(&t->op, run->tx, error);

    if (rv == ERROR_NONE) {
        rv = inspect(run, t, before, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = record_op_run(&t->op, if_found(before), &run->records, run->tx, error);
    return rv != ERROR_NONE ? locate_error(error) : db_tx_flush(run->tx->db, error);
}

/* False for an error of the server, of which no operation is the cause. */
static bool is_refusal(int rv)
{
    return rv != ERROR_NONE && error_http_status((enum error_code)rv) < 499;
}

/* Runs the operation with INDEX, and undoes it if it is refused. */
static int explain_op(struct run *run, size_t index, struct warnings *warnings, struct error *error)
{
    const struct transaction_op *t = &run->transaction->body.ops[index];
    struct explanation *explanation = &run->transaction->explanations[index];
    struct store_tx *tx = run->tx;
    const size_t n_logged = store_tx_changes(tx).size;
    const size_t notes_size = run->records.notes.size;
    struct record_view before = {0};
    struct store_step step;
    struct error refusal;
    int rv = store_step_begin(tx, &step, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (t->refusal != NULL) {
        *error = *t->refusal;
    }
    rv = t->refusal != NULL ? (int)error->code : run_op(run, t, &before, error);
    explanation->revision = before.revision;
    if (rv == ERROR_NONE) {
        rv =
            explain_success(&run->explainer, &t->op, if_found(&before),
                            store_tx_changes_since(tx, n_logged), warnings, tx, explanation, error);
        return rv != ERROR_NONE ? rv : store_step_keep(tx, error);
    }
    if (!is_refusal(rv)) {
        return rv;
    }
    refusal = *error;
    error_clear(error);
    transaction_error_in_op(&refusal, index);
    run->records.notes.size = notes_size;
    record_op_skip(&t->op, if_found(&before), &run->records);
    if (t->op.type == RECORD_OP_CREATE) {
        address_cache_close(&run->records.addresses); /* It may have the address as used. */
    }
    rv = store_step_undo(&step, tx, error);
    return rv != ERROR_NONE ? rv : explain_refusal(&run->explainer, &refusal, explanation, error);
}

/* What an operation reads is freed at its end, so that memory doesn't grow with their number. */
static int run_in_scratch(struct run *run, size_t index, struct error *error)
{
    const struct transaction_body *body = &run->transaction->body;
    struct arena *arena = run->tx->arena;
    struct record_view before = {0};
    struct warnings warnings = {0};
    struct arena scratch = {0};
    int rv;

    record_run_share_network(&run->records, &body->ops[index].op);
    run->tx->arena = &scratch;
    run->records.warnings =
        body->explains && !body->ops[index].op.ref.is_checked ? &warnings : NULL;
    rv = body->explains ? explain_op(run, index, &warnings, error)
                        : run_op(run, &body->ops[index], &before, error);
    run->records.warnings = NULL;
    run->tx->arena = arena;
    buffer_close(&warnings.texts);
    arena_close(&scratch);
    return rv != ERROR_NONE ? rv : store_steps_check(&run->steps, run->tx, error);
}

static int run_transaction(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct transaction *t = (struct transaction *)request;
    struct run run = {.transaction = t,
                      .tx = tx,
                      .records = {.origin = &t->origin},
                      .steps = store_steps_begin(tx),
                      .explainer = {.arena = tx->arena, .omits_after = t->body.omits_after}};
    int rv = ERROR_NONE;

    if (t->body.explains) {
        t->explanations = arena_calloc(tx->arena, t->body.n_ops, sizeof *t->explanations);
        if (t->explanations == NULL) {
            return error_no_memory(error);
        }
    }
    for (size_t i = 0; rv == ERROR_NONE && i < t->body.n_ops; i++) {
        rv = run_in_scratch(&run, i, error);
        if (is_refusal(rv)) {
            transaction_error_in_op(error, i);
        }
    }
    if (rv == ERROR_NONE && t->body.is_dry_run) {
        rv = store_steps_undo(&run.steps, tx, error);
    }
    for (size_t i = 0; rv == ERROR_NONE && !t->body.is_dry_run && i < t->body.n_ops; i++) {
        rv = backend_op_renew(&t->body.ops[i].op, t->leases, error);
    }
    return record_run_end(&run.records, request, tx, rv, error);
}

/* -- On the loop ----------------------------------------------------------- */

/* EXPLANATION may be NULL. */
static void write_result(struct json_writer *w, const struct record_op *op,
                         const struct record_result *result, const struct explanation *explanation)
{
    const bool is_backend = op->collection == &api_backends;
    enum record_kind kind = op->collection->kind;

    json_write_object_begin(w);
    json_write_member(w, "kind", is_backend ? "backend" : record_kind_name(kind));
    json_write_member(w, "project", result->project);
    json_write_member(w, "network", kind == RECORD_NETWORK ? result->name : op->ref.network);
    if (is_backend) {
        json_write_member(w, "load_balancer", result->name);
    }
    json_write_member(w, "name", is_backend ? op->ref.backend : result->name);
    json_write_bool_member(w, "changed", result->is_changed);
    if (explanation != NULL) {
        explanation_write(w, explanation);
    }
    json_write_object_end(w);
}

static void finish(struct api_call *call, struct store_request *done)
{
    const struct transaction *t = (const struct transaction *)done;
    const struct transaction_body *body = &t->body;
    struct json_writer *w = &call->response.json;
    /* A dry run is never stored, so a stored result is that of another request. */
    const char *notes = body->is_dry_run && done->replayed ? NULL : done->result;
    bool changed_cluster = false;

    response_begin_call(call);
    json_write_object_begin(w);
    json_write_integer_member(w, "revision", done->revision);
    json_write_bool_member(w, "dry_run", body->is_dry_run);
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
        write_result(w, &body->ops[i].op, &result, body->explains ? &t->explanations[i] : NULL);
        changed_cluster |=
            result.is_changed && !record_kind_is_watched(body->ops[i].op.collection->kind);
    }
    if (changed_cluster && !body->is_dry_run && call->api->cluster != NULL) {
        cluster_refresh(call->api->cluster);
    }
    json_write_array_end(w);
    json_write_object_end(w);
    response_send(&call->response, call, NULL, done->revision);
}

#define WRITE                                                                                      \
    .is_write = true, .get_etag = relay_get_no_etag, .run = run_transaction, .finish = finish

static const struct request_type real_run = {WRITE};
static const struct request_type dry_run = {WRITE, .is_dry_run = true};

void handle_transactions_post(struct api_call *call)
{
    struct transaction *t = api_alloc(call, sizeof *t);
    struct http_request *http = call->http;
    size_t n_renewals = 0;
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
    for (size_t i = 0; i < t->body.n_ops; i++) {
        if (t->body.ops[i].refusal == NULL) {
            record_op_require_schema(&t->body.ops[i].op, call);
            record_op_suit_client(&t->body.ops[i].op, http);
            n_renewals += backend_op_renews(&t->body.ops[i].op);
        }
    }
    if (renewal_limit_admit(call, n_renewals, &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    t->leases = call->api->backend_leases;
    lifecycle_get_origin(call, &t->origin);
    api_submit(call, &t->base, "transaction", t->body.is_dry_run ? &dry_run : &real_run);
}
