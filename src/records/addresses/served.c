#include "records/addresses/served.h"

#include "entity/cluster_member.queries.h"
#include "entity/served_address.queries.h"
#include "records/addresses/source_pool_table.h"
#include "records/frontends/frontend_record.h"
#include "records/users.h"
#include "rules/ip.h"
#include "rules/records/network.h"
#include "rules/records/rights.h"
#include "rules/text.h"
#include "store/schema.h"
#include "tunnel/address.h"

#include <string.h>

static bool is_served(const struct served_address *row)
{
    struct string_pair serve = {"traffic.serve", row->serve};
    const struct network network = {
        .type = (enum network_type)row->type,
        .config = {.pairs = &serve, .n_pairs = 1},
    };

    return network_is_served(&network);
}

/* *RET_EXISTS: the network of ROW has a frontend of any kind with ADDRESS. */
static int find_frontend(struct store_tx *tx, const struct served_address *row, const char *address,
                         bool *ret_exists, struct error *error)
{
    int rv = ERROR_NONE;

    *ret_exists = false;
    for (enum record_kind kind = 0; rv == ERROR_NONE && !*ret_exists && kind < RECORD_N_KINDS;
         kind++) {
        if (record_kind_is_stored_frontend(tx, kind)) {
            rv = frontend_record_exists(tx, kind, row->network_id, address, ret_exists, error);
        }
    }
    return rv;
}

static int check_source_pools(struct store_tx *tx, const char *address, struct error *error)
{
    struct source_address_list found = {0};
    struct text_quoted quoted;
    int rv = source_pool_table_find(tx, address, &found, error);

    if (rv != ERROR_NONE || found.n_objects == 0) {
        return rv;
    }
    if (!rights_have_project(tx->rights, found.objects->project)) {
        return error_set(error, ERROR_CONFLICT, "Address \"%s\" is in use", address);
    }
    return error_set(
        error, ERROR_CONFLICT,
        "Address \"%s\" is in the source pool of load balancer %s of network %s in project %s",
        address, found.objects->listen_address, text_quote(&quoted, found.objects->network),
        TEXT_QUOTED(found.objects->project));
}

/* ERROR_CONFLICT: a served network has a record for ADDRESS, or one with it in its source pool. */
static int check_records(struct store_tx *tx, const char *address, struct error *error)
{
    struct served_address_list rows;
    int rv = query_served_get_owners(tx->db, address, tx->arena, &rows, error);

    for (size_t i = 0; rv == ERROR_NONE && i < rows.n_objects; i++) {
        const struct served_address *row = &rows.objects[i];
        struct text_quoted quoted;
        bool exists = false;

        if (is_served(row)) {
            rv = find_frontend(tx, row, address, &exists, error);
        }
        if (rv == ERROR_NONE && exists && !rights_have_project(tx->rights, row->project)) {
            rv = error_set(error, ERROR_CONFLICT, "Address \"%s\" is in use", address);
        } else if (rv == ERROR_NONE && exists) {
            rv = error_set(error, ERROR_CONFLICT,
                           "Address \"%s\" is a listen address of network %s in project %s",
                           address, text_quote(&quoted, row->network), TEXT_QUOTED(row->project));
        }
    }
    return rv != ERROR_NONE ? rv : check_source_pools(tx, address, error);
}

int served_check_rights(struct store_tx *tx, const char *address, struct error *error)
{
    struct served_address_list rows;
    bool exists = false;
    int rv = query_served_get_owners(tx->db, address, tx->arena, &rows, error);

    for (size_t i = 0; rv == ERROR_NONE && !exists && i < rows.n_objects; i++) {
        const struct served_address *row = &rows.objects[i];

        if (is_served(row) && rights_have_project(tx->rights, row->project)) {
            rv = find_frontend(tx, row, address, &exists, error);
        }
    }
    return rv != ERROR_NONE || exists
               ? rv
               : error_set(error, ERROR_FORBIDDEN,
                           "User does not have permission for address \"%s\"", address);
}

int served_list_addresses(struct store_tx *tx, struct buffer *ips, struct error *error)
{
    struct source_address_list sources = {0};
    struct served_address_list rows = {0};
    struct arena arena = {0};
    int rv = source_pool_table_of_all(tx, &sources, error);

    for (size_t i = 0; i < sources.n_objects; i++) {
        buffer_append(ips, &sources.objects[i].ip, sizeof(struct ip));
    }
    if (rv == ERROR_NONE && tx->db->schema >= SCHEMA_WITH_SERVED_ADDRESSES) {
        rv = query_served_get_all(tx->db, &arena, &rows, error);
    }
    for (size_t i = 0; rv == ERROR_NONE && i < rows.n_objects; i++) {
        const struct served_address *row = &rows.objects[i];
        const char *address = row->address;
        bool exists = false;
        struct ip ip;

        if (is_served(row) && ip_parse(address, &ip)) {
            rv = find_frontend(tx, row, address, &exists, error);
        }
        if (rv == ERROR_NONE && exists) {
            buffer_append(ips, &ip, sizeof ip);
        }
    }
    arena_close(&arena);
    return rv;
}

bool served_parse_host(const char *endpoint, struct ip *ret_ip)
{
    char host[ADDRESS_HOST_SIZE];
    char port[ADDRESS_PORT_SIZE];

    return address_split(endpoint, host, port) && ip_parse(host, ret_ip);
}

int served_find_member(struct store_tx *tx, const struct ip_subnet *subnet, const char **ret_name,
                       struct error *error)
{
    struct member_address_list rows;
    int rv = query_served_get_members(tx->db, tx->arena, &rows, error);

    *ret_name = NULL;
    for (size_t i = 0; rv == ERROR_NONE && *ret_name == NULL && i < rows.n_objects; i++) {
        const struct member_address *row = &rows.objects[i];
        struct ip ip;

        if (served_parse_host(row->address, &ip) && ip_subnet_contains(subnet, &ip)) {
            *ret_name = row->name;
        }
    }
    return rv;
}

static int check_members(struct store_tx *tx, const char *address, struct error *error)
{
    const char *name = NULL;
    struct ip_subnet host;
    int rv = ERROR_NONE;

    /* Only SQL can store a listen address that is none. */
    if (ip_parse(address, &host.address)) {
        host.prefix = host.address.family == 4 ? 32 : 128;
        rv = served_find_member(tx, &host, &name, error);
    }
    return name == NULL
               ? rv
               : error_set(error, ERROR_CONFLICT, "Address \"%s\" belongs to cluster member %s",
                           address, TEXT_QUOTED(name));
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
    struct ip ip;
    int rv;

    /* Members also change under older schemas, which have other tables and nothing served. */
    if (tx->db->schema < SCHEMA_WITH_CHANGES || !served_parse_host(member->address, &ip)) {
        return ERROR_NONE;
    }
    ip_format(&ip, host);
    rv = check_records(tx, host, error);
    if (rv == ERROR_CONFLICT) {
        error_prefix(error, "Member %s needs another address: ", TEXT_QUOTED(member->name));
    }
    return rv;
}
