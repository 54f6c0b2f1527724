/* The threads that read: STORE_READ and STORE_READ_LOCAL.
 *
 * Each request runs in a read transaction on the newest image of this node's database
 * (db/replica.h). */
#include "base/clock.h"
#include "base/thread.h"
#include "db/copy.h"
#include "store/internal.h"
#include "store/journal.h"
#include "store/schema.h"
#include "store/schema_views.h"

/* Longest wait of a request for this node's first image. A node that has just started has none
 * until the leader tells it what is committed. */
#define FIRST_IMAGE_US UINT64_C(5000000)

/* Time limit for reading the revision of a new image, which serves no single request. */
#define READ_REVISION_US UINT64_C(30000000)

/* An unused image is released after this time, because it keeps old pages in memory. */
#define IDLE_US UINT64_C(500000)

struct reading {
    struct db_conn *conn;   /* A copy (db/copy.h); NULL: not opened yet. */
    struct db_image *image; /* The one that CONN reads; NULL: none. */
    int64_t revision;       /* Of IMAGE. */
    char history[STORE_HISTORY_SIZE];
    int64_t schema;   /* The version of the last image. */
    uint32_t cookie;  /* db_image_schema() of that image. */
    unsigned n_drops; /* The store's, when the image was taken. */
};

static void release_image(struct reading *reading)
{
    if (reading->conn != NULL && db_conn_broken(reading->conn)) { /* Out of memory. */
        db_conn_close(reading->conn);
        reading->conn = NULL;
    }
    if (reading->conn != NULL) {
        db_copy_move(reading->conn, NULL);
    }
    db_image_unref(reading->image);
    reading->image = NULL;
}

/* ERROR_UNAVAILABLE: the image has no schema, or a newer one than this program. */
static int read_schema(struct worker *worker, struct reading *reading, struct error *error)
{
    uint32_t cookie = db_image_schema(reading->image);

    if (cookie != reading->cookie) {
        int rv = schema_get_version(reading->conn, &worker->context, &reading->schema, error);

        if (rv != ERROR_NONE) {
            return rv;
        }
        reading->cookie = cookie;
    }
    if (reading->schema == 0) {
        return error_set(error, ERROR_UNAVAILABLE,
                         "This node's copy of the database is still empty");
    }
    if (reading->schema > schema_of_program.version) {
        return schema_refuse_newer(&schema_of_program, reading->schema, ERROR_UNAVAILABLE, error);
    }
    return ERROR_NONE;
}

/* Reads schema version, revision and history of a new image. Errors of read_schema(). */
static int read_revision(struct worker *worker, struct reading *reading, struct error *error)
{
    struct db_tx db;
    int rv;

    worker->context.deadline_us = clock_monotonic_us() + READ_REVISION_US;
    rv = read_schema(worker, reading, error);
    if (rv == ERROR_NONE) {
        rv = db_tx_begin(&db, reading->conn, DB_READ, &worker->context, error);
    }
    if (rv == ERROR_NONE) {
        rv = journal_get_revision(&db, &reading->revision, error);
        if (rv == ERROR_NONE && reading->schema >= SCHEMA_WITH_HISTORY) {
            rv = journal_get_history(&db, reading->history, error);
        }
        db_tx_rollback(&db);
    }
    return rv;
}

/* Moves READING to the newest image. ERROR_UNAVAILABLE: there is none. Errors of
 * read_revision(). */
static int renew(struct worker *worker, struct reading *reading, struct error *error)
{
    struct store *store = worker->store;
    struct db_image *newest = db_replica_take(store->replica);
    const unsigned n_drops = atomic_load(&store->n_drops);
    int rv = ERROR_NONE;

    if (reading->n_drops != n_drops || (reading->conn != NULL && db_conn_broken(reading->conn))) {
        release_image(reading);
        reading->n_drops = n_drops;
    }
    if (newest == NULL) {
        release_image(reading);
        return error_set(error, ERROR_UNAVAILABLE, "This node has no copy of the database yet");
    }
    if (newest == reading->image) {
        db_image_unref(newest);
        return ERROR_NONE;
    }
    if (reading->conn == NULL) {
        rv = db_copy_open_image(newest, store->observer, &reading->conn, error);
    } else {
        db_copy_move(reading->conn, newest);
    }
    db_image_unref(reading->image);
    reading->image = newest;
    if (rv == ERROR_NONE) {
        rv = read_revision(worker, reading, error);
    }
    if (rv == ERROR_NONE && db_conn_broken(reading->conn)) {
        rv = error_no_memory(error); /* The rollback failed. */
    }
    if (rv != ERROR_NONE) {
        release_image(reading);
    }
    return rv;
}

