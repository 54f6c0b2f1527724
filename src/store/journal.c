#include "store/journal.h"

#include "base/clock.h"
#include "db/recording_format.h"
#include "store/schema.h"

#include <string.h>

/* Rows that one pruning looks at. It occupies the engine's thread meanwhile. */
#define PRUNE_ROWS_MAX 4096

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
    .sql = "SELECT history, revision FROM store_revision WHERE id = 1",
    .n_columns = 2,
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

static const struct db_stmt find_request_3 = {
    .name = "store_requests.find",
    .sql = "SELECT result, NULL FROM store_requests WHERE revision = ? AND id = ?",
    .n_params = 2,
    .n_columns = 2,
};

static const struct db_stmt find_request = {
    .name = "store_requests.find",
    .sql = "SELECT result, key_note FROM store_requests WHERE revision = ? AND id = ?",
    .n_params = 2,
    .n_columns = 2,
};

static const struct db_stmt get_requests_3 = {
    .name = "store_requests.get",
    .sql =
        "SELECT revision, id, 0 FROM store_requests WHERE revision > ? ORDER BY revision LIMIT ?",
    .n_params = 2,
    .n_columns = 3,
};

static const struct db_stmt get_requests = {
    .name = "store_requests.get",
    .sql = "SELECT revision, id, is_short_lived FROM store_requests WHERE revision > ?"
           " ORDER BY revision LIMIT ?",
    .n_params = 2,
    .n_columns = 3,
};

static const struct db_stmt get_oldest_request = {
    .name = "store_requests.get_oldest",
    .sql = "SELECT coalesce(min(revision), 0) FROM store_requests",
    .n_columns = 1,
};

static const struct db_stmt find_short_lived = {
    .name = "store_requests.find_short_lived",
    .sql = "SELECT revision FROM store_requests WHERE revision >= ? AND is_short_lived"
           " ORDER BY revision LIMIT 1",
    .n_params = 1,
    .n_columns = 1,
};

static const struct db_stmt add_request_3 = {
    .name = "store_requests.create",
    .sql = "INSERT INTO store_requests (id, revision, result, committed_at) VALUES (?, ?, ?, ?)",
    .n_params = 4,
};

static const struct db_stmt add_request = {
    .name = "store_requests.create",
    .sql =
        "INSERT INTO store_requests (id, revision, result, committed_at, key_note, is_short_lived)"
        " VALUES (?, ?, ?, ?, ?, ?)",
    .n_params = 6,
};

#define NOT_THE_NEWEST "revision < (SELECT revision FROM store_revision)"

/* The engine's SQLite may be built without DELETE ... LIMIT. */
static const struct db_stmt prune_requests = {
    .name = "store_requests.prune",
    .sql = "DELETE FROM store_requests WHERE revision IN (SELECT revision FROM store_requests"
           " WHERE revision <= ? AND " NOT_THE_NEWEST " ORDER BY revision LIMIT ?)",
    .n_params = 2,
};

/* Returns no row if fewer ids are left. */
static const struct db_stmt find_end_of_part = {
    .name = "store_requests.find_end_of_part",
    .sql = "SELECT revision FROM store_requests WHERE revision > ? AND revision <= ?"
           " ORDER BY revision LIMIT 1 OFFSET ?",
    .n_params = 3,
    .n_columns = 1,
};

static const struct db_stmt prune_short_lived = {
    .name = "store_requests.prune_short_lived",
    .sql = "DELETE FROM store_requests WHERE revision >= ? AND revision <= ? AND is_short_lived"
           " AND " NOT_THE_NEWEST,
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
    int64_t revision;

    return journal_get_position(tx, &revision, ret_history, error);
}

