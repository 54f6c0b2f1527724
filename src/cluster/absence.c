/* Checks whether the cluster can do without a member, before the member is evacuated or removed. So
 * an impossible order is refused before it changes anything. */
#include "base/buffer.h"
#include "base/clock.h"
#include "cluster/cluster_internal.h"

#include <stdio.h>
#include <string.h>

/* Time that an order waits for silent members. After cluster.offline_threshold, by default 5 s,
 * their votes go to other members or are taken away. */
#define SILENT_TIMEOUT_US (12 * UINT64_C(1000000))

/* Time that an evacuation, after it is recorded, waits until the roles have moved. Bringing a new
 * voter up to date may take longer, and continues in the background if the other voters have a
 * majority. */
#define ROLES_TIMEOUT_US (5 * UINT64_C(1000000))

static bool answers(const struct roles_member *member)
{
    return member->online && !member->silent && roles_can_store(member);
}

static const char *describe_changes(const struct absence_check *s)
{
    if (!s->has_begun) {
        return "Nothing was changed";
    }
    return s->leaving ? "An interrupted attempt may have moved votes"
                      : "An interrupted attempt may have marked the member as evacuated";
}

/* Sets the reason why the cluster can't do without the member of S. */
static void explain(const struct roles_member *members, size_t n_members,
                    const struct absence_check *s, struct error *error)
{
    struct buffer silent = {0};
    const char *name = "";
    const char *names;

    for (size_t i = 0; i < n_members; i++) {
        const struct roles_member *member = &members[i];

        if (member->id == s->id) {
            name = member->name;
        } else if (member->role == RAFT_VOTER && !answers(member)) {
            buffer_printf(&silent, "%s%s", silent.size == 0 ? "" : ", ", member->name);
        }
    }
    names = silent.size == 0 ? "" : buffer_string(&silent);
    if (names == NULL || names[0] == '\0') {
        error_set(error, ERROR_FORBIDDEN,
                  "Member \"%s\" can't be removed or evacuated, because no other member can take "
                  "its place. Restore or add a member first",
                  name);
    } else {
        error_set(error, ERROR_FORBIDDEN,
                  "Member \"%s\" can't be removed or evacuated now, because the cluster would have "
                  "no majority. These members don't answer or don't store changes: %s. %s. "
                  "Repair them first, or remove lost ones with --force",
                  name, names, describe_changes(s));
    }
    buffer_close(&silent);
}

/* An evacuated member may be stopped before a spare has proved that it stores entries. So no spare
 * may make up for a voter that has failed. */
static void distrust_spares(struct roles_member *members, size_t n_members)
{
    bool has_failed = false;

    for (size_t i = 0; i < n_members; i++) {
        has_failed |= members[i].role == RAFT_VOTER && !answers(&members[i]);
    }
    for (size_t i = 0; i < n_members && has_failed; i++) {
        members[i].silent |= members[i].role == RAFT_SPARE;
    }
}

enum absence_result absence_check_advance(struct cluster *c, struct absence_check *s,
                                          struct error *error)
{
    const struct raft_server *server = cluster_find_server(c, s->id);
    uint64_t now_us = clock_monotonic_us();
    struct roles_member members[MEMBERS_MAX];
    size_t n_members;

    if (server == NULL || server->role != RAFT_VOTER) {
        return ABSENCE_POSSIBLE; /* Writes don't need the member. */
    }
    if (s->quorum_check == 0 && s->retry_us <= now_us) {
        s->quorum_check = quorum_check_start(c);
    }
    if (s->quorum_check == 0 || c->quorum_check.n_done < s->quorum_check) {
        return ABSENCE_PENDING;
    }
    s->quorum_check = 0;
    s->retry_us = now_us + CLUSTER_HEARTBEAT_MS * UINT64_C(1000);
    n_members = reconcile_roles(c, members);
    quorum_check_mark(c, members, n_members);
    if (!s->leaving) {
        distrust_spares(members, n_members);
    }
    for (size_t i = 0; i < n_members; i++) {
        if (members[i].id == s->id) {
            members[i].evacuated = members[i].evacuated || !s->leaving;
            members[i].is_awaited = true;
            members[i].leaving = members[i].leaving || s->leaving;
        }
    }
    if (roles_allow_absence(members, n_members, c->options.own_id, &c->settings.roles, s->id)) {
        return ABSENCE_POSSIBLE;
    }
    if (now_us < s->silent_until_us) {
        return ABSENCE_PENDING;
    }
    explain(members, n_members, s, error);
    return ABSENCE_REFUSED;
}

