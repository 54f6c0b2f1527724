#include "cluster/roles.h"

#include <assert.h>
#include <string.h>

/* Counts of members. "Online" and "eligible" as in is_online() and is_eligible(). */
struct census {
    const struct roles_member *members;
    size_t n_members;
    uint64_t leader_id;

    /* Voters. */
    unsigned n_voters;
    unsigned n_answering; /* Able to agree to a change. */
    unsigned n_staying;   /* Online and eligible. */
    unsigned n_offline;   /* Offline and eligible. */
    unsigned n_evacuated; /* Evacuated, and may vote again after their return. */

    unsigned n_free;     /* Online and eligible members without a vote. */
    unsigned n_eligible; /* Members with a vote or without. */

    unsigned n_standbys;      /* Without the extra ones. */
    unsigned n_good_standbys; /* Online and eligible. */

    /* Wanted voters. */
    unsigned want_online;    /* Online and eligible. */
    unsigned want_offline;   /* Offline ones that keep their votes for lack of a replacement. */
    unsigned want_evacuated; /* Evacuated ones. */
};

static bool is_eligible(const struct roles_member *member)
{
    return !member->evacuated && !member->leaving && !member->client_only;
}

/* True: the member is evacuated and may vote again after its return. */
static bool can_return(const struct roles_member *member)
{
    return member->evacuated && !member->leaving && !member->client_only;
}

static bool is_online(const struct census *census, const struct roles_member *member)
{
    return (member->online || member->id == census->leader_id) && roles_can_store(member);
}

/* True: the member needs the log to recover, whatever the number of stand-bys. */
static bool is_recovering(const struct roles_member *member)
{
    return member->stalled && member->online && !member->disk_full && is_eligible(member);
}

/* True: the member is evacuated, and without its copy the records would be on one disk only. */
static bool keeps_second_copy(const struct census *census, const struct roles_member *member)
{
    return can_return(member) && !member->disk_full && census->n_staying + census->n_free < 2;
}

/* True: without a vote the member is a stand-by, beside the wanted ones. */
static bool is_extra_standby(const struct census *census, const struct roles_member *member)
{
    return is_recovering(member) || keeps_second_copy(census, member);
}

static bool is_answering(const struct census *census, const struct roles_member *member)
{
    return is_online(census, member) && (!member->silent || member->id == census->leader_id);
}

static bool is_staying_voter(const struct census *census, const struct roles_member *member)
{
    return member->role == RAFT_VOTER && is_eligible(member) && is_online(census, member);
}

static unsigned majority_of(unsigned n_voters)
{
    return n_voters / 2 + 1;
}

static unsigned smaller(unsigned a, unsigned b)
{
    return a < b ? a : b;
}

/* Counts the online and eligible members of FAILURE_DOMAIN that have ROLE or a better one. */
static unsigned count_in_domain(const struct census *census, const char *failure_domain,
                                enum raft_role role)
{
    unsigned n = 0;

    for (size_t i = 0; i < census->n_members; i++) {
        const struct roles_member *member = &census->members[i];

        n += member->role <= role && is_eligible(member) && is_online(census, member) &&
             strcmp(member->failure_domain, failure_domain) == 0;
    }
    return n;
}

static void count(struct census *census)
{
    for (size_t i = 0; i < census->n_members; i++) {
        const struct roles_member *member = &census->members[i];
        bool online = is_online(census, member);
        bool eligible = is_eligible(member);
        bool votes = member->role == RAFT_VOTER;

        census->n_voters += votes;
        census->n_answering += votes && is_answering(census, member);
        census->n_staying += votes && online && eligible;
        census->n_offline += votes && !online && eligible;
        census->n_evacuated += votes && can_return(member);
        census->n_free += !votes && online && eligible;
        census->n_eligible += eligible;
        census->n_good_standbys += member->role == RAFT_STANDBY && online && eligible;
    }
    /* Which stand-bys are extra depends on the counts above. */
    for (size_t i = 0; i < census->n_members; i++) {
        const struct roles_member *member = &census->members[i];

        census->n_standbys += member->role == RAFT_STANDBY && !is_extra_standby(census, member);
    }
}

static unsigned odd_or_two(unsigned n)
{
    return n == 2 || n % 2 == 1 || n == 0 ? n : n - 1;
}

/* Sets the wanted numbers of voters. */
static void set_wanted(struct census *census, const struct roles_config *config)
{
    unsigned max = config->max_voters == 0 ? 1 : (config->max_voters - 1) / 2 * 2 + 1;
    unsigned wanted = odd_or_two(smaller(max, census->n_eligible));
    unsigned online = smaller(wanted, census->n_staying + census->n_free);
    unsigned kept = smaller(census->n_offline, wanted - online);

    /* An offline voter without a replacement keeps its vote, unless that makes the number even,
     * or the majority too large once evacuated members have lost their votes. */
    if (kept > 0 && odd_or_two(online + kept) != online + kept) {
        kept--;
    }
    while (kept > 0 && online < majority_of(online + kept)) {
        kept--;
    }
    if (kept == 0) {
        online = odd_or_two(online);
    }
    census->want_online = online;
    census->want_offline = kept;
    /* Two voters depend on each other. An evacuated third one can replace either. */
    census->want_evacuated = online == 2 && kept == 0 && census->n_evacuated > 0;
}

