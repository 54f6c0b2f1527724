/* The queries of the status, on the running member's copy of the simulated records. It takes the place of
 * their files in records/. */
#include "entity/network_frontend.mapper.h"
#include "entity/traffic.mapper.h"
#include "records/cluster/https.h"
#include "records/traffic/held_addresses.h"
#include "records/traffic/traffic_records.h"
#include "records/traffic/traffic_bgp.h"
#include "records/traffic/traffic_ties.h"
#include "rules/traffic/closed_ports.h"
#include "test/simulation/failover/backends.h"
#include "test/simulation/failover/store.h"
#include "test/simulation/failover/watch.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#pragma GCC diagnostic ignored "-Wunused-parameter"

static const struct state *own_copy(void)
{
    return store_at(replicas.copies[running->node->index]);
}

static const struct record *record_of(const struct address *address)
{
    return &own_copy()->records[address->index];
}

static struct traffic_holding holding_of(const struct address *address)
{
    const struct assignment holder = record_of(address)->holder;

    return (struct traffic_holding){
        {"default", "", address->text}, holder.member_id, holder.is_stranded};
}

/* Returns room for an item for each address. */
static void *take_list(struct store_tx *tx, size_t item_size)
{
    void *list = arena_calloc(tx->arena, ADDRESSES_MAX, item_size);

    if (list == NULL) {
        abort();
    }
    return list;
}

/* Also for struct bgp_address, which begins with a holding. */
static int compare_holdings(const void *a, const void *b)
{
    return strcmp(((const struct traffic_holding *)a)->place.address,
                  ((const struct traffic_holding *)b)->place.address);
}

/* -- The summary ----------------------------------------------------------- */

int traffic_members_count(struct store_tx *tx, bool with_stranded, struct traffic_members *members,
                          struct error *error)
{
    FOR_NODES(node) {
        members->all[node->index].n_held = 0;
        FOR_ADDRESSES(address) {
            const struct assignment holder = record_of(address)->holder;

            members->all[node->index].n_held +=
                holder.member_id == node->id && (with_stranded || !holder.is_stranded);
        }
    }
    return ERROR_NONE;
}

static void list_addresses(struct traffic_summary *summary, bool are_unheld)
{
    FOR_ADDRESSES(address) {
        const struct traffic_holding holding = holding_of(address);
        const struct node *holder = world_find_node(holding.member_id);

        if (record_of(address)->exists && (holder == NULL || holding.is_stranded) == are_unheld) {
            summary->n_addresses++;
            summary->n_unheld += are_unheld;
            summary->addresses[summary->n_listed_addresses++] =
                (struct traffic_listed_address){.place = holding.place,
                                                .member = holder == NULL ? "" : holder->name,
                                                .is_stranded = holding.is_stranded,
                                                .is_floating = address->is_floating,
                                                .is_bgp = address->network == NETWORK_BGP};
        }
    }
}

/* The offline targets are left out, because no verdict depends on their list. */
int store_traffic_summarize(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct traffic_summary *summary = &((struct store_summary_request *)request)->summary;

    summary->members.n = world.n_nodes;
    FOR_NODES(node) {
        struct traffic_member *member = &summary->members.all[node->index];

        member->id = node->id;
        member->is_evacuated = own_copy()->is_evacuated[node->index];
        snprintf(member->name, sizeof member->name, "%s", node->name);
    }
    list_addresses(summary, true);
    list_addresses(summary, false);
    return traffic_members_count(tx, false, &summary->members, error);
}

/* -- Addresses ------------------------------------------------------------- */

int traffic_bgp_read(struct store_tx *tx, const struct traffic_summary *summary,
                     struct bgp_addresses *ret_bgp, struct error *error)
{
    struct bgp_addresses bgp = {.all = take_list(tx, sizeof *bgp.all)};

    FOR_ADDRESSES(address) {
        if (record_of(address)->exists && address->network == NETWORK_BGP) {
            bgp.all[bgp.n++] = (struct bgp_address){.holding = holding_of(address),
                                                    .is_checked = address->is_checked,
                                                    .is_whole = world.has_whole_routes};
        }
    }
    qsort(bgp.all, bgp.n, sizeof *bgp.all, compare_holdings);
    *ret_bgp = bgp;
    return ERROR_NONE;
}

int held_addresses_of_addresses(struct store_tx *tx, const char *addresses,
                                struct traffic_holdings *ret_holdings, struct error *error)
{
    struct traffic_holdings found = {.all = take_list(tx, sizeof *found.all)};

