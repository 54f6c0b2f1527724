/* The write thread: runs waiting requests in one transaction, and has it committed (commit.c).
 *
 * Requests run on an image of this node's database, where a statement takes microseconds, and
 * their writes are recorded. Some batches must run on the engine instead: see
 * must_run_on_engine(). */
#include "base/clock.h"
#include "base/log.h"
#include "db/copy.h"
#include "store/batch.h"
#include "store/journal.h"
#include "store/schema.h"
#include "store/size_limit.h"
#include "store/change_log.h"

#include <assert.h>

/* Pauses between two calls of schema_clean() and of retention_prune(), so that most of the time is
 * left for requests. */
#define CLEANING_PAUSE_US UINT64_C(50000)
#define PRUNING_PAUSE_US  UINT64_C(10000)

/* A batch whose recording is larger takes no more requests: the engine gets it in one message. */
#define RECORDING_SIZE ((size_t)4 * 1024 * 1024)

/* If more ids than this were added since the last look-up, they are read in advance, which takes a
 * millisecond. Otherwise the next look-up would take long. */
#define IDS_BEHIND_MAX 1000

/* Answers REQUEST with the stored result if its id was committed before. An id that the store made
 * is looked up only after a COMMIT whose answer was lost. */
static int look_up(struct store_batch *batch, struct store_request *request)
{
    struct db_context context = request->context;
    struct journal_request stored = {.id = request->id};
    bool was_in_doubt = request->in_doubt;
    int rv;

    assert(!request->id_is_new || !request->in_doubt);
    if (request->id_is_new) {
        return ERROR_NONE;
    }
    if (request->in_doubt) {
        context.canceled = NULL; /* It may be committed already: too late to cancel. */
    }
    db_tx_set_context(&batch->tx, &context);
    rv = batch_load_revision(batch, &request->error);
    if (rv == ERROR_NONE) {
        rv = request_ids_find(&batch->ids, &batch->tx, &request->arena, &stored, &request->replayed,
                              &request->error);
    }
    if (rv == ERROR_NONE && request->replayed && batch->schema >= SCHEMA_WITH_CHANGES) {
        rv = change_log_get(&batch->tx, stored.revision, &request->arena, &request->changes,
                            &request->error);
    }
    db_tx_set_context(&batch->tx, &request->context);
    if (rv != ERROR_NONE) {
        return rv;
    }
    request->in_doubt = request->in_doubt && request->replayed;
    if (!request->replayed && was_in_doubt && batch->disk_full) {
        return error_set(&request->error, ERROR_NO_SPACE,
                         "The disk of this node is full: nothing was changed");
    }
    if (request->replayed) {
        request->revision = stored.revision;
        request->result = stored.result[0] == '\0' ? NULL : stored.result;
        request->key_note = stored.key_note;
    }
    return ERROR_NONE;
}

/* True: REQUEST must wait for the next batch, because an earlier attempt of it may be in this one.
 * The copy lacks that attempt's id and its row of the change log until the commit, so look_up()
 * would miss it. An equal hash of another id only delays REQUEST. */
static bool may_repeat_in_batch(const struct store_batch *batch,
                                const struct store_request *request)
{
    const uint32_t hash = request_ids_hash(&batch->ids, request->id);

    for (int64_t i = 0; i < batch->revision - batch->revision_before; i++) {
        if (batch->id_hashes[i] == hash) {
            return true;
        }
    }
    return false;
}

/* Calls RUN and stores the id with the result. Reads all outstanding answers of the engine before
 * it returns, so that an error is reported for this request and not for the next one. */
static int apply(struct store_batch *batch, struct store_request *request, struct store_tx *tx)
{
    struct error *error = &request->error;
    uint64_t full_size = 0;
    int rv = size_limit_begin(tx, &full_size, error);

    if (rv == ERROR_NONE) {
        rv = worker_run(request, tx);
    }
    if (rv == ERROR_NONE && tx->revision != 0) {
        rv = size_limit_check(tx, full_size, error);
    }
    if (rv == ERROR_NONE && tx->revision != 0) {
        rv = store_tx_record(tx, error);
    }
    if (rv == ERROR_NONE) {
        rv = db_tx_flush(&batch->tx, error);
    }
    if (rv == ERROR_NONE) {
        rv = batch_load_revision(batch, error);
    }
    assert(tx->revision == 0 || tx->revision == batch->revision); /* One revision at most. */
    if (rv == ERROR_NONE) {
        request->changed = tx->revision != 0;
        request->revision = batch->revision;
    }
    return rv;
}

