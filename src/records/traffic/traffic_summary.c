#include "records/traffic/traffic_summary.h"

#include "records/frontends/frontend_stmt.h"
#include "records/traffic/traffic_offline.h"
#include "records/traffic/traffic_records.h"
#include "rules/keys/mode.h"
#include "rules/records/network.h"
#include "store/schema.h"

#define RECORDS_OF_NETWORK                                                                         \
    "({SELECT listen_address, '$T' AS source FROM $T WHERE network_id = ?1; UNION ALL }) AS r"     \
    " LEFT JOIN traffic_holders AS h ON h.network_id = ?1 AND h.listen_address = r.listen_address"

/* Avoids reading the networks that can't be served; network_is_served() decides. */
static const struct db_stmt find_candidates = {
    "traffic_summary.networks",
    "SELECT id FROM networks AS n WHERE type = ? OR EXISTS (SELECT 1 FROM networks_config"
    " WHERE network_id = n.id AND key = 'traffic.serve') ORDER BY id",
    1, 1};

static struct frontend_stmt count_addresses = {
    .template = {"traffic_summary.count",
                 "SELECT count(*), coalesce(sum(h.stranded IS NOT 0), 0) FROM " RECORDS_OF_NETWORK,
                 1, 2}};

static struct frontend_stmt list_addresses = {
    .template = {"traffic_summary.addresses",
                 "SELECT CAST(r.listen_address AS TEXT), CAST(coalesce(h.member, '') AS TEXT),"
                 " CAST(coalesce(h.since, 0) AS INTEGER), h.stranded IS TRUE,"
                 " r.source = 'networks_addresses' FROM " RECORDS_OF_NETWORK
                 " WHERE (h.stranded IS NOT 0) = ?2 LIMIT ?3",
                 3, 5}};

static int add_addresses(struct store_tx *tx, const struct network *network, bool are_unheld,
                         struct traffic_summary *summary, struct error *error)
{
    const struct db_value params[] = {
        db_integer(network->id), db_integer(are_unheld),
        db_integer(TRAFFIC_LISTED_MAX - (int64_t)summary->n_listed_addresses)};
    struct db_rows rows;
    int rv = frontend_query(tx->db, tx->schema, &list_addresses, params, tx->arena, &rows, error);

    for (size_t i = 0; rv == ERROR_NONE && i < rows.n_rows; i++) {
        const struct db_value *row = &rows.values[i * list_addresses.template.n_columns];

        summary->addresses[summary->n_listed_addresses++] = (struct traffic_listed_address){
            .place = {network->project_name, network->name, row[0].bytes.data},
            .member = row[1].bytes.data,
            .since = row[2].integer,
            .is_stranded = row[3].integer,
            .is_floating = row[4].integer,
            .is_bgp = network_has_bgp(network)};
    }
    return rv;
}

/* Counts the addresses of NETWORK, and lists the unheld ones. */
static int add_network(struct store_tx *tx, const struct network *network,
                       struct traffic_summary *summary, struct error *error)
{
    const struct db_value id = db_integer(network->id);
    struct db_rows addresses;
    int rv =
        frontend_query(tx->db, tx->schema, &count_addresses, &id, tx->arena, &addresses, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    summary->n_addresses += addresses.values[0].integer;
    if (network_has_bgp(network)) {
        summary->bgp_networks[summary->n_bgp_networks++] = network;
        summary->n_bgp += addresses.values[0].integer;
    }
    summary->n_unheld += addresses.values[1].integer;
    if (addresses.values[1].integer > 0) {
        rv = add_addresses(tx, network, true, summary, error);
    }
    return rv;
}

static int add_networks(struct store_tx *tx, struct store_summary_request *r, struct error *error)
{
    struct traffic_summary *summary = &r->summary;
    const struct db_value type = db_integer(NETWORK_LAN);
    struct network *served;
    size_t n_served = 0;
    struct db_rows rows;
    int rv = db_query(tx->db, &find_candidates, &type, tx->arena, &rows, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    served = arena_calloc(tx->arena, rows.n_rows + 1, sizeof *served);
    summary->bgp_networks =
        (const struct network **)arena_calloc(tx->arena, rows.n_rows + 1, sizeof(void *));
    if (served == NULL || summary->bgp_networks == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; rv == ERROR_NONE && i < rows.n_rows; i++) {
        struct network *network = &served[n_served];

        rv = traffic_records_get_network(tx, rows.values[i].integer, network, error);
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
    if (rv != ERROR_NONE || tx->schema < SCHEMA_WITH_TRAFFIC) {
        return rv;
    }
    rv = traffic_members_count(tx, false, &r->summary.members, error);
    return rv != ERROR_NONE ? rv : add_networks(tx, r, error);
}
