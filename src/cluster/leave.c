/* Moves leadership to another member, and removes members from the cluster. */
#include "base/clock.h"
#include "base/log.h"
#include "cluster/cluster_internal.h"

#include <stdio.h>
#include <string.h>

/* -- Leadership -------------------------------------------------------------- */

/* A leader of this age at most takes a repeated transfer for the one that made it the leader. */
#define NEW_LEADER_US (10 * UINT64_C(1000000))

struct transfer {
    struct task_state base;
    uint64_t tried[MEMBERS_MAX]; /* Members that didn't take over. */
    size_t n_tried;
};

static bool can_lead(struct cluster *c, const struct raft_server *server)
{
    const struct member_state *member = cluster_find(c, server->id);

    return server->role == RAFT_VOTER && server->id != c->options.own_id && member != NULL &&
           member->heard_us > 0 && member_is_online(c, member) && !member->disk_full &&
           !member->replication.is_stalled;
}

static bool was_tried(const struct transfer *t, uint64_t id)
{
    for (size_t i = 0; i < t->n_tried; i++) {
        if (t->tried[i] == id) {
            return true;
        }
    }
    return false;
}

/* True: A should lead rather than B. Criteria, in this order: the last heartbeat was answered;
 * fewer missed checks of replication; the longer log; the later answer. */
static bool is_better_leader(const struct member_state *a, const struct member_state *b)
{
    if ((a->failure[0] == '\0') != (b->failure[0] == '\0')) {
        return a->failure[0] == '\0';
    }
    if (a->replication.n_missed != b->replication.n_missed) {
        return a->replication.n_missed < b->replication.n_missed;
    }
    if (a->replication.n_lacking != b->replication.n_lacking) {
        return a->replication.n_lacking < b->replication.n_lacking;
    }
    return a->heard_us > b->heard_us;
}

/* Returns the best voter, except those that were tried before; 0: none is suitable. Several may
 * have to be tried, because a voter may have failed a moment ago. */
static uint64_t choose_leader(struct cluster *c, const struct transfer *t)
{
    struct raft_config *config = &c->raft_config;
    const struct member_state *best = NULL;

    for (size_t i = 0; i < config->n_servers; i++) {
        const struct member_state *member = cluster_find(c, config->servers[i].id);

        if (can_lead(c, &config->servers[i]) && !was_tried(t, config->servers[i].id) &&
            (best == NULL || is_better_leader(member, best))) {
            best = member;
        }
    }
    return best == NULL ? 0 : best->id;
}

/* True: leadership has moved since an earlier attempt, whose answer was lost. */
static bool has_moved(const struct cluster *c, const struct transfer *t)
{
    return t->base.task->has_begun && t->n_tried == 0 &&
           clock_monotonic_us() - c->leader.leads_since_us < NEW_LEADER_US;
}

static int find_successor(struct cluster *c, const struct transfer *t, uint64_t *ret_id,
                          struct error *error)
{
    const char *name = t->base.task->name;
    const struct directory *directory;
    const struct directory_member *member;
    const struct member_state *state;
    const struct raft_server *server;
    int rv = ERROR_NONE;

    replication_update(c);
    if (name == NULL || name[0] == '\0') {
        *ret_id = has_moved(c, t) ? c->options.own_id : choose_leader(c, t);
        return *ret_id != 0
                   ? ERROR_NONE
                   : error_set(error, ERROR_UNAVAILABLE,
                               t->n_tried == 0 ? "No other voter is online to take over leadership"
                                               : "No other voter took over leadership");
    }
    directory = directory_get(c->options.directory);
    member = directory_by_name(directory, name);
    state = member == NULL ? NULL : cluster_find(c, member->id);
    server = member == NULL ? NULL : cluster_find_server(c, member->id);
    if (member == NULL) {
        rv = error_set(error, ERROR_NOT_FOUND, "Cluster member not found");
    } else if (member->id == c->options.own_id) {
        *ret_id = member->id;
    } else if (was_tried(t, member->id)) {
        rv = error_set(error, ERROR_UNAVAILABLE, "Member \"%s\" didn't take over leadership", name);
    } else if (state != NULL && member_is_online(c, state) && state->replication.is_stalled) {
        rv = error_set(error, ERROR_UNAVAILABLE, "Member \"%s\" can't lead. %s", name,
                       replication_describe(state));
    } else if (server == NULL || !can_lead(c, server)) {
        rv = error_set(error, ERROR_UNAVAILABLE,
                       "Member \"%s\" can't lead: it isn't a voter, or isn't online", name);
    } else if (has_moved(c, t)) {
        /* The member may have handed it back, and would do so after each further attempt. */
        t->base.task->has_begun = false;
        rv = error_set(error, ERROR_UNAVAILABLE,
                       "Member \"%s\" didn't take over leadership, or has handed it back. `lbctl "
                       "cluster list` shows its state",
                       name);
    } else {
        *ret_id = member->id;
    }
    directory_free((struct directory *)directory);
    return rv;
}

