#include "api/cluster/cluster_health.h"

#include "api/cluster/cluster_call.h"
#include "cluster/copies.h"
#include "http/prometheus.h"
#include "store/upgrade.h"

int api_check_ready(const struct api *api, struct error *error)
{
    int rv;

    if (!api->ready || api->stopping) {
        return error_set(error, ERROR_UNAVAILABLE, "Daemon not ready yet");
    }
    if (api->isolation != NULL) {
        return error_set(error, ERROR_UNAVAILABLE, "%s", api->isolation);
    }
    rv = store_check_schema(api->store, error);
    return rv == ERROR_NONE && api_is_clustered(api) ? cluster_check_ready(api->cluster, error)
                                                     : rv;
}

static uint64_t is_healthy(const struct cluster_status *status)
{
    return status->in_raft && status->online && !status->outdated && !status->disk_full &&
           status->stall[0] == '\0' && !copy_trouble_blocks(status->copy_trouble);
}

static uint64_t count_lacking(const struct cluster_status *status)
{
    return status->n_lacking;
}

static void write_members(struct buffer *out, struct cluster *cluster, const char *family,
                          const char *help, uint64_t (*value)(const struct cluster_status *status))
{
    const struct directory *directory = cluster_directory(cluster);

    prometheus_family(out, family, PROMETHEUS_GAUGE, help);
    for (size_t i = 0; i < directory->n_members; i++) {
        const struct prometheus_label label = {"member", directory->members[i].name};
        struct cluster_status status;

        cluster_get_status(cluster, directory->members[i].id, &status);
        prometheus_sample(out, family, &label, 1, value(&status));
    }
    directory_free(directory);
}

static void write_cluster(struct buffer *out, struct cluster *cluster)
{
    struct cluster_status own;
    struct roles_health health;
    char line[1];

    cluster_get_status(cluster, cluster_own_id(cluster), &own);
    prometheus_single(out, "lbstate_cluster_leader", PROMETHEUS_GAUGE,
                      "1 if this member is the leader, else 0.", own.leads);
    if (!own.leads || !own.in_raft) {
        return;
    }
    cluster_get_health(cluster, &health, line, sizeof line);
    prometheus_single(out, "lbstate_cluster_survivable_failures", PROMETHEUS_GAUGE,
                      "How many more voting nodes can fail without losing the quorum.",
                      health.survives);
    write_members(out, cluster, "lbstate_cluster_member_healthy",
                  "1 if the member answers the leader and stores changes, else 0.", is_healthy);
    write_members(out, cluster, "lbstate_cluster_member_lag_entries",
                  "Entries of the leader's Raft log that the member hasn't stored.", count_lacking);
}

static void write_links(struct buffer *out, struct cluster *cluster)
{
    struct tunnel_metrics tunnel;

    cluster_get_link_metrics(cluster, &tunnel);
    prometheus_single(out, "lbstate_links", PROMETHEUS_GAUGE,
                      "Open TLS connections with other members.", tunnel.links);
    prometheus_single(out, "lbstate_link_accepts_total", PROMETHEUS_COUNTER,
                      "TLS connections accepted from other members.", tunnel.accepted);
    prometheus_single(out, "lbstate_link_refusals_total", PROMETHEUS_COUNTER,
                      "Incoming cluster connections refused because of an untrusted TLS key or a "
                      "connection limit.",
                      tunnel.refused);
    prometheus_single(out, "lbstate_link_connects_total", PROMETHEUS_COUNTER,
                      "TLS connections opened to other members.", tunnel.connects);
    prometheus_single(out, "lbstate_link_connect_failures_total", PROMETHEUS_COUNTER,
                      "Failed attempts to connect to other members.", tunnel.failures);
    prometheus_single(out, "lbstate_link_received_bytes_total", PROMETHEUS_COUNTER,
                      "Bytes received from other members, after decryption.", tunnel.bytes_in);
    prometheus_single(out, "lbstate_link_sent_bytes_total", PROMETHEUS_COUNTER,
                      "Bytes sent to other members, before encryption.", tunnel.bytes_out);
}

void api_write_health_metrics(const struct api *api, struct buffer *out)
{
    struct error reason;

    prometheus_single(out, "lbstate_ready", PROMETHEUS_GAUGE,
                      "1 if lbstated can serve API requests, else 0.",
                      api_check_ready(api, &reason) == ERROR_NONE);
    if (api->cluster != NULL) {
        prometheus_single(out, "lbstate_copy_intact", PROMETHEUS_GAUGE,
                          "0 if this node's database replica is damaged or conflicts with other "
                          "replicas, else 1.",
                          cluster_copy_trouble(api->cluster) == COPY_TROUBLE_NONE);
        prometheus_single(out, "lbstate_copy_set_aside", PROMETHEUS_GAUGE,
                          "1 if the state directory still has damaged database files from before a "
                          "repair, else 0.",
                          cluster_has_copy_set_aside(api->cluster));
    }
    if (api_is_clustered(api)) {
        write_cluster(out, api->cluster);
        write_links(out, api->cluster);
    }
}
