/* metrics.c - GET /1.0/metrics: the metrics of this member, for Prometheus.
 *
 * Holders and health are read first, from this node's replica. Kernel calls may block, so they run
 * on a thread of the loop's pool; the other figures are gathered on the loop afterwards. Requests that arrive during a measurement get the figures of the
 * previous one. */
#include "api/handlers.h"

#include "api/cluster/cluster_health.h"
#include "api/https.h"
#include "api/response.h"
#include "api/traffic/traffic_metrics.h"
#include "base/clock.h"
#include "http/prometheus.h"
#include "node/node.h"

#include <string.h>
#include <uv.h>

#include "config.h"
#include "api/watch/watchers.h"

#define TRAFFIC_TIMEOUT_US UINT64_C(2000000)

/* A histogram has 26 samples, and most statements run only a few times. */
#define STATEMENT_HISTOGRAM_RUNS_MIN 100

struct metrics_call {
    struct problems_request traffic;
    bool has_traffic;
    uv_work_t work;
    struct api_call *call;
    struct host_figures host;
};

/* A copy of all counts of an observer, so that the metric families made from it are consistent. */
struct observed {
    struct buffer copies; /* An array of struct observer_metrics. */
    const struct observer_metrics *all;
    size_t n;
};

static void copy_one(const struct observer_metrics *metrics, void *data)
{
    buffer_append(data, metrics, sizeof *metrics);
}

/* Returns false if there is no memory. */
static bool observed_init(struct observed *observed, struct observer *observer)
{
    buffer_init(&observed->copies);
    observer_each(observer, copy_one, &observed->copies);
    observed->all = (const void *)observed->copies.data;
    observed->n = observed->copies.size / sizeof *observed->all;
    return !buffer_failed(&observed->copies);
}

static void observed_close(struct observed *observed)
{
    buffer_close(&observed->copies);
}

/* Returns the label of a statement. The observer has the name "" for statements that it had no
 * memory for, but Prometheus treats an empty label as a missing one. */
static const char *label_of(const struct observer_metrics *metrics)
{
    return metrics->name[0] != '\0' ? metrics->name : "other";
}

static void write_outcomes(struct buffer *out, const char *family, const char *help,
                           const char *label, const struct observed *observed)
{
    prometheus_family(out, family, PROMETHEUS_COUNTER, help);
    for (size_t i = 0; i < observed->n; i++) {
        for (size_t code = 0; code < ERROR_CODE_MAX; code++) {
            const struct prometheus_label labels[] = {
                {label, label_of(&observed->all[i])},
                {"outcome", error_name((enum error_code)code)},
            };

            /* Success is written even if it is 0, so that its rate is known from the start. */
            if (code == ERROR_NONE || observed->all[i].errors[code] > 0) {
                prometheus_sample(out, family, labels, 2, observed->all[i].errors[code]);
            }
        }
    }
}

static uint64_t count_runs(const struct observer_metrics *metrics)
{
    uint64_t n = 0;

    for (size_t i = 0; i < OBSERVER_BUCKETS; i++) {
        n += metrics->buckets[i];
    }
    return n;
}

/* Leaves out what ran less than N_RUNS_MIN times. */
static void write_durations(struct buffer *out, const char *family, const char *help,
                            const char *label, const struct observed *observed, uint64_t n_runs_min)
{
    prometheus_family(out, family, PROMETHEUS_HISTOGRAM, help);
    for (size_t i = 0; i < observed->n; i++) {
        const struct observer_metrics *m = &observed->all[i];
        const struct prometheus_label labels[] = {{label, label_of(m)}};

        if (count_runs(m) >= n_runs_min) {
            prometheus_histogram(out, family, labels, 1, m->buckets, OBSERVER_BUCKETS, m->total_us);
        }
    }
}

/* Returns false if there is no memory. */
static bool write_requests(struct buffer *out, struct api *api)
{
    struct observed observed;
    bool ok = observed_init(&observed, api->requests);

    write_outcomes(out, "lbstate_requests_total", "Database requests, by outcome.", "request",
                   &observed);
    write_durations(out, "lbstate_request_duration_seconds", "Response time of database requests.",
                    "request", &observed, 1);
    observed_close(&observed);
    return ok;
}

