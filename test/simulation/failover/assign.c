/* The assigner's write, on the simulated records. It takes the place of records/traffic/traffic_assign.c, and
 * the real rules/traffic/assignment.c decides. One page has all addresses. */
#include "records/traffic/traffic_assign.h"
#include "records/traffic/traffic_ties.h"
#include "rules/traffic/move_order.h"
#include "test/simulation/failover/leader.h"
#include "test/simulation/failover/store.h"

#include <stdio.h>
#include <string.h>

struct work {
    struct store_assign_request *request;
    struct state state;
    struct assignment_member members[NODES_MAX];
    struct traffic_move **moves_end;
    bool is_decided[ADDRESSES_MAX];
    bool has_changed;
};

static void *take_memory(struct work *work, size_t n, size_t size)
{
    void *memory = arena_calloc(&work->request->base.arena, n, size);
    struct error error;

    must(memory == NULL ? error_no_memory(&error) : ERROR_NONE, &error);
    return memory;
}

static const struct address *find_name(const char *name)
{
    const struct address *address = world.addresses;

    while (strcmp(address->text, name) != 0) {
        address++;
    }
    return address;
}

static void read_members(struct work *work)
{
    struct store_assign_request *r = work->request;

    r->members.n = world.n_nodes;
    FOR_NODES(node) {
        struct assignment_member *member = &work->members[node->index];
        struct traffic_member *stored = &r->members.all[node->index];

        for (size_t i = 0; i < r->n_standings; i++) {
            *member = r->standings[i].id == node->id ? r->standings[i] : *member;
        }
        member->is_evacuated = work->state.is_evacuated[node->index];
        FOR_ADDRESSES(address) {
            member->n_held += store_record(address)->holder.member_id == node->id;
        }
        *stored = (struct traffic_member){.id = node->id, .is_evacuated = member->is_evacuated};
        snprintf(stored->name, sizeof stored->name, "%s", node->name);
    }
}

static bool has_keys(const struct record *record)
{
    return record->with != NULL || record->prefers != NULL || record->stage != STAGE_NONE;
}

static void read_ties(struct work *work)
{
    struct tie *all = take_memory(work, (size_t)2 * ADDRESSES_MAX, sizeof *all);
    size_t n = 0;

    FOR_ADDRESSES(address) {
        const struct record *record = store_record(address);

        if (has_keys(record)) {
            all[n++] =
                (struct tie){.address = address->ip,
                             .with = record->with == NULL ? (struct ip){0} : record->with->ip,
                             .prefer = record->prefers == NULL ? "" : record->prefers->name,
                             .stage = record->stage,
                             .project = "default",
                             .network = ""};
        }
    }
    work->request->ties = ties_connect(all, n);
    work->request->has_read_ties = true;
}

static const char *name_of(int64_t member_id)
{
    return member_id == 0 ? "" : world_find_node(member_id)->name;
}

static void write_holder(struct work *work, const struct assignment_tied *tied, bool is_tied)
{
    const struct address *address = world_find_address(&tied->address);
    struct record *record = &work->state.records[address->index];
    const struct assignment old = record->holder;
    const struct assignment new = tied->assignment;
    bool moves = old.member_id != new.member_id;

    if (old.member_id != 0 && (moves || (new.is_stranded && !old.is_stranded))) {
        struct traffic_move *move = take_memory(work, 1, sizeof *move);

        *move = (struct traffic_move){.place = {"default", "", address->text},
                                      .ip = address->ip,
                                      .from_id = old.member_id,
                                      .from = name_of(old.member_id),
                                      .to = name_of(moves ? new.member_id : 0),
                                      .is_tied = is_tied};
        *work->moves_end = move;
        work->moves_end = &move->next;
    } else if (moves) {
        TRACE("the leader gives %s to %s", address->text, name_of(new.member_id));
    }
    work->has_changed |= moves || old.is_stranded != new.is_stranded;
    work->is_decided[address->index] = true;
    record->holder = new;
    if (new.member_id == 0 || new.is_stranded) {
        record->health = leader_expire_health(record->health);
    }
}

struct group {
    struct assignment_tied tied[ADDRESSES_MAX];
    size_t n;
    struct assignment_preferred preferred;
    bool is_tied;
};

