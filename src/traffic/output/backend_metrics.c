#include "traffic/output/backend_metrics.h"

#include "base/xalloc.h"
#include "http/prometheus.h"
#include "traffic/output/tally.h"

#include <stdlib.h>
#include <sys/param.h>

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

void backend_metrics_write(struct buffer *out, const struct vips *vips, const struct counts *counts)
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
