/* Commits a batch, and handles commits whose outcome is unknown.
 *
 * The writes that a batch made on an image are repeated on the engine, in one message. There is
 * only one writer, so they have the same effect there. If another member wrote in between, the
 * revision differs, and the batch runs again. */
#include "base/clock.h"
#include "base/log.h"
#include "db/copy.h"
#include "store/batch.h"
#include "store/journal.h"

#include <assert.h>

static bool has_changes(const struct store_batch *batch)
{
    return batch->revision_known && batch->revision != batch->revision_before;
}

void batch_requeue(struct store_batch *batch, bool in_doubt)
{
    struct worker *worker = batch->worker;
    struct store *store = worker->store;

    pthread_mutex_lock(&store->mutex);
    for (struct queue *link = store->batch.next; link != &store->batch; link = link->next) {
        struct store_request *request = queue_object(link, struct store_request, queue);

        assert(request->state == REQUEST_RAN);
        request->state = REQUEST_WAITING;
        if (in_doubt && request->changed) {
            request->in_doubt = true;
            request->id_is_new = false; /* Each further attempt looks the id up. */
        }
        worker->n_waiting++;
    }
    queue_move(&store->batch, &worker->waiting);
    queue_move(&worker->waiting, &store->batch);
    pthread_mutex_unlock(&store->mutex);
}

/* Answers the requests. ERROR is NULL if the batch is committed, else the reason why no further
 * attempt is made. */
static void finish_batch(struct store_batch *batch, const struct error *error)
{
    struct store *store = batch->worker->store;
    struct queue *link;
    uint64_t n = 0;

    pthread_mutex_lock(&store->mutex);
    while ((link = queue_pop(&store->batch)) != NULL) {
        struct store_request *request = queue_object(link, struct store_request, queue);

        assert(request->state == REQUEST_RAN);
        if (error != NULL) {
            request->error = *error;
        } else {
            store->metrics.replays += request->replayed;
        }
        store_add_finished_locked(store, request);
        n++;
    }
    if (error == NULL) {
        store->metrics.batches++;
        store->metrics.batch_requests += n;
        if (n > store->metrics.batch_largest) {
            store->metrics.batch_largest = n;
        }
    }
    store_unlock_and_wake_loop(store);
}

bool batch_may_pass(int code)
{
    return store_is_passing(code) || code == ERROR_IO || code == ERROR_PROTOCOL ||
           code == ERROR_TIMEOUT || code == ERROR_CANCELED;
}

/* The outcome of the COMMIT is unknown: requeues the batch, so that the requests' ids are looked
 * up. While the disk is full it is logged only once. */
static void handle_unknown_outcome(struct store_batch *batch, bool full, const struct error *error)
{
    struct store *store = batch->worker->store;

    if (!full) {
        log_event(LOG_LEVEL_WARNING, "store", "The outcome of a commit is unknown: looking it up",
                  LOG_TEXT("reason", error->message), LOG_INTEGER("revision", batch->revision));
    } else if (!batch->disk_full) {
        log_event(LOG_LEVEL_ERROR, "store", "The disk is full: writes fail until there is space",
                  LOG_TEXT("reason", error->message));
    }
    batch->disk_full = full;
    pthread_mutex_lock(&store->mutex);
    store->metrics.unknown_outcomes++;
    pthread_mutex_unlock(&store->mutex);
    batch_requeue(batch, true);
}

static void handle_commit(struct store_batch *batch)
{
    if (has_changes(batch)) {
        retention_note(&batch->retention, batch->revision, batch->n_logged, clock_monotonic_us());
    }
    if (has_changes(batch) && batch->disk_full) {
        log_event(LOG_LEVEL_INFO, "store", "The disk has space again");
        batch->disk_full = false;
    }
    finish_batch(batch, NULL);
}

/* Checks that the answers of a batch without changes, errors included, are still valid: the engine
 * has the revision on which the batch ran (*RET_FITS), and takes this node for the leader. No other
 * member is asked; api/relay/relay.h does that. */
static int check_revision(struct store_batch *batch, bool *ret_fits, enum db_outcome *ret_outcome,
                          struct error *error)
{
    struct worker *worker = batch->worker;
    int64_t revision = 0;
    int rv = db_tx_begin(&batch->tx, worker->conn, DB_WRITE, &worker->context, error);