int journal_get_position(struct db_tx *tx, int64_t *ret_revision,
                         char ret_history[STORE_HISTORY_SIZE], struct error *error)
{
    struct arena arena = {0};
    struct db_rows rows;
    int rv = db_query(tx, &get_history, NULL, &arena, &rows, error);

    if (rv == ERROR_NONE && (rows.n_rows != 1 || rows.values[0].type != DB_TEXT ||
                             rows.values[0].bytes.size != STORE_HISTORY_SIZE - 1 ||
                             rows.values[1].type != DB_INTEGER)) {
        rv = error_set(error, ERROR_CORRUPT, "The database has no history");
    }
    if (rv == ERROR_NONE) {
        memcpy(ret_history, rows.values[0].bytes.data, STORE_HISTORY_SIZE);
        *ret_revision = rows.values[1].integer;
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

int journal_find_request(struct db_tx *tx, int64_t schema, struct arena *arena,
                         struct journal_request *request, bool *ret_found, struct error *error)
{
    const struct db_value params[] = {db_integer(request->revision), db_text(request->id)};
    const struct db_stmt *stmt = schema < SCHEMA_WITH_CHANGES ? &find_request_3 : &find_request;
    struct db_rows rows;
    int rv = db_query(tx, stmt, params, arena, &rows, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (rows.n_rows > 0) {
        if (rows.values[0].type != DB_TEXT) {
            return error_set(error, ERROR_CORRUPT, "Request %s has a record that doesn't decode",
                             request->id);
        }
        request->result = rows.values[0].bytes.data;
        request->key_note = rows.values[1].type == DB_TEXT ? rows.values[1].bytes.data : NULL;
    }
    *ret_found = rows.n_rows > 0;
    return ERROR_NONE;
}

int journal_get_requests(struct db_tx *tx, int64_t schema, int64_t after, size_t max,
                         struct arena *arena, struct db_rows *ret_rows, struct error *error)
{
    const struct db_value params[] = {db_integer(after), db_integer((int64_t)max)};
    const struct db_stmt *stmt = schema < SCHEMA_WITH_CHANGES ? &get_requests_3 : &get_requests;
    int rv = db_query(tx, stmt, params, arena, ret_rows, error);

    for (size_t i = 0; rv == ERROR_NONE && i < ret_rows->n_rows; i++) {
        if (ret_rows->values[3 * i].type != DB_INTEGER ||
            ret_rows->values[3 * i + 1].type != DB_TEXT) {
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

int journal_find_short_lived(struct db_tx *tx, int64_t from, int64_t *ret_revision,
                             struct error *error)
{
    const struct db_value param = db_integer(from);
    struct arena arena = {0};
    struct db_rows rows;
    int rv = db_query(tx, &find_short_lived, &param, &arena, &rows, error);

    if (rv == ERROR_NONE) {
        *ret_revision = rows.n_rows == 0 ? 0 : rows.values[0].integer;
    }
    arena_close(&arena);
    return rv;
}

int journal_add_request(struct db_tx *tx, int64_t schema, const struct journal_request *request,
                        struct error *error)
{
    /* The statement of older versions takes only the first four of these. */
    const struct db_value params[] = {db_text(request->id),
                                      db_integer(request->revision),
                                      db_text(request->result),
                                      db_integer(clock_wall_s()),
                                      request->key_note == NULL ? db_null()
                                                                : db_text(request->key_note),
                                      db_integer(request->is_short_lived)};
    const struct db_stmt *stmt = schema < SCHEMA_WITH_CHANGES ? &add_request_3 : &add_request;

    return db_exec_unread(tx, stmt, params, error);
}

int journal_prune(struct db_tx *tx, int64_t last, bool *ret_done, struct error *error)
{
    const struct db_value params[] = {db_integer(last), db_integer(PRUNE_ROWS_MAX)};
    struct db_exec_result result;
    int rv = db_exec(tx, &prune_requests, params, &result, error);

    if (rv == ERROR_NONE) {
        *ret_done = result.rows_affected < PRUNE_ROWS_MAX;
    }
    return rv;
}

int journal_prune_short_lived(struct db_tx *tx, int64_t last, int64_t *pruned, struct error *error)
{
    struct db_value params[] = {db_integer(*pruned), db_integer(last), db_integer(PRUNE_ROWS_MAX)};
    struct arena arena = {0};
    struct db_rows rows;
    int rv = db_query(tx, &find_end_of_part, params, &arena, &rows, error);

    if (rv == ERROR_NONE && rows.n_rows > 0) {
        params[1] = rows.values[0];
    }
    arena_close(&arena);
    if (rv == ERROR_NONE) {
        /* The range includes *PRUNED, whose id may have been the newest one last time. */
        rv = db_exec_deferred(tx, &prune_short_lived, params, error);
    }
    if (rv == ERROR_NONE) {
        *pruned = params[1].integer;
    }
    return rv;
}
