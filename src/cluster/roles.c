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
    unsigned n_evacuated; /* Online and evacuated, as in can_return(). */
    unsigned n_offline;   /* Offline, and eligible or evacuated. */

    /* Online members without a vote. */
    unsigned n_free; /* Eligible. */
    unsigned n_free_evacuated;

    /* Members with a vote or without. */
    unsigned n_eligible;
    bool has_evacuated;
    bool has_awaited;

    unsigned n_standbys;      /* Without the extra ones. */
    unsigned n_good_standbys; /* Online and eligible. */

    /* Wanted voters. */
    unsigned want_online;    /* Online and eligible. */
    unsigned want_evacuated; /* Online and evacuated. */
    unsigned want_offline;   /* Offline ones that keep their votes for lack of a replacement. */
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
    return member->stalled && member->online && !member->disk_full &&
           (is_eligible(member) || can_return(member));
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
        bool evacuated = can_return(member);
        bool votes = member->role == RAFT_VOTER;

        census->n_voters += votes;
        census->n_answering += votes && is_answering(census, member);
        census->n_staying += votes && online && eligible;
        census->n_evacuated += votes && online && evacuated;
        census->n_offline += votes && !online && (eligible || evacuated);
        census->n_free += !votes && online && eligible;
        census->n_free_evacuated += !votes && online && evacuated;
        census->n_eligible += eligible;
        census->has_evacuated |= evacuated;
        census->has_awaited |= evacuated && member->is_awaited;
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

/* Returns the number of voters for the case that all members are online. */
static unsigned count_places(const struct census *census, const struct roles_config *config)
{
    unsigned max = config->max_voters == 0 ? 1 : (config->max_voters - 1) / 2 * 2 + 1;
    unsigned n = census->n_eligible;

    /* A vote that makes an even number odd doesn't enlarge the majority, so it costs nothing while
     * its member is stopped. */
    return odd_or_two(smaller(max, n % 2 == 0 && census->has_evacuated ? n + 1 : n));
}

/* Sets the wanted numbers of voters. */
static void set_wanted(struct census *census, const struct roles_config *config)
{
    unsigned online = census->n_staying + census->n_free;
    unsigned evacuated = census->n_evacuated + census->n_free_evacuated;
    unsigned n =
        odd_or_two(smaller(count_places(census, config), online + evacuated + census->n_offline));

    /* Evacuated members may be stopped, so the others should have a majority without them. */
    while (n > 3 && online < majority_of(n)) {
        n -= 2;
    }
    /* Three voters stay for as long as two are online: one would confirm changes on one disk. */
    if (online < 2 &&
        (n < 3 || census->n_voters < 3 || online + evacuated < 2 || census->has_awaited)) {
        n = online;
    }
    census->want_online = smaller(n, online);
    census->want_evacuated = smaller(n - census->want_online, evacuated);
    census->want_offline = n - census->want_online - census->want_evacuated;
    assert(census->want_offline <= census->n_offline);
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

/* Returns the best member for ROLE among those that have a lesser one and that MATCHES finds; NULL:
 * none is suitable. */
static const struct roles_member *find_candidate(const struct census *census, enum raft_role role,
                                                 bool (*matches)(const struct roles_member *member))
{
    const struct roles_member *best = NULL;

    for (size_t i = 0; i < census->n_members; i++) {
        const struct roles_member *member = &census->members[i];

        if (member->role > role && matches(member) && is_answering(census, member) &&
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

/* True: the voter is offline or evacuated, and there is no better member for its vote. */
static bool keeps_vote(const struct census *census, const struct roles_member *member)
{
    if (member->leaving || member->client_only) {
        return false;
    }
    return is_online(census, member)
               ? member->evacuated && census->n_evacuated <= census->want_evacuated
               : census->n_offline <= census->want_offline;
}

/* Returns the member that should lose ROLE if one must; never the leader. NULL: there is no such
 * member. */
static const struct roles_member *find_demotable(const struct census *census, enum raft_role role)
{
    const struct roles_member *best = NULL;

    for (size_t i = 0; i < census->n_members; i++) {
        const struct roles_member *member = &census->members[i];

        if (member->role == role && member->id != census->leader_id &&
            !(role == RAFT_VOTER ? keeps_vote(census, member) : is_extra_standby(census, member)) &&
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
    return census->n_voters < count_wanted(census) ? "there are fewer voters than wanted"
                                                   : "a voter has to give up its vote";
}

/* Chooses to take away a surplus vote, if a majority of the other voters answers. False: no
 * change. */
static bool choose_demotion(const struct census *census, unsigned max_standbys,
                            struct roles_change *ret_change)
{
    const struct roles_member *demotable = find_demotable(census, RAFT_VOTER);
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
    const struct roles_member *candidate = NULL;

    if (census->n_staying < census->want_online) {
        candidate = find_candidate(census, RAFT_VOTER, is_eligible);
    } else if (census->n_evacuated < census->want_evacuated) {
        candidate = find_candidate(census, RAFT_VOTER, can_return);
    }
    if (candidate == NULL) {
        return false;
    }
    *ret_change = assign(candidate, RAFT_VOTER, reason_to_promote(census));
    return true;
}

/* If one failure domain has no voter and another has at least two, chooses a member of the first
 * for an additional vote. The next change then takes a vote from the second. False: no change. */
static bool choose_rebalancing(const struct census *census, struct roles_change *ret_change)
{
    const struct roles_member *candidate = find_candidate(census, RAFT_VOTER, is_eligible);
    const struct roles_member *demotable = find_demotable(census, RAFT_VOTER);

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

/* Returns the stand-by that should become a spare; NULL: none. */
static const struct roles_member *find_surplus_standby(const struct census *census,
                                                       unsigned max_standbys)
{
    for (size_t i = 0; i < census->n_members; i++) {
        const struct roles_member *member = &census->members[i];

        if (member->role == RAFT_STANDBY && member->id != census->leader_id &&
            !is_eligible(member) && !is_extra_standby(census, member)) {
            return member;
        }
    }
    return census->n_standbys > max_standbys ? find_demotable(census, RAFT_STANDBY) : NULL;
}

static void choose_standby(const struct census *census, unsigned max_standbys,
                           struct roles_change *ret_change)
{
    const struct roles_member *candidate = find_candidate(census, RAFT_STANDBY, is_eligible);
    const struct roles_member *demotable = find_surplus_standby(census, max_standbys);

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
