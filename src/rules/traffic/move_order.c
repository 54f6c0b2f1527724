#include "rules/traffic/move_order.h"

#include "rules/text.h"
#include "rules/traffic/lease_finding.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

struct group {
    const struct move_order *order;
    const struct assignment_tied *tied;
    size_t n_tied;
    struct assignment current; /* Of the order's address. */
};

/* Returns the index of the member with ID, or n_members. */
static size_t find_id(const struct move_order *order, int64_t id)
{
    size_t i = 0;

    while (i < order->n_members && order->members[i].id != id) {
        i++;
    }
    return i;
}

/* MEMBER is serving. Returns why clients of TIED would fail there, or NULL. */
static const char *find_fault(const struct assignment_member *member,
                              const struct assignment_tied *tied)
{
    const struct lease *lease = member->lease;
    const char *text;

    if (member->is_too_old || (member->is_outdated && tied->has_additions)) {
        return "Its lbtrafficd is too old for the record. Upgrade it";
    }
    if (!assignment_has_fault(member, &tied->address)) {
        return lease->body.omits_unfit || lease_omits_gateway(lease, &tied->address)
                   ? "It has more faults than it can report. See `lbctl status`"
                   : NULL;
    }
    text = lease_find_fault(lease, &tied->address);
    if (text != NULL) {
        return text;
    }
    return lease_is_unannounced(lease, &tied->address)
               ? "No router learns of the address from it. See `lbctl status`"
               : "It has no working interface for the address. See `lbctl status`";
}

/* Returns why MEMBER takes no address at all, or NULL. */
static const char *find_absence(const struct assignment_member *member)
{
    if (member->is_evacuated) {
        return "It is evacuated. `lbctl cluster restore` ends that";
    }
    switch (member->standing) {
    case STANDING_SERVING:
        return NULL;
    case STANDING_KEEPING:
        return member->is_starting ? "Its lbtrafficd is starting"
                                   : "Its lbtrafficd doesn't report to the leader";
    case STANDING_LEAVING:
        return "Its lbtrafficd has stopped";
    case STANDING_LOST:
        break;
    }
    return "It is down, or its lbtrafficd can serve no address. See `lbctl status`";
}

/* A stranded address of the group has no clients to lose, so it keeps no other one from moving. */
static bool counts(const struct group *group, const struct assignment_tied *tied)
{
    return !tied->assignment.is_stranded || ip_compare(&tied->address, &group->order->address) == 0;
}

/* ERROR_CONFLICT: the member at INDEX can't take GROUP. */
static int check_member(const struct group *group, size_t index, struct error *error)
{
    const struct assignment_member *member = &group->order->members[index];
    const char *name = group->order->names[index];
    const char *cause = find_absence(member);

    if (cause != NULL) {
        return error_set(error, ERROR_CONFLICT, "%s can't take %s: %s", name,
                         IP_TEXT(&group->order->address), cause);
    }
    for (size_t i = 0; i < group->n_tied; i++) {
        const struct assignment_tied *tied = &group->tied[i];
        const bool is_named = ip_compare(&tied->address, &group->order->address) == 0;

        cause = counts(group, tied) ? find_fault(member, tied) : NULL;
        if (cause != NULL) {
            return error_set(
                error, ERROR_CONFLICT, "%s can't take %s%s: %s", name, IP_TEXT(&tied->address),
                is_named ? "" : ", which " TIES_WITH_KEY " ties to the address", cause);
        }
    }
    return ERROR_NONE;
}

static bool can_take(const struct group *group, size_t index)
{
    struct error ignored;

    return check_member(group, index, &ignored) == ERROR_NONE;
}

/* Returns the index of the member to which traffic.prefer moves GROUP, or n_members. A holder whose
 * lease is only late counts, because the leader still leaves the group there. */
static size_t find_preferred(const struct group *group)
{
    const struct move_order *order = group->order;

    for (size_t i = 0; i < order->preferred.n; i++) {
        const size_t index = find_id(order, order->preferred.ids[i]);
        const struct assignment_member *member = &order->members[index];

        if (index < order->n_members &&
            (can_take(group, index) ||
             (member->id == group->current.member_id && member->standing == STANDING_KEEPING &&
              !member->is_evacuated))) {
            return index;
        }
    }
    return order->n_members;
}

