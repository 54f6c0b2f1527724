#include "traffic/output/metrics.h"

#include "base/log.h"
#include "base/xalloc.h"
#include "http/prometheus.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/copies/copies.h"
#include "traffic/control/vip/report_lists.h"
#include "traffic/control/vip/vip_rules.h"
#include "traffic/dataplane/lasting/carried_counts.h"
#include "traffic/net/sysctl.h"
#include "traffic/output/tally.h"
#include "tunnel/listen.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define RETRY_MS 1000

/* Few clients scrape metrics. Low limits leave the descriptors to the probes. */
#define CLIENTS_MAX 8
#define MEMORY_MAX  (32 * 1024 * 1024)

/* The most backends in the metrics. Each takes about 700 bytes, which the loop must write. */
#define BACKEND_METRICS_MAX 10000

/* The metrics of each backend of the load balancers that this node holds. */
enum family { STATE, WEIGHT, BACKUP, HEALTH, DIVERTED, OPEN, TOTAL, N_FAMILIES };

static const struct {
    const char *name;
    enum prometheus_type type;
    const char *label; /* The name of a label that only this metric has, or NULL. */
    const char *help;
} families[N_FAMILIES] = {
    {"lbtraffic_backend_state", PROMETHEUS_GAUGE, "state",
     "Always 1; the state label shows the backend's configured state: active, drain or off."},
    {"lbtraffic_backend_weight", PROMETHEUS_GAUGE, NULL, "The backend's configured weight."},
    {"lbtraffic_backend_backup", PROMETHEUS_GAUGE, NULL, "1 if the backend is a backup server."},
    {"lbtraffic_backend_health", PROMETHEUS_GAUGE, "health",
     "Always 1; the health label is online, degraded, offline, unknown or unchecked."},
    {"lbtraffic_backend_diverted", PROMETHEUS_GAUGE, NULL,
     "1 if the backend gets no new connections on some port, although it isn't offline there."},
    {"lbtraffic_backend_open_connections", PROMETHEUS_GAUGE, NULL,
     "Open connections to the backend."},
    {"lbtraffic_backend_connections_total", PROMETHEUS_COUNTER, NULL,
     "Connections that this node has sent to the backend."},
};

/* Prometheus needs the samples of a family together, so each family has its own buffer. */
struct listing {
    struct buffer texts[N_FAMILIES];
    size_t n_listed;
    size_t n_unlisted;
};

static void refuse(struct http_request *request, unsigned status, const char *text)
{
    static const struct http_header headers[] = {{"Content-Type", "text/plain"}, {"Allow", "GET"}};

    http_respond(request, status, headers, status == 405 ? 2 : 1, text, strlen(text));
}

static void write_counter(struct buffer *out, const struct catalog *catalog,
                          const struct counts *counts, enum set_id set, const char *name,
                          const char *help)
{
    prometheus_family(out, name, PROMETHEUS_COUNTER, help);
    for (size_t i = 0; i < counts->n; i++) {
        const struct count *count = &counts->all[i];
        const struct catalog_record *record =
            count->key.set == set ? catalog_find(catalog, &count->key.address, NULL) : NULL;

        if (record != NULL) {
            const struct prometheus_label labels[] = {{"project", record->project},
                                                      {"network", record->network},
                                                      {"address", IP_TEXT(&count->key.address)}};

            prometheus_sample(out, name, labels, sizeof labels / sizeof labels[0], count->n_total);
        }
    }
}

/* Writes a series for each cause. Their sum wouldn't be a valid counter: a restart of the daemon
 * resets "unanswered", but not "refused", which the kernel counts. */
