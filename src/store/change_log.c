#include "store/change_log.h"

#include "base/clock.h"
#include "entity/store_change.queries.h"
#include "store/change_packing.h"
#include "store/schema.h"
#include "store/store.h"

#include <inttypes.h>

#define ROW_OVERHEAD 32 /* Bytes. */

/* Fewer bytes of former records are stored as they are. This is part of the stored format. */
#define FORMERS_PACKED_SIZE_MIN 128

/* One pruning deletes at most this much, because it occupies the engine's thread. */
#define PRUNE_ROWS_MAX 4096
#define PRUNE_SIZE_MAX (INT64_C(2) * 1024 * 1024)

size_t change_entry_size(const struct change_entry *entry)
{
    return ROW_OVERHEAD + entry->changes.size + entry->events_size + entry->formers.size;
}

int change_log_add(struct db_tx *tx, const struct change_entry *entry, struct error *error)
{
    const int64_t size = (int64_t)change_entry_size(entry);
    const bool is_routine = entry->events_size == 0;
    struct buffer packed = {0};
    size_t first_size;
    int rv;

    change_pack(&packed, entry->events, entry->events_size, entry->changes.data,
                entry->changes.size);
    first_size = packed.size;
    if (entry->formers.size >= FORMERS_PACKED_SIZE_MIN) {
        change_pack(&packed, NULL, 0, entry->formers.data, entry->formers.size);
    } else if (entry->formers.size > 0) {
        buffer_append(&packed, entry->formers.data, entry->formers.size);
    }
    if (buffer_failed(&packed)) {
        rv = error_no_memory(error);
    } else {
        const struct bytes first = {packed.data, first_size};
        const struct bytes formers = {packed.data + first_size, packed.size - first_size};
        const int64_t logged_at = is_routine ? clock_wall_s() : 0; /* Events have their own time. */
        const int64_t events_size = (int64_t)entry->events_size;
        const int64_t changes_size = (int64_t)entry->changes.size;
        const int64_t formers_size = (int64_t)entry->formers.size;

        if (entry->project != NULL) {
            rv = query_store_changes_create_in_share(tx, entry->revision, size, events_size,
                                                     changes_size, first, logged_at, formers_size,
                                                     formers, entry->project, error);
        } else {
            rv = query_store_changes_create(tx, entry->revision, size, events_size, changes_size,
                                            first, is_routine ? size : 0, logged_at, formers_size,
                                            formers, error);
        }
    }
    buffer_close(&packed);
    return rv;
}

static bool is_size(int64_t value)
{
    return (uint64_t)value <= STORE_CHANGES_SIZE_MAX;
}

static int refuse_damaged(int64_t revision, struct error *error)
{
    return error_set(error, ERROR_CORRUPT, "The changes of revision %" PRId64 " don't decode",
                     revision);
}

static int unpack(const struct packed_changes *row, struct arena *arena,
                  struct change_entry *ret_entry, struct error *error)
{
    if (is_size(row->events_size) && is_size(row->changes_size)) {
        size_t events_size = (size_t)row->events_size;
        size_t changes_size = (size_t)row->changes_size;
        char *text = arena_alloc(arena, events_size + changes_size + 1);

        if (text == NULL) {
            return error_no_memory(error);
        }
        if (change_unpack(row->packed.data, row->packed.size, text, events_size + changes_size)) {
            *ret_entry = (struct change_entry){.revision = row->revision,
                                               .events = text,
                                               .events_size = events_size,
                                               .changes = {text + events_size, changes_size}};
            return ERROR_NONE;
        }
    }
    return refuse_damaged(row->revision, error);
}

static int unpack_formers(const struct packed_entry *row, struct arena *arena,
                          struct changes *ret_formers, struct error *error)
{
    const size_t size = (size_t)row->formers_size;
    char *text;

    if (!is_size(row->formers_size) || (size > 0 && row->formers.size == 0)) {
        return refuse_damaged(row->revision, error);
    }
    if (size < FORMERS_PACKED_SIZE_MIN) {
        *ret_formers = size == 0 ? (struct changes){.data = NULL}
                                 : (struct changes){row->formers.data, row->formers.size};
        return ERROR_NONE;
    }
    text = arena_alloc(arena, size);
    if (text == NULL) {
        return error_no_memory(error);
    }
    if (!change_unpack(row->formers.data, row->formers.size, text, size)) {
        return refuse_damaged(row->revision, error);
    }
    *ret_formers = (struct changes){text, size};
    return ERROR_NONE;
}

