#include "api/records/record_op.h"

#include "api/client_release.h"
#include "api/url.h"
#include "base/crc32.h"
#include "entity/network_frontend.mapper.h"
#include "records/frontends/frontends.h"
#include "rules/keys/additions.h"
#include "rules/records/project.h"
#include "store/schema.h"
#include "store/tx_steps.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

/* The digit of a note is the sum of these. */
enum {
    NOTE_CHANGED = 1,
    NOTE_IN_DEFAULT = 2, /* The record is in the default project, not in the requested one. */
};

void record_run_close(struct record_run *run)
{
    address_cache_close(&run->addresses);
    network_cache_close(&run->networks);
    buffer_close(&run->notes);
}

int record_run_end(struct record_run *run, struct store_request *request, struct store_tx *tx,
                   int rv, struct error *error)
{
    if (rv == ERROR_NONE) {
        const char *notes = buffer_string(&run->notes);

        request->result = notes == NULL ? NULL : arena_strdup(tx->arena, notes);
        rv = request->result == NULL ? error_no_memory(error) : ERROR_NONE;
    }
    record_run_close(run);
    return rv;
}

void record_run_share_network(struct record_run *run, const struct record_op *op)
{
    if (op->request != NULL &&
        record_kind_is_frontend(op->collection->kind)) { /* NULL: it couldn't be read. */
        ((struct store_frontend_request *)op->request)->networks = &run->networks;
    } else {
        network_cache_close(&run->networks);
        address_cache_forget_networks(&run->addresses);
    }
}

bool record_op_has_body(const struct record_op *op)
{
    return op->type != RECORD_OP_DELETE && op->type != RECORD_OP_CHECK &&
           op->type != RECORD_OP_LIST;
}

bool record_op_gives_name(const struct record_op *op)
{
    return op->type == RECORD_OP_CREATE || op->type == RECORD_OP_APPLY ||
           op->type == RECORD_OP_RENAME;
}

bool record_op_is_for_files(const struct record_op *op)
{
    return op->type == RECORD_OP_APPLY || op->type == RECORD_OP_RESTORE;
}

const struct collection_step *record_op_step(const struct record_op *op)
{
    const struct collection *collection = op->collection;

    assert(!record_op_is_for_files(op));
    return op->type == RECORD_OP_CREATE   ? &collection->create
           : op->type == RECORD_OP_DELETE ? &collection->delete
           : op->type == RECORD_OP_RENAME ? &collection->rename
           : op->type == RECORD_OP_LIST   ? &collection->list
           : op->type == RECORD_OP_CHECK  ? &collection->get
                                          : &collection->update;
}

static bool is_frontend(const struct record_op *op)
{
    return record_kind_is_frontend(op->collection->kind);
}

static bool is_watched(const struct record_op *op)
{
    return record_kind_is_watched(op->collection->kind);
}

