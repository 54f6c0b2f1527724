#include "traffic/control/bgp/aggregates.h"

#include "base/xalloc.h"

#include <stdlib.h>

/* How long another node's report that it has a backend or connection in a route stays valid. */
#define NEEDED_US UINT64_C(5000000)

void aggregates_close(struct aggregates *aggregates)
{
    hash_table_close(&aggregates->table);
}

static struct aggregate *find(const struct aggregates *aggregates, const struct ip_subnet *route)
{
    return hash_table_object(hash_table_find(&aggregates->table, route, sizeof *route),
                             struct aggregate, entry);
}

const struct aggregate *aggregates_find(const struct aggregates *aggregates,
                                        const struct ip_subnet *route)
{
    return find(aggregates, route);
}

/* Sets the route's rank from its members. A first offer waits until no member is pending. */
static void choose_rank(struct aggregate *aggregate)
{
    if (aggregate->counts[SERVING_WEAK] + aggregate->counts[SERVING_FULL] == 0 ||
        (aggregate->rank == OFFER_NONE && aggregate->counts[SERVING_PENDING] > 0)) {
        aggregate->rank = OFFER_NONE;
    } else {
        aggregate->rank = aggregate->counts[SERVING_NONE] + aggregate->counts[SERVING_WEAK] == 0
                              ? OFFER_PREFERRED
                              : OFFER_STANDBY;
    }
}

void aggregates_join(struct aggregates *aggregates, struct aggregate_member *member,
                     const struct ip_subnet *route, enum serving serving)
{
    struct aggregate *aggregate =
        member->aggregate != NULL ? member->aggregate : find(aggregates, route);

    if (aggregate == NULL) {
        aggregate = xcalloc(1, sizeof *aggregate);
        aggregate->route = *route;
        queue_init(&aggregate->served);
        hash_table_add(&aggregates->table, &aggregate->entry, &aggregate->route, sizeof *route);
    }
    if (member->aggregate == NULL) {
        member->aggregate = aggregate;
        queue_init(&member->in_served);
        /* Only an offer from before a restart joins as served. Don't wait for pending ones. */
        aggregate->rank = serving >= SERVING_WEAK ? OFFER_STANDBY : aggregate->rank;
    } else {
        aggregate->counts[member->serving]--;
    }
    member->serving = serving;
    aggregate->counts[serving]++;
    queue_keep(&aggregate->served, &member->in_served, serving >= SERVING_WITHDRAWN);
    choose_rank(aggregate);
}

void aggregate_describe(struct aggregate_member *member, bool is_nat, bool is_needing)
{
    struct aggregate *aggregate = member->aggregate;

    aggregate->n_nat -= member->is_nat;
    aggregate->n_needing -= member->is_needing;
    member->is_nat = is_nat;
    member->is_needing = is_needing;
    aggregate->n_nat += is_nat;
    aggregate->n_needing += is_needing;
}

struct aggregate *aggregates_leave(struct aggregates *aggregates, struct aggregate_member *member)
{
    struct aggregate *aggregate = member->aggregate;

    if (aggregate == NULL) {
        return NULL;
    }
    aggregate_describe(member, false, false);
    member->aggregate = NULL;
    queue_remove(&member->in_served);
    aggregate->counts[member->serving]--;
    if (queue_empty(&aggregate->served) &&
        aggregate->counts[SERVING_PENDING] + aggregate->counts[SERVING_NONE] == 0) {
        hash_table_remove(&aggregates->table, &aggregate->entry);
        free(aggregate);
        return NULL;
    }
    choose_rank(aggregate);
    return aggregate;
}

struct aggregate_member *aggregate_get_anchor(const struct aggregate *aggregate)
{
    return aggregate == NULL || queue_empty(&aggregate->served)
               ? NULL
               : queue_object(aggregate->served.next, struct aggregate_member, in_served);
}

void aggregates_write(const struct aggregates *aggregates, struct json_writer *w)
{
    if (aggregates->table.n_entries == 0) {
        return;
    }
    json_write_key(w, "needed_routes");
    json_write_array_begin(w);
    HASH_TABLE_FOR_EACH(const struct aggregate, i, &aggregates->table, entry) {
        if (i->n_needing > 0) {
            json_write_string(w, IP_SUBNET_TEXT(&i->route));
        }
    }
    json_write_array_end(w);
}

void aggregates_hear(struct aggregates *aggregates, const json_t *answer, uint64_t now_us)
{
    const json_t *told = json_object_get(answer, "needed_routes");

    if (answer == NULL) {
        HASH_TABLE_FOR_EACH(struct aggregate, i, &aggregates->table, entry) {
            i->needed_us = now_us;
        }
    }
    for (size_t i = 0; i < json_array_size(told); i++) {
        const char *text = json_string_value(json_array_get(told, i));
        struct ip_subnet route = {0};
        struct aggregate *aggregate =
            text != NULL && ip_subnet_parse(text, &route) ? find(aggregates, &route) : NULL;

        if (aggregate != NULL) {
            aggregate->needed_us = now_us;
        }
    }
}

bool aggregates_review(struct aggregates *aggregates, uint64_t now_us)
{
    bool has_changed = false;

    HASH_TABLE_FOR_EACH(struct aggregate, i, &aggregates->table, entry) {
        bool was_unneeded = i->is_unneeded;

        i->needed_us = i->needed_us != 0 ? i->needed_us : now_us;
        i->is_unneeded = now_us >= i->needed_us + NEEDED_US;
        has_changed |= i->is_unneeded != was_unneeded || i->had_nat != (i->n_nat > 0);
        i->had_nat = i->n_nat > 0;
    }
    return has_changed;
}
