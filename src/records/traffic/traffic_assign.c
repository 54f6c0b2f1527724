#include "records/traffic/traffic_assign.h"

#include "entity/traffic.queries.h"
#include "records/traffic/move_reason.h"
#include "records/traffic/traffic_health.h"
#include "records/traffic/traffic_records.h"
#include "records/traffic/traffic_ties.h"
#include "rules/records/network.h"
#include "rules/records/project.h"
#include "rules/text.h"
#include "rules/traffic/move_order.h"
#include "store/schema.h"
#include "store/upgrade.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

/* Beyond so many bytes of changes a request takes no further address, because groups can make a page
 * much larger. */
#define CHANGES_SIZE_MAX ((size_t)256 * 1024)

/* A served address. */
struct item {
    const struct address_state *row;
    struct network network;
    const char *misread; /* See traffic_records_find_misread(). */
    bool is_tied;
};

struct work {
    struct store_assign_request *request;
    struct store_tx *tx;
    struct traffic_move **moves_end;
    struct assignment_member members[MEMBERS_MAX]; /* In the order of request->members. */
    struct network network;                        /* The last one that was needed. */
    bool has_network;
    bool *is_decided;   /* For each of request->ties: its group is. */
    bool has_outdated;  /* A member is outdated, so the records matter. */
    bool is_damaged;    /* NETWORK doesn't decode. Its addresses are left as they are. */
    const char *reason; /* The last one that log_reason() has logged, or "". */
};

