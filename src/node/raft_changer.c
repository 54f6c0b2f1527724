/* The thread that carries out orders, one at a time. */
#include "base/clock.h"
#include "base/log.h"
#include "node/raft_internal.h"
#include "node/raft_order.h"

#include <stdio.h>
#include <unistd.h>

/* A new leader is busy until it has committed an entry of its term, usually for one round trip. */
#define BUSY_TRIES_MAX 25
#define BUSY_PAUSE_US  10000

/* Waits for an order, but at least until PAUSE_UNTIL_US. Returns a copy of the order and its
 * deadline. False: the thread must end. */
static bool next_order(struct raft_worker *worker, uint64_t pause_until_us,
                       struct raft_order *ret_order, uint64_t *ret_deadline_us)
{
    struct raft *raft = worker->raft;
    const struct raft_request *request;
    bool running;

    pthread_mutex_lock(&raft->mutex);
    for (;;) {
        bool paused = clock_monotonic_us() < pause_until_us;

        running = !atomic_load(&raft->stopping);
        if (!running || (!paused && !queue_empty(&worker->waiting))) {
            break;
        }
        raft_worker_wait_locked(worker, paused ? pause_until_us : CLOCK_NEVER_US);
    }
    if (running) {
        struct queue *link = queue_pop(&worker->waiting);

        worker->n_waiting--;
        queue_push(&worker->running, link);
        request = queue_object(link, struct raft_request, queue);
        *ret_order =
            (struct raft_order){.kind = request->kind, .id = request->id, .role = request->role};
        if (request->kind == RAFT_ADD) {
            snprintf(ret_order->address, sizeof ret_order->address, "%s", request->address);
        }
        *ret_deadline_us = request->deadline_us;
    }
    pthread_mutex_unlock(&raft->mutex);
    return running;
}

/* Connects to the engine within RAFT_ENGINE_TIMEOUT_US, then carries out ORDER until
 * DEADLINE_US. */
static int run_once(struct raft_worker *worker, const struct raft_order *order,
                    uint64_t deadline_us, struct error *error)
{
    struct raft *raft = worker->raft;
    struct db_context context = {.deadline_us = clock_monotonic_us() + RAFT_ENGINE_TIMEOUT_US,
                                 .canceled = &raft->stopping};
    int rv;

    if (deadline_us < context.deadline_us) {
        context.deadline_us = deadline_us;
    }
    rv = raft_worker_connect(worker, &context, error);
    if (rv == ERROR_NONE) {
        context.deadline_us = deadline_us;
        rv = raft_order_run(order, worker->conn, raft->own_id, &context, error);
    }
    return rv;
}

/* Like run_once(), but tries again if the connection is an old one that broke, or if the
 * engine is busy. */
static int run(struct raft_worker *worker, const struct raft_order *order, uint64_t deadline_us,
               struct error *error)
{
    bool reused = worker->conn != NULL;
    int rv = run_once(worker, order, deadline_us, error);

    if (rv == ERROR_IO && reused && worker->conn != NULL && raft_conn_broken(worker->conn)) {
        /* The engine closed the connection, probably before the order was sent. Repeating an
         * order does no harm. */
        error_clear(error);
        rv = run_once(worker, order, deadline_us, error);
    }
    for (unsigned i = 1; rv == ERROR_BUSY && i < BUSY_TRIES_MAX; i++) {
        usleep(BUSY_PAUSE_US);
        error_clear(error);
        rv = run_once(worker, order, deadline_us, error);
    }
    return rv;
}

/* Ends the running request with ERROR, unless the loop has already ended it. */
static void report(struct raft_worker *worker, const struct error *error)
{
    struct raft *raft = worker->raft;
    struct queue *link;

    pthread_mutex_lock(&raft->mutex);
    link = queue_pop(&worker->running);
    if (link != NULL) {
        struct raft_request *request = queue_object(link, struct raft_request, queue);

        request->error = *error;
        raft_finish_locked(raft, request);
    }
    pthread_mutex_unlock(&raft->mutex);
}

void *raft_changer_main(void *arg)
{
    struct raft_worker *worker = arg;
    struct raft_order order;
    uint64_t deadline_us;
    uint64_t pause_until_us = 0;

    while (next_order(worker, pause_until_us, &order, &deadline_us)) {
        struct error error = ERROR_INIT;
        int rv = run(worker, &order, deadline_us, &error);

        report(worker, &error);
        pause_until_us = 0;
        if (worker->conn == NULL) {
            pause_until_us = raft_worker_failed(worker, &error);
        } else if (rv == ERROR_NONE) {
            raft_worker_recovered(worker);
        }
    }
    raft_worker_end(worker);
    return NULL;
}