    FOR_ADDRESSES(address) {
        if (record_of(address)->holder.member_id != 0 && strstr(addresses, address->text) != NULL) {
            found.all[found.n++] = holding_of(address);
        }
    }
    qsort(found.all, found.n, sizeof *found.all, compare_holdings);
    *ret_holdings = found;
    return ERROR_NONE;
}

int held_addresses_of_member(struct store_tx *tx, int64_t member_id, bool only_stranded,
                             size_t limit, struct traffic_holdings *ret_holdings,
                             struct error *error)
{
    struct traffic_holdings found = {.all = take_list(tx, sizeof *found.all)};

    FOR_ADDRESSES(address) {
        const struct traffic_holding holding = holding_of(address);

        if (holding.member_id == member_id && (holding.is_stranded || !only_stranded) &&
            address->network != NETWORK_BGP && found.n < limit) {
            found.all[found.n++] = holding;
        }
    }
    qsort(found.all, found.n, sizeof *found.all, compare_holdings);
    *ret_holdings = found;
    return ERROR_NONE;
}

/* Only the stages, because the other keys cause only warnings. */
int traffic_ties_read(struct store_tx *tx, struct ties *ret_ties, struct error *error)
{
    struct tie *all = take_list(tx, 2 * sizeof *all);
    size_t n = 0;

    FOR_ADDRESSES(address) {
        if (record_of(address)->stage != STAGE_NONE) {
            all[n++] = (struct tie){.address = address->ip,
                                    .prefer = "",
                                    .stage = record_of(address)->stage,
                                    .project = "default",
                                    .network = ""};
        }
    }
    *ret_ties = ties_connect(all, n);
    return ERROR_NONE;
}

/* -- Ports without a backend ----------------------------------------------- */

static void decode(const struct json_type *type, const char *text, struct arena *arena,
                   void *ret_object)
{
    json_t *json = json_loads(text, 0, NULL);
    struct error error;

    must(json_type_read(type, json, JSON_MODE_STORED, arena, ret_object, NULL, &error), &error);
    json_decref(json);
}

static void find_closed_port(struct store_tx *tx, const struct address *address,
                             struct traffic_closed_search *search)
{
    const struct traffic_holding holding = holding_of(address);
    struct port_verdict verdicts[N_BACKENDS + 1];
    struct network_load_balancer lb = {0};
    struct traffic_health health = {0};
    struct buffer text = {0};
    struct error error;

    watch_write_record(&text, address, record_of(address));
    decode(&network_load_balancer_v2_0_json, buffer_string(&text), tx->arena, &lb);
    buffer_close(&text);
    decode(&traffic_health_v2_0_json, record_of(address)->health, tx->arena, &health);
    for (size_t i = 0; i < search->unstored->n_reports; i++) {
        if (strcmp(search->unstored->reports[i].health.listen_address, address->text) == 0) {
            health = search->unstored->reports[i].health;
        }
    }
    must(load_balancer_judge_ports(&lb, &health, true, verdicts, &error), &error);
    for (size_t i = 0; i < lb.n_ports; i++) {
        if (verdicts[i].n_closed > 0) {
            search->found(search->data, &holding, &verdicts[i].first);
            return;
        }
    }
}

int held_addresses_closed(struct store_tx *tx, struct traffic_closed_search *search,
                          struct error *error)
{
    json_t *ids = json_loads(search->member_ids, 0, NULL);

    FOR_ADDRESSES(address) {
        const struct record *record = record_of(address);

        for (size_t i = 0; i < json_array_size(ids); i++) {
            if (record->holder.member_id == json_integer_value(json_array_get(ids, i)) &&
                record->health != NULL && !address->is_floating) {
                find_closed_port(tx, address, search);
            }
        }
    }
    json_decref(ids);
    return ERROR_NONE;
}

/* -- What causes only warnings, or needs an earlier release ---------------- */

// clang-format off
int store_https_read_ends(struct store_tx *tx, struct https_ends *ret_ends, struct error *error) { return ERROR_NONE; }
int traffic_ties_find_networks(struct store_tx *tx, const struct ip *address, int64_t **ret_ids,
                               size_t *ret_n_ids, struct error *error) { abort(); }
int traffic_records_find_network(struct store_tx *tx, const char *project, const char *name, int64_t *ret_id,
                                 struct error *error) { abort(); }
int traffic_records_get_network(struct store_tx *tx, int64_t id, struct network *ret_network,
                                struct error *error) { abort(); }
int traffic_records_find_misread(const struct store_tx *tx, const struct network *network, const char *address,
                                 const char **ret_misread, struct error *error) { abort(); }
// clang-format on
