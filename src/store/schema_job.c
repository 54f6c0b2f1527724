#include "store/schema_job.h"

#include "base/clock.h"
#include "base/log.h"
#include "entity/store_journal.queries.h"
#include "store/journal.h"
#include "store/schema_script.h"

#include <inttypes.h>
#include <stdio.h>

int schema_run(struct db_tx *tx, const char *sql, uint64_t *ret_n_rows, struct error *error)
{
    struct db_exec_result result = {.rows_affected = 0};
    struct arena arena = {0};
    const char *start;
    const char *statement;
    size_t size;
    int rv = ERROR_NONE;

    while (rv == ERROR_NONE && (size = schema_next_statement(&sql, &start)) > 0) {
        statement = arena_memdup(&arena, start, size);
        rv = statement == NULL ? error_no_memory(error)
                               : db_conn_exec_sql(tx->conn, tx->context, statement, &result, error);
        if (rv != ERROR_NONE) {
            error_prefix(error, "Statement \"%.60s\": ", start);
        }
    }
    arena_close(&arena);
    *ret_n_rows = result.rows_affected;
    return rv;
}

int schema_read_version(struct db_tx *tx, int64_t *ret_version, struct error *error)
{
    struct opt_i64 version = some_i64(0);
    bool has_table = false;
    int rv = query_schema_exists(tx, &has_table, error);

    if (has_table) {
        rv = query_schema_get_version(tx, &version, error);
    }
    if (rv == ERROR_NONE && !version.set) {
        rv = error_set(error, ERROR_CORRUPT, "The database has no schema version");
    }
    if (rv == ERROR_NONE) {
        *ret_version = version.value;
    }
    return rv;
}

void schema_job_init(struct schema_job *job, struct db_conn *conn, const struct db_context *context)
{
    uint64_t now_us = clock_monotonic_us();

    *job = (struct schema_job){
        .conn = conn,
        .context = *context,
        .timeout_us = context->deadline_us > now_us ? context->deadline_us - now_us : 0,
    };
}

int schema_job_begin(struct schema_job *job, struct db_tx *tx, struct error *error)
{
    if (job->context.deadline_us != CLOCK_NEVER_US) {
        job->context.deadline_us = clock_monotonic_us() + job->timeout_us;
    }
    return db_tx_begin(tx, job->conn, DB_WRITE, &job->context, error);
}

/* Begins a further transaction. ERROR_BUSY: another member led in between and changed the
 * database. */
static int begin_next(struct schema_job *job, struct db_tx *tx, struct error *error)
{
    int64_t version;
    int64_t revision = job->revision;
    int rv = schema_job_begin(job, tx, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = schema_read_version(tx, &version, error);
    if (rv == ERROR_NONE) {
        rv = journal_get_revision(tx, &revision, error);
    }
    if (rv == ERROR_NONE && (version != job->version || revision != job->revision)) {
        rv = error_set(error, ERROR_BUSY, "Another member led while the schema was updated");
    }
    if (rv != ERROR_NONE) {
        db_tx_rollback(tx);
    }
    return rv;
}

int schema_job_end(struct db_tx *tx, int rv, struct error *error)
{
    enum db_outcome outcome;

    if (rv != ERROR_NONE) {
        db_tx_rollback(tx);
        return rv;
    }
    return db_tx_commit(tx, &outcome, error);
}

/* Runs SQL in a transaction of its own; if REPEATED, again and again until it writes no row. */
static int run_alone(struct schema_job *job, const char *sql, bool repeated, struct error *error)
{
    struct db_tx tx;
    uint64_t n_rows;
    int rv;

    do {
        n_rows = 0;
        rv = begin_next(job, &tx, error);
        if (rv == ERROR_NONE) {
            rv = schema_job_end(&tx, schema_run(&tx, sql, &n_rows, error), error);
        }
    } while (rv == ERROR_NONE && repeated && n_rows > 0);
    return rv;
}

int schema_job_clean(struct schema_job *job, bool *ret_done, struct error *error)
{
    char sql[5 * SCHEMA_NAME_SIZE + 64];
    struct arena arena = {0};
    struct schema_leftover leftover;
    struct db_tx tx;
    bool found = false;
    uint64_t n_rows = 0;
    int rv = schema_job_begin(job, &tx, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = query_schema_find_leftover(&tx, &arena, &leftover, &found, error);
    *ret_done = rv == ERROR_NONE && !found;
    if (found) {
        const char *name = leftover.name;
        const char *key = leftover.row_key.value;

        if (leftover.row_key.set) {
            snprintf(sql, sizeof sql, "DELETE FROM %s WHERE (%s) IN (SELECT %s FROM %s LIMIT 250)",
                     name, key, key, name);
            rv = schema_run(&tx, sql, &n_rows, error);
        }
        if (rv == ERROR_NONE && n_rows == 0) {
            snprintf(sql, sizeof sql, "DROP %s %s", leftover.type, name);
            rv = schema_run(&tx, sql, &n_rows, error);
        }
    }
    arena_close(&arena);
    if (*ret_done) {
        db_tx_rollback(&tx); /* Nothing was written. */
        return ERROR_NONE;
    }
    return schema_job_end(&tx, rv, error);
}

int schema_write_version(struct db_tx *tx, int64_t version, struct error *error)
{
    char now[CLOCK_TEXT_SIZE];
    uint64_t n_rows;
    /* Readers notice a new version by SQLite's schema cookie. An update that only changes rows
     * wouldn't change the cookie. */
    int rv = schema_run(tx,
                        "CREATE VIEW lbstate_update_mark AS SELECT 1;\n"
                        "DROP VIEW lbstate_update_mark;\n",
                        &n_rows, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    clock_wall_text(now);
    return query_schema_create(tx, version, now, NULL, error);
}

int schema_fail_update(int64_t version, struct error *error)
{
    return error_prefix(error, "Failed updating the schema to version %" PRId64 ": ", version);
}

/* Runs the last part of UPDATE and sets the version, in one transaction. */
static int finish_update(struct schema_job *job, const struct schema_update *update,
                         const char *sql, struct error *error)
{
    struct db_tx tx;
    uint64_t n_rows;
    int rv = begin_next(job, &tx, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = schema_run(&tx, sql, &n_rows, error);
    if (rv == ERROR_NONE) {
        rv = schema_write_version(&tx, update->version, error);
    }
    return schema_job_end(&tx, rv, error);
}

int schema_job_update(struct schema_job *job, const struct schema_update *update,
                      struct error *error)
{
    const char *cursor = update->sql;
    struct arena arena = {0};
    const char *start;
    bool repeated;
    size_t size;
    int rv = ERROR_NONE;

    log_event(LOG_LEVEL_INFO, "store", "Updating the schema: writes wait until it is done",
              LOG_INTEGER("to", update->version));
    while (rv == ERROR_NONE && (size = schema_next_part(&cursor, &start, &repeated)) > 0) {
        const char *sql = arena_memdup(&arena, start, size);

        if (sql == NULL) {
            rv = error_no_memory(error);
        } else if (*cursor == '\0') {
            rv = finish_update(job, update, sql, error);
        } else {
            rv = run_alone(job, sql, repeated, error);
        }
    }
    arena_close(&arena);
    if (rv != ERROR_NONE) {
        return schema_fail_update(update->version, error);
    }
    job->version = update->version;
    return ERROR_NONE;
}