static void add_to_batch(struct store_batch *batch, struct store_request *request)
{
    struct store *store = batch->worker->store;

    pthread_mutex_lock(&store->mutex);
    assert(request->state == REQUEST_RUNNING);
    request->state = REQUEST_RAN;
    queue_push(&store->batch, &request->queue);
    pthread_mutex_unlock(&store->mutex);
}

/* Called if the failure CODE of REQUEST stops the whole batch: REQUEST waits again, or ends if it
 * is the cause. */
static void put_back(struct store_batch *batch, struct store_request *request, int code)
{
    /* ERROR_TOO_LARGE: the engine ended one of its statements, and SQLite the whole transaction. */
    bool own = code == ERROR_TIMEOUT || code == ERROR_CANCELED || code == ERROR_TOO_LARGE;

    if (own || (!store_is_passing(code) && ++request->breaks >= STORE_BREAKS_MAX)) {
        worker_finish(batch->worker, request);
    } else {
        worker_requeue(batch->worker, request);
    }
}

/* True for a request that may be committed already, which only the engine knows for sure, and for
 * one with an administrator's statements, whose effect may differ each time they run. */
static bool must_run_on_engine(const struct store_request *request)
{
    return request->in_doubt || request->on_engine;
}

/* Runs REQUEST in its savepoint. ERROR_NONE: the batch can go on, whether REQUEST succeeded or not.
 * Else the transaction has to be rolled back. */
static int run_request(struct store_batch *batch, struct store_request *request,
                       struct error *error)
{
    struct store_tx tx = {
        .db = &batch->tx, .arena = &request->arena, .request = request, .batch = batch};
    size_t n_recorded = batch->recording.writes.size;
    int rollback_rv;
    int rv;

    assert(!batch->on_copy || !must_run_on_engine(request));
    request->changed = false;
    batch->trusts_image &= request->trusts_image;
    rv = db_savepoint_begin(&batch->tx, error);
    if (rv != ERROR_NONE) {
        worker_requeue(batch->worker, request);
        return rv;
    }
    db_tx_set_context(&batch->tx, &request->context);
    rv = look_up(batch, request);
    if (rv == ERROR_NONE && !request->replayed) {
        rv = apply(batch, request, &tx);
        buffer_close(&tx.changes);
        buffer_close(&tx.formers);
        buffer_close(&tx.events);
    }
    /* Once the request is in the batch, the loop may free it, and its context with it. */
    worker_renew(batch->worker);
    db_tx_set_context(&batch->tx, &batch->worker->context);
    if (rv == ERROR_NONE) {
        rv = db_savepoint_release(&batch->tx, error);
        if (rv != ERROR_NONE) {
            worker_requeue(batch->worker, request);
            return rv;
        }
        add_to_batch(batch, request);
        return ERROR_NONE;
    }
    if (tx.revision != 0) {
        batch->revision--; /* The next request gets this revision, so the change log has no gap. */
    }
    rollback_rv = db_savepoint_rollback(&batch->tx, error);
    batch->recording.writes.size = n_recorded;
    if (rollback_rv == ERROR_NONE && (store_is_passing(rv) || db_conn_broken(batch->tx.conn))) {
        *error = request->error;
        rollback_rv = rv;
    }
    if (rollback_rv != ERROR_NONE) {
        put_back(batch, request, rv);
        return rollback_rv;
    }
    if (rv == ERROR_TIMEOUT || rv == ERROR_CANCELED) {
        worker_finish(batch->worker, request);
    } else {
        /* The error may be due to another request of this batch, which has created the same record,
         * for example. If the COMMIT fails, that record never existed. So the answer waits. */
        add_to_batch(batch, request);
    }
    return ERROR_NONE;
}

/* Returns the number of requests for the next batch. *RET_ON_ENGINE: the first must run on the
 * engine. */
static size_t get_batch_size(struct worker *worker, bool *ret_on_engine)
{
    struct queue *first;
    size_t n;

    pthread_mutex_lock(&worker->store->mutex);
    assert(queue_empty(&worker->store->batch)); /* The last batch was answered or waits again. */
    n = worker->n_waiting < STORE_BATCH_MAX ? worker->n_waiting : STORE_BATCH_MAX;
    first = worker->waiting.next;
    *ret_on_engine = first != &worker->waiting &&
                     must_run_on_engine(queue_object(first, struct store_request, queue));
    pthread_mutex_unlock(&worker->store->mutex);
    return n;
}

/* Moves the copy to the newest image. ERROR_UNAVAILABLE: there is none. */
static int renew_copy(struct store_batch *batch, struct error *error)
{
    struct worker *worker = batch->worker;
    struct db_image *image = db_replica_take(worker->store->replica);
    int rv = ERROR_NONE;

    if (image == NULL) {
        return error_set(error, ERROR_UNAVAILABLE, "This node has no copy of the database yet");
    }
    if (batch->copy == NULL) {
        rv = db_copy_open_image(image, worker->store->observer, &batch->copy, error);
        if (rv == ERROR_NONE) {
            db_copy_record(batch->copy, &batch->recording);
        }
    } else {
        db_copy_move(batch->copy, image);
    }
    db_image_unref(image);
    return rv;
}

