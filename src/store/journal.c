#include "store/journal.h"

#include "base/clock.h"
#include "db/recording_format.h"

#include <string.h>

static const struct db_stmt get_revision = {
    .name = "store_revision.get",
    .sql = "SELECT revision FROM store_revision WHERE id = 1",
    .n_columns = 1,
};

static const struct db_stmt set_revision = {
    .name = "store_revision.set",
    .sql = "UPDATE store_revision SET revision = ? WHERE id = 1",
    .n_params = 1,
};

/* SQLite calls the function only if there is a row with the expected revision. */
static const struct db_stmt commit = {
    .name = "store_revision.commit",
    .sql = "UPDATE store_revision SET revision = " RECORDING_FUNCTION
           "(?, ?) WHERE id = 1 AND revision = ?",
    .n_params = 3,
};

static const struct db_stmt get_history = {
    .name = "store_revision.get_history",
    .sql = "SELECT history FROM store_revision WHERE id = 1",
    .n_columns = 1,
};

static const struct db_stmt has_history = {
    .name = "store_revision.has_history",
    .sql = "SELECT COUNT(*) FROM pragma_table_info('store_revision') WHERE name = 'history'",
    .n_columns = 1,
};

static const struct db_stmt renew_history = {
    .name = "store_revision.renew_history",
    .sql = "UPDATE store_revision SET history = lower(hex(randomblob(16))) WHERE id = 1",
};

static const struct db_stmt add_tombstone = {
    .name = "store_tombstones.create",
    .sql = "INSERT INTO store_tombstones (revision, kind, project, network, name, deleted_at)"
           " VALUES (?, ?, ?, ?, ?, ?)",
    .n_params = 6,
};

static const struct db_stmt find_request = {
    .name = "store_requests.find",
    .sql = "SELECT result FROM store_requests WHERE revision = ? AND id = ?",
    .n_params = 2,
    .n_columns = 1,
};

static const struct db_stmt get_requests = {
    .name = "store_requests.get",
    .sql = "SELECT revision, id FROM store_requests WHERE revision > ? ORDER BY revision LIMIT ?",
    .n_params = 2,
    .n_columns = 2,
};

static const struct db_stmt get_oldest_request = {
    .name = "store_requests.get_oldest",
    .sql = "SELECT coalesce(min(revision), 0) FROM store_requests",
    .n_columns = 1,
};

static const struct db_stmt add_request_without_event = {
    .name = "store_requests.create",
    .sql = "INSERT INTO store_requests (id, revision, result, committed_at) VALUES (?, ?, ?, ?)",
    .n_params = 4,
};

static const struct db_stmt add_request = {
    .name = "store_requests.create",
    .sql = "INSERT INTO store_requests (id, revision, result, committed_at, event)"
           " VALUES (?, ?, ?, ?, ?)",
    .n_params = 5,
};

static const struct db_stmt get_event = {
    .name = "store_requests.get_event",
    .sql = "SELECT event FROM store_requests WHERE revision = ?",
    .n_params = 1,
    .n_columns = 1,
};

/* The oldest ids have the lowest revisions. Ids with a time in the future come from a wrong clock;
 * they are deleted, too, because they would hide later ids behind the LIMIT until that time. */
static const struct db_stmt prune_requests = {
    .name = "store_requests.prune",
    .sql = "DELETE FROM store_requests WHERE committed_at NOT BETWEEN ? AND ?"
           " AND revision IN (SELECT revision FROM store_requests ORDER BY revision LIMIT ?)",
    .n_params = 3,
};

/* The engine's SQLite may be built without DELETE ... LIMIT. */
static const struct db_stmt prune_tombstones = {
    .name = "store_tombstones.prune",
    .sql = "DELETE FROM store_tombstones WHERE revision IN (SELECT revision FROM store_tombstones"
           " WHERE deleted_at < ? ORDER BY deleted_at LIMIT ?)",
    .n_params = 2,
};

int journal_get_revision(struct db_tx *tx, int64_t *ret_revision, struct error *error)
{
    struct arena arena = {0};
    struct db_rows rows;
    int rv = db_query(tx, &get_revision, NULL, &arena, &rows, error);

    if (rv == ERROR_NONE && (rows.n_rows != 1 || rows.values[0].type != DB_INTEGER)) {
        rv = error_set(error, ERROR_CORRUPT, "The database has no revision");
    }
    if (rv == ERROR_NONE) {
        *ret_revision = rows.values[0].integer;
    }
    arena_close(&arena);
    return rv;
}

int journal_set_revision(struct db_tx *tx, int64_t revision, struct error *error)
{
    const struct db_value params[] = {db_integer(revision)};

    return db_exec_deferred(tx, &set_revision, params, error);
}

int journal_commit(struct db_conn *conn, const struct db_context *context,
                   const struct db_recording *recording, int64_t before, int64_t revision,
                   bool *ret_fits, enum db_outcome *ret_outcome, struct error *error)
{
    const struct db_value params[] = {db_blob(recording->writes.data, recording->writes.size),
                                      db_integer(revision), db_integer(before)};
    struct db_exec_result result = {.rows_affected = 0};
    int rv = db_exec_alone(conn, context, &commit, params, &result, ret_outcome, error);

    *ret_fits = rv != ERROR_NONE || result.rows_affected == 1;
    return rv;
}

