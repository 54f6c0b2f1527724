/* The threads for requests that compute for long or wait for their client: STORE_QUERY,
 * STORE_REHEARSAL, STORE_STREAM and STORE_LIST. They work on an image, so no other request waits
 * for them. */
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

/* Waits for a request. NULL: the thread must end. */
static struct store_request *await_request(struct worker *worker)
{
    struct store *store = worker->store;
    struct store_request *request = NULL;

    while (request == NULL && !atomic_load(&store->stopping)) {
        pthread_mutex_lock(&store->mutex);
        while (!atomic_load(&store->stopping) && queue_empty(&worker->pool->waiting)) {
            pthread_cond_wait(&worker->pool->wake_up, &store->mutex);
        }
        pthread_mutex_unlock(&store->mutex);
        request = worker_take(worker);
    }
    return request;
}

static int prepare(struct store_request *request, struct store_tx *tx, struct error *error)
{
    int rv = journal_get_revision(tx->db, &request->revision, error);

    if (rv == ERROR_NONE) {
        rv = schema_read_version(tx->db, &tx->schema, error);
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

void *querier_main(void *arg)
{
    struct worker *worker = arg;
    struct store_request *request;

    if (worker->pool == &worker->store->workers[QUERIERS] ||
        worker->pool == &worker->store->workers[LISTERS]) {
        (void)setpriority(PRIO_PROCESS, 0, NICE_OF_QUERIES); /* On Linux this concerns only the
                                                              * calling thread. */
    }
    while ((request = await_request(worker)) != NULL) {
        struct db_heap heap = {.size_max = STORE_QUERY_MEMORY_MAX};
        struct db_conn *conn;

        db_heap_use(&heap);
        if (db_copy_open_image(request->image, worker->store->observer, &conn, &request->error) ==
            ERROR_NONE) {
            db_copy_limit_values(conn, STORE_QUERY_VALUE_MAX);
            run(request, conn);
            db_conn_close(conn);
        }
        db_heap_use(NULL);
        worker_finish(worker, request);
    }
    worker_end(worker);
    return NULL;
}

int store_take_image(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_image_request *r = (struct store_image_request *)request;

    (void)error;
    db_image_unref(r->image); /* Of an earlier try. */
    r->image = db_image_ref(db_copy_image(tx->db->conn));
    return ERROR_NONE;
}
