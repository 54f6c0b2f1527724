/* covers.h - the rank at which this node offers each route of a network with bgp-routes
 * (doc/development/traffic-protocol.md). No I/O. */
#ifndef LBSTATE_TRAFFIC_COVERS_H
#define LBSTATE_TRAFFIC_COVERS_H

#include "base/error.h"
#include "base/hash_table.h"
#include "base/queue.h"
#include "rules/offer.h"
#include "rules/ip.h"

/* How well the node serves an address. */
enum cover_share {
    SHARE_PENDING, /* It is about to. */
    SHARE_NONE,
    SHARE_WEAK,
    SHARE_FULL,
};

struct cover {
    struct ip_subnet route;
    enum offer_rank rank;

    /* Private. */
    struct hash_entry entry;
    size_t counts[SHARE_FULL + 1];
    struct queue served; /* The members with SHARE_WEAK or SHARE_FULL. */
};

/* Embedded in its owner, who zeroes it. */
struct cover_member {
    struct cover *cover; /* Read-only. NULL: it is in none. */

    /* Private. */
    enum cover_share share;
    struct queue in_served;
};

/* A zeroed struct has no covers. */
struct covers {
    /* Private. */
    struct hash_table table;
};

/* COVERS must have no member. */
void covers_close(struct covers *covers);

/* Puts MEMBER into the cover of ROUTE, or changes its SHARE there. It must be in no other. False: out of
 * memory. */
MUST_CHECK bool covers_join(struct covers *covers, struct cover_member *member,
                            const struct ip_subnet *route, enum cover_share share);

/* Returns the cover that MEMBER has left. NULL: it was in none, or that one has ended. */
struct cover *covers_leave(struct covers *covers, struct cover_member *member);

/* NULL: ROUTE has no address. */
const struct cover *covers_find(const struct covers *covers, const struct ip_subnet *route);

/* Returns the member whose address stands for the route. It stays the same while it is served. NULL:
 * COVER is NULL, or no member is served. */
struct cover_member *cover_get_anchor(const struct cover *cover);

#endif
