#include "api/records/transaction_body.h"

#include "rules/name.h"
#include "rules/records/body.h"
#include "rules/text.h"

#include <stdio.h>
#include <string.h>

static const char *const op_names[RECORD_OP_N_TYPES] = {
    [RECORD_OP_CREATE] = "create",   [RECORD_OP_UPDATE] = "update", [RECORD_OP_PATCH] = "patch",
    [RECORD_OP_DELETE] = "delete",   [RECORD_OP_CHECK] = "check",   [RECORD_OP_APPLY] = "apply",
    [RECORD_OP_RESTORE] = "restore",
};

int transaction_error_in(struct error *error, const char *path)
{
    size_t size = strlen(error->field);
    bool begins_with_field =
        size > 0 && strncmp(error->message, error->field, size) == 0 && error->message[size] == ':';

    if (begins_with_field) {
        error_prefix(error, "%s.", path);
        return error_in_field(error, "%s", path);
    }
    error_in_field(error, "%s", path);
    return error_prefix(error, "%s: ", error->field);
}

int transaction_error_in_op(struct error *error, size_t index)
{
    char path[sizeof "operations[]" + 20];

    snprintf(path, sizeof path, "operations[%zu]", index);
    return transaction_error_in(error, path);
}

static int refuse(const char *field, const char *reason, struct error *error)
{
    error_set(error, ERROR_INVALID, "%s: %s", field, reason);
    return error_in_field(error, "%s", field);
}

/* Checks that OBJECT is one, and has only FIELDS, which are separated by blanks. */
static int check_object(json_t *object, const char *fields, struct error *error)
{
    if (!json_is_object(object)) {
        return error_set(error, ERROR_INVALID, "expected an object");
    }
    for (void *i = json_object_iter(object); i != NULL; i = json_object_iter_next(object, i)) {
        const char *key = json_object_iter_key(i);

        if (!text_in_words(key, fields)) {
            return refuse(key, "unknown field", error);
        }
    }
    return ERROR_NONE;
}

/* *RET_TEXT is in ARENA; NULL if the field is absent or "". */
static int read_text(json_t *object, const char *field, struct arena *arena, const char **ret_text,
                     struct error *error)
{
    json_t *value = json_object_get(object, field);
    const char *text = value == NULL ? "" : json_string_value(value);

    if (text == NULL || strlen(text) != json_string_length(value)) {
        return refuse(field, "expected a string without NUL", error);
    }
    *ret_text = text[0] == '\0' ? NULL : arena_strdup(arena, text);
    return text[0] != '\0' && *ret_text == NULL ? error_no_memory(error) : ERROR_NONE;
}

/* True: the field is the string TEXT. */
static bool field_is(json_t *object, const char *field, const char *text)
{
    json_t *value = json_object_get(object, field);

    return json_string_length(value) == strlen(text) && strcmp(json_string_value(value), text) == 0;
}

static int read_type_and_kind(json_t *object, struct record_op *op, struct error *error)
{
    size_t type = 0;

    while (type < RECORD_OP_N_TYPES && !field_is(object, "op", op_names[type])) {
        type++;
    }
    if (type == RECORD_OP_N_TYPES) {
        return refuse("op", "expected create, update, patch, delete, check, apply or restore",
                      error);
    }
    op->type = (enum record_op_type)type;
    if (field_is(object, "kind", "backend")) {
        op->collection = &api_backends;
        return op->type == RECORD_OP_CREATE || record_op_is_for_files(op)
                   ? refuse("op", "expected update, patch, delete or check for a backend", error)
                   : ERROR_NONE;
    }
    for (enum record_kind kind = 0; kind < RECORD_N_NUMBERS; kind++) {
        if (api_collections[kind] != NULL && field_is(object, "kind", record_kind_name(kind)) &&
            (record_kind_is_watched(kind) || record_op_is_for_files(op))) {
            op->collection = api_collections[kind];
            return ERROR_NONE;
        }
    }
    return refuse("kind",
                  record_op_is_for_files(op)
                      ? "expected server, cluster-group, certificate, " KINDS_WITH_CALLS_TEXT
                      : "expected " KINDS_WITH_CALLS_TEXT,
                  error);
}

/* REF has the backend's name, and gets that of its load balancer. */
static int read_backend_ref(json_t *object, struct arena *arena, struct record_ref *ref,
                            struct error *error)
{
    int rv;

    ref->backend = ref->name;
    rv = read_text(object, "load_balancer", arena, &ref->name, error);
    return rv == ERROR_NONE && ref->name == NULL ? refuse("load_balancer", "missing", error) : rv;
}

