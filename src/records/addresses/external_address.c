#include "records/addresses/external_address.h"

#define COLUMNS   "uplink_id, address, network_id, network_load_balancer_id, network_forward_id"
#define N_COLUMNS 5

static const struct db_stmt get_one = {
    .name = "networks_external_addresses.get",
    .sql = "SELECT " COLUMNS " FROM networks_external_addresses"
           " WHERE uplink_id = ? AND address = ?",
    .n_params = 2,
    .n_columns = N_COLUMNS,
};

/* '~' comes after all characters of addresses. */
static const struct db_stmt get_by_prefix = {
    .name = "networks_external_addresses.get_by_prefix",
    .sql = "SELECT " COLUMNS " FROM networks_external_addresses"
           " WHERE uplink_id = ?1 AND address >= ?2 AND address < ?2 || '~' ORDER BY address",
    .n_params = 2,
    .n_columns = N_COLUMNS,
};

/* The conditions are spelled as in the index; else SQLite wouldn't use it. */
static const struct db_stmt get_own = {
    .name = "networks_external_addresses.get_own",
    .sql = "SELECT " COLUMNS " FROM networks_external_addresses"
           " WHERE network_id = ? AND network_load_balancer_id IS NULL"
           " AND network_forward_id IS NULL ORDER BY uplink_id, address",
    .n_params = 1,
    .n_columns = N_COLUMNS,
};

static const struct db_stmt create = {
    .name = "networks_external_addresses.create",
    .sql = "INSERT INTO networks_external_addresses (" COLUMNS ") VALUES (?, ?, ?, ?, ?)",
    .n_params = N_COLUMNS,
};

static const struct db_stmt remove_one = {
    .name = "networks_external_addresses.delete",
    .sql = "DELETE FROM networks_external_addresses WHERE uplink_id = ? AND address = ?",
    .n_params = 2,
};

bool external_address_is_own(const struct external_address *address)
{
    return !address->network_load_balancer_id.set && !address->network_forward_id.set;
}

static struct opt_i64 optional(const struct db_value *value)
{
    return value->type == DB_INTEGER ? some_i64(value->integer) : (struct opt_i64){.set = false};
}

static struct db_value optional_value(const struct opt_i64 *value)
{
    return value->set ? db_integer(value->value) : db_null();
}

static int query(struct store_tx *tx, const struct db_stmt *stmt, const struct db_value *params,
                 struct external_address_list *ret_list, struct error *error)
{
    struct external_address_list list;
    struct db_rows rows;
    int rv = db_query(tx->db, stmt, params, tx->arena, &rows, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    list.n_objects = rows.n_rows;
    list.objects = arena_calloc(tx->arena, rows.n_rows, sizeof *list.objects);
    if (list.objects == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < rows.n_rows; i++) {
        const struct db_value *row = &rows.values[i * N_COLUMNS];

        if (row[0].type != DB_INTEGER || row[1].type != DB_TEXT || row[2].type != DB_INTEGER) {
            return error_set(error, ERROR_CORRUPT,
                             "networks_external_addresses has a row that doesn't decode");
        }
        list.objects[i] = (struct external_address){
            .uplink_id = row[0].integer,
            .address = row[1].bytes.data,
            .network_id = row[2].integer,
            .network_load_balancer_id = optional(&row[3]),
            .network_forward_id = optional(&row[4]),
        };
    }
    *ret_list = list;
    return ERROR_NONE;
}

int external_address_get(struct store_tx *tx, int64_t uplink_id, const char *address,
                         struct external_address *ret_address, struct error *error)
{
    const struct db_value params[] = {db_integer(uplink_id), db_text(address)};
    struct external_address_list list;
    int rv = query(tx, &get_one, params, &list, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (list.n_objects == 0) {
        return error_set(error, ERROR_NOT_FOUND, "Network external address not found");
    }
    *ret_address = list.objects[0];
    return ERROR_NONE;
}

int external_address_of_uplink(struct store_tx *tx, int64_t uplink_id, const char *prefix,
                               struct external_address_list *ret_list, struct error *error)
{
    const struct db_value params[] = {db_integer(uplink_id), db_text(prefix)};

    return query(tx, &get_by_prefix, params, ret_list, error);
}

int external_address_own(struct store_tx *tx, int64_t network_id,
                         struct external_address_list *ret_list, struct error *error)
{
    const struct db_value params[] = {db_integer(network_id)};

    return query(tx, &get_own, params, ret_list, error);
}

int external_address_create(struct store_tx *tx, const struct external_address *address,
                            struct error *error)
{
    const struct db_value params[] = {
        db_integer(address->uplink_id),
        db_text(address->address),
        db_integer(address->network_id),
        optional_value(&address->network_load_balancer_id),
        optional_value(&address->network_forward_id),
    };

    return db_exec(tx->db, &create, params, NULL, error);
}

int external_address_delete(struct store_tx *tx, int64_t uplink_id, const char *address,
                            struct error *error)
{
    const struct db_value params[] = {db_integer(uplink_id), db_text(address)};

    return db_exec_deferred(tx->db, &remove_one, params, error);
}
