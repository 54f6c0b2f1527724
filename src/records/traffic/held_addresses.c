#include "records/traffic/held_addresses.h"

#include "entity/network_frontend.mapper.h"
#include "entity/traffic.queries.h"
#include "records/traffic/traffic_health.h"
#include "rules/traffic/closed_ports.h"

#include <stdlib.h>
#include <string.h>

static struct traffic_holding holding_of(const struct holding_row *row)
{
    return (struct traffic_holding){.place = {row->project, row->network, row->address},
                                    .member_id = row->member_id,
                                    .is_stranded = row->is_stranded};
}

static int compare_holdings(const void *left, const void *right)
{
    const struct traffic_holding *a = left;
    const struct traffic_holding *b = right;

    return strcmp(a->place.address, b->place.address);
}

static int sort_rows(struct store_tx *tx, const struct holding_row_list *rows,
                     struct traffic_holdings *ret_holdings, struct error *error)
{
    struct traffic_holding *all = arena_calloc(tx->arena, rows->n_objects, sizeof *all);

    if (all == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < rows->n_objects; i++) {
        all[i] = holding_of(&rows->objects[i]);
    }
    qsort(all, rows->n_objects, sizeof *all, compare_holdings);
    *ret_holdings = (struct traffic_holdings){all, rows->n_objects};
    return ERROR_NONE;
}

int held_addresses_of_addresses(struct store_tx *tx, const char *addresses,
                                struct traffic_holdings *ret_holdings, struct error *error)
{
    struct holding_row_list rows;
    int rv = query_traffic_places_addresses(tx->db, addresses, tx->arena, &rows, error);

    return rv != ERROR_NONE ? rv : sort_rows(tx, &rows, ret_holdings, error);
}

int held_addresses_of_member(struct store_tx *tx, int64_t member_id, bool only_stranded,
                             size_t limit, struct traffic_holdings *ret_holdings,
                             struct error *error)
{
    struct holding_row_list rows;
    int rv = query_traffic_places_member(tx->db, member_id, only_stranded, (int64_t)limit,
                                         tx->arena, &rows, error);

    return rv != ERROR_NONE ? rv : sort_rows(tx, &rows, ret_holdings, error);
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
static int examine(const struct store_tx *outer, const struct holding_row *row,
                   struct traffic_closed_search *search, struct error *error)
{
    const struct traffic_holding holding = holding_of(row);
    int64_t network_id = row->network_id;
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
    struct holding_row_list rows = {0};
    int rv = query_traffic_places_suspects(tx->db, search->member_ids, TRAFFIC_SUSPECTS_MAX + 1,
                                           tx->arena, &rows, error);

    search->is_incomplete = rows.n_objects > TRAFFIC_SUSPECTS_MAX;
    for (size_t i = 0; rv == ERROR_NONE && i < rows.n_objects && i < TRAFFIC_SUSPECTS_MAX; i++) {
        rv = examine(tx, &rows.objects[i], search, error);
    }
    return rv;
}
