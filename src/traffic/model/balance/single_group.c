#include "traffic/model/balance/single_group.h"

#include "base/compare.h"
#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static int compare_names(const void *left, const void *right)
{
    return strcmp(*(const char *const *)left, *(const char *const *)right);
}

char *single_group_join_names(const struct service_port *port, char *const *backends)
{
    const char **names = xcalloc(port->n_targets + 1, sizeof *names);
    struct buffer text = {0};
    char *result;

    for (size_t i = 0; i < port->n_targets; i++) {
        names[i] = backends[port->targets[i].backend];
    }
    qsort(names, port->n_targets, sizeof *names, compare_names);
    for (size_t i = 0; i < port->n_targets; i++) {
        /* A name may contain any separator, so its length comes first. */
        buffer_printf(&text, "%zu:%s", strlen(names[i]), names[i]);
    }
    result = xstrdup(xalloc_string(&text));
    buffer_close(&text);
    free(names);
    return result;
}

static bool have_same_record(const struct single_member *a, const struct single_member *b)
{
    return a->facts.service == b->facts.service;
}

/* The ports of a record may ask for different roles. So a port with a role check belongs only to the
 * same listen port of a tied record. */
static bool belong_together(const struct single_member *a, const struct single_member *b)
{
    const struct service_port *one = a->facts.port;
    const struct service_port *other = b->facts.port;

    if (one->n_targets == 0 || one->n_targets != other->n_targets) {
        return false;
    }
    if (single_port_asks_role(&a->facts) || single_port_asks_role(&b->facts)) {
        return single_port_asks_role(&a->facts) && single_port_asks_role(&b->facts) &&
               one->protocol == other->protocol && one->first == other->first &&
               strcmp(a->names, b->names) == 0;
    }
    return have_same_record(a, b) ? service_ports_have_same_hosts(one, other)
                                  : strcmp(a->names, b->names) == 0;
}

/* Returns GROUP's N if MEMBER isn't in it. */
static size_t index_of(const struct single_group *group, const struct single_member *member)
{
    size_t i = 0;

    while (i < group->n && group->members[i] != member) {
        i++;
    }
    return i;
}

/* False: GROUP is too small. */
static bool collect(struct single_member *all, size_t n_all, struct single_member *first,
                    bool takes_tied, struct single_group *group)
{
    group->members[0] = first;
    group->n = 1;
    for (size_t i = 0; i < group->n; i++) {
        for (struct single_member *other = all; other < all + n_all; other++) {
            if (!(takes_tied || have_same_record(first, other)) ||
                !belong_together(group->members[i], other) || index_of(group, other) < group->n) {
                continue;
            }
            if (group->n == SINGLE_GROUP_MAX) {
                return false;
            }
            group->members[group->n++] = other;
        }
    }
    return true;
}

void single_group_find(struct single_member *all, size_t n_all, struct single_member *member,
                       struct single_group *ret_group)
{
    const bool fits = collect(all, n_all, member, true, ret_group) ||
                      collect(all, n_all, member, false, ret_group);

    assert(fits);
}

static const struct target *get_chosen(const struct single_member *member)
{
    return single_port_find_target(member->single, member->facts.service, member->facts.port);
}

/* Rates TARGET among the targets of MEMBER on one host; higher is better. */
static unsigned rate(const struct single_member *member, const struct target *target)
{
    return 2U * single_port_is_ready(&member->facts, target) + (target == get_chosen(member));
}

/* Returns the target of TO that is on the same server as TARGET of FROM. The two belong together. */
static const struct target *translate(const struct single_member *from, const struct target *target,
                                      const struct single_member *to)
{
    const struct service_port *port = to->facts.port;
    const struct target *best = NULL;

    for (const struct target *each = port->targets; each < port->targets + port->n_targets;
         each++) {
        const bool is_same =
            have_same_record(from, to)
                ? ip_compare(&each->address, &target->address) == 0
                : strcmp(to->backends[each->backend], from->backends[target->backend]) == 0;

        if (is_same && (best == NULL || rate(to, each) > rate(to, best))) {
            best = each;
        }
    }
    assert(best != NULL);
    return best;
}

/* Stores each member's target on the server that the member with the index FIRST has chosen. False:
 * that member has no chosen target. */