static void advance_transfer(struct task_state *state)
{
    struct transfer *t = (struct transfer *)state;
    struct cluster *c = state->task->cluster;
    struct leadership_view view;
    struct error error;
    uint64_t id = 0;

    leadership_get(c->leadership, &view);
    if (view.place == LEADERSHIP_MEMBER) {
        error_set(&error, ERROR_NOT_LEADER, "This member doesn't lead");
        task_end(state, t->n_tried > 0 ? NULL : &error);
        return;
    }
    if (!cluster_leads(c) || !c->raft_config.known || c->raft_config.ordering) {
        return; /* Advanced again when that changes. */
    }
    if (find_successor(c, t, &id, &error) != ERROR_NONE) {
        if (t->n_tried > 0) {
            state->task->has_begun = false; /* This member still leads. */
        }
        task_end(state, &error);
    } else if (id == c->options.own_id) {
        /* A member that relays a transfer repeats it on the new leader if it hears of that one
         * before it has the answer. */
        task_end(state, NULL);
    } else if (reconcile_order(c, RAFT_TRANSFER, id)) {
        t->tried[t->n_tried++] = id;
        state->task->has_begun = true;
        snprintf(state->waits_for, sizeof state->waits_for, "Leadership couldn't be moved in time");
    }
}

void cluster_transfer(struct cluster *c, struct cluster_task *task)
{
    task_begin(c, task, sizeof(struct transfer), advance_transfer);
}

/* -- Membership -------------------------------------------------------------- */

/* Removes a member in these steps: check that the other members have a majority without it; give
 * its roles to others; remove it from Raft; delete its record; tell it to stop. A removal that is
 * started again skips the steps that were completed before. */
struct removal {
    struct task_state base;
    enum {
        REMOVAL_BEGIN,
        REMOVAL_CHECK,
        REMOVAL_ROLES,
        REMOVAL_RAFT,
        REMOVAL_RECORD,
        REMOVAL_NOTIFY
    } step;
    uint64_t id;
    struct absence_check check;
    struct store_member_request record;
    struct peer_request request;
    char target[sizeof "/1.0/cluster/members/?force=1" + MEMBER_NAME_MAX];
};

/* Time that silent members have to answer or to lose their votes (absence.c). */
#define SILENT_TIMEOUT_US (12 * UINT64_C(1000000))

static void clean_up(struct task_state *state)
{
    const struct removal *r = (const struct removal *)state;
    struct cluster *c = state->task->cluster;

    if (r->id != 0 && c->raft_config.leaving_id == r->id) {
        c->raft_config.leaving_id = 0;
    }
}

static int begin_removal(struct cluster *c, struct removal *r, struct error *error)
{
    const struct cluster_task *task = r->base.task;
    const struct directory *directory = directory_get(c->options.directory);
    const struct directory_member *entry = directory_by_name(directory, task->name);
    const struct member_state *member = entry == NULL ? NULL : cluster_find(c, entry->id);
    int rv = ERROR_NONE;

    if (entry == NULL) {
        rv = error_set(error, ERROR_NOT_FOUND, "Cluster member not found");
    } else if (directory->n_members == 1) {
        rv = error_set(error, ERROR_FORBIDDEN, "The last member can't be removed");
    } else if (!task->force && (member == NULL || !member_is_online(c, member))) {
        rv = error_set(error, ERROR_FORBIDDEN,
                       "Member \"%s\" is offline, so it can't be told to stop. If it is lost for "
                       "good, remove it with --force",
                       task->name);
    } else {
        r->id = entry->id;
        r->check =
            (struct absence_check){.id = entry->id,
                                   .leaving = true,
                                   .has_begun = task->has_begun,
                                   .silent_until_us = clock_monotonic_us() + SILENT_TIMEOUT_US};
    }
    directory_free((struct directory *)directory);
    return rv;
}