static int prepare_members(struct work *work, struct error *error)
{
    struct store_assign_request *r = work->request;
    int rv = traffic_members_read(work->tx, r->own_id, &r->members, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (!r->recounts && traffic_members_equal(&r->members, r->known)) {
        r->members = *r->known;
    } else {
        rv = traffic_members_count(work->tx, true, &r->members, error);
    }
    for (size_t i = 0; i < r->members.n; i++) {
        const struct traffic_member *stored = &r->members.all[i];
        struct assignment_member *member = &work->members[i];

        for (size_t j = 0; j < r->n_standings; j++) {
            if (r->standings[j].id == stored->id) {
                *member = r->standings[j];
            }
        }
        member->id = stored->id;
        member->is_evacuated = stored->is_evacuated;
        member->n_held = stored->n_held;
        work->has_outdated |= member->is_outdated;
    }
    return rv;
}

static int select_network(struct work *work, int64_t id, struct error *error)
{
    int rv;

    if (work->has_network && work->network.id == id) {
        return ERROR_NONE;
    }
    rv = traffic_records_get_network(work->tx, id, &work->network, error);
    work->network.id = id;
    work->has_network = true;
    work->is_damaged = rv == ERROR_CORRUPT;
    return work->is_damaged ? ERROR_NONE : rv;
}

static int expire_health(struct work *work, const struct address_state *row, struct error *error)
{
    return row->has_health ? store_health_expire(work->tx, &work->network, row->address, error)
                           : ERROR_NONE;
}

/* Gives the next change of a holder the reason of MOVE in the history; none if MOVE is NULL. A failover
 * moves many addresses for one reason, so only a new one is logged. */
static int log_reason(struct work *work, const struct traffic_move *move, struct error *error)
{
    const char *reason = "";
    struct change change;

    if (move != NULL) {
        reason = arena_printf(work->tx->arena, "The address %s %s. %s",
                              move->to[0] != '\0' ? "has left" : "is no longer served by",
                              strcmp(move->from, "none") != 0 ? move->from : "this server",
                              move_reason_find(move, work->request));
    }
    if (reason == NULL) {
        return error_no_memory(error);
    }
    if (strcmp(reason, work->reason) == 0) {
        return ERROR_NONE;
    }
    work->reason = reason;
    change = change_of_reason(reason);
    return store_tx_log(work->tx, &change, error);
}

/* Writes WANTED, which has a member, unless ROW has it already. MOVE may be NULL. */
static int write_holder(struct work *work, const struct address_state *row,
                        struct assignment wanted, const struct traffic_move *move,
                        struct error *error)
{
    struct store_assign_request *r = work->request;
    bool has_holder = row->has_holder;
    bool stays = row->member_id == wanted.member_id;
    bool was_stranded = row->is_stranded;
    const struct traffic_holder former = {
        .member_id = row->member_id,
        .member = row->member,
        .since = row->since,
        .stranded = was_stranded,
        .revision = row->revision,
    };
    struct traffic_holder holder = {
        .network_id = work->network.id,
        .listen_address = row->address,
        .member_id = wanted.member_id,
        .member = traffic_members_find(&r->members, wanted.member_id)->name,
        .since = stays ? row->since : r->now_s,
        .stranded = wanted.is_stranded,
    };
    int rv = ERROR_NONE;

    if (!stays || was_stranded != wanted.is_stranded || strcmp(row->member, holder.member) != 0) {
        rv = log_reason(work, move, error);
        if (rv == ERROR_NONE) {
            rv = traffic_records_put_holder(work->tx, &work->network, has_holder ? &former : NULL,
                                            &holder, error);
        }
    }
    return rv != ERROR_NONE || !wanted.is_stranded ? rv : expire_health(work, row, error);
}

/* MOVE may be NULL. */
static int delete_holder(struct work *work, const struct address_state *row,
                         const struct traffic_move *move, struct error *error)
{
    int rv = expire_health(work, row, error);

    if (rv != ERROR_NONE || !row->has_holder) {
        return rv;
    }
    rv = log_reason(work, move, error);
    return rv != ERROR_NONE
               ? rv
               : traffic_records_delete_holder(work->tx, &work->network, row->address, error);
}

/* Notes that the address IP of ITEM has left its holder for TAKER_ID, which may be 0. */
static int note_move(struct work *work, const struct item *item, const struct ip *ip,
                     int64_t taker_id, const struct traffic_move **ret_move, struct error *error)
{
    const struct address_state *row = item->row;
    const struct traffic_member *taker = traffic_members_find(&work->request->members, taker_id);
    struct traffic_move *move = arena_alloc(work->tx->arena, sizeof *move);

    if (move == NULL) {
        return error_no_memory(error);
    }
    *move = (struct traffic_move){
        .place = {work->network.project_name, work->network.name, row->address},
        .ip = *ip,
        .from_id = row->member_id,
        .from = row->member,
        .to = taker != NULL ? taker->name : "",
        .is_tied = item->is_tied};
    for (size_t i = 0; i < work->request->members.n; i++) {
        if (work->members[i].id == move->from_id && work->members[i].is_outdated) {
            move->misread = item->misread;
        }
    }
    *work->moves_end = move;
    work->moves_end = &move->next;
    *ret_move = move;
    return ERROR_NONE;
}

static int delete_records(struct work *work, const struct address_state *row, struct error *error)
{
    int rv;

    if (!row->has_holder && !row->has_health) {
        return ERROR_NONE;
    }
    rv = log_reason(work, NULL, error);
    return rv != ERROR_NONE ? rv
                            : traffic_records_delete(work->tx, &work->network, row->address, error);
}

/* The network of ROW is selected. */
static bool is_served(const struct work *work, const struct address_state *row)
{
    return !work->is_damaged && row->has_record && work->network.name != NULL &&
           network_is_served(&work->network);
}

/* ROW has the address IP, and is served. Its network is selected. */
static int read_item(struct work *work, const struct address_state *row, const struct ip *ip,
                     struct item *ret_item, struct assignment_tied *ret_tied, struct error *error)
{
    int rv = ERROR_NONE;

    *ret_item = (struct item){.row = row, .network = work->network};
    if (work->has_outdated) {
        rv = traffic_records_find_misread(work->tx, &work->network, row->address,
                                          &ret_item->misread, error);
    }
    *ret_tied = (struct assignment_tied){.address = *ip,
                                         .has_additions = ret_item->misread != NULL,
                                         .assignment = {row->member_id, row->is_stranded}};
    return rv;
}

/* Selects the network of ITEM, and stores the assignment of TIED. */
static int write_item(struct work *work, const struct item *item,
                      const struct assignment_tied *tied, struct error *error)
{
    const struct assignment wanted = tied->assignment;
    const struct address_state *row = item->row;
    int64_t holder_id = row->member_id;
    const struct traffic_move *move = NULL;
    int rv = ERROR_NONE;

    work->network = item->network;
    work->is_damaged = false;
    /* The address stays with a removed holder until a member can take it. */
    if (wanted.member_id != 0 &&
        traffic_members_find(&work->request->members, wanted.member_id) == NULL) {
        assert(wanted.member_id == holder_id);
        return ERROR_NONE;
    }
    if (holder_id != 0 && wanted.member_id != holder_id) {
        rv = note_move(work, item, &tied->address, wanted.member_id, &move, error);
    } else if (holder_id != 0 && wanted.is_stranded && !row->is_stranded) {
        rv = note_move(work, item, &tied->address, 0, &move, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    return wanted.member_id != 0 ? write_holder(work, row, wanted, move, error)
                                 : delete_holder(work, row, move, error);
}

static int read_row(struct work *work, int64_t network_id, const char *address,
                    const struct address_state **ret_row, struct error *error)
{
    struct store_tx *tx = work->tx;
    struct address_state *row = arena_alloc(tx->arena, sizeof *row);

    *ret_row = row;
    return row == NULL
               ? error_no_memory(error)
               : query_traffic_address_one(tx->db, network_id, address, tx->arena, row, error);
}

/* Finds the row of the served record with the address IP, and selects its network. *RET_ROW is NULL if
 * there is none. */
static int find_row(struct work *work, const struct ip *ip, const struct address_state **ret_row,
                    struct error *error)
{
    const char *address = IP_TEXT(ip);
    int64_t *ids = NULL;
    size_t n_ids = 0;
    int rv = traffic_ties_find_networks(work->tx, ip, &ids, &n_ids, error);

    *ret_row = NULL;
    for (size_t i = 0; rv == ERROR_NONE && *ret_row == NULL && i < n_ids; i++) {
        const struct address_state *row = NULL;

        rv = select_network(work, ids[i], error);
        rv = rv != ERROR_NONE ? rv : read_row(work, ids[i], address, &row, error);
        *ret_row = rv == ERROR_NONE && is_served(work, row) ? row : NULL;
    }
    return rv;
}

/* Finds the members in NAMES, a value of traffic.prefer. */
static int find_preferred(const struct work *work, const char *names,
                          int64_t out_ids[TIES_PREFERRED_MAX], size_t *ret_n, struct error *error)
{
    struct text_list list;
    const char *name;

    *ret_n = 0;
    if (!text_list_init(&list, names)) {
        return error_no_memory(error);
    }
    while (*ret_n < TIES_PREFERRED_MAX && (name = text_list_next(&list)) != NULL) {
        const struct traffic_member *member =
            traffic_members_find_name(&work->request->members, name);

        if (member != NULL) {
            out_ids[(*ret_n)++] = member->id;
        }
    }
    text_list_close(&list);
    return ERROR_NONE;
}

/* The served addresses of a group. */
struct group {
    struct item *items;
    struct assignment_tied *tied;
    size_t n;
    struct assignment_preferred preferred; /* Points to IDS. */
    int64_t ids[TIES_PREFERRED_MAX];
};

/* FIRST is that of the group. */
static int read_group(struct work *work, const struct tie *first, struct group *group,
                      struct error *error)
{
    int rv;

    *group =
        (struct group){.items = arena_calloc(work->tx->arena, first->n_group, sizeof *group->items),
                       .tied = arena_calloc(work->tx->arena, first->n_group, sizeof *group->tied),
                       .preferred.ids = group->ids};
    if (group->items == NULL || group->tied == NULL) {
        return error_no_memory(error);
    }
    rv = find_preferred(work, first->group_prefer, group->ids, &group->preferred.n, error);
    for (const struct tie *tie = first; rv == ERROR_NONE && tie != NULL; tie = tie->next) {
        const struct address_state *row;

        rv = find_row(work, &tie->address, &row, error);
        if (rv == ERROR_NONE && row != NULL) {
            rv = read_item(work, row, &tie->address, &group->items[group->n],
                           &group->tied[group->n], error);
            group->tied[group->n].is_staged = tie->stage != STAGE_NONE;
            group->items[group->n++].is_tied = true;
        }
    }
    return rv;
}

static int assign_group(struct work *work, const struct tie *first, bool rebalances,
                        struct error *error)
{
    struct store_assign_request *r = work->request;
    struct traffic_move **moves_end = work->moves_end;
    struct group group;
    int rv = read_group(work, first, &group, error);

    if (rv != ERROR_NONE || group.n == 0) {
        return rv;
    }
    assignment_decide_tied(work->members, r->members.n, group.tied, group.n, group.preferred,
                           rebalances);
    for (size_t i = 0; rv == ERROR_NONE && i < group.n; i++) {
        rv = write_item(work, &group.items[i], &group.tied[i], error);
    }
    /* A forced move may have passed a preferred member over. */
    r->needs_sweep |= group.preferred.n > 0 && work->moves_end != moves_end &&
                      group.tied[0].assignment.member_id != group.ids[0];
    return rv;
}

static int assign(struct work *work, const struct address_state *row, bool rebalances,
                  struct error *error)
{
    struct store_assign_request *r = work->request;
    struct assignment_tied alone;
    const struct tie *tie;
    struct item item;
    struct ip ip;
    int rv = select_network(work, row->network_id, error);

    if (rv != ERROR_NONE || work->is_damaged) {
        return rv;
    }
    if (!is_served(work, row) || !ip_parse(row->address, &ip)) {
        return delete_records(work, row, error);
    }
    tie = ties_find(&r->ties, &ip);
    if (tie != NULL) {
        bool *is_decided = &work->is_decided[tie->first - r->ties.all];

        rv = *is_decided ? ERROR_NONE : assign_group(work, tie->first, rebalances, error);
        *is_decided = true;
        return rv;
    }
    rv = read_item(work, row, &ip, &item, &alone, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    assignment_decide_tied(work->members, r->members.n, &alone, 1, (struct assignment_preferred){0},
                           rebalances);
    return write_item(work, &item, &alone, error);
}

/* Takes the ties from the records if READS, and else keeps those of the request. */
static int prepare_ties(struct work *work, bool reads, struct error *error)
{
    struct store_assign_request *r = work->request;
    int rv = reads ? traffic_ties_read(work->tx, &r->ties, error) : ERROR_NONE;

    r->has_read_ties = reads;
    work->is_decided = arena_calloc(work->tx->arena, r->ties.n + 1, sizeof *work->is_decided);
    return rv == ERROR_NONE && work->is_decided == NULL ? error_no_memory(error) : rv;
}

/* KNOWN may be NULL. */
static bool has_same_keys(const struct tie *known, const struct tie *stored)
{
    if (known == NULL) {
        return stored->with.family == 0 && stored->prefer[0] == '\0' && stored->stage == STAGE_NONE;
    }
    return ip_compare(&known->with, &stored->with) == 0 &&
           strcmp(known->prefer, stored->prefer) == 0 && known->stage == stored->stage;
}

static int assign_created(struct work *work, const struct change *change, struct error *error)
{
    struct store_assign_request *r = work->request;
    const struct address_state *row = NULL;
    struct tie stored[2] = {{.prefer = ""}}; /* ties_connect() wants room for two. */
    const struct tie *known;
    int64_t network_id;
    struct ip ip;
    int rv = traffic_records_find_network(work->tx, change->project, change->network, &network_id,
                                          error);

    if (rv != ERROR_NONE) {
        return rv == ERROR_NOT_FOUND ? ERROR_NONE : rv;
    }
    known = ip_parse(change->name, &ip) ? ties_find(r->known_ties, &ip) : NULL;
    rv = traffic_ties_read_one(work->tx, network_id, change->name, stored, error);
    if (rv == ERROR_NONE && !has_same_keys(known, stored)) {
        /* An address that only prefers members is its own group, so the others needn't be read. The
         * known ties may lack it until the next sweep reads them: no sweep is under way, and
         * HAS_PREFER is set already. */
        if (known == NULL && stored->with.family == 0 && stored->stage == STAGE_NONE &&
            r->known_ties->has_prefer && r->cursor == NULL && !r->has_read_ties) {
            return assign_group(work, ties_connect(stored, 1).all, false, error);
        }
        /* The group that it has left may have better members now. */
        r->needs_sweep |= known != NULL;
        rv = r->has_read_ties ? ERROR_NONE : prepare_ties(work, true, error);
    }
    rv = rv != ERROR_NONE ? rv : read_row(work, network_id, change->name, &row, error);
    return rv != ERROR_NONE ? rv : assign(work, row, false, error);
}

static bool is_full(const struct work *work)
{
    return store_tx_changes(work->tx).size > CHANGES_SIZE_MAX;
}

static int assign_page(struct work *work, struct error *error)
{
    struct store_assign_request *r = work->request;
    struct store_tx *tx = work->tx;
    struct address_state_list rows = {0};
    size_t n = 0;
    int rv = query_traffic_address_page(tx->db, r->cursor->network_id, r->cursor->address,
                                        TRAFFIC_PAGE_ADDRESSES, tx->arena, &rows, error);

    r->next = *r->cursor;
    for (; rv == ERROR_NONE && n < rows.n_objects && !is_full(work); n++) {
        const struct address_state *row = &rows.objects[n];

        r->next.network_id = row->network_id;
        snprintf(r->next.address, sizeof r->next.address, "%s", row->address);
        rv = assign(work, row, r->rebalances, error);
    }
    r->is_last_page = n == rows.n_objects && n < TRAFFIC_PAGE_ADDRESSES;
    return rv;
}

/* Writes the command that removes traffic.prefer from the record that gives it to the group of FIRST. */
static void describe_unset(const struct tie *first, char *out, size_t size)
{
    const struct tie *tie = first;
    bool is_default;

    while (tie->prefer[0] == '\0') {
        tie = tie->next;
    }
    is_default = strcmp(tie->project, PROJECT_DEFAULT) == 0;
    snprintf(out, size, "lbctl %s unset %s %s " TIES_PREFER_KEY "%s%s", tie->kind, tie->network,
             IP_TEXT(&tie->address), is_default ? "" : " --project ",
             is_default ? "" : tie->project);
}

static int follow_order(struct work *work, struct error *error)
{
    struct store_assign_request *r = work->request;
    struct traffic_order *order = r->order;
    const struct tie *tie = ties_find(&r->ties, &order->address);
    const struct tie alone = {.address = order->address, .n_group = 1, .group_prefer = ""};
    const struct tie *first = tie != NULL ? tie->first : &alone;
    const char *names[MEMBERS_MAX];
    char unset[ERROR_MESSAGE_SIZE / 2] = "";
    struct group group;
    int rv = read_group(work, first, &group, error);

    if (rv == ERROR_NONE && group.n == 0) {
        rv = error_set(error, ERROR_CONFLICT, "No member can hold the address: it isn't served");
    }
    if (rv == ERROR_NONE && group.preferred.n > 0) {
        describe_unset(first, unset, sizeof unset);
    }
    for (size_t i = 0; i < r->members.n; i++) {
        names[i] = r->members.all[i].name;
    }
    if (rv == ERROR_NONE) {
        const struct move_order facts = {.members = work->members,
                                         .names = names,
                                         .n_members = r->members.n,
                                         .address = order->address,
                                         .taker = order->taker,
                                         .preferred = group.preferred,
                                         .unset_prefer = unset};

        rv = move_order_decide(&facts, group.tied, group.n, error);
    }
    order->n_moved = 0;
    for (size_t i = 0; rv == ERROR_NONE && i < group.n; i++) {
        const struct address_state *row = group.items[i].row;
        const int64_t id = group.tied[i].assignment.member_id;

        if (ip_compare(&group.tied[i].address, &order->address) == 0) {
            order->from = row->member;
            order->to = traffic_members_find(&r->members, id)->name;
        }
        order->n_moved += id != 0 && id != row->member_id;
        rv = write_item(work, &group.items[i], &group.tied[i], error);
    }
    return rv;
}

int store_traffic_assign(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_assign_request *r = (struct store_assign_request *)request;
    struct work work = {.request = r, .tx = tx, .moves_end = &r->moves, .reason = ""};
    struct changes created = r->created;
    struct change change;
    int rv = store_tx_require_schema(tx, SCHEMA_WITH_LEASES, error);

    r->moves = NULL;
    r->ties = *r->known_ties;
    r->needs_sweep = false;
    if (rv == ERROR_NONE) {
        rv = prepare_members(&work, error);
    }
    if (rv == ERROR_NONE) {
        rv = prepare_ties(
            &work, r->order != NULL || (r->cursor != NULL && r->cursor->address[0] == '\0'), error);
    }
    if (rv == ERROR_NONE && r->order != NULL) {
        rv = follow_order(&work, error);
    }
    while (rv == ERROR_NONE && !is_full(&work) && change_next(&created, &change)) {
        rv = assign_created(&work, &change, error);
    }
    r->needs_sweep |= created.size > 0;
    if (rv == ERROR_NONE && r->cursor != NULL) {
        rv = assign_page(&work, error);
    }
    for (size_t i = 0; rv == ERROR_NONE && i < r->members.n; i++) {
        r->members.all[i].n_held = work.members[i].n_held;
    }
    return rv;
}

static int read_any(struct db_tx *tx, void *data, struct error *error)
{
    return query_traffic_address_any(tx, data, error);
}

bool store_traffic_has_records(struct store *store)
{
    bool has_any = false;
    struct error error;

    return store_copy_version(store) >= SCHEMA_WITH_LEASES &&
           store_read_now(store, read_any, &has_any, &error) == ERROR_NONE && has_any;
}
