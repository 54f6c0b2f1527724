#include "traffic/dataplane/flows/flow_reader.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/dataplane/flows/resets.h"

#include <assert.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/param.h>

/* After a pass, the requests that can wait do so for this many times its CPU time. */
#define REST_FACTOR 9

struct deletion {
    struct flow flow;
    bool was_reset;
};

/* One of enum flow_thread. While a pass runs, the worker thread owns all members after WORK. */
struct worker {
    struct flow_reader *reader;
    struct flows_visitor visitor;
    struct queue waiting;
    bool is_running;
    bool uses_budget;
    uint64_t rested_ms; /* The budget allows no pass before this time. */
    uv_work_t work;
    struct queue running;
    struct flow_reader_request
        *only;             /* The request whose keys are looked up. NULL during a dump. */
    struct buffer ended;   /* Of struct flow: the connections to reset. */
    struct buffer deleted; /* Of struct deletion: for the observer. */
    uint64_t cost_us;
};

struct flow_reader {
    uv_timer_t timer;
    uint64_t tick_ms; /* When the pollers are called next. */
    struct queue pollers;
    struct mnl_socket *socket;
    struct worker workers[N_FLOW_THREADS];
    void (*on_deleted)(void *data, const struct flow *flow, bool was_reset);
    void *observer_data;
    atomic_bool is_aborted;
    void (*closed)(void *data); /* Not NULL after flow_reader_close(). */
    void *closed_data;
};

static void on_timer(uv_timer_t *timer);
static enum flow_verdict visit(void *data, const struct flow *flow);

static void log_failure(const char *message, const struct error *error, bool *has_failed)
{
    if (error->code != ERROR_NONE && error->code != ERROR_CANCELED && !*has_failed) {
        log_event(LOG_LEVEL_WARNING, "forwarding", message, LOG_TEXT("error", error->message));
    }
    *has_failed = error->code != ERROR_NONE;
}

static uint64_t get_due_ms(const struct worker *worker, const struct flow_reader_request *request)
{
    return MIN(MAX(request->earliest_ms, worker->rested_ms), request->latest_ms);
}

static void schedule(struct flow_reader *reader)
{
    const uint64_t now_ms = uv_now(reader->timer.loop);
    uint64_t due_ms = reader->tick_ms;

    for (size_t i = 0; i < N_FLOW_THREADS; i++) {
        const struct worker *worker = &reader->workers[i];

        QUEUE_FOR_EACH(const struct flow_reader_request, request, &worker->waiting, link) {
            due_ms = worker->is_running ? due_ms : MIN(due_ms, get_due_ms(worker, request));
        }
    }
    uv_timer_start(&reader->timer, on_timer, MAX(due_ms, now_ms) - now_ms, 0);
}

int flow_reader_open(uv_loop_t *loop, struct flow_reader **ret_reader, struct error *error)
{
    struct flow_reader *reader = xcalloc(1, sizeof *reader);

    if (nfnetlink_open(&reader->socket, error) != ERROR_NONE) {
        free(reader);
        return (int)error->code;
    }
    queue_init(&reader->pollers);
    for (size_t i = 0; i < N_FLOW_THREADS; i++) {
        struct worker *worker = &reader->workers[i];

        *worker = (struct worker){
            .reader = reader, .visitor = {visit, worker, &reader->is_aborted}, .work.data = worker};
        queue_init(&worker->waiting);
        queue_init(&worker->running);
    }
    uv_timer_init(loop, &reader->timer);
    reader->timer.data = reader;
    schedule(reader);
    *ret_reader = reader;
    return ERROR_NONE;
}

static void end_requests(const struct flow_reader *reader, struct queue *requests)
{
    QUEUE_FOR_EACH_POP(struct flow_reader_request, request, requests, link) {
        if (reader->closed != NULL) {
            error_set(&request->error, ERROR_CANCELED, "lbtrafficd is stopping");
        }
        log_failure(request->failure, &request->error, &request->has_failed);
        buffer_close(&request->keys);
        request->cost_ms = request->cost_us / 1000;
        request->state = FLOW_READER_IDLE;
        if (request->done != NULL) {
            request->done(request->data, request->has_failed ? &request->error : NULL);
        }
    }
}

static void on_closed(uv_handle_t *handle)
{
    struct flow_reader *reader = handle->data;

    reader->closed(reader->closed_data);
    nfnetlink_close(reader->socket);
    free(reader);
}

