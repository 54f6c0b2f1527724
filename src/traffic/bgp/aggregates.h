/* aggregates.h - the rank at which this node offers each route of a network with bgp-routes
 * (doc/development/traffic-protocol.md). No I/O. */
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
enum aggregate_share {
    SHARE_PENDING, /* The node is about to serve the address. */
    SHARE_NONE,
    SHARE_WITHDRAWN, /* It has no backend. That neither needs an offer nor speaks against this node. */
    SHARE_WEAK,
    SHARE_FULL,
};

struct aggregate {
    struct ip_subnet route;
    enum offer_rank rank;
    size_t n_nat;     /* Members with NAT. */
    size_t n_needing; /* Members that have a backend or a connection on this node. */
    bool is_unneeded; /* No other node has such a member. False until that is certain. */

    /* Private. */
    struct hash_entry entry;
    size_t counts[SHARE_FULL + 1];
    struct queue served; /* The members with at least SHARE_WITHDRAWN. */
    bool had_nat;        /* At the last review. */
    uint64_t needed_us;  /* When another node last needed the route. 0: there was no review yet. */
};

/* Embedded in its owner, who zeroes it. */
struct aggregate_member {
    struct aggregate *aggregate; /* Read-only. NULL: the member is in no aggregate. */

    /* Private. */
    enum aggregate_share share;
    bool is_nat;
    bool is_needing;
    struct queue in_served;
};

/* A zeroed struct has no aggregates. */
struct aggregates {
    /* Private. */
    struct hash_table table;
};

/* AGGREGATES must have no member. */
void aggregates_close(struct aggregates *aggregates);

/* Puts MEMBER into the aggregate of ROUTE, or changes its SHARE there. MEMBER must be in no other
 * aggregate. */
void aggregates_join(struct aggregates *aggregates, struct aggregate_member *member,
                     const struct ip_subnet *route, enum aggregate_share share);

/* Sets how MEMBER, which is in an aggregate, counts in N_NAT and N_NEEDING. */
void aggregate_describe(struct aggregate_member *member, bool is_nat, bool is_needing);

/* Returns the aggregate that MEMBER has left. NULL: MEMBER was in none, or the aggregate has
 * ended. */
struct aggregate *aggregates_leave(struct aggregates *aggregates, struct aggregate_member *member);

/* NULL: ROUTE has no address. */
const struct aggregate *aggregates_find(const struct aggregates *aggregates,
                                        const struct ip_subnet *route);

/* Returns the member whose address stands for the route. The result stays the same while that
 * member is served. NULL: AGGREGATE is NULL, or no member is served. */
struct aggregate_member *aggregate_get_anchor(const struct aggregate *aggregate);

/* Writes the member "needed_routes" of an answer to another node, if there is an aggregate. */
void aggregates_write(const struct aggregates *aggregates, struct json_writer *w);

/* Takes another node's ANSWER. NULL: this node's own lbstated has failed, so any route may be needed.
 * NOW_US is monotonic, here and below. */
void aggregates_hear(struct aggregates *aggregates, const json_t *answer, uint64_t now_us);

/* Updates IS_UNNEEDED. True: that has changed for some aggregate, or whether it has NAT. */
bool aggregates_review(struct aggregates *aggregates, uint64_t now_us);

#endif
