/* The state that the loop and the threads share: whether the store serves, its history, and the
 * requests that have ended. */
#include "store/internal.h"

#include <assert.h>
#include <string.h>

void store_add_finished_locked(struct store *store, struct store_request *request)
{
    struct error *error = &request->error;

    assert(request->state != REQUEST_FINISHED); /* DONE is called once. */
    if (error->code != ERROR_NONE) {
        request->revision = 0;
        request->result = NULL;
        if (request->in_doubt) {
            error_set(error, ERROR_UNKNOWN_OUTCOME,
                      "The connection was lost during the commit, and its outcome couldn't be "
                      "determined in time");
        }
    }
    request->state = REQUEST_FINISHED;
    queue_push(&store->finished, &request->queue);
}

void store_finish_locked(struct store *store, struct store_request *request)
{
    store_add_finished_locked(store, request);
    uv_async_send(&store->async);
}

void store_unlock_and_wake_loop(struct store *store)
{
    pthread_mutex_unlock(&store->mutex);
    uv_async_send(&store->async);
}

bool store_is_passing(int code)
{
    return code == ERROR_BUSY || code == ERROR_NOT_LEADER;
}

void store_wake_workers_locked(struct store *store)
{
    for (size_t i = 0; i < N_WORKERS; i++) {
        pthread_cond_broadcast(&store->workers[i].wake_up);
    }
}

bool store_is_serving(struct store *store)
{
    bool serving;

    pthread_mutex_lock(&store->mutex);
    serving = store->serving;
    pthread_mutex_unlock(&store->mutex);
    return serving;
}

uint64_t store_image_number(struct store *store, enum store_kind kind)
{
    return kind == STORE_READ_LOCAL || store_is_serving(store) ? db_replica_number(store->replica)
                                                               : 0;
}

void store_serve(struct store *store, uint64_t epoch, const char history[STORE_HISTORY_SIZE])
{
    pthread_mutex_lock(&store->mutex);
    if (epoch == store->epoch) {
        memcpy(store->history, history, STORE_HISTORY_SIZE);
        store->serving = true;
        store_wake_workers_locked(store);
        uv_async_send(&store->async);
    }
    pthread_mutex_unlock(&store->mutex);
}

void store_set_history(struct store *store, const char history[STORE_HISTORY_SIZE])
{
    pthread_mutex_lock(&store->mutex);
    if (!store->serving || store->history[0] == '\0') {
        memcpy(store->history, history, STORE_HISTORY_SIZE);
    }
    pthread_mutex_unlock(&store->mutex);
}

void store_history(struct store *store, char ret_history[STORE_HISTORY_SIZE])
{
    pthread_mutex_lock(&store->mutex);
    memcpy(ret_history, store->history, STORE_HISTORY_SIZE);
    pthread_mutex_unlock(&store->mutex);
}

bool store_is_restored(struct store *store)
{
    return atomic_load(&store->is_restored);
}

bool store_keep_history(struct store *store)
{
    return atomic_exchange(&store->is_restored, false);
}

void store_wake_behind_locked(struct store *store)
{
    struct worker *readers = &store->workers[LOCAL_READERS];

    if (!queue_empty(&store->behind)) {
        queue_move(&readers->waiting, &store->behind);
        pthread_cond_broadcast(&readers->wake_up);
    }
    atomic_store(&store->some_behind, false);
}

static void fail_waiting_locked(struct worker *worker, const struct error *error)
{
    struct queue *link;

    while ((link = queue_pop(&worker->waiting)) != NULL) {
        struct store_request *request = queue_object(link, struct store_request, queue);

        worker->n_waiting--;
        request->error = *error;
        store_finish_locked(worker->store, request);
    }
}

int store_set_not_leader(struct error *error)
{
    return error_set(error, ERROR_NOT_LEADER, "This node doesn't lead");
}

void store_refuse_waiting_locked(struct store *store)
{
    struct error error;

    store_set_not_leader(&error);
    fail_waiting_locked(&store->workers[EXECUTOR], &error);
    fail_waiting_locked(&store->workers[READERS], &error);
}

void store_fail(struct store *store, uint64_t epoch, const struct error *error)
{
    pthread_mutex_lock(&store->mutex);
    if (epoch == store->epoch) {
        store->failure = *error;
        if (store->told && error->code == ERROR_INVALID) {
            store->failure.code = ERROR_UNAVAILABLE; /* Another member may serve the requests. */
        }
        fail_waiting_locked(&store->workers[EXECUTOR], &store->failure);
        fail_waiting_locked(&store->workers[READERS], &store->failure);
        uv_async_send(&store->async);
    }
    pthread_mutex_unlock(&store->mutex);
}

void store_drop_results(struct store *store)
{
    atomic_fetch_add(&store->n_drops, 1);
}

void store_set_leads(struct store *store, bool leads)
{
    pthread_mutex_lock(&store->mutex);
    store->told = true;
    if (leads != store->leads) {
        store->leads = leads;
        store->epoch++;
        store->serving = false; /* Another leader may have changed the schema. */
        store->history[0] = '\0';
        error_clear(&store->failure);
        if (!leads) {
            store_refuse_waiting_locked(store);
        }
        store_wake_workers_locked(store);
        uv_async_send(&store->async);
    }
    pthread_mutex_unlock(&store->mutex);
}
