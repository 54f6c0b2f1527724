#include "store/frontend_index.h"

#include "base/buffer.h"

#include <stdlib.h>
#include <string.h>

/* Rows that are taken from one query. */
#define PAGE_ROWS 256

#define KEYS_OF(TABLE)                                                                             \
    "SELECT id, listen_address FROM " TABLE                                                        \
    " WHERE network_id = ? AND listen_address >= ? ORDER BY listen_address LIMIT ?"

static const struct db_stmt load_balancer_keys = {
    .name = "network_load_balancer.keys",
    .sql = KEYS_OF("networks_load_balancers"),
    .n_params = 3,
    .n_columns = 2,
};

static const struct db_stmt forward_keys = {
    .name = "network_forward.keys",
    .sql = KEYS_OF("networks_forwards"),
    .n_params = 3,
    .n_columns = 2,
};

static const struct db_stmt count = {
    .name = "store.count_frontends",
    .sql = "SELECT count(*) FROM (SELECT 1 FROM networks_load_balancers WHERE network_id = ?1"
           " UNION ALL SELECT 1 FROM networks_forwards WHERE network_id = ?1 LIMIT ?2)",
    .n_params = 2,
    .n_columns = 1,
};

struct search {
    struct store_tx *tx;
    const struct db_stmt *stmt;
    int64_t network_id;
    struct buffer keys; /* Of struct frontend_key. */
};

/* Reads id and address of at most MAX_ROWS frontends, from the address FROM on. */
static int read_rows(const struct search *search, const char *from, size_t max_rows,
                     struct arena *arena, struct db_rows *ret_rows, struct error *error)
{
    const struct db_value params[] = {db_integer(search->network_id), db_text(from),
                                      db_integer((int64_t)max_rows)};
    int rv = db_query(search->tx->db, search->stmt, params, arena, ret_rows, error);

    for (size_t i = 0; rv == ERROR_NONE && i < ret_rows->n_rows; i++) {
        if (ret_rows->values[2 * i + 1].type != DB_TEXT) {
            rv = error_set(error, ERROR_CORRUPT, "The listen address of row %lld isn't a text",
                           (long long)ret_rows->values[2 * i].integer);
        }
    }
    return rv;
}

static int add_key(struct search *search, const struct db_value *row, struct error *error)
{
    struct frontend_key key = frontend_key_of(row[0].integer, row[1].bytes.data);

    buffer_append(&search->keys, &key, sizeof key);
    return buffer_failed(&search->keys) ? error_no_memory(error)
                                        : store_tx_count(search->tx, 1, error);
}

static int find_one(struct search *search, const char *address, struct error *error)
{
    struct db_rows rows;
    int rv = read_rows(search, address, 1, search->tx->arena, &rows, error);

    if (rv == ERROR_NONE && rows.n_rows == 1 && strcmp(rows.values[1].bytes.data, address) == 0) {
        rv = add_key(search, rows.values, error);
    }
    return rv;
}

static int find_all(struct search *search, struct error *error)
{
    struct arena arena = {0};
    const char *from = "";
    int rv = ERROR_NONE;

    while (rv == ERROR_NONE && from != NULL) {
        struct arena before = arena; /* Has FROM. */
        struct db_rows rows;

        arena_init(&arena);
        rv = read_rows(search, from, PAGE_ROWS + 1, &arena, &rows, error);
        arena_close(&before);
        from = NULL;
        for (size_t i = 0; rv == ERROR_NONE && i < rows.n_rows; i++) {
            if (i < PAGE_ROWS) {
                rv = add_key(search, &rows.values[2 * i], error);
            } else {
                from = rows.values[2 * i + 1].bytes.data;
            }
        }
    }
    arena_close(&arena);
    return rv;
}

/* The index has the order of texts, in which 10.0.0.10 comes before 10.0.0.9. */
static int sort(struct search *search, struct frontend_ids *ret_ids, struct error *error)
{
    struct frontend_key *keys = (struct frontend_key *)(void *)search->keys.data;
    size_t n = search->keys.size / sizeof *keys;
    int64_t *ids = arena_calloc(search->tx->arena, n, sizeof *ids);

    if (ids == NULL) {
        return error_no_memory(error);
    }
    if (n > 1) {
        qsort(keys, n, sizeof *keys, frontend_key_compare);
    }
    for (size_t i = 0; i < n; i++) {
        ids[i] = keys[i].id;
    }
    *ret_ids = (struct frontend_ids){.ids = ids, .n_ids = n};
    return ERROR_NONE;
}

int frontend_index_find(struct store_tx *tx, enum frontend_kind kind, int64_t network_id,
                        const char *address, struct frontend_ids *ret_ids, struct error *error)
{
    struct search search = {
        .tx = tx,
        .stmt = kind == FRONTEND_FORWARD ? &forward_keys : &load_balancer_keys,
        .network_id = network_id,
    };
    int rv = address != NULL ? find_one(&search, address, error) : find_all(&search, error);

    if (rv == ERROR_NONE) {
        rv = sort(&search, ret_ids, error);
    }
    buffer_close(&search.keys);
    return rv;
}

int frontend_index_count(struct store_tx *tx, int64_t network_id, size_t max, size_t *ret_count,
                         struct error *error)
{
    const struct db_value params[] = {db_integer(network_id), db_integer((int64_t)max)};
    struct db_rows rows;
    int rv = db_query(tx->db, &count, params, tx->arena, &rows, error);

    if (rv == ERROR_NONE) {
        *ret_count = (size_t)rows.values[0].integer;
    }
    return rv;
}
