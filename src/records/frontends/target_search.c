#include "records/frontends/target_search.h"

#include <assert.h>
#include <string.h>

#define TARGET_KEY "target_address"
#define BLANKS     " \t\r\n"

enum {
    COLUMN_ID,
    COLUMN_NETWORK_ID,
    COLUMN_PROJECT,
    COLUMN_NETWORK,
    COLUMN_ADDRESS,
    COLUMN_JSON,
    N_COLUMNS
};

/* The parameters are AFTER, PROJECT, NETWORK and NETWORK_ID of the scan, each maybe NULL. CROSS JOIN keeps
 * the order of the loops. The casts are for rows that an administrator's SQL has written. */
#define SELECT_PAGE(TABLE, JSON)                                                                   \
    "SELECT r.id, n.id, CAST(p.name AS TEXT), CAST(n.name AS TEXT),"                               \
    " CAST(r.listen_address AS TEXT), CAST(" JSON " AS TEXT)"                                      \
    " FROM networks AS n CROSS JOIN projects AS p ON p.id = n.project_id"                          \
    " CROSS JOIN " TABLE " AS r ON r.network_id = n.id AND r.listen_address > coalesce("           \
    "(SELECT listen_address FROM " TABLE " WHERE id = ?1 AND network_id = n.id), '')"              \
    " WHERE n.id BETWEEN"                                                                          \
    " coalesce((SELECT network_id FROM " TABLE " WHERE id = ?1), ?4, -9223372036854775807)"        \
    " AND coalesce(?4, 9223372036854775807)"                                                       \
    " AND (?2 IS NULL OR p.name = ?2) AND (?3 IS NULL OR n.name = ?3)"                             \
    " ORDER BY n.id, r.listen_address LIMIT 64"

static const struct db_stmt select_load_balancers = {
    .name = "targets.of_load_balancers",
    .sql = SELECT_PAGE("networks_load_balancers", "r.backends"),
    .n_params = 4,
    .n_columns = N_COLUMNS,
};

static const struct db_stmt select_forwards = {
    .name = "targets.of_forwards",
    .sql = SELECT_PAGE("networks_forwards", "r.config || r.ports"),
    .n_params = 4,
    .n_columns = N_COLUMNS,
};

void target_scan_close(struct target_scan *scan)
{
    arena_close(&scan->arena);
    scan->rows = NULL;
    scan->n_rows = 0;
}

