#include "records/traffic/held_addresses.h"

#include "entity/network_frontend.mapper.h"
#include "records/traffic/traffic_health.h"
#include "rules/keys/mode.h"
#include "rules/traffic/closed_ports.h"

#include <stdlib.h>
#include <string.h>

enum { COLUMN_PROJECT, COLUMN_NETWORK, COLUMN_ADDRESS, COLUMN_MEMBER_ID, COLUMN_STRANDED };
enum { COLUMN_NETWORK_ID = COLUMN_STRANDED + 1, N_COLUMNS };

/* The casts are for rows that an administrator's SQL has written. */
#define HOLDINGS                                                                                   \
    "SELECT CAST(p.name AS TEXT), CAST(n.name AS TEXT), CAST(h.listen_address AS TEXT),"           \
    " CAST(h.member_id AS INTEGER), h.stranded IS TRUE, n.id FROM traffic_holders AS h"
#define NAMES                                                                                      \
    " CROSS JOIN networks AS n ON n.id = h.network_id"                                             \
    " CROSS JOIN projects AS p ON p.id = n.project_id"

static const struct db_stmt of_addresses = {
    "traffic_places.addresses",
    HOLDINGS NAMES " WHERE h.listen_address IN (SELECT value FROM json_each(?))", 1, N_COLUMNS};

static const struct db_stmt of_member = {
    "traffic_places.member",
    HOLDINGS NAMES " WHERE h.member_id = ? AND (h.stranded IS TRUE) >= ? AND NOT EXISTS (SELECT 1"
                   " FROM networks_config WHERE network_id = n.id AND key = '" ANNOUNCE_KEY "'"
                   " AND value IN ('bgp', 'bgp-routes')) LIMIT ?",
    3, N_COLUMNS};

/* A port can lack a backend only if one is offline, has a state (marked_backends.c), or if its list
 * is empty. A user's text can't match, because its quotes are escaped. */
static const struct db_stmt suspects = {
    "traffic_places.suspects",
    "WITH suspect (network_id, listen_address) AS MATERIALIZED ("
    "SELECT network_id, listen_address FROM traffic_health WHERE n_offline > 0 UNION"
    " SELECT network_id, listen_address FROM networks_load_balancers"
    " WHERE backends GLOB '*state\":*' OR ports GLOB '*_backend\":[[]]*'"
    " OR ports GLOB '*_backend\":null*')"
    " SELECT CAST(p.name AS TEXT), CAST(n.name AS TEXT), CAST(h.listen_address AS TEXT),"
    " CAST(h.member_id AS INTEGER), 0, n.id FROM suspect"
    " CROSS JOIN traffic_holders AS h USING (network_id, listen_address)" NAMES
    " WHERE h.member_id IN (SELECT value FROM json_each(?)) AND NOT h.stranded LIMIT ?",
    2, N_COLUMNS};

static struct traffic_holding holding_of(const struct db_value *row)
{
    return (struct traffic_holding){.place = {row[COLUMN_PROJECT].bytes.data,
                                              row[COLUMN_NETWORK].bytes.data,
                                              row[COLUMN_ADDRESS].bytes.data},
                                    .member_id = row[COLUMN_MEMBER_ID].integer,
                                    .is_stranded = row[COLUMN_STRANDED].integer};
}

static int compare_holdings(const void *left, const void *right)
{
    const struct traffic_holding *a = left;
    const struct traffic_holding *b = right;

    return strcmp(a->place.address, b->place.address);
}

