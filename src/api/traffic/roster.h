/* roster.h - the members with their newest leases, for the status and the metrics. It needs no
 * majority: each lbstated remembers the last lease of its own lbtrafficd, and the others ask for it.
 * On the loop. A roster points only into the memory of its call, so a store's thread may read it. */
#ifndef LBSTATE_API_TRAFFIC_ROSTER_H
#define LBSTATE_API_TRAFFIC_ROSTER_H

#include "api/api.h"
#include "rules/traffic/traffic_body.h"
#include "status/facts.h"

/* How long members may take to tell their leases, and then their unstored health. With both,
 * `lbctl status` stays below 2 s. */
#define ROSTER_WAIT_MS        600
#define ROSTER_HEALTH_WAIT_MS 400

struct roster_member {
    int64_t id;
    bool is_online;  /* Its lbstated. */
    bool is_doubted; /* The leader has missed a heartbeat, so it is online only if it answers. */
    bool leads;
    bool votes;  /* Only the leader's own roster says so. */
    bool is_new; /* This lbstated has just started, so its lbtrafficd may not have found it yet. */
    bool never_had_traffic; /* No lbtrafficd is known to have run there. */
    enum copy_trouble copy_trouble;
    bool is_cloned;
    bool is_outdated;
    struct member_faults faults;
    struct status_port port;
    char stall[CLUSTER_STALL_SIZE]; /* Why it stores no changes; "": it does. */
    bool is_lease_known;            /* If so, and LEASE is NULL, its lbtrafficd doesn't run. */
    const struct lease *lease;      /* May be NULL. */
    int64_t age_ms;                 /* Of LEASE. */
    bool has_told_health;           /* The roster has all the unstored health of its lbtrafficd. */
};

/* Valid when zeroed. */
struct roster {
    struct roster_member members[MEMBERS_MAX];
    size_t n_members;
    bool has_leader;   /* This member knows of one. */
    bool is_confirmed; /* The leader has filled in is_online and leads. */

    /* For roster_complete(): don't wait for members that didn't answer the last time. */
    bool skips_silent;

    /* Also ask each running lbtrafficd for the health that it can't store. roster_complete() sets this
     * if there is no leader. */
    bool asks_health;
    struct unstored_health unstored; /* The result: one report for an address, in their order. */

    /* Private. */
    struct api_call *call;
    void (*done)(struct api_call *call);
    size_t n_asked;
};

/* Remembers the body of CALL, a lease of this member's lbtrafficd, unless it is invalid. */
void roster_remember(struct api_call *call);

/* Fills ROSTER with what this member knows as the confirmed leader. */
void roster_take_own(struct roster *roster, struct api_call *call);

/* Asks the members of which ROSTER has no fresh lease, unless the leader knows that they are
 * offline, or WAIT_MS is 0. Calls DONE within WAIT_MS and ROSTER_HEALTH_WAIT_MS, maybe before it
 * returns. It doesn't fail: what can't be had stays unknown. ROSTER is in the memory of CALL. */
void roster_complete(struct roster *roster, struct api_call *call, unsigned wait_ms,
                     void (*done)(struct api_call *call));

/* Never NULL: of a member that isn't in ROSTER nothing is known. */
static inline const struct roster_member *roster_find(const struct roster *roster, int64_t id)
{
    static const struct roster_member unknown = {0};

    for (size_t i = 0; i < roster->n_members; i++) {
        if (roster->members[i].id == id) {
            return &roster->members[i];
        }
    }
    return &unknown;
}

/* Returns OUT with the lease of MEMBER, which is fresh below an age of FRESH_MS. NULL: it has none. */
const struct aged_lease *roster_show_lease(const struct roster_member *member, int64_t fresh_ms,
                                           struct aged_lease *out);

#endif
