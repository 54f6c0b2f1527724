#include "records/traffic/traffic_ties.h"

#include "entity/network_frontend.queries.h"
#include "entity/served_address.queries.h"
#include "store/schema.h"

#include <string.h>

/* False: ROW has none of the keys. */
static bool read_tie(const struct tie_row *row, struct tie *ret_tie)
{
    *ret_tie = (struct tie){.prefer = row->prefer,
                            .project = row->project,
                            .network = row->network,
                            .kind = row->kind,
                            .stage = stage_parse(row->staged)};
    if (!ip_parse(row->with_address, &ret_tie->with)) {
        ret_tie->with = (struct ip){0};
    }
    return ip_parse(row->address, &ret_tie->address) &&
           (ret_tie->with.family != 0 || ret_tie->prefer[0] != '\0' ||
            ret_tie->stage != STAGE_NONE);
}

int traffic_ties_read(struct store_tx *tx, struct ties *ret_ties, struct error *error)
{
    struct tie_row_list rows = {0};
    struct tie *all;
    size_t n = 0;
    int rv = tx->db->schema < SCHEMA_WITH_TIES
                 ? ERROR_NONE
                 : query_traffic_ties_all(tx->db, tx->arena, &rows, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    all = arena_calloc(tx->arena, 2 * rows.n_objects + 1, sizeof *all);
    if (all == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < rows.n_objects; i++) {
        n += read_tie(&rows.objects[i], &all[n]);
    }
    *ret_ties = ties_connect(all, n);
    return ERROR_NONE;
}

int traffic_ties_read_one(struct store_tx *tx, int64_t network_id, const char *address,
                          struct tie *ret_tie, struct error *error)
{
    struct tie_row row;
    bool found;
    int rv = query_traffic_ties_one(tx->db, network_id, address, tx->arena, &row, &found, error);

    if (rv == ERROR_NONE && (!found || !read_tie(&row, ret_tie))) {
        *ret_tie = (struct tie){.prefer = ""};
    }
    return rv;
}

int traffic_ties_find_networks(struct store_tx *tx, const struct ip *address, int64_t **ret_ids,
                               size_t *ret_n_ids, struct error *error)
{
    return query_traffic_ties_networks(tx->db, IP_TEXT(address), tx->arena, ret_ids, ret_n_ids,
                                       error);
}

bool traffic_ties_are_concerned(const struct ties *ties, const struct change *change)
{
    struct ip ip;
    const struct tie *tie =
        ties->n > 0 && ip_parse(change->name, &ip) ? ties_find(ties, &ip) : NULL;

    if (change->type == CHANGE_DELETE) {
        return tie != NULL && tie->first->n_group > 1;
    }
    return tie != NULL || strstr(change->record, "\"" TIES_WITH_KEY "\"") != NULL ||
           strstr(change->record, "\"" TIES_PREFER_KEY "\"") != NULL ||
           strstr(change->record, "\"" STAGED_KEY "\"") != NULL;
}
