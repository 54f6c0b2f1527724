#include "records/traffic_offline.h"

#include "base/json_read.h"
#include "base/json_writer.h"
#include "entity/network.h"
#include "entity/traffic.mapper.h"

#include <assert.h>

/* SQLite reads the targets, because decoding 10,000 records here would take several times as long.
 * ?1 has the ids of the networks, and ?2 the unstored health. A row that an administrator's SQL has
 * spoilt is skipped: its holder will replace it. */
#define WITH_OFFLINE                                                                               \
    "WITH health (network_id, listen_address, targets) AS ("                                       \
    "SELECT json_extract(value, '$.network_id'), key, json_extract(value, '$.targets')"            \
    " FROM json_each(?2) UNION ALL"                                                                \
    " SELECT network_id, listen_address, targets FROM traffic_health"                              \
    " WHERE network_id IN (SELECT value FROM json_each(?1)) AND n_offline > 0"                     \
    " AND listen_address NOT IN (SELECT key FROM json_each(?2))),"                                 \
    " offline (network_id, listen_address, target) AS ("                                           \
    "SELECT CAST(network_id AS INTEGER), CAST(listen_address AS TEXT), t.value FROM health,"       \
    " json_each(CASE WHEN json_valid(CAST(targets AS TEXT)) THEN CAST(targets AS TEXT) END) AS t"  \
    " WHERE CASE t.type WHEN 'object' THEN json_extract(t.value, '$.status') = 'offline'"          \
    " AND json_extract(t.value, '$.other_role') IS NOT TRUE END)"

enum { COLUMN_NETWORK_ID, COLUMN_ADDRESS, COLUMN_TARGET, N_TARGET_COLUMNS };
enum {
    COLUMN_TARGETS = N_TARGET_COLUMNS,
    COLUMN_LOAD_BALANCERS,
    COLUMN_PORTS,
    COLUMN_ALL_TARGETS,
    COLUMN_ALL_HOSTS,
    N_HOST_COLUMNS
};

static const struct db_stmt list_targets = {
    "traffic_offline.targets",
    WITH_OFFLINE " SELECT network_id, listen_address, target FROM offline LIMIT ?3", 3,
    N_TARGET_COLUMNS};

/* With min(), SQLite takes the other columns from the row that has the minimum. */
static const struct db_stmt list_hosts = {
    "traffic_offline.hosts",
    WITH_OFFLINE ", host AS (SELECT json_extract(target, '$.address') AS address,"
                 " min(json_extract(target, '$.since')), network_id, listen_address, target,"
                 " count(*) AS n_targets, count(DISTINCT listen_address) AS n_load_balancers,"
                 " count(DISTINCT json_extract(target, '$.protocol', '$.port')) AS n_ports"
                 " FROM offline GROUP BY address)"
                 " SELECT network_id, listen_address, target, n_targets, n_load_balancers, n_ports,"
                 " sum(n_targets) OVER (), count(*) OVER () FROM host"
                 " ORDER BY n_load_balancers DESC, address LIMIT ?3",
    3, N_HOST_COLUMNS};

struct offline_search {
    struct store_tx *tx;
    const struct network *networks;
    size_t n_networks;
};

static void write_network_ids(struct buffer *out, const struct offline_search *search)
{
    struct json_writer w;

    json_writer_init(&w, out, false);
    json_write_array_begin(&w);
    for (size_t i = 0; i < search->n_networks; i++) {
        json_write_integer(&w, search->networks[i].id);
    }
    json_write_array_end(&w);
}

static void write_report(struct json_writer *w, int64_t network_id,
                         const struct traffic_health *health)
{
    json_write_key(w, health->listen_address);
    json_write_object_begin(w);
    json_write_integer_member(w, "network_id", network_id);
    json_write_key(w, "targets");
    json_write_array_begin(w);
    for (size_t i = 0; i < health->n_targets; i++) {
        json_type_write(w, &traffic_target_json, &health->targets[i]);
    }
    json_write_array_end(w);
    json_write_object_end(w);
}