static int read_ref(json_t *object, struct arena *arena, struct record_op *op, struct error *error)
{
    struct record_ref *ref = &op->ref;
    int rv = read_text(object, "project", arena, &ref->project, error);

    if (rv == ERROR_NONE) {
        rv = read_text(object, "network", arena, &ref->network, error);
    }
    if (rv == ERROR_NONE) {
        rv = read_text(object, "name", arena, &ref->name, error);
    }
    if (rv == ERROR_NONE && ref->name == NULL && op->type != RECORD_OP_CREATE &&
        !record_op_is_for_files(op)) {
        return refuse("name", "missing", error);
    }
    if (rv == ERROR_NONE && ref->network == NULL && record_kind_is_frontend(op->collection->kind)) {
        return refuse("network", "missing", error);
    }
    if (rv == ERROR_NONE && op->collection == &api_backends) {
        return read_backend_ref(object, arena, ref, error);
    }
    return rv == ERROR_NONE && json_object_get(object, "load_balancer") != NULL
               ? refuse("load_balancer", "only a backend is in a load balancer", error)
               : rv;
}

/* A project and a network may repeat their own names, as results and the lines of a watch do. */
static int check_parents(const struct record_op *op, bool names_project, struct error *error)
{
    const struct record_ref *ref = &op->ref;
    enum record_kind kind = op->collection->kind;

    if (!record_kind_is_watched(kind) && names_project) {
        return refuse("project", "a record of this kind is in no project", error);
    }
    if (kind == RECORD_PROJECT && names_project && !text_equal(ref->project, ref->name)) {
        return refuse("project", "a project is in no other project", error);
    }
    if (ref->network != NULL && !record_kind_is_frontend(op->collection->kind) &&
        !(kind == RECORD_NETWORK && text_equal(ref->network, ref->name))) {
        return refuse("network",
                      "only load balancers, forwards and floating addresses are in a network",
                      error);
    }
    return ERROR_NONE;
}

static int read_if_revision(json_t *object, struct transaction_op *t, struct error *error)
{
    json_t *value = json_object_get(object, "if_revision");

    t->if_revision = value == NULL ? IF_REVISION_NONE : json_integer_value(value);
    if (value == NULL) {
        return ERROR_NONE;
    }
    if (!json_is_integer(value) || t->if_revision < 0) {
        return refuse("if_revision", "expected a revision", error);
    }
    if (t->op.type == RECORD_OP_CREATE) {
        return refuse("if_revision", "a create has no precondition", error);
    }
    if (t->if_revision == 0 && t->op.type == RECORD_OP_CHECK) {
        t->if_revision = IF_REVISION_ABSENT;
    }
    return ERROR_NONE;
}

/* OBJECT is a create, an apply, or the record of a restore. */
static int read_owner(json_t *object, struct arena *arena, struct record_op *op,
                      struct error *error)
{
    int rv = read_text(object, "owner", arena, &op->ref.owner, error);

    return rv != ERROR_NONE || op->ref.owner == NULL ? rv
                                                     : name_validate_owner(op->ref.owner, error);
}

static int read_adopt(json_t *object, struct record_op *op, struct error *error)
{
    const json_t *adopt = json_object_get(object, "adopt");

    if (adopt != NULL && !json_is_boolean(adopt)) {
        return refuse("adopt", "expected true or false", error);
    }
    op->ref.adopts = json_is_true(adopt);
    return op->ref.adopts && (op->type != RECORD_OP_APPLY || op->ref.owner == NULL)
               ? refuse("adopt", "only an apply with an owner can adopt", error)
               : ERROR_NONE;
}

/* Only a plan may skip checks, because it stores nothing. */
static int read_checked(json_t *object, bool explains, struct record_op *op, struct error *error)
{
    const json_t *checked = json_object_get(object, "checked");

    if (checked != NULL && !json_is_boolean(checked)) {
        return refuse("checked", "expected true or false", error);
    }
    op->ref.is_checked = json_is_true(checked);
    return op->ref.is_checked && !explains ? refuse("checked", "only a plan can skip checks", error)
                                           : ERROR_NONE;
}

/* Completes the reference of an apply or a restore from its RECORD. */
static int read_ref_in_record(json_t *record, struct arena *arena, struct record_op *op,
                              struct error *error)
{
    const char *field = record_entity(op->collection->kind)->name_field;
    const char *name = "";
    int rv;

    if (!json_is_object(record)) {
        return error_set(error, ERROR_INVALID, "expected an object");
    }
    rv = field == NULL ? ERROR_NONE : read_text(record, field, arena, &name, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (name == NULL) {
        return refuse(field, "missing", error);
    }
    if (op->ref.name == NULL || field == NULL) {
        op->ref.name = name;
    }
    return op->type == RECORD_OP_RESTORE ? read_owner(record, arena, op, error) : ERROR_NONE;
}

static int read_record(json_t *object, struct arena *arena, struct record_op *op,
                       struct error *error)
{
    json_t *record = json_object_get(object, "record");