/* Returns false if there is no memory. */
static bool write_statements(struct buffer *out, struct api *api)
{
    static const char rows[] = "lbstate_statement_rows_total";
    struct observed observed;
    bool ok = observed_init(&observed, api->observer);

    write_outcomes(out, "lbstate_statements_total", "SQL statements, by outcome.", "statement",
                   &observed);
    prometheus_family(out, rows, PROMETHEUS_COUNTER,
                      "Rows that SQL statements returned or changed.");
    for (size_t i = 0; i < observed.n; i++) {
        const struct prometheus_label labels[] = {{"statement", label_of(&observed.all[i])}};

        prometheus_sample(out, rows, labels, 1, observed.all[i].rows);
    }
    write_durations(out, "lbstate_statement_duration_seconds", "Response time of SQL statements.",
                    "statement", &observed, STATEMENT_HISTOGRAM_RUNS_MIN);
    observed_close(&observed);
    return ok;
}

static void write_http(struct buffer *out, const struct api *api)
{
    static const char responses[] = "lbstate_http_responses_total";
    static const char *const classes[] = {"", "1xx", "2xx", "3xx", "4xx", "5xx"};
    struct http_metrics http;

    if (api->http == NULL) {
        return; /* The daemon stops, and a remote client still waits. */
    }
    http_server_metrics(api->http, &http);
    prometheus_single(out, "lbstate_http_connections", PROMETHEUS_GAUGE,
                      "Open connections of API clients.", http.connections);
    prometheus_single(out, "lbstate_http_memory_bytes", PROMETHEUS_GAUGE,
                      "Memory used by API requests and responses in progress.", http.memory);
    prometheus_single(out, "lbstate_http_gave_way_total", PROMETHEUS_COUNTER,
                      "Idle or stalled API connections closed to make room for others.",
                      http.gave_way);
    prometheus_single(out, "lbstate_http_refused_total", PROMETHEUS_COUNTER,
                      "API connections refused because lbstated was at capacity.", http.refused);
    prometheus_single(out, "lbstate_http_requests_total", PROMETHEUS_COUNTER,
                      "API requests that were answered.", http.requests);
    prometheus_family(out, responses, PROMETHEUS_COUNTER, "API responses, by HTTP status class.");
    for (size_t i = 1; i < sizeof classes / sizeof classes[0]; i++) {
        const struct prometheus_label labels[] = {{"code", classes[i]}};

        prometheus_sample(out, responses, labels, 1, http.responses[i]);
    }
}

#define ENDS "lbstate_https_certificate_expiry_timestamp_seconds"

static void write_end(struct buffer *out, const char *owner, int64_t end_s)
{
    const struct prometheus_label label = {"of", owner};

    if (end_s > 0) {
        prometheus_sample(out, ENDS, &label, 1, (uint64_t)end_s);
    }
}

static void write_https(struct buffer *out, const struct api *api)
{
    const struct https_ends ends = https_get_ends(api);
    struct tunnel_metrics https;

    https_get_metrics(api, &https);
    prometheus_single(out, "lbstate_https_connections", PROMETHEUS_GAUGE,
                      "Open HTTPS connections of API clients.", https.links);
    prometheus_single(out, "lbstate_https_handshakes_total", PROMETHEUS_COUNTER,
                      "Completed TLS handshakes of API clients.", https.accepted);
    prometheus_single(out, "lbstate_https_refused_total", PROMETHEUS_COUNTER,
                      "HTTPS connections that ended without a completed TLS handshake.",
                      https.refused);
    prometheus_family(out, ENDS, PROMETHEUS_GAUGE,
                      "Expiry time of the server's certificate, and of the client certificate that "
                      "expires first.");
    write_end(out, "server", ends.server_s);
    write_end(out, "client", ends.client_s);
}

static void write_events(struct buffer *out, const struct api *api)
{
    static const char family[] = "lbstate_events_published_total";

    prometheus_single(out, "lbstate_event_listeners", PROMETHEUS_GAUGE,
                      "Open connections to /1.0/events.", api->event_sockets.n_sockets);
    prometheus_family(out, family, PROMETHEUS_COUNTER, "Events published at /1.0/events.");
    for (size_t i = 0; i < EVENT_N_TYPES; i++) {
        const struct prometheus_label labels[] = {{"type", event_type_name((enum event_type)i)}};

        prometheus_sample(out, family, labels, 1, api->events.published[i]);
    }
}

