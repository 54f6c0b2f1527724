/* roles.h - chooses the role of each member in Raft: pure functions.
 *
 * The wanted numbers are cluster.max_voters (odd, 3 by default) and cluster.max_standby (2 by
 * default). They are filled with online members, distributed over as many failure domains as
 * possible, with as few changes as possible. An offline voter's vote goes to a stand-by or spare
 * that is online. Without a replacement no vote is taken away, except a surplus one: two voters for
 * two members, else an odd number, because an even number survives no more failures and each write
 * needs one more member. The functions choose one change at a time, and are called again with its
 * result. A member that is stalled or has a full disk can't agree to a write and counts as offline.
 * A stalled member stays a stand-by beside the wanted ones: as a spare it would get no entries, and
 * nothing would show when it has recovered. An evacuated member without a vote is such a stand-by,
 * too, while only one other member stores changes, as in a pair.
 *
 * Votes go to online members first, then to evacuated ones that are online; offline voters keep the
 * rest. Evacuated members may be stopped, so only one of them counts for the number of voters, and
 * only if it makes an even number odd. If the majority would need an evacuated member, there are
 * fewer voters, but three don't become one while another member is only offline: that voter would
 * confirm changes on one disk, and its failure would leave the other two without a leader. Only an
 * evacuation that finds the member offline makes them one, because its member must be able to stop.
 *
 * A change of votes must not cost the cluster its majority. Raft commits a change of the
 * configuration with a majority of the *new* voters. So before each change of votes the caller asks
 * all members anew (cluster/quorum_check.c), and marks those that don't store a new entry as
 * silent. A change is chosen only if the new voters have a majority without the silent ones. A
 * member can still die after its answer. The effect depends on the number of voters in the new
 * configuration:
 *
 *   3 and more  If all voters answered: none. The new configuration has a majority without any one
 *               of them. If one was dead already, the others can't lose another one, before the
 *               change or after it. One case is worse: while a dead voter is replaced (below), the
 *               new voter is needed, too, until the dead one has lost its vote a few round trips
 *               later. That holds for an evacuated new voter, too.
 *   2           Both are needed: without one of them there are no writes, at any time and not only
 *               during the change. So a cluster gets two voters only if no third member may vote.
 *               An evacuated member, which is expected back, keeps its vote in this case: of three
 *               voters two are needed, as with two voters, and the third can replace either.
 *   1           The leader commits alone.
 *
 * Promote the replacement first, or demote the dead voter first? Let there be n voters, n odd, d
 * of them dead. Demoting first leaves n - 1 voters with the same majority, (n + 1) / 2, and the
 * same n - d alive. Promoting first makes n + 1 voters, of which one more must agree and one
 * more is alive. So both orders survive the same number of failures, but promoting first also
 * depends on the new voter. Promotion still comes first: Raft must bring the new voter up to
 * date before it may vote, which can take minutes and can fail. Meanwhile the dead voter keeps
 * its vote, so it helps as soon as it returns, and a failed promotion costs nothing. (If n is
 * even, a dead voter is a surplus and is demoted first.) */
#ifndef LBSTATE_CLUSTER_ROLES_H
#define LBSTATE_CLUSTER_ROLES_H

#include "node/raft.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ROLES_VOTERS_DEFAULT   3
#define ROLES_STANDBYS_DEFAULT 2

struct roles_member {
    uint64_t id;
    const char *name;    /* For roles_explain(). */
    enum raft_role role; /* The current role. */
    bool online;
    bool disk_full;   /* The member can't store what it agrees to. */
    bool stalled;     /* The member doesn't keep up with the leader's log. */
    bool silent;      /* The member failed the last quorum check: no change may depend on it. */
    bool evacuated;   /* Loses its role, but for the exceptions above. */
    bool is_awaited;  /* An evacuation waits until the member may be stopped. */
    bool leaving;     /* Loses its role for good. */
    bool client_only; /* Has the role "database-client" and becomes a spare. */
    const char *failure_domain; /* Members with equal text share a domain. */
};

static inline bool roles_can_store(const struct roles_member *member)
{
    return !member->disk_full && !member->stalled;
}

struct roles_config {
    unsigned max_voters; /* An even number counts as the next lower odd one; 0 as 1. */
    unsigned max_standbys;
};

enum roles_action { ROLES_NOTHING, ROLES_ASSIGN, ROLES_TRANSFER };

struct roles_change {
    enum roles_action action;
    uint64_t id;         /* The member to change. */
    enum raft_role role; /* For ROLES_ASSIGN. */
    const char *reason;  /* A string literal for the log, such as "a voter is offline". */
};

/* LEADER_ID is the leader, which counts as online. ROLES_TRANSFER: leadership must move to ID
 * first, because the leader is evacuated, leaving or client_only, or can't store changes.
 * ROLES_NOTHING: the roles are as wanted, or no change is possible: each needs a majority of voters
 * that answer, and none may cost the majority.
 *
 * If each change succeeds and nothing else happens, ROLES_NOTHING follows after 4 * N_MEMBERS
 * changes at most. */
struct roles_change roles_choose(const struct roles_member *members, size_t n_members,
                                 uint64_t leader_id, const struct roles_config *config);

/* True: CHANGE gives or takes a vote, or moves leadership. Such a change may be made only if it was
 * chosen with the results of a new quorum check. */
bool roles_need_answers(const struct roles_change *change, const struct roles_member *members,
                        size_t n_members);

/* Adapts a CHANGE that was chosen with the results of a quorum check. A spare gets no entries, so
 * the quorum check can't tell whether it would store them. It becomes a stand-by before it gets a
 * vote, and stays one while it catches up. */
void roles_try_as_standby(const struct roles_member *members, size_t n_members,
                          struct roles_change *change);

/* True: the cluster can do without member ID, which MEMBERS marks as evacuated or leaving. This
 * means that after all changes that are possible now, a majority of the voters answers without it.
 * False also if the member is leaving and its vote can't be taken away. */
bool roles_allow_absence(const struct roles_member *members, size_t n_members, uint64_t leader_id,
                         const struct roles_config *config, uint64_t id);

/* How many failures the cluster survives. */
struct roles_health {
    unsigned n_voters;
    unsigned n_voters_online;
    unsigned majority; /* Voters that a write needs. */
    unsigned survives; /* Further voters that may fail; 0 if there is no majority. */
    bool has_majority;
};
void roles_judge(const struct roles_member *members, size_t n_members,
                 struct roles_health *ret_health);

/* Writes one line that says how many more failures the cluster survives, and how to survive more
 * if that is few: "Survives 1 more failure.", "Survives no failure: add a third member.", ... */
void roles_explain(const struct roles_member *members, size_t n_members,
                   const struct roles_config *config, char *out, size_t size);

#endif