/* Begins a transaction on the newest image. ERROR_UNAVAILABLE: there is no image. */
static int begin_on_copy(struct store_batch *batch, struct error *error)
{
    struct worker *worker = batch->worker;
    int rv = renew_copy(batch, error);

    if (rv == ERROR_NONE) {
        rv = db_tx_begin(&batch->tx, batch->copy, DB_WRITE, &worker->context, error);
    }
    batch->on_copy = rv == ERROR_NONE;
    if (batch->on_copy) {
        batch->tx.schema = batch->schema;
        /* All answers depend on the revision, errors too: batch_commit() checks it. */
        rv = batch_load_revision(batch, error);
    }
    if (batch->on_copy && rv == ERROR_NONE && batch->revision - batch->ids.known > IDS_BEHIND_MAX) {
        rv = request_ids_follow(&batch->ids, &batch->tx, error);
    }
    if (batch->on_copy && rv != ERROR_NONE) {
        db_tx_rollback(&batch->tx);
        batch->on_copy = false;
    }
    return rv;
}

static void end_on_copy(struct store_batch *batch)
{
    if (batch->copy != NULL && db_conn_broken(batch->copy)) { /* Out of memory. */
        db_conn_close(batch->copy);
        batch->copy = NULL;
    }
    if (batch->copy != NULL) {
        db_copy_move(batch->copy, NULL);
    }
    db_recording_clear(&batch->recording);
}

/* Runs the waiting requests in one batch. ERROR_NONE: they are answered, or wait to be run again at
 * once. On an error they wait, except those whose deadline has passed, and the caller should pause
 * before the next attempt. */
