#include "records/addresses/source_pool_table.h"

#include "rules/keys/source_pool.h"
#include "store/schema.h"

enum { COLUMN_ADDRESS, COLUMN_POOL, COLUMN_LISTEN, COLUMN_NETWORK, COLUMN_PROJECT, N_COLUMNS };

/* CROSS JOIN keeps the order of the loops. */
#define SELECT_FROM(TABLES)                                                                        \
    "SELECT CAST(source.address AS TEXT), CAST(coalesce(CASE WHEN json_valid(record.config)"       \
    " THEN json_extract(record.config, '$.\"" SOURCE_POOL_KEY "\"') END, '') AS TEXT),"            \
    " CAST(record.listen_address AS TEXT), CAST(networks.name AS TEXT),"                           \
    " CAST(projects.name AS TEXT) FROM " TABLES " ON record.id = source.network_load_balancer_id"  \
    " CROSS JOIN networks ON networks.id = record.network_id"                                      \
    " CROSS JOIN projects ON projects.id = networks.project_id"

#define SOURCES "networks_source_addresses AS source"
#define RECORDS "networks_load_balancers AS record"

static const struct db_stmt select_one = {
    .name = "networks_source_addresses.get",
    .sql = SELECT_FROM(SOURCES " CROSS JOIN " RECORDS) " WHERE source.address = ?",
    .n_params = 1,
    .n_columns = N_COLUMNS,
};

static const struct db_stmt select_of_network = {
    .name = "networks_source_addresses.get_of_network",
    .sql = SELECT_FROM(RECORDS " CROSS JOIN " SOURCES) " WHERE record.network_id = ?"
                                                       " ORDER BY record.listen_address, 1",
    .n_params = 1,
    .n_columns = N_COLUMNS,
};

static const struct db_stmt select_all = {
    .name = "networks_source_addresses.get_all",
    .sql = SELECT_FROM(SOURCES " CROSS JOIN " RECORDS),
    .n_columns = N_COLUMNS,
};

static const struct db_stmt delete_of_record = {
    .name = "networks_source_addresses.delete",
    .sql = "DELETE FROM networks_source_addresses WHERE network_load_balancer_id = ?",
    .n_params = 1,
};

/* It may replace a row that no longer counts. */
static const struct db_stmt insert = {
    .name = "networks_source_addresses.create",
    .sql = "REPLACE INTO networks_source_addresses (address, network_load_balancer_id)"
           " VALUES (?, ?)",
    .n_params = 2,
};

/* Reads and changes of members also run on older schemas. */
static bool has_table(const struct store_tx *tx)
{
    return tx->schema >= SCHEMA_WITH_SOURCE_ADDRESSES;
}

/* Appends ROW to LIST if it counts. */
static int add_row(struct source_address_list *list, const struct db_value *row,
                   struct error *error)
{
    struct source_address found = {.project = row[COLUMN_PROJECT].bytes.data,
                                   .network = row[COLUMN_NETWORK].bytes.data,
                                   .listen_address = row[COLUMN_LISTEN].bytes.data};
    struct source_pool pool = {.n = 0};
    struct error invalid;

    if (source_pool_parse(row[COLUMN_POOL].bytes.data, NULL, &pool, &invalid) == ERROR_NO_MEMORY) {
        return error_no_memory(error);
    }
    if (ip_parse(row[COLUMN_ADDRESS].bytes.data, &found.ip) && source_pool_has(&pool, &found.ip)) {
        list->objects[list->n_objects++] = found;
    }
    return ERROR_NONE;
}

static int query(struct store_tx *tx, const struct db_stmt *stmt, const struct db_value *params,
                 struct source_address_list *ret_list, struct error *error)
{
    struct source_address_list list = {0};
    struct db_rows rows = {.n_rows = 0};
    int rv = has_table(tx) ? db_query(tx->db, stmt, params, tx->arena, &rows, error) : ERROR_NONE;

    if (rv == ERROR_NONE && rows.n_rows > 0) {
        list.objects = arena_calloc(tx->arena, rows.n_rows, sizeof *list.objects);
        if (list.objects == NULL) {
            return error_no_memory(error);
        }
    }
    for (size_t i = 0; rv == ERROR_NONE && i < rows.n_rows; i++) {
        rv = add_row(&list, &rows.values[i * N_COLUMNS], error);
    }
    if (rv == ERROR_NONE) {
        *ret_list = list;
    }
    return rv;
}

int source_pool_table_find(struct store_tx *tx, const char *address,
                           struct source_address_list *ret_list, struct error *error)
{
    const struct db_value param = db_text(address);

    return query(tx, &select_one, &param, ret_list, error);
}

int source_pool_table_of_network(struct store_tx *tx, int64_t network_id,
                                 struct source_address_list *ret_list, struct error *error)
{
    const struct db_value param = db_integer(network_id);

    return query(tx, &select_of_network, &param, ret_list, error);
}

int source_pool_table_of_all(struct store_tx *tx, struct source_address_list *ret_list,
                             struct error *error)
{
    return query(tx, &select_all, NULL, ret_list, error);
}

int source_pool_table_clear(struct store_tx *tx, int64_t id, struct error *error)
{
    const struct db_value param = db_integer(id);

    return db_exec(tx->db, &delete_of_record, &param, NULL, error);
}

int source_pool_table_add(struct store_tx *tx, int64_t id, const char *address, struct error *error)
{
    const struct db_value params[] = {db_text(address), db_integer(id)};

    return db_exec(tx->db, &insert, params, NULL, error);
}
