/* aggregates.h - the rank at which this node offers each whole route of a network with bgp-routes.
 * An aggregate is one such route, and its members are the listen addresses in it. No I/O. */
#ifndef LBSTATE_TRAFFIC_AGGREGATES_H
#define LBSTATE_TRAFFIC_AGGREGATES_H

#include "base/error.h"
#include "base/hash_table.h"
#include "base/json_writer.h"
#include "base/queue.h"
#include "rules/ip.h"
#include "rules/traffic/offer.h"

#include <jansson.h>

/* How well the node serves an address. */
enum serving {
    SERVING_PENDING, /* The node is about to serve the address. */
    SERVING_NONE,
    SERVING_WITHDRAWN, /* Withdrawn for lack of backends. That doesn't lower the route's rank. */
    SERVING_WEAK,
    SERVING_FULL,
};

struct aggregate {
    struct ip_subnet route;
    enum offer_rank rank;
    size_t n_nat;     /* The members that use NAT. */
    size_t n_needing; /* The members that have a backend or a connection on this node. */
    bool is_unneeded; /* For 5 s, no other node has had a backend or connection in the route. */

    /* Private. */
    struct hash_entry entry;
    size_t counts[SERVING_FULL + 1];
    struct queue served; /* The addresses with SERVING_WITHDRAWN or a better state. */
    bool had_nat;        /* A member used NAT at the last aggregates_review(). */
    /* When another node last reported that it has a backend or connection in ROUTE. At first 0. */
    uint64_t needed_us;
};

/* One listen address in an aggregate. Embedded in its owner, who zeroes it. */
struct aggregate_member {
    struct aggregate *aggregate; /* Read-only. NULL: the member is in no aggregate. */

    /* Private. */
    enum serving serving;
    bool is_nat;
    bool is_needing;
    struct queue in_served;
};

/* A zeroed struct has no aggregates. */
struct aggregates {
    /* Private. */
    struct hash_table table;
};

/* Frees the table. All members must have left. */
void aggregates_close(struct aggregates *aggregates);

/* Adds MEMBER to ROUTE's aggregate, or updates how well it is served. It must be in no other. */
void aggregates_join(struct aggregates *aggregates, struct aggregate_member *member,
                     const struct ip_subnet *route, enum serving serving);

/* Stores whether MEMBER uses NAT, and whether it has a backend or connection on this node. */
void aggregate_describe(struct aggregate_member *member, bool is_nat, bool is_needing);

/* Removes MEMBER, and returns its former aggregate. NULL: it had none, or was the last member. */
struct aggregate *aggregates_leave(struct aggregates *aggregates, struct aggregate_member *member);

/* Returns the aggregate of ROUTE. NULL: ROUTE has no listen address. */
const struct aggregate *aggregates_find(const struct aggregates *aggregates,
                                        const struct ip_subnet *route);

/* Returns the anchor: the member whose address is put on the bridge for the whole route. It stays
 * the same while that member is served. NULL: AGGREGATE is NULL, or no member is served. */
struct aggregate_member *aggregate_get_anchor(const struct aggregate *aggregate);

/* Writes "needed_routes" for other nodes: the routes with a backend or connection on this node. */
void aggregates_write(const struct aggregates *aggregates, struct json_writer *w);

/* Marks the routes in "needed_routes" of another node's ANSWER as needed. NULL marks all routes:
 * this node's lbstated has failed, so nobody can be asked. NOW_US is monotonic, here and below. */
void aggregates_hear(struct aggregates *aggregates, const json_t *answer, uint64_t now_us);

/* Updates IS_UNNEEDED of each route. True: it has changed for a route, or a route has got its first
 * NAT address or lost its last. */
bool aggregates_review(struct aggregates *aggregates, uint64_t now_us);

#endif
