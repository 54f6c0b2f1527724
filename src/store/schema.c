#include "store/schema.h"

#include "base/log.h"
#include "store/journal.h"
#include "store/schema_job.h"
#include "store/schema_script.h"

#include <inttypes.h>

static bool has_repeated_part(const struct schema_update *update)
{
    const char *sql = update->sql;
    const char *start;
    bool repeated = false;

    while (!repeated && schema_next_part(&sql, &start, &repeated) > 0) {
    }
    return repeated;
}

static const struct schema_update *find_update(const struct schema *schema, int64_t version)
{
    for (const struct schema_update *u = schema->updates; u->sql != NULL; u++) {
        if (u->version == version) {
            return u;
        }
    }
    return NULL;
}

/* Within TX, makes the updates that the database lacks, up to the first that has repeated parts. */
static int update(struct db_tx *tx, const struct schema *schema, int64_t *version,
                  struct error *error)
{
    const struct schema_update *u;
    int64_t from = *version;
    uint64_t n_rows;
    int rv = ERROR_NONE;

    while (rv == ERROR_NONE && *version < schema->version) {
        u = find_update(schema, *version + 1);
        if (u == NULL) {
            return error_set(error, ERROR_INVALID,
                             "The database has schema version %" PRId64
                             ", which this version of lbstated can't update to %" PRId64,
                             from, schema->version);
        }
        if (has_repeated_part(u)) {
            break;
        }
        rv = schema_run(tx, u->sql, &n_rows, error);
        if (rv != ERROR_NONE) {
            return schema_fail_update(u->version, error);
        }
        *version = u->version;
    }
    return rv;
}

/* Within TX, creates the schema, or makes all updates that fit into one transaction. *VERSION
 * becomes that of the database. */
static int bring_up(struct db_tx *tx, const struct schema *schema, int64_t *version,
                    struct error *error)
{
    int64_t from = *version;
    uint64_t n_rows;
    int rv;

    if (from > schema->version) {
        return schema_refuse_newer(schema, from, ERROR_INVALID, error);
    }
    if (from > 0) {
        rv = update(tx, schema, version, error);
    } else {
        *version = schema->version;
        rv = schema_run(tx, schema->sql, &n_rows, error);
        if (rv != ERROR_NONE) {
            error_prefix(error, "Failed making the schema: ");
        }
    }
    return rv != ERROR_NONE || *version == from ? rv : schema_write_version(tx, *version, error);
}

/* Makes an update that has repeated parts. Before, removes tables that an earlier attempt may have
 * left. */
static int update_in_parts(struct schema_job *job, const struct schema_update *update,
                           struct error *error)
{
    bool is_clean = false;
    int rv = ERROR_NONE;

    while (rv == ERROR_NONE && !is_clean) {
        rv = schema_job_clean(job, &is_clean, error);
    }
    return rv == ERROR_NONE ? schema_job_update(job, update, error) : rv;
}

/* Makes one step towards SCHEMA. *RET_DONE: no step is left. */
static int advance(struct schema_job *job, const struct schema *schema, bool *ret_done,
                   struct error *error)
{
    struct db_tx tx;
    int64_t from;
    int rv = schema_job_begin(job, &tx, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = schema_read_version(&tx, &job->version, error);
    from = job->version;
    if (rv == ERROR_NONE) {
        rv = bring_up(&tx, schema, &job->version, error);
    }
    *ret_done = job->version == schema->version;
    if (rv == ERROR_NONE && !*ret_done) {
        rv = journal_get_revision(&tx, &job->revision, error);
    }
    if (rv == ERROR_NONE && job->version == from) {
        db_tx_rollback(&tx); /* Nothing was written. */
    } else {
        rv = schema_job_end(&tx, rv, error);
    }
    if (rv == ERROR_NONE && !*ret_done) {
        rv = update_in_parts(job, find_update(schema, job->version + 1), error);
    }
    if (rv == ERROR_NONE && job->version != from) {
        log_event(LOG_LEVEL_INFO, "store", "Applied the schema", LOG_INTEGER("from", from),
                  LOG_INTEGER("to", job->version));
    }
    return rv;
}

int schema_apply(struct db_conn *conn, const struct db_context *context,
                 const struct schema *schema, struct error *error)
{
    struct schema_job job;
    bool done = false;
    int rv = ERROR_NONE;

    schema_job_init(&job, conn, context);
    while (rv == ERROR_NONE && !done) {
        rv = advance(&job, schema, &done, error);
    }
    return rv;
}

int schema_clean(struct db_conn *conn, const struct db_context *context, bool *ret_done,
                 struct error *error)
{
    struct schema_job job;

    schema_job_init(&job, conn, context);
    return schema_job_clean(&job, ret_done, error);
}

int schema_get_version(struct db_conn *conn, const struct db_context *context, int64_t *ret_version,
                       struct error *error)
{
    struct db_tx tx;
    int rv = db_tx_begin(&tx, conn, DB_READ, context, error);

    if (rv == ERROR_NONE) {
        rv = schema_read_version(&tx, ret_version, error);
        db_tx_rollback(&tx);
    }
    return rv;
}

int schema_refuse_newer(const struct schema *schema, int64_t version, enum error_code code,
                        struct error *error)
{
    return error_set(error, code,
                     "The database has schema version %" PRId64
                     ", but this version of lbstated knows only versions up to %" PRId64
                     ": install a newer one",
                     version, schema->version);
}
