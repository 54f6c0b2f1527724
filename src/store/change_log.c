#include "store/change_log.h"

#include "base/clock.h"
#include "store/change_packing.h"
#include "store/schema.h"
#include "store/store.h"

#include <inttypes.h>

#define ROW_OVERHEAD 32 /* Bytes. */

/* Fewer bytes of former records are stored as they are. This is part of the stored format. */
#define FORMERS_PACKED_SIZE_MIN 128

/* One pruning deletes at most this much, because it occupies the engine's thread. */
#define PRUNE_ROWS_MAX 4096
#define PRUNE_SIZE_MAX (2 * 1024 * 1024)

#define IS_ROUTINE "events_size = 0"

#define NEWEST(VALUE) "(SELECT " VALUE " FROM store_changes ORDER BY revision DESC LIMIT 1)"
#define OLDEST(VALUE) "(SELECT " VALUE " FROM store_changes ORDER BY revision LIMIT 1)"

#define OF_PROJECT(FUNCTION, NAME)                                                                 \
    "(SELECT " FUNCTION "(project_position) FROM store_changes WHERE project = " NAME ")"

// clang-format off
static const struct db_stmt add_without_formers = {
    .name = "store_changes.create_v4",
    .sql = "INSERT INTO store_changes (revision, position, events_size, changes_size, packed)"
           " VALUES (?, coalesce(" NEWEST("position") ", 0) + ?, ?, ?, ?)",
    .n_params = 5,
};

static const struct db_stmt add = {
    .name = "store_changes.create",
    .sql = "INSERT INTO store_changes (revision, position, events_size, changes_size, packed,"
           " routine_position, logged_at, formers_size, formers)"
           " VALUES (?, coalesce(" NEWEST("position") ", 0) + ?, ?, ?, ?,"
           " coalesce(" NEWEST("routine_position") ", 0) + ?, ?, ?, ?)",
    .n_params = 9,
};

static const struct db_stmt add_to_quota = {
    .name = "store_changes.create_in_share",
    .sql = "INSERT INTO store_changes (revision, position, events_size, changes_size, packed,"
           " routine_position, logged_at, formers_size, formers, project, project_position)"
           " VALUES (?1, coalesce(" NEWEST("position") ", 0) + ?2, ?3, ?4, ?5,"
           " coalesce(" NEWEST("routine_position") ", 0) + ?6, ?7, ?8, ?9,"
           " ?10, coalesce(" OF_PROJECT("max", "?10") ", 0) + ?2)",
    .n_params = 10,
};
// clang-format on

enum { COLUMN_REVISION, COLUMN_EVENTS_SIZE, COLUMN_CHANGES_SIZE, COLUMN_PACKED, N_COLUMNS };
enum { COLUMN_LOGGED_AT = N_COLUMNS, COLUMN_FORMERS_SIZE, COLUMN_FORMERS, N_ALL_COLUMNS };

static const struct db_stmt get_older = {
    .name = "store_changes.get_older",
    .sql = "SELECT revision, events_size, changes_size, packed, logged_at, formers_size, formers"
           " FROM store_changes WHERE revision <= ? ORDER BY revision DESC LIMIT 1",
    .n_params = 1,
    .n_columns = N_ALL_COLUMNS,
};

static const struct db_stmt get_oldest = {
    .name = "store_changes.get_oldest",
    .sql = "SELECT coalesce(min(revision), 0) FROM store_changes",
    .n_columns = 1,
};

static const struct db_stmt get_page = {
    .name = "store_changes.get_page",
    .sql = "SELECT revision, events_size, changes_size, packed FROM store_changes"
           " WHERE revision > ? AND revision <= ? ORDER BY revision",
    .n_params = 2,
    .n_columns = N_COLUMNS,
};

/* Reads no entry's texts, so that a page of large entries doesn't load more than it needs. */
static const struct db_stmt get_positions = {
    .name = "store_changes.get_positions",
    .sql = "SELECT revision, position FROM store_changes"
           " WHERE revision > ? AND revision <= ? ORDER BY revision",
    .n_params = 2,
    .n_columns = 2,
};