static void write_watchers(struct buffer *out, const struct api *api)
{
    struct watch_metrics watch = watchers_get_metrics(api->watchers);

    prometheus_single(out, "lbstate_watchers", PROMETHEUS_GAUGE,
                      "API clients that follow changes through /2.0/watch.", watch.watchers);
    prometheus_single(out, "lbstate_watch_unsent_bytes", PROMETHEUS_GAUGE,
                      "Bytes that clients of /2.0/watch haven't read yet.", watch.memory);
    prometheus_single(out, "lbstate_watch_resets_total", PROMETHEUS_COUNTER,
                      "How often an API client of /2.0/watch had to reload all records.",
                      watch.resets);
}

static void write_store(struct buffer *out, struct api *api)
{
    static const char waiting[] = "lbstate_store_waiting_requests";
    static const struct prometheus_label reads = {"kind", "read"};
    static const struct prometheus_label writes = {"kind", "write"};
    const struct store_size size = store_size(api->store);
    struct store_metrics store;

    if (size.size > 0) {
        prometheus_single(out, "lbstate_database_size_bytes", PROMETHEUS_GAUGE,
                          "Size of the database, excluding its unused pages.", size.size);
        prometheus_single(out, "lbstate_database_free_bytes", PROMETHEUS_GAUGE,
                          "Size of the database's unused pages.", size.free);
    }
    prometheus_single(out, "lbstate_database_size_limit_bytes", PROMETHEUS_GAUGE,
                      "Size at which the database refuses writes that would enlarge it.",
                      size.limit);
    store_metrics(api->store, &store);
    prometheus_single(out, "lbstate_store_batches_total", PROMETHEUS_COUNTER,
                      "Committed database transactions; each contains one or more writes.",
                      store.batches);
    prometheus_single(out, "lbstate_store_batch_requests_total", PROMETHEUS_COUNTER,
                      "Number of writes in committed transactions.", store.batch_requests);
    prometheus_single(out, "lbstate_store_batch_requests_largest", PROMETHEUS_GAUGE,
                      "Writes in the largest committed transaction.", store.batch_largest);
    prometheus_single(out, "lbstate_store_reconnects_total", PROMETHEUS_COUNTER,
                      "How often lbstated has reconnected to its database.", store.reconnects);
    prometheus_single(out, "lbstate_store_replays_total", PROMETHEUS_COUNTER,
                      "Retried writes that lbstated recognised and didn't apply twice.",
                      store.replays);
    prometheus_single(
        out, "lbstate_store_unknown_outcomes_total", PROMETHEUS_COUNTER,
        "Database commits whose confirmation was lost, so that lbstated had to look up the result.",
        store.unknown_outcomes);
    prometheus_family(out, waiting, PROMETHEUS_GAUGE,
                      "Requests that are waiting for the database.");
    prometheus_sample(out, waiting, &reads, 1, store.waiting_reads);
    prometheus_sample(out, waiting, &writes, 1, store.waiting_writes);
}

/* Splits "cowsql 1.15.8" into two labels. */
static void write_engine(struct buffer *out, const char *engine)
{
    static const char family[] = "lbstate_engine_info";
    const char *blank = strchr(engine, ' ');
    struct prometheus_label labels[] = {{"name", engine}, {"version", ""}};
    char name[64];

    if (blank != NULL && (size_t)(blank - engine) < sizeof name) {
        memcpy(name, engine, (size_t)(blank - engine));
        name[blank - engine] = '\0';
        labels[0].value = name;
        labels[1].value = blank + 1;
    }
    prometheus_family(out, family, PROMETHEUS_GAUGE,
                      "The library that replicates the database: dqlite or cowsql.");
    prometheus_sample(out, family, labels, 2, 1);
}

static void write_raft(struct buffer *out, struct node *node)
{
    static const char flushes[] = "lbstate_log_flush_duration_seconds";
    struct node_metrics raft;

    if (node == NULL || !node_get_metrics(node, &raft)) {
        return;
    }
    prometheus_single(out, "lbstate_leader_changes_total", PROMETHEUS_COUNTER,
                      "Changes of the leader that this member has seen.", raft.leader_changes);
    prometheus_single(out, "lbstate_raft_term", PROMETHEUS_GAUGE,
                      "Raft's term, which rises with each election, even a failed one.", raft.term);
    prometheus_family(out, flushes, PROMETHEUS_HISTOGRAM,
                      "Time to write entries to Raft's log and flush them to the disk.");
    prometheus_histogram(out, flushes, NULL, 0, raft.flush_buckets, OBSERVER_BUCKETS,
                         raft.flush_total_us);
}

