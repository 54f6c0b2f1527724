/* assignment.h - decides which member holds an address (doc/development/traffic-protocol.md). Pure
 * functions; times are those of the leader's monotonic clock. */
#ifndef LBSTATE_RULES_ASSIGNMENT_H
#define LBSTATE_RULES_ASSIGNMENT_H

#include "rules/keys/ties.h"
#include "rules/traffic/failover.h"
#include "rules/traffic/traffic_body.h"

/* A member's last lease at this leader. */
struct lease_slot {
    int64_t member_id;
    const struct lease *lease; /* NULL: it has sent none. */
    uint64_t renewed_us;
    uint64_t
        starting_us; /* Since then its leases have had the phase `starting`. 0: the last has another. */
};

struct lease_table {
    const struct lease_slot *slots;
    size_t n_slots;
    uint64_t started_us; /* Since then this leader could receive leases. */
};

enum standing {
    STANDING_KEEPING, /* It keeps its addresses, but takes no others. */
    STANDING_SERVING,
    STANDING_LOST,    /* It is silent, or can serve no address at all. */
    STANDING_LEAVING, /* It gives its addresses up. Those that nobody takes are stranded. */
};

enum standing assignment_judge(const struct lease_table *table, const struct lease_slot *slot,
                               uint64_t now_us);

struct assignment_member {
    int64_t id;
    enum standing standing;
    bool is_evacuated;
    bool is_outdated; /* Its last lease is below LEASE_LEVEL. */
    bool is_too_old;  /* It is below LEASE_LEVEL_MIN, too. Such a member holds nothing. */
    bool is_steady;   /* Its standing and what it can serve are LEASE_STEADY_MS old. */
    bool is_starting; /* It keeps its addresses, and its last lease says that it will serve soon. */
    bool is_shutting_down; /* It is leaving, and not by `lbtrafficd --cleanup`. */
    bool is_behind;        /* Its findings may be about older records than the other members'. */
    const struct lease *lease; /* Needed for STANDING_SERVING. No decision reads its texts. */
    const char *failure;       /* That of its last lease, for the reason of a move. NULL: none. */
    int64_t n_held;
    int64_t stand_in_id; /* The member that says that it stands in for this one; 0: none. */
};

/* The members of traffic.prefer, in its order. */
struct assignment_preferred {
    const int64_t *ids;
    size_t n;
};

/* What gets one holder. */
struct assignment_subject {
    const struct ip *addresses;
    size_t n_addresses;
    bool has_additions; /* An outdated member would misread a record (additions.h). */
    struct assignment_preferred preferred;
};

struct assignment {
    int64_t member_id; /* 0: the address has no holder. */
    bool is_stranded;
};

/* Returns the wanted assignment of SUBJECT, and counts a move in MEMBERS. A holder that isn't in
 * MEMBERS was removed. REBALANCES: also move an address if that makes the counts more even. */
struct assignment assignment_decide(struct assignment_member *members, size_t n_members,
                                    const struct assignment_subject *subject,
                                    struct assignment current, bool rebalances);

/* True: MEMBER serves, but its lease says that clients of ADDRESS would fail there. */
bool assignment_has_fault(const struct assignment_member *member, const struct ip *address);

/* An address of a group (ties.h). */
struct assignment_tied {
    struct ip address;
    bool has_additions;
    bool is_staged;
    struct assignment assignment;
};

/* Replaces the assignment of each of the N_TIED addresses, at most TIES_GROUP_MAX, by the wanted one.
 * They join the first that has a holder. If no member can serve all, the earlier ones choose the holder,
 * and the others are stranded there. An address leaves a working holder only for one that is serving.
 *
 * A group with a staged address goes to the member on which another program has most of them, even if
 * that member has faults. It is neither rebalanced nor moved to a preferred member, so it stays there
 * when that program lets go. */
void assignment_decide_tied(struct assignment_member *members, size_t n_members,
                            struct assignment_tied *tied, size_t n_tied,
                            struct assignment_preferred preferred, bool rebalances);

#endif