// clang-format off
#define PRUNE(POSITION)                                                                            \
    "DELETE FROM store_changes WHERE revision <= (SELECT max(revision) FROM"                       \
    " (SELECT revision, " POSITION " AS reached FROM store_changes ORDER BY revision LIMIT ?)"     \
    " WHERE reached <= min(" NEWEST(POSITION) " - ?, " OLDEST(POSITION) " + ?))"

static const struct db_stmt prune_any = {"store_changes.prune_v4", PRUNE("position"), 3, 0};
static const struct db_stmt prune = {
    "store_changes.prune", PRUNE("position - routine_position"), 3, 0};

/* Finds the last row of the next part that is too old for routine entries. Its parameters are those
 * of PRUNE(), and the revision before that part. */
#define PART                                                                                       \
    "(SELECT revision, position, events_size FROM store_changes WHERE revision > ?4"               \
    " ORDER BY revision LIMIT ?1)"

static const struct db_stmt find_part = {
    .name = "store_changes.find_part",
    .sql = "SELECT coalesce(max(revision), ?4) FROM " PART
           " WHERE position <= " NEWEST("position") " - ?2 AND position <= coalesce("
           "(SELECT min(position) FROM " PART " WHERE " IS_ROUTINE ") + ?3, position)",
    .n_params = 4,
    .n_columns = 1,
};

/* Has the parameters of PRUNE() with the size of a quota, and the last revision that may go. The
 * names come from the log's own index, because a project may be gone or renamed. */
static const struct db_stmt prune_quotas = {
    .name = "store_changes.prune_shares",
    .sql = "DELETE FROM store_changes WHERE revision IN (WITH RECURSIVE shares (name) AS ("
           "SELECT min(project) FROM store_changes WHERE project IS NOT NULL UNION ALL"
           " SELECT (SELECT min(project) FROM store_changes WHERE project > name) FROM shares"
           " WHERE name IS NOT NULL)"
           " SELECT revision FROM shares CROSS JOIN store_changes WHERE project = name AND"
           " project_position <= min(" OF_PROJECT("max", "name") " - ?2, "
           OF_PROJECT("min", "name") " + ?3) AND +revision <= ?4 LIMIT ?1)",
    .n_params = 4,
};
// clang-format on

static const struct db_stmt prune_routine = {
    .name = "store_changes.prune_routine",
    .sql = "DELETE FROM store_changes WHERE revision > ? AND revision <= ? AND " IS_ROUTINE,
    .n_params = 2,
};

/* Finds a trigger whose text isn't part of the program's schema. */
static const struct db_stmt find_trigger = {
    .name = "store_changes.find_trigger",
    .sql = "SELECT 1 FROM sqlite_master WHERE type = 'trigger' AND instr(?, sql) = 0 LIMIT 1",
    .n_params = 1,
    .n_columns = 1,
};

size_t change_entry_size(const struct change_entry *entry)
{
    return ROW_OVERHEAD + entry->changes.size + entry->events_size + entry->formers.size;
}

int change_log_add(struct db_tx *tx, int64_t schema, const struct change_entry *entry,
                   struct error *error)
{
    const int64_t size = (int64_t)change_entry_size(entry);
    const bool is_routine = entry->events_size == 0;
    const struct db_stmt *stmt = entry->project != NULL          ? &add_to_quota
                                 : schema >= SCHEMA_WITH_FORMERS ? &add
                                                                 : &add_without_formers;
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
        const struct db_value params[] = {
            db_integer(entry->revision),
            db_integer(size),
            db_integer((int64_t)entry->events_size),
            db_integer((int64_t)entry->changes.size),
            db_blob(packed.data, first_size),
            db_integer(is_routine || entry->project != NULL ? size : 0),
            db_integer(is_routine ? clock_wall_s() : 0), /* Events have their own time. */
            db_integer((int64_t)entry->formers.size),
            db_blob(packed.data + first_size, packed.size - first_size),
            db_text(entry->project != NULL ? entry->project : ""),
        };

        rv = db_exec_unread(tx, stmt, params, error);
    }
    buffer_close(&packed);
    return rv;
}

static bool is_size(const struct db_value *value)
{
    return value->type == DB_INTEGER && (uint64_t)value->integer <= STORE_CHANGES_SIZE_MAX;
}

static int refuse_damaged(int64_t revision, struct error *error)
{
    return error_set(error, ERROR_CORRUPT, "The changes of revision %" PRId64 " don't decode",
                     revision);
}