/* -- Evacuation ---------------------------------------------------------------- */

struct absence {
    struct task_state base;
    struct absence_check check;
};

static uint64_t find_id(struct cluster *c, const char *name)
{
    const struct directory *directory = directory_get(c->options.directory);
    const struct directory_member *member = directory_by_name(directory, name);
    uint64_t id = member == NULL ? 0 : member->id;

    directory_free((struct directory *)directory);
    return id;
}

static void advance_absence(struct task_state *state)
{
    struct absence *s = (struct absence *)state;
    struct cluster *c = state->task->cluster;
    struct error error;

    if (c->leader.none_since_us != 0) {
        return; /* This member may win the election, and must then make the check. */
    }
    if (!cluster_leads(c)) {
        task_end(state, NULL); /* The order is relayed to the new leader, which checks it. */
        return;
    }
    if (!c->raft_config.known || !c->refresh.valid) {
        return; /* Advanced again when that changes. */
    }
    if (s->check.id == 0) {
        s->check.id = find_id(c, state->task->name);
        s->check.has_begun = state->task->has_begun;
        s->check.silent_until_us = clock_monotonic_us() + SILENT_TIMEOUT_US;
    }
    switch (absence_check_advance(c, &s->check, &error)) {
    case ABSENCE_PENDING:
        break;
    case ABSENCE_POSSIBLE:
        task_end(state, NULL);
        break;
    case ABSENCE_REFUSED:
        task_end(state, &error);
        break;
    }
}

void cluster_check_absence(struct cluster *c, struct cluster_task *task)
{
    task_begin(c, task, sizeof(struct absence), advance_absence);
}

struct settling {
    struct task_state base;
    uint64_t refresh_number;
    uint64_t deadline_us;
};

/* True: without member ID, no majority of the current voters has passed the last quorum check. */
static bool majority_needs(struct cluster *c, uint64_t id)
{
    struct roles_member members[MEMBERS_MAX];
    size_t n_members = reconcile_roles(c, members);
    size_t n_voters = 0;
    size_t n_others = 0;
    bool votes = false;

    quorum_check_mark(c, members, n_members);
    for (size_t i = 0; i < n_members; i++) {
        if (members[i].role == RAFT_VOTER) {
            n_voters++;
            n_others += members[i].id != id && answers(&members[i]);
            votes |= members[i].id == id;
        }
    }
    return votes && n_others <= n_voters / 2;
}

static void advance_settling(struct task_state *state)
{
    struct settling *s = (struct settling *)state;
    struct cluster *c = state->task->cluster;
    struct error error;

    if (!cluster_leads(c)) {
        error_set(&error, ERROR_NOT_LEADER, "This member is no longer the leader");
        task_end(state, &error);
        return;
    }
    if (s->refresh_number == 0) {
        state->awaits_absence = true;
        s->refresh_number = refresh_start(c);
        s->deadline_us = clock_monotonic_us() + ROLES_TIMEOUT_US;
        snprintf(state->waits_for, sizeof state->waits_for,
                 "The roles of member \"%s\" haven't moved yet. Repeat the evacuation before you "
                 "stop it",
                 state->task->name);
    }
    if ((s->deadline_us <= clock_monotonic_us() &&
         !majority_needs(c, find_id(c, state->task->name))) ||
        (c->refresh.n_done >= s->refresh_number && c->raft_config.known &&
         !c->raft_config.ordering && !reconcile_is_due(c))) {
        task_end(state, NULL);
    }
}

void cluster_settle(struct cluster *c, struct cluster_task *task)
{
    task_begin(c, task, sizeof(struct settling), advance_settling);
}