static void write_second_tries(struct buffer *out, const struct vips *vips,
                               const struct counts *counts)
{
    static const char name[] = "lbtraffic_second_tries_total";

    prometheus_family(
        out, name, PROMETHEUS_COUNTER,
        "Redispatches: times that a client got a second try because its backend failed.");
    for (size_t i = 0; i < counts->n; i++) {
        const struct count *count = &counts->all[i];
        const struct vip *vip =
            count->key.set == SET_SECOND_TRIES ? vips_find(vips, &count->key.address) : NULL;
        const struct catalog_record *record =
            vip == NULL ? NULL : catalog_find(&vips->catalog, &vip->address, NULL);

        if (record != NULL) {
            struct prometheus_label labels[] = {{"project", record->project},
                                                {"network", record->network},
                                                {"address", IP_TEXT(&vip->address)},
                                                {"cause", "refused"}};

            prometheus_sample(out, name, labels, 4, count->n_total);
            labels[3].value = "unanswered";
            prometheus_sample(out, name, labels, 4, vip->rules->n_diverted);
        }
    }
}

static void add_backend(struct listing *listing, const struct catalog_record *record,
                        const char *address, const struct catalog_backend *backend,
                        const struct tally *tally)
{
    const uint64_t values[N_FAMILIES] = {[STATE] = 1,
                                         [WEIGHT] = backend->weight,
                                         [BACKUP] = backend->is_backup,
                                         [HEALTH] = 1,
                                         [DIVERTED] = tally->is_diverted,
                                         [OPEN] = tally->n_open,
                                         [TOTAL] = tally->n_total};

    for (size_t i = 0; i < N_FAMILIES; i++) {
        const struct prometheus_label labels[] = {
            {"project", record->project},
            {"network", record->network},
            {"address", address},
            {"backend", backend->name},
            {families[i].label, i == STATE ? service_state_name(backend->state)
                                           : backend_health_word(&tally->health)}};

        prometheus_sample(&listing->texts[i], families[i].name, labels,
                          families[i].label != NULL ? 5 : 4, values[i]);
    }
}

/* Lists the backends of the listen address IP, if this node holds it. */
static void add_address(struct listing *listing, const struct vips *vips, const struct ip *ip,
                        const struct counts *counts)
{
    const struct catalog_record *record = catalog_find(&vips->catalog, ip, NULL);
    const struct vip *vip = vips_find(vips, ip);
    char address[IP_TEXT_SIZE];
    struct tally *tallies;
    size_t n;

    if (record == NULL || record->service == NULL || vip == NULL || !vip->is_held) {
        return;
    }
    n = MIN(record->n_backends, BACKEND_METRICS_MAX - listing->n_listed);
    listing->n_listed += n;
    listing->n_unlisted += record->n_backends - n;
    if (n == 0) {
        return;
    }
    tallies = tally_backends(vip, record, counts);
    ip_format(ip, address);
    for (size_t i = 0; i < n; i++) {
        add_backend(listing, record, address, &record->backends[i], &tallies[i]);
    }
    free(tallies);
}

/* At the limit it omits the highest addresses. */
static void write_backends(struct buffer *out, const struct vips *vips, const struct counts *counts)
{
    struct listing listing = {0};

    for (size_t i = 0; i < counts->n; i++) {
        if (counts->all[i].key.set == SET_CONNECTIONS) {
            add_address(&listing, vips, &counts->all[i].key.address, counts);
        }
    }
    for (size_t i = 0; i < N_FAMILIES; i++) {
        prometheus_family(out, families[i].name, families[i].type, families[i].help);
        buffer_append(out, listing.texts[i].data, listing.texts[i].size);
        xalloc_check_buffer(&listing.texts[i]);
        buffer_close(&listing.texts[i]);
    }
    prometheus_single(out, "lbtraffic_unlisted_backends", PROMETHEUS_GAUGE,
                      "Backends without metrics, because a node reports at most 10,000 backends.",
                      listing.n_unlisted);
}

static void write_source_ports(struct buffer *out, const struct counts *counts)
{
    static const char name[] = "lbtraffic_source_ports_used";

    prometheus_family(out, name, PROMETHEUS_GAUGE,
                      "SNAT source ports in use (out of 64512) for connections to the backend's "
                      "busiest service.");
    for (size_t i = 0; i < counts->n_ports; i++) {
        const struct port_use *use = &counts->ports[i];
        const struct prometheus_label labels[] = {
            {"source_address", IP_TEXT(&use->key.source)},
            {"target_address", IP_TEXT(&use->key.target)},
            {"protocol", ip_protocol_name(use->key.protocol)}};

        prometheus_sample(out, name, labels, sizeof labels / sizeof labels[0], use->n_used);
    }
}