static void write_known(struct buffer *out, const char *family, const char *help, uint64_t value)
{
    if (value != HOST_UNKNOWN) {
        prometheus_single(out, family, PROMETHEUS_GAUGE, help, value);
    }
}

static void write_host(struct buffer *out, const struct host_figures *host)
{
    write_known(out, "lbstate_state_directory_size_bytes",
                "Disk space that the state directory uses.", host->state_dir_size);
    write_known(out, "lbstate_state_directory_free_bytes",
                "Free space on the disk of the state directory.", host->disk_free);
    write_known(out, "lbstate_process_resident_memory_bytes", "Resident memory of the daemon.",
                host->resident_memory);
    write_known(out, "lbstate_process_open_fds", "Open file descriptors of the daemon.",
                host->open_files);
}

static void write_server(struct buffer *out, const struct api *api)
{
    static const struct prometheus_label version = {"version", PACKAGE_VERSION};
    static const char build[] = "lbstate_build_info";
    static const char uptime[] = "lbstate_uptime_seconds";

    prometheus_family(out, build, PROMETHEUS_GAUGE, "The version of lbstate.");
    prometheus_sample(out, build, &version, 1, 1);
    write_engine(out, api->engine);
    api_write_health_metrics(api, out);
    prometheus_family(out, uptime, PROMETHEUS_GAUGE, "Time since the start of the daemon.");
    prometheus_sample_us(out, uptime, NULL, 0, clock_monotonic_us() - api->started_us);
}

static void respond(const struct metrics_call *m)
{
    static const struct http_header headers[] = {{"Content-Type", "text/plain"}};
    struct api_call *call = m->call;
    struct api *api = call->api;
    struct buffer out = {0};
    struct error error;
    bool complete;

    write_server(&out, api);
    if (api->measured) {
        write_host(&out, &api->host);
    }
    write_http(&out, api);
    write_https(&out, api);
    write_watchers(&out, api);
    write_events(&out, api);
    traffic_metrics_write(&out, m->has_traffic ? &m->traffic : NULL);
    write_raft(&out, api->node);
    write_store(&out, api);
    complete = write_requests(&out, api) && write_statements(&out, api);
    if (!complete || buffer_failed(&out)) {
        buffer_close(&out);
        error_no_memory(&error);
        response_error(call, &error);
        return;
    }
    http_respond_take(call->http, 200, headers, 1, &out);
}

static void on_measured(uv_work_t *work, int status)
{
    struct metrics_call *m = work->data;
    struct api *api = m->call->api;

    api->measuring = false;
    if (status == 0) {
        api->host = m->host;
        api->measured = true;
    }
    respond(m);
}

static void measure(uv_work_t *work)
{
    struct metrics_call *m = work->data;

    host_measure(m->call->api->state_dir, &m->host);
}

static void start_measuring(struct metrics_call *m)
{
    struct api *api = m->call->api;
    int rv;

    if (api->measuring) {
        respond(m);
        return;
    }
    m->work.data = m;
    rv = uv_queue_work(api->loop, &m->work, measure, on_measured);
    if (rv != 0) {
        api_fail(m->call, ERROR_INTERNAL, "Can't gather metrics: %s", uv_strerror(rv));
        return;
    }
    api->measuring = true;
}

/* A failure only leaves these figures out: a spare has no replica, for example. */
static void on_traffic_read(struct store_request *request)
{
    struct metrics_call *m = request->data;

    arena_take(&m->call->http->arena, &request->arena);
    m->has_traffic = request->error.code == ERROR_NONE;
    start_measuring(m);
}

static void read_traffic(struct api_call *call)
{
    struct metrics_call *m = call->data;
    struct store_request *request = &m->traffic.summary.base;

    if (call->api->cluster == NULL) {
        start_measuring(m);
        return;
    }
    store_request_init(request);
    request->data = m;
    request->kind = STORE_READ_LOCAL;
    request->no_wait = true;
    request->name = "traffic_metrics";
    request->run = status_read;
    request->done = on_traffic_read;
    request->deadline_us = clock_monotonic_us() + TRAFFIC_TIMEOUT_US;
    store_submit(call->api->store, request);
}

void handle_metrics_get(struct api_call *call)
{
    struct metrics_call *m = api_alloc(call, sizeof *m);

    if (m == NULL) {
        return;
    }
    m->call = call;
    call->data = m;
    if (call->api->ready && call->api->cluster != NULL) {
        traffic_metrics_prepare(&m->traffic, call, read_traffic);
    } else {
        start_measuring(m);
    }
}
