#include "api/records/record_op.h"

#include "api/url.h"
#include "rules/project.h"
#include "store/frontends.h"

#include <assert.h>
#include <string.h>

/* The digit of a note is the sum of these. */
enum {
    NOTE_CHANGED = 1,
    NOTE_IN_DEFAULT = 2, /* The record is in the default project, not in the requested one. */
};

int record_run_end(struct record_run *run, struct store_request *request, struct store_tx *tx,
                   int rv, struct error *error)
{
    if (rv == ERROR_NONE) {
        const char *notes = buffer_string(&run->notes);

        request->result = notes == NULL ? NULL : arena_strdup(tx->arena, notes);
        rv = request->result == NULL ? error_no_memory(error) : ERROR_NONE;
    }
    address_cache_close(&run->addresses);
    buffer_close(&run->notes);
    return rv;
}

bool record_op_has_body(const struct record_op *op)
{
    return op->type != RECORD_OP_DELETE && op->type != RECORD_OP_CHECK;
}

const struct collection_step *record_op_step(const struct record_op *op)
{
    const struct collection *collection = op->collection;

    return op->type == RECORD_OP_CREATE   ? &collection->create
           : op->type == RECORD_OP_DELETE ? &collection->delete
           : op->type == RECORD_OP_CHECK  ? &collection->get
                                          : &collection->update;
}

static bool is_frontend(const struct record_op *op)
{
    return op->collection->v2.is_frontend;
}

/* Returns NAME, or ADDRESS with its canonical form if it is a listen address. */
static const char *canonical_name(const struct record_op *op, const char *name,
                                  char address[IP_TEXT_SIZE])
{
    struct ip ip;

    if (!is_frontend(op) || !ip_parse(name, &ip)) {
        return name;
    }
    ip_format(&ip, address);
    return address;
}

/* Checks that a body names no other record than that of OP. */
static int check_name(const struct record_op *op, const char *name, struct error *error)
{
    const char *field = op->collection->v2.name_field;
    char addresses[2][IP_TEXT_SIZE];

    if (((name == NULL || name[0] == '\0') && op->type != RECORD_OP_CREATE) ||
        strcmp(canonical_name(op, name, addresses[0]),
               canonical_name(op, op->ref.name, addresses[1])) == 0) {
        return ERROR_NONE;
    }
    error_set(error, ERROR_INVALID, "%s: expected \"%s\", the name of the record, found \"%s\"",
              field, op->ref.name, name);
    return error_in_field(error, "%s", field);
}

int record_op_prepare(struct record_op *op, json_t *record, struct arena *arena,
                      struct error *error)
{
    const struct collection *collection = op->collection;
    const char *name;
    int rv;

    op->request = collection->v2.new_request(&op->ref, op->type == RECORD_OP_PATCH, arena);
    if (op->request == NULL) {
        return error_no_memory(error);
    }
    if (record == NULL) {
        return ERROR_NONE;
    }
    rv = collection->v2.read_body(op->request, record, op->type == RECORD_OP_CREATE, arena, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    name = collection->new_name(op->request);
    if (op->ref.name != NULL) {
        return check_name(op, name, error);
    }
    assert(op->type == RECORD_OP_CREATE && name != NULL);
    op->ref.name = name;
    return ERROR_NONE;
}

int record_op_find(const struct record_op *op, struct store_tx *tx, struct record_view *ret_view,
                   struct error *error)
{
    int rv = op->collection->get.run(op->request, tx, error);

    if (rv == ERROR_NONE) {
        *ret_view = op->collection->v2.view(op->request);
    }
    return rv;
}

/* ADDRESS is the listen address of a new record, which the daemon may have chosen; else "". */
static void add_note(const struct record_op *op, struct record_run *run, bool is_changed,
                     const char *project, const char *address)
{
    bool is_in_default =
        op->collection->v2.kind != RECORD_PROJECT && strcmp(project, op->ref.project) != 0;

    assert(!is_in_default || strcmp(project, PROJECT_DEFAULT) == 0);
    assert(strlen(address) + 2 <= RECORD_OP_NOTE_SIZE_MAX);
    buffer_printf(&run->notes, "%d%s,",
                  (is_changed ? NOTE_CHANGED : 0) + (is_in_default ? NOTE_IN_DEFAULT : 0), address);
}

/* Adds the note and the event of an operation that made CHANGE. */
static int end_changed(const struct record_op *op, struct record_run *run, struct store_tx *tx,
                       const char *action, const struct change *change, struct error *error)
{
    struct lifecycle_change event = {.action = action, .project = change->project};
    int rv;

    add_note(op, run, true, change->project,
             op->type == RECORD_OP_CREATE && is_frontend(op) ? change->name : "");
    url_append_record(&event.source, "/1.0", change->kind, change->project, change->network,
                      change->name);
    rv = lifecycle_log(run->origin, &event, tx, error);
    buffer_close(&event.source);
    return rv;
}

static int run_check(const struct record_op *op, struct record_run *run, struct store_tx *tx,
                     struct error *error)
{
    struct record_view view = {.project = op->ref.project};
    int rv = record_op_find(op, tx, &view, error);

    if (rv != ERROR_NONE && rv != ERROR_NOT_FOUND) {
        return rv;
    }
    error_clear(error);
    add_note(op, run, false, view.project, "");
    return ERROR_NONE;
}

int record_op_run(const struct record_op *op, struct record_run *run, struct store_tx *tx,
                  struct error *error)
{
    const struct collection_step *step = record_op_step(op);
    const size_t n_logged = store_tx_changes(tx).size;
    struct changes changes;
    struct change change;
    int rv;

    if (op->type == RECORD_OP_CHECK) {
        return run_check(op, run, tx, error);
    }
    if (is_frontend(op)) {
        ((struct store_frontend_request *)op->request)->addresses = &run->addresses;
    }
    rv = step->run(op->request, tx, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    changes = store_tx_changes(tx);
    if (changes.size == n_logged) {
        add_note(op, run, false, op->request->result, "");
        return ERROR_NONE;
    }
    changes = (struct changes){changes.data + n_logged, changes.size - n_logged};
    if (!change_next(&changes, &change)) {
        return error_set(error, ERROR_INTERNAL, "%s logged a damaged change", step->name);
    }
    return end_changed(op, run, tx, step->event, &change, error);
}

int record_op_read_note(const struct record_op *op, const char **notes,
                        struct record_result *ret_result, struct error *error)
{
    const char *note = *notes == NULL ? "" : *notes;
    size_t size = strcspn(note, ",");
    int digit = note[0] - '0';

    if (digit < 0 || digit > NOTE_CHANGED + NOTE_IN_DEFAULT || note[size] != ',' ||
        size >= RECORD_OP_NOTE_SIZE_MAX) {
        return error_set(error, ERROR_KEY_REUSED,
                         "This Idempotency-Key was used for another request: choose a new key");
    }
    if (size > 1) {
        memcpy(ret_result->address, note + 1, size - 1);
        ret_result->address[size - 1] = '\0';
        ret_result->name = ret_result->address;
    } else {
        ret_result->name = canonical_name(op, op->ref.name, ret_result->address);
    }
    ret_result->is_changed = (digit & NOTE_CHANGED) != 0;
    ret_result->project = op->collection->v2.kind == RECORD_PROJECT ? ret_result->name
                          : (digit & NOTE_IN_DEFAULT) != 0          ? PROJECT_DEFAULT
                                                                    : op->ref.project;
    *notes = note + size + 1;
    return ERROR_NONE;
}
