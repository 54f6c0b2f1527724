#include "traffic/flows/counters.h"

#include "base/clock.h"
#include "base/log.h"
#include "traffic/direct/direct.h"
#include "traffic/flows/flows.h"
#include "traffic/kernel/sets.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* A reading that took over QUICK_MS of CPU time is cached, for KEEP_FACTOR times the excess. */
#define QUICK_MS    50
#define KEEP_FACTOR 9

static int compare_keys(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct element));
}

static struct count *find(const struct counts *counts, const struct element *key)
{
    return counts->n == 0 ? NULL
                          : bsearch(key, counts->all, counts->n, sizeof *counts->all, compare_keys);
}

const struct count *counts_find(const struct counts *counts, const struct element *key)
{
    return find(counts, key);
}

void counts_add_open(struct counts *counts, const struct count *open)
{
    struct count *count = find(counts, &open->key);

    if (count != NULL) {
        count->n_open += open->n_open;
    }
}

static void add_count(void *data, const struct element *element, uint64_t n_packets)
{
    const struct count count = {.key = *element, .n_total = n_packets};

    buffer_append(data, &count, sizeof count);
}

/* Adds each counter of the DSR table to the same counter of the NAT table, and drops the former. */
static void add_direct_totals(struct counts *counts)
{
    size_t n = 0;

    for (size_t i = 0; i < counts->n; i++) {
        n += !set_is_direct(counts->all[i].key.set);
    }
    if (n == counts->n) {
        return;
    }
    for (size_t i = 0; i < counts->n; i++) {
        if (!set_is_direct(counts->all[i].key.set) && counts->all[i].key.set != SET_SECOND_TRIES) {
            const struct element key = direct_counter(&counts->all[i].key);
            const struct count *direct = find(counts, &key);

            counts->all[i].n_total += direct == NULL ? 0 : direct->n_total;
        }
    }
    n = 0;
    for (size_t i = 0; i < counts->n; i++) {
        if (!set_is_direct(counts->all[i].key.set)) {
            counts->all[n++] = counts->all[i];
        }
    }
    counts->n = n;
}

static int read_totals(struct counters *counters, struct error *error)
{
    static const enum set_id sets[] = {
        SET_CONNECTIONS,       SET_REFUSED,       SET_DENIED,
        SET_SENT_PORTS,        SET_SENT_HOSTS,    SET_DIRECT_CONNECTIONS,
        SET_DIRECT_REFUSED,    SET_DIRECT_DENIED, SET_DIRECT_SENT_PORTS,
        SET_DIRECT_SENT_HOSTS, SET_SECOND_TRIES};
    struct counts *counts = &counters->counts;
    struct mnl_socket *socket = NULL;
    int rv = nfnetlink_open(&socket, error);
    size_t n;

    for (size_t i = 0; i < sizeof sets / sizeof sets[0] && rv == ERROR_NONE; i++) {
        if (counters->scope == NULL || sets[i] == SET_SENT_PORTS || sets[i] == SET_SENT_HOSTS) {
            rv = sets_read(socket, sets[i], add_count, &counters->buffer, error);
        }
    }
    nfnetlink_close(socket);
    if (rv == ERROR_NONE && buffer_failed(&counters->buffer)) {
        rv = error_no_memory(error);
    }
    n = counters->buffer.size / sizeof *counts->all;
    if (rv != ERROR_NONE || n == 0) {
        return rv;
    }
    counts->all = (void *)counters->buffer.data;
    qsort(counts->all, n, sizeof *counts->all, compare_keys);
    for (size_t i = 0; i < n; i++) {
        if (i == 0 || compare_keys(&counts->all[counts->n - 1], &counts->all[i]) != 0) {
            counts->all[counts->n++] = counts->all[i];
        }
    }
    add_direct_totals(counts);
    return ERROR_NONE;
}

