#include "traffic/dataplane/flows/counters.h"

#include "base/clock.h"
#include "base/xalloc.h"
#include "traffic/dataplane/direct/direct.h"
#include "traffic/dataplane/netlink/sets.h"

#include <assert.h>
#include <stddef.h>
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

    xbuffer_append(data, &count, sizeof count);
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

    for (size_t i = 0; i < sizeof sets / sizeof sets[0] && rv == ERROR_NONE; i++) {
        if (counters->scope == NULL || sets[i] == SET_SENT_PORTS || sets[i] == SET_SENT_HOSTS) {
            rv = sets_read(socket, sets[i], add_count, &counters->buffer, error);
        }
    }
    nfnetlink_close(socket);
    if (rv != ERROR_NONE || counters->buffer.size == 0) {
        return rv;
    }
    buffer_sort(&counters->buffer, sizeof *counts->all, compare_keys);
    buffer_unique(&counters->buffer, sizeof *counts->all, compare_keys);
    counts->all = (void *)counters->buffer.data;
    counts->n = counters->buffer.size / sizeof *counts->all;
    add_direct_totals(counts);
    return ERROR_NONE;
}

static int compare_hosts(const void *a, const void *b)
{
    return memcmp(a, b, offsetof(struct element, target) + sizeof(struct ip));
}

/* Returns the count of any TCP port with the listen address and the target of KEY, or NULL. */
static struct count *find_other_port(const struct counts *counts, const struct element *key)
{
    struct count *i = bsearch(key, counts->all, counts->n, sizeof *i, compare_hosts);

    while (i != NULL && i > counts->all && compare_hosts(i - 1, key) == 0) {
        i--;
    }
    for (; i != NULL && i < counts->all + counts->n && compare_hosts(i, key) == 0; i++) {
        if (i->key.set == SET_SENT_PORTS && i->key.protocol == IPPROTO_TCP) {
            return i;
        }
    }
    return NULL;
}

/* Adds FLOW to its target's count, which is looked up as in the rules: by port, then by host. A
 * connection to a backend's former port counts for its host's present one. */
static enum flow_verdict count_flow(void *data, const struct flow *flow)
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
        return FLOWS_KEEP;
    }
    if (counters->scope == NULL && find(&counters->counts, &service) != NULL) {
        source_ports_add(&counters->source_ports, flow);
    }
    if (flow->is_open && !(counters->skips_half_closed && flow->is_closed_by_target)) {
        struct count *count = find(&counters->counts, &port);

        count = count != NULL ? count : find(&counters->counts, &host);
        if (count == NULL && flow->protocol == IPPROTO_TCP && counters->counts.n > 0) {
            count = find_other_port(&counters->counts, &host);
        }
        if (count != NULL) {
            count->n_open++;
        }
    }
    return FLOWS_KEEP;
}

static bool start_reading(void *data)
{
    struct counters *counters = data;
    const struct flows_scope all = {.has_all = !counters->skips_flows};

    counters->request.scope = counters->scope != NULL ? *counters->scope : all;
    queue_move(&counters->served, &counters->waiting);
    return true;
}

static int begin_reading(void *data, struct error *error)
{
    struct counters *counters = data;
    int code;

    counters->counts.read_ms = clock_monotonic_us() / 1000;
    code = read_totals(counters, error);
    if (counters->counts.n == 0) {
        counters->request.scope = (struct flows_scope){0};
    }
    return code;
}

static int end_reading(void *data, struct error *error)
{
    struct counters *counters = data;

    source_ports_finish(&counters->source_ports, &counters->ports);
    counters->counts.ports = (const void *)counters->ports.data;
    counters->counts.n_ports = counters->ports.size / sizeof(struct port_use);
    return (int)error->code;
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
    const bool has_failed = counters->error.code != ERROR_NONE;

    QUEUE_FOR_EACH_POP(const struct counters_request, request, requests, link) {
        request->done(request->data, has_failed ? NULL : &counters->counts,
                      has_failed ? counters->error.message : NULL);
    }
}

static void advance(struct counters *counters)
{
    if (counters->is_busy) {
        return;
    }
    if (clock_monotonic_us() / 1000 < counters->kept_until_ms ||
        counters->error.code == ERROR_CANCELED) {
        respond(counters, &counters->waiting);
        return;
    }
    forget(counters);
    counters->is_busy = !queue_empty(&counters->waiting) &&
                        flow_reader_submit(counters->reader, &counters->request, 0, 0);
}

static void finish_reading(void *data, const struct error *error)
{
    struct counters *counters = data;
    const uint64_t cost_ms = counters->request.cost_ms;

    if (error != NULL) {
        counters->error = *error;
    } else if (counters->add_open != NULL) {
        counters->add_open(counters->data, &counters->counts);
    }
    counters->counts.cost_ms = cost_ms;
    if (cost_ms > QUICK_MS) {
        counters->kept_until_ms = clock_monotonic_us() / 1000 + KEEP_FACTOR * (cost_ms - QUICK_MS);
    }
    respond(counters, &counters->served);
    counters->is_busy = false;
    advance(counters);
}

void counters_init(struct counters *counters, struct flow_reader *reader)
{
    *counters = (struct counters){.reader = reader,
                                  .request = {.data = counters,
                                              .failure = "Can't read the counters",
                                              .start = start_reading,
                                              .before = begin_reading,
                                              .visit = count_flow,
                                              .after = end_reading,
                                              .done = finish_reading}};
    queue_init(&counters->waiting);
    queue_init(&counters->served);
}

void counters_close(struct counters *counters)
{
    assert(!counters->is_busy);
    forget(counters);
}

void counters_read(struct counters *counters, struct counters_request *request)
{
    queue_push(&counters->waiting, &request->link);
    advance(counters);
}