uint64_t store_tx_lineage(const struct store_tx *tx)
{
    return db_image_lineage(db_copy_image(tx->db->conn));
}

int store_tx_count(struct store_tx *tx, size_t n_records, struct error *error)
{
    struct store_request *request = tx->request;

    tx->n_records += n_records;
    if (!request->is_short || tx->n_records <= STORE_SHORT_RECORDS) {
        return ERROR_NONE;
    }
    request->image = db_image_ref(db_copy_image(tx->db->conn));
    return error_set(error, ERROR_BUSY, "%s reads too many records for a short read",
                     request->name);
}

static void run(struct worker *worker, struct reading *reading, struct store_request *request)
{
    struct db_tx db;
    struct store_tx tx = {.db = &db, .arena = &request->arena, .request = request};

    store_set_history(worker->store, reading->history);
    request->revision = reading->revision;
    request->image_number = db_image_number(reading->image);
    if (db_tx_begin(&db, reading->conn, DB_READ, &request->context, &request->error) ==
        ERROR_NONE) {
        db.schema = reading->schema;
        if (schema_views_create(&tx, &request->error) == ERROR_NONE) {
            worker_run(request, &tx);
        }
        db_tx_rollback(&db);
    }
    worker_finish(worker, request);
}

/* Makes REQUEST wait for a newer image. False: it has waited for the first one long enough. */
static bool wait_for_newer(struct worker *worker, const struct reading *reading,
                           struct store_request *request)
{
    struct store *store = worker->store;
    uint64_t now_us = clock_monotonic_us();

    if (reading->image != NULL) {
        request->lacking_us = 0;
    } else if (request->lacking_us == 0) {
        request->lacking_us = now_us;
    } else if (now_us - request->lacking_us >= FIRST_IMAGE_US) {
        return false;
    }
    pthread_mutex_lock(&store->mutex);
    /* Set before db_replica_is(): a change of the replica after that call finds the request. */
    atomic_store(&store->some_behind, true);
    request->state = REQUEST_WAITING;
    worker->pool->n_waiting++;
    queue_push(db_replica_is(store->replica, reading->image) ? &store->behind
                                                             : &worker->pool->waiting,
               &request->queue);
    pthread_mutex_unlock(&store->mutex);
    return true;
}

static void serve(struct worker *worker, struct reading *reading, struct store_request *request)
{
    struct error error = ERROR_INIT;
    /* After worker_take(), so that the image has all writes that were acknowledged before the
     * request was submitted. */
    int rv = renew(worker, reading, &error);

    if (rv == ERROR_NONE && request->min_revision <= reading->revision) {
        run(worker, reading, request);
    } else if (!worker->is_local || (request->no_wait && rv != ERROR_NONE) ||
               (rv != ERROR_NONE && rv != ERROR_UNAVAILABLE) ||
               reading->schema > schema_of_program.version ||
               !wait_for_newer(worker, reading, request)) {
        request->error = error;
        worker_finish(worker, request);
    }
}

static bool has_work_locked(const struct worker *worker)
{
    return !queue_empty(&worker->pool->waiting) && (worker->is_local || worker->store->serving);
}

/* Waits for requests. Releases the image after IDLE_US without one. False: the thread must
 * end. */
static bool await_requests(struct worker *worker, struct reading *reading)
{
    struct store *store = worker->store;
    uint64_t until_us = clock_monotonic_us() + IDLE_US;
    bool work;

    pthread_mutex_lock(&store->mutex);
    while (!atomic_load(&store->stopping) && !has_work_locked(worker)) {
        if (reading->image == NULL && (!worker->is_local || queue_empty(&store->behind))) {
            pthread_cond_wait(&worker->pool->wake_up, &store->mutex);
        } else if (clock_monotonic_us() < until_us) {
            thread_wait(&worker->pool->wake_up, &store->mutex, until_us);
        } else {
            break;
        }
    }
    work = has_work_locked(worker);
    if (!work && worker->is_local) {
        store_wake_behind_locked(store); /* To check how long they have waited. */
    }
    pthread_mutex_unlock(&store->mutex);
    if (!work) {
        release_image(reading);
    }
    return !atomic_load(&store->stopping);
}

void *reader_main(void *arg)
{
    struct worker *worker = arg;
    struct reading reading = {.conn = NULL};
    struct store_request *request;

    while (await_requests(worker, &reading)) {
        while ((request = worker_take(worker)) != NULL) {
            serve(worker, &reading, request);
        }
    }
    release_image(&reading);
    db_conn_close(reading.conn);
    worker_end(worker);
    return NULL;
}