static bool is_in_project(const struct record_op *op)
{
    return is_watched(op) && op->collection->kind != RECORD_PROJECT;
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
    const char *field = record_entity(op->collection->kind)->name_field;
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

/* An apply must find its record again in the next run. */
static int check_address_is_given(const struct record_op *op, struct error *error)
{
    static const uint8_t unspecified[sizeof(struct ip){0}.bytes];
    struct ip ip;

    if (!ip_parse(op->ref.name, &ip) || memcmp(ip.bytes, unspecified, sizeof unspecified) != 0) {
        return ERROR_NONE;
    }
    error_set(error, ERROR_INVALID,
              "listen_address: \"%s\" asks for a free address, so each apply would create another "
              "record: name the address",
              op->ref.name);
    return error_in_field(error, "listen_address");
}

/* Ends the decoding of a body of either version. */
static int finish_body(struct record_op *op, struct error *error)
{
    const struct collection *collection = op->collection;

    if (op->type == RECORD_OP_CREATE && op->ref.name == NULL) {
        op->ref.name = collection->body_name(op->request);
    }
    return collection->finish_body == NULL ? ERROR_NONE : collection->finish_body(op, error);
}

int record_op_prepare(struct record_op *op, json_t *record, struct arena *arena,
                      struct error *error)
{
    const struct collection *collection = op->collection;
    const bool is_named = op->ref.name != NULL && op->ref.backend == NULL &&
                          record_entity(collection->kind)->name_field != NULL;
    int rv;

    op->request = collection->new_request(op, arena);
    if (op->request == NULL) {
        return error_no_memory(error);
    }
    if (record == NULL) {
        return ERROR_NONE;
    }
    rv = collection->read_record != NULL
             ? collection->read_record(op->request, record, arena, error)
             : body_v2(record_entity(collection->kind), record, arena,
                       (char *)op->request + collection->body_offset, error);
    if (rv == ERROR_NONE) {
        rv = finish_body(op, error);
    }
    if (rv == ERROR_NONE && op->type == RECORD_OP_APPLY && is_frontend(op)) {
        rv = check_address_is_given(op, error);
    }
    return rv == ERROR_NONE && is_named ? check_name(op, collection->body_name(op->request), error)
                                        : rv;
}

int record_op_prepare_v1(struct record_op *op, struct http_request *http, struct error *error)
{
    int rv = record_op_prepare(op, NULL, &http->arena, error);

    if (rv != ERROR_NONE || !record_op_has_body(op)) {
        return rv;
    }
    rv = op->collection->v1.read_body(op->request, http, error);
    return rv != ERROR_NONE ? rv : finish_body(op, error);
}

/* Only for the kinds whose collection has body_offset. */
static void *body_of(const struct record_op *op)
{
    return (char *)op->request + op->collection->body_offset;
}

/* OP has a body. */
static bool has_additions(const struct record_op *op)
{
    const struct store_frontend_request *r = (const struct store_frontend_request *)op->request;
    struct json_change sent;

    if (op->collection->has_additions != NULL) {
        return op->collection->has_additions(op->request);
    }
    sent = body_sent(record_entity(op->collection->kind), body_of(op));
    return (sent.type != NULL &&
            json_type_find_newer(sent.type, sent.object, SCHEMA_OF_PREVIOUS_RELEASE) != NULL) ||
           (op->collection->body_config != NULL &&
            additions_in_config(op->collection->body_config(op->request))) ||
           (is_frontend(op) && additions_in_fields(r->kind, &r->body->frontend));
}

void record_op_require_schema(const struct record_op *op, struct api_call *call)
{
    call->min_schema = MAX(call->min_schema, record_describe(op->collection->kind)->schema);
    if ((op->type == RECORD_OP_CREATE && op->ref.owner != NULL) || op->ref.adopts) {
        call->min_schema = MAX(call->min_schema, SCHEMA_WITH_OWNED_CREATE);
    }
    /* The previous release has no operations on backends, although it can read what most of them store. */
    if (op->ref.backend != NULL || (record_op_has_body(op) && has_additions(op))) {
        call->has_additions = true;
    }
}

void record_op_suit_client(const struct record_op *op, const struct http_request *http)
{
    assert(!op->is_v1);
    if (record_op_has_body(op) && op->collection->read_record == NULL) {
        body_set_client_schema(record_entity(op->collection->kind), body_of(op),
                               client_release_schema(http));
    }
    if (is_frontend(op)) {
        ((struct store_frontend_request *)op->request)->keeps_backups =
            client_release_lacks_backups(http);
    }
}

int record_op_check_rights(const struct record_op *op, const struct store_tx *tx,
                           struct error *error)
{
    const enum record_kind kind = op->collection->kind;
    const bool is_for_tenants = op->type == RECORD_OP_CHECK
                                    ? is_watched(op)
                                    : op->type != RECORD_OP_RESTORE && RECORD_IS_FOR_TENANTS(kind);

    if (rights_are_all(tx->rights) || is_for_tenants) {
        return ERROR_NONE;
    }
    error_set(error, ERROR_FORBIDDEN, "Certificate is restricted");
    return error_in_field(error, "%s", op->type == RECORD_OP_RESTORE ? "op" : "kind");
}

void record_op_write(struct json_writer *w, const struct record_op *op,
                     const struct record_view *view)
{
    if (op->ref.backend != NULL) {
        backend_resource_v2_0_to_json(w, view->object);
    } else {
        record_v2_write(w, op->collection->kind, view->object);
    }
}

static int make_up_revision(const struct record_op *op, struct record_view *view,
                            struct error *error)
{
    struct buffer text = {0};
    struct json_writer w;
    int rv;

    json_writer_init(&w, &text, false);
    record_op_write(&w, op, view);
    rv = buffer_failed(&text) ? error_no_memory(error) : ERROR_NONE;
    view->revision = (int64_t)crc32_add(0, text.data, text.size) + 1;
    buffer_close(&text);
    return rv;
}

int record_op_find(const struct record_op *op, struct store_tx *tx, struct record_view *ret_view,
                   struct error *error)
{
    int rv = op->collection->get.run(op->request, tx, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    *ret_view = op->collection->view(op->request);
    if (is_watched(op)) {
        return ERROR_NONE;
    }
    /* The object may be a part of the request, which the next get overwrites. */
    ret_view->object =
        arena_memdup(tx->arena, ret_view->object, record_entity(op->collection->kind)->v2->size);
    return ret_view->object == NULL ? error_no_memory(error)
                                    : make_up_revision(op, ret_view, error);
}

/* ADDRESS is the listen address of a new record, which the daemon may have chosen; else "". */
static void add_note(const struct record_op *op, struct record_run *run, bool is_changed,
                     const char *project, const char *address)
{
    bool is_in_default = is_in_project(op) && strcmp(project, op->ref.project) != 0;

    assert(!is_in_default || strcmp(project, PROJECT_DEFAULT) == 0);
    assert(strlen(address) + 2 <= RECORD_OP_NOTE_SIZE_MAX);
    buffer_printf(&run->notes, "%d%s,",
                  (is_changed ? NOTE_CHANGED : 0) + (is_in_default ? NOTE_IN_DEFAULT : 0), address);
}

void record_op_skip(const struct record_op *op, const struct record_view *current,
                    struct record_run *run)
{
    add_note(op, run, false, current != NULL ? current->project : op->ref.project, "");
}

/* Returns the step whose event OP has. */
static const struct collection_step *step_of(const struct record_op *op,
                                             const struct record_view *current)
{
    if (!record_op_is_for_files(op)) {
        return record_op_step(op);
    }
    return current == NULL ? &op->collection->create : &op->collection->update;
}

static int check_owner(const struct record_op *op, const struct record_view *current,
                       struct error *error)
{
    if (op->ref.owner == NULL || current->owner == NULL || current->owner[0] == '\0' ||
        strcmp(current->owner, op->ref.owner) == 0) {
        return ERROR_NONE;
    }
    error_set(error, ERROR_CONFLICT, "The record belongs to the set \"%s\", not to \"%s\"",
              current->owner, op->ref.owner);
    return error_in_field(error, "owner");
}

static int run_step(const struct record_op *op, const struct record_view *current,
                    struct record_run *run, struct store_tx *tx, struct error *error)
{
    const struct collection *collection = op->collection;
    int rv;

    if (is_frontend(op)) {
        ((struct store_frontend_request *)op->request)->targets = &run->addresses.targets;
        ((struct store_frontend_request *)op->request)->warnings = run->warnings;
    }
    if (op->type == RECORD_OP_RESTORE) {
        return collection->restore(op->request, tx, run->warnings, error);
    }
    if (op->type == RECORD_OP_APPLY && current != NULL && collection->apply != NULL) {
        rv = check_owner(op, current, error);
        return rv != ERROR_NONE ? rv : collection->apply(op->request, tx, error);
    }
    if (is_frontend(op) && !op->is_v1) {
        ((struct store_frontend_request *)op->request)->addresses = &run->addresses;
    }
    return step_of(op, current)->run(op->request, tx, error);
}

/* PROJECT and ADDRESS are those of add_note(). */
static struct lifecycle_change describe(const struct record_op *op,
                                        const struct collection_step *step, const char *project,
                                        const char *address)
{
    const struct collection *collection = op->collection;
    const bool is_rename = op->type == RECORD_OP_RENAME;
    char canonical[IP_TEXT_SIZE];
    /* The path may have only the beginning of a fingerprint. The step's result is all of it. */
    const char *name = is_rename                                ? collection->body_name(op->request)
                       : collection->kind == RECORD_CERTIFICATE ? project
                                                                : op->ref.name;
    struct lifecycle_change event = {
        .action = step->event,
        .project = is_in_project(op)                    ? project
                   : collection->kind == RECORD_PROJECT ? name
                                                        : PROJECT_DEFAULT,
        .old_name = is_rename ? op->ref.name : NULL,
    };

    url_append_record(&event.source, "/1.0", collection->kind, project, op->ref.network,
                      address[0] != '\0' ? address : canonical_name(op, name, canonical));
    return event;
}

struct lifecycle_change record_op_describe(const struct record_op *op, const char *project)
{
    assert(op->is_v1);
    return describe(op, record_op_step(op), project, "");
}

/* Adds the note and logs the event of an OP that has changed its record. */
static int report_change(const struct record_op *op, const struct record_view *current,
                         const char *address, struct record_run *run, struct store_tx *tx,
                         struct error *error)
{
    const char *project = op->request->result;
    struct lifecycle_change event = describe(op, step_of(op, current), project, address);
    int rv = lifecycle_log(run->origin, &event, tx, error);

    buffer_close(&event.source);
    add_note(op, run, true, project, address);
    return rv;
}

/* The record counts as changed if the step logs anything. */
static int run_and_report(const struct record_op *op, const struct record_view *current,
                          struct record_run *run, struct store_tx *tx, struct error *error)
{
    const size_t n_logged = store_tx_changes(tx).size;
    struct change created = {.name = ""};
    struct changes changes;
    int rv = run_step(op, current, run, tx, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    changes = store_tx_changes_since(tx, n_logged);
    if (changes.size == 0) {
        add_note(op, run, false, op->request->result, "");
        return ERROR_NONE;
    }
    if (op->type == RECORD_OP_CREATE && is_frontend(op) && !change_next(&changes, &created)) {
        return error_set(error, ERROR_INTERNAL, "%s logged a damaged change",
                         op->collection->create.name);
    }
    return report_change(op, current, created.name, run, tx, error);
}

/* The step of a kind that isn't watched may write a record that it doesn't change. /1.0 keeps such a
 * write. An apply or a restore undoes it, so that a repeated one changes nothing. */
static int run_unless_equal(const struct record_op *op, const struct record_view *current,
                            struct record_run *run, struct store_tx *tx, struct error *error)
{
    const struct json_type *type = record_entity(op->collection->kind)->v2;
    struct record_view after;
    struct store_step step;
    struct error failure;
    int rv = store_step_begin(tx, &step, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = run_step(op, current, run, tx, error);
    if (rv == ERROR_NONE) {
        rv = record_op_find(op, tx, &after, error);
    }
    if (rv != ERROR_NONE ||
        (current != NULL && json_type_equal(type, current->object, after.object))) {
        record_op_skip(op, current, run);
        if (store_step_undo(&step, tx, &failure) != ERROR_NONE && rv == ERROR_NONE) {
            *error = failure;
            return (int)error->code;
        }
        return rv;
    }
    rv = report_change(op, current, "", run, tx, error);
    return rv != ERROR_NONE ? rv : store_step_keep(tx, error);
}

static bool may_update_settings(const struct record_op *op)
{
    const enum record_kind kind = op->collection->kind;

    return (kind == RECORD_SERVER || kind == RECORD_CLUSTER_GROUP) &&
           (op->type == RECORD_OP_UPDATE || op->type == RECORD_OP_PATCH ||
            record_op_is_for_files(op));
}

/* Gives the history the fields of a record that isn't watched. OP has updated it from FORMER. */
static int log_fields(const struct record_op *op, const struct record_view *former,
                      struct store_tx *tx, struct error *error)
{
    struct lifecycle_change event = describe(op, &op->collection->update, PROJECT_DEFAULT, "");
    struct record_view after;
    int rv = buffer_string(&event.source) == NULL ? error_no_memory(error)
                                                  : record_op_find(op, tx, &after, error);

    if (rv == ERROR_NONE) {
        const struct change change = {.type = CHANGE_UNWATCHED,
                                      .project = event.action,
                                      .name = event.source.data,
                                      .object = after.object,
                                      .json = record_entity(op->collection->kind)->v2,
                                      .former = former->object};

        rv = store_tx_log(tx, &change, error);
    }
    buffer_close(&event.source);
    return rv;
}

static int run_unwatched(const struct record_op *op, const struct record_view *current,
                         struct record_run *run, struct store_tx *tx, struct error *error)
{
    const size_t n_logged = store_tx_changes(tx).size;
    struct record_view former;
    struct error ignored; /* The step reports it in its own words. */
    const bool is_update = tx->db->schema >= SCHEMA_WITH_FORMERS && may_update_settings(op) &&
                           record_op_find(op, tx, &former, &ignored) == ERROR_NONE;
    int rv = record_op_is_for_files(op) ? run_unless_equal(op, current, run, tx, error)
                                        : run_and_report(op, current, run, tx, error);

    return rv == ERROR_NONE && is_update && store_tx_changes(tx).size > n_logged
               ? log_fields(op, &former, tx, error)
               : rv;
}

/* An operation with additions has changed its record on the previous schema. Only the first such
 * operation of a dry run gets the warning. */
static void note_additions(struct record_run *run, struct store_tx *tx)
{
    if (tx->needed_schema == 0) {
        tx->needed_schema = SCHEMA_WITH_ADDITIONS;
        warnings_add(run->warnings, "This change updates the schema. No node can return to the "
                                    "previous release afterwards");
    }
}

int record_op_run(const struct record_op *op, const struct record_view *current,
                  struct record_run *run, struct store_tx *tx, struct error *error)
{
    const size_t n_logged = store_tx_changes(tx).size;
    int rv;

    assert(op->type != RECORD_OP_LIST);
    if (op->type == RECORD_OP_CHECK) {
        record_op_skip(op, current, run);
        return ERROR_NONE;
    }
    tx->db->is_trial =
        tx->db->schema < SCHEMA_WITH_ADDITIONS && record_op_has_body(op) && has_additions(op);
    rv = is_watched(op) ? run_and_report(op, current, run, tx, error)
                        : run_unwatched(op, current, run, tx, error);
    if (rv == ERROR_NONE && tx->db->is_trial && store_tx_changes(tx).size > n_logged) {
        note_additions(run, tx);
    }
    tx->db->is_trial = false;
    return rv;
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
    ret_result->project = op->collection->kind == RECORD_PROJECT ? ret_result->name
                          : !is_in_project(op)                   ? ""
                          : (digit & NOTE_IN_DEFAULT) != 0       ? PROJECT_DEFAULT
                                                                 : op->ref.project;
    *notes = note + size + 1;
    return ERROR_NONE;
}