static void write_unstored(struct buffer *out, const struct offline_search *search,
                           const struct unstored_health *unstored)
{
    struct json_writer w;

    json_writer_init(&w, out, false);
    json_write_object_begin(&w);
    for (size_t i = 0; i < search->n_networks; i++) {
        const struct network *network = &search->networks[i];

        for (size_t j = 0; j < unstored->n_reports; j++) {
            const struct health_report *report = &unstored->reports[j];

            if (strcmp(report->network, network->name) == 0 &&
                strcmp(report->project, network->project_name) == 0) {
                write_report(&w, network->id, &report->health);
            }
        }
    }
    json_write_object_end(&w);
}

/* ERROR_CORRUPT, ERROR_NO_MEMORY. */
static int read_target(const struct offline_search *search, const struct db_value *row,
                       struct traffic_listed_target *ret_listed, struct error *error)
{
    json_t *json = json_read(row[COLUMN_TARGET].bytes.data, row[COLUMN_TARGET].bytes.size, 0, NULL);
    size_t i = 0;
    int rv = json == NULL ? error_no_memory(error)
                          : json_type_read(&traffic_target_json, json, JSON_MODE_STORED,
                                           search->tx->arena, &ret_listed->target, NULL, error);

    json_decref(json);
    while (i < search->n_networks && search->networks[i].id != row[COLUMN_NETWORK_ID].integer) {
        i++;
    }
    assert(i < search->n_networks);
    ret_listed->place = (struct traffic_place){
        search->networks[i].project_name, search->networks[i].name, row[COLUMN_ADDRESS].bytes.data};
    return rv != ERROR_INVALID
               ? rv
               : error_set(error, ERROR_CORRUPT, "The health of %s has a bad target",
                           ret_listed->place.address);
}

static int add_hosts(const struct offline_search *search, const struct db_value *params,
                     struct traffic_offline *offline, struct error *error)
{
    struct db_rows rows;
    int rv = db_query(search->tx->db, &list_hosts, params, search->tx->arena, &rows, error);

    for (size_t i = 0; rv == ERROR_NONE && i < rows.n_rows; i++) {
        const struct db_value *row = &rows.values[i * N_HOST_COLUMNS];
        struct traffic_offline_host *host = &offline->hosts[offline->n_listed_hosts++];

        offline->n_targets = row[COLUMN_ALL_TARGETS].integer;
        offline->n_hosts = row[COLUMN_ALL_HOSTS].integer;
        host->n_targets = row[COLUMN_TARGETS].integer;
        host->n_load_balancers = row[COLUMN_LOAD_BALANCERS].integer;
        host->n_ports = row[COLUMN_PORTS].integer;
        rv = read_target(search, row, &host->first, error);
    }
    return rv;
}

static int add_all(const struct offline_search *search, const char *ids, const char *unstored,
                   struct traffic_offline *offline, struct error *error)
{
    const struct db_value params[] = {db_text(ids), db_text(unstored),
                                      db_integer(TRAFFIC_LISTED_MAX)};
    struct db_rows rows;
    int rv = db_query(search->tx->db, &list_targets, params, search->tx->arena, &rows, error);

    for (size_t i = 0; rv == ERROR_NONE && i < rows.n_rows; i++) {
        rv = read_target(search, &rows.values[i * N_TARGET_COLUMNS],
                         &offline->targets[offline->n_listed_targets++], error);
    }
    return rv != ERROR_NONE || rows.n_rows == 0 ? rv : add_hosts(search, params, offline, error);
}

int traffic_offline_read(struct store_tx *tx, const struct network *networks, size_t n_networks,
                         const struct unstored_health *unstored, struct traffic_offline *offline,
                         struct error *error)
{
    const struct offline_search search = {tx, networks, n_networks};
    struct buffer ids = {0};
    struct buffer reports = {0};
    int rv;

    write_network_ids(&ids, &search);
    write_unstored(&reports, &search, unstored);
    rv = buffer_string(&ids) == NULL || buffer_string(&reports) == NULL
             ? error_no_memory(error)
             : add_all(&search, ids.data, reports.data, offline, error);
    buffer_close(&ids);
    buffer_close(&reports);
    return rv;
}
