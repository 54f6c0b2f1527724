#include "records/holdings.h"

#include "records/frontends/frontend_stmt.h"
#include "store/schema.h"

#include <stdio.h>

static struct frontend_stmt count_records = {
    .template.name = "store.holdings",
    .template.sql =
        "WITH counts (n, one, many) AS (VALUES"
        " ((SELECT count(*) FROM projects WHERE name <> 'default'), 'project', 'projects'),"
        " ((SELECT count(*) FROM networks), 'network', 'networks'),"
        " {((SELECT count(*) FROM $T), '$N', '$P');, },"
        " ((SELECT count(*) + ?1 FROM config), 'server setting', 'server settings'),"
        " (?2, 'trusted certificate', 'trusted certificates'),"
        " ((SELECT count(*) FROM projects WHERE name = 'default' AND revision > 0),"
        " 'change of project default', 'changes of project default'),"
        " ((SELECT count(*) FROM cluster_groups WHERE name <> 'default'),"
        " 'cluster group', 'cluster groups'))"
        " SELECT coalesce(group_concat(n || ' ' || iif(n = 1, one, many), ', '), '')"
        " FROM counts WHERE n > 0",
    .template.n_params = 2,
    .template.n_columns = 1,
};

/* core.https_address is a server setting, too. */
static const struct db_stmt count_https = {
    "store.holdings_https",
    "SELECT (SELECT count(*) FROM https_addresses),"
    " (SELECT count(*) FROM client_certificates WHERE operation_id = '')",
    0, 2};

int store_holdings(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_holdings_request *r = (struct store_holdings_request *)request;
    const struct db_value none[] = {db_integer(0), db_integer(0)};
    const struct db_value *counts = none;
    struct db_rows rows;
    int rv;

    if (tx->schema >= SCHEMA_WITH_HTTPS) {
        rv = db_query(tx->db, &count_https, NULL, tx->arena, &rows, error);
        if (rv != ERROR_NONE) {
            return rv;
        }
        counts = rows.values;
    }
    rv = frontend_query(tx->db, tx->schema, &count_records, counts, tx->arena, &rows, error);
    if (rv == ERROR_NONE) {
        snprintf(r->text, sizeof r->text, "%s", rows.values[0].bytes.data);
    }
    return rv;
}
