#include "lbstate/transaction.h"

#include "base/utf8.h"
#include "client/call.h"
#include "client/fail.h"
#include "client/kind.h"

#include <stdlib.h>
#include <string.h>

struct lbstate_transaction {
    struct buffer operations; /* JSON objects with commas between them. */
    struct json_writer writer;
    int n_operations;
    struct lbstate_problem failure; /* Of the first operation that couldn't be added. */
};

_Static_assert(sizeof(struct lbstate_operation_result) == LBSTATE_SLOTS * sizeof(uint64_t),
               "The size is part of the ABI");

#define IN_OPERATION(FIELD) offsetof(struct lbstate_operation_result, FIELD)
#define IN_RESULT(FIELD)    offsetof(struct lbstate_transaction_result, FIELD)

static const struct shape_field operation_fields[] = {
    {.name = "kind", .type = SHAPE_ENUM, .offset = IN_OPERATION(kind), .words = kind_words},
    {.name = "project", .type = SHAPE_TEXT, .offset = IN_OPERATION(project)},
    {.name = "network", .type = SHAPE_TEXT, .offset = IN_OPERATION(network)},
    {.name = "name", .type = SHAPE_TEXT, .offset = IN_OPERATION(name)},
    {.name = "changed", .type = SHAPE_BOOL, .offset = IN_OPERATION(changed)},
    {.name = "load_balancer", .type = SHAPE_TEXT, .offset = IN_OPERATION(load_balancer)},
    {.name = NULL},
};

static const struct shape operation_shape = {sizeof(struct lbstate_operation_result),
                                             operation_fields};

static const struct shape_field result_fields[] = {
    {.name = "revision", .type = SHAPE_INTEGER, .offset = IN_RESULT(revision)},
    {.name = "results",
     .type = SHAPE_OBJECTS,
     .offset = IN_RESULT(results),
     .count_offset = IN_RESULT(n_results),
     .items = &operation_shape},
    {.name = NULL},
};

static const struct shape result_shape = {sizeof(struct lbstate_transaction_result), result_fields};

int lbstate_transaction_new(struct lbstate_transaction **ret_transaction,
                            struct lbstate_problem *problem)
{
    struct lbstate_transaction *transaction = calloc(1, sizeof *transaction);

    problem_clear(problem);
    if (transaction == NULL) {
        return client_no_memory(&problem->error);
    }
    json_writer_init(&transaction->writer, &transaction->operations, false);
    *ret_transaction = transaction;
    return LBSTATE_OK;
}

void lbstate_transaction_free(struct lbstate_transaction *transaction)
{
    if (transaction != NULL) {
        buffer_close(&transaction->operations);
        free(transaction);
    }
}

void lbstate_transaction_result_free(struct lbstate_transaction_result *result)
{
    free(result);
}

/* Writes the member unless NAME is NULL. False: NAME isn't UTF-8. */
static bool write_name(struct json_writer *w, const char *key, const char *name)
{
    if (name != NULL) {
        json_write_member(w, key, name);
    }
    return name == NULL || utf8_valid(name, strlen(name));
}

static int write_operation(struct json_writer *w, const char *op, const struct place *place,
                           const char *name, const char *owner, int64_t if_revision,
                           const void *record, struct lbstate_problem *problem)
{
    if (place->kind == NULL) {
        return client_fail(&problem->error, LBSTATE_INVALID, "The kind of record is unknown");
    }
    if (place->kind->collection == NULL) {
        return client_fail(&problem->error, LBSTATE_INVALID,
                           "Records of this kind can only be watched");
    }
    if (place->kind->parent == KIND_IN_LOAD_BALANCER && place->load_balancer == NULL) {
        return client_fail(&problem->error, LBSTATE_INVALID,
                           "The operation names no load balancer");
    }
    json_write_object_begin(w);
    json_write_member(w, "op", op);
    json_write_member(w, "kind", lbstate_kind_name(place->kind->id));
    if (!write_name(w, "project", place->project) || !write_name(w, "network", place->network) ||
        !write_name(w, "load_balancer", place->load_balancer) || !write_name(w, "name", name) ||
        !write_name(w, "owner", owner)) {
        return client_fail(&problem->error, LBSTATE_INVALID, "A name isn't valid UTF-8");
    }
    if (if_revision != LBSTATE_ANY_REVISION) {
        json_write_integer_member(w, "if_revision", if_revision);
    }
    if (record != NULL) {
        json_write_key(w, "record");
        if (shape_encode(w, place->kind->shape, record, problem) != LBSTATE_OK) {
            return problem_in_field(problem, "record");
        }
    }
    json_write_object_end(w);
    return buffer_failed(w->buffer) ? client_no_memory(&problem->error) : LBSTATE_OK;
}