static int read_page(struct target_scan *scan, struct store_tx *tx, struct error *error)
{
    const struct db_value params[] = {
        scan->after.set ? db_integer(scan->after.value) : db_null(),
        scan->project != NULL ? db_text(scan->project) : db_null(),
        scan->network != NULL ? db_text(scan->network) : db_null(),
        scan->network_id.set ? db_integer(scan->network_id.value) : db_null(),
    };
    struct db_rows rows;
    int rv =
        db_query(tx->db, scan->kind == RECORD_FORWARD ? &select_forwards : &select_load_balancers,
                 params, &scan->arena, &rows, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    scan->rows = arena_calloc(&scan->arena, rows.n_rows, sizeof *scan->rows);
    if (scan->rows == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < rows.n_rows; i++) {
        const struct db_value *row = &rows.values[i * N_COLUMNS];

        scan->rows[i] = (struct target_row){.id = row[COLUMN_ID].integer,
                                            .network_id = row[COLUMN_NETWORK_ID].integer,
                                            .project = row[COLUMN_PROJECT].bytes.data,
                                            .network = row[COLUMN_NETWORK].bytes.data,
                                            .listen_address = row[COLUMN_ADDRESS].bytes.data,
                                            .json = row[COLUMN_JSON].bytes.data};
        scan->after = some_i64(scan->rows[i].id);
    }
    scan->n_rows = rows.n_rows;
    return ERROR_NONE;
}

int target_scan_next(struct target_scan *scan, struct store_tx *tx, struct error *error)
{
    int rv;

    assert(scan->kind == RECORD_LOAD_BALANCER || scan->kind == RECORD_FORWARD);
    target_scan_close(scan);
    rv = read_page(scan, tx, error);
    if (scan->n_rows == 0) {
        target_scan_close(scan);
    }
    return rv;
}

/* Reads the address in `: "192.0.2.4"`, the TEXT after a key. */
static bool read_value(const char *text, struct ip *ret_ip)
{
    char address[IP_TEXT_SIZE];
    size_t size;

    text += strspn(text, BLANKS);
    if (*text++ != ':') {
        return false;
    }
    text += strspn(text, BLANKS);
    if (*text++ != '"') {
        return false;
    }
    size = strcspn(text, "\"");
    if (size >= sizeof address) {
        return false;
    }
    memcpy(address, text, size);
    address[size] = '\0';
    return ip_parse(address, ret_ip);
}

/* A user's value can't pass for the key, because its quotes are escaped, and no colon follows it. A key
 * of a config can end in `\"target_address`, so the opening quote must not be escaped either. */
bool target_text_next(const char **json, struct ip *ret_ip)
{
    static const char key[] = "\"" TARGET_KEY "\"";
    const char *found;

    while ((found = strstr(*json, key)) != NULL) {
        const bool is_escaped = found > *json && found[-1] == '\\';

        *json = found + sizeof key - 1;
        if (!is_escaped && read_value(*json, ret_ip)) {
            return true;
        }
    }
    return false;
}

bool target_row_has(const struct target_row *row, const struct ip *ip)
{
    struct ip target;

    for (const char *json = row->json; target_text_next(&json, &target);) {
        if (ip_compare(&target, ip) == 0) {
            return true;
        }
    }
    return false;
}

const char *target_of_record(enum record_kind kind, const struct network_frontend *record, size_t i)
{
    const struct network_load_balancer *lb = (const struct network_load_balancer *)record;
    const struct network_forward *forward = (const struct network_forward *)record;

    if (kind == RECORD_LOAD_BALANCER) {
        return i < lb->n_backends ? lb->backends[i].target_address : NULL;
    }
    if (kind != RECORD_FORWARD || i > forward->n_ports) {
        return NULL;
    }
    return i < forward->n_ports ? forward->ports[i].target_address
                                : string_map_get_or_empty(&record->config, TARGET_KEY);
}

/* -- The cache ------------------------------------------------------------- */

/* The id of a network, and a struct ip. */
#define KEY_SIZE (sizeof(int64_t) + sizeof(struct ip))

struct entry {
    struct hash_entry in_table;
    char key[KEY_SIZE];
};

/* The cache has this address for each network whose targets it has. */
static const struct ip no_address = {.family = 0};

void target_cache_close(struct target_cache *cache)
{
    hash_table_close(&cache->entries);
    arena_close(&cache->arena);
}

static void make_key(int64_t network_id, const struct ip *ip, char key[KEY_SIZE])
{
    memcpy(key, &network_id, sizeof network_id);
    memcpy(key + sizeof network_id, ip, sizeof *ip);
}

static bool has(const struct target_cache *cache, int64_t network_id, const struct ip *ip)
{
    char key[KEY_SIZE];

    make_key(network_id, ip, key);
    return hash_table_find(&cache->entries, key, sizeof key) != NULL;
}

/* False: out of memory. */
static bool add(struct target_cache *cache, int64_t network_id, const struct ip *ip)
{
    struct entry *entry;

    if (has(cache, network_id, ip)) {
        return true;
    }
    entry = arena_calloc(&cache->arena, 1, sizeof *entry);
    if (entry != NULL) {
        make_key(network_id, ip, entry->key);
        hash_table_add(&cache->entries, &entry->in_table, entry->key, sizeof entry->key);
    }
    return entry != NULL;
}

static int load_kind(struct target_cache *cache, struct store_tx *tx, int64_t network_id,
                     enum record_kind kind, struct error *error)
{
    struct target_scan scan = {.kind = kind, .network_id = some_i64(network_id)};
    struct ip ip;
    int rv;

    while ((rv = target_scan_next(&scan, tx, error)) == ERROR_NONE && scan.n_rows > 0) {
        for (size_t i = 0; i < scan.n_rows; i++) {
            for (const char *json = scan.rows[i].json; target_text_next(&json, &ip);) {
                if (!add(cache, network_id, &ip)) {
                    target_scan_close(&scan);
                    return error_no_memory(error);
                }
            }
        }
    }
    return rv;
}

static int load(struct target_cache *cache, struct store_tx *tx, int64_t network_id,
                struct error *error)
{
    int rv = load_kind(cache, tx, network_id, RECORD_LOAD_BALANCER, error);

    rv = rv != ERROR_NONE ? rv : load_kind(cache, tx, network_id, RECORD_FORWARD, error);
    return rv != ERROR_NONE || add(cache, network_id, &no_address) ? rv : error_no_memory(error);
}

int target_cache_find(struct target_cache *cache, struct store_tx *tx, int64_t network_id,
                      const struct ip *ip, bool *ret_may_have, struct error *error)
{
    int rv = has(cache, network_id, &no_address) ? ERROR_NONE : load(cache, tx, network_id, error);

    if (rv == ERROR_NONE) {
        *ret_may_have = has(cache, network_id, ip);
    }
    return rv;
}

void target_cache_add(struct target_cache *cache, enum record_kind kind,
                      const struct network_frontend *record)
{
    const char *target;
    struct ip ip;

    if (cache == NULL || !has(cache, record->network_id, &no_address)) {
        return;
    }
    for (size_t i = 0; (target = target_of_record(kind, record, i)) != NULL; i++) {
        if (ip_parse(target, &ip) && !add(cache, record->network_id, &ip)) {
            target_cache_close(cache); /* The next search reads the network anew. */
            return;
        }
    }
}