static void write_copies_lag(struct buffer *out, const struct copies *copies)
{
    static const char name[] = "lbtraffic_copies_lag_seconds";

    prometheus_family(out, name, PROMETHEUS_GAUGE,
                      "This node's copy of the other nodes' connection state is at most this old.");
    prometheus_sample_us(out, name, NULL, 0, copies_get_lag_ms(copies) * 1000);
}

static void write_carried(struct buffer *out, const struct carried_counts *counts)
{
    static const char name[] = "lbtraffic_carried_ended_total";

    prometheus_single(out, "lbtraffic_carried_total", PROMETHEUS_COUNTER,
                      "Open connections that have come to this node with a VIP.",
                      counts->n_carried);
    prometheus_family(out, name, PROMETHEUS_COUNTER,
                      "Connections that have ended within 30 s of coming to this node.");
    for (enum carried_end how = 0; how < N_CARRIED_ENDS; how++) {
        const struct prometheus_label label = {"cause", carried_end_name(how)};

        prometheus_sample(out, name, &label, 1, counts->n_ended[how]);
    }
}

static void write_setting(struct buffer *out, const char *name, const char *help, long value)
{
    prometheus_family(out, name, PROMETHEUS_GAUGE, help);
    if (value >= 0) {
        prometheus_sample(out, name, NULL, 0, (uint64_t)value);
    }
}

/* Answers a scrape. If the counters can't be read, it still serves the gauges, which show why. */
static void on_counted(void *data, const struct counts *counts, const char *failure)
{
    static const struct http_header header = {"Content-Type",
                                              "text/plain; version=0.0.4; charset=utf-8"};
    struct http_request *request = data;
    const struct metrics *metrics = request->data;
    const struct vips *vips = metrics->vips;
    struct buffer out = {0};

    prometheus_single(&out, "lbtraffic_held_addresses", PROMETHEUS_GAUGE,
                      "VIPs that are active on this node.", vips_count_answered(vips));
    prometheus_single(&out, "lbtraffic_offered_addresses", PROMETHEUS_GAUGE,
                      "VIPs that this node gives its BGP daemon to announce.",
                      vips->advertisements->n_offered);
    prometheus_single(
        &out, "lbtraffic_refused_records", PROMETHEUS_GAUGE,
        "VIPs that this node can't serve for a reason other than a failed health check.",
        vips->reports->n_refused);
    prometheus_single(&out, "lbtraffic_rules_applied", PROMETHEUS_GAUGE,
                      "1 if the kernel has accepted lbtrafficd's latest nftables rules.",
                      vips->rules->has_committed && !node_rules_have_failed(vips->rules));
    prometheus_single(&out, "lbtraffic_store_connected", PROMETHEUS_GAUGE,
                      "1 if lbtrafficd receives configuration changes from lbstated.",
                      metrics->session->is_connected);
    write_copies_lag(&out, vips->copies);
    write_carried(&out, copies_get_counts(vips->copies));
    write_setting(&out, "lbtraffic_flows", "Entries in the kernel's conntrack table.",
                  sysctl_read("netfilter/nf_conntrack_count"));
    write_setting(&out, "lbtraffic_flows_limit",
                  "The size of the conntrack table; 0 if it has no limit.",
                  sysctl_read("netfilter/nf_conntrack_max"));
    if (failure == NULL) {
        write_source_ports(&out, counts);
        write_counter(&out, &vips->catalog, counts, SET_CONNECTIONS, "lbtraffic_connections_total",
                      "Connections that this node has sent to any of the VIP's backends.");
        write_counter(&out, &vips->catalog, counts, SET_REFUSED, "lbtraffic_refused_total",
                      "Connections that this node has refused because no backend was usable.");
        write_counter(&out, &vips->catalog, counts, SET_DENIED, "lbtraffic_denied_total",
                      "Connections that this node has refused because the client isn't listed in "
                      "traffic.allow.");
        write_second_tries(&out, vips, counts);
        write_backends(&out, vips, counts);
    }
    xalloc_check_buffer(&out);
    http_respond_take(request, 200, &header, 1, &out);
    buffer_close(&out);
}

