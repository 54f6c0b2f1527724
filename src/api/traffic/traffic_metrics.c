#include "api/traffic/traffic_metrics.h"

#include "api/traffic/assigner.h"
#include "http/prometheus.h"

#include <inttypes.h>
#include <stdio.h>

#define MEMBERS_LABEL_SIZE 1024 /* Further names are cut off. */

void traffic_metrics_prepare(struct problems_request *found, struct api_call *call,
                             void (*done)(struct api_call *call))
{
    found->summary.own_id = (int64_t)cluster_own_id(call->api->cluster);
    found->summary.offline_cache = call->api->offline;
    found->omits_cluster = true;
    if (assigner_leases(call->api) != NULL) {
        roster_take_own(&found->roster, call);
    }
    found->roster.skips_silent = true;
    /* A cluster without lbtrafficd shouldn't wait for a silent member. */
    roster_complete(&found->roster, call, assigner_has_traffic(call->api) ? ROSTER_WAIT_MS : 0,
                    done);
}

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
    char listen_port[24];
    const struct prometheus_label labels[] = {
        {"project", listed->place.project},
        {"network", listed->place.network},
        {"listen_address", listed->place.address},
        {"target_address", listed->target.address},
        {"protocol", listed->target.protocol},
        {"port", port},
        {"reason", listed->target.reason},
        {"listen_port", listen_port}, /* Last, because most targets have none. */
    };

    snprintf(port, sizeof port, "%" PRId64, listed->target.port);
    if (listed->target.last_port != listed->target.port) {
        snprintf(port, sizeof port, "%u-%u", (uint16_t)listed->target.port,
                 (uint16_t)listed->target.last_port);
    }
    snprintf(listen_port, sizeof listen_port, "%" PRId64, listed->target.listen_port);
    prometheus_sample(out, family, labels,
                      sizeof labels / sizeof labels[0] - (listed->target.listen_port == 0),
                      (uint64_t)listed->target.since);
}

static void write_problem(struct buffer *out, const char *family, enum problem_severity severity,
                          const struct traffic_problem *problem)
{
    char members[MEMBERS_LABEL_SIZE] = "";
    const struct prometheus_label labels[] = {
        {"severity", problem_severity_name(severity)},
        {"topic", problem->text.topic},
        {"member", problem_first_member(problem)},
        {"listen_address", problem->n_places > 0 ? problem->places[0].address : ""},
        {"cause", problem->text.cause},
        {"remedy", problem->text.remedy},
        {"code", problem->text.code},
        {"members", members},
    };

    for (size_t i = 0; i < problem->n_members; i++) {
        size_t size = strlen(members);

        snprintf(members + size, sizeof members - size, "%s%s", i > 0 ? "," : "",
                 problem->members[i]);
    }
    prometheus_sample(out, family, labels, sizeof labels / sizeof labels[0],
                      (uint64_t)problem->n_addresses);
}

static void write_problems(struct buffer *out, const struct traffic_problems *problems)
{
    static const char count[] = "lbstate_traffic_problems";
    static const char each[] = "lbstate_traffic_problem";

    prometheus_family(out, count, PROMETHEUS_GAUGE, "Traffic problems that lbctl status reports.");
    for (enum problem_severity i = 0; problems != NULL && i < PROBLEM_SEVERITIES; i++) {
        const struct prometheus_label label = {"severity", problem_severity_name(i)};

        prometheus_sample(out, count, &label, 1,
                          problems->lists[i].n_listed + (uint64_t)problems->lists[i].n_omitted);
    }
    prometheus_family(
        out, each, PROMETHEUS_GAUGE,
        "How many VIPs a problem affects; one series per problem, at most 100 per severity.");
    for (enum problem_severity i = 0; problems != NULL && i < PROBLEM_SEVERITIES; i++) {
        for (size_t j = 0; j < problems->lists[i].n_listed; j++) {
            write_problem(out, each, i, problems->lists[i].listed[j]);
        }
    }
}

void traffic_metrics_write(struct buffer *out, const struct problems_request *found)
{
    const struct traffic_summary *summary = found != NULL ? &found->summary.summary : NULL;
    static const char held[] = "lbstate_traffic_held_addresses";
    static const char target[] = "lbstate_traffic_target_offline";
    static const char host[] = "lbstate_traffic_host_offline";
    int64_t n_unheld = summary != NULL ? summary->n_unheld : 0;

    write_problems(out, found != NULL ? &found->result.problems : NULL);
    prometheus_family(out, held, PROMETHEUS_GAUGE, "VIPs that are active on the member.");
    for (size_t i = 0; summary != NULL && i < summary->members.n; i++) {
        const struct prometheus_label label = {"member", summary->members.all[i].name};
        const int64_t n_held = found->result.members[i].n_held;

        prometheus_sample(out, held, &label, 1, (uint64_t)n_held);
        n_unheld -= n_held - summary->members.all[i].n_held; /* Stranded, but served. */
    }
    write_count(out, "lbstate_traffic_unheld_addresses",
                "VIPs that should be served, but have no working active node.",
                summary != NULL ? &n_unheld : NULL);
    write_count(out, "lbstate_traffic_offline_targets", "Targets that fail their health checks.",
                summary != NULL ? &summary->offline.n_targets : NULL);
    prometheus_family(
        out, target, PROMETHEUS_GAUGE,
        "The Unix time at which the target went offline; at most 100 targets are listed.");
    for (size_t i = 0; summary != NULL && i < summary->offline.n_listed_targets; i++) {
        write_target(out, target, &summary->offline.targets[i]);
    }
    prometheus_family(out, host, PROMETHEUS_GAUGE,
                      "For each backend host (at most 100), the number of load balancers that see "
                      "one of its ports as offline.");
    for (size_t i = 0; summary != NULL && i < summary->offline.n_listed_hosts; i++) {
        const struct traffic_offline_host *listed = &summary->offline.hosts[i];
        const struct prometheus_label label = {"target_address", listed->first.target.address};

        prometheus_sample(out, host, &label, 1, (uint64_t)listed->n_load_balancers);
    }
}