static unsigned count_wanted(const struct census *census)
{
    return census->want_online + census->want_offline + census->want_evacuated;
}

/* True: A should get ROLE rather than B. Criteria, in this order: fewer members with ROLE in its
 * domain; the better current role, because such a member has the log; the lower id. */
static bool is_better_candidate(const struct census *census, enum raft_role role,
                                const struct roles_member *a, const struct roles_member *b)
{
    unsigned n_a = count_in_domain(census, a->failure_domain, role);
    unsigned n_b = count_in_domain(census, b->failure_domain, role);

    if (n_a != n_b) {
        return n_a < n_b;
    }
    if (a->role != b->role) {
        return a->role < b->role;
    }
    return a->id < b->id;
}

/* Returns the best member for ROLE among those with a lesser one; NULL: none is suitable. */
static const struct roles_member *find_candidate(const struct census *census, enum raft_role role)
{
    const struct roles_member *best = NULL;

    for (size_t i = 0; i < census->n_members; i++) {
        const struct roles_member *member = &census->members[i];

        if (member->role > role && is_eligible(member) && is_answering(census, member) &&
            (best == NULL || is_better_candidate(census, role, member, best))) {
            best = member;
        }
    }
    return best;
}

/* True: A should lose ROLE rather than B. Criteria, in this order: offline; not eligible; silent;
 * more members with ROLE in its domain; the higher id. */
static bool is_better_to_demote(const struct census *census, enum raft_role role,
                                const struct roles_member *a, const struct roles_member *b)
{
    unsigned n_a = count_in_domain(census, a->failure_domain, role);
    unsigned n_b = count_in_domain(census, b->failure_domain, role);

    if (is_online(census, a) != is_online(census, b)) {
        return !is_online(census, a);
    }
    if (is_eligible(a) != is_eligible(b)) {
        return !is_eligible(a);
    }
    if (is_answering(census, a) != is_answering(census, b)) {
        return !is_answering(census, a);
    }
    if (n_a != n_b) {
        return n_a > n_b;
    }
    return a->id > b->id;
}

/* Returns the member that should lose ROLE if one must; never the leader. Eligible members that are
 * offline are only considered if DROP_OFFLINE is true. NULL: there is no such member. */
static const struct roles_member *find_demotable(const struct census *census, enum raft_role role,
                                                 bool drop_offline)
{
    const struct roles_member *best = NULL;

    for (size_t i = 0; i < census->n_members; i++) {
        const struct roles_member *member = &census->members[i];

        if (member->role == role && member->id != census->leader_id &&
            (role == RAFT_VOTER || !is_extra_standby(census, member)) &&
            (is_online(census, member) || !is_eligible(member) || drop_offline) &&
            (best == NULL || is_better_to_demote(census, role, member, best))) {
            best = member;
        }
    }
    return best;
}

static struct roles_change assign(const struct roles_member *member, enum raft_role role,
                                  const char *reason)
{
    return (struct roles_change){
        .action = ROLES_ASSIGN, .id = member->id, .role = role, .reason = reason};
}

/* Returns the voter that should take over from a leader that must not lead; NULL: none can. */
static const struct roles_member *find_successor(const struct census *census)
{
    const struct roles_member *best = NULL;

    for (size_t i = 0; i < census->n_members; i++) {
        const struct roles_member *member = &census->members[i];

        if (member->id != census->leader_id && is_staying_voter(census, member) &&
            is_answering(census, member) && (best == NULL || member->id < best->id)) {
            best = member;
        }
    }
    return best;
}

static bool leader_must_go(const struct census *census)
{
    for (size_t i = 0; i < census->n_members; i++) {
        if (census->members[i].id == census->leader_id) {
            return !is_eligible(&census->members[i]) || !roles_can_store(&census->members[i]);
        }
    }
    return false;
}

static const char *reason_to_demote(const struct census *census, const struct roles_member *member)
{
    if (!is_eligible(member)) {
        return "the member is evacuated, leaving or a client only";
    }
    if (member->disk_full) {
        return "the disk of a voter is full";
    }
    if (member->stalled) {
        return "a voter doesn't keep up with the log";
    }
    return is_online(census, member) ? "there are more voters than wanted"
                                     : "a voter is offline and isn't needed";
}

static const char *reason_to_promote(const struct census *census)
{
    if (census->n_offline > 0) {
        return "a voter is offline, or can't store changes";
    }
    return census->n_voters > census->n_staying ? "a voter has to give up its vote"
                                                : "there are fewer voters than wanted";
}

/* Chooses to take away a surplus vote, if a majority of the other voters answers. False: no
 * change. */
