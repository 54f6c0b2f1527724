#include "api/traffic/traffic_metrics.h"

#include "http/prometheus.h"

#include <inttypes.h>
#include <stdio.h>

static void write_count(struct buffer *out, const char *family, const char *help,
                        const int64_t *count)
{
    prometheus_family(out, family, PROMETHEUS_GAUGE, help);
    if (count != NULL) {
        prometheus_sample(out, family, NULL, 0, (uint64_t)*count);
    }
}

static void write_target(struct buffer *out, const char *family,
                         const struct traffic_listed_target *listed)
{
    char port[24];
    const struct prometheus_label labels[] = {
        {"project", listed->place.project},        {"network", listed->place.network},
        {"listen_address", listed->place.address}, {"target_address", listed->target.address},
        {"protocol", listed->target.protocol},     {"port", port},
        {"reason", listed->target.reason},
    };

    snprintf(port, sizeof port, "%" PRId64, listed->target.port);
    if (listed->target.last_port != listed->target.port) {
        snprintf(port, sizeof port, "%u-%u", (uint16_t)listed->target.port,
                 (uint16_t)listed->target.last_port);
    }
    prometheus_sample(out, family, labels, sizeof labels / sizeof labels[0],
                      (uint64_t)listed->target.since);
}

void traffic_metrics_write(struct buffer *out, const struct traffic_summary *summary)
{
    static const char held[] = "lbstate_traffic_held_addresses";
    static const char target[] = "lbstate_traffic_target_offline";

    prometheus_family(out, held, PROMETHEUS_GAUGE, "Listen addresses that the member holds.");
    for (size_t i = 0; summary != NULL && i < summary->members.n; i++) {
        const struct prometheus_label label = {"member", summary->members.all[i].name};

        prometheus_sample(out, held, &label, 1, (uint64_t)summary->members.all[i].n_held);
    }
    write_count(out, "lbstate_traffic_unheld_addresses",
                "Listen addresses of served networks without a working holder.",
                summary != NULL ? &summary->n_unheld : NULL);
    write_count(out, "lbstate_traffic_offline_targets", "Targets that fail their health checks.",
                summary != NULL ? &summary->n_offline : NULL);
    prometheus_family(out, target, PROMETHEUS_GAUGE,
                      "When the target went offline, in seconds since 1970; at most 100 targets.");
    for (size_t i = 0; summary != NULL && i < summary->n_listed_offline; i++) {
        write_target(out, target, &summary->offline[i]);
    }
}
