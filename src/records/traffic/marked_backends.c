#include "records/traffic/marked_backends.h"

#include "entity/network_frontend.queries.h"

/* Lists the backends that have KEY. N_ALL and IDS are the results of the scan for it. */
static int list_backends(struct store_tx *tx, const char *key, int64_t n_all, const char *ids,
                         struct marked_backends *ret_backends, struct error *error)
{
    struct marked_row_list listed = {0};
    int rv = n_all == 0 ? ERROR_NONE
                        : query_marked_backends_list(tx->db, ids, key, TRAFFIC_LISTED_MAX,
                                                     tx->arena, &listed, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    ret_backends->n_all = n_all;
    ret_backends->n_listed = listed.n_objects;
    for (size_t i = 0; i < listed.n_objects; i++) {
        const struct marked_row *row = &listed.objects[i];

        ret_backends->backends[i] = (struct status_backend){.name = row->name,
                                                            .weight = row->weight,
                                                            .state = row->state,
                                                            .backup = row->is_backup};
        ret_backends->listed[i] =
            (struct status_marked){.place = {row->project, row->network, row->address},
                                   .backend = &ret_backends->backends[i]};
    }
    return ERROR_NONE;
}

/* One scan of the table searches for the keys' texts, and only the rows that are listed are parsed. */
int store_marked_backends(struct store_tx *tx, struct marked_backends ret_backends[N_MARKS],
                          struct error *error)
{
    struct mark_counts found;
    int rv = query_marked_backends_scan(tx->db, TRAFFIC_LISTED_MAX, tx->arena, &found, error);

    if (rv == ERROR_NONE) {
        rv = list_backends(tx, "\"state\":", found.n_inactive, found.inactive_ids,
                           &ret_backends[MARK_INACTIVE], error);
    }
    if (rv == ERROR_NONE) {
        rv = list_backends(tx, "\"weight\":", found.n_weighted, found.weighted_ids,
                           &ret_backends[MARK_WEIGHTED], error);
    }
    if (rv == ERROR_NONE) {
        rv = list_backends(tx, "\"backup\":", found.n_backups, found.backup_ids,
                           &ret_backends[MARK_BACKUP], error);
    }
    return rv;
}