/* Adds FLOW to its target's count, which is looked up as in the rules: by port, then by host. */
static bool count_flow(void *data, const struct flow *flow)
{
    const struct element port = {.address = flow->address,
                                 .set = SET_SENT_PORTS,
                                 .protocol = flow->protocol,
                                 .target = flow->target,
                                 .port = flow->target_port};
    const struct element host = {
        .address = flow->address, .set = SET_SENT_HOSTS, .target = flow->target};
    const struct element service = {.address = flow->address, .set = SET_CONNECTIONS};
    struct counters *counters = data;

    if (!flow->is_translated) {
        return true;
    }
    if (counters->scope == NULL && find(&counters->counts, &service) != NULL) {
        source_ports_add(&counters->source_ports, flow);
    }
    if (flow->is_open && !(counters->skips_half_closed && flow->is_closed_by_target)) {
        struct count *count = find(&counters->counts, &port);

        count = count != NULL ? count : find(&counters->counts, &host);
        if (count != NULL) {
            count->n_open++;
        }
    }
    return true;
}

static void read_flows(struct counters *counters)
{
    int rv = counters->scope == NULL
                 ? flows_filter(count_flow, counters, &counters->error)
                 : flows_sweep(counters->scope, count_flow, NULL, counters, &counters->error);
    bool has_ports = source_ports_finish(&counters->source_ports, &counters->ports);

    if (rv != ERROR_NONE) {
        error_prefix(&counters->error, "Connection tracking: ");
    } else if (!has_ports) {
        error_no_memory(&counters->error);
    } else {
        counters->counts.ports = (const void *)counters->ports.data;
        counters->counts.n_ports = counters->ports.size / sizeof(struct port_use);
    }
}

static void run(uv_work_t *work)
{
    struct counters *counters = work->data;
    uint64_t start_ms = clock_thread_cpu_us() / 1000;

    counters->counts.read_ms = clock_monotonic_us() / 1000;
    if (read_totals(counters, &counters->error) == ERROR_NONE && counters->counts.n > 0 &&
        !counters->skips_flows) {
        read_flows(counters);
    }
    counters->counts.cost_ms = clock_thread_cpu_us() / 1000 - start_ms;
}

static void forget(struct counters *counters)
{
    buffer_close(&counters->buffer);
    buffer_close(&counters->ports);
    counters->counts = (struct counts){0};
    error_clear(&counters->error);
}

static void respond(const struct counters *counters, struct queue *requests)
{
    QUEUE_FOR_EACH_POP(const struct counters_request, request, requests, link) {
        request->done(request->data, counters->has_failed ? NULL : &counters->counts,
                      counters->has_failed ? counters->error.message : NULL);
    }
}

static void finish(uv_work_t *work, int status);

static void advance(struct counters *counters)
{
    if (counters->is_running) {
        return;
    }
    if (uv_now(counters->loop) < counters->kept_until_ms) {
        respond(counters, &counters->waiting);
        return;
    }
    forget(counters);
    if (!queue_empty(&counters->waiting)) {
        queue_move(&counters->served, &counters->waiting);
        counters->is_running = true;
        uv_queue_work(counters->loop, &counters->work, run, finish);
    }
}

static void finish(uv_work_t *work, int status)
{
    struct counters *counters = work->data;
    bool has_failed = counters->error.code != ERROR_NONE;

    assert(status == 0);
    if (has_failed && !counters->has_failed) {
        log_event(LOG_LEVEL_WARNING, "forwarding", "Can't read the counters",
                  LOG_TEXT("error", counters->error.message));
    }
    counters->has_failed = has_failed;
    if (counters->counts.cost_ms > QUICK_MS) {
        counters->kept_until_ms =
            uv_now(counters->loop) + KEEP_FACTOR * (counters->counts.cost_ms - QUICK_MS);
    }
    if (counters->add_open != NULL) {
        counters->add_open(counters->data, &counters->counts);
    }
    respond(counters, &counters->served);
    counters->is_running = false;
    advance(counters);
}

void counters_init(struct counters *counters, uv_loop_t *loop)
{
    *counters = (struct counters){.loop = loop, .work.data = counters};
    queue_init(&counters->waiting);
    queue_init(&counters->served);
}

void counters_close(struct counters *counters)
{
    assert(!counters->is_running);
    forget(counters);
}

void counters_read(struct counters *counters, struct counters_request *request)
{
    queue_push(&counters->waiting, &request->link);
    advance(counters);
}