static void close_if_idle(struct flow_reader *reader)
{
    for (size_t i = 0; i < N_FLOW_THREADS; i++) {
        if (reader->workers[i].is_running) {
            return;
        }
    }
    uv_close((uv_handle_t *)&reader->timer, on_closed);
}

void flow_reader_close(struct flow_reader *reader, void (*closed)(void *data), void *data)
{
    assert(closed != NULL);
    reader->closed = closed;
    reader->closed_data = data;
    flow_reader_abort(reader);
    uv_timer_stop(&reader->timer);
    for (size_t i = 0; i < N_FLOW_THREADS; i++) {
        end_requests(reader, &reader->workers[i].waiting);
    }
    close_if_idle(reader);
}

void flow_reader_abort(struct flow_reader *reader)
{
    atomic_store(&reader->is_aborted, true);
}

bool flow_reader_submit(struct flow_reader *reader, struct flow_reader_request *request,
                        uint64_t delay_ms, uint64_t limit_ms)
{
    assert(request->state != FLOW_READER_RUNNING && delay_ms <= limit_ms);
    if (reader->closed != NULL) {
        buffer_close(&request->keys);
        return false;
    }
    if (request->state == FLOW_READER_IDLE) {
        queue_push(&reader->workers[request->thread].waiting, &request->link);
    }
    request->state = FLOW_READER_WAITING;
    request->earliest_ms = uv_now(reader->timer.loop) + delay_ms;
    request->latest_ms = uv_now(reader->timer.loop) + limit_ms;
    schedule(reader);
    return true;
}

void flow_reader_add_poller(struct flow_reader *reader, struct flow_poller *poller)
{
    queue_push(&reader->pollers, &poller->link);
}

struct mnl_socket *flow_reader_get_socket(const struct flow_reader *reader)
{
    return reader->socket;
}

void flow_reader_observe(struct flow_reader *reader,
                         void (*on_deleted)(void *data, const struct flow *flow, bool was_reset),
                         void *data)
{
    reader->on_deleted = on_deleted;
    reader->observer_data = data;
}

/* True: REQUEST takes part in the dump of its pass. */
static bool needs_dump(const struct flow_reader_request *request)
{
    return request->error.code == ERROR_NONE && !flows_scope_is_empty(&request->scope);
}

static enum flow_verdict visit(void *data, const struct flow *flow)
{
    struct worker *worker = data;
    enum flow_verdict verdict = FLOWS_KEEP;

    QUEUE_FOR_EACH(const struct flow_reader_request, request, &worker->running, link) {
        if (worker->only != NULL ? request == worker->only : needs_dump(request)) {
            const enum flow_verdict own = request->visit(request->data, flow);

            verdict = MAX(verdict, own);
        }
    }
    if (verdict >= FLOWS_DELETE_SILENTLY && flow->is_open && !flow->is_opening) {
        /* An assured flow that isn't translated was served by a program that had the address here. */
        if (verdict == FLOWS_DELETE && flow->protocol == IPPROTO_TCP &&
            (flow->is_translated || flow->is_assured)) {
            buffer_append(&worker->ended, flow, sizeof *flow);
        }
        if (!flow->awaits_client) {
            const struct deletion deletion = {*flow, verdict == FLOWS_DELETE};

            buffer_append(&worker->deleted, &deletion, sizeof deletion);
        }
    }
    return verdict;
}

/* Calls REQUEST's BEFORE, and looks up its keys. */
static void begin_request(struct worker *worker, struct flow_reader_request *request)
{
    const uint64_t start_us = clock_thread_cpu_us();
    struct error *error = &request->error;
    int code = request->before == NULL ? ERROR_NONE : request->before(request->data, error);

    if (code == ERROR_NONE && buffer_failed(&request->keys)) {
        code = error_no_memory(error);
    }
    if (code == ERROR_NONE && request->keys.size > 0) {
        worker->only = request;
        code = flows_look_up((const void *)request->keys.data,
                             request->keys.size / sizeof(struct flow), &worker->visitor, error);
        worker->only = NULL;
    }
    assert(code == (int)error->code);
    request->cost_us = clock_thread_cpu_us() - start_us;
}

