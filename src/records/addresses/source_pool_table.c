#include "records/addresses/source_pool_table.h"

#include "entity/served_address.queries.h"
#include "rules/keys/source_pool.h"
#include "store/schema.h"

/* Reads and changes of members also run on older schemas. */
static bool has_table(const struct store_tx *tx)
{
    return tx->db->schema >= SCHEMA_WITH_SOURCE_ADDRESSES;
}

/* Appends ROW to LIST if it counts. */
static int add_row(struct source_address_list *list, const struct source_row *row,
                   struct error *error)
{
    struct source_address found = {
        .project = row->project, .network = row->network, .listen_address = row->listen_address};
    struct source_pool pool = {.n = 0};
    struct error invalid;

    if (source_pool_parse(row->pool, NULL, &pool, &invalid) == ERROR_NO_MEMORY) {
        return error_no_memory(error);
    }
    if (ip_parse(row->address, &found.ip) && source_pool_has(&pool, &found.ip)) {
        list->objects[list->n_objects++] = found;
    }
    return ERROR_NONE;
}

static int make_list(struct store_tx *tx, const struct source_row_list *rows,
                     struct source_address_list *ret_list, struct error *error)
{
    struct source_address_list list = {
        .objects = arena_calloc(tx->arena, rows->n_objects, sizeof *list.objects)};
    int rv = ERROR_NONE;

    if (list.objects == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; rv == ERROR_NONE && i < rows->n_objects; i++) {
        rv = add_row(&list, &rows->objects[i], error);
    }
    if (rv == ERROR_NONE) {
        *ret_list = list;
    }
    return rv;
}

int source_pool_table_find(struct store_tx *tx, const char *address,
                           struct source_address_list *ret_list, struct error *error)
{
    struct source_row_list rows = {0};
    int rv = has_table(tx)
                 ? query_networks_source_addresses_get(tx->db, address, tx->arena, &rows, error)
                 : ERROR_NONE;

    return rv != ERROR_NONE ? rv : make_list(tx, &rows, ret_list, error);
}

int source_pool_table_of_network(struct store_tx *tx, int64_t network_id,
                                 struct source_address_list *ret_list, struct error *error)
{
    struct source_row_list rows = {0};
    int rv = has_table(tx) ? query_networks_source_addresses_get_of_network(tx->db, network_id,
                                                                            tx->arena, &rows, error)
                           : ERROR_NONE;

    return rv != ERROR_NONE ? rv : make_list(tx, &rows, ret_list, error);
}

int source_pool_table_of_all(struct store_tx *tx, struct source_address_list *ret_list,
                             struct error *error)
{
    struct source_row_list rows = {0};
    int rv = has_table(tx)
                 ? query_networks_source_addresses_get_all(tx->db, tx->arena, &rows, error)
                 : ERROR_NONE;

    return rv != ERROR_NONE ? rv : make_list(tx, &rows, ret_list, error);
}