static int unpack(const struct db_value *row, struct arena *arena, struct change_entry *ret_entry,
                  struct error *error)
{
    const struct db_value *packed = &row[COLUMN_PACKED];
    const int64_t revision = row[COLUMN_REVISION].integer;

    if (is_size(&row[COLUMN_EVENTS_SIZE]) && is_size(&row[COLUMN_CHANGES_SIZE]) &&
        packed->type == DB_BLOB) {
        size_t events_size = (size_t)row[COLUMN_EVENTS_SIZE].integer;
        size_t changes_size = (size_t)row[COLUMN_CHANGES_SIZE].integer;
        char *text = arena_alloc(arena, events_size + changes_size + 1);

        if (text == NULL) {
            return error_no_memory(error);
        }
        if (change_unpack(packed->bytes.data, packed->bytes.size, text,
                          events_size + changes_size)) {
            *ret_entry = (struct change_entry){.revision = revision,
                                               .events = text,
                                               .events_size = events_size,
                                               .changes = {text + events_size, changes_size}};
            return ERROR_NONE;
        }
    }
    return refuse_damaged(revision, error);
}

static int unpack_formers(const struct db_value *row, struct arena *arena,
                          struct changes *ret_formers, struct error *error)
{
    const struct db_value *stored = &row[COLUMN_FORMERS];
    const size_t size = (size_t)row[COLUMN_FORMERS_SIZE].integer;
    char *text;

    if (!is_size(&row[COLUMN_FORMERS_SIZE]) || (size > 0 && stored->type != DB_BLOB)) {
        return refuse_damaged(row[COLUMN_REVISION].integer, error);
    }
    if (size < FORMERS_PACKED_SIZE_MIN) {
        *ret_formers = size == 0 ? (struct changes){.data = NULL}
                                 : (struct changes){stored->bytes.data, stored->bytes.size};
        return ERROR_NONE;
    }
    text = arena_alloc(arena, size);
    if (text == NULL) {
        return error_no_memory(error);
    }
    if (!change_unpack(stored->bytes.data, stored->bytes.size, text, size)) {
        return refuse_damaged(row[COLUMN_REVISION].integer, error);
    }
    *ret_formers = (struct changes){text, size};
    return ERROR_NONE;
}

/* Finds the number of entries on the page after revision AFTER. */
static int measure_page(struct db_tx *tx, int64_t after, struct arena *arena, size_t *ret_n,
                        struct error *error)
{
    const struct db_value params[] = {db_integer(after),
                                      db_integer(after + CHANGE_PAGE_ENTRIES_MAX)};
    struct db_rows rows;
    size_t n = 0;
    int rv = db_query(tx, &get_positions, params, arena, &rows, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    while (n < rows.n_rows && rows.values[2 * n].integer == after + 1 + (int64_t)n &&
           (n == 0 ||
            rows.values[2 * n + 1].integer - rows.values[1].integer < (int64_t)CHANGE_PAGE_SIZE)) {
        n++;
    }
    *ret_n = n;
    return ERROR_NONE;
}

int change_log_read(struct db_tx *tx, int64_t after, struct arena *arena,
                    struct change_page *ret_page, struct error *error)
{
    struct change_page page = {.n_entries = 0};
    struct db_rows rows = {.n_rows = 0};
    size_t n = 0;
    int rv = measure_page(tx, after, arena, &n, error);

    if (rv == ERROR_NONE && n > 0) {
        const struct db_value params[] = {db_integer(after), db_integer(after + (int64_t)n)};

        page.entries = arena_calloc(arena, n, sizeof *page.entries);
        rv = page.entries == NULL ? error_no_memory(error)
                                  : db_query(tx, &get_page, params, arena, &rows, error);
    }
    for (; rv == ERROR_NONE && page.n_entries < n && page.n_entries < rows.n_rows;
         page.n_entries++) {
        rv = unpack(&rows.values[N_COLUMNS * page.n_entries], arena, &page.entries[page.n_entries],
                    error);
    }
    if (rv == ERROR_NONE) {
        *ret_page = page;
    }
    return rv;
}

int change_log_has(struct db_tx *tx, int64_t revision, bool *ret_has, struct error *error)
{
    const struct db_value params[] = {db_integer(revision - 1), db_integer(revision)};
    struct arena arena = {0};
    struct db_rows rows;
    int rv = db_query(tx, &get_positions, params, &arena, &rows, error);

    if (rv == ERROR_NONE) {
        *ret_has = rows.n_rows > 0;
    }
    arena_close(&arena);
    return rv;
}

int change_log_get(struct db_tx *tx, int64_t revision, struct arena *arena,
                   struct changes *ret_changes, struct error *error)
{
    const struct db_value params[] = {db_integer(revision - 1), db_integer(revision)};
    struct change_entry entry = {.changes = {.data = NULL}};
    struct db_rows rows;
    int rv = db_query(tx, &get_page, params, arena, &rows, error);

