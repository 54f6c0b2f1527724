#include "records/traffic/traffic_bgp.h"

#include "entity/network.h"
#include "entity/traffic.queries.h"
#include "rules/keys/mode.h"

#include <stdlib.h>
#include <string.h>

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
        bool is_whole = announce_is_whole(string_map_get_or_empty(&network->config, ANNOUNCE_KEY));
        struct bgp_row_list rows;

        rv = query_traffic_bgp_addresses(tx->db, network->id, tx->arena, &rows, error);
        for (size_t j = 0; rv == ERROR_NONE && j < rows.n_objects && bgp.n < (size_t)summary->n_bgp;
             j++) {
            const struct bgp_row *row = &rows.objects[j];

            bgp.all[bgp.n++] = (struct bgp_address){
                .holding = {{network->project_name, network->name, row->address},
                            row->member_id,
                            row->is_stranded},
                .is_direct = row->is_direct,
                .is_checked = row->is_checked,
                .is_whole = is_whole};
        }
    }
    if (rv == ERROR_NONE) {
        qsort(bgp.all, bgp.n, sizeof *bgp.all, compare);
        *ret_bgp = bgp;
    }
    return rv;
}
