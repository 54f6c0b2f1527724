#include "store/served.h"

#include "rules/ip.h"
#include "rules/network.h"
#include "rules/text.h"
#include "store/schema.h"
#include "store/users.h"
#include "tunnel/address.h"

#include <string.h>

/* The networks that have a record for the address ?1, each with its traffic.serve. Only
 * networks without an uplink are read: lan networks have their records' addresses, and uplinks
 * those of their ovn networks. CROSS JOIN keeps the order of the loops. */
static const struct db_stmt select_owners = {
    .name = "served.get_owners",
    .sql = "WITH owners (id) AS ("
           "SELECT record.network_id FROM networks AS lan"
           " CROSS JOIN networks_load_balancers AS record ON record.network_id = lan.id"
           " WHERE lan.uplink_id IS NULL AND record.listen_address = ?1"
           " UNION ALL SELECT record.network_id FROM networks AS lan"
           " CROSS JOIN networks_forwards AS record ON record.network_id = lan.id"
           " WHERE lan.uplink_id IS NULL AND record.listen_address = ?1"
           " UNION ALL SELECT held.network_id FROM networks AS uplink"
           " CROSS JOIN networks_external_addresses AS held ON held.uplink_id = uplink.id"
           " WHERE uplink.uplink_id IS NULL AND held.address = ?1"
           " AND coalesce(held.network_load_balancer_id, held.network_forward_id) IS NOT NULL)"
           " SELECT networks.type, CAST(networks.name AS TEXT), CAST(projects.name AS TEXT),"
           " CAST(coalesce((SELECT value FROM networks_config"
           " WHERE network_id = networks.id AND key = 'traffic.serve'), '') AS TEXT)"
           " FROM owners CROSS JOIN networks ON networks.id = owners.id"
           " CROSS JOIN projects ON projects.id = networks.project_id",
    .n_params = 1,
    .n_columns = 4,
};

static const struct db_stmt select_members = {
    .name = "served.get_members",
    .sql = "SELECT CAST(name AS TEXT), CAST(address AS TEXT) FROM cluster_members",
    .n_columns = 2,
};

/* ERROR_CONFLICT: a served network has a record for ADDRESS. */
static int check_records(struct store_tx *tx, const char *address, struct error *error)
{
    const struct db_value param = db_text(address);
    struct db_rows rows;
    int rv = db_query(tx->db, &select_owners, &param, tx->arena, &rows, error);

    for (size_t i = 0; rv == ERROR_NONE && i < rows.n_rows; i++) {
        const struct db_value *row = &rows.values[i * rows.n_columns];
        struct string_pair serve = {"traffic.serve", row[3].bytes.data};
        const struct network owner = {
            .type = (enum network_type)row[0].integer,
            .config = {.pairs = &serve, .n_pairs = 1},
        };
        struct text_quoted quoted;

        if (network_is_served(&owner)) {
            rv =
                error_set(error, ERROR_CONFLICT,
                          "Address \"%s\" is a listen address of network %s in project %s", address,
                          text_quote(&quoted, row[1].bytes.data), TEXT_QUOTED(row[2].bytes.data));
        }
    }
    return rv;
}

/* Writes the host of a member's ENDPOINT in canonical form. False: the host is a name. */
static bool host_of(const char *endpoint, char ret_address[IP_TEXT_SIZE])
{
    char host[ADDRESS_HOST_SIZE];
    char port[ADDRESS_PORT_SIZE];
    struct ip ip;

    if (!address_split(endpoint, host, port) || !ip_parse(host, &ip)) {
        return false;
    }
    ip_format(&ip, ret_address);
    return true;
}

static int check_members(struct store_tx *tx, const char *address, struct error *error)
{
    struct db_rows rows;
    int rv = db_query(tx->db, &select_members, NULL, tx->arena, &rows, error);

    for (size_t i = 0; rv == ERROR_NONE && i < rows.n_rows; i++) {
        const struct db_value *row = &rows.values[i * rows.n_columns];
        char host[IP_TEXT_SIZE];

        if (host_of(row[1].bytes.data, host) && strcmp(host, address) == 0) {
            rv = error_set(error, ERROR_CONFLICT, "Address \"%s\" belongs to cluster member %s",
                           address, TEXT_QUOTED(row[0].bytes.data));
        }
    }
    return rv;
}

int served_check_address(struct store_tx *tx, const char *address, struct error *error)
{
    int rv = check_members(tx, address, error);

    return rv != ERROR_NONE ? rv : check_records(tx, address, error);
}

int served_check_network(struct store_tx *tx, const struct network *network, struct error *error)
{
    struct store_user *users;
    size_t n_users;
    int rv = store_find_network_users(tx, network, &users, &n_users, error);

    for (size_t i = 0; rv == ERROR_NONE && i < n_users; i++) {
        rv = served_check_address(tx, users[i].listen_address, error);
    }
    return rv == ERROR_CONFLICT ? error_prefix(error, "The network can't be served: ") : rv;
}

int served_check_member(struct store_tx *tx, const struct cluster_member *member,
                        struct error *error)
{
    char host[IP_TEXT_SIZE];
    int rv;

    /* Members also change under older schemas, which have other tables and nothing served. */
    if (tx->schema < SCHEMA_WITH_CHANGES || !host_of(member->address, host)) {
        return ERROR_NONE;
    }
    rv = check_records(tx, host, error);
    if (rv == ERROR_CONFLICT) {
        error_prefix(error, "Member %s needs another address: ", TEXT_QUOTED(member->name));
    }
    return rv;
}