int journal_get_history(struct db_tx *tx, char ret_history[STORE_HISTORY_SIZE], struct error *error)
{
    struct arena arena = {0};
    struct db_rows rows;
    int rv = db_query(tx, &get_history, NULL, &arena, &rows, error);

    if (rv == ERROR_NONE && (rows.n_rows != 1 || rows.values[0].type != DB_TEXT ||
                             rows.values[0].bytes.size != STORE_HISTORY_SIZE - 1)) {
        rv = error_set(error, ERROR_CORRUPT, "The database has no history");
    }
    if (rv == ERROR_NONE) {
        memcpy(ret_history, rows.values[0].bytes.data, STORE_HISTORY_SIZE);
    }
    arena_close(&arena);
    return rv;
}

int journal_renew_history(struct db_tx *tx, struct error *error)
{
    struct arena arena = {0};
    struct db_rows rows;
    int rv = db_query(tx, &has_history, NULL, &arena, &rows, error);

    if (rv == ERROR_NONE && rows.values[0].integer > 0) {
        rv = db_exec_deferred(tx, &renew_history, NULL, error);
    }
    arena_close(&arena);
    return rv;
}

int journal_add_tombstone(struct db_tx *tx, int64_t revision, const char *kind, const char *project,
                          const char *network, const char *name, struct error *error)
{
    const struct db_value params[] = {db_integer(revision), db_text(kind),
                                      db_text(project),     db_text(network),
                                      db_text(name),        db_integer(clock_wall_s())};

    return db_exec_deferred(tx, &add_tombstone, params, error);
}

int journal_find_request(struct db_tx *tx, struct arena *arena, int64_t revision, const char *id,
                         bool *ret_found, const char **ret_result, struct error *error)
{
    const struct db_value params[] = {db_integer(revision), db_text(id)};
    struct db_rows rows;
    int rv = db_query(tx, &find_request, params, arena, &rows, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (rows.n_rows > 0) {
        if (rows.values[0].type != DB_TEXT) {
            return error_set(error, ERROR_CORRUPT, "Request %s has a record that doesn't decode",
                             id);
        }
        *ret_result = rows.values[0].bytes.data;
    }
    *ret_found = rows.n_rows > 0;
    return ERROR_NONE;
}

int journal_get_requests(struct db_tx *tx, int64_t after, size_t max, struct arena *arena,
                         struct db_rows *ret_rows, struct error *error)
{
    const struct db_value params[] = {db_integer(after), db_integer((int64_t)max)};
    int rv = db_query(tx, &get_requests, params, arena, ret_rows, error);

    for (size_t i = 0; rv == ERROR_NONE && i < ret_rows->n_rows; i++) {
        if (ret_rows->values[2 * i].type != DB_INTEGER ||
            ret_rows->values[2 * i + 1].type != DB_TEXT) {
            rv = error_set(error, ERROR_CORRUPT, "A request's record doesn't decode");
        }
    }
    return rv;
}

int journal_get_oldest_request(struct db_tx *tx, int64_t *ret_revision, struct error *error)
{
    struct arena arena = {0};
    struct db_rows rows;
    int rv = db_query(tx, &get_oldest_request, NULL, &arena, &rows, error);

    if (rv == ERROR_NONE) {
        *ret_revision = rows.values[0].integer;
    }
    arena_close(&arena);
    return rv;
}

int journal_add_request(struct db_tx *tx, const char *id, int64_t revision, const char *result,
                        const char *event, struct error *error)
{
    const struct db_value params[] = {db_text(id), db_integer(revision), db_text(result),
                                      db_integer(clock_wall_s()),
                                      event == NULL ? db_null() : db_text(event)};

    return db_exec_deferred(tx, &add_request, params, error);
}

int journal_add_request_without_event(struct db_tx *tx, const char *id, int64_t revision,
                                      const char *result, struct error *error)
{
    const struct db_value params[] = {db_text(id), db_integer(revision), db_text(result),
                                      db_integer(clock_wall_s())};

    return db_exec_deferred(tx, &add_request_without_event, params, error);
}

int journal_get_event(struct db_tx *tx, int64_t revision, struct arena *arena,
                      const char **ret_event, struct error *error)
{
    const struct db_value param = db_integer(revision);
    struct db_rows rows;
    int rv = db_query(tx, &get_event, &param, arena, &rows, error);

    if (rv == ERROR_NONE) {
        *ret_event =
            rows.n_rows == 1 && rows.values[0].type == DB_TEXT ? rows.values[0].bytes.data : NULL;
    }
    return rv;
}

int journal_prune(struct db_tx *tx, int64_t now_s, int64_t max, struct error *error)
{
    const struct db_value requests[] = {db_integer(now_s - STORE_REQUEST_KEPT_S),
                                        db_integer(now_s + STORE_REQUEST_KEPT_S), db_integer(max)};
    const struct db_value tombstones[] = {db_integer(now_s - STORE_TOMBSTONE_KEPT_S),
                                          db_integer(max)};
    int rv = db_exec_deferred(tx, &prune_requests, requests, error);

    if (rv == ERROR_NONE) {
        rv = db_exec_deferred(tx, &prune_tombstones, tombstones, error);
    }
    return rv;
}