static bool choose_demotion(const struct census *census, unsigned max_standbys,
                            struct roles_change *ret_change)
{
    bool drop_offline = census->n_offline > census->want_offline;
    const struct roles_member *demotable = find_demotable(census, RAFT_VOTER, drop_offline);
    bool stands_by;

    if (census->n_voters <= count_wanted(census) || demotable == NULL ||
        census->n_answering - is_answering(census, demotable) < majority_of(census->n_voters - 1)) {
        return false;
    }
    stands_by = is_extra_standby(census, demotable) ||
                (is_online(census, demotable) && is_eligible(demotable) &&
                 census->n_good_standbys < max_standbys);
    *ret_change = assign(demotable, stands_by ? RAFT_STANDBY : RAFT_SPARE,
                         reason_to_demote(census, demotable));
    return true;
}

static bool choose_promotion(const struct census *census, struct roles_change *ret_change)
{
    const struct roles_member *candidate = find_candidate(census, RAFT_VOTER);

    if (census->n_staying >= census->want_online || candidate == NULL) {
        return false;
    }
    *ret_change = assign(candidate, RAFT_VOTER, reason_to_promote(census));
    return true;
}

/* If one failure domain has no voter and another has at least two, chooses a member of the first
 * for an additional vote. The next change then takes a vote from the second. False: no change. */
static bool choose_rebalancing(const struct census *census, struct roles_change *ret_change)
{
    const struct roles_member *candidate = find_candidate(census, RAFT_VOTER);
    const struct roles_member *demotable = find_demotable(census, RAFT_VOTER, false);

    if (census->n_voters != census->n_staying || candidate == NULL || demotable == NULL ||
        count_in_domain(census, candidate->failure_domain, RAFT_VOTER) > 0 ||
        count_in_domain(census, demotable->failure_domain, RAFT_VOTER) < 2) {
        return false;
    }
    *ret_change = assign(candidate, RAFT_VOTER, "a failure domain has no voter");
    return true;
}

/* Chooses an evacuated spare whose copy has become necessary. False: no change. */
static bool choose_second_copy(const struct census *census, struct roles_change *ret_change)
{
    for (size_t i = 0; i < census->n_members; i++) {
        const struct roles_member *member = &census->members[i];

        if (member->role == RAFT_SPARE && keeps_second_copy(census, member) &&
            is_answering(census, member)) {
            *ret_change = assign(member, RAFT_STANDBY, "only one member stores changes");
            return true;
        }
    }
    return false;
}

static void choose_standby(const struct census *census, unsigned max_standbys,
                           struct roles_change *ret_change)
{
    const struct roles_member *candidate = find_candidate(census, RAFT_STANDBY);
    const struct roles_member *demotable = find_demotable(census, RAFT_STANDBY, false);

    if (demotable == NULL || is_eligible(demotable)) {
        demotable =
            census->n_standbys > max_standbys ? find_demotable(census, RAFT_STANDBY, true) : NULL;
    }
    if (demotable != NULL) {
        *ret_change = assign(demotable, RAFT_SPARE, "a stand-by isn't needed");
    } else if (census->n_good_standbys < max_standbys && candidate != NULL) {
        *ret_change = assign(candidate, RAFT_STANDBY, "there are fewer stand-bys than wanted");
    }
}

/* True: a majority of the voters answers after CHANGE. */
static bool keeps_majority(const struct census *census, const struct roles_change *change)
{
    unsigned n_voters = 0;
    unsigned n_answering = 0;

    for (size_t i = 0; i < census->n_members; i++) {
        const struct roles_member *member = &census->members[i];
        bool is_changed = change->action == ROLES_ASSIGN && member->id == change->id;

        if ((is_changed ? change->role : member->role) == RAFT_VOTER) {
            n_voters++;
            n_answering += is_answering(census, member);
        }
    }
    return n_answering >= majority_of(n_voters);
}

struct roles_change roles_choose(const struct roles_member *members, size_t n_members,
                                 uint64_t leader_id, const struct roles_config *config)
{
    struct census census = {.members = members, .n_members = n_members, .leader_id = leader_id};
    struct roles_change change = {.action = ROLES_NOTHING};
    const struct roles_member *successor;

    count(&census);
    if (census.n_answering < majority_of(census.n_voters)) {
        return change;
    }
    set_wanted(&census, config);
    successor = find_successor(&census);
    if (leader_must_go(&census) && successor != NULL) {
        return (struct roles_change){
            .action = ROLES_TRANSFER,
            .id = successor->id,
            .role = RAFT_VOTER,
            .reason = "the leader has to give up its role, or can't store changes"};
    }
    if (!choose_demotion(&census, config->max_standbys, &change) &&
        !choose_promotion(&census, &change) && !choose_rebalancing(&census, &change) &&
        !choose_second_copy(&census, &change)) {
        choose_standby(&census, config->max_standbys, &change);
    }
    assert(keeps_majority(&census, &change));
    return change;
}
