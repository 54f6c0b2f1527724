#include "records/addresses/routed_subnet.h"

#define SELECT "SELECT CAST(subnet AS TEXT), network_id FROM networks_external_subnets"

static const struct db_stmt get_any = {
    .name = "networks_external_subnets.get_any",
    .sql = SELECT " WHERE uplink_id = ? LIMIT 1",
    .n_params = 1,
    .n_columns = 2,
};

static const struct db_stmt get_one = {
    .name = "networks_external_subnets.get_one",
    .sql = SELECT " WHERE uplink_id = ? AND subnet = ?",
    .n_params = 2,
    .n_columns = 2,
};

/* CROSS JOIN keeps the order of the loops. */
static const struct db_stmt get_listed = {
    .name = "networks_external_subnets.get_listed",
    .sql = "SELECT CAST(subnet AS TEXT), network_id FROM json_each(?2) AS listed"
           " CROSS JOIN networks_external_subnets ON uplink_id = ?1 AND subnet = listed.value",
    .n_params = 2,
    .n_columns = 2,
};

/* '~' comes after all characters of subnets. */
static const struct db_stmt get_by_prefix = {
    .name = "networks_external_subnets.get_by_prefix",
    .sql = SELECT " WHERE uplink_id = ?1 AND subnet >= ?2 AND subnet < ?2 || '~'",
    .n_params = 2,
    .n_columns = 2,
};

struct search {
    struct store_tx *tx;
    int64_t uplink_id;
    const struct ip_subnet *subnet;
    int64_t except_id;
    struct network_external_subnet found;
};

/* Runs STMT with the uplink and TEXT, and takes its first row that SEARCH looks for. */
static int query(struct search *search, const struct db_stmt *stmt, const char *text,
                 struct error *error)
{
    const struct db_value params[] = {db_integer(search->uplink_id), db_text(text)};
    struct db_rows rows;
    int rv = db_query(search->tx->db, stmt, params, search->tx->arena, &rows, error);

    for (size_t i = 0; rv == ERROR_NONE && i < rows.n_rows; i++) {
        const struct db_value *row = &rows.values[i * rows.n_columns];
        struct ip_subnet subnet;

        if (row[1].integer != search->except_id && ip_subnet_parse(row[0].bytes.data, &subnet) &&
            ip_subnet_overlaps(&subnet, search->subnet)) {
            search->found = (struct network_external_subnet){.uplink_id = search->uplink_id,
                                                             .subnet = row[0].bytes.data,
                                                             .network_id = row[1].integer};
            break;
        }
    }
    return rv;
}

int routed_subnet_get(struct store_tx *tx, int64_t uplink_id, const struct ip_subnet *subnet,
                      struct network_external_subnet *ret_found, struct error *error)
{
    struct search search = {.tx = tx, .uplink_id = uplink_id, .subnet = subnet};
    char text[IP_TEXT_SIZE];
    int rv;

    ip_subnet_format(subnet, text);
    rv = query(&search, &get_one, text, error);
    if (rv == ERROR_NONE) {
        *ret_found = search.found;
    }
    return rv;
}

static int find_containing(struct search *search, struct error *error)
{
    struct buffer list = {0};
    int rv;

    for (unsigned prefix = 0; prefix <= search->subnet->prefix; prefix++) {
        struct ip_subnet outer = {search->subnet->address, prefix};
        char text[IP_TEXT_SIZE];

        outer.address = ip_subnet_first(&outer);
        ip_subnet_format(&outer, text);
        buffer_printf(&list, "%c\"%s\"", prefix == 0 ? '[' : ',', text);
    }
    buffer_append_char(&list, ']');
    rv = buffer_string(&list) == NULL ? error_no_memory(error)
                                      : query(search, &get_listed, list.data, error);
    buffer_close(&list);
    return rv;
}

static int find_contained(struct search *search, struct error *error)
{
    char prefix[IP_TEXT_SIZE];
    int rv = ERROR_NONE;

    for (unsigned i = 0; rv == ERROR_NONE && search->found.subnet == NULL &&
                         ip_subnet_text_prefix(search->subnet, i, prefix);
         i++) {
        rv = query(search, &get_by_prefix, prefix, error);
    }
    return rv;
}

int routed_subnet_find(struct store_tx *tx, int64_t uplink_id, const struct ip_subnet *subnet,
                       int64_t except_id, struct network_external_subnet *ret_found,
                       struct error *error)
{
    struct search search = {
        .tx = tx, .uplink_id = uplink_id, .subnet = subnet, .except_id = except_id};
    const bool is_host = subnet->prefix == (subnet->address.family == 4 ? 32 : 128);
    const struct db_value param = db_integer(uplink_id);
    struct db_rows any;
    /* Most uplinks have no such subnets. */
    int rv = db_query(tx->db, &get_any, &param, tx->arena, &any, error);

    if (rv == ERROR_NONE && any.n_rows > 0) {
        rv = find_containing(&search, error);
        if (rv == ERROR_NONE && !is_host) {
            rv = find_contained(&search, error);
        }
    }
    if (rv == ERROR_NONE) {
        *ret_found = search.found;
    }
    return rv;
}