    if (rv == ERROR_NONE && rows.n_rows == 1) {
        rv = unpack(rows.values, arena, &entry, error);
    }
    if (rv == ERROR_NONE) {
        *ret_changes = entry.changes;
    }
    return rv;
}

int change_log_get_older(struct db_tx *tx, int64_t revision, struct arena *arena,
                         struct change_entry *ret_entry, struct error *error)
{
    const struct db_value param = db_integer(revision);
    struct change_entry entry = {.revision = 0};
    struct db_rows rows;
    int rv = db_query(tx, &get_older, &param, arena, &rows, error);

    if (rv == ERROR_NONE && rows.n_rows == 1) {
        rv = unpack(rows.values, arena, &entry, error);
        entry.logged_at_s = rows.values[COLUMN_LOGGED_AT].integer;
        if (rv == ERROR_NONE) {
            rv = unpack_formers(rows.values, arena, &entry.formers, error);
        }
    }
    if (rv == ERROR_NONE) {
        *ret_entry = entry;
    }
    return rv;
}

static int query_revision(struct db_tx *tx, const struct db_stmt *stmt,
                          const struct db_value *params, int64_t *ret_revision, struct error *error)
{
    struct arena arena = {0};
    struct db_rows rows;
    int rv = db_query(tx, stmt, params, &arena, &rows, error);

    if (rv == ERROR_NONE) {
        *ret_revision = rows.values[0].integer;
    }
    arena_close(&arena);
    return rv;
}

int change_log_find_oldest(struct db_tx *tx, int64_t *ret_revision, struct error *error)
{
    return query_revision(tx, &get_oldest, NULL, ret_revision, error);
}

int change_log_is_complete(struct db_tx *tx, bool *ret_is_complete, struct error *error)
{
    const struct db_value param = db_text(schema_of_program.sql);
    struct arena arena = {0};
    struct db_rows rows;
    int rv = db_query(tx, &find_trigger, &param, &arena, &rows, error);

    if (rv == ERROR_NONE) {
        *ret_is_complete = rows.n_rows == 0;
    }
    arena_close(&arena);
    return rv;
}

int change_log_prune(struct db_tx *tx, int64_t schema, size_t size, int64_t *thinned,
                     bool *ret_done, struct error *error)
{
    const struct db_value params[] = {db_integer(PRUNE_ROWS_MAX), db_integer((int64_t)size),
                                      db_integer(PRUNE_SIZE_MAX), db_integer(*thinned)};
    const bool keeps_users = schema >= SCHEMA_WITH_FORMERS;
    struct db_exec_result of_quotas = {.rows_affected = 0};
    struct db_exec_result result;
    int64_t last = *thinned;
    int rv = keeps_users ? query_revision(tx, &find_part, params, &last, error) : ERROR_NONE;

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (last > *thinned) {
        const struct db_value part[] = {db_integer(*thinned), db_integer(last)};

        rv = db_exec(tx, &prune_routine, part, &result, error);
    }
    if (rv == ERROR_NONE && schema >= SCHEMA_WITH_QUOTAS) {
        const struct db_value quota[] = {params[0],
                                         db_integer((int64_t)size / CHANGE_QUOTA_DIVISOR),
                                         params[2], db_integer(last)};

        rv = db_exec(tx, &prune_quotas, quota, &of_quotas, error);
    }
    if (rv == ERROR_NONE) {
        rv = db_exec(tx, keeps_users ? &prune : &prune_any, params, &result, error);
    }
    if (rv == ERROR_NONE) {
        *ret_done = last == *thinned && result.rows_affected == 0 && of_quotas.rows_affected == 0;
        *thinned = last;
    }
    return rv;
}