/* Finds the number of entries on the page after revision AFTER. */
static int measure_page(struct db_tx *tx, int64_t after, struct arena *arena, size_t *ret_n,
                        struct error *error)
{
    struct change_position_list list;
    const struct change_position *rows;
    size_t n = 0;
    int rv = query_store_changes_get_positions(tx, after, after + CHANGE_PAGE_ENTRIES_MAX, arena,
                                               &list, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rows = list.objects;
    while (n < list.n_objects && rows[n].revision == after + 1 + (int64_t)n &&
           rows[n].position - rows[0].position < (int64_t)CHANGE_PAGE_SIZE) {
        n++;
    }
    *ret_n = n;
    return ERROR_NONE;
}

int change_log_read(struct db_tx *tx, int64_t after, struct arena *arena,
                    struct change_page *ret_page, struct error *error)
{
    struct change_page page = {.n_entries = 0};
    struct packed_changes_list rows = {0};
    size_t n = 0;
    int rv = measure_page(tx, after, arena, &n, error);

    if (rv == ERROR_NONE && n > 0) {
        page.entries = arena_calloc(arena, n, sizeof *page.entries);
        rv = page.entries == NULL
                 ? error_no_memory(error)
                 : query_store_changes_get_page(tx, after, after + (int64_t)n, arena, &rows, error);
    }
    for (; rv == ERROR_NONE && page.n_entries < n && page.n_entries < rows.n_objects;
         page.n_entries++) {
        rv = unpack(&rows.objects[page.n_entries], arena, &page.entries[page.n_entries], error);
    }
    if (rv == ERROR_NONE) {
        *ret_page = page;
    }
    return rv;
}

int change_log_has(struct db_tx *tx, int64_t revision, bool *ret_has, struct error *error)
{
    struct change_position_list rows;
    struct arena arena = {0};
    int rv = query_store_changes_get_positions(tx, revision - 1, revision, &arena, &rows, error);

    if (rv == ERROR_NONE) {
        *ret_has = rows.n_objects > 0;
    }
    arena_close(&arena);
    return rv;
}

int change_log_get(struct db_tx *tx, int64_t revision, struct arena *arena,
                   struct changes *ret_changes, struct error *error)
{
    struct change_entry entry = {.changes = {.data = NULL}};
    struct packed_changes_list rows;
    int rv = query_store_changes_get_page(tx, revision - 1, revision, arena, &rows, error);

    if (rv == ERROR_NONE && rows.n_objects == 1) {
        rv = unpack(rows.objects, arena, &entry, error);
    }
    if (rv == ERROR_NONE) {
        *ret_changes = entry.changes;
    }
    return rv;
}

int change_log_get_older(struct db_tx *tx, int64_t revision, struct arena *arena,
                         struct change_entry *ret_entry, struct error *error)
{
    struct change_entry entry = {.revision = 0};
    struct packed_entry row;
    bool found = false;
    int rv = query_store_changes_get_older(tx, revision, arena, &row, &found, error);

    if (found) {
        const struct packed_changes changes = {row.revision, row.events_size, row.changes_size,
                                               row.packed};

        rv = unpack(&changes, arena, &entry, error);
        entry.logged_at_s = row.logged_at;
        if (rv == ERROR_NONE) {
            rv = unpack_formers(&row, arena, &entry.formers, error);
        }
    }
    if (rv == ERROR_NONE) {
        *ret_entry = entry;
    }
    return rv;
}

int change_log_find_oldest(struct db_tx *tx, int64_t *ret_revision, struct error *error)
{
    return query_store_changes_get_oldest(tx, ret_revision, error);
}

int change_log_is_complete(struct db_tx *tx, bool *ret_is_complete, struct error *error)
{
    bool has_other = false;
    int rv = query_store_changes_find_trigger(tx, schema_of_program.sql, &has_other, error);

    if (rv == ERROR_NONE) {
        *ret_is_complete = !has_other;
    }
    return rv;
}

int change_log_prune(struct db_tx *tx, size_t size, int64_t *thinned, bool *ret_done,
                     struct error *error)
{
    struct db_exec_result of_quotas = {.rows_affected = 0};
    struct db_exec_result result;
    int64_t last = *thinned;
    int rv = tx->schema < SCHEMA_WITH_FORMERS
                 ? ERROR_NONE
                 : query_store_changes_find_part(tx, *thinned, (int64_t)size, PRUNE_ROWS_MAX,
                                                 PRUNE_SIZE_MAX, &last, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (last > *thinned) {
        rv = query_store_changes_prune_routine(tx, *thinned, last, &result, error);
    }
    if (rv == ERROR_NONE && tx->schema >= SCHEMA_WITH_QUOTAS) {
        rv = query_store_changes_prune_shares(tx, last, (int64_t)size / CHANGE_QUOTA_DIVISOR,
                                              PRUNE_ROWS_MAX, PRUNE_SIZE_MAX, &of_quotas, error);
    }
    if (rv == ERROR_NONE) {
        rv = query_store_changes_prune(tx, (int64_t)size, PRUNE_ROWS_MAX, PRUNE_SIZE_MAX, &result,
                                       error);
    }
    if (rv == ERROR_NONE) {
        *ret_done = last == *thinned && result.rows_affected == 0 && of_quotas.rows_affected == 0;
        *thinned = last;
    }
    return rv;
}