/* Makes reconcile() give the member's roles to others. */
static int begin_leaving(struct cluster *c, struct removal *r, struct error *error)
{
    struct raft_config *config = &c->raft_config;

    if (config->leaving_id != 0 && config->leaving_id != r->id) {
        return error_set(error, ERROR_BUSY, "Another member is being removed");
    }
    config->leaving_id = r->id;
    r->base.task->has_begun = true;
    snprintf(r->base.waits_for, sizeof r->base.waits_for,
             "The vote of member \"%s\" couldn't be removed in time, because too few other members "
             "store changes. It is still a member",
             r->base.task->name);
    quorum_check_discard(c);
    reconcile(c);
    return ERROR_NONE;
}

/* Ends R if the other members have no majority. */
static void check_majority(struct cluster *c, struct removal *r)
{
    struct error error = ERROR_INIT;
    enum absence_result answer = absence_check_advance(c, &r->check, &error);

    if (answer == ABSENCE_PENDING) {
        return;
    }
    if (answer == ABSENCE_REFUSED || begin_leaving(c, r, &error) != ERROR_NONE) {
        task_end(&r->base, &error);
        return;
    }
    r->step = REMOVAL_ROLES;
    tasks_advance_soon(c);
}

static void on_record(struct store_request *done)
{
    struct removal *r = done->data;
    struct error error = done->error;

    arena_close(&done->arena);
    r->base.busy = false;
    if (error.code == ERROR_UNKNOWN_OUTCOME) {
        error.code = ERROR_NOT_LEADER; /* The next leader deletes the record, or finds none. */
    }
    if (error.code != ERROR_NONE && error.code != ERROR_NOT_FOUND) {
        task_end(&r->base, &error);
        return;
    }
    r->step = REMOVAL_NOTIFY;
    tasks_advance_soon(r->base.task->cluster);
}

static int run_delete(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct cluster_task *task = ((struct removal *)request->data)->base.task;
    int rv = store_member_delete(request, tx, error);

    return rv == ERROR_NONE && task->log_removal != NULL ? task->log_removal(task, tx, error) : rv;
}

static void delete_record(struct cluster *c, struct removal *r)
{
    store_request_init(&r->record.base);
    r->record.base.data = r;
    r->record.base.kind = STORE_WRITE;
    r->record.base.name = "cluster_member_delete";
    r->record.base.run = run_delete;
    r->record.base.done = on_record;
    r->record.base.deadline_us = r->base.task->deadline_us;
    r->record.name = r->base.task->name;
    r->base.busy = true;
    store_submit(c->options.store, &r->record.base);
}

static void on_notified(struct peer_request *request)
{
    struct removal *r = request->data;
    struct cluster *c = r->base.task->cluster;

    /* ERROR_IO: the member stops at once, and may close the connection before it answers. */
    if (request->error.code != ERROR_NONE && request->error.code != ERROR_IO) {
        log_event(LOG_LEVEL_WARNING, "cluster", "Failed telling a removed member to stop",
                  LOG_TEXT("member", r->base.task->name),
                  LOG_TEXT("reason", request->error.message));
    }
    arena_close(&request->arena);
    r->base.busy = false;
    refresh_start(c);
    task_end(&r->base, NULL);
}

/* Tells the member to stop. The member directory still holds the member, so its key is accepted for
 * this request. */
static void notify(struct cluster *c, struct removal *r)
{
    peer_request_init(&r->request);
    r->request.data = r;
    r->request.member_id = r->id;
    r->request.method = "POST";
    r->request.target = "/internal/cluster/removed";
    r->request.body = "{\"deleted\":true}";
    r->request.body_size = strlen(r->request.body);
    r->request.deadline_us = clock_monotonic_us() + 2 * UINT64_C(1000000);
    r->request.done = on_notified;
    r->base.busy = true;
    peers_submit(c->peers, &r->request);
}

