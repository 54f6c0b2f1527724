/* The threads for requests that compute for long or wait for their client: STORE_QUERY,
 * STORE_REHEARSAL, STORE_STREAM and STORE_LIST. They work on an image, so no other request waits
 * for them. */
#include "base/clock.h"
#include "base/thread.h"
#include "db/copy.h"
#include "db/heap.h"
#include "store/internal.h"
#include "store/journal.h"
#include "store/schema.h"
#include "store/schema_views.h"

#include <sys/resource.h>

/* Lower priority for threads that compute for long: on a busy machine the engine and short requests
 * come first. */
#define NICE_OF_QUERIES 5

/* An unused connection is closed after this time, to free its memory. */
#define IDLE_US UINT64_C(500000)

/* Waits for a request. Closes *CONN after IDLE_US without one. NULL: the thread must end. */
static struct store_request *await_request(struct worker *worker, struct db_conn **conn)
{
    const uint64_t until_us = clock_monotonic_us() + IDLE_US;
    struct store *store = worker->store;
    struct store_request *request = NULL;

    while (request == NULL && !atomic_load(&store->stopping)) {
        pthread_mutex_lock(&store->mutex);
        if (!atomic_load(&store->stopping) && queue_empty(&worker->pool->waiting)) {
            if (*conn == NULL) {
                pthread_cond_wait(&worker->pool->wake_up, &store->mutex);
            } else {
                thread_wait(&worker->pool->wake_up, &store->mutex, until_us);
            }
        }
        pthread_mutex_unlock(&store->mutex);
        request = worker_take(worker);
        if (request == NULL && clock_monotonic_us() >= until_us) {
            db_conn_close(*conn);
            *conn = NULL;
        }
    }
    return request;
}

static int prepare(struct store_request *request, struct store_tx *tx, struct error *error)
{
    int rv = journal_get_revision(tx->db, &request->revision, error);

    if (rv == ERROR_NONE) {
        rv = schema_read_version(tx->db, &tx->db->schema, error);
    }
    /* An administrator's SQL and dumps see the tables as they are. */
    return rv == ERROR_NONE && request->kind == STORE_LIST ? schema_views_create(tx, error) : rv;
}

static void run(struct store_request *request, struct db_conn *conn)
{
    struct db_tx db;
    struct store_tx tx = {.db = &db, .arena = &request->arena, .request = request};

    request->image_number = db_image_number(request->image);
    if (db_tx_begin(&db, conn, DB_READ, &request->context, &request->error) == ERROR_NONE) {
        if (prepare(request, &tx, &request->error) == ERROR_NONE) {
            worker_run(request, &tx);
        }
        db_tx_rollback(&db);
    }
}

/* *CONN is NULL, or is left from the last request. It stays after a list, because opening one takes a
 * quarter of the time of a page. The other kinds run an administrator's SQL, which gets a new one. */
static void serve(struct worker *worker, struct store_request *request, struct db_conn **conn)
{
    if (*conn != NULL) {
        db_copy_move(*conn, request->image);
    } else if (db_copy_open_image(request->image, worker->store->observer, conn, &request->error) ==
               ERROR_NONE) {
        db_copy_limit_values(*conn, STORE_QUERY_VALUE_MAX);
    } else {
        return;
    }
    run(request, *conn);
    if (request->kind == STORE_LIST && request->error.code == ERROR_NONE &&
        !db_conn_broken(*conn)) {
        db_copy_move(*conn, NULL);
    } else {
        db_conn_close(*conn);
        *conn = NULL;
    }
}

void *querier_main(void *arg)
{
    struct worker *worker = arg;
    struct db_heap heap = {.size_max = STORE_QUERY_MEMORY_MAX};
    struct db_conn *conn = NULL;
    struct store_request *request;

    if (worker->pool == &worker->store->workers[QUERIERS] ||
        worker->pool == &worker->store->workers[LISTERS]) {
        (void)setpriority(PRIO_PROCESS, 0, NICE_OF_QUERIES); /* On Linux this concerns only the
                                                              * calling thread. */
    }
    db_heap_use(&heap);
    while ((request = await_request(worker, &conn)) != NULL) {
        heap.size = conn == NULL ? 0 : heap.size;
        heap.was_full = false;
        serve(worker, request, &conn);
        worker_finish(worker, request);
    }
    db_conn_close(conn);
    db_heap_use(NULL);
    worker_end(worker);
    return NULL;
}

int store_take_image(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_image_request *r = (struct store_image_request *)request;

    (void)error;
    db_image_unref(r->image); /* Of an earlier attempt. */
    r->image = db_image_ref(db_copy_image(tx->db->conn));
    return ERROR_NONE;
}