    if (record == NULL && record_op_has_body(op)) {
        return refuse("record", "missing", error);
    }
    if (record != NULL && !record_op_has_body(op)) {
        return refuse("record", "a delete and a check have none", error);
    }
    if (record_op_is_for_files(op) && read_ref_in_record(record, arena, op, error) != ERROR_NONE) {
        return transaction_error_in(error, "record");
    }
    return record_op_prepare(op, record, arena, error) == ERROR_NONE
               ? ERROR_NONE
               : transaction_error_in(error, "record");
}

/* Reads all but the type and the kind. */
static int read_arguments(json_t *object, const char *project, struct arena *arena,
                          struct transaction_op *t, struct error *error)
{
    struct record_op *op = &t->op;
    int rv = read_ref(object, arena, op, error);
    bool names_project = op->ref.project != NULL;

    op->ref.project = names_project ? op->ref.project : project;
    if (rv == ERROR_NONE) {
        rv = read_if_revision(object, t, error);
    }
    if (rv == ERROR_NONE && json_object_get(object, "owner") != NULL) {
        rv = op->type == RECORD_OP_CREATE || op->type == RECORD_OP_APPLY
                 ? read_owner(object, arena, op, error)
                 : refuse("owner", "only a create and an apply have one", error);
    }
    if (rv == ERROR_NONE) {
        rv = read_adopt(object, op, error);
    }
    if (rv == ERROR_NONE) {
        rv = read_record(object, arena, op, error);
    }
    return rv != ERROR_NONE ? rv : check_parents(op, names_project, error);
}

/* Moves ERROR into T. */
static int keep_refusal(struct transaction_op *t, struct arena *arena, struct error *error)
{
    struct error *refusal = arena_calloc(arena, 1, sizeof *refusal);

    if (refusal == NULL) {
        return error_no_memory(error);
    }
    *refusal = *error;
    error_clear(error);
    t->refusal = refusal;
    t->op.ref.name = t->op.ref.name == NULL ? "" : t->op.ref.name;
    return ERROR_NONE;
}

static int read_op(json_t *object, const char *project, bool explains, struct arena *arena,
                   struct transaction_op *t, struct error *error)
{
    int rv = check_object(
        object, "op kind project network load_balancer name if_revision owner adopt checked record",
        error);

    if (rv == ERROR_NONE) {
        rv = read_type_and_kind(object, &t->op, error);
    }
    if (rv == ERROR_NONE) {
        rv = read_checked(object, explains, &t->op, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = read_arguments(object, project, arena, t, error);
    return explains && rv != ERROR_NONE && rv != ERROR_NO_MEMORY ? keep_refusal(t, arena, error)
                                                                 : rv;
}

static int read_body(json_t *json, const char *project, struct arena *arena,
                     struct transaction_body *ret_body, struct error *error)
{
    json_t *dry_run = json_object_get(json, "dry_run");
    json_t *explain = json_object_get(json, "explain");
    json_t *omit_after = json_object_get(json, "omit_after");
    json_t *operations = json_object_get(json, "operations");
    struct transaction_body body = {.is_dry_run = json_is_true(dry_run),
                                    .explains = json_is_true(explain),
                                    .omits_after = json_is_true(omit_after),
                                    .n_ops = json_array_size(operations)};
    int rv = check_object(json, "dry_run explain omit_after operations", error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (dry_run != NULL && !json_is_boolean(dry_run)) {
        return refuse("dry_run", "expected true or false", error);
    }
    if (explain != NULL && !json_is_boolean(explain)) {
        return refuse("explain", "expected true or false", error);
    }
    if (omit_after != NULL && !json_is_boolean(omit_after)) {
        return refuse("omit_after", "expected true or false", error);
    }
    if (body.explains && !body.is_dry_run) {
        return refuse("explain", "only a dry run can explain", error);
    }
    if (!json_is_array(operations)) {
        return refuse("operations", "expected an array", error);
    }
    if (body.n_ops > TRANSACTION_OPS_MAX) {
        error_set(error, ERROR_TOO_LARGE, "operations: expected at most %d, found %zu",
                  TRANSACTION_OPS_MAX, body.n_ops);
        return error_in_field(error, "operations");
    }
    body.ops = arena_calloc(arena, body.n_ops, sizeof *body.ops);
    if (body.ops == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < body.n_ops; i++) {
        if (read_op(json_array_get(operations, i), project, body.explains, arena, &body.ops[i],
                    error) != ERROR_NONE) {
            return transaction_error_in_op(error, i);
        }
    }
    *ret_body = body;
    return ERROR_NONE;
}

int transaction_body_read(const char *text, size_t size, const char *project, struct arena *arena,
                          struct transaction_body *ret_body, struct error *error)
{
    json_t *json = NULL;
    int rv = body_v2_parse(text, size, &json, error);

    if (rv == ERROR_NONE) {
        rv = read_body(json, project, arena, ret_body, error);
    }
    json_decref(json);
    return rv;
}