static struct group read_group(const struct work *work, const struct address *address)
{
    const struct tie *tie = ties_find(&work->request->ties, &address->ip);
    const struct tie alone = {.address = address->ip, .group_prefer = ""};
    const struct tie *first = tie != NULL ? tie->first : &alone;
    struct group group = {.is_tied = tie != NULL};

    FOR_NODES(node) {
        if (strcmp(node->name, first->group_prefer) == 0) {
            group.preferred = (struct assignment_preferred){&node->id, 1};
        }
    }
    for (const struct tie *i = first; i != NULL; i = i->next) {
        const struct record *record = store_record(world_find_address(&i->address));

        if (record->exists) {
            group.tied[group.n++] = (struct assignment_tied){.address = i->address,
                                                             .is_staged = i->stage != STAGE_NONE,
                                                             .assignment = record->holder};
        }
    }
    return group;
}

static void assign(struct work *work, const struct address *address, bool rebalances)
{
    struct traffic_move **moves_end = work->moves_end;
    struct group group;

    if (work->is_decided[address->index] || !store_record(address)->exists) {
        return;
    }
    group = read_group(work, address);
    assignment_decide_tied(work->members, world.n_nodes, group.tied, group.n, group.preferred,
                           rebalances);
    for (size_t i = 0; i < group.n; i++) {
        write_holder(work, &group.tied[i], group.is_tied);
    }
    work->request->needs_sweep |= group.preferred.n > 0 && work->moves_end != moves_end &&
                                  group.tied[0].assignment.member_id != group.preferred.ids[0];
}

static int follow_order(struct work *work, const struct traffic_order *order, struct error *error)
{
    struct group group = read_group(work, world_find_address(&order->address));
    const char *names[NODES_MAX];
    const struct move_order facts = {.members = work->members,
                                     .names = names,
                                     .n_members = world.n_nodes,
                                     .address = order->address,
                                     .taker = order->taker,
                                     .preferred = group.preferred,
                                     .unset_prefer = ""};
    int rv;

    FOR_NODES(node) {
        names[node->index] = node->name;
    }
    rv = move_order_decide(&facts, group.tied, group.n, error);
    for (size_t i = 0; rv == ERROR_NONE && i < group.n; i++) {
        write_holder(work, &group.tied[i], group.is_tied);
    }
    return rv;
}

int store_traffic_assign(struct store_request *base, struct store_tx *tx, struct error *error)
{
    struct store_assign_request *request = (struct store_assign_request *)base;
    struct work work = {.request = request, .state = *store_head(), .moves_end = &request->moves};
    struct changes created = request->created;
    struct change change;
    int rv = ERROR_NONE;

    (void)tx;
    read_members(&work);
    read_ties(&work);
    if (request->order != NULL) {
        rv = follow_order(&work, request->order, error);
    }
    while (change_next(&created, &change)) {
        const struct address *address = find_name(change.name);

        request->needs_sweep |= ties_find(request->known_ties, &address->ip) != NULL;
        assign(&work, address, false);
    }
    if (request->cursor != NULL) {
        FOR_ADDRESSES(address) {
            assign(&work, address, request->rebalances);
        }
        request->is_last_page = true;
    }
    FOR_NODES(node) {
        request->members.all[node->index].n_held = work.members[node->index].n_held;
    }
    if (work.has_changed) {
        store_commit(&work.state);
    }
    base->revision = store_head()->revision;
    return rv;
}

/* The real files of the next three functions need a database. */

const struct traffic_member *traffic_members_find(const struct traffic_members *members, int64_t id)
{
    return id == 0 ? NULL : &members->all[world_find_node(id)->index];
}

bool traffic_members_equal(const struct traffic_members *a, const struct traffic_members *b)
{
    bool are_equal = a->n == b->n;

    for (size_t i = 0; are_equal && i < a->n; i++) {
        are_equal = a->all[i].is_evacuated == b->all[i].is_evacuated;
    }
    return are_equal;
}

bool traffic_ties_are_concerned(const struct ties *ties, const struct change *change)
{
    const struct address *address = find_name(change->name);
    const struct record *record = store_record(address);
    const struct tie *tie = ties_find(ties, &address->ip);

    if (change->type == CHANGE_DELETE) {
        return tie != NULL && tie->first->n_group > 1;
    }
    return tie != NULL || has_keys(record);
}
