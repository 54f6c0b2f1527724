/* conflict_check.h - decides by address conflict detection (ACD) whether this node may use an
 * address that is assigned to it, and sets the findings of the topics "conflict" and "link". A new
 * address is probed first. An address that the cluster has served is used at once, so that a
 * failover isn't delayed. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_CONFLICT_CHECK_H
#define LBSTATE_TRAFFIC_CONFLICT_CHECK_H

#include "traffic/link/link.h"
#include "traffic/model/catalog/catalog.h"
#include "traffic/model/findings/findings.h"

enum usage {
    USAGE_UNKNOWN,
    USAGE_BLOCKED, /* The holder has said that it may not use the address. */
    USAGE_SERVED,
};

/* The conflict check of one address. Embedded in its owner, and zeroed at first. */
struct conflict_check {
    /* On the node that wants the address: the result of ACD, where USAGE_SERVED permits its use. On
     * other nodes: what the holder's frames say (conflict_check_hear()). */
    enum usage usage;
    bool has_acd;      /* The link runs ACD for the address. Read-only. */
    bool has_conflict; /* ACD has found another machine with the address. Read-only. */

    /* Set by the owner before conflict_check_update(). An address that gives way is always probed
     * first, and its conflict is no finding. */
    struct acd_terms terms;

    /* Private. */
    char parent[ROUTE_PARENT_SIZE];
    uint64_t holder; /* The id of the last other member that held the address; 0: none. */
    uint64_t holder_since_us;
    uint64_t blocked_us;     /* When USAGE was last found to be USAGE_BLOCKED. */
    uint64_t waits_until_us; /* For TERMS, after another program has displaced the holder. */
    int64_t probed_version;
};

/* Stores RECORD's holder, and the time at which that last changed. RECORD may be NULL. */
void conflict_check_follow(struct conflict_check *check, const struct catalog_record *record);

/* Sets conflict_check.usage by FRAME, a claim or FRAME_BLOCKED from another daemon's machine. */
void conflict_check_hear(struct conflict_check *check, const struct frame *frame);

/* Runs ACD for ADDRESS on the link of ROUTE, and sets conflict_check.usage and FINDINGS by the
 * result. A NULL ROUTE means that the node doesn't want the address, and stops ACD. */
void conflict_check_update(struct conflict_check *check, struct link *link,
                           const struct ip *address, const struct route *route,
                           struct findings *findings);

/* Has an ARP probe sent soon for each new VERSION of a record with direct return, which finds the
 * backends that wrongly answer for ADDRESS. 0: the node doesn't look for those. */
void conflict_check_probe_version(struct conflict_check *check, struct link *link,
                                  const struct ip *address, int64_t version);

#endif
