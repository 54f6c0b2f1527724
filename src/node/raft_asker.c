/* The thread that watches which member leads, and answers questions. One question to the engine
 * serves all requests that are waiting when it is sent. */
#include "base/clock.h"
#include "base/log.h"
#include "node/raft_internal.h"

#include <stdlib.h>
#include <string.h>

struct answer {
    struct error error; /* The question for the leader failed. Applies to all requests. */
    uint64_t leader_id;
    uint64_t term;
    struct error servers_error;
    struct raft_server *servers; /* NULL: no request needs them, or servers_error is set. */
    size_t n_servers;
};

static bool is_about_servers(const struct raft_request *request)
{
    return request->kind == RAFT_SERVERS || request->kind == RAFT_KNOWN_SERVERS;
}

/* Asks for the leader, then for the configuration if SERVERS is true. In this order a node that led
 * at the first answer returns the newest configuration. */
static int ask_once(struct raft_worker *worker, bool servers, struct answer *answer)
{
    const struct db_context context = {.deadline_us = clock_monotonic_us() + RAFT_ENGINE_TIMEOUT_US,
                                       .canceled = &worker->raft->stopping};
    int rv = raft_worker_connect(worker, &context, &answer->error);

    while (rv == ERROR_NONE) {
        answer->leader_id = 0;
        answer->term = raft_term_now(worker->raft);
        rv = raft_conn_leader(worker->conn, &context, &answer->leader_id, &answer->error);
        if (answer->term == raft_term_now(worker->raft)) {
            break; /* The leader is that of this term. */
        }
    }
    if (rv == ERROR_NONE && servers) {
        rv = raft_conn_servers(worker->conn, &context, &answer->servers, &answer->n_servers,
                               &answer->servers_error);
    }
    return rv;
}

/* Like ask_once(), but tries again if the connection is an old one that the engine has closed. */
static void ask(struct raft_worker *worker, bool servers, struct answer *ret_answer)
{
    bool reused = worker->conn != NULL;

    *ret_answer = (struct answer){.leader_id = 0};
    if (ask_once(worker, servers, ret_answer) == ERROR_IO && reused) {
        *ret_answer = (struct answer){.leader_id = 0};
        ask_once(worker, servers, ret_answer);
    }
}

static void copy_servers(const struct answer *answer, struct raft_request *request)
{
    size_t size = answer->n_servers * sizeof *answer->servers;

    if (answer->servers_error.code != ERROR_NONE) {
        request->error = answer->servers_error;
        return;
    }
    request->servers = malloc(size == 0 ? 1 : size);
    if (request->servers == NULL) {
        error_no_memory(&request->error);
        return;
    }
    memcpy(request->servers, answer->servers, size);
    request->n_servers = answer->n_servers;
}

/* Sets the results of REQUEST from ANSWER, and ends the request. */
static void finish_locked(struct raft *raft, const struct answer *answer,
                          struct raft_request *request)
{
    if (answer->error.code != ERROR_NONE) {
        request->error = answer->error;
    } else {
        request->leader_id = answer->leader_id;
        if (request->kind == RAFT_SERVERS && answer->leader_id != raft->own_id) {
            error_set(&request->error, ERROR_NOT_LEADER, "This node doesn't lead");
        } else if (is_about_servers(request)) {
            copy_servers(answer, request);
        }
    }
    raft_finish_locked(raft, request);
}

/* Records the leader, and answers the running requests, unless the loop has already ended them. */
static void report(struct raft_worker *worker, const struct answer *answer)
{
    struct raft *raft = worker->raft;
    struct queue *link;

    pthread_mutex_lock(&raft->mutex);
    if (answer->leader_id != raft->leader_id || answer->term != raft->term) {
        if (answer->leader_id == 0 && raft->leader_id != 0) {
            raft->alert_until_us = clock_monotonic_us() + RAFT_ALERT_FOR_MS * UINT64_C(1000);
        }
        raft->leader_id = answer->leader_id;
        raft->term = answer->term;
        uv_async_send(&raft->async);
    }
    while ((link = queue_pop(&worker->running)) != NULL) {
        finish_locked(raft, answer, queue_object(link, struct raft_request, queue));
    }
    pthread_mutex_unlock(&raft->mutex);
}

/* Waits until there is a request, or until it is time to ask for the leader again, but at least
 * until PAUSE_UNTIL_US. Then moves all waiting requests to RUNNING. RET_SERVERS: one of them needs
 * the configuration. False: the thread must end. */
static bool await_work(struct raft_worker *worker, uint64_t pause_until_us, bool *ret_servers)
{
    struct raft *raft = worker->raft;
    uint64_t asked_us = clock_monotonic_us();
    uint64_t now_us = asked_us;
    bool running;

    pthread_mutex_lock(&raft->mutex);
    for (;;) {
        unsigned pause_ms = asked_us < raft->alert_until_us ? RAFT_WATCH_ALERT_MS
                            : raft->is_told                 ? RAFT_WATCH_TOLD_MS
                                                            : RAFT_WATCH_CALM_MS;
        uint64_t look_us = asked_us + pause_ms * UINT64_C(1000);

        if (raft->ask_now || !queue_empty(&worker->waiting)) {
            look_us = 0;
        }
        if (look_us < pause_until_us) {
            look_us = pause_until_us;
        }
        running = !atomic_load(&raft->stopping);
        if (!running || now_us >= look_us) {
            break;
        }
        raft_worker_wait_locked(worker, look_us);
        now_us = clock_monotonic_us();
    }
    raft->ask_now = false;
    *ret_servers = false;
    for (struct queue *link = worker->waiting.next; link != &worker->waiting; link = link->next) {
        *ret_servers |= is_about_servers(queue_object(link, struct raft_request, queue));
    }
    queue_move(&worker->running, &worker->waiting);
    worker->n_waiting = 0;
    pthread_mutex_unlock(&raft->mutex);
    return running;
}

void *raft_asker_main(void *arg)
{
    struct raft_worker *worker = arg;
    struct answer answer;
    uint64_t pause_until_us = 0;
    bool servers = false;

    do {
        ask(worker, servers, &answer);
        atomic_store(&worker->raft->engine_hangs, answer.error.code != ERROR_NONE);
        report(worker, &answer);
        free(answer.servers);
        if (answer.error.code == ERROR_NONE) {
            raft_worker_recovered(worker);
            pause_until_us = 0;
        } else {
            pause_until_us = raft_worker_failed(worker, &answer.error);
        }
    } while (await_work(worker, pause_until_us, &servers));
    raft_worker_end(worker);
    return NULL;
}