/* True: the member has lost its vote or stand-by role, so it can be removed from Raft. */
static bool may_leave_raft(const struct cluster *c, const struct removal *r)
{
    const struct raft_server *server = cluster_find_server(c, r->id);

    return server == NULL || server->role == RAFT_SPARE;
}

static void on_relayed(struct peer_request *request)
{
    struct removal *r = request->data;
    struct cluster *c = r->base.task->cluster;
    bool lost_leadership = request->error.code == ERROR_NONE && request->status == 421;
    struct error error;

    task_read_answer(request, &error);
    arena_close(&request->arena);
    if (c->removed || error.code == ERROR_NOT_FOUND) {
        error_clear(&error); /* The removal succeeded, even if its answer was lost. */
    }
    r->base.busy = false;
    if (lost_leadership) {
        tasks_advance_soon(c); /* Asks the new leader. */
    } else if (request->error.code == ERROR_NONE || c->removed) {
        task_end(&r->base, &error); /* Also frees REQUEST. */
    }
    /* Otherwise the leader has failed. The next event asks again. */
}

/* Asks the new leader to remove this member, which led when the removal began and has handed over
 * leadership. */
static void relay_to_leader(struct cluster *c, struct removal *r, uint64_t leader_id)
{
    snprintf(r->target, sizeof r->target, "/1.0/cluster/members/%s%s", r->base.task->name,
             r->base.task->force ? "?force=1" : "");
    peer_request_init(&r->request);
    r->request.data = r;
    r->request.member_id = leader_id;
    r->request.method = "DELETE";
    r->request.target = r->target;
    r->request.deadline_us = r->base.task->deadline_us;
    r->request.done = on_relayed;
    r->base.busy = true;
    peers_submit(c->peers, &r->request);
}

static void advance_removal(struct task_state *state)
{
    struct removal *r = (struct removal *)state;
    struct cluster *c = state->task->cluster;
    struct raft_config *config = &c->raft_config;
    struct leadership_view view;
    struct error error;

    leadership_get(c->leadership, &view);
    if (!cluster_leads(c) && r->id == c->options.own_id) {
        if (view.place == LEADERSHIP_MEMBER) {
            relay_to_leader(c, r, view.member_id);
        }
        return;
    }
    if (r->step == REMOVAL_NOTIFY) {
        notify(c, r); /* Any member may do this. */
        return;
    }
    if (!cluster_leads(c)) {
        error_set(&error, ERROR_NOT_LEADER, "This member is no longer the leader");
        task_end(&r->base, &error);
        return;
    }
    if (!config->known || !c->refresh.valid || config->ordering) {
        return; /* Advanced again when that changes. */
    }
    if ((r->step == REMOVAL_ROLES || r->step == REMOVAL_RAFT) && config->leaving_id != r->id) {
        r->step = REMOVAL_BEGIN; /* This member lost leadership and regained it. */
    }
    switch (r->step) {
    case REMOVAL_BEGIN:
        if (begin_removal(c, r, &error) != ERROR_NONE) {
            task_end(state, &error);
            return;
        }
        r->step = REMOVAL_CHECK;
        tasks_advance_soon(c);
        break;
    case REMOVAL_CHECK:
        check_majority(c, r);
        break;
    case REMOVAL_ROLES:
        /* A leader first hands over leadership; then it asks the new leader to remove it. */
        if (r->id != c->options.own_id && may_leave_raft(c, r)) {
            r->step = REMOVAL_RAFT;
            tasks_advance_soon(c);
        } else {
            reconcile(c);
        }
        break;
    case REMOVAL_RAFT:
        if (cluster_find_server(c, r->id) == NULL) {
            r->step = REMOVAL_RECORD;
            tasks_advance_soon(c);
        } else {
            reconcile_order(c, RAFT_REMOVE, r->id);
        }
        break;
    case REMOVAL_RECORD:
        delete_record(c, r);
        break;
    case REMOVAL_NOTIFY:
        break;
    }
}

void cluster_remove(struct cluster *c, struct cluster_task *task)
{
    struct task_state *state = task_begin(c, task, sizeof(struct removal), advance_removal);

    if (state != NULL) {
        state->clean_up = clean_up;
    }
}
