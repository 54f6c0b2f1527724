/* tx_log.c - gives a write its revision, and stores its changes and events with its id. */
#include "base/json_writer.h"
#include "store/batch.h"
#include "store/change_former.h"
#include "store/change_log.h"
#include "store/journal.h"
#include "store/schema.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

int batch_load_revision(struct store_batch *batch, struct error *error)
{
    int rv;

    if (batch->revision_known) {
        return ERROR_NONE;
    }
    rv = journal_get_revision(&batch->tx, &batch->revision_before, error);
    if (rv == ERROR_NONE) {
        batch->revision = batch->revision_before;
        batch->revision_known = true;
        request_ids_begin(&batch->ids, batch->revision_before);
    }
    return rv;
}

int store_tx_revision(struct store_tx *tx, int64_t *ret_revision, struct error *error)
{
    int rv;

    if (tx->batch == NULL) {
        return error_set(error, ERROR_INTERNAL, "%s is a read, but tried to write",
                         tx->request->name);
    }
    if (tx->revision == 0) {
        struct store_batch *batch = tx->batch;
        int64_t place;

        rv = batch_load_revision(batch, error);
        if (rv != ERROR_NONE) {
            return rv;
        }
        place = batch->revision - batch->revision_before;
        assert(place >= 0 && place < STORE_BATCH_MAX);
        batch->id_hashes[place] = request_ids_hash(&batch->ids, tx->request->id);
        tx->revision = ++batch->revision;
    }
    *ret_revision = tx->revision;
    return ERROR_NONE;
}

int store_tx_check_log(const struct store_tx *tx, struct error *error)
{
    if (buffer_failed(&tx->changes) || buffer_failed(&tx->formers) || buffer_failed(&tx->events)) {
        return error_no_memory(error);
    }
    if (tx->changes.size + tx->events.size > STORE_CHANGES_SIZE_MAX) {
        return error_set(error, ERROR_TOO_LARGE,
                         "The changed records have more than %zu MiB: change fewer at a time",
                         STORE_CHANGES_SIZE_MAX >> 20);
    }
    return ERROR_NONE;
}

/* CHANGE was encoded at the offset START of the changes of TX. */
static int log_former(struct store_tx *tx, const struct change *change, size_t start,
                      struct error *error)
{
    struct changes encoded = store_tx_changes_since(tx, start);
    struct buffer former = {0};
    struct change logged;
    struct json_writer w;
    bool ok;

    if (change->former != NULL) {
        json_writer_init(&w, &former, false);
        json_type_write(&w, change->json, change->former);
    }
    ok = buffer_string(&former) != NULL && change_next(&encoded, &logged);
    if (ok) {
        change_former_encode(&tx->formers, former.data, logged.record);
    }
    buffer_close(&former);
    return ok && !buffer_failed(&tx->formers) ? ERROR_NONE : error_no_memory(error);
}

int store_tx_log(struct store_tx *tx, const struct change *change, struct error *error)
{
    const size_t start = tx->changes.size;
    int64_t revision;
    int rv = store_tx_revision(tx, &revision, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    tx->unlimited_kinds |= (unsigned)change->is_unlimited << change->kind;
    change_encode(&tx->changes, change);
    rv = store_tx_check_log(tx, error);
    /* Beyond this size add_entry() drops all former records. */
    if (rv == ERROR_NONE && change_has_former(change) && tx->db->schema >= SCHEMA_WITH_FORMERS &&
        tx->formers.size <= STORE_CHANGES_SIZE_MAX) {
        rv = log_former(tx, change, start, error);
    }
    return rv;
}

int store_tx_unwatched(struct store_tx *tx, int64_t *ret_revision, struct error *error)
{
    int rv = store_tx_log(tx, &(struct change){.type = CHANGE_UNWATCHED}, error);

    if (rv == ERROR_NONE && ret_revision != NULL) {
        *ret_revision = tx->revision;
    }
    return rv;
}

int store_tx_log_event(struct store_tx *tx, const char *text, size_t size, struct error *error)
{
    assert(tx->batch != NULL && size > 0 && text[size - 1] == '\n');
    buffer_append(&tx->events, text, size);
    tx->n_events++;
    return store_tx_check_log(tx, error);
}

struct changes store_tx_changes(const struct store_tx *tx)
{
    return (struct changes){tx->changes.data, tx->changes.size};
}

struct changes store_tx_changes_since(const struct store_tx *tx, size_t size)
{
    assert(size <= tx->changes.size);
    return (struct changes){size == 0 ? tx->changes.data : tx->changes.data + size,
                            tx->changes.size - size};
}

void store_tx_ration(struct store_tx *tx)
{
    tx->is_rationed = true;
}

/* Returns the project in whose quota of the log ENTRY counts, or NULL. */
static const char *find_quota(const struct store_tx *tx, const struct change_entry *entry)
{
    struct changes changes = entry->changes;
    struct change first;

    if (!tx->is_rationed || tx->db->schema < SCHEMA_WITH_QUOTAS || entry->events_size == 0) {
        return NULL;
    }
    while (change_next(&changes, &first)) {
        if (change_get_reason(&first) == NULL) {
            return first.project;
        }
    }
    return NULL;
}

static int add_entry(struct store_tx *tx, struct error *error)
{
    struct change_entry entry = {.revision = tx->revision,
                                 .changes = store_tx_changes(tx),
                                 .events = tx->events.data,
                                 .events_size = tx->events.size};
    const char *copy = arena_memdup(tx->arena, entry.changes.data, entry.changes.size);

    if (copy == NULL) {
        return error_no_memory(error);
    }
    /* The history must neither make a write too large, nor keep a delete from making room. */
    if (tx->formers.size + tx->changes.size + tx->events.size <=
        MIN(STORE_CHANGES_SIZE_MAX, tx->batch->retention.log_size)) {
        entry.formers = (struct changes){tx->formers.data, tx->formers.size};
    }
    entry.project = find_quota(tx, &entry);
    tx->request->changes = (struct changes){copy, entry.changes.size};
    tx->batch->n_logged += change_entry_size(&entry);
    return change_log_add(tx->db, &entry, error);
}

int store_tx_record(struct store_tx *tx, struct error *error)
{
    const struct store_request *request = tx->request;
    struct journal_request row = {.revision = tx->revision,
                                  .id = request->id,
                                  .result = request->result == NULL ? "" : request->result,
                                  .key_note = request->key_note,
                                  .is_short_lived = request->id_is_short_lived};
    int rv = ERROR_NONE;

    assert(tx->revision != 0);
    if (tx->changes.size == 0) {
        return error_set(error, ERROR_INTERNAL, "%s took a revision, but logged no change",
                         request->name);
    }
    if (strlen(row.result) > STORE_RESULT_SIZE_MAX) {
        return error_set(error, ERROR_TOO_LARGE, "The result of %s has more than %d bytes",
                         request->name, STORE_RESULT_SIZE_MAX);
    }
    tx->request->n_events = changes_are_reset(store_tx_changes(tx)) ? 0 : tx->n_events;
    if (tx->db->schema >= SCHEMA_WITH_CHANGES) {
        rv = add_entry(tx, error);
    }
    return rv == ERROR_NONE ? journal_add_request(tx->db, &row, error) : rv;
}