    if (rv == ERROR_NONE) {
        rv = journal_get_revision(&batch->tx, &revision, error);
    }
    *ret_fits = rv != ERROR_NONE || revision == batch->revision_before;
    if (rv == ERROR_NONE && *ret_fits) {
        rv = db_tx_commit(&batch->tx, ret_outcome, error);
    } else {
        db_tx_rollback(&batch->tx);
    }
    return rv;
}

/* Repeats on the engine what the batch wrote to the copy. */
static int commit_copy(struct store_batch *batch, bool *ret_fits, enum db_outcome *ret_outcome,
                       struct error *error)
{
    struct worker *worker = batch->worker;
    bool changed = has_changes(batch);

    assert(batch->revision_known && batch->revision >= batch->revision_before);
    db_tx_rollback(&batch->tx);
    worker_renew(worker);
    /* This skips check_revision(), as each read does. While the store serves, the image has all
     * acknowledged writes, and the relay has a majority confirm the leader afterwards. */
    if (!changed && batch->trusts_image && store_is_serving(worker->store)) {
        *ret_outcome = DB_APPLIED;
        return ERROR_NONE;
    }
    return changed ? journal_commit(worker->conn, &worker->context, &batch->recording,
                                    batch->revision_before, batch->revision, ret_fits, ret_outcome,
                                    error)
                   : check_revision(batch, ret_fits, ret_outcome, error);
}

/* Commits a batch that ran on the engine. */
static int commit_engine(struct store_batch *batch, enum db_outcome *ret_outcome,
                         struct error *error)
{
    int rv =
        has_changes(batch) ? journal_set_revision(&batch->tx, batch->revision, error) : ERROR_NONE;

    if (rv != ERROR_NONE) {
        db_tx_rollback(&batch->tx);
        return rv;
    }
    worker_renew(batch->worker);
    return db_tx_commit(&batch->tx, ret_outcome, error);
}

/* The writes on the copy don't count: another member led in between, or the copy differs from the
 * engine's database. The requests run again, on the engine. */
static int rerun_on_engine(struct store_batch *batch, const struct error *error)
{
    log_event(LOG_LEVEL_WARNING, "store",
              "The engine's database differs from the snapshot: running the batch again",
              LOG_TEXT("reason", error->message), LOG_INTEGER("revision", batch->revision_before));
    batch->disagreed = true;
    batch_requeue(batch, false);
    return ERROR_NONE;
}

int batch_commit(struct store_batch *batch, struct error *error)
{
    enum db_outcome outcome = DB_NOT_APPLIED;
    bool fits = true;
    int rv;

    if (batch->on_copy && db_copy_has_read_damage(batch->copy)) {
        db_tx_rollback(&batch->tx);
        db_replica_note_damage(batch->worker->store->replica);
        error_set(error, ERROR_CORRUPT, "A page has changed in memory");
        return rerun_on_engine(batch, error);
    }
    rv = batch->on_copy ? commit_copy(batch, &fits, &outcome, error)
                        : commit_engine(batch, &outcome, error);
    if (!fits) {
        error_set(error, ERROR_BUSY, "Its revision differs");
    }
    if (!fits || (batch->on_copy &&
                  (rv == ERROR_CONFLICT || rv == ERROR_INVALID || rv == ERROR_TOO_LARGE))) {
        rv = rerun_on_engine(batch, error);
    } else if (outcome == DB_APPLIED) {
        handle_commit(batch);
    } else if (outcome == DB_UNKNOWN) {
        handle_unknown_outcome(
            batch, rv == ERROR_NO_SPACE || batch->tx.failure.code == ERROR_NO_SPACE, error);
        error->code = ERROR_UNKNOWN_OUTCOME;
        /* On a full disk a pause wouldn't help: answer the requests at once. */
        rv = batch->disk_full ? ERROR_NONE : ERROR_UNKNOWN_OUTCOME;
    } else if (batch_may_pass(rv)) {
        batch_requeue(batch, false);
    } else {
        log_event(LOG_LEVEL_ERROR, "store", "A commit failed",
                  LOG_TEXT("code", error_name(error->code)), LOG_TEXT("reason", error->message));
        finish_batch(batch, error);
        rv = ERROR_NONE;
    }
    return rv;
}