static int run_batch(struct store_batch *batch, struct error *error)
{
    struct worker *worker = batch->worker;
    struct store_request *request;
    bool on_engine;
    size_t n_left = get_batch_size(worker, &on_engine);
    const uint64_t begun_us = clock_monotonic_us();
    int rv = ERROR_UNAVAILABLE;

    worker_renew(worker);
    batch->trusts_image = true;
    batch->revision_known = false;
    batch->n_logged = 0;
    batch->on_copy = false;
    if (!on_engine && !batch->disagreed) {
        rv = begin_on_copy(batch, error);
    }
    if (rv == ERROR_UNAVAILABLE) {
        rv = db_tx_begin(&batch->tx, worker->conn, DB_WRITE, &worker->context, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (batch->schema < schema_of_program.version) {
        /* An update whose outcome was unknown may have been committed. */
        rv = schema_read_version(&batch->tx, &batch->schema, error);
    }
    if (rv != ERROR_NONE) {
        db_tx_rollback(&batch->tx);
        return rv;
    }
    batch->tx.schema = batch->schema;
    if (batch->schema >= SCHEMA_WITH_DELTAS) {
        db_replica_allow_deltas(worker->store->replica);
    }
    batch->disagreed = false;
    while (batch->recording.writes.size <= RECORDING_SIZE && n_left-- > 0 &&
           (request = worker_take(worker)) != NULL) {
        const uint64_t client = request->client; /* REQUEST may be freed once it has run. */

        if (batch->on_copy &&
            (must_run_on_engine(request) || may_repeat_in_batch(batch, request))) {
            worker_requeue(worker, request); /* For the next batch. */
            break;
        }
        rv = run_request(batch, request, error);
        if (rv != ERROR_NONE) {
            db_tx_rollback(&batch->tx);
            batch_requeue(batch, false);
            return rv;
        }
        /* Otherwise one client's slow transactions would hold up the moves of addresses. */
        if (client != 0 && clock_monotonic_us() - begun_us > STORE_TURN_US) {
            worker_defer(worker, client);
            break;
        }
    }
    return batch_commit(batch, error);
}

/* Removes a part of the tables that schema updates left, or of the old ids and changes. */
static int clean(struct worker *worker, struct store_batch *batch, struct error *error)
{
    uint64_t now_us = clock_monotonic_us();
    bool done = false;
    int rv = ERROR_NONE;

    worker_renew(worker);
    if (now_us >= retention_due_us(&batch->retention)) {
        rv = retention_prune(&batch->retention, worker->conn, &worker->context, batch->schema,
                             now_us, error);
        batch->ids.short_lived_pruned = batch->retention.short_lived_pruned;
        /* Due at 0: the log is too large. Writes wait, or they could outrun the pruning. After
         * an error, worker_pause() lets them go first. */
        worker->cleanup_us =
            retention_due_us(&batch->retention) == 0 ? 0 : clock_monotonic_us() + PRUNING_PAUSE_US;
    } else if (batch->has_leftovers) {
        rv = schema_clean(worker->conn, &worker->context, &done, error);
        batch->has_leftovers = !done;
        worker->cleanup_us = clock_monotonic_us() + CLEANING_PAUSE_US;
    } else {
        worker->cleanup_us = retention_due_us(&batch->retention);
    }
    return rv;
}

/* Does one step: updates the schema, removes old rows or free pages, or runs a batch. */
static int work(struct worker *worker, struct store_batch *batch, struct error *error)
{
    struct update_permit permit;
    int rv;

    if (!store_is_serving(worker->store)) {
        worker->cleanup_us = CLOCK_NEVER_US;
        rv = executor_prepare(batch, error);
        if (rv == ERROR_NONE && store_is_serving(worker->store)) {
            batch->has_leftovers = true;
            worker->cleanup_us = clock_monotonic_us() + CLEANING_PAUSE_US;
        }
    } else if (executor_take_permit(batch, &permit)) {
        rv = executor_update(batch, &permit, error);
        batch->has_leftovers = true;
        worker->cleanup_us = clock_monotonic_us() + CLEANING_PAUSE_US;
    } else if (clock_monotonic_us() >= worker->cleanup_us) {
        rv = clean(worker, batch, error);
    } else if (clock_monotonic_us() >= worker->vacuum_us) {
        rv = vacuum_step(&batch->vacuum, worker, error);
    } else {
        uint64_t due_before_us = retention_due_us(&batch->retention);

        rv = run_batch(batch, error);
        /* Only work that is new may end the pause after a failure. */
        if (retention_due_us(&batch->retention) < due_before_us &&
            retention_due_us(&batch->retention) < worker->cleanup_us) {
            worker->cleanup_us = retention_due_us(&batch->retention);
        }
    }
    end_on_copy(batch);
    /* A vacuum first adds to Raft's log, so it doesn't help a full disk. */
    worker->vacuum_us = store_is_serving(worker->store) && !batch->disk_full
                            ? vacuum_schedule(&batch->vacuum, worker->store, batch->schema)
                            : CLOCK_NEVER_US;
    return rv;
}

static int follow_on_copy(struct store_batch *batch, struct error *error)
{
    int rv = db_tx_begin(&batch->tx, batch->copy, DB_READ, &batch->worker->context, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    batch->revision_known = false;
    rv = batch_load_revision(batch, error);
    if (rv == ERROR_NONE && batch->revision - batch->ids.known > IDS_BEHIND_MAX) {
        rv = schema_read_version(&batch->tx, &batch->tx.schema, error);
        if (rv == ERROR_NONE) {
            rv = request_ids_follow_leader(&batch->ids, &batch->tx, error);
        }
    }
    db_tx_rollback(&batch->tx);
    return rv;
}

/* Reads the ids that the leader has stored. The first writes after an election are repetitions, and
 * would otherwise wait until this node has read all ids. After a failure they only wait longer. */
static void follow_leader(struct store_batch *batch)
{
    uint64_t number = db_replica_number(batch->worker->store->replica);
    struct error error;

    if (number == 0 || number == batch->followed_number) {
        return;
    }
    batch->followed_number = number;
    worker_renew(batch->worker);
    if (renew_copy(batch, &error) != ERROR_NONE || follow_on_copy(batch, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_DEBUG, "store", "Failed reading the ids of requests in advance",
                  LOG_TEXT("reason", error.message));
    }
    end_on_copy(batch);
}

void *executor_main(void *arg)
{
    struct worker *worker = arg;
    struct store_batch batch = {.worker = worker,
                                .ids = {.seed = worker->store->id_prefix},
                                .retention = {.log_size = worker->store->log_size}};
    struct error error = ERROR_INIT;
    enum store_fill fill = STORE_FILL_LOW;
    bool leads;
    int rv;

    while (worker_await_work(worker, &leads)) {
        if (!leads) {
            vacuum_stop(&batch.vacuum);
            follow_leader(&batch);
            fill = size_limit_report(worker->store, fill);
            continue;
        }
        rv = worker_connect(worker, &error);
        if (rv == ERROR_NONE) {
            rv = work(worker, &batch, &error);
        }
        fill = size_limit_report(worker->store, fill);
        if (rv == ERROR_NONE) {
            worker_recovered(worker);
        } else {
            worker_pause(worker, &error);
        }
    }
    db_conn_close(batch.copy);
    db_recording_close(&batch.recording);
    request_ids_close(&batch.ids);
    vacuum_stop(&batch.vacuum);
    worker_end(worker);
    return NULL;
}
