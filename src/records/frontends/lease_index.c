#include "records/frontends/lease_index.h"

#include "entity/backend_lease.queries.h"
#include "rules/records/leased_backends.h"
#include "rules/records/rights.h"
#include "store/schema.h"

static int refuse(const char *whole, int max, struct error *error)
{
    return error_set(error, ERROR_INVALID, "Too many backends with a ttl: the %s may have %d",
                     whole, max);
}

/* The index already has the leases of LB. */
static int check_limits(struct store_tx *tx, const struct network_load_balancer *lb,
                        struct error *error)
{
    int64_t n = 0;
    int rv = query_lease_index_count(tx->db, &n, error);

    if (rv == ERROR_NONE && n > LEASES_MAX) {
        return refuse("cluster", LEASES_MAX, error);
    }
    if (rv != ERROR_NONE || n <= LEASES_OF_PROJECT_MAX || !rights_are_restricted(tx->rights)) {
        return rv;
    }
    rv = query_lease_index_count_in_project(tx->db, lb->frontend.network_id, &n, error);
    return rv == ERROR_NONE && n > LEASES_OF_PROJECT_MAX
               ? refuse("project", LEASES_OF_PROJECT_MAX, error)
               : rv;
}

int lease_index_update(struct store_tx *tx, const struct network_load_balancer *former,
                       const struct network_load_balancer *lb, struct error *error)
{
    const size_t n_former = former == NULL ? 0 : leased_backends_count(former);
    const size_t n = leased_backends_count(lb);
    struct opt_i64 former_revision = {0};
    int rv = ERROR_NONE;

    /* An earlier operation of this transaction may have put its revision into the index. On an older
     * schema, a write with a lease is only a trial, and is undone. */
    if ((n_former + n == 0 && (former == NULL || former->revision != lb->revision)) ||
        tx->db->schema < SCHEMA_WITH_BACKEND_LEASES) {
        return ERROR_NONE;
    }
    if (former != NULL) {
        rv = leased_backends_compare_rest(former, lb, tx->arena, &former_revision.set, error);
        former_revision.value = former->revision;
    }
    if (rv == ERROR_NONE) {
        rv = query_lease_index_put(tx->db, lb->frontend.id, (int64_t)n, former_revision,
                                   lb->revision, error);
    }
    return rv == ERROR_NONE && n > n_former ? check_limits(tx, lb, error) : rv;
}

int lease_index_is_same_since(struct store_tx *tx, const struct network_load_balancer *lb,
                              int64_t revision, bool *ret_is_same, struct error *error)
{
    *ret_is_same = false;
    return tx->db->schema < SCHEMA_WITH_BACKEND_LEASES
               ? ERROR_NONE
               : query_lease_index_covers(tx->db, lb->frontend.id, revision, lb->revision,
                                          ret_is_same, error);
}
