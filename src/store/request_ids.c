#include "store/request_ids.h"

#include "base/fnv.h"
#include "entity/store_journal.queries.h"
#include "store/schema.h"

#include <stdlib.h>

#define SLOTS_MIN 1024
#define ROWS_MAX  1000 /* Rows read at once. */

uint32_t request_ids_hash(const struct request_ids *ids, const char *id)
{
    return fnv_fold(fnv_add_text(FNV_START ^ ids->seed, id));
}

void request_ids_begin(struct request_ids *ids, int64_t revision)
{
    /* The ids that the last transaction added may not have been committed. */
    if (ids->known > ids->committed) {
        ids->known = ids->committed;
    }
    if (ids->known > revision) {
        ids->known = 0; /* The database has another history. */
        ids->short_lived_pruned = 0;
    }
    ids->committed = revision;
}

/* Adds SLOT unless it is there already. The caller has made room. */
static void add(struct request_ids *ids, const struct request_id_slot *slot)
{
    size_t i = slot->hash & (ids->n_slots - 1);

    while (ids->slots[i].revision != 0) {
        if (ids->slots[i].hash == slot->hash && ids->slots[i].revision == slot->revision) {
            return;
        }
        i = (i + 1) & (ids->n_slots - 1);
    }
    ids->slots[i] = *slot;
    ids->n_used++;
}

/* OLDEST is the lowest revision in the table. */
static bool may_be_stored(const struct request_ids *ids, const struct request_id_slot *slot,
                          int64_t oldest)
{
    return slot->revision != 0 && slot->revision >= oldest &&
           !(slot->is_short_lived && slot->revision < ids->short_lived_pruned);
}

/* Makes room for N more slots in a new array, which omits ids that the table no longer has. */
static int make_room(struct request_ids *ids, size_t n, struct db_tx *tx, struct error *error)
{
    struct request_ids next = *ids;
    int64_t oldest = 0;
    int rv = query_store_requests_get_oldest(tx, &oldest, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    for (size_t i = 0; i < ids->n_slots; i++) {
        n += may_be_stored(ids, &ids->slots[i], oldest);
    }
    next.n_used = 0;
    next.n_slots = SLOTS_MIN;
    while (next.n_slots < 2 * n) {
        next.n_slots *= 2;
    }
    next.slots = calloc(next.n_slots, sizeof *next.slots);
    if (next.slots == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < ids->n_slots; i++) {
        if (may_be_stored(ids, &ids->slots[i], oldest)) {
            add(&next, &ids->slots[i]);
        }
    }
    free(ids->slots);
    *ids = next;
    return ERROR_NONE;
}

int request_ids_follow(struct request_ids *ids, struct db_tx *tx, struct error *error)
{
    struct request_id_row_list rows = {.n_objects = ROWS_MAX};
    int rv = ERROR_NONE;

    while (rv == ERROR_NONE && rows.n_objects == ROWS_MAX) {
        struct arena arena = {0};

        rv = query_store_requests_get(tx, ids->known, ROWS_MAX, &arena, &rows, error);
        if (rv == ERROR_NONE && 4 * (ids->n_used + rows.n_objects) >= 3 * ids->n_slots) {
            rv = make_room(ids, rows.n_objects, tx, error);
        }
        for (size_t i = 0; rv == ERROR_NONE && i < rows.n_objects; i++) {
            const struct request_id_row *row = &rows.objects[i];
            const struct request_id_slot slot = {
                .hash = request_ids_hash(ids, row->id),
                .revision = row->revision,
                .is_short_lived = row->is_short_lived,
            };

            add(ids, &slot);
            ids->known = slot.revision;
        }
        arena_close(&arena);
    }
    if (rv == ERROR_NONE && ids->known < ids->committed) {
        ids->known = ids->committed; /* The ids of the last changes were pruned. */
    }
    return rv;
}

int request_ids_follow_leader(struct request_ids *ids, struct db_tx *tx, struct error *error)
{
    if (tx->schema >= SCHEMA_WITH_CHANGES) {
        int64_t oldest = 0;
        int rv = query_store_requests_find_short_lived(tx, ids->short_lived_pruned, &oldest, NULL,
                                                       error);

        if (rv != ERROR_NONE) {
            return rv;
        }
        ids->short_lived_pruned = oldest != 0 ? oldest : ids->committed;
    }
    return request_ids_follow(ids, tx, error);
}

int request_ids_find(struct request_ids *ids, struct db_tx *tx, struct arena *arena,
                     struct journal_request *request, bool *ret_found, struct error *error)
{
    uint32_t hash = request_ids_hash(ids, request->id);
    int rv = request_ids_follow(ids, tx, error);

    *ret_found = false;
    if (rv != ERROR_NONE || ids->n_slots == 0) {
        return rv;
    }
    for (size_t i = hash & (ids->n_slots - 1);
         rv == ERROR_NONE && !*ret_found && ids->slots[i].revision != 0;
         i = (i + 1) & (ids->n_slots - 1)) {
        if (ids->slots[i].hash == hash) {
            request->revision = ids->slots[i].revision;
            rv = journal_find_request(tx, arena, request, ret_found, error);
        }
    }
    return rv;
}

void request_ids_close(struct request_ids *ids)
{
    free(ids->slots);
    *ids = (struct request_ids){.slots = NULL};
}
