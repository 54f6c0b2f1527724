/* Describes how many failures a cluster survives, as numbers and as text. */
#include "cluster/roles.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define NAMES_MAX 3 /* Names in a list. Further members are only counted. */

static bool is_serving(const struct roles_member *member)
{
    return member->online && roles_can_store(member);
}

void roles_judge(const struct roles_member *members, size_t n_members,
                 struct roles_health *ret_health)
{
    struct roles_health health = {.n_voters = 0};

    for (size_t i = 0; i < n_members; i++) {
        health.n_voters += members[i].role == RAFT_VOTER;
        health.n_voters_online += members[i].role == RAFT_VOTER && is_serving(&members[i]);
    }
    health.majority = health.n_voters / 2 + 1;
    health.has_majority = health.n_voters_online >= health.majority;
    health.survives = health.has_majority ? health.n_voters_online - health.majority : 0;
    *ret_health = health;
}

struct text {
    char *out;
    size_t size;
};

static void append(struct text *text, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void append(struct text *text, const char *format, ...)
{
    size_t used = strlen(text->out);
    va_list list;

    va_start(list, format);
    vsnprintf(text->out + used, text->size - used, format, list);
    va_end(list);
}

static void append_name(struct text *text, const struct roles_member *member)
{
    if (member->name != NULL && member->name[0] != '\0') {
        append(text, "%s", member->name);
    } else {
        append(text, "member %llu", (unsigned long long)member->id);
    }
}

typedef bool (*member_test)(const struct roles_member *member);

static bool is_lost_voter(const struct roles_member *member)
{
    return member->role == RAFT_VOTER && !is_serving(member);
}

static bool is_full_voter(const struct roles_member *member)
{
    return is_lost_voter(member) && member->online && member->disk_full;
}

static bool is_stalled_voter(const struct roles_member *member)
{
    return is_lost_voter(member) && member->online && !member->disk_full;
}

static bool is_offline_voter(const struct roles_member *member)
{
    return is_lost_voter(member) && !member->online;
}

static bool can_vote(const struct roles_member *member)
{
    return !member->evacuated && !member->leaving && !member->client_only;
}

static bool can_take_over(const struct roles_member *member)
{
    return member->role != RAFT_VOTER && is_serving(member) && can_vote(member);
}

static bool votes_or_can_vote(const struct roles_member *member)
{
    return is_serving(member) && (member->role == RAFT_VOTER || can_vote(member));
}

static bool is_offline_and_can_vote(const struct roles_member *member)
{
    return !member->online && can_vote(member);
}

static bool is_full_and_can_vote(const struct roles_member *member)
{
    return member->online && member->disk_full && can_vote(member);
}

static bool is_stalled_and_can_vote(const struct roles_member *member)
{
    return member->online && member->stalled && !member->disk_full && can_vote(member);
}

static bool is_evacuated(const struct roles_member *member)
{
    return member->evacuated && !member->leaving && !member->client_only;
}

static bool is_evacuated_voter(const struct roles_member *member)
{
    return is_evacuated(member) && member->role == RAFT_VOTER && is_serving(member);
}

static bool is_evacuated_without_vote(const struct roles_member *member)
{
    return is_evacuated(member) && member->role != RAFT_VOTER && is_serving(member);
}

static bool is_evacuated_and_offline(const struct roles_member *member)
{
    return is_evacuated(member) && !member->online;
}

static unsigned count(const struct roles_member *members, size_t n_members, member_test matches)
{
    unsigned n = 0;

    for (size_t i = 0; i < n_members; i++) {
        n += matches(&members[i]);
    }
    return n;
}

/* Appends the names of the members that MATCHES finds, for example "n1", "n1 or n2", "n1, n2 or
 * n3", "n1, n2, n3 or 2 others". */
static void append_list(struct text *text, const struct roles_member *members, size_t n_members,
                        member_test matches, const char *conjunction)
{
    unsigned n = count(members, n_members, matches);
    unsigned i = 0;

    for (size_t k = 0; k < n_members && i < NAMES_MAX; k++) {
        if (matches(&members[k])) {
            append(text, "%s", i == 0 ? "" : i + 1 == n ? conjunction : ", ");
            append_name(text, &members[k]);
            i++;
        }
    }
    if (n > NAMES_MAX) {
        append(text, "%s%u %s", conjunction, n - NAMES_MAX,
               n - NAMES_MAX == 1 ? "other" : "others");
    }
}

/* An action for the members that MATCHES finds, after which each of them votes or can vote. */
struct remedy {
    const char *words;
    member_test matches;
};

/* Each action makes up for one lost voter. The last one works only while there is a majority. */
static const struct remedy remedies_of_loss[] = {
    {"start ", is_offline_voter},
    {"free space on the disk of ", is_full_voter},
    {"unblock ", is_stalled_voter},
    {"restore ", is_evacuated_without_vote},
};
#define N_REMEDIES_OF_LOSS (sizeof remedies_of_loss / sizeof remedies_of_loss[0])

/* Each action gives the cluster one more member that can vote. */
static const struct remedy remedies_of_want[] = {
    {"start ", is_offline_and_can_vote},
    {"free space on the disk of ", is_full_and_can_vote},
    {"unblock ", is_stalled_and_can_vote},
    {"restore ", is_evacuated_without_vote},
    {"start and restore ", is_evacuated_and_offline},
};
#define N_REMEDIES_OF_WANT (sizeof remedies_of_want / sizeof remedies_of_want[0])

/* Appends actions that bring N members back. If N is 1, lists all suitable members as alternatives;
 * else as many as needed. */
static void append_remedies(struct text *text, const struct roles_member *members, size_t n_members,
                            const struct remedy *remedies, size_t n_remedies, unsigned n)
{
    const char *conjunction = n == 1 ? " or " : " and ";
    bool is_first = true;
    unsigned n_left = n;

    for (size_t i = 0; i < n_remedies && n_left > 0; i++) {
        unsigned n_matching = count(members, n_members, remedies[i].matches);

        if (n_matching == 0) {
            continue;
        }
        append(text, "%s%s", is_first ? "" : conjunction, remedies[i].words);
        if (n > 1 && n_left < n_matching) {
            append(text, "%u of ", n_left);
        }
        append_list(text, members, n_members, remedies[i].matches, conjunction);
        if (n > 1) {
            n_left -= n_matching < n_left ? n_matching : n_left;
        }
        is_first = false;
    }
}

/* Tells which members will get the lost votes. */
static void append_takeover(struct text *text, const struct roles_member *members, size_t n_members)
{
    append_list(text, members, n_members, can_take_over, " or ");
    append(text, " will get the vote of ");
    append_list(text, members, n_members, is_lost_voter, " or ");
}

/* Tells how to get more voters. For a cluster that has lost no voter, but has too few to survive a
 * failure. */
static void append_growth(struct text *text, const struct roles_member *members, size_t n_members,
                          const struct roles_config *config)
{
    unsigned n_present = count(members, n_members, votes_or_can_vote);
    unsigned n_missing = n_present < 3 ? 3 - n_present : 0;
    unsigned n_obtainable = 0;

    for (size_t i = 0; i < N_REMEDIES_OF_WANT; i++) {
        n_obtainable += count(members, n_members, remedies_of_want[i].matches);
    }
    if (config->max_voters < 3) {
        append(text, "cluster.max_voters is %u", config->max_voters);
    } else if (n_missing == 0) {
        append(text, "more members will get a vote");
    } else if (n_obtainable >= n_missing) {
        append_remedies(text, members, n_members, remedies_of_want, N_REMEDIES_OF_WANT, n_missing);
    } else if (n_members <= 2) {
        append(text, n_members == 2 ? "add a third member" : "add two more members");
    } else {
        append(text, "add more members that may vote");
    }
}

/* Tells how to get N of the lost votes back. */
static void append_remedy(struct text *text, const struct roles_member *members, size_t n_members,
                          unsigned n, bool has_majority)
{
    append_remedies(text, members, n_members, remedies_of_loss,
                    has_majority && n == 1 ? N_REMEDIES_OF_LOSS : N_REMEDIES_OF_LOSS - 1, n);
}

static void append_evacuated_voters(struct text *text, const struct roles_member *members,
                                    size_t n_members)
{
    unsigned n = count(members, n_members, is_evacuated_voter);

    if (n > 0) {
        append(text, " ");
        append_list(text, members, n_members, is_evacuated_voter, " and ");
        append(text,
               n == 1 ? " is evacuated and keeps its vote until another member can take it."
                      : " are evacuated and keep their votes until other members can take them.");
    }
}

void roles_explain(const struct roles_member *members, size_t n_members,
                   const struct roles_config *config, char *out, size_t size)
{
    struct text text = {.out = out, .size = size};
    unsigned n_lost = count(members, n_members, is_lost_voter);
    bool replaceable = count(members, n_members, can_take_over) > 0;
    struct roles_health health;

    roles_judge(members, n_members, &health);
    out[0] = '\0';
    if (health.n_voters == 0) {
        append(&text, "No member votes.");
    } else if (!health.has_majority) {
        append(&text,
               "No majority: %u of %u voters %s online and %u are needed: ", health.n_voters_online,
               health.n_voters, health.n_voters_online == 1 ? "is" : "are", health.majority);
        append_remedy(&text, members, n_members, health.majority - health.n_voters_online, false);
        append(&text, ".");
    } else if (health.survives == 0) {
        append(&text, "Survives no failure: ");
        if (n_lost == 0) {
            append_growth(&text, members, n_members, config);
        } else if (replaceable) {
            append_takeover(&text, members, n_members);
        } else {
            append_remedy(&text, members, n_members, 1, true);
        }
        append(&text, ".");
    } else {
        append(&text, "Survives %u more failure%s", health.survives,
               health.survives == 1 ? "" : "s");
        if (n_lost > 0 && replaceable) {
            append(&text, "; ");
            append_takeover(&text, members, n_members);
        } else if (n_lost > 0) {
            append(&text, "; ");
            append_remedy(&text, members, n_members, n_lost, true);
            append(&text, " to survive %u", health.n_voters - health.majority);
        }
        append(&text, ".");
    }
    if (health.has_majority) {
        append_evacuated_voters(&text, members, n_members);
    }
}
