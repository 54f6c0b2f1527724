#include "records/traffic/traffic_summary.h"

#include "entity/network.queries.h"
#include "entity/traffic.queries.h"
#include "records/traffic/traffic_offline.h"
#include "records/traffic/traffic_records.h"
#include "rules/keys/mode.h"
#include "rules/records/network.h"
#include "store/schema.h"

static int add_addresses(struct store_tx *tx, const struct network *network, bool are_unheld,
                         struct traffic_summary *summary, struct error *error)
{
    struct listed_address_list rows;
    int rv = query_traffic_summary_addresses(
        tx->db, network->id, are_unheld, TRAFFIC_LISTED_MAX - (int64_t)summary->n_listed_addresses,
        tx->arena, &rows, error);

    for (size_t i = 0; rv == ERROR_NONE && i < rows.n_objects; i++) {
        const struct listed_address *row = &rows.objects[i];

        summary->addresses[summary->n_listed_addresses++] = (struct traffic_listed_address){
            .place = {network->project_name, network->name, row->address},
            .member = row->member,
            .since = row->since,
            .is_stranded = row->is_stranded,
            .is_floating = row->is_floating,
            .is_bgp = network_has_bgp(network)};
    }
    return rv;
}

/* Counts the addresses of NETWORK, and lists the unheld ones. */
static int add_network(struct store_tx *tx, const struct network *network,
                       struct traffic_summary *summary, struct error *error)
{
    struct address_counts counts;
    int rv = query_traffic_summary_count(tx->db, network->id, &counts, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    summary->n_addresses += counts.n_addresses;
    if (network_has_bgp(network)) {
        summary->bgp_networks[summary->n_bgp_networks++] = network;
        summary->n_bgp += counts.n_addresses;
    }
    summary->n_unheld += counts.n_unheld;
    if (counts.n_unheld > 0) {
        rv = add_addresses(tx, network, true, summary, error);
    }
    return rv;
}

static int add_networks(struct store_tx *tx, struct store_summary_request *r, struct error *error)
{
    struct traffic_summary *summary = &r->summary;
    struct network *served;
    size_t n_served = 0;
    int64_t *ids;
    size_t n_ids;
    int rv = query_traffic_summary_networks(tx->db, NETWORK_LAN, tx->arena, &ids, &n_ids, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    served = arena_calloc(tx->arena, n_ids + 1, sizeof *served);
    summary->bgp_networks =
        (const struct network **)arena_calloc(tx->arena, n_ids + 1, sizeof(void *));
    if (served == NULL || summary->bgp_networks == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; rv == ERROR_NONE && i < n_ids; i++) {
        struct network *network = &served[n_served];

        rv = traffic_records_get_network(tx, ids[i], network, error);
        if (rv == ERROR_NONE && network->name != NULL && network_is_served(network)) {
            n_served++;
            rv = add_network(tx, network, summary, error);
        }
    }
    for (size_t i = 0; rv == ERROR_NONE && i < n_served; i++) {
        rv = add_addresses(tx, &served[i], false, summary, error);
    }
    if (rv == ERROR_NONE && summary->n_addresses > 0) {
        rv = traffic_offline_read(tx, served, n_served, &r->unstored, r->offline_cache,
                                  &summary->offline, error);
    }
    return rv;
}

int store_traffic_summarize(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_summary_request *r = (struct store_summary_request *)request;
    int rv;

    memset(&r->summary, 0, sizeof r->summary);
    rv = traffic_members_read(tx, r->own_id, &r->summary.members, error);
    if (rv != ERROR_NONE || tx->db->schema < SCHEMA_WITH_TRAFFIC) {
        return rv;
    }
    rv = traffic_members_count(tx, false, &r->summary.members, error);
    return rv != ERROR_NONE ? rv : add_networks(tx, r, error);
}
