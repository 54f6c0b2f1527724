#include "traffic/decisions/aggregates.h"

#include "base/xalloc.h"

#include <stdlib.h>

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

/* A pending address keeps an offer from beginning, but a new record must not end an offer. */
static void choose_rank(struct aggregate *aggregate)
{
    if (aggregate->counts[SHARE_WEAK] + aggregate->counts[SHARE_FULL] == 0 ||
        (aggregate->rank == OFFER_NONE && aggregate->counts[SHARE_PENDING] > 0)) {
        aggregate->rank = OFFER_NONE;
    } else {
        aggregate->rank = aggregate->counts[SHARE_NONE] + aggregate->counts[SHARE_WEAK] == 0
                              ? OFFER_PREFERRED
                              : OFFER_STANDBY;
    }
}

void aggregates_join(struct aggregates *aggregates, struct aggregate_member *member,
                     const struct ip_subnet *route, enum aggregate_share share)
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
        /* A member that never was pending is from an earlier run, whose offer goes on. */
        aggregate->rank = share >= SHARE_WEAK ? OFFER_STANDBY : aggregate->rank;
    } else {
        aggregate->counts[member->share]--;
    }
    member->share = share;
    aggregate->counts[share]++;
    if (share < SHARE_WITHDRAWN) {
        queue_remove(&member->in_served);
    } else if (queue_empty(&member->in_served)) {
        queue_push(&aggregate->served, &member->in_served);
    }
    choose_rank(aggregate);
}

struct aggregate *aggregates_leave(struct aggregates *aggregates, struct aggregate_member *member)
{
    struct aggregate *aggregate = member->aggregate;

    if (aggregate == NULL) {
        return NULL;
    }
    member->aggregate = NULL;
    queue_remove(&member->in_served);
    aggregate->counts[member->share]--;
    if (queue_empty(&aggregate->served) &&
        aggregate->counts[SHARE_PENDING] + aggregate->counts[SHARE_NONE] == 0) {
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