/* Dumps the flows that the requests have selected, if any. */
static void dump(struct worker *worker)
{
    struct flows_scope scope = {0};
    bool is_for_all = false;
    const uint64_t start_us = clock_thread_cpu_us();
    struct error error = ERROR_INIT;

    QUEUE_FOR_EACH(const struct flow_reader_request, request, &worker->running, link) {
        if (needs_dump(request)) {
            assert(request->thread != FLOW_THREAD_LOOKUPS);
            flows_scope_merge(&scope, &request->scope);
            is_for_all |= request->scope.has_all;
        }
    }
    if (!flows_scope_is_empty(&scope) &&
        flows_dump(&scope, &worker->visitor, &error) != ERROR_NONE) {
        error_prefix(&error, "Connection tracking: ");
    }
    QUEUE_FOR_EACH(struct flow_reader_request, request, &worker->running, link) {
        if (needs_dump(request)) {
            /* A request for a few addresses doesn't pay for another one's dump of all flows. */
            request->cost_us +=
                request->scope.has_all == is_for_all ? clock_thread_cpu_us() - start_us : 0;
            request->error = error;
        }
    }
}

static void run_pass(uv_work_t *work)
{
    struct worker *worker = work->data;
    const uint64_t start_us = clock_thread_cpu_us();

    QUEUE_FOR_EACH(struct flow_reader_request, request, &worker->running, link) {
        begin_request(worker, request);
    }
    dump(worker);
    resets_flush(&worker->ended, RESET_BOTH);
    QUEUE_FOR_EACH(struct flow_reader_request, request, &worker->running, link) {
        if (request->after != NULL) {
            const uint64_t after_us = clock_thread_cpu_us();
            const int code = request->after(request->data, &request->error);

            assert(code == (int)request->error.code);
            request->cost_us += clock_thread_cpu_us() - after_us;
        }
    }
    worker->cost_us = clock_thread_cpu_us() - start_us;
}

static void finish_pass(uv_work_t *work, int status)
{
    struct worker *worker = work->data;
    struct flow_reader *reader = worker->reader;
    const struct deletion *deleted = (const void *)worker->deleted.data;

    assert(status == 0);
    if (worker->uses_budget) {
        worker->rested_ms =
            MAX(worker->rested_ms, uv_now(work->loop) + REST_FACTOR * worker->cost_us / 1000);
    }
    end_requests(reader, &worker->running);
    xalloc_check_buffer(&worker->deleted);
    for (size_t i = 0; i < worker->deleted.size / sizeof *deleted; i++) {
        if (reader->on_deleted != NULL && reader->closed == NULL) {
            reader->on_deleted(reader->observer_data, &deleted[i].flow, deleted[i].was_reset);
        }
    }
    buffer_close(&worker->deleted);
    worker->is_running = false;
    if (reader->closed != NULL) {
        close_if_idle(reader);
    } else {
        schedule(reader);
    }
}

/* Moves the due requests to the pass. With IS_FREE the pass dumps all flows anyway, so the budget
 * holds back no request. True: a moved request needs all flows. */
static bool take_requests(struct worker *worker, bool is_free)
{
    const uint64_t now_ms = uv_now(worker->reader->timer.loop);
    bool has_all = false;

    QUEUE_FOR_EACH_SAFE(struct flow_reader_request, request, &worker->waiting, link) {
        if (now_ms < (is_free ? request->earliest_ms : get_due_ms(worker, request))) {
            continue;
        }
        queue_remove(&request->link);
        request->state = FLOW_READER_IDLE;
        if (request->start == NULL || request->start(request->data)) {
            request->state = FLOW_READER_RUNNING;
            error_clear(&request->error);
            queue_push(&worker->running, &request->link);
            worker->uses_budget |= request->earliest_ms < request->latest_ms;
            has_all |= request->scope.has_all;
        }
    }
    return has_all;
}

static void start_pass(struct worker *worker)
{
    worker->uses_budget = false;
    if (take_requests(worker, false)) {
        take_requests(worker, true);
    }
    if (!queue_empty(&worker->running)) {
        worker->is_running = true;
        uv_queue_work(worker->reader->timer.loop, &worker->work, run_pass, finish_pass);
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct flow_reader *reader = timer->data;

    if (uv_now(timer->loop) >= reader->tick_ms) {
        reader->tick_ms = uv_now(timer->loop) + FLOW_READER_TICK_MS;
        QUEUE_FOR_EACH(struct flow_poller, poller, &reader->pollers, link) {
            struct error error = ERROR_INIT;
            const int code = poller->poll(poller->data, &error);

            assert(code == (int)error.code);
            log_failure(poller->failure, &error, &poller->has_failed);
        }
    }
    for (size_t i = 0; i < N_FLOW_THREADS; i++) {
        if (!reader->workers[i].is_running) {
            start_pass(&reader->workers[i]);
        }
    }
    schedule(reader);
}
