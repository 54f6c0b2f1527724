#include "records/backends/overdue_leases.h"

#include "entity/backend_lease.queries.h"

int overdue_leases_find(struct store_tx *tx, const struct overdue_leases *overdue,
                        const struct held_address **ret_places, const char *const **ret_backends,
                        size_t *ret_n_places, struct error *error)
{
    struct held_address *places = arena_calloc(tx->arena, overdue->n_ids, sizeof *places);
    const char **backends =
        (const char **)arena_calloc(tx->arena, overdue->n_ids, sizeof *backends);
    size_t n = 0;

    if (places == NULL || backends == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < overdue->n_ids; i++) {
        struct leased_place row;
        bool found;
        int rv = query_lease_index_place(tx->db, overdue->ids[i], tx->arena, &row, &found, error);

        if (rv != ERROR_NONE) {
            return rv;
        }
        if (found) {
            backends[n] = i < OVERDUE_NAMED_MAX ? overdue->names[i] : "";
            places[n++] = (struct held_address){row.project, row.network, row.address};
        }
    }
    *ret_places = places;
    *ret_backends = backends;
    *ret_n_places = n;
    return ERROR_NONE;
}