static void handle(struct http_request *request, void *data)
{
    const struct metrics *metrics = data;
    struct counters_request *reading =
        xalloc_check(arena_calloc(&request->arena, 1, sizeof *reading));

    request->data = data;
    if (strcmp(request->path, "/metrics") != 0) {
        refuse(request, 404, "Only /metrics is served here\n");
    } else if (strcmp(request->method, "GET") != 0) {
        refuse(request, 405, "Metrics can only be read\n");
    } else {
        *reading = (struct counters_request){.data = request, .done = on_counted};
        counters_read(metrics->counters, reading);
    }
}

int metrics_listen(const char *address, struct error *error)
{
    char numeric[MEMBER_ADDRESS_MAX + 1];
    int fd;

    if (listen_open(address, -1, &fd, numeric, error) != ERROR_NONE) {
        return -1;
    }
    log_event(LOG_LEVEL_INFO, "daemon", "Serving metrics", LOG_TEXT("address", numeric));
    return fd;
}

static void on_retry(uv_timer_t *timer);

static bool serve_or_retry(struct metrics *metrics)
{
    struct http_server_options options = {.loop = metrics->retry.loop,
                                          .limits = HTTP_LIMITS_DEFAULT,
                                          .handler = handle,
                                          .data = metrics};

    options.limits.connections = CLIENTS_MAX;
    options.limits.memory_size = MEMORY_MAX;
    options.limits.body_size = 0;
    if (metrics->fd >= 0 && http_server_listen(&options, metrics->fd, &metrics->server,
                                               &metrics->error) == ERROR_NONE) {
        return true;
    }
    uv_timer_start(&metrics->retry, on_retry, RETRY_MS, 0);
    return false;
}

static void listen_again(uv_work_t *work)
{
    struct metrics *metrics = work->data;

    metrics->fd = metrics_listen(metrics->address, &metrics->error);
}

static void on_listened(uv_work_t *work, int status)
{
    struct metrics *metrics = work->data;
    struct findings *findings = metrics->vips->findings;

    (void)status; /* Always 0, because nothing calls uv_cancel(). */
    if (!metrics->is_started) {
        if (metrics->fd >= 0) {
            close(metrics->fd);
        }
    } else if (serve_or_retry(metrics)) {
        findings_clear(findings, OWNER_METRICS);
    } else {
        findings_set(findings, OWNER_METRICS, CODE_LBTRAFFICD_METRICS_DOWN,
                     FIELDS(.reason = metrics->error.message));
    }
}

static void on_retry(uv_timer_t *timer)
{
    struct metrics *metrics = timer->data;

    uv_queue_work(timer->loop, &metrics->work, listen_again, on_listened);
}

void metrics_start(struct metrics *metrics, uv_loop_t *loop, const char *address, int fd,
                   const struct vips *vips, const struct session *session,
                   struct counters *counters)
{
    *metrics = (struct metrics){.vips = vips,
                                .session = session,
                                .counters = counters,
                                .is_started = true,
                                .address = address,
                                .work.data = metrics,
                                .fd = fd};
    uv_timer_init(loop, &metrics->retry);
    metrics->retry.data = metrics;
    serve_or_retry(metrics);
}

static void on_stopped(void *data)
{
    (void)data;
}

void metrics_stop(struct metrics *metrics)
{
    if (metrics->is_started) {
        metrics->is_started = false;
        uv_close((uv_handle_t *)&metrics->retry, NULL);
    }
    if (metrics->server != NULL) {
        http_server_stop(metrics->server, 0, on_stopped, NULL);
    }
}
