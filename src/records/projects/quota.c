#include "records/projects/quota.h"

#include "entity/project.queries.h"
#include "rules/records/rights.h"

#include <inttypes.h>
#include <string.h>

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
    int64_t size;
    int rv = query_project_measure(tx->db, project, &size, error);

    if (rv != ERROR_NONE || (uint64_t)size <= quota) {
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
