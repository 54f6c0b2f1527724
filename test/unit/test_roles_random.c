/* Which member gets which role: what holds of each change in thousands of random clusters. */
#include "test/lib/cmocka_all.h"
#include "test/unit/roles_cluster.h"

#include <stdio.h>
#include <string.h>

static uint64_t seed = 0x2545f4914f6cdd1d;

static unsigned draw(unsigned n)
{
    seed ^= seed << 13;
    seed ^= seed >> 7;
    seed ^= seed << 17;
    return (unsigned)(seed >> 33) % n;
}

static void draw_cluster(struct roles_cluster *cluster)
{
    static const char *const faults[] = {"", "f", "s"};
    size_t n = 1 + draw(10);

    memset(cluster, 0, sizeof *cluster);
    for (size_t i = 0; i < n; i++) {
        char word[16];

        snprintf(word, sizeof word, "%c%s%s%s%s%s%s/%c", "VVVBS"[draw(5)], draw(4) == 0 ? "-" : "",
                 draw(8) == 0 ? "e" : "", draw(10) == 0 ? "c" : "", draw(16) == 0 ? "l" : "",
                 faults[draw(8) == 0 ? 1 + draw(2) : 0], draw(6) == 0 ? "?" : "",
                 (char)('a' + draw(4)));
        roles_cluster_add(cluster, word);
        cluster->members[i].is_awaited = cluster->members[i].evacuated && draw(2) == 0;
    }
    cluster->leader_id = 1 + draw((unsigned)n);
    cluster->members[cluster->leader_id - 1].role = RAFT_VOTER;
    cluster->members[cluster->leader_id - 1].online = true;
    cluster->members[cluster->leader_id - 1].silent = false;
}

static void print_cluster(const struct roles_cluster *cluster)
{
    for (size_t i = 0; i < cluster->n_members; i++) {
        const struct roles_member *member = &cluster->members[i];

        print_message("%s%c%s%s%s%s%s%s%s/%s ", member->id == cluster->leader_id ? "*" : "",
                      "VBS"[member->role], member -> online ? "" : "-",
                      member->is_awaited  ? "ea"
                      : member->evacuated ? "e"
                                          : "",
                      member->client_only ? "c" : "", member->leaving ? "l" : "",
                      member->disk_full ? "f" : "", member->stalled ? "s" : "",
                      member->silent ? "?" : "", member->failure_domain);
    }
    print_message("\n");
}

static bool stays(const struct roles_member *member)
{
    return member->online && roles_can_store(member) && !member->evacuated && !member->leaving &&
           !member->client_only;
}

static bool can_return(const struct roles_member *member)
{
    return member->evacuated && !member->leaving && !member->client_only;
}

/* Whether a majority of the voters can agree to a change, as far as was shown just now. */
static bool can_commit(const struct roles_cluster *cluster)
{
    unsigned n_voters = 0;
    unsigned n_answering = 0;

    for (size_t i = 0; i < cluster->n_members; i++) {
        const struct roles_member *member = &cluster->members[i];

        n_voters += member->role == RAFT_VOTER;
        n_answering += member->role == RAFT_VOTER && member->online && !member->silent &&
                       roles_can_store(member);
    }
    return n_answering >= n_voters / 2 + 1;
}

static unsigned count_staying_voters(const struct roles_cluster *cluster)
{
    unsigned n = 0;

    for (size_t i = 0; i < cluster->n_members; i++) {
        n += cluster->members[i].role == RAFT_VOTER && stays(&cluster->members[i]);
    }
    return n;
}

/* Whether MEMBER is evacuated, and at most one other member could have a copy instead. */
static bool keeps_copy(const struct roles_cluster *cluster, const struct roles_member *member)
{
    unsigned n = 0;

    for (size_t i = 0; i < cluster->n_members; i++) {
        n += stays(&cluster->members[i]);
    }
    return n < 2 && can_return(member) && !member->disk_full;
}

static unsigned count_free(const struct roles_cluster *cluster)
{
    unsigned n = 0;

    for (size_t i = 0; i < cluster->n_members; i++) {
        n += cluster->members[i].role != RAFT_VOTER && stays(&cluster->members[i]);
    }
    return n;
}