static bool spread(const struct single_group *group, size_t first,
                   const struct target **out_targets)
{
    size_t reached[SINGLE_GROUP_MAX] = {first};
    size_t n_reached = 1;

    for (size_t i = 0; i < group->n; i++) {
        out_targets[i] = NULL;
    }
    out_targets[first] = get_chosen(group->members[first]);
    for (size_t at = 0; out_targets[first] != NULL && at < n_reached; at++) {
        const struct single_member *from = group->members[reached[at]];

        for (size_t i = 0; i < group->n; i++) {
            if (out_targets[i] == NULL && belong_together(from, group->members[i])) {
                out_targets[i] = translate(from, out_targets[reached[at]], group->members[i]);
                reached[n_reached++] = i;
            }
        }
    }
    assert(out_targets[first] == NULL || n_reached == group->n);
    return out_targets[first] != NULL;
}

static uint64_t get_serving_us(const struct single_port *single)
{
    return single->state == SINGLE_SERVING ? single->serving_us : UINT64_MAX;
}

/* The port that has served longest comes first, so that one which is back from an outage doesn't move
 * it. */
static int compare_members(const void *left, const void *right)
{
    const struct single_member *a = *(struct single_member *const *)left;
    const struct single_member *b = *(struct single_member *const *)right;
    int order = COMPARE_NUMBERS(single_port_is_provisional(a->single),
                                single_port_is_provisional(b->single));

    order =
        order != 0 ? order : COMPARE_NUMBERS(get_serving_us(a->single), get_serving_us(b->single));
    order = order != 0 ? order : ip_compare(&a->facts.service->address, &b->facts.service->address);
    return order != 0 ? order : COMPARE_NUMBERS(a->facts.port->index, b->facts.port->index);
}

static void sort(struct single_group *group)
{
    qsort(group->members, group->n, sizeof(struct single_member *), compare_members);
}

void single_group_advise(struct single_group *group, struct single_member *member)
{
    struct single_port *single = member->single;

    if (single->state == SINGLE_FOLLOWING) {
        single->is_added = false;
        for (size_t i = 0; single->choice.generation == 0 && i < group->n; i++) {
            single->is_added |= group->members[i]->single->choice.generation != 0;
        }
    }
    if (single->state != SINGLE_SEARCHING) {
        return;
    }
    sort(group);
    for (size_t i = 0; i < group->n; i++) {
        const struct target *targets[SINGLE_GROUP_MAX];

        if (!single_port_is_undecided(group->members[i]->single) && spread(group, i, targets) &&
            targets[index_of(group, member)] != get_chosen(member)) {
            member->facts.preferred = &targets[index_of(group, member)]->address;
            return;
        }
    }
}

bool single_group_choose(struct single_group *group,
                         const struct target *out_targets[SINGLE_GROUP_MAX])
{
    bool has_firm = false;

    sort(group);
    for (size_t i = 0; i < group->n; i++) {
        const struct single_port *single = group->members[i]->single;
        bool is_candidate;
        bool is_ready = true;

        if (single_port_is_provisional(single) && has_firm) {
            break;
        }
        has_firm |= single->choice.generation != 0 && !single_port_is_provisional(single);
        is_candidate = spread(group, i, out_targets);
        for (size_t k = 0; is_candidate && k < group->n; k++) {
            is_candidate = single_port_is_candidate(&group->members[k]->facts, out_targets[k]);
            is_ready &= single_port_is_ready(&group->members[k]->facts, out_targets[k]);
        }
        /* Wait for its pending probes, or the fastest answer would decide instead of the order. */
        if (is_candidate) {
            return is_ready;
        }
    }
    return false;
}

const struct single_member *single_group_find_apart(const struct single_group *group,
                                                    const struct single_member *member)
{
    const struct target *targets[SINGLE_GROUP_MAX];

    if (member->single->state != SINGLE_SERVING ||
        !spread(group, index_of(group, member), targets)) {
        return NULL;
    }
    for (size_t i = 0; i < group->n; i++) {
        const struct single_member *other = group->members[i];

        if (other->single->state == SINGLE_SERVING &&
            !single_port_has_chosen(other->single, &other->facts, targets[i])) {
            return other;
        }
    }
    return NULL;
}
