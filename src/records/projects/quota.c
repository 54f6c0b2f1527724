#include "records/projects/quota.h"

#include "rules/records/rights.h"

#include <inttypes.h>
#include <string.h>

#define BYTES(TEXTS) "length(CAST(" TEXTS " AS BLOB))"

/* The constants stand for a row's indexes, and for its holder and health. */
static const struct db_stmt measure = {
    .name = "project.measure",
    // clang-format off
    .sql = "SELECT CAST(total(512 + " BYTES("n.description")
           " + (SELECT total(64 + 2 * " BYTES("key") " + " BYTES("value") ")"
           " FROM networks_config WHERE network_id = n.id)"
           " + (SELECT total(512 + " BYTES("description || config || backends || ports") ")"
           " FROM networks_load_balancers WHERE network_id = n.id)"
           " + (SELECT total(512 + " BYTES("description || config || ports") ")"
           " FROM networks_forwards WHERE network_id = n.id)) AS INTEGER)"
           " FROM projects AS p CROSS JOIN networks AS n ON n.project_id = p.id WHERE p.name = ?",
    // clang-format on
    .n_params = 1,
    .n_columns = 1,
};

static bool has_stored_in(const struct store_tx *tx, const char *project)
{
    struct changes changes = store_tx_changes(tx);
    struct change change;

    while (change_next(&changes, &change)) {
        if ((change.type == CHANGE_CREATE || change.type == CHANGE_UPDATE) &&
            strcmp(change.project, project) == 0) {
            return true;
        }
    }
    return false;
}

static int check_project(struct store_tx *tx, const char *project, uint64_t quota,
                         struct error *error)
{
    const struct db_value param = db_text(project);
    struct db_rows rows;
    int rv = db_query(tx->db, &measure, &param, tx->arena, &rows, error);

    if (rv != ERROR_NONE || (uint64_t)rows.values[0].integer <= quota) {
        return rv;
    }
    return error_set(error, ERROR_INVALID,
                     "The records of project \"%s\" would exceed its quota of %" PRIu64
                     " KiB: delete some, or ask an administrator to raise database-size-limit",
                     project, quota >> 10);
}

int store_quota_check(struct store_tx *tx, struct store_size database, struct error *error)
{
    const uint64_t quota = database.limit / QUOTA_DIVISOR;
    int rv = ERROR_NONE;

    /* This skips reading the projects while the whole database is within one quota. So the writes
     * of one batch can exceed it. */
    if (database.size <= quota) {
        return ERROR_NONE;
    }
    for (size_t i = 0; rv == ERROR_NONE && i < tx->rights->n_projects; i++) {
        if (has_stored_in(tx, tx->rights->projects[i])) {
            rv = check_project(tx, tx->rights->projects[i], quota, error);
        }
    }
    return rv;
}