/* What must hold of each change. */
static bool is_sound(const struct roles_cluster *before, const struct roles_change *change,
                     const struct roles_cluster *after, unsigned max_voters)
{
    const struct roles_member *member = &before->members[change->id - 1];
    struct roles_health old_health;
    struct roles_health new_health;

    roles_judge(before->members, before->n_members, &old_health);
    roles_judge(after->members, after->n_members, &new_health);
    if (change->action == ROLES_TRANSFER) {
        const struct roles_member *leader = &before->members[before->leader_id - 1];

        return member->role == RAFT_VOTER && stays(member) && !member->silent && !stays(leader);
    }
    if (change->role == member->role || !can_commit(before) || !can_commit(after)) {
        return false;
    }
    if (change->role < member->role) {
        bool is_needed =
            change->role == RAFT_STANDBY ? keeps_copy(before, member) : count_free(before) == 0;

        return (stays(member) || (can_return(member) && is_needed)) &&
               new_health.n_voters <= old_health.n_voters + 1;
    }
    if (member->id == before->leader_id) {
        return false;
    }
    if (member->role != RAFT_VOTER || !stays(member)) {
        return true;
    }
    /* A voter that is online and may vote: only over the limit, or as an even one, whose loss
     * costs nothing. */
    return old_health.n_voters > max_voters || new_health.survives >= old_health.survives;
}

/* What must hold when there is nothing more to do. */
static bool is_settled_well(const struct roles_cluster *cluster, unsigned max_voters)
{
    unsigned n_staying = count_staying_voters(cluster);
    struct roles_health health;
    unsigned n_free = count_free(cluster);

    roles_judge(cluster->members, cluster->n_members, &health);
    if (!roles_can_store(&cluster->members[cluster->leader_id - 1])) {
        return n_staying == 0; /* It had nobody to hand over to. */
    }
    for (size_t i = 0; i < cluster->n_members; i++) {
        const struct roles_member *member = &cluster->members[i];

        if (member->role != RAFT_VOTER && keeps_copy(cluster, member)) {
            if (member->role == RAFT_SPARE && member->online && !member->stalled) {
                return false;
            }
        } else if (member->role == RAFT_STANDBY && can_return(member) && member->stalled) {
            continue; /* It needs the log to recover. */
        } else if (member->role != RAFT_SPARE && member->id != cluster->leader_id &&
                   (member->evacuated || member->leaving || member->client_only)) {
            /* Only for lack of another voter. Of more than three, the others have a majority,
             * unless the leader had nobody to hand over to. */
            if (member->role != RAFT_VOTER || !can_return(member) || n_free > 0 ||
                health.n_voters < 3 ||
                (health.n_voters > 3 && n_staying > 0 && n_staying < health.majority)) {
                return false;
            }
        }
    }
    if (!stays(&cluster->members[cluster->leader_id - 1])) {
        return n_staying == 0 && n_free == 0;
    }
    if (health.n_voters > max_voters || !health.has_majority ||
        (health.n_voters % 2 == 0 && health.n_voters != 2)) {
        return false;
    }
    /* Nobody who is lost keeps a vote that somebody else could have. */
    return health.n_voters == health.n_voters_online || n_free == 0;
}

static bool has_silent(const struct roles_cluster *cluster)
{
    bool any = false;

    for (size_t i = 0; i < cluster->n_members; i++) {
        any |= cluster->members[i].silent;
    }
    return any;
}

static void random_clusters_settle_soundly(void **state)
{
    unsigned n_changes = 0;
    unsigned n_clusters = 0;

    (void)state;
    for (unsigned round = 0; round < 30000; round++) {
        const struct roles_config config = {.max_voters = 1 + 2 * draw(5), .max_standbys = draw(4)};
        struct roles_cluster cluster;
        struct roles_cluster start;
        bool committing;
        size_t n = 0;

        draw_cluster(&cluster);
        start = cluster;
        committing = can_commit(&cluster);
        n_clusters += committing;
        for (;; n++) {
            struct roles_cluster before = cluster;
            struct roles_change change = roles_cluster_choose(&cluster, &config);

            if (change.action == ROLES_NOTHING) {
                break;
            }
            roles_cluster_apply(&cluster, &change);
            if (!is_sound(&before, &change, &cluster, config.max_voters) ||
                n >= 4 * cluster.n_members) {
                print_cluster(&start);
                print_cluster(&before);
                fail_msg("change %zu is unsound: member %llu gets role %d (%s), max %u", n,
                         (unsigned long long)change.id, (int)change.role, change.reason,
                         config.max_voters);
            }
        }
        n_changes += (unsigned)n;
        if (committing && !has_silent(&cluster) && !is_settled_well(&cluster, config.max_voters)) {
            print_cluster(&start);
            print_cluster(&cluster);
            fail_msg("settled badly, max %u", config.max_voters);
        }
        if (!committing) {
            assert_int_equal(n, 0);
        }
    }
    assert_true(n_clusters > 10000);
    assert_true(n_changes > 30000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_clusters_settle_soundly),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