/* Chooses the preferred member, or else the one with the fewest addresses. */
static int choose_other(const struct group *group, size_t *ret_index, struct error *error)
{
    const struct move_order *order = group->order;
    const size_t preferred = find_preferred(group);
    char causes[ERROR_MESSAGE_SIZE] = "";
    size_t best = order->n_members;

    for (size_t i = 0; i < order->n_members; i++) {
        const size_t size = strlen(causes);
        struct error refusal;

        if (order->members[i].id == group->current.member_id) {
            continue;
        }
        if (check_member(group, i, &refusal) != ERROR_NONE) {
            /* The message ends at its limit, and then lacks the last members. */
            snprintf(causes + size, sizeof causes - size, ". %.600s", refusal.message);
        } else if (best == order->n_members || i == preferred ||
                   (best != preferred && order->members[i].n_held < order->members[best].n_held)) {
            best = i;
        }
    }
    *ret_index = best;
    if (best < order->n_members) {
        return ERROR_NONE;
    }
    return error_set(error, ERROR_CONFLICT, "%s%s",
                     causes[0] == '\0' ? "There is no other member that could take the address"
                                       : "No other member can take the address",
                     causes);
}

static int find_name(const struct move_order *order, size_t *ret_index, struct error *error)
{
    *ret_index = 0;
    while (*ret_index < order->n_members && strcmp(order->names[*ret_index], order->taker) != 0) {
        ++*ret_index;
    }
    if (*ret_index < order->n_members) {
        return ERROR_NONE;
    }
    error_set(error, ERROR_INVALID, "The cluster has no member %s. See `lbctl cluster list`",
              TEXT_QUOTED(order->taker));
    return error_in_field(error, "member");
}

static bool is_at(const struct group *group, int64_t member_id)
{
    bool is = !group->current.is_stranded;

    for (size_t i = 0; i < group->n_tied; i++) {
        is &= group->tied[i].assignment.member_id == member_id;
    }
    return is;
}

/* ERROR_CONFLICT: the leader would move GROUP away from the member at INDEX. */
static int check_stay(const struct group *group, size_t index, struct error *error)
{
    const struct move_order *order = group->order;
    const size_t preferred = find_preferred(group);

    if (preferred == index || preferred == order->n_members) {
        return ERROR_NONE;
    }
    return error_set(error, ERROR_CONFLICT,
                     "%s wouldn't stay on %s, because " TIES_PREFER_KEY
                     " would move it to %s. Change that key, or remove it with `%s`. For "
                     "maintenance, use `lbctl cluster evacuate %s`",
                     IP_TEXT(&order->address), order->names[index], order->names[preferred],
                     order->unset_prefer, order->names[preferred]);
}

int move_order_decide(const struct move_order *order, struct assignment_tied *tied, size_t n_tied,
                      struct error *error)
{
    struct group group = {.order = order, .tied = tied, .n_tied = n_tied};
    const struct assignment_member *taker;
    size_t index;
    int rv;

    assert(n_tied > 0);
    for (size_t i = 0; i < n_tied; i++) {
        if (ip_compare(&tied[i].address, &order->address) == 0) {
            group.current = tied[i].assignment;
        }
        if (tied[i].is_staged) {
            return error_set(error, ERROR_CONFLICT,
                             "%s is staged, so it follows the other program that has it. Move it "
                             "with that program, or run `lbctl take-over` first",
                             IP_TEXT(&tied[i].address));
        }
    }
    rv = order->taker != NULL ? find_name(order, &index, error)
                              : choose_other(&group, &index, error);
    if (rv != ERROR_NONE || is_at(&group, order->members[index].id)) {
        return rv;
    }
    rv = check_member(&group, index, error);
    rv = rv != ERROR_NONE ? rv : check_stay(&group, index, error);
    taker = &order->members[index];
    for (size_t i = 0; rv == ERROR_NONE && i < n_tied; i++) {
        const bool is_stranded = find_fault(taker, &tied[i]) != NULL;

        /* As a stranded holder, an outdated member would serve a record that it misreads. */
        tied[i].assignment = taker->is_outdated && tied[i].has_additions
                                 ? (struct assignment){0}
                                 : (struct assignment){taker->id, is_stranded};
    }
    return rv;
}
