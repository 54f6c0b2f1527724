#include "base/clock.h"
#include "base/log.h"
#include "base/thread.h"
#include "store/internal.h"

#include <assert.h>

/* Pauses after failures, and the delay of a clean-up that is due after a failure. */
#define PAUSE_MIN_US     UINT64_C(2000)
#define PAUSE_MAX_US     UINT64_C(250000)
#define CLEANUP_DELAY_US UINT64_C(1000000)

void worker_init(struct worker *worker, struct store *store, const char *name)
{
    worker->store = store;
    worker->name = name;
    worker->pool = worker;
    queue_init(&worker->waiting);
    worker->context.canceled = &store->stopping;
    worker->random = clock_monotonic_us() | 1;
    worker->cleanup_us = CLOCK_NEVER_US;
    worker->vacuum_us = CLOCK_NEVER_US;
    thread_cond_init(&worker->wake_up);
}

void worker_init_more(struct worker *worker, struct worker *pool)
{
    worker_init(worker, pool->store, pool->name);
    worker->is_local = pool->is_local;
    worker->pool = pool;
}

void worker_close(struct worker *worker)
{
    pthread_cond_destroy(&worker->wake_up);
}

int worker_start(struct worker *worker, void *(*main)(void *worker), struct error *error)
{
    int rv = thread_start(&worker->thread, worker->name, main, worker, error);

    worker->started = rv == ERROR_NONE;
    return rv;
}

static bool has_work_locked(const struct worker *worker)
{
    const struct store *store = worker->store;

    if (store->serving) {
        return !queue_empty(&worker->waiting) || store->upgrade.permit.until_us != 0;
    }
    return worker->prepares && store->failure.code == ERROR_NONE;
}

static uint64_t upkeep_due_us(const struct worker *worker)
{
    return worker->vacuum_us < worker->cleanup_us ? worker->vacuum_us : worker->cleanup_us;
}

bool worker_await_work(struct worker *worker, bool *ret_leads)
{
    struct store *store = worker->store;
    uint64_t follow_us = clock_monotonic_us() + STORE_FOLLOW_US;
    bool work;

    pthread_mutex_lock(&store->mutex);
    while (!atomic_load(&store->stopping)) {
        if (!store->leads) {
            /* Requests that the thread put back into the queue after leadership was lost. */
            store_refuse_waiting_locked(store);
            worker->cleanup_us = CLOCK_NEVER_US;
            worker->vacuum_us = CLOCK_NEVER_US;
            if (clock_monotonic_us() >= follow_us) {
                break;
            }
        } else if (has_work_locked(worker) || clock_monotonic_us() >= upkeep_due_us(worker)) {
            break;
        }
        thread_wait(&worker->wake_up, &store->mutex,
                    store->leads ? upkeep_due_us(worker) : follow_us);
    }
    *ret_leads = store->leads;
    work = !atomic_load(&store->stopping);
    pthread_mutex_unlock(&store->mutex);
    return work;
}

void worker_end(struct worker *worker)
{
    struct store *store = worker->store;

    worker_disconnect(worker);
    pthread_mutex_lock(&store->mutex);
    worker->ended = true;
    /* Under the mutex, because the loop frees the store as soon as all threads have ended. */
    uv_async_send(&store->async);
    pthread_mutex_unlock(&store->mutex);
}

void worker_renew(struct worker *worker)
{
    worker->context.deadline_us = clock_monotonic_us() + STORE_ENGINE_TIMEOUT_US;
}

