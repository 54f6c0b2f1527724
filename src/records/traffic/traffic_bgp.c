#include "records/traffic/traffic_bgp.h"

#include "entity/network.h"
#include "records/frontends/frontend_stmt.h"
#include "rules/keys/mode.h"

#include <stdlib.h>

enum {
    COLUMN_ADDRESS,
    COLUMN_MEMBER_ID,
    COLUMN_STRANDED,
    COLUMN_DIRECT,
    COLUMN_CHECKED,
    N_COLUMNS
};

#define HAS_CHECK(VALUE) "instr(lower(r.config), '\"healthcheck\":\"" VALUE "\"')"
#define IS_CHECKED                                                                                 \
    HAS_CHECK("true") " OR " HAS_CHECK("on") " OR " HAS_CHECK("yes") " OR " HAS_CHECK("1")

/* An entry of the ports has at most one key that switches its check. */
#define CHECKS_EACH_PORT                                                                           \
    "r.config GLOB '*.healthcheck\":*' AND EXISTS (SELECT 1 FROM networks_load_balancers AS l"     \
    " WHERE l.network_id = ?1 AND l.listen_address = r.listen_address"                             \
    " AND CASE WHEN json_valid(l.config) AND json_valid(l.ports) THEN json_array_length(l.ports)"  \
    " = (SELECT count(*) FROM json_each(l.config) WHERE key GLOB '[tu][cd]p.*.healthcheck'"        \
    " AND lower(value) IN ('true', 'on', 'yes', '1')) END)"

/* The casts are for rows that an administrator's SQL has written. A user's text can't match the
 * pattern, because its quotes are escaped. */
static struct frontend_stmt list_addresses = {
    .template = {"traffic_bgp.addresses",
                 "SELECT CAST(r.listen_address AS TEXT), CAST(coalesce(h.member_id, 0) AS INTEGER),"
                 " h.stranded IS TRUE, instr(r.config, '\"" MODE_KEY "\":\"direct\"') > 0 IS TRUE,"
                 " (" IS_CHECKED " OR " CHECKS_EACH_PORT ") IS TRUE"
                 " FROM ({SELECT listen_address, config FROM $T WHERE network_id = ?1; UNION ALL })"
                 " AS r LEFT JOIN traffic_holders AS h"
                 " ON h.network_id = ?1 AND h.listen_address = r.listen_address",
                 1, N_COLUMNS}};

static int compare(const void *left, const void *right)
{
    const struct bgp_address *a = left;
    const struct bgp_address *b = right;

    return strcmp(a->holding.place.address, b->holding.place.address);
}

int traffic_bgp_read(struct store_tx *tx, const struct traffic_summary *summary,
                     struct bgp_addresses *ret_bgp, struct error *error)
{
    struct bgp_addresses bgp = {
        .all = arena_calloc(tx->arena, (size_t)summary->n_bgp + 1, sizeof *bgp.all)};
    int rv = ERROR_NONE;

    if (bgp.all == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; rv == ERROR_NONE && i < summary->n_bgp_networks; i++) {
        const struct network *network = summary->bgp_networks[i];
        const struct db_value id = db_integer(network->id);
        bool is_whole = announce_is_whole(string_map_get_or_empty(&network->config, ANNOUNCE_KEY));
        struct db_rows rows;

        rv = frontend_query(tx->db, tx->schema, &list_addresses, &id, tx->arena, &rows, error);
        for (size_t j = 0; rv == ERROR_NONE && j < rows.n_rows && bgp.n < (size_t)summary->n_bgp;
             j++) {
            const struct db_value *row = &rows.values[j * N_COLUMNS];

            bgp.all[bgp.n++] = (struct bgp_address){
                .holding = {{network->project_name, network->name, row[COLUMN_ADDRESS].bytes.data},
                            row[COLUMN_MEMBER_ID].integer,
                            row[COLUMN_STRANDED].integer},
                .is_direct = row[COLUMN_DIRECT].integer,
                .is_checked = row[COLUMN_CHECKED].integer,
                .is_whole = is_whole};
        }
    }
    if (rv == ERROR_NONE) {
        qsort(bgp.all, bgp.n, sizeof *bgp.all, compare);
        *ret_bgp = bgp;
    }
    return rv;
}
