#include "records/addresses/routed_subnet.h"

#include "entity/network_external_subnet.queries.h"

struct search {
    struct store_tx *tx;
    int64_t uplink_id;
    const struct ip_subnet *subnet;
    int64_t except_id;
    struct network_external_subnet found;
};

typedef int (*subnet_query)(struct db_tx *tx, int64_t uplink_id, const char *text,
                            struct arena *arena, struct routed_subnet_list *ret_list,
                            struct error *error);

/* Runs FIND with the uplink and TEXT, and takes its first row that SEARCH looks for. */
static int query(struct search *search, subnet_query find, const char *text, struct error *error)
{
    struct routed_subnet_list rows;
    int rv = find(search->tx->db, search->uplink_id, text, search->tx->arena, &rows, error);

    for (size_t i = 0; rv == ERROR_NONE && i < rows.n_objects; i++) {
        const struct routed_subnet *row = &rows.objects[i];
        struct ip_subnet subnet;

        if (row->network_id != search->except_id && ip_subnet_parse(row->subnet, &subnet) &&
            ip_subnet_overlaps(&subnet, search->subnet)) {
            search->found = (struct network_external_subnet){.uplink_id = search->uplink_id,
                                                             .subnet = row->subnet,
                                                             .network_id = row->network_id};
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
    rv = query(&search, query_networks_external_subnets_get_one, text, error);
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
    rv = buffer_string(&list) == NULL
             ? error_no_memory(error)
             : query(search, query_networks_external_subnets_get_listed, list.data, error);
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
        rv = query(search, query_networks_external_subnets_get_by_prefix, prefix, error);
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
    bool has_any = false;
    /* Most uplinks have no such subnets. */
    int rv = query_networks_external_subnets_get_any(tx->db, uplink_id, &has_any, error);

    if (has_any) {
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