int worker_connect(struct worker *worker, struct error *error)
{
    struct store *store = worker->store;
    const struct db_conn_options options = {.address = store->engine_address,
                                            .observer = store->observer};
    struct db_conn *conn;
    uint64_t epoch;
    int rv;

    pthread_mutex_lock(&store->mutex);
    epoch = store->epoch;
    pthread_mutex_unlock(&store->mutex);
    if (worker->conn != NULL && worker->epoch == epoch && !db_conn_broken(worker->conn)) {
        return ERROR_NONE;
    }
    worker_disconnect(worker);
    worker->epoch = epoch;
    worker_renew(worker);
    rv = db_conn_open(&options, &worker->context, &conn, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    pthread_mutex_lock(&store->mutex);
    worker->conn = conn;
    if (worker->n_connects > 0) {
        store->metrics.reconnects++;
    }
    pthread_mutex_unlock(&store->mutex);
    worker->n_connects++;
    /* Without a failure before it, a new connection is normal: after a canceled request, a full
     * disk or a change of leadership. */
    log_event(worker->n_connects == 1 || worker->n_failures > 0 ? LOG_LEVEL_INFO : LOG_LEVEL_DEBUG,
              "store", "Connected to the engine", LOG_TEXT("thread", worker->name),
              LOG_INTEGER("connects", worker->n_connects));
    return ERROR_NONE;
}

void worker_disconnect(struct worker *worker)
{
    struct db_conn *conn = worker->conn;

    /* Under the mutex, because store_cancel() may wake the connection. */
    pthread_mutex_lock(&worker->store->mutex);
    worker->conn = NULL;
    pthread_mutex_unlock(&worker->store->mutex);
    db_conn_close(conn);
}

/* Returns half to all of the back-off, chosen at random, so that threads that failed together don't
 * retry together. */
static uint64_t next_pause_us(struct worker *worker)
{
    unsigned doublings = worker->n_failures < 16 ? worker->n_failures : 16;
    uint64_t pause_us = PAUSE_MIN_US << doublings;

    if (pause_us > PAUSE_MAX_US) {
        pause_us = PAUSE_MAX_US;
    }
    /* xorshift is random enough for this. */
    worker->random ^= worker->random << 13;
    worker->random ^= worker->random >> 7;
    worker->random ^= worker->random << 17;
    return pause_us / 2 + worker->random % (pause_us / 2);
}

void worker_pause(struct worker *worker, const struct error *error)
{
    struct store *store = worker->store;
    uint64_t until_us = clock_monotonic_us() + next_pause_us(worker);

    if (worker->n_failures == 0 && !atomic_load(&store->stopping)) {
        /* Every member that starts as a follower learns in this way that it doesn't lead. */
        log_event(error->code == ERROR_NOT_LEADER ? LOG_LEVEL_INFO : LOG_LEVEL_WARNING, "store",
                  "The engine failed: trying again", LOG_TEXT("thread", worker->name),
                  LOG_TEXT("code", error_name(error->code)), LOG_TEXT("reason", error->message));
    }
    worker->n_failures++;
    if (worker->cleanup_us != CLOCK_NEVER_US) {
        worker->cleanup_us = clock_monotonic_us() + CLEANUP_DELAY_US; /* Requests come first. */
    }
    pthread_mutex_lock(&store->mutex);
    if (store->told && error->code == ERROR_NOT_LEADER) {
        store_refuse_waiting_locked(store);
    }
    while (!atomic_load(&store->stopping) && worker->epoch == store->epoch &&
           clock_monotonic_us() < until_us) {
        thread_wait(&worker->wake_up, &store->mutex, until_us);
    }
    pthread_mutex_unlock(&store->mutex);
}

void worker_recovered(struct worker *worker)
{
    if (worker->n_failures > 0) {
        log_event(LOG_LEVEL_INFO, "store", "The engine works again",
                  LOG_TEXT("thread", worker->name), LOG_INTEGER("failures", worker->n_failures));
    }
    worker->n_failures = 0;
}

static void reset_outputs(struct store_request *request)
{
    arena_close(&request->arena);
    error_clear(&request->error);
    request->revision = 0;
    request->replayed = false;
    request->result = NULL;
    request->key_note = NULL;
    request->changes = (struct changes){.data = NULL};
}

static bool may_take_locked(const struct worker *worker)
{
    const struct store *store = worker->store;

    if (worker->is_local) {
        return true;
    }
    /* After a change of leadership the executor must connect again first. */
    return store->serving && (!worker->prepares || worker->epoch == store->epoch);
}

struct store_request *worker_take(struct worker *worker)
{
    struct store *store = worker->store;
    struct worker *pool = worker->pool;
    struct store_request *request = NULL;
    struct db_context context;
    struct queue *link;

    pthread_mutex_lock(&store->mutex);
    while (request == NULL && may_take_locked(worker) &&
           (link = queue_pop(&pool->waiting)) != NULL) {
        request = queue_object(link, struct store_request, queue);
        assert(request->state == REQUEST_WAITING && pool->n_waiting > 0);
        pool->n_waiting--;
        reset_outputs(request);
        context = request->context;
        if (request->in_doubt) {
            context.canceled = NULL; /* It may be committed already: too late to cancel. */
        }
        if (db_context_check(&context, &request->error) != ERROR_NONE) {
            store_finish_locked(store, request);
            request = NULL;
        } else {
            request->state = REQUEST_RUNNING;
        }
    }
    pthread_mutex_unlock(&store->mutex);
    return request;
}

void worker_requeue(struct worker *worker, struct store_request *request)
{
    struct store *store = worker->store;

    pthread_mutex_lock(&store->mutex);
    assert(request->state == REQUEST_RUNNING);
    request->state = REQUEST_WAITING;
    queue_push(worker->waiting.next, &request->queue);
    worker->n_waiting++;
    pthread_mutex_unlock(&store->mutex);
}

void worker_defer(struct worker *worker, uint64_t client)
{
    struct queue deferred;

    queue_init(&deferred);
    pthread_mutex_lock(&worker->store->mutex);
    for (struct queue *link = worker->waiting.next; link != &worker->waiting;) {
        struct store_request *request = queue_object(link, struct store_request, queue);

        link = link->next;
        if (request->client == client) {
            queue_remove(&request->queue);
            queue_push(&deferred, &request->queue);
        }
    }
    queue_move(&worker->waiting, &deferred);
    pthread_mutex_unlock(&worker->store->mutex);
}

int worker_run(struct store_request *request, struct store_tx *tx)
{
    int rv = request->run(request, tx, &request->error);

    if (rv == ERROR_NONE) {
        error_clear(&request->error);
    }
    assert(request->error.code == (enum error_code)rv);
    return rv;
}

void worker_finish(struct worker *worker, struct store_request *request)
{
    pthread_mutex_lock(&worker->store->mutex);
    assert(request->state == REQUEST_RUNNING);
    store_add_finished_locked(worker->store, request);
    store_unlock_and_wake_loop(worker->store);
}