static int query(struct store_tx *tx, const struct db_stmt *stmt, const struct db_value *params,
                 struct traffic_holdings *ret_holdings, struct error *error)
{
    struct traffic_holding *all;
    struct db_rows rows;
    int rv = db_query(tx->db, stmt, params, tx->arena, &rows, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    all = arena_calloc(tx->arena, rows.n_rows + 1, sizeof *all);
    if (all == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < rows.n_rows; i++) {
        all[i] = holding_of(&rows.values[i * N_COLUMNS]);
    }
    qsort(all, rows.n_rows, sizeof *all, compare_holdings);
    *ret_holdings = (struct traffic_holdings){all, rows.n_rows};
    return ERROR_NONE;
}

int held_addresses_of_addresses(struct store_tx *tx, const char *addresses,
                                struct traffic_holdings *ret_holdings, struct error *error)
{
    const struct db_value param = db_text(addresses);

    return query(tx, &of_addresses, &param, ret_holdings, error);
}

int held_addresses_of_member(struct store_tx *tx, int64_t member_id, bool only_stranded,
                             size_t limit, struct traffic_holdings *ret_holdings,
                             struct error *error)
{
    const struct db_value params[] = {db_integer(member_id), db_integer(only_stranded),
                                      db_integer((int64_t)limit)};

    return query(tx, &of_member, params, ret_holdings, error);
}

static int get_health(struct store_tx *tx, const struct unstored_health *unstored,
                      int64_t network_id, const char *address, struct traffic_health *ret_health,
                      struct error *error)
{
    const struct health_report *report = unstored_health_find(unstored, address);

    if (report == NULL) {
        return store_health_get(tx, network_id, address, ret_health, error);
    }
    *ret_health = report->health;
    return ERROR_NONE;
}

static int report_first(struct traffic_closed_search *search, const struct traffic_holding *holding,
                        const struct network_load_balancer *lb, const struct traffic_health *health,
                        struct arena *arena, struct error *error)
{
    struct port_verdict *verdicts = arena_calloc(arena, lb->n_ports + 1, sizeof *verdicts);
    int rv;

    if (verdicts == NULL) {
        return error_no_memory(error);
    }
    rv = load_balancer_judge_ports(lb, health, true, verdicts, error);
    for (size_t i = 0; rv == ERROR_NONE && i < lb->n_ports; i++) {
        if (verdicts[i].n_closed > 0) {
            search->found(search->data, holding, &verdicts[i].first);
            break;
        }
    }
    return rv;
}

/* A record that doesn't decode is skipped: its holder refuses it. */
static int examine(const struct store_tx *outer, const struct db_value *row,
                   struct traffic_closed_search *search, struct error *error)
{
    const struct traffic_holding holding = holding_of(row);
    int64_t network_id = row[COLUMN_NETWORK_ID].integer;
    struct store_tx tx = *outer;
    struct network_load_balancer lb;
    struct traffic_health health;
    struct arena arena = {0};
    int rv;

    tx.arena = &arena;
    rv =
        network_load_balancer_get_one(tx.db, network_id, holding.place.address, &arena, &lb, error);
    if (rv == ERROR_NONE) {
        rv = get_health(&tx, search->unstored, network_id, holding.place.address, &health, error);
    }
    if (rv == ERROR_NONE) {
        rv = report_first(search, &holding, &lb, &health, &arena, error);
    }
    arena_close(&arena);
    return rv == ERROR_NOT_FOUND || rv == ERROR_CORRUPT ? ERROR_NONE : rv;
}

int held_addresses_closed(struct store_tx *tx, struct traffic_closed_search *search,
                          struct error *error)
{
    const struct db_value params[] = {db_text(search->member_ids),
                                      db_integer(TRAFFIC_SUSPECTS_MAX + 1)};
    struct db_rows rows = {.n_rows = 0};
    int rv = db_query(tx->db, &suspects, params, tx->arena, &rows, error);

    search->is_incomplete = rows.n_rows > TRAFFIC_SUSPECTS_MAX;
    for (size_t i = 0; rv == ERROR_NONE && i < rows.n_rows && i < TRAFFIC_SUSPECTS_MAX; i++) {
        rv = examine(tx, &rows.values[i * N_COLUMNS], search, error);
    }
    return rv;
}
