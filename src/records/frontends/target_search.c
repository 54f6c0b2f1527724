#include "records/frontends/target_search.h"

#include <assert.h>
#include <string.h>

#define TARGET_KEY "target_address"
#define BLANKS     " \t\r\n"

void target_scan_close(struct target_scan *scan)
{
    arena_close(&scan->arena);
    scan->rows = NULL;
    scan->n_rows = 0;
}

int target_scan_next(struct target_scan *scan, struct store_tx *tx, struct error *error)
{
    struct target_row_list page = {0};
    int rv;

    assert(scan->kind == RECORD_LOAD_BALANCER || scan->kind == RECORD_FORWARD);
    target_scan_close(scan);
    rv = (scan->kind == RECORD_FORWARD
              ? query_targets_of_forwards
              : query_targets_of_load_balancers)(tx->db, scan->after, scan->project, scan->network,
                                                 scan->network_id, &scan->arena, &page, error);
    scan->rows = page.objects;
    scan->n_rows = page.n_objects;
    if (scan->n_rows > 0) {
        scan->after = some_i64(scan->rows[scan->n_rows - 1].id);
    } else {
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
