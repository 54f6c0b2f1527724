/* conflict_check.h - whether this node may use an address that is assigned to it, by address
 * conflict detection (ACD), and the findings of the topics "conflict" and "link". A new address is
 * probed first. An address that the cluster has served is used at once, so that a failover isn't
 * delayed. On the loop. */
#ifndef LBSTATE_TRAFFIC_CONFLICT_CHECK_H
#define LBSTATE_TRAFFIC_CONFLICT_CHECK_H

#include "traffic/catalog/catalog.h"
#include "traffic/core/findings.h"
#include "traffic/link/link.h"

enum usage {
    USAGE_UNKNOWN,
    USAGE_BLOCKED, /* The holder has said that it may not use the address. */
    USAGE_SERVED,
};

/* Embedded in its owner, and zeroed at first. */
struct conflict_check {
    /* This node may use the address if USAGE is USAGE_SERVED. While the node doesn't want the
     * address, the owner notes here what the node hears. */
    enum usage usage;
    bool has_acd; /* Read-only. */

    /* Private. */
    char parent[ROUTE_PARENT_SIZE];
    uint64_t holder; /* The last other holder; 0: none. */
    uint64_t holder_since_us;
};

/* Notes who holds the address while this node doesn't. RECORD may be NULL. */
void conflict_check_follow(struct conflict_check *conflict_check,
                           const struct catalog_record *record);

/* Has LINK run ACD for the address of OF on the link of ROUTE, and sets USAGE and the findings by
 * the result. ROUTE is NULL if the node doesn't want the address. */
void conflict_check_update(struct conflict_check *conflict_check, struct link *link,
                           const struct ip *address, const struct route *route,
                           struct findings *findings);

#endif
