/* versions.h - a cluster whose members run different versions (doc/reference/releases.md).
 *
 * While the database has an older schema than its program, a member asks all others for their
 * versions, once a second. The leader may have the schema updated if all answers of one round allow
 * it. Earlier answers don't count, because a member may have stepped back since. The other members
 * use the answers to name the old members, which an old leader wouldn't do. A standalone server is
 * a leader that asks nobody.
 *
 * The update ends the way back to the previous release. So from that release's schema the leader
 * makes it only for cluster_update_schema(), or when each member has UPGRADE_AGE_MAX_S. An older
 * schema can't be served, and is updated at once. If the previous release has this program's schema,
 * there is no update, and the way back stays open.
 *
 * For the files of src/cluster; called on the loop. */
#ifndef LBSTATE_CLUSTER_VERSIONS_H
#define LBSTATE_CLUSTER_VERSIONS_H

#include "cluster/cluster.h"
#include "store/upgrade.h"

struct member_state;

struct versions {
    /* The current round of questions. */
    uint64_t begun_us; /* Monotonic. */
    size_t n_questions;
    size_t n_pending; /* 0: no round is under way. */
    struct peer_request questions[MEMBERS_MAX];

    /* The last round that has ended. */
    uint64_t n_rounds; /* Its number. */
    bool has_too_old;  /* It found a member with a version before 0.6.0. */
    bool is_held_back; /* It found a member without this program's schema, or a silent one. */
    struct update_permit permit; /* What it allows otherwise. */
};

/* Begins a round if one is needed. To be called once a second. */
void versions_check(struct cluster *cluster);

/* True: according to the last heartbeat, MEMBER's program is older than the schema. */
bool versions_is_outdated(struct cluster *cluster, const struct member_state *member);

/* True: MEMBER must not vote, because as the leader it would neither serve nor hand over. MEMBER may
 * be NULL. */
bool versions_forbid_vote(struct cluster *cluster, const struct member_state *member);

/* If this leader can't serve the schema, chooses one of MEMBERS that can: a voter gets leadership,
 * another member first gets a vote. ROLES_NOTHING: no successor is needed, or none answers. */
struct roles_change versions_choose_successor(struct cluster *cluster,
                                              const struct roles_member *members, size_t n_members);

#endif
