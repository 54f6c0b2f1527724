#include "records/record_scan.h"

#include "base/log.h"
#include "records/owners.h"

#include <string.h>

struct scan {
    struct store_tx *tx;
    bool (*take)(const struct change *change, void *data);
    void *data;
    bool goes_on;
};

bool record_filter_passes(const struct record_filter *filter, const struct change *change)
{
    return (filter->kinds & 1U << change->kind) != 0 &&
           rights_have_project(filter->rights, change->project) &&
           (filter->project == NULL || strcmp(filter->project, change->project) == 0) &&
           (filter->network == NULL || strcmp(filter->network, change->network) == 0);
}

static const char *text_of(const struct db_value *value)
{
    return value->type == DB_TEXT ? value->bytes.data : "";
}

static int pass_on(struct scan *scan, enum record_kind kind, const struct db_value *row,
                   struct error *error)
{
    struct change change = {.type = CHANGE_CREATE,
                            .kind = kind,
                            .project = text_of(&row[KIND_COLUMN_PROJECT]),
                            .network = text_of(&row[KIND_COLUMN_NETWORK]),
                            .name = text_of(&row[KIND_COLUMN_NAME])};
    struct arena arena = {0};
    void *object = arena_calloc(&arena, 1, record_entity(kind)->stored->size);
    int rv = object == NULL ? error_no_memory(error)
                            : owner_get_record(scan->tx, kind, row[KIND_COLUMN_ID].integer, &arena,
                                               object, error);

    if (rv == ERROR_NONE) {
        change.object = object;
        scan->goes_on = scan->take(&change, scan->data);
    } else if (rv == ERROR_CORRUPT) {
        log_event(LOG_LEVEL_ERROR, "store", "A damaged record is left out of a watch",
                  LOG_TEXT("error", error->message));
        rv = ERROR_NONE;
    }
    arena_close(&arena);
    return rv;
}

int record_scan(struct store_tx *tx, const struct record_filter *filter,
                struct record_cursor *cursor, bool (*take)(const struct change *change, void *data),
                void *data, struct error *error)
{
    struct scan scan = {.tx = tx, .take = take, .data = data, .goes_on = true};
    int rv = ERROR_NONE;

    while (rv == ERROR_NONE && scan.goes_on && cursor->kind < RECORD_N_KINDS) {
        const struct db_value params[] = {
            cursor->has_id ? db_integer(cursor->id) : db_null(),
            filter->project != NULL ? db_text(filter->project) : db_null(),
            filter->network != NULL ? db_text(filter->network) : db_null(),
        };
        struct db_rows rows = {.n_rows = 0};
        struct arena arena = {0};

        if ((filter->kinds & 1U << cursor->kind) != 0 && record_kind_is_stored(tx, cursor->kind)) {
            rv = db_query(tx->db, record_entity(cursor->kind)->scan, params, &arena, &rows, error);
        }
        if (rv == ERROR_NONE && rows.n_rows == 0) {
            *cursor = (struct record_cursor){.kind = cursor->kind + 1};
        }
        for (size_t i = 0; rv == ERROR_NONE && scan.goes_on && i < rows.n_rows; i++) {
            const struct db_value *row = &rows.values[i * (KIND_COLUMN_NAME + 1)];

            cursor->has_id = true;
            cursor->id = row[KIND_COLUMN_ID].integer;
            if (rights_have_project(filter->rights, text_of(&row[KIND_COLUMN_PROJECT]))) {
                rv = pass_on(&scan, (enum record_kind)cursor->kind, row, error);
            }
        }
        arena_close(&arena);
    }
    return rv;
}