static void add(struct lbstate_transaction *transaction, const char *op, const struct place *place,
                const char *name, const char *owner, int64_t if_revision, const void *record)
{
    struct lbstate_problem *failure = &transaction->failure;

    if (failure->error.code != LBSTATE_OK) {
        return;
    }
    failure->operation = transaction->n_operations++;
    if (transaction->n_operations > LBSTATE_OPERATIONS_MAX) {
        client_fail(&failure->error, LBSTATE_TOO_LARGE, "A transaction has at most %d operations",
                    LBSTATE_OPERATIONS_MAX);
    } else if (write_operation(&transaction->writer, op, place, name, owner, if_revision, record,
                               failure) == LBSTATE_INVALID) {
        problem_in_field(failure, "operations[%d]", failure->operation);
    }
}

void kind_add_create(struct lbstate_transaction *transaction, const struct place *place,
                     const char *owner, const void *record)
{
    add(transaction, "create", place, NULL, owner, LBSTATE_ANY_REVISION, record);
}

void kind_add_update(struct lbstate_transaction *transaction, const struct place *place,
                     const void *record)
{
    kind_add_put(transaction, place, record, kind_record_revision(place->kind, record));
}

void kind_add_put(struct lbstate_transaction *transaction, const struct place *place,
                  const void *record, int64_t if_revision)
{
    add(transaction, "update", place, kind_record_name(place->kind, record), NULL, if_revision,
        record);
}

void kind_add_patch(struct lbstate_transaction *transaction, const struct place *place,
                    const void *record, int64_t if_revision)
{
    add(transaction, "patch", place, kind_record_name(place->kind, record), NULL, if_revision,
        record);
}

void kind_add_delete(struct lbstate_transaction *transaction, const struct place *place,
                     const char *name, int64_t if_revision)
{
    add(transaction, "delete", place, name, NULL, if_revision, NULL);
}

void kind_add_check(struct lbstate_transaction *transaction, const struct place *place,
                    const char *name, int64_t if_revision)
{
    add(transaction, "check", place, name, NULL, if_revision, NULL);
}

void lbstate_transaction_delete(struct lbstate_transaction *transaction, enum lbstate_kind kind,
                                const char *project, const char *network, const char *name,
                                int64_t if_revision)
{
    const struct place place = {kind_find(kind), project, network, NULL};

    kind_add_delete(transaction, &place, name, if_revision);
}

void lbstate_transaction_check(struct lbstate_transaction *transaction, enum lbstate_kind kind,
                               const char *project, const char *network, const char *name,
                               int64_t if_revision)
{
    const struct place place = {kind_find(kind), project, network, NULL};

    kind_add_check(transaction, &place, name, if_revision);
}

static int send_transaction(struct lbstate_client *client,
                            const struct lbstate_transaction *transaction, bool is_dry_run,
                            struct lbstate_transaction_result **ret_result,
                            struct lbstate_problem *problem)
{
    struct lbstate_request request = {
        .method = "POST", .path = "/2.0/transactions", .project = client_settings(client)->project};
    struct buffer body = {0};
    int rv;

    if (transaction->failure.error.code != LBSTATE_OK) {
        *problem = transaction->failure;
        return (int)problem->error.code;
    }
    problem_clear(problem);
    buffer_printf(&body, "{\"dry_run\":%s,\"operations\":[", is_dry_run ? "true" : "false");
    buffer_append(&body, transaction->operations.data, transaction->operations.size);
    buffer_append_string(&body, "]}");
    request.body = buffer_string(&body);
    rv = request.body != NULL
             ? client_call_for(client, &request, !is_dry_run, &result_shape, ret_result, problem)
             : client_no_memory(&problem->error);
    buffer_close(&body);
    return rv;
}

int lbstate_transaction_commit(struct lbstate_client *client,
                               const struct lbstate_transaction *transaction,
                               struct lbstate_transaction_result **ret_result,
                               struct lbstate_problem *problem)
{
    return send_transaction(client, transaction, false, ret_result, problem);
}

int lbstate_transaction_dry_run(struct lbstate_client *client,
                                const struct lbstate_transaction *transaction,
                                struct lbstate_transaction_result **ret_result,
                                struct lbstate_problem *problem)
{
    return send_transaction(client, transaction, true, ret_result, problem);
}
