/* The executor's work on the schema: finds it when this node begins to lead, and updates it. A
 * restored database also gets a new history then. */
#include "base/clock.h"
#include "base/log.h"
#include "entity/cluster_member.queries.h"
#include "store/batch.h"
#include "store/journal.h"
#include "store/schema.h"

#include <inttypes.h>
#include <stdio.h>

/* Pause after an update has failed for a lasting reason. Writes wait during each attempt. */
#define RETRY_PAUSE_US (10 * UINT64_C(1000000))

/* Counts the members that joined after member ID. Ids only grow. */
static int count_members_after(struct worker *worker, uint64_t id, int64_t *ret_n,
                               struct error *error)
{
    struct db_tx db;
    int rv = db_tx_begin(&db, worker->conn, DB_READ, &worker->context, error);

    if (rv == ERROR_NONE) {
        rv = query_schema_count_members(&db, (int64_t)id, ret_n, error);
        db_tx_rollback(&db);
    }
    return rv;
}

/* Writes a new history and a CHANGE_RESET under the next revision. */
static int write_history(struct store_batch *batch, struct error *error)
{
    struct store_request request = {.name = "history_renew", .id_is_short_lived = true};
    struct store_tx tx = {
        .db = &batch->tx, .arena = &request.arena, .request = &request, .batch = batch};
    int rv = journal_renew_history(tx.db, error);

    if (rv == ERROR_NONE) {
        rv = store_tx_log(&tx, &(struct change){.type = CHANGE_RESET}, error);
    }
    if (rv == ERROR_NONE) {
        snprintf(request.id, sizeof request.id, "history-%" PRId64, tx.revision);
        rv = store_tx_record(&tx, error);
    }
    if (rv == ERROR_NONE) {
        rv = journal_set_revision(tx.db, tx.revision, error);
    }
    if (rv == ERROR_NONE) {
        rv = db_tx_flush(tx.db, error);
    }
    buffer_close(&tx.changes);
    arena_close(&request.arena);
    return rv;
}

/* After an unknown outcome or a crash this is done again, which is harmless. */
static int renew_history(struct store_batch *batch, struct error *error)
{
    struct worker *worker = batch->worker;
    struct store *store = worker->store;
    enum db_outcome outcome;
    int rv;

    worker_renew(worker);
    batch->revision_known = false;
    rv = db_tx_begin(&batch->tx, worker->conn, DB_WRITE, &worker->context, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    batch->tx.schema = batch->schema;
    rv = write_history(batch, error);
    if (rv != ERROR_NONE) {
        db_tx_rollback(&batch->tx);
        return rv;
    }
    rv = db_tx_commit(&batch->tx, &outcome, error);
    if (rv == ERROR_NONE && atomic_exchange(&store->is_restored, false)) {
        log_event(LOG_LEVEL_WARNING, "store", "The state directory was a copy: began a new history",
                  LOG_INTEGER("revision", batch->revision));
        store->on_new_history(store->ready_data);
    }
    return rv;
}

static int serve(struct store_batch *batch, struct error *error)
{
    struct worker *worker = batch->worker;
    char history[STORE_HISTORY_SIZE] = "";
    int64_t revision = 0;
    struct db_tx db;
    int rv = ERROR_NONE;

    if (batch->schema >= SCHEMA_WITH_HISTORY && store_is_restored(worker->store)) {
        rv = renew_history(batch, error);
    }
    worker_renew(worker);
    if (rv == ERROR_NONE && batch->schema >= SCHEMA_WITH_HISTORY) {
        rv = db_tx_begin(&db, worker->conn, DB_READ, &worker->context, error);
        if (rv == ERROR_NONE) {
            rv = journal_get_position(&db, &revision, history, error);
            db_tx_rollback(&db);
        }
    }
    if (rv == ERROR_NONE) {
        /* Other leaders may have filled the log. */
        if (revision > 0) {
            retention_note(&batch->retention, revision, batch->retention.log_size,
                           clock_monotonic_us());
        }
        store_serve(worker->store, worker->epoch, history);
    }
    return rv;
}

static int apply_and_serve(struct store_batch *batch, struct error *error)
{
    struct worker *worker = batch->worker;
    int rv;

    worker_renew(worker);
    rv = schema_apply(worker->conn, &worker->context, &schema_of_program, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    batch->schema = schema_of_program.version;
    return serve(batch, error);
}

/* True: CODE is a failure that another attempt would have, too. */
static bool is_lasting(int code)
{
    return code != ERROR_NONE && !batch_may_pass(code) && code != ERROR_UNKNOWN_OUTCOME &&
           code != ERROR_NO_SPACE && code != ERROR_NO_MEMORY;
}

int executor_prepare(struct store_batch *batch, struct error *error)
{
    struct worker *worker = batch->worker;
    const int64_t oldest = schema_oldest_served(schema_of_program.version);
    int64_t n_members = 0;
    int rv;

    worker_renew(worker);
    rv = schema_get_version(worker->conn, &worker->context, &batch->schema, error);
    if (rv == ERROR_NONE && batch->schema > 0 && batch->schema < oldest) {
        rv = count_members_after(worker, 0, &n_members, error);
    }
    if (rv == ERROR_NONE) {
        /* With the oldest served schema, the previous release can still use the database. */
        rv = batch->schema == oldest || n_members > 1 ? serve(batch, error)
                                                      : apply_and_serve(batch, error);
    }
    if (is_lasting(rv)) {
        store_fail(worker->store, worker->epoch, error);
        rv = ERROR_NONE;
    }
    return rv;
}

bool executor_take_permit(struct store_batch *batch, struct update_permit *ret_permit)
{
    struct store *store = batch->worker->store;
    uint64_t now_us = clock_monotonic_us();
    uint64_t retry_us;

    pthread_mutex_lock(&store->mutex);
    *ret_permit = store->upgrade.permit;
    store->upgrade.permit.until_us = 0;
    retry_us = store->upgrade.retry_us;
    pthread_mutex_unlock(&store->mutex);
    return now_us < ret_permit->until_us && now_us >= retry_us &&
           ret_permit->version == batch->schema;
}

int executor_update(struct store_batch *batch, const struct update_permit *permit,
                    struct error *error)
{
    struct store *store = batch->worker->store;
    int64_t n_unasked = 0;
    int rv;

    /* Joins run on this thread, too, so none comes between this count and the update. */
    worker_renew(batch->worker);
    rv = count_members_after(batch->worker, permit->last_member_id, &n_unasked, error);
    if (rv == ERROR_NONE && n_unasked == 0) {
        rv = apply_and_serve(batch, error);
    }
    if (!is_lasting(rv)) {
        return rv;
    }
    log_event(LOG_LEVEL_ERROR, "store", "The schema can't be updated: serving the previous one",
              LOG_TEXT("reason", error->message));
    pthread_mutex_lock(&store->mutex);
    store->upgrade.retry_us = clock_monotonic_us() + RETRY_PAUSE_US;
    store->upgrade.failure = *error;
    pthread_mutex_unlock(&store->mutex);
    return ERROR_NONE;
}
