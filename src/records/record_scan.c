#include "records/record_scan.h"

#include "base/log.h"
#include "entity/traffic.queries.h"
#include "records/frontends/target_search.h"
#include "records/owners.h"

#include <string.h>

struct scan {
    struct store_tx *tx;
    const struct record_filter *filter;
    struct record_cursor *cursor;
    bool (*take)(const struct change *change, void *data);
    void *data;
    bool goes_on;
    size_t n_searched;
};

bool record_filter_passes(const struct record_filter *filter, const struct change *change)
{
    return (filter->kinds & 1U << change->kind) != 0 &&
           rights_have_project(filter->rights, change->project) &&
           (filter->project == NULL || strcmp(filter->project, change->project) == 0) &&
           (filter->network == NULL || strcmp(filter->network, change->network) == 0);
}

/* CHANGE has the names of the record of KIND with ID. */
static int pass_on(struct scan *scan, enum record_kind kind, int64_t id, struct change change,
                   struct error *error)
{
    struct arena arena = {0};
    void *object = arena_calloc(&arena, 1, record_entity(kind)->stored->size);
    int rv = object == NULL ? error_no_memory(error)
                            : owner_get_record(scan->tx, kind, id, &arena, object, error);

    if (rv == ERROR_NONE) {
        change.type = CHANGE_CREATE;
        change.kind = kind;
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

static bool wants(const struct scan *scan, enum record_kind kind)
{
    return (scan->filter->kinds & 1U << kind) != 0 && record_kind_is_stored(scan->tx, kind);
}

static void end_kind(struct scan *scan)
{
    *scan->cursor = (struct record_cursor){.kind = scan->cursor->kind + 1};
}

/* Passes on the next records of the cursor's kind. */
static int read_page(struct scan *scan, struct error *error)
{
    const struct record_filter *filter = scan->filter;
    struct record_cursor *cursor = scan->cursor;
    const enum record_kind kind = (enum record_kind)cursor->kind;
    const struct opt_i64 after = {.set = cursor->has_id, .value = cursor->id};
    struct kind_key_list keys = {0};
    struct arena arena = {0};
    int rv = mapper_kind_scan(scan->tx->db, record_entity(kind), after, filter->project,
                              filter->network, &arena, &keys, error);

    if (rv == ERROR_NONE && keys.n_objects == 0) {
        end_kind(scan);
    }
    for (size_t i = 0; rv == ERROR_NONE && scan->goes_on && i < keys.n_objects; i++) {
        const struct kind_key *key = &keys.objects[i];
        const struct change names = {
            .project = key->project, .network = key->network, .name = key->name};

        cursor->has_id = true;
        cursor->id = key->id;
        if (rights_have_project(filter->rights, names.project)) {
            rv = pass_on(scan, kind, cursor->id, names, error);
        }
    }
    arena_close(&arena);
    return rv;
}

/* Passes on the record of ROW, its holder and its health. */
static int pass_on_found(struct scan *scan, enum record_kind kind, const struct target_row *row,
                         struct error *error)
{
    const struct change names = {
        .project = row->project, .network = row->network, .name = row->listen_address};
    struct traffic_ids ids = {0};
    int rv = query_record_scan_holder_and_health(scan->tx->db, row->network_id, row->listen_address,
                                                 &ids, error);

    if (rv == ERROR_NONE && wants(scan, kind)) {
        rv = pass_on(scan, kind, row->id, names, error);
    }
    if (rv == ERROR_NONE && ids.holder_id.set && wants(scan, RECORD_HOLDER)) {
        rv = pass_on(scan, RECORD_HOLDER, ids.holder_id.value, names, error);
    }
    if (rv == ERROR_NONE && ids.health_id.set && wants(scan, RECORD_HEALTH)) {
        rv = pass_on(scan, RECORD_HEALTH, ids.health_id.value, names, error);
    }
    return rv;
}

/* As read_page(), for the load balancers or forwards with the filter's target. */
static int search_page(struct scan *scan, struct error *error)
{
    const struct record_filter *filter = scan->filter;
    struct record_cursor *cursor = scan->cursor;
    struct target_scan page = {.kind = (enum record_kind)cursor->kind,
                               .project = filter->project,
                               .network = filter->network,
                               .after = {.set = cursor->has_id, .value = cursor->id}};
    int rv = target_scan_next(&page, scan->tx, error);

    if (rv == ERROR_NONE && page.n_rows == 0) {
        end_kind(scan);
    }
    for (size_t i = 0; rv == ERROR_NONE && scan->goes_on && i < page.n_rows; i++) {
        const struct target_row *row = &page.rows[i];

        cursor->has_id = true;
        cursor->id = row->id;
        if (rights_have_project(filter->rights, row->project) &&
            target_row_has(row, &filter->target)) {
            rv = pass_on_found(scan, page.kind, row, error);
        }
        scan->goes_on &= ++scan->n_searched < RECORD_SEARCH_MAX;
    }
    target_scan_close(&page);
    return rv;
}

int record_scan(struct store_tx *tx, const struct record_filter *filter,
                struct record_cursor *cursor, bool (*take)(const struct change *change, void *data),
                void *data, struct error *error)
{
    struct scan scan = {
        .tx = tx, .filter = filter, .cursor = cursor, .take = take, .data = data, .goes_on = true};
    const bool has_target = filter->target.family != 0;
    int rv = ERROR_NONE;

    while (rv == ERROR_NONE && scan.goes_on && cursor->kind < RECORD_N_KINDS) {
        const enum record_kind kind = (enum record_kind)cursor->kind;

        if (has_target && (kind == RECORD_LOAD_BALANCER || kind == RECORD_FORWARD)) {
            rv = search_page(&scan, error);
        } else if (wants(&scan, kind) &&
                   (!has_target || kind == RECORD_PROJECT || kind == RECORD_NETWORK)) {
            rv = read_page(&scan, error);
        } else {
            end_kind(&scan);
        }
    }
    return rv;
}
